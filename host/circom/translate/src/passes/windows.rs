//! Cancels the wires that occur in no product, each within the shortest window of constraints.
//!
//! This turns the partial rounds of Poseidon into a recurrence over the inputs of its S-boxes, with about one row for
//! each S-box. It is Gaussian elimination that always keeps the newest constraint as a wire's pivot.

use std::collections::BTreeMap;

use aureole_circom_check::Scalar;
use aureole_circom_tables::Wire;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::cover;
use crate::polynomial::{Monomial, Polynomial};
use crate::system::{Id, System};

/// A cluster with fewer constraints has too little to cancel. A hash of 16 inputs has fewer than the most.
const CONSTRAINTS: std::ops::RangeInclusive<usize> = 8..=5000;

/// A longer constraint shows that the windows are too wide to pay.
const TERMS_MAX: usize = 100;

/// The new constraints must cost less than so many tenths of the old ones, because the next pass shortens those too.
const COST_TENTHS_MAX: i64 = 7;

/// Constraints that inner wires connect, and those wires, both in the order in which a search meets them.
struct Cluster {
    constraints: Vec<Id>,
    rank_of_wire: FxHashMap<Wire, usize>,
}

/// A constraint during the elimination.
struct Row<F> {
    /// Its position in the cluster.
    age: usize,
    id: Id,
    polynomial: Polynomial<F>,
}

#[derive(Default)]
struct Elimination<F> {
    /// By the rank of an inner wire: that wire, and a constraint in which no inner wire has a higher rank.
    pivots: BTreeMap<usize, (Wire, Row<F>)>,
    /// The constraints without inner wires.
    results: Vec<Row<F>>,
    /// The constraint that changed, the one whose multiple was added, and the multiple.
    sums: Vec<(Id, Id, F)>,
}

pub(super) fn cancel<F: Scalar>(system: &mut System<F>) {
    let mut is_inner = Vec::from_iter((0..system.wires()).map(|wire| !system.is_kept(wire)));
    for id in system.ids() {
        for (monomial, _) in system.get(id).products() {
            for &wire in monomial.wires() {
                is_inner[wire as usize] = false;
            }
        }
    }
    let mut is_seen = vec![false; system.ids().len()];
    for start in system.ids() {
        if is_seen[start as usize] {
            continue;
        }
        let found = Cluster::around(system, start, &is_inner).constraints;
        for &id in &found {
            is_seen[id as usize] = true;
        }
        if !CONSTRAINTS.contains(&found.len()) {
            continue;
        }
        // The last constraint that a search meets is at one end of a chain of rounds.
        let cluster = Cluster::around(system, found[found.len() - 1], &is_inner);
        let old_cost: i64 = found.iter().map(|&id| system.cost(id)).sum();
        if let Some(elimination) = Elimination::of(system, &cluster)
            && 10 * elimination.cost() < COST_TENTHS_MAX * old_cost
        {
            elimination.apply(system);
        }
    }
}

impl Cluster {
    fn around<F: Scalar>(system: &mut System<F>, start: Id, is_inner: &[bool]) -> Self {
        let mut constraints = vec![start];
        let mut known = FxHashSet::from_iter([start]);
        let mut rank_of_wire = FxHashMap::default();
        let mut next = 0;
        while let Some(&id) = constraints.get(next) {
            next += 1;
            let is_new = |wire: &Wire| is_inner[*wire as usize] && !rank_of_wire.contains_key(wire);
            for wire in Vec::from_iter(system.get(id).linear_wires().filter(is_new)) {
                rank_of_wire.insert(wire, rank_of_wire.len());
                constraints.extend(
                    system
                        .users(wire)
                        .into_iter()
                        .filter(|&user| known.insert(user)),
                );
            }
        }
        Self {
            constraints,
            rank_of_wire,
        }
    }

    /// The rank and number of a polynomial's inner wire with the highest rank.
    fn newest_wire<F: Scalar>(&self, polynomial: &Polynomial<F>) -> Option<(usize, Wire)> {
        let ranked = |wire| Some((*self.rank_of_wire.get(&wire)?, wire));
        polynomial.linear_wires().filter_map(ranked).max()
    }
}

impl<F: Scalar> Elimination<F> {
    fn of(system: &mut System<F>, cluster: &Cluster) -> Option<Self> {
        let mut elimination = Self::default();
        for (age, &id) in cluster.constraints.iter().enumerate() {
            let polynomial = system.get(id).clone();
            elimination.insert(
                system,
                cluster,
                Row {
                    age,
                    id,
                    polynomial,
                },
            )?;
        }
        Some(elimination)
    }

    /// Cancels inner wires of a constraint until it is a pivot or a result. `None` if it grows too long.
    fn insert(&mut self, system: &mut System<F>, cluster: &Cluster, mut row: Row<F>) -> Option<()> {
        while let Some((rank, wire)) = cluster.newest_wire(&row.polynomial) {
            let Some((_, pivot)) = self.pivots.get_mut(&rank) else {
                self.pivots.insert(rank, (wire, row));
                return Some(());
            };
            if pivot.age < row.age {
                std::mem::swap(pivot, &mut row);
            }
            let to_cancel = system
                .inverses
                .of(pivot.polynomial.coefficient(Monomial::Wire(wire)));
            let multiple = -row.polynomial.coefficient(Monomial::Wire(wire)) * to_cancel;
            row.polynomial = row.polynomial.plus(multiple, &pivot.polynomial);
            if row.polynomial.len() > TERMS_MAX {
                return None;
            }
            self.sums.push((row.id, pivot.id, multiple));
        }
        self.results.push(row);
        Some(())
    }

    fn cost(&self) -> i64 {
        self.results
            .iter()
            .map(|row| cover::cost(&row.polynomial))
            .sum()
    }

    fn apply(self, system: &mut System<F>) {
        for (id, other, multiple) in self.sums {
            system.note_sum(id, other, &Polynomial::constant(multiple));
        }
        for row in self.results {
            system.set(row.id, row.polynomial);
        }
        // A solution has only inner wires of lower ranks, and the check takes the later elimination first.
        for (wire, row) in self.pivots.into_values().rev() {
            let solution = row.polynomial.solved_for(wire, &mut system.inverses);
            system.eliminate(wire, row.id, &solution);
        }
    }
}
