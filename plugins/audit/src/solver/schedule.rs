//! An order in which the constraints compute the variables, as a witness builder would. It is a guess, so it only
//! proposes what to try, and never rules anything out.

use std::collections::VecDeque;

use super::model::{Constraint, Model};
use super::polynomial::Polynomial;
use super::{Halt, Solver};
use crate::cells::Field;

/// A gate's constraint, of which earlier steps give all variables but the one that it computes.
pub(crate) struct Step<'a, F> {
    pub(crate) polynomial: &'a Polynomial<F>,
    /// `None` if the constraint only checks.
    pub(crate) computes: Option<usize>,
}

pub(crate) struct Schedule<'a, F> {
    pub(crate) steps: Vec<Step<'a, F>>,
    /// For each constraint, its position among the steps.
    pub(super) positions: Vec<Option<usize>>,
}

struct Planner<'a, 'b, F> {
    solver: &'b Solver<'a, F>,
    schedule: Schedule<'a, F>,
    is_known: Vec<bool>,
    /// For each constraint, how many of its variables are not known.
    unknowns: Vec<usize>,
    /// The constraints that have at most one.
    ready: VecDeque<usize>,
}

// === impl Solver ===

impl<'a, F: Field> Solver<'a, F> {
    /// Begins with the inputs and the held variables. Where nothing more follows, it takes variables as given: first
    /// all digits, then others one by one, and the results last.
    pub(crate) fn schedule(
        &mut self,
        inputs: &[usize],
        results: &[usize],
    ) -> Result<Schedule<'a, F>, Halt> {
        let model = self.model;
        self.spend(model.size)?;
        let mut unknowns = vec![0; model.constraints.len()];
        for reader in model.readers.iter().flatten() {
            unknowns[*reader as usize] += 1;
        }
        let mut planner = Planner {
            solver: self,
            schedule: Schedule {
                steps: Vec::new(),
                positions: vec![None; unknowns.len()],
            },
            is_known: vec![false; model.readers.len()],
            ready: (0..unknowns.len())
                .filter(|constraint| unknowns[*constraint] == 1)
                .collect(),
            unknowns,
        };
        let mut is_result = vec![false; model.readers.len()];
        for result in results {
            is_result[*result] = true;
        }
        let others = || (1..model.readers.len()).filter(|variable| !is_result[*variable]);
        let held = (1..model.readers.len()).filter(|variable| self.value(*variable).is_some());
        planner.give(held.chain(inputs.iter().copied()));
        planner.give(others().filter(|variable| self.domains[*variable].width.is_some()));
        for variable in others().chain(results.iter().copied()) {
            planner.give([variable]);
        }
        Ok(planner.schedule)
    }
}

// === impl Planner ===

impl<F: Field> Planner<'_, '_, F> {
    /// Takes these variables as known, and adds the steps that follow.
    fn give(&mut self, variables: impl IntoIterator<Item = usize>) {
        for variable in variables {
            self.learn(variable);
        }
        let model = self.solver.model;
        while let Some(index) = self.ready.pop_front() {
            let Constraint::Zero(polynomial) = &model.constraints[index] else {
                continue;
            };
            let mut variables = polynomial.variables();
            let computes = variables.find(|variable| !self.is_known[*variable]);
            let is_linear = polynomial.0.iter().all(|(monomial, _)| {
                let factors = monomial.variables();
                factors.filter(|factor| Some(*factor) == computes).count() <= 1
            });
            if is_linear && self.schedule.positions[index].is_none() {
                self.schedule.positions[index] = Some(self.schedule.steps.len());
                self.schedule.steps.push(Step {
                    polynomial,
                    computes,
                });
                if let Some(variable) = computes {
                    self.learn(variable);
                }
            }
        }
    }

    fn learn(&mut self, variable: usize) {
        if std::mem::replace(&mut self.is_known[variable], true) {
            return;
        }
        for reader in &self.solver.model.readers[variable] {
            let reader = *reader as usize;
            self.unknowns[reader] -= 1;
            if self.unknowns[reader] <= 1 {
                self.ready.push_back(reader);
            }
        }
    }
}

// === impl Schedule ===

impl<F: Field> Schedule<'_, F> {
    /// Each variable's degree as a polynomial in the given ones. It stops at the largest number, as in any hash.
    pub(crate) fn degrees(&self, variables: usize) -> Vec<u64> {
        let mut degrees = vec![1_u64; variables];
        for step in &self.steps {
            let Some(computed) = step.computes else {
                continue;
            };
            let of_terms = step.polynomial.0.iter().map(|(monomial, _)| {
                let factors = monomial.variables().filter(|factor| *factor != computed);
                factors.fold(0_u64, |sum, factor| sum.saturating_add(degrees[factor]))
            });
            degrees[computed] = of_terms.max().unwrap_or(0);
        }
        degrees
    }

    /// The variables that are computed without a division, and that no other constraint reads.
    pub(crate) fn dead_ends(&self, model: &Model<F>) -> impl Iterator<Item = usize> {
        self.steps.iter().filter_map(|step| {
            let computed = step.computes?;
            let products = step.polynomial.0.iter().filter(|term| term.0.degree() > 1);
            let mut factors = products.flat_map(|term| term.0.variables());
            let is_end = model.readers[computed].len() == 1;
            (is_end && factors.all(|factor| factor != computed)).then_some(computed)
        })
    }

    /// Also marks each variable that a marked one is computed from.
    pub(crate) fn mark_sources(&self, is_marked: &mut [bool]) {
        for step in self.steps.iter().rev() {
            if step.computes.is_some_and(|computed| is_marked[computed]) {
                for variable in step.polynomial.variables() {
                    is_marked[variable] = true;
                }
            }
        }
    }
}
