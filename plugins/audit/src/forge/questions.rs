//! The three questions that the solver is asked.

use std::collections::{BTreeMap, BTreeSet};

use super::changes::Change;
use super::counterexample::{Counterexample, Kind};
use super::holders::Holders;
use super::parts::{Digits, HeldInput, Part};
use super::survey::{Sample, Survey, Trial};
use super::{Context, Example, Undecided, Witnesses};
use crate::cells::{CONSTANT, Field, element, public_cells};
use crate::effort::Effort;
use crate::report::without_numbers;
use crate::solver::{Completion, OtherSolution, Solver, Wide};
use crate::{Finding, Report};

/// The conflicts after which a refused input is given up. An example has hundreds of those.
pub(super) const CONFLICTS_FOR_A_REFUSED_INPUT: usize = 256;

/// The same for an impossible example, which is the author's own question: all values of two bytes.
const CONFLICTS_FOR_AN_EXAMPLE: usize = 1 << 16;

/// The most values of open numbers that are tried one by one, and the conflicts for each. The right one needs few.
const CHOICES_MAX: usize = 1024;
const CONFLICTS_FOR_A_CHOICE: usize = 8;

const OPEN: &str = "the solver found no witness, and could not rule one out";

/// Classes and the values at which they are held.
type Held<F> = Vec<(usize, F)>;

pub(super) fn at<F: Field>(classes: &[usize], values: &[F]) -> Held<F> {
    classes.iter().map(|it| (*it, values[*it])).collect()
}

/// The trials that change only private numbers. The verifier can check a public number by itself.
pub(super) fn private_trials<'a, F: Field>(
    survey: &'a Survey<F>,
    holders: &Holders,
) -> Vec<&'a Trial<F>> {
    let is_private = |trial: &&Trial<F>| {
        let mut changed = survey.changed(&trial.change);
        changed.all(|(leaf, _)| holders.has_number(*leaf) && !holders.is_public[*leaf])
    };
    survey.trials.iter().filter(is_private).collect()
}

