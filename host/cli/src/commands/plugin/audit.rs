//! The search for missing constraints, as `plugin test` and `plugin fuzz` run it on a plugin in the sandbox.

mod file;

use std::sync::Arc;
use std::time::Duration;

use anyhow::bail;
use aureole_audit::{Report, Search, numbers_in};
use aureole_prover::Effort;
use serde_json::Value;

pub(super) use self::file::AuditFile;
use crate::commands::recorded::whole_witness;
use crate::commands::{Context, unsatisfied};
use crate::host::{Host, Recording, failure};
use crate::progress;

/// How a plugin's circuits are searched.
pub(super) struct Auditor<'a> {
    pub(super) context: &'a Context,
    pub(super) host: &'a Host,
    /// The time limit for each input.
    pub(super) time: Option<Duration>,
    pub(super) reveal: bool,
}

/// One report for all of them. Without any, it is an unfinished one.
pub(super) fn merged(reports: impl IntoIterator<Item = Report>) -> Report {
    let mut reports = reports.into_iter();
    let mut all = reports.next().unwrap_or_default();
    reports.for_each(|report| all.merge(report));
    all
}

// === impl Auditor ===

impl Auditor<'_> {
    /// Searches a circuit around the witness of each input. The inputs fit the plugin's schema.
    pub(super) async fn search(
        &self,
        recording: &Recording,
        inputs: &[Value],
    ) -> anyhow::Result<Report> {
        let regions = Arc::new(self.host.annotations(recording).await.map_err(failure)?);
        let mut reports = Vec::new();
        for input in inputs {
            let bar = progress::values(self.context.output, "looking for missing constraints");
            let witness = whole_witness(self.host, recording, input).await?;
            let (circuit, regions, numbers) = (
                recording.circuit.clone(),
                Arc::clone(&regions),
                numbers_in(input),
            );
            let effort = Arc::new(self.time.map_or_else(Effort::unbounded, Effort::within));
            let (watched, reveal) = (Arc::clone(&effort), self.reveal);
            let mut searching = tokio::task::spawn_blocking(move || {
                let mut search = Search::new(&circuit, &regions, &witness);
                (search.input, search.reveal) = (&numbers, reveal);
                aureole_prover::search(&search, &effort)
            });
            let searched = loop {
                match tokio::time::timeout(progress::TURN, &mut searching).await {
                    Ok(searched) => break searched?,
                    Err(_) => progress::set(&bar, watched.progress()),
                }
            };
            bar.finish_and_clear();
            match searched {
                Ok(report) => reports.push(report),
                Err(broken) => {
                    unsatisfied::print(
                        &unsatisfied::failures(&broken),
                        broken.more,
                        Some(recording.circuit.circuit()),
                    );
                    bail!("the input does not satisfy the circuit, so there is nothing to change");
                }
            }
        }
        let mut report = merged(reports);
        let cells = report.advice_cells();
        if !cells.is_empty() {
            // The findings are useful without names too.
            report.set_names(
                self.host
                    .cell_names(recording, &cells)
                    .await
                    .unwrap_or_default(),
            );
        }
        Ok(report)
    }
}
