//! Solves short constraints for a wire, and substitutes the solution wherever that saves rows or cells.

use aureole_circom_check::Scalar;
use aureole_circom_tables::Wire;

use crate::cover::{self, ROW};
use crate::polynomial::{Monomial, Polynomial};
use crate::system::{Id, System, TERMS_MAX};

/// An alias has at most two wires and a constant.
const ALIAS_TERMS: usize = 3;

/// The solution of a longer constraint takes more cells in other constraints than its own rows had.
const SHORT_TERMS: usize = 12;

/// To substitute for a wire with more uses rarely pays, and to find that out takes long.
const USES_MAX: usize = 64;

/// A substitution that has already lost so much is given up.
const LOSS_MAX: i64 = 2 * ROW;

/// circom's `--O1` leaves constants that follow from other constants, such as the tables of a fixed-base multiplication.
pub(super) fn constants<F: Scalar>(system: &mut System<F>) {
    eliminate_all(system, fixes_a_wire);
}

pub(super) fn aliases<F: Scalar>(system: &mut System<F>) {
    eliminate_all(system, |polynomial| polynomial.len() <= ALIAS_TERMS);
}

/// For example, a three-way XOR and its term in a sum become one row.
pub(super) fn short_constraints<F: Scalar>(system: &mut System<F>) {
    eliminate_all(system, |polynomial| polynomial.len() <= SHORT_TERMS);
}

fn fixes_a_wire<F: Scalar>(polynomial: &Polynomial<F>) -> bool {
    matches!(polynomial.variable_terms(), [(Monomial::Wire(_), _)])
}

/// Tries each constraint that fits as a pivot, and again whenever it has changed.
fn eliminate_all<F: Scalar>(system: &mut System<F>, fits: fn(&Polynomial<F>) -> bool) {
    let mut pending = Vec::new();
    for next in system.ids() {
        pending.push(next);
        while let Some(pivot) = pending.pop() {
            let polynomial = system.get(pivot);
            if !fits(polynomial) {
                continue;
            }
            let is_free = |&wire: &Wire| !system.is_kept(wire) && !polynomial.has_factor(wire);
            let mut wires = Vec::from_iter(polynomial.linear_wires().filter(is_free));
            wires.sort_by_key(|&wire| system.users_at_most(wire));
            let changed = wires
                .into_iter()
                .find_map(|wire| eliminate(system, pivot, wire));
            pending.extend(changed.into_iter().flatten());
        }
    }
}

/// Returns the changed constraints, or nothing if the elimination does not pay. A constant always pays.
fn eliminate<F: Scalar>(system: &mut System<F>, pivot: Id, wire: Wire) -> Option<Vec<Id>> {
    let is_constant = fixes_a_wire(system.get(pivot));
    if !is_constant && system.users_at_most(wire) > USES_MAX {
        return None;
    }
    let mut users = system.users(wire);
    users.retain(|id| *id != pivot);
    // A product that nothing reads may be a forgotten check, which the search for missing constraints must see.
    if users.is_empty() && !system.get(pivot).products().is_empty() {
        return None;
    }
    if users.iter().any(|&id| system.get(id).len() > TERMS_MAX) {
        return None;
    }
    let solution = system.solve(pivot, wire);
    let mut gain = system.cost(pivot);
    let mut changes = Vec::with_capacity(users.len());
    for &id in &users {
        let old = system.get(id);
        let new = old.substituted(wire, &solution)?;
        let mut cost = None;
        if !is_constant {
            // A bit that stays a wire is cheap to commit to, and its check needs no row.
            if solution.len() > 1 && old.bit().is_some() && new.bit().is_none() {
                return None;
            }
            gain += system.cost(id) - *cost.insert(cover::cost(&new));
            if gain < -LOSS_MAX {
                return None;
            }
        }
        changes.push((id, new, cost));
    }
    if gain <= 0 {
        return None;
    }
    for (id, new, cost) in changes {
        system.note_uses(id, solution.wires());
        system.replace(id, new, cost);
    }
    system.eliminate(wire, pivot, &solution);
    Some(users.into_vec())
}
