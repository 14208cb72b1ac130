//! The three questions that the solver is asked.

use std::collections::HashSet;

use super::changes::Change;
use super::counterexample::{Counterexample, Kind};
use super::holders::Holders;
use super::survey::{Sample, Survey};
use super::{Context, Example, Undecided, Witnesses};
use crate::cells::{CONSTANT, Field, element, public_cells};
use crate::effort::Effort;
use crate::report::without_numbers;
use crate::solver::{Completion, Solver, Wide};
use crate::{Finding, Report};

/// The conflicts after which a refused input is given up. An example has hundreds of those.
const CONFLICTS_FOR_A_REFUSED_INPUT: usize = 256;

/// The same for an impossible example, which is the author's own question: all values of two bytes.
const CONFLICTS_FOR_AN_EXAMPLE: usize = 1 << 16;

const OPEN: &str = "the solver found no witness, and could not rule one out";

const CHALLENGES: &str = "the solver cannot forge a witness for constraints with a challenge";

/// Classes and the values at which they are held.
type Held<F> = Vec<(usize, F)>;

fn at<F: Field>(classes: &[usize], values: &[F]) -> Held<F> {
    classes.iter().map(|it| (*it, values[*it])).collect()
}

impl<F: Field> Context<'_, F> {
    /// Looks for a second result and for refused inputs, near an example whose cells are known.
    pub(super) fn ask(
        &self,
        example: &Example,
        survey: &Survey<F>,
        holders: &Holders,
        effort: &Effort,
        report: &mut Report,
    ) -> Result<(), Undecided> {
        let mut solver = self.solver(effort)?;
        if solver.model.is_partial {
            return Err(Undecided(CHALLENGES.to_owned()));
        }
        let mut add = |found: Counterexample<'_, F>| {
            let finding = self.finding(example, survey, &found);
            finding.map(|it| report.add_forged(it)).is_some()
        };
        let own = Self::second_result(&mut solver, survey, holders, (None, &survey.own), &mut add);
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
        solver.begin_question();
        let refused = Self::refused_inputs(&mut solver, survey, holders, &mut add);
        match own? {
            Some(_) => refused,
            None => Err(Undecided(
                "a second result was neither found nor ruled out".to_owned(),
            )),
        }
    }

    /// Whether other public inputs satisfy the circuit while the input is held, if the solver can tell:
    ///
    /// ```text
    /// less is a bit, and is public
    /// a - b + less * 256 = gap
    /// gap has no range check, so less can be 0 or 1
    /// ```
    fn second_result(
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
                Completion::Found(values) => {
                    let kind = Kind::SecondResult;
                    add(Counterexample {
                        kind,
                        change,
                        values,
                        honest,
                    })
                    .then_some(true)
                }
                Completion::Refuted => Some(false),
                Completion::Open => None,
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
    fn refused_inputs(
        solver: &mut Solver<'_, F>,
        survey: &Survey<F>,
        holders: &Holders,
        add: &mut dyn FnMut(Counterexample<'_, F>) -> bool,
    ) -> Result<(), Undecided> {
        let public = HashSet::<_>::from_iter(holders.public.iter().map(|it| it.1));
        let mut reported = HashSet::new();
        // One finding for each field, and a harmless -1 must not hide a number that looks valid.
        let is_large = |change: &Change<F>| {
            survey
                .changed(change)
                .any(|it| Wide::of(it.1).to_u64().is_none())
        };
        let mut trials = Vec::from_iter(&survey.trials);
        trials.sort_by_key(|it| is_large(&it.change));
        for trial in trials {
            let change = &trial.change;
            let mut leaves = survey.changed(change).map(|it| it.0);
            let field = leaves
                .next()
                .map(|it| without_numbers(&survey.input.leaves[it].pointer));
            let field = field.unwrap_or_default();
            // The verifier can check a public number. Without a witness, the values of derived cells are not known.
            let is_private =
                |it: &(usize, F)| holders.of_leaf[it.0].is_some() && !public.contains(&it.0);
            if !survey.changed(change).all(is_private)
                || reported.contains(&field)
                || (trial.sample.is_none() && !holders.derived.is_empty())
            {
                continue;
            }
            solver.undo(0);
            if let Some(sample) = &trial.sample
                && is_satisfied(solver, sample)?
            {
                continue;
            }
            let honest = &trial.sample.as_ref().unwrap_or(&survey.own).values;
            let others = [&*holders.doubtful, &holders.chosen].concat();
            let repeated = holders
                .public
                .iter()
                .map(|it| (it.0, honest[it.0]))
                .collect();
            let held = [
                holders.certain(&survey.numbers_after(change), honest),
                at(&others, honest),
                repeated,
            ];
            if !solver.hold(&held.concat())? {
                continue;
            }
            let hint = solver.model.with_helpers(honest);
            if let Completion::Found(values) =
                solver.any_solution(&hint, CONFLICTS_FOR_A_REFUSED_INPUT)?
            {
                let kind = Kind::RefusedInput {
                    field: field.clone(),
                    is_large: is_large(change),
                };
                let honest = &survey.own.values;
                reported.extend(
                    add(Counterexample {
                        kind,
                        change: Some(change),
                        values,
                        honest,
                    })
                    .then_some(field),
                );
            }
        }
        Ok(())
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
        let witness = plugin
            .witness(&example.input.to_json())
            .map_err(Undecided)?;
        let numbers = Vec::from_iter(example.input.leaves.iter().map(|it| it.value()));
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
            let (survey, holders) = like(example, known)?;
            let repeated = holders
                .public
                .iter()
                .filter_map(|it| Some((it.0, numbers[it.1]?)));
            (
                survey,
                holders,
                repeated
                    .chain(at(&holders.chosen, &survey.own.values))
                    .collect(),
            )
        };
        let honest = &survey.own.values;
        held.retain(|it| it.0 != CONSTANT && given.iter().all(|given| given.0 != it.0));
        held.extend(given);

        // A number without a holder keeps its old cells, so it must not have changed.
        let leaves = example
            .input
            .leaves
            .iter()
            .zip(&survey.input.leaves)
            .enumerate();
        let mut changed = leaves.filter(|(_, it)| !it.0.has_text_of(it.1));
        let unheld =
            changed.find(|(at, _)| holders.of_leaf[*at].is_none() || numbers[*at].is_none());
        let mut certain = holders.certain(&numbers, honest);
        certain.retain(|it| unheld.is_none() || !holders.derived.contains(&it.0));
        held.extend(certain);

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
            return forged(hint)
                .map(Some)
                .ok_or_else(|| Undecided(OPEN.to_owned()));
        }
        let mut found = solver.any_solution(&hint, CONFLICTS_FOR_A_REFUSED_INPUT)?;
        if let Completion::Open = found {
            found = match solver.rule_out_digits()? {
                true => solver.any_solution(&hint, CONFLICTS_FOR_AN_EXAMPLE)?,
                false => Completion::Refuted,
            };
        }
        if let Completion::Refuted = found {
            return Ok(None);
        }
        holders.unknown().map_or(Ok(()), Err)?;
        if let Some((_, (leaf, _))) = unheld {
            let pointer = &leaf.pointer;
            return Err(Undecided(format!(
                "the plugin refuses the input, and no single cell is known to hold `{pointer}`: name one below \
                 [inputs] in audit.toml, or keep the input and give false `public` inputs"
            )));
        }
        if solver.model.is_partial {
            return Err(Undecided(CHALLENGES.to_owned()));
        }
        // A conflict with a doubtful cell refutes nothing, but a forgery must keep it.
        if !holders.doubtful.is_empty() {
            found = match solver.hold(&at(&holders.doubtful, honest))? {
                true => solver.any_solution(&hint, CONFLICTS_FOR_AN_EXAMPLE)?,
                false => Completion::Open,
            };
        }
        let finding = match found {
            Completion::Found(values) => forged(values),
            Completion::Refuted | Completion::Open => None,
        };
        finding.map(Some).ok_or_else(|| Undecided(OPEN.to_owned()))
    }

    /// The public inputs that an example gives. One that repeats its constant is left out.
    fn given(&self, example: &Example) -> Result<Held<F>, Undecided> {
        let cells = public_cells(self.forge.circuit.circuit());
        let (cells, mut held) = (Vec::from_iter(cells), Vec::new());
        for (name, values) in example.impossible.iter().flatten() {
            let cells = Vec::from_iter(cells.iter().filter(|it| it.1 == name).map(|it| it.0));
            if cells.len() != values.len() {
                let (given, wanted) = (values.len(), cells.len());
                return Err(Undecided(format!(
                    "`public` gives {given} values for `{name}`, and the circuit has {wanted} under that name"
                )));
            }
            for (cell, value) in cells.into_iter().zip(values) {
                let outside = |_| {
                    Undecided(format!(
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

/// The good example with the same fields that differs in the fewest.
fn like<'a, F>(
    example: &Example,
    known: &'a [(Survey<F>, Holders)],
) -> Result<(&'a Survey<F>, &'a Holders), Undecided> {
    let leaves = &example.input.leaves;
    let alike = known.iter().filter(|it| {
        it.0.input
            .leaves
            .iter()
            .map(|it| &it.pointer)
            .eq(leaves.iter().map(|it| &it.pointer))
    });
    let nearest = alike.min_by_key(|it| {
        it.0.input
            .leaves
            .iter()
            .zip(leaves)
            .filter(|(a, b)| !a.has_text_of(b))
            .count()
    });
    nearest.map(|it| (&it.0, &it.1)).ok_or_else(|| {
        Undecided(
            "the plugin refuses the input, so its cells are not known: add an example that proves, with the same \
             parameters, fields and lengths of lists"
                .to_owned(),
        )
    })
}

/// Whether the plugin's own witness satisfies the circuit and agrees with what is held.
fn is_satisfied<F: Field>(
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
