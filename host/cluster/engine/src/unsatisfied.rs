//! Reports an input that does not satisfy its circuit, to the task's owner and in the stored
//! report.

use serde::Serialize;

use crate::limits::REPORT_BYTES_MAX;
use crate::problem::{Problem, library_problem};

/// The result of a failed witness check: which gates, lookups and copies do not hold, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unsatisfied(pub aureole_prover::Unsatisfied);

// === impl Unsatisfied ===

impl Unsatisfied {
    /// Stable code: `witness.unsatisfied`, `witness.lookup` or `witness.shape`.
    #[must_use]
    pub fn code(&self) -> &'static str {
        self.0.code()
    }

    /// A one-sentence problem for the task's owner. It never contains a cell's value.
    #[must_use]
    pub fn to_problem(&self) -> Problem {
        library_problem(self.code(), self.0.detail(), None)
    }

    /// The report that is kept with a failed task, as JSON: names and places, never a value, and
    /// at most [`REPORT_BYTES_MAX`] bytes; failures that do not fit are counted.
    ///
    /// # Errors
    /// If it cannot be serialised as JSON, which never happens for a report made here.
    pub fn report(&self) -> Result<Vec<u8>, serde_json::Error> {
        let mut kept = self.0.clone();
        for failure in &mut kept.failures {
            failure.cells.iter_mut().for_each(|cell| cell.value = None);
        }
        loop {
            let bytes = to_json(&kept)?;
            if bytes.len() <= REPORT_BYTES_MAX || kept.failures.pop().is_none() {
                return Ok(bytes);
            }
            kept.more = kept.more.saturating_add(1);
        }
    }
}

fn to_json(value: &impl Serialize) -> Result<Vec<u8>, serde_json::Error> {
    serde_json::to_vec(value)
}
