//! The cells that a plugin computes from a part of the input, and their values for an input that it refuses.

use std::collections::{BTreeSet, HashMap};

use super::Document;
use super::changes::Change;
use super::holders::Holders;
use super::natural::Natural;
use super::survey::Survey;
use crate::cells::Field;

/// Classes that the plugin computes from some leaves.
#[derive(Clone)]
pub(super) struct Part {
    /// In ascending order.
    pub(super) leaves: Vec<usize>,
    pub(super) classes: Vec<usize>,
    pub(super) digits: Digits,
    /// How many of the first classes certainly belong to it. The others are zeros that are held in doubt.
    pub(super) certain: usize,
}

/// Whether a part's classes are the digits of its only leaf.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Digits {
    /// They are digits of so many bits, the lowest first.
    Known { width: usize },
    /// They are digits, but the example fits several widths or both orders.
    Ambiguous,
    /// The plugin computes them in another way, such as the path in a list of leaves.
    No,
}

/// How another input than the survey's is held.
pub(super) struct HeldInput<F> {
    pub(super) values: Vec<(usize, F)>,
    /// The changed leaves whose cells have no known values. Those cells are left free.
    pub(super) unheld: BTreeSet<usize>,
}

// === impl Part ===

impl Part {
    pub(super) fn computed(leaves: Vec<usize>, classes: Vec<usize>) -> Self {
        Self {
            leaves,
            certain: classes.len(),
            classes,
            digits: Digits::No,
        }
    }

    /// Adds the other leaves on which its classes may depend, as a path depends on an index.
    pub(super) fn add_dependencies<F: Field>(&mut self, survey: &Survey<F>) {
        if self.digits != Digits::No {
            return;
        }
        let mut suspects = survey.varies.clone();
        let mut leaves = BTreeSet::from_iter(self.leaves.drain(..));
        for (change, sample) in survey.samples() {
            let changed = Vec::from_iter(survey.changed(change).map(|changed| changed.0));
            let stays = |class: &usize| sample.values[*class] == survey.own.values[*class];
            if self.classes.iter().all(stays) {
                changed.iter().for_each(|leaf| suspects[*leaf] = false);
            } else if let [leaf] = *changed {
                leaves.insert(leaf);
            }
        }
        leaves.extend((0..suspects.len()).filter(|leaf| suspects[*leaf]));
        self.leaves.extend(leaves);
    }

    /// Its classes with the digits of a number, if it has room for them.
    fn with_digits<F: Field>(&self, number: &Natural) -> Option<Vec<(usize, F)>> {
        let Digits::Known { width } = self.digits else {
            return None;
        };
        let classes = self.classes.iter().enumerate();
        let digits = classes.map(|(position, class)| (*class, number.digit(position, width)));
        (number.bits() <= width * self.certain).then(|| digits.collect())
    }
}

// === impl Holders ===

impl Holders {
    /// Holds the survey's input with a change.
    pub(super) fn for_change<F: Field>(
        &self,
        survey: &Survey<F>,
        change: &Change<F>,
    ) -> HeldInput<F> {
        let changed = survey.changed(change);
        let changed =
            changed.map(|(leaf, value)| (*leaf, survey.input.leaves[*leaf].natural_after(*value)));
        let is_open = vec![false; survey.numbers.len()];
        self.for_numbers(
            survey,
            &survey.numbers_after(change),
            &changed.collect(),
            &is_open,
        )
    }

    /// Holds an input that has the fields of the survey's, but for its open leaves.
    pub(super) fn for_input<F: Field>(
        &self,
        survey: &Survey<F>,
        input: &Document,
        is_open: &[bool],
    ) -> HeldInput<F> {
        let mut changed = HashMap::new();
        for (at, (leaf, own)) in input.leaves.iter().zip(&survey.input.leaves).enumerate() {
            if !is_open[at] && !leaf.has_text_of(own) {
                let number = leaf.natural::<F>();
                if number.is_none() || number != own.natural::<F>() {
                    changed.insert(at, number);
                }
            }
        }
        let numbers = input.leaves.iter().zip(is_open);
        let numbers =
            Vec::from_iter(numbers.map(|(leaf, is_open)| leaf.value().filter(|_| !is_open)));
        self.for_numbers(survey, &numbers, &changed, is_open)
    }

    /// Whether a leaf's number is in a known class, whole or as digits.
    pub(super) fn has_number(&self, leaf: usize) -> bool {
        let is_split = |part: &Part| part.digits != Digits::No && part.leaves == [leaf];
        self.of_leaf[leaf].is_some() || self.parts.iter().any(is_split)
    }

    fn for_numbers<F: Field>(
        &self,
        survey: &Survey<F>,
        numbers: &[Option<F>],
        changed: &HashMap<usize, Option<Natural>>,
        is_open: &[bool],
    ) -> HeldInput<F> {
        let direct = self.of_leaf.iter().zip(numbers);
        let mut values = Vec::from_iter(direct.filter_map(|(class, number)| class.zip(*number)));
        let has_no_cell = |leaf: &usize| self.of_leaf[*leaf].is_none() || numbers[*leaf].is_none();
        let mut unheld = BTreeSet::from_iter(changed.keys().copied().filter(has_no_cell));
        let mut lost = Vec::new();
        for part in &self.parts {
            let touched = Vec::from_iter(
                part.leaves
                    .iter()
                    .copied()
                    .filter(|leaf| changed.contains_key(leaf)),
            );
            let number = touched.first().and_then(|leaf| changed[leaf].as_ref());
            if let Some(digits) = number.and_then(|number| part.with_digits(number)) {
                values.extend(digits);
                unheld.remove(&touched[0]);
            } else if touched.is_empty() && !part.leaves.iter().any(|leaf| is_open[*leaf]) {
                values.extend(
                    part.classes
                        .iter()
                        .map(|class| (*class, survey.own.values[*class])),
                );
            } else {
                lost.extend(touched);
            }
        }
        unheld.extend(lost);
        HeldInput { values, unheld }
    }
}
