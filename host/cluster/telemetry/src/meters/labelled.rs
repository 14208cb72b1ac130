//! A metric with one label that has a fixed set of values. All series exist from the start with the
//! value zero, so counting is a single addition.

use prometheus::core::{MetricVec, MetricVecBuilder};

/// The series of a family by their words, of which there are few.
#[derive(Debug)]
pub(super) struct LabelledSeries<M>(Vec<(&'static str, M)>);

// === impl LabelledSeries ===

impl<M> LabelledSeries<M> {
    pub(super) fn new<B>(family: &MetricVec<B>, words: &[&'static str]) -> Self
    where
        B: MetricVecBuilder<M = M>,
    {
        let series = words.iter();
        let series = series.map(|word| (*word, family.with_label_values(&[*word])));
        Self(series.collect())
    }

    /// The series of a word; what is not one of the words has none.
    pub(super) fn get(&self, word: &str) -> Option<&M> {
        let found = self.0.iter().find(|(known, _)| *known == word);
        found.map(|(_, series)| series)
    }
}