impl<F: Field> Context<'_, F> {
    /// Looks for a second result and for refused inputs, near an example whose cells are known.
    pub(super) fn ask(
        &self,
        example: &Example,
        survey: &Survey<F>,
        holders: &Holders,
        plugin: &mut dyn Witnesses,
        effort: &Effort,
        report: &mut Report,
    ) -> Result<(), Undecided> {
        let mut solver = self.solver(effort)?;
        if solver.model.is_partial {
            return Err(Undecided::Challenges);
        }
        holders.unknown().map_or(Ok(()), Err)?;
        if survey.input.is_circom {
            // Without enough steps for this, the suspicions stay.
            let _ = self.drop_harmless(&mut solver, example, survey, holders, report);
            solver.begin_question();
        }
        let mut add = |found: Counterexample<'_, F>| {
            let finding = self.finding(example, survey, &found);
            finding.map(|it| report.add_forged(it)).is_some()
        };
        let own = Self::second_result(&mut solver, survey, holders, (None, &survey.own), &mut add);
        let has_one_result = matches!(own, Ok(Some(false)));
        let borders = self
            .borders(survey, holders, plugin, effort)
            .and_then(|borders| {
                Self::refused_inputs(
                    &mut solver,
                    survey,
                    holders,
                    borders.iter().collect(),
                    &mut add,
                )
            });
        // A flag or a special value matters only on a branch that the example may not take.
        solver.begin_question();
        let others = survey.samples().filter(|_| !matches!(own, Ok(Some(true))));
        for (change, sample) in others {
            let found = Self::second_result(
                &mut solver,
                survey,
                holders,
                (Some(change), sample),
                &mut add,
            );
            if matches!(found, Ok(Some(true)) | Err(_)) {
                break;
            }
        }
        let private = private_trials(survey, holders);
        let refused = Self::refused_inputs(&mut solver, survey, holders, private, &mut add);
        // A second result is the worse finding, and usually has the same cause.
        let refused = match own {
            Ok(Some(true)) => refused,
            _ => refused.and(self.unchecked_value(&mut solver, survey, holders, &mut add)),
        };
        report.notes.extend(untried(survey, holders));
        report.with_one_result += usize::from(has_one_result);
        match own? {
            Some(_) => borders.and(refused),
            None => borders.and(refused).and(Err(Undecided::Open(
                "a second result was neither found nor ruled out",
            ))),
        }
    }

    /// Asks only for a second result of the example itself.
    pub(super) fn ask_again(
        &self,
        example: &Example,
        survey: &Survey<F>,
        holders: &Holders,
        effort: &Effort,
        report: &mut Report,
    ) -> Result<Option<bool>, Undecided> {
        let mut add = |found: Counterexample<'_, F>| {
            let finding = self.finding(example, survey, &found);
            finding.map(|it| report.add_forged(it)).is_some()
        };
        Self::second_result(
            &mut self.solver(effort)?,
            survey,
            holders,
            (None, &survey.own),
            &mut add,
        )
    }

    /// Whether other public inputs satisfy the circuit while the input is held, if the solver can tell:
    ///
    /// ```text
    /// less is a bit, and is public
    /// a - b + less * 256 = gap
    /// gap has no range check, so less can be 0 or 1
    /// ```
    pub(super) fn second_result(
        solver: &mut Solver<'_, F>,
        survey: &Survey<F>,
        holders: &Holders,
        (change, sample): (Option<&Change<F>>, &Sample<F>),
        add: &mut dyn FnMut(Counterexample<'_, F>) -> bool,
    ) -> Result<Option<bool>, Undecided> {
        solver.undo(0);
        let numbers = change.map_or_else(|| survey.numbers.clone(), |it| survey.numbers_after(it));
        let honest = &sample.values;
        let held = [
            holders.certain(&numbers, honest),
            at(&holders.doubtful, honest),
            at(&holders.chosen, honest),
        ];
        if !solver.hold(&held.concat())? {
            return Ok(None);
        }
        if solver.are_known(&holders.results) {
            return Ok(Some(false));
        }
        if !is_satisfied(solver, sample)? {
            return Ok(None);
        }
        Ok(
            match solver.other_solution(&holders.results, &solver.model.with_helpers(honest))? {
                OtherSolution::Found { changed, values } => {
                    let kind = Kind::SecondResult { changed };
                    add(Counterexample {
                        kind,
                        change,
                        values,
                        honest,
                    })
                    .then_some(true)
                }
                OtherSolution::Refuted => Some(false),
                OtherSolution::Open => None,
            },
        )
    }

    /// Looks for changed inputs that get no proof from the plugin, although the circuit has a witness for them:
    ///
    /// ```text
    /// the plugin refuses amount = -1
    /// balance - amount = rest, and only rest has a range check
    /// so amount = -1 raises the balance
    /// ```
    pub(super) fn refused_inputs(
        solver: &mut Solver<'_, F>,
        survey: &Survey<F>,
        holders: &Holders,
        trials: Vec<&Trial<F>>,
        add: &mut dyn FnMut(Counterexample<'_, F>) -> bool,
    ) -> Result<(), Undecided> {
        // One finding for each field, and a harmless -1 must not hide a number that looks valid.
        let is_large = |change: &Change<F>| {
            survey
                .changed(change)
                .any(|it| Wide::of(it.1).to_u64().is_none())
        };
        let mut fields = BTreeMap::<_, Vec<_>>::new();
        for trial in trials {
            let leaf = survey.changed(&trial.change).next();
            let field = leaf.map(|leaf| without_numbers(&survey.input.leaves[leaf.0].pointer));
            fields
                .entry((field.unwrap_or_default(), trial.sample.is_some()))
                .or_default()
                .push(trial);
        }
        let mut outcome = Ok(());
        for ((field, has_witness), mut trials) in fields {
            // A long list must not use up the steps of the other fields.
            solver.begin_question();
            trials.sort_by_key(|trial| is_large(&trial.change));
            for trial in trials {
                let values = match Self::witness_of(solver, survey, holders, trial) {
                    Ok(Some(values)) => values,
                    Ok(None) => continue,
                    // A plugin's witness seldom fails the constraints, so a part of a long list is enough for that.
                    Err(_) if has_witness => break,
                    Err(limit) => {
                        outcome = Err(limit);
                        break;
                    }
                };
                let kind = Kind::RefusedInput {
                    field: field.clone(),
                    is_large: is_large(&trial.change),
                };
                if add(Counterexample {
                    kind,
                    change: Some(&trial.change),
                    values,
                    honest: &survey.own.values,
                }) {
                    break;
                }
            }
        }
        outcome
    }

    /// A witness for a changed input, unless the plugin has one.
    fn witness_of(
        solver: &mut Solver<'_, F>,
        survey: &Survey<F>,
        holders: &Holders,
        trial: &Trial<F>,
    ) -> Result<Option<Vec<F>>, Undecided> {
        solver.undo(0);
        let numbers = survey.numbers_after(&trial.change);
        let input = match &trial.sample {
            Some(sample) if is_satisfied(solver, sample)? => return Ok(None),
            Some(sample) => holders.certain(&numbers, &sample.values),
            None => match holders.for_change(survey, &trial.change) {
                HeldInput { values, unheld } if unheld.is_empty() => values,
                _ => return Ok(None),
            },
        };
        let honest = &trial.sample.as_ref().unwrap_or(&survey.own).values;
        let held = [
            input,
            at(&holders.doubtful, honest),
            holders.verifiers(&numbers, honest),
        ];
        if !solver.hold(&held.concat())? {
            return Ok(None);
        }
        let hint = solver.model.with_helpers(honest);
        Ok(
            match solver.any_solution(&hint, CONFLICTS_FOR_A_REFUSED_INPUT)? {
                Completion::Found(values) => Some(values),
                Completion::Refuted | Completion::Open => None,
            },
        )
    }

    /// Looks for any witness of an example that must be impossible. An example without a witness is refuted:
    ///
    /// ```text
    /// age = 17, which is held
    /// age - least = gap, and gap has seven bits
    /// refuted if least is the constant 18, and forged if it is only advice
    /// ```
    pub(super) fn judge(
        &self,
        example: &Example,
        plugin: &mut dyn Witnesses,
        effort: &Effort,
        known: &[(Survey<F>, Holders)],
    ) -> Result<Option<Finding>, Undecided> {
        let given = self.given(example)?;
        let is_open = open_leaves(example)?;
        let witness = plugin
            .witness(&example.input.to_json())
            .map_err(Undecided::Failed)?;
        let leaves = example.input.leaves.iter().zip(&is_open);
        let numbers =
            Vec::from_iter(leaves.map(|(leaf, is_open)| leaf.value().filter(|_| !is_open)));
        let located;
        let (survey, holders, mut held) = if let Some(witness) = &witness {
            located = self.locate(example, witness, plugin, effort)?;
            let values = witness.public_inputs.as_chunks().0.iter();
            let values = values.map(|it| F::from_repr(*it).unwrap_or(F::ZERO));
            let public = Vec::from_iter(
                self.publics
                    .iter()
                    .zip(values)
                    .map(|(it, value)| (it.0, value)),
            );
            (&located.0, &located.1, public)
        } else {
            let (survey, holders) = like(example, &is_open, known)?;
            (
                survey,
                holders,
                holders.verifiers(&numbers, &survey.own.values),
            )
        };
        let honest = &survey.own.values;
        held.retain(|it| it.0 != CONSTANT && given.iter().all(|given| given.0 != it.0));
        let repeats_open = |class: usize| {
            holders
                .public
                .iter()
                .any(|public| public.0 == class && is_open[public.1])
        };
        held.retain(|public| example.open.is_empty() || !repeats_open(public.0));
        held.extend(given);
        let input = holders.for_input(survey, &example.input, &is_open);
        held.extend(input.values);

        let mut solver = self.solver(effort)?;
        // Class 0 stands for a given public input that contradicts a constant.
        if held.iter().any(|it| it.0 == CONSTANT) || !solver.hold(&held)? {
            return Ok(None);
        }
        let hint = solver.model.with_helpers(honest);
        let forged = |values| {
            let kind = Kind::Impossible;
            self.finding(
                example,
                survey,
                &Counterexample {
                    kind,
                    change: None,
                    values,
                    honest,
                },
            )
        };
        // The plugin's own witness has this input, whichever cells hold it.
        if witness.is_some() && !solver.model.is_partial && is_satisfied(&mut solver, &survey.own)?
        {
            return forged(hint).map(Some).ok_or(Undecided::Open(OPEN));
        }
        // With one of these, a conflict still refutes the example, but a solution may be one for another input.
        let obstacle = (solver.model.is_partial.then_some(Undecided::Challenges))
            .or_else(|| holders.unknown())
            .or_else(|| unheld(survey, holders, &input.unheld));
        // A conflict with a doubtful cell refutes nothing, but a forgery must keep it.
        let mut doubtful = at(&holders.doubtful, honest);
        let is_in_doubt = |leaf: usize| !is_open[leaf] && !holders.has_number(leaf);
        doubtful.retain(|cell| {
            (0..numbers.len()).any(|leaf| survey.numbers[leaf] == Some(cell.1) && is_in_doubt(leaf))
        });
        let mark = solver.mark();
        if !example.open.is_empty() && obstacle.is_none() && solver.hold(&doubtful)? {
            let open = holders
                .of_leaf
                .iter()
                .zip(&is_open)
                .filter_map(|(class, is_open)| class.filter(|_| *is_open));
            let all = [&held[..], &doubtful].concat();
            if let Some(finding) =
                each_choice(&mut self.solver(effort)?, &all, open, &hint).and_then(forged)
            {
                return Ok(Some(finding));
            }
            for (good, _) in known {
                let end = solver.model.with_helpers(&good.own.values);
                if let Some(finding) = solver.solution_ending_like(&end)?.and_then(forged) {
                    return Ok(Some(finding));
                }
            }
        }
        solver.undo(mark);
        let mut found = match (any_witness(&mut solver, &hint), obstacle) {
            (Ok(Completion::Refuted), _) => return Ok(None),
            (_, Some(obstacle)) => return Err(obstacle),
            (found, None) => found?,
        };
        if !doubtful.is_empty() {
            found = match solver.hold(&doubtful)? {
                true => solver.any_solution(&hint, CONFLICTS_FOR_AN_EXAMPLE)?,
                false => Completion::Open,
            };
        }
        let finding = match found {
            Completion::Found(values) => forged(values),
            Completion::Refuted | Completion::Open => None,
        };
        finding.map(Some).ok_or(Undecided::Open(OPEN))
    }

    /// The public inputs that an example gives. One that repeats its constant is left out.
    fn given(&self, example: &Example) -> Result<Held<F>, Undecided> {
        let cells = public_cells(self.forge.circuit.circuit());
        let (cells, mut held) = (Vec::from_iter(cells), Vec::new());
        for (name, values) in example.impossible.iter().flatten() {
            let cells = Vec::from_iter(cells.iter().filter(|it| it.1 == name).map(|it| it.0));
            if cells.len() != values.len() {
                let (given, wanted) = (values.len(), cells.len());
                return Err(Undecided::Missing(format!(
                    "`public` gives {given} values for `{name}`, and the circuit has {wanted} under that name"
                )));
            }
            for (cell, value) in cells.into_iter().zip(values) {
                let outside = |_| {
                    Undecided::Missing(format!(
                        "a value for `{name}` is not below the field's modulus"
                    ))
                };
                let (class, value) = (self.cells.class_of(cell), element(*value).map_err(outside)?);
                held.extend(
                    (class != CONSTANT || value != self.cells.at(cell)).then_some((class, value)),
                );
            }
        }
        Ok(held)
    }
}

/// Tries all values of the open numbers that have few, such as an index. The solver would reach them only after the
/// bits that lie before them.
fn each_choice<F: Field>(
    solver: &mut Solver<'_, F>,
    held: &Held<F>,
    open: impl Iterator<Item = usize>,
    hint: &[F],
) -> Option<Vec<F>> {
    solver.hold(held).ok()?.then_some(())?;
    let mut choices = vec![Vec::new()];
    for class in open {
        if let Some(values) = solver.values(class, CHOICES_MAX / choices.len()) {
            let longer = choices.iter().flat_map(|choice: &Held<F>| {
                values
                    .iter()
                    .map(move |value| [&choice[..], &[(class, *value)]].concat())
            });
            choices = longer.collect();
        }
    }
    let mark = solver.mark();
    for choice in choices.iter().filter(|choice| !choice.is_empty()) {
        if solver.hold(choice).ok()?
            && let Completion::Found(values) = solver
                .solution_from_digits(hint, CONFLICTS_FOR_A_CHOICE)
                .ok()?
        {
            return Some(values);
        }
        solver.undo(mark);
    }
    None
}

/// For each leaf of an impossible example, whether a forger may choose it.
fn open_leaves(example: &Example) -> Result<Vec<bool>, Undecided> {
    let leaves = &example.input.leaves;
    for pointer in &example.open {
        if !leaves.iter().any(|leaf| leaf.is_in(pointer)) {
            return Err(Undecided::Missing(format!(
                "`open` has `{pointer}`, and the input has no such part: give a JSON pointer, and any value there"
            )));
        }
    }
    let is_open = leaves
        .iter()
        .map(|leaf| example.open.iter().any(|pointer| leaf.is_in(pointer)));
    Ok(is_open.collect())
}

/// The good example with the same fields whose cells can hold most of an input, and that differs in the fewest.
fn like<'a, F: Field>(
    example: &Example,
    is_open: &[bool],
    known: &'a [(Survey<F>, Holders)],
) -> Result<(&'a Survey<F>, &'a Holders), Undecided> {
    let input = &example.input;
    let alike = known
        .iter()
        .filter(|(survey, _)| survey.input.has_fields_of(input));
    let nearest = alike.min_by_key(|(survey, holders)| {
        let leaves = survey.input.leaves.iter().zip(&input.leaves);
        (
            holders.unknown().is_some(),
            holders.for_input(survey, input, is_open).unheld.len(),
            leaves.filter(|(a, b)| !a.has_text_of(b)).count(),
        )
    });
    let nearest = nearest.map(|(survey, holders)| (survey, holders));
    nearest.ok_or(Undecided::NoGoodExample)
}

