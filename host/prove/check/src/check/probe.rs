//! Looks for missing constraints with the crate `aureole-audit`, over each field that this build knows.

use std::time::Duration;

use aureole_audit::{Forge, Report, Search, Witnesses};

use super::{explain, over_field};
use crate::{Unsatisfied, Values, values::Field};

/// The time limit of a probe, and its progress for other threads.
#[derive(Debug)]
pub struct Effort(aureole_audit::Effort);

/// Runs the lints, the rules and the probe, until the effort's time is over.
///
/// # Errors
/// The failures of a witness that does not satisfy its circuit.
pub fn search(search: &Search<'_>, effort: &Effort) -> Result<Report, Unsatisfied> {
    over_field!(search.circuit, search_over(search, effort)).or_else(|brief| {
        let values = if search.reveal {
            Values::Shown
        } else {
            Values::Hidden
        };
        explain(search.circuit, search.annotations, search.witness, values).and(Err(brief))
    })
}

fn search_over<F: Field>(search: &Search<'_>, effort: &Effort) -> Result<Report, Unsatisfied> {
    search
        .run::<F>(&effort.0)
        .map_err(|error| super::malformed("witness.shape", error.to_string()))
}

/// Adds counterexamples to a report. Each has passed [`check`](crate::check()).
///
/// # Errors
/// If this build does not know the circuit's field.
pub fn forge(
    forge: &Forge<'_>,
    plugin: &mut dyn Witnesses,
    report: &mut Report,
) -> Result<(), Unsatisfied> {
    over_field!(forge.circuit, forge_over(forge, plugin, report))
}

fn forge_over<F: Field>(
    forge: &Forge<'_>,
    plugin: &mut dyn Witnesses,
    report: &mut Report,
) -> Result<(), Unsatisfied> {
    forge.run::<F>(
        plugin,
        &|it| super::check(forge.circuit, it).is_ok(),
        report,
    );
    Ok(())
}

// === impl Effort ===

impl Effort {
    /// As long as it takes.
    #[must_use]
    pub fn unbounded() -> Self {
        Self(aureole_audit::Effort::unbounded())
    }

    /// At most so long from now.
    #[must_use]
    pub fn within(time: Duration) -> Self {
        Self(aureole_audit::Effort::within(time))
    }

    /// Values looked at, and how many there are; zero of them before it has begun.
    #[must_use]
    pub fn progress(&self) -> (u64, u64) {
        self.0.progress()
    }
}
