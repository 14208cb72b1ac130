//! Asks the plugin for the witnesses of changed inputs. They show which cells follow which number.

use std::collections::HashSet;

use aureole_ir::Witness;

use super::changes::{self, Change};
use super::{Context, Document, Undecided, Witnesses};
use crate::cells::{Field, scrambled};
use crate::effort::Effort;
use crate::solver::Wide;

/// The most changed inputs for one example: all changes of about 25 numbers.
const TRIALS_MAX: usize = 512;

/// In circom, names show the input's cells. So a large circuit, whose witnesses take seconds, gets only as many
/// changed inputs as have this many values together.
const CIRCOM_TRIAL_VALUES_MAX: usize = 1 << 26;

/// The most values in all their witnesses, which are kept: 128 MiB.
pub(super) const VALUES_MAX: usize = 1 << 22;

/// A number with more bits is in no cell by chance.
const CHANCE_BITS: u32 = 32;

/// The changes of a large number after which the next number has its turn, in the first round.
const FIRST_CHANGES: usize = 3;

/// A witness of the plugin, as the values of the classes.
pub(super) struct Sample<F> {
    pub(super) values: Vec<F>,
    pub(super) copies_hold: bool,
}

pub(super) struct Trial<F> {
    pub(super) change: Change<F>,
    /// `None` if the plugin refuses the changed input.
    pub(super) sample: Option<Sample<F>>,
}

pub(super) struct Survey<F> {
    pub(super) input: Document,
    /// For each leaf of the input its number, if it is one.
    pub(super) numbers: Vec<Option<F>>,
    pub(super) own: Sample<F>,
    pub(super) trials: Vec<Trial<F>>,
    /// For each leaf, whether the plugin accepted another number there.
    pub(super) varies: Vec<bool>,
    /// For each leaf, whether every change of its number alone was tried.
    pub(super) is_exhausted: Vec<bool>,
    /// Whether the time ended the survey.
    pub(super) is_hurried: bool,
    tried: HashSet<Vec<(usize, [u8; 32])>>,
}

// === impl Survey ===

impl<F: Field> Survey<F> {
    pub(super) fn new(
        context: &Context<'_, F>,
        input: &Document,
        witness: &Witness,
    ) -> Result<Self, Undecided> {
        Ok(Self {
            input: input.clone(),
            numbers: input.leaves.iter().map(|it| it.value()).collect(),
            own: context.sample(witness)?,
            trials: Vec::new(),
            varies: vec![false; input.leaves.len()],
            is_exhausted: vec![false; input.leaves.len()],
            is_hurried: false,
            tried: HashSet::new(),
        })
    }