/// What the author can do about the leaves of an impossible example whose cells have no known values.
fn unheld<F>(survey: &Survey<F>, holders: &Holders, leaves: &BTreeSet<usize>) -> Option<Undecided> {
    let parts = fields(survey, leaves.iter().copied())?;
    let is_ambiguous =
        |part: &Part| part.digits == Digits::Ambiguous && leaves.contains(&part.leaves[0]);
    let cure = match holders.parts.iter().any(is_ambiguous) {
        true => "whose number there shows the order and the width of its digits, as 0 does not",
        false => "with the same values there, or list that under `open`",
    };
    Some(Undecided::Missing(format!(
        "the plugin refuses the input, so the values of the cells for {parts} are not known: add a good example {cure}"
    )))
}

/// A note on the parts of the input for which no refused number can be tried.
fn untried<F: Field>(survey: &Survey<F>, holders: &Holders) -> Option<String> {
    let refused = survey.trials.iter().filter(|trial| trial.sample.is_none());
    let refused = BTreeSet::from_iter(refused.filter_map(|trial| match *trial.change.values {
        [(leaf, _)] => Some(leaf),
        _ => None,
    }));
    let computed = holders
        .parts
        .iter()
        .filter(|part| !matches!(part.digits, Digits::Known { .. }));
    let leaves = computed.flat_map(|part| part.leaves.iter().copied());
    let parts = fields(survey, leaves.filter(|leaf| refused.contains(leaf)))?;
    Some(format!(
        "the rule `refused_input` leaves out {parts}, because only the plugin can compute the cells for other values"
    ))
}

