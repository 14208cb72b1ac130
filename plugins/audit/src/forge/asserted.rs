//! Asks whether a prover can choose values that fail a check which only the plugin makes.

use std::cell::Cell;

use aureole_ir::{Column, ColumnKind};

use super::counterexample::{Counterexample, Kind};
use super::holders::Holders;
use super::questions::{CONFLICTS_FOR_A_REFUSED_INPUT, at};
use super::survey::Survey;
use super::{Context, Undecided};
use crate::cells::{CONSTANT, Field};
use crate::solver::{Completion, Solver};

/// The most forged witnesses that the plugin's checks judge for one example. Each takes two runs of the plugin.
const REPLAYS_MAX: usize = 256;

/// A class with at most so many values is tried with each.
const VALUES_MAX: usize = 64;

/// What the plugin's own checks say of a forged witness.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Replayed {
    /// They all hold.
    Passes,
    /// The one at this place of the sources fails.
    FailsAt(String),
    /// They could not be evaluated.
    Unknown,
}

impl<F: Field> Context<'_, F> {
    /// Looks for another witness of the example's input, which fails a check that only the plugin makes:
    ///
    /// ```text
    /// a = q * b + r, where q and r have 16 bits, and only the plugin checks that r < b
    /// q - 1 and r + b fit too
    /// ```
    pub(super) fn unchecked_value(
        &self,
        solver: &mut Solver<'_, F>,
        survey: &Survey<F>,
        holders: &Holders,
        add: &mut dyn FnMut(Counterexample<'_, F>) -> bool,
    ) -> Result<(), Undecided> {
        let Some(asserted) = self.forge.asserted else {
            return Ok(());
        };
        let kind = ColumnKind::Advice;
        let class_of = |&(index, row)| self.cells.class_of((Column { kind, index }, row));
        let known = Vec::from_iter(asserted.iter().map(class_of));
        let near = self.failing_choice(solver, survey, holders, &known, add);
        if let Ok(true) = near {
            return Ok(());
        }
        // A checked value may be a sum of any cells. Only a check that fails shows that a choice there matters.
        let all = Vec::from_iter(0..self.cells.classes.len());
        let mut add_certain = |found: Counterexample<'_, F>| {
            matches!(found.kind, Kind::UncheckedValue { place: Some(_), .. }) && add(found)
        };
        match self.failing_choice(solver, survey, holders, &all, &mut add_certain)? {
            true => Ok(()),
            false => near.map(drop),
        }
    }

    /// Whether other values of these classes gave a finding. `false` means that they have none that fails.
    fn failing_choice(
        &self,
        solver: &mut Solver<'_, F>,
        survey: &Survey<F>,
        holders: &Holders,
        classes: &[usize],
        add: &mut dyn FnMut(Counterexample<'_, F>) -> bool,
    ) -> Result<bool, Undecided> {
        solver.begin_question();
        let honest = &survey.own.values;
        let input = [
            holders.certain(&survey.numbers, honest),
            at(&holders.doubtful, honest),
        ];
        solver.hold(&input.concat())?;
        let mut watched = holders.clone();
        watched.results.clear();
        for &class in classes {
            // Sound circuits have idle values, such as the inverse of zero.
            if class != CONSTANT && solver.value(class).is_none() && !solver.is_idle(class)? {
                watched.results.push(class);
            }
        }
        let (json, passed) = (survey.input.to_json(), Cell::new(0));
        let mut add_failing = |changed, values: Vec<F>| {
            let circuit = self.forge.circuit;
            let rows = circuit.shape().rows_usable;
            let witness = self.cells.witness(circuit.circuit(), &values, rows);
            let place = match (self.forge.replay)(&json, &witness) {
                Replayed::Passes => {
                    passed.update(|count| count + 1);
                    return false;
                }
                Replayed::FailsAt(place) => Some(place),
                Replayed::Unknown => None,
            };
            add(Counterexample {
                kind: Kind::UncheckedValue { changed, place },
                change: None,
                values,
                honest,
            })
        };
        let mut add_first = |found: Counterexample<'_, F>| match found.kind {
            Kind::SecondResult { changed } => add_failing(changed, found.values),
            _ => false,
        };
        let own = (None, &survey.own);
        if let Some(is_found) = Self::second_result(solver, survey, &watched, own, &mut add_first)?
        {
            return Ok(is_found);
        }
        if passed.replace(0) == 0 {
            return Err(Undecided::Open(
                "another value of an asserted signal was neither found nor ruled out",
            ));
        }

        // The nearest other witness passes. Most checks are limits, so the farthest ones are the likeliest to fail.
        solver.begin_question();
        solver.hold(&input.concat())?;
        let hint = solver.model.with_helpers(honest);
        let mut choices = Choices::new(&watched.results, honest);
        let mut tried = 0;
        while tried < REPLAYS_MAX && choices.hold_next(solver)? {
            let values = match solver.any_solution(&hint, CONFLICTS_FOR_A_REFUSED_INPUT)? {
                Completion::Refuted => continue,
                Completion::Open => None,
                Completion::Found(values) => Some(values),
            };
            tried += 1;
            if let Some(values) = values {
                let changed = watched
                    .results
                    .iter()
                    .find(|it| values[**it] != honest[**it]);
                if add_failing(changed.copied().unwrap_or(CONSTANT), values) {
                    return Ok(true);
                }
            }
        }
        match choices.are_all && tried < REPLAYS_MAX && passed.get() == tried {
            true => Ok(false),
            false => Err(Undecided::Open(
                "the input has other witnesses, and none that was tried fails an `assert`",
            )),
        }
    }
}

