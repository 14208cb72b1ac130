//! Looks for missing constraints with the crate `aureole-audit`, over each field that this build knows.

use std::time::Duration;

use aureole_audit::probe::Undetected;
use aureole_audit::{Forge, Report, Search, SearchError, Witnesses};
use aureole_ir::{Annotations, CheckedCircuit, Witness};
use serde::{Deserialize, Serialize};

use super::{explain, over_field, places};
use crate::{
    Cell, CellLocation, RegionRow, Unsatisfied, Values, limits::FINDINGS_MAX, values::Field,
};

/// The time limit of a probe, and its progress for other threads.
#[derive(Debug)]
pub struct Effort(aureole_audit::Effort);

/// What a probe of a circuit came to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Probed {
    /// Values that were changed; cells that are copies of each other are one.
    pub values: u64,
    /// Values that a public input or a fixed cell pins through a copy, and that were left alone.
    pub pinned: u64,
    /// Changes that were tried.
    pub changes: u64,
    /// Cells of regions that hold zero and that no gate reads: padding.
    pub padding: u64,
    /// Values that were not reached because the time was over.
    pub unseen: u64,
    /// Undetected changes, from the first row down, at most [`FINDINGS_MAX`](crate::FINDINGS_MAX).
    pub findings: Vec<Finding>,
    /// How many more there are.
    pub more: u64,
}

/// A change that breaks nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// How bad it looks.
    pub kind: FindingKind,
    /// One cell of each value that changes.
    pub cells: Vec<FoundCell>,
    /// What was done to the first of them. Never a value.
    pub change: String,
    /// The constraints and lookups that read the first cell and are content, by name.
    pub readers: Vec<String>,
}

/// How bad a finding looks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FindingKind {
    /// Constraints read the value, and yet it can be changed alone.
    Free,
    /// Two values can be changed together.
    Together,
    /// No constraint reads the value at all, and it is not zero: assigned and forgotten, or a
    /// gate whose selector is off.
    Unread,
}

/// A cell and the region it stands in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundCell {
    /// The cell.
    #[serde(flatten)]
    pub cell: Cell,
    /// The region around it, if its name is known.
    pub region: Option<RegionRow>,
}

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
    search.run::<F>(&effort.0).map_err(|error| refused(&error))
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

fn refused(error: &SearchError) -> Unsatisfied {
    super::malformed("witness.shape", error.to_string())
}

/// Changes each value of a witness that satisfies its circuit, until the effort's time is over.
///
/// # Errors
/// The failures of a witness that does not satisfy it, without values.
pub fn probe(
    circuit: &CheckedCircuit,
    annotations: &Annotations,
    witness: &Witness,
    effort: &Effort,
) -> Result<Probed, Unsatisfied> {
    explain(circuit, annotations, witness, Values::Hidden)?;
    over_field!(circuit, probe_over(circuit, annotations, witness, effort))
}

fn probe_over<F: Field>(
    circuit: &CheckedCircuit,
    annotations: &Annotations,
    witness: &Witness,
    effort: &Effort,
) -> Result<Probed, Unsatisfied> {
    let probed = Search::new(circuit, annotations, witness).undetected::<F>(&effort.0);
    let (counts, mut found) = probed.map_err(|error| refused(&error))?;
    let kind = |it: &Undetected| match it.cells.len() {
        2.. => FindingKind::Together,
        _ if it.readers.is_empty() => FindingKind::Unread,
        _ => FindingKind::Free,
    };
    found.sort_by_key(|it| (kind(it), it.cells[0].1));
    let more = found.len().saturating_sub(FINDINGS_MAX) as u64;
    let cell = |(column, row)| FoundCell {
        cell: Cell::new(CellLocation::new(column, row, None), 0, None),
        region: places::locate_cell(&annotations.regions, row, column),
    };
    let findings = found.into_iter().take(FINDINGS_MAX).map(|it| Finding {
        kind: kind(&it),
        cells: it.cells.into_iter().map(cell).collect(),
        change: it.change.to_owned(),
        readers: it.readers,
    });
    Ok(Probed {
        values: counts.values,
        pinned: counts.pinned,
        changes: counts.changes,
        padding: counts.padding,
        unseen: counts.unseen,
        findings: findings.collect(),
        more,
    })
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