/// The pointers of some leaves, with `#` for each index.
fn fields<F>(survey: &Survey<F>, leaves: impl Iterator<Item = usize>) -> Option<String> {
    let field = |leaf: usize| {
        let steps = survey.input.leaves[leaf].pointer.split('/');
        let steps = steps.map(|step| {
            if step.parse::<usize>().is_ok() {
                "#"
            } else {
                step
            }
        });
        format!("`{}`", Vec::from_iter(steps).join("/"))
    };
    let fields = Vec::from_iter(BTreeSet::from_iter(leaves.map(field)));
    (!fields.is_empty()).then(|| fields.join(", "))
}

/// Looks near the hint first, and then with all the conflicts that an example gets.
fn any_witness<F: Field>(
    solver: &mut Solver<'_, F>,
    hint: &[F],
) -> Result<Completion<F>, Undecided> {
    Ok(
        match solver.any_solution(hint, CONFLICTS_FOR_A_REFUSED_INPUT)? {
            Completion::Open if solver.rule_out_digits()? => {
                solver.any_solution(hint, CONFLICTS_FOR_AN_EXAMPLE)?
            }
            Completion::Open => Completion::Refuted,
            decided => decided,
        },
    )
}

/// Whether the plugin's own witness satisfies the circuit and agrees with what is held.
pub(super) fn is_satisfied<F: Field>(
    solver: &mut Solver<'_, F>,
    sample: &Sample<F>,
) -> Result<bool, Undecided> {
    let mark = solver.mark();
    let values = Vec::from_iter(sample.values.iter().copied().enumerate().skip(1));
    solver.spend(values.len())?;
    let holds = sample.copies_hold && solver.hold(&values)?;
    solver.undo(mark);
    Ok(holds)
}
