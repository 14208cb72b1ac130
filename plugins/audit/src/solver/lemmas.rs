//! Finds sums of constraints that give a variable for which no single constraint does:
//!
//! ```text
//! x + y^5 = a
//! x - y^5 = b
//! so 2 * x = a + b, and that lemma gives x whenever a and b are known
//! ```
//!
//! A product of big integers has such systems, and so has a hash whose linear layers were substituted. They are too
//! costly to solve for each question, so one run from an honest input collects them for all later ones.

use std::collections::{BTreeSet, HashSet};

use super::model::Constraint;
use super::polynomial::{Monomial, Polynomial};
use super::{Halt, Solver};
use crate::cells::Field;

/// The most constraints of one system: a hash's state of 17 elements twice, in sums of a dozen rows each.
const SYSTEM_MAX: usize = 512;

/// The constraints at which the solver stands still.
#[derive(Clone)]
pub(super) struct Front {
    /// For each constraint, whether it has a known variable, or continues a sum that has one.
    is_reached: Vec<bool>,
    /// The changed variables that were looked at, as a length of the solver's trail.
    seen: usize,
    /// The open variables of the reached constraints.
    bits: Vec<usize>,
    others: BTreeSet<usize>,
}

impl<F: Field> Solver<'_, F> {
    /// Follows a witness on from the held values, and adds each lemma to the list. Where nothing follows, the prover
    /// chooses, so the witness decides.
    pub(crate) fn lemmas(
        &mut self,
        witness: &[F],
        lemmas: &mut Vec<Polynomial<F>>,
    ) -> Result<(), Halt> {
        let mut front = self.first_front();
        loop {
            let (mut next, found): (Vec<_>, Vec<_>) =
                self.next_lemmas(&mut front)?.into_iter().unzip();
            lemmas.extend(found);
            if next.is_empty() {
                next = std::mem::take(&mut front.bits);
                next.retain(|bit| self.value(*bit).is_none());
            }
            if next.is_empty() {
                let mut others = std::iter::from_fn(|| front.others.pop_first());
                next.extend(others.find(|other| self.value(*other).is_none()));
            }
            let values = Vec::from_iter(next.iter().map(|at| (*at, witness[*at])));
            if values.is_empty() || !self.hold(&values)? {
                return Ok(());
            }
        }
    }

    pub(super) fn first_front(&self) -> Front {
        Front {
            is_reached: vec![false; self.model.constraints.len()],
            seen: 0,
            bits: Vec::new(),
            others: BTreeSet::new(),
        }
    }

    /// Holds all values that systems give. Returns false after a conflict.
    pub(super) fn solve_systems(&mut self, front: &mut Front) -> Result<bool, Halt> {
        loop {
            let mut values = Vec::new();
            for (variable, lemma) in self.next_lemmas(front)? {
                values.push((variable, -self.reduced(&lemma)?.split().0));
            }
            if values.is_empty() || !self.hold(&values)? {
                return Ok(values.is_empty());
            }
        }
    }

    /// The lemmas that the newly known variables lead to, each with the variable that it gives.
    fn next_lemmas(&mut self, front: &mut Front) -> Result<Vec<(usize, Polynomial<F>)>, Halt> {
        let (mut lemmas, mut is_taken) = (Vec::new(), HashSet::new());
        for start in self.advance(front)? {
            let system = self.system_around(start, front, &mut is_taken)?;
            lemmas.extend(self.isolate(&system)?);
        }
        Ok(lemmas)
    }

    /// Moves the front past the newly known variables, and returns the constraints that read them.
    fn advance(&mut self, front: &mut Front) -> Result<BTreeSet<usize>, Halt> {
        let model = self.model;
        let changed = self.trail[front.seen..].iter().map(|change| change.0);
        let known = changed.filter(|variable| self.value(*variable).is_some());
        let readers = known.flat_map(|variable| &model.readers[variable]);
        let readers = BTreeSet::from_iter(readers.map(|reader| *reader as usize));
        front.seen = self.mark();
        let mut pending = Vec::from_iter(readers.iter().copied());
        while let Some(constraint) = pending.pop() {
            if std::mem::replace(&mut front.is_reached[constraint], true) {
                continue;
            }
            for variable in self.open_variables(constraint)? {
                if self.is_open_bit(variable) {
                    front.bits.push(variable);
                    continue;
                }
                front.others.insert(variable);
                // A variable with two readers may carry a long sum from one row to the next.
                if let [first, second] = *model.readers[variable] {
                    pending.extend([first as usize, second as usize]);
                }
            }
        }
        Ok(readers)
    }

    /// The reached constraints that open variables connect with this one. Those with an open bit are left to the ranges.
    fn system_around(
        &mut self,
        start: usize,
        front: &Front,
        is_taken: &mut HashSet<usize>,
    ) -> Result<Vec<usize>, Halt> {
        let mut system = Vec::new();
        let mut pending = vec![start];
        let mut followed = HashSet::new();
        while let Some(constraint) = pending.pop() {
            if !front.is_reached[constraint] || !is_taken.insert(constraint) {
                continue;
            }
            let open = self.open_variables(constraint)?;
            if open.is_empty() || open.iter().any(|variable| self.is_open_bit(*variable)) {
                continue;
            }
            system.push(constraint);
            for variable in open.into_iter().filter(|at| followed.insert(*at)) {
                let readers = self.model.readers[variable].iter();
                pending.extend(readers.map(|reader| *reader as usize));
            }
        }
        if !(2..=SYSTEM_MAX).contains(&system.len()) {
            system.clear();
        }
        system.sort_unstable();
        Ok(system)
    }

    /// The sums of these constraints that have one open variable, each with that variable. Each product counts as an
    /// unknown of its own.
    fn isolate(&mut self, system: &[usize]) -> Result<Vec<(usize, Polynomial<F>)>, Halt> {
        let model = self.model;
        let equations = system.iter().map(|at| &model.constraints[*at]);
        let rows = equations.filter_map(|constraint| match constraint {
            Constraint::Zero(polynomial) => Some(polynomial.clone()),
            _ => None,
        });
        let mut rows = self.echelon(rows.collect())?;
        rows.retain(|(pivot, row)| pivot.degree() == 1 && self.open_terms(row).count() == 1);
        Ok(Vec::from_iter(
            rows.into_iter().map(|(pivot, row)| (pivot.first(), row)),
        ))
    }

    /// Gaussian elimination of the terms with an open variable, products first. Each row that is left comes with a
    /// pivot, which has the coefficient 1 there and is in no other row.
    pub(super) fn echelon(
        &mut self,
        equations: Vec<Polynomial<F>>,
    ) -> Result<Vec<(Monomial, Polynomial<F>)>, Halt> {
        let mut rows = Vec::<(Monomial, Polynomial<F>)>::new();
        for mut row in equations {
            for (pivot, other) in &rows {
                self.spend(1 + row.cancel(*pivot, other))?;
            }
            let terms = self.open_terms(&row);
            let Some((pivot, factor)) = terms.max_by_key(|term| (term.0.degree(), term.0)) else {
                continue;
            };
            let row = row.scaled(self.inverse(factor)?);
            for (_, other) in &mut rows {
                self.spend(other.cancel(pivot, &row))?;
            }
            rows.push((pivot, row));
        }
        Ok(rows)
    }

    fn open_terms(&self, row: &Polynomial<F>) -> impl Iterator<Item = (Monomial, F)> {
        let is_open = |variable: usize| self.value(variable).is_none();
        let terms = row.0.iter().copied();
        terms.filter(move |(monomial, _)| monomial.variables().any(is_open))
    }

    /// The open variables of an equation. A lookup has none here.
    fn open_variables(&mut self, constraint: usize) -> Result<Vec<usize>, Halt> {
        let Constraint::Zero(polynomial) = &self.model.constraints[constraint] else {
            return Ok(Vec::new());
        };
        self.spend(polynomial.0.len())?;
        let variables = polynomial.variables();
        Ok(Vec::from_iter(
            variables.filter(|variable| self.value(*variable).is_none()),
        ))
    }

    fn is_open_bit(&self, variable: usize) -> bool {
        self.domains[variable].width == Some(super::Wide::ONE)
    }
}