/// Goes through the values of some classes, depth first. Each class takes its honest value last.
struct Choices<'a, F> {
    classes: &'a [usize],
    honest: &'a [F],
    /// For each chosen class its position, the solver's mark before it, and its remaining values. `None` at the start.
    path: Option<Vec<(usize, usize, Vec<F>)>>,
    /// Whether no value was left out so far.
    are_all: bool,
}

impl<'a, F: Field> Choices<'a, F> {
    fn new(classes: &'a [usize], honest: &'a [F]) -> Self {
        Self {
            classes,
            honest,
            path: None,
            are_all: true,
        }
    }

    /// Holds the next values of all classes that have no conflict. Returns false after the last.
    fn hold_next(&mut self, solver: &mut Solver<'_, F>) -> Result<bool, Undecided> {
        // The classes before this position are held without a conflict. `None` asks for another value first.
        let mut held = self.path.is_none().then_some(0);
        let path = self.path.get_or_insert_default();
        loop {
            if let Some(held) = held {
                let is_open = |at: &usize| solver.value(self.classes[*at]).is_none();
                let Some(at) = (held..self.classes.len()).find(is_open) else {
                    return Ok(true);
                };
                let (class, honest) = (self.classes[at], self.honest[self.classes[at]]);
                let all = solver.values(class, VALUES_MAX);
                self.are_all &= all.is_some();
                let mut values = all.unwrap_or_else(|| extremes(solver, class, honest));
                values.sort_by_key(|value| *value != honest);
                path.push((at, solver.mark(), values));
            }
            let Some((at, mark, values)) = path.last_mut() else {
                return Ok(false);
            };
            solver.undo(*mark);
            held = match values.pop() {
                Some(value) => solver
                    .hold(&[(self.classes[*at], value)])?
                    .then_some(*at + 1),
                None => {
                    path.pop();
                    None
                }
            };
        }
    }
}

/// The values that are worth a try for a class that has many. The last is tried first.
fn extremes<F: Field>(solver: &Solver<'_, F>, class: usize, honest: F) -> Vec<F> {
    // circom compares signed numbers, of which the inverse of 2 is the lowest.
    let whole_field = [F::TWO_INV, F::TWO_INV - F::ONE];
    let [low, high] = solver.ends(class).unwrap_or(whole_field);
    vec![honest, honest - F::ONE, honest + F::ONE, F::ZERO, low, high]
}