    /// Tries to have each number changed once.
    pub(super) fn first_round(
        &mut self,
        context: &Context<'_, F>,
        plugin: &mut dyn Witnesses,
        effort: &Effort,
    ) -> Result<(), Undecided> {
        let mut numbers = self.leaves();
        for change in changes::of_halves(&numbers) {
            self.try_change(change, context, plugin, effort)?;
        }
        // If the plugin refused a half, the other halves do not tell all numbers apart.
        let are_apart = !self.trials.is_empty() && self.trials.iter().all(|it| it.sample.is_some());
        // A small number that never changes has a holder only after all its changes, so those come first.
        numbers.sort_by_key(|number| self.is_large(number.0));
        'numbers: for number in numbers.into_iter().filter(|_| !are_apart) {
            let is_large = self.is_large(number.0);
            let most = if is_large { FIRST_CHANGES } else { usize::MAX };
            for change in changes::of_one(number).take(most) {
                let before = self.trials.len();
                if !self.try_change(change, context, plugin, effort)? {
                    return Ok(());
                }
                if self.trials[before..]
                    .iter()
                    .any(|trial| trial.sample.is_some())
                {
                    continue 'numbers;
                }
            }
            self.is_exhausted[number.0] = !is_large;
        }
        let is_long = |leaf: &usize| {
            self.numbers[*leaf].is_none() && self.input.leaves[*leaf].natural::<F>().is_some()
        };
        let long = Vec::from_iter((0..self.numbers.len()).filter(is_long));
        for change in long.into_iter().flat_map(changes::of_long) {
            if !self.try_change(change, context, plugin, effort)? {
                break;
            }
        }
        Ok(())
    }

    /// Tries the other changes. The first and the last numbers of a long input come first.
    pub(super) fn second_round(
        &mut self,
        context: &Context<'_, F>,
        plugin: &mut dyn Witnesses,
        effort: &Effort,
    ) -> Result<(), Undecided> {
        let numbers = self.leaves();
        let from_ends = numbers
            .iter()
            .zip(numbers.iter().rev())
            .flat_map(|(a, b)| [*a, *b]);
        for number in from_ends.take(numbers.len()) {
            for change in changes::of_one(number) {
                if !self.try_change(change, context, plugin, effort)? {
                    return Ok(());
                }
            }
            self.is_exhausted[number.0] = true;
        }
        for change in changes::of_pairs(&numbers) {
            if !self.try_change(change, context, plugin, effort)? {
                break;
            }
        }
        Ok(())
    }

    pub(super) fn is_large(&self, leaf: usize) -> bool {
        self.numbers[leaf].is_some_and(|number| Wide::signed(number).0.bits() > CHANCE_BITS)
    }

    /// The trials that gave a witness, each with a random weight.
    pub(super) fn weighted(&self) -> impl Iterator<Item = (F, &Change<F>, &Sample<F>)> {
        let samples = (0..).zip(self.samples());
        samples.map(|(at, (change, sample))| (scrambled(F::from(at)), change, sample))
    }

    /// For each class its own value, plus its weighted changes. That sum stands for its values in all witnesses.
    pub(super) fn sums(&self) -> Vec<F> {
        let mut sums = self.own.values.clone();
        for (weight, _, sample) in self.weighted() {
            for ((value, own), sum) in sample.values.iter().zip(&self.own.values).zip(&mut sums) {
                if value != own {
                    *sum += weight * (*value - own);
                }
            }
        }
        sums
    }

    /// Forgets all trials, and tries these changes.
    pub(super) fn try_only(
        &mut self,
        changes: Vec<Change<F>>,
        context: &Context<'_, F>,
        plugin: &mut dyn Witnesses,
        effort: &Effort,
    ) -> Result<(), Undecided> {
        self.trials.clear();
        self.tried.clear();
        for change in changes {
            self.try_change(change, context, plugin, effort)?;
        }
        Ok(())
    }

    /// The numbers of the input after a change.
    pub(super) fn numbers_after(&self, change: &Change<F>) -> Vec<Option<F>> {
        let mut numbers = self.numbers.clone();
        for (leaf, value) in &change.values {
            numbers[*leaf] = Some(*value);
        }
        numbers
    }

    /// The trials that gave a witness.
    pub(super) fn samples(&self) -> impl Iterator<Item = (&Change<F>, &Sample<F>)> {
        self.trials
            .iter()
            .filter_map(|it| Some((&it.change, it.sample.as_ref()?)))
    }

    /// The leaves of a change whose numbers it does change.
    pub(super) fn changed<'a>(
        &'a self,
        change: &'a Change<F>,
    ) -> impl Iterator<Item = &'a (usize, F)> {
        change
            .values
            .iter()
            .filter(|it| self.numbers[it.0] != Some(it.1))
    }

    fn leaves(&self) -> Vec<(usize, F)> {
        let numbers = self.numbers.iter().enumerate();
        numbers.filter_map(|(at, it)| Some((at, (*it)?))).collect()
    }

    /// Returns false if no more changes may be tried.
    fn try_change(
        &mut self,
        change: Change<F>,
        context: &Context<'_, F>,
        plugin: &mut dyn Witnesses,
        effort: &Effort,
    ) -> Result<bool, Undecided> {
        let key = Vec::from_iter(self.changed(&change).map(|it| (it.0, it.1.to_repr())));
        if key.is_empty() || self.tried.contains(&key) {
            return Ok(true);
        }
        let values = self.own.values.len();
        if self.trials.len() >= TRIALS_MAX
            || (self.input.is_circom && self.trials.len() >= CIRCOM_TRIAL_VALUES_MAX / values)
            || self.samples().count() >= VALUES_MAX / values
        {
            return Ok(false);
        }
        if effort.check(0).is_err() {
            self.is_hurried = true;
            return Ok(false);
        }
        let mut sample = None;
        for input in self.input.spellings(&change.values) {
            if let Some(witness) = plugin.witness(&input).map_err(Undecided::Failed)? {
                sample = Some(context.sample(&witness)?);
                key.iter().for_each(|it| self.varies[it.0] = true);
                break;
            }
        }
        self.tried.insert(key);
        self.trials.push(Trial { change, sample });
        Ok(true)
    }
}

impl<F: Field> Context<'_, F> {
    fn sample(&self, witness: &Witness) -> Result<Sample<F>, Undecided> {
        let circuit = self.forge.circuit;
        circuit
            .check_witness(witness)
            .map_err(|it| Undecided::Failed(it.to_string()))?;
        let (values, copies_hold) =
            self.cells
                .read(circuit.circuit(), witness, &Effort::unbounded())?;
        Ok(Sample {
            values,
            copies_hold,
        })
    }
}
