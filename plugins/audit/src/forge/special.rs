//! Tries inputs that no example has and no small change reaches. The constraints say which ones are special.

use std::collections::HashSet;

use super::changes::Change;
use super::counterexample::{Counterexample, Kind};
use super::holders::Holders;
use super::questions::{at, is_satisfied, private_trials};
use super::survey::Survey;
use super::{Context, Example, Undecided, Witnesses};
use crate::Report;
use crate::cells::{CONSTANT, Field};
use crate::effort::Effort;
use crate::report::without_numbers;
use crate::solver::{Halt, Schedule, Solver, Wide};

/// The most inputs with a factor of zero. Each costs a witness and a question, and a gadget's first use has its mistake.
const ZERO_FACTORS_MAX: usize = 32;

/// After so many special inputs have used all their steps, the rest would too, at about a second each.
const EXHAUSTED_MAX: usize = 4;

/// Lists are compared as fields of the input, and as entries of those, such as the points in a list.
const LIST_DEPTH_MAX: usize = 2;

/// The most inputs with two equal lists. A formula for two points takes its first two.
const EQUAL_LISTS_MAX: usize = 3;

/// The most fields whose ranges are derived, which costs as much as a witness for each.
const RANGES_MAX: usize = 16;

/// What the constraints say of the input's numbers.
#[derive(Default)]
struct Edges<F> {
    changes: Vec<Change<F>>,
    /// The leaves whose range has an upper bound and runs on below zero.
    wrapping: Vec<usize>,
}

impl<F: Field> Context<'_, F> {
    /// Asks the questions that need a schedule. It replaces the survey's trials by special ones.
    pub(super) fn ask_further(
        &self,
        example: &Example,
        survey: &mut Survey<F>,
        holders: &Holders,
        plugin: &mut dyn Witnesses,
        effort: &Effort,
        report: &mut Report,
    ) -> Result<(), Undecided> {
        let mut solver = self.solver(effort)?;
        let hint = solver.model.with_helpers(&survey.own.values);
        let held = holders.certain(&survey.numbers, &hint);
        let mut inputs = Vec::from_iter(held.iter().map(|(class, _)| *class));
        inputs.extend(holders.doubtful.iter().chain(&holders.chosen));
        let schedule = solver.schedule(&inputs, &holders.results)?;
        for finding in self.unused_checks(example, survey, &solver, &schedule) {
            report.add_forged(finding);
        }
        let mut add = |survey: &Survey<F>, found: Counterexample<'_, F>| {
            let finding = self.finding(example, survey, &found);
            finding.map(|forged| report.add_forged(forged)).is_some()
        };
        // These searches have no end of their own, so their limit of steps leaves nothing undecided.
        solver.begin_question();
        let _ = self.collisions(&mut solver, &schedule, survey, holders, &mut add);
        let mut edges = Edges::default();
        solver.begin_question();
        let _ = edges.derive(&mut solver, survey, holders, &hint);
        solver.begin_question();
        let mut changes = equal_lists(survey);
        changes.extend(zero_factors(&mut solver, &schedule, holders, &hint));
        changes.append(&mut edges.changes);
        survey.try_only(changes, self, plugin, effort)?;

        let survey = &*survey;
        let mut add = |found: Counterexample<'_, F>| add(survey, found);
        solver.begin_question();
        let _ = negative_inputs(&mut solver, survey, holders, &edges.wrapping, &mut add);
        let mut exhausted = 0;
        for (change, sample) in survey.samples() {
            solver.begin_question();
            let input = (Some(change), sample);
            let asked = Self::second_result(&mut solver, survey, holders, input, &mut add);
            exhausted += usize::from(asked.is_err());
            if exhausted == EXHAUSTED_MAX {
                break;
            }
        }
        let _ = Self::refused_inputs(
            &mut solver,
            survey,
            holders,
            private_trials(survey, holders),
            &mut add,
        );
        Ok(effort.check(0)?)
    }
}

/// Changes that make a list equal to the next one of its form, such as two points whose coordinates are limbs.
fn equal_lists<F: Field>(survey: &Survey<F>) -> Vec<Change<F>> {
    let mut changes = Vec::new();
    for depth in 1..=LIST_DEPTH_MAX {
        // Each leaf, with the pointer of its list and its pointer within that list.
        let leaves = survey
            .input
            .leaves
            .iter()
            .enumerate()
            .filter_map(|(at, leaf)| {
                let (end, _) = leaf.pointer.match_indices('/').nth(depth)?;
                Some((at, leaf.pointer.split_at(end)))
            });
        let leaves = Vec::from_iter(leaves);
        let lists = Vec::from_iter(leaves.chunk_by(|(_, (a, _)), (_, (b, _))| a == b));
        for (list, next) in lists.iter().zip(lists.iter().skip(1)) {
            let pairs = list.iter().zip(*next);
            let copies = pairs.map(|((from, (_, place)), (to, (_, other)))| {
                Some((*to, survey.numbers[*from].filter(|_| place == other)?))
            });
            let values: Option<_> = copies.collect();
            if let Some(values) = values.filter(|_| list.len() == next.len()) {
                let words = "the list of {0} equal to the list before it";
                changes.push(Change { values, words });
            }
        }
    }
    changes.truncate(EQUAL_LISTS_MAX);
    changes
}

/// Changes for which a constraint loses the variable that it computes, as in a division of zero by zero.
fn zero_factors<F: Field>(
    solver: &mut Solver<'_, F>,
    schedule: &Schedule<'_, F>,
    holders: &Holders,
    hint: &[F],
) -> Vec<Change<F>> {
    let classes = holders.of_leaf.iter().flatten().copied();
    let classes = Vec::from_iter(classes.filter(|class| *class != CONSTANT));
    let mut found = Vec::new();
    // What was found before the limit of steps is worth a try.
    let _ = solver.zero_factors(schedule, &classes, hint, &mut found);
    let mut seen = HashSet::new();
    let change = |assignment: Vec<(usize, F)>| {
        let new_value = |(leaf, holder): (usize, &Option<usize>)| {
            let (class, value) = assignment
                .iter()
                .find(|(class, _)| Some(*class) == *holder)?;
            (*value != hint[*class]).then_some((leaf, *value))
        };
        let values = Vec::from_iter(holders.of_leaf.iter().enumerate().filter_map(new_value));
        let key = Vec::from_iter(values.iter().map(|(leaf, value)| (*leaf, value.to_repr())));
        let words = match values.len() {
            0 => return None,
            1 => "a {0} that makes a factor zero{values}",
            _ => "a {0} and a {1} that make a factor zero{values}",
        };
        seen.insert(key).then_some(Change { values, words })
    };
    let changes = found.into_iter().filter_map(change);
    changes.take(ZERO_FACTORS_MAX).collect()
}

/// Reports each of these leaves that the plugin and the circuit accept as -1:
///
/// ```text
/// nonce + 256 - 100 has eight bits, which is meant to say nonce < 100
/// it holds for -1 too, and that is the largest number of the field
/// ```
fn negative_inputs<F: Field>(
    solver: &mut Solver<'_, F>,
    survey: &Survey<F>,
    holders: &Holders,
    leaves: &[usize],
    add: &mut dyn FnMut(Counterexample<'_, F>) -> bool,
) -> Result<(), Undecided> {
    for (change, sample) in survey.samples() {
        if let [(leaf, value)] = *change.values
            && value == -F::ONE
            && leaves.contains(&leaf)
            && is_satisfied(solver, sample)?
        {
            let field = without_numbers(&survey.input.leaves[leaf].pointer);
            add(Counterexample {
                kind: Kind::NegativeInput {
                    field,
                    is_public: holders.is_public[leaf],
                },
                change: Some(change),
                values: sample.values.clone(),
                honest: &survey.own.values,
            });
        }
    }
    Ok(())
}

// === impl Edges ===

impl<F: Field> Edges<F> {
    /// Derives the range of one number of each field, while the rest of the input is held.
    fn derive(
        &mut self,
        solver: &mut Solver<'_, F>,
        survey: &Survey<F>,
        holders: &Holders,
        hint: &[F],
    ) -> Result<(), Halt> {
        let all = [
            holders.certain(&survey.numbers, hint),
            at(&holders.doubtful, hint),
            at(&holders.chosen, hint),
        ];
        let all = all.concat();
        let mut fields = HashSet::new();
        for (leaf, holder) in holders.of_leaf.iter().enumerate() {
            let field = without_numbers(&survey.input.leaves[leaf].pointer);
            let Some(class) = holder.filter(|_| fields.len() < RANGES_MAX && fields.insert(field))
            else {
                continue;
            };
            solver.undo(0);
            let others = all.iter().filter(|(other, _)| *other != class);
            solver.hold(&Vec::from_iter(others.copied()))?;
            let Some([low, high]) = solver.ends(class) else {
                continue;
            };
            let mut add = |value, words| {
                let values = vec![(leaf, value)];
                self.changes.push(Change { values, words });
            };
            // The verifier can check a public number, but an author in circom has no type that reminds it.
            let counts = !holders.is_public[leaf] || survey.input.is_circom;
            if counts && is_lopsided(low, high) && !Wide::signed(hint[class]).1 {
                add(-F::ONE, "{0} = -1");
                self.wrapping.push(leaf);
            }
            add(low, "{0} at the start of its range{values}");
            add(high, "{0} at the end of its range{values}");
        }
        Ok(())
    }
}

/// Whether a range has numbers on both sides of zero, without being that of a signed integer.
fn is_lopsided<F: Field>(low: F, high: F) -> bool {
    let is_signed = low == -high || low == -high - F::ONE;
    Wide::signed(low).1 && !Wide::signed(high).1 && !is_signed
}
