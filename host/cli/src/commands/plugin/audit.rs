//! The search for missing constraints, as `plugin test`, `fuzz` and `publish` run it on a plugin in the sandbox.

mod asserted;
mod file;
pub(super) mod forged;
#[cfg(feature = "evm")]
mod replay;
mod signals;
mod sources;
mod witnesses;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use aureole_audit::{Accepted, Document, Forge, Report, Search, numbers_in};
use aureole_ir::Annotations;
use aureole_prover::Effort;
use aureole_runtime::Description;
use serde_json::Value;

use self::asserted::Asserts;
pub(super) use self::file::AuditFile;
use self::sources::Sources;
use self::witnesses::Sandboxed;
use super::examples::{self, Example, Expectation};
use crate::commands::recorded::whole_witness;
use crate::commands::unsatisfied;
use crate::context::Context;
use crate::host::{Host, Recording, Schemas, failure};
use crate::progress;

/// The time for each example of a short search. It suffices for a million cells, and an author runs it after each edit.
pub(super) const SHORT_TIME: Duration = Duration::from_secs(5);

/// How a plugin's circuits are searched.
pub(super) struct Auditor<'a> {
    pub(super) context: &'a Context,
    pub(super) host: &'a Host,
    pub(super) schemas: &'a Schemas,
    pub(super) description: &'a Description,
    pub(super) accepted: &'a Accepted,
    /// The time limit for each example.
    pub(super) time: Option<Duration>,
    /// Whether the solver uses all of that time.
    pub(super) persists: bool,
    pub(super) reveal: bool,
    /// The folder with the author's sources.
    pub(super) folder: &'a Path,
}

/// One report for all of them. Without any, it is an unfinished one.
pub(super) fn merged(reports: impl IntoIterator<Item = Report>) -> Report {
    let mut reports = reports.into_iter();
    let mut all = reports.next().unwrap_or_default();
    reports.for_each(|report| all.merge(report));
    all
}

/// The good and the impossible examples in a crate's folder.
pub(super) fn examples_in(folder: &Path) -> anyhow::Result<Vec<Example>> {
    if examples::files(folder)?.is_empty() {
        return Ok(Vec::new());
    }
    let mut all = examples::read(folder)?;
    all.retain(|it| !matches!(it.expect, Expectation::Refused { .. }));
    Ok(all)
}

/// The parameters of each circuit, with its examples.
pub(super) fn by_params(
    all: Vec<Example>,
    description: &Description,
) -> anyhow::Result<Vec<(Value, Vec<Example>)>> {
    let mut circuits = BTreeMap::new();
    for example in all {
        let params = example
            .params
            .clone()
            .or_else(|| description.default_params.clone());
        let params = params
            .context("the plugin has no default parameters: give each example its `params`")?;
        let circuit = circuits
            .entry(params.to_string())
            .or_insert((params, Vec::new()));
        circuit.1.push(example);
    }
    Ok(circuits.into_values().collect())
}

/// Whether a plugin is a circuit from circom.
pub(super) fn is_from_circom(description: &Description) -> bool {
    description.input_schema["x-direct"].is_boolean()
}

// === impl Auditor ===

impl Auditor<'_> {
    /// Searches a circuit around the witness of each good example, and judges the impossible ones in their order.
    pub(super) async fn search(
        &self,
        recording: &Recording,
        examples: &[Example],
    ) -> anyhow::Result<Report> {
        let regions = Arc::new(self.host.annotations(recording).await.map_err(failure)?);
        let (mut report, mut slowest) = (Report::default(), Duration::ZERO);
        report.finished = true;
        for example in examples
            .iter()
            .filter(|it| it.expect != Expectation::Impossible)
        {
            let (start, name) = (Instant::now(), &example.name);
            let searched = self.rules(recording, &regions, example).await;
            let mut found =
                searched.with_context(|| format!("the example `{name}` gives no proof"))?;
            for finding in &mut found.findings {
                finding.set_example(name, &recording.params.to_string());
            }
            report.merge(found);
            slowest = slowest.max(start.elapsed());
        }
        let sources = is_from_circom(self.description).then(|| Sources::below(self.folder));
        let asserts = match &sources {
            Some(sources) => asserted::find(self, recording, &regions, sources).await?,
            None => None,
        };
        self.forge(
            recording,
            &regions,
            examples,
            asserts.as_ref(),
            slowest,
            &mut report,
        )?;
        if report.findings.iter().any(|it| it.forgery().is_some()) {
            crate::own_keys::forget_component(&self.host.component().to_string())?;
        }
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
        if let Some(sources) = &sources {
            let good = examples
                .iter()
                .filter(|it| it.expect != Expectation::Impossible)
                .count();
            signals::translate(self, recording, sources, good, &mut report).await;
        }
        Ok(report)
    }

    /// Runs the rules and the probe.
    async fn rules(
        &self,
        recording: &Recording,
        regions: &Arc<Annotations>,
        example: &Example,
    ) -> anyhow::Result<Report> {
        let input = self.schemas.check_input(&example.input).map_err(failure)?;
        let bar = progress::values(self.context.output, "looking for missing constraints");
        let witness = whole_witness(self.host, recording, &input).await?;
        let (circuit, regions, numbers) = (
            recording.circuit.clone(),
            Arc::clone(regions),
            numbers_in(&input),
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
        searched.or_else(|broken| {
            unsatisfied::print(
                &unsatisfied::failures(&broken),
                broken.more,
                Some(recording.circuit.circuit()),
            );
            bail!("the input does not satisfy the circuit, so there is nothing to change");
        })
    }

    /// Looks for counterexamples, in the time that the rules have not `used`.
    fn forge(
        &self,
        recording: &Recording,
        regions: &Annotations,
        examples: &[Example],
        asserts: Option<&Asserts<'_>>,
        used: Duration,
        report: &mut Report,
    ) -> anyhow::Result<()> {
        let examples = Vec::from_iter(examples.iter().map(|it| {
            let input = Document::new(&it.input, &self.description.input_schema);
            let mut example = aureole_audit::Example::new(it.name.clone(), input);
            example.impossible =
                (it.expect == Expectation::Impossible).then(|| it.public.0.clone());
            example.open = it.open.clone();
            example.is_private = it.is_private;
            example
        }));
        let (params, input_cells) = (recording.params.to_string(), self.accepted.input_cells());
        let mut forge = Forge::new(&recording.circuit, regions, &params, &examples);
        #[cfg(feature = "evm")]
        let judge = asserts.map(|asserts| replay::judge(self, recording, asserts.sources));
        #[cfg(feature = "evm")]
        if let Some(judge) = &judge {
            forge.replay = judge;
        }
        (forge.input_cells, forge.reveal) = (&input_cells, self.reveal);
        forge.time = self.time.map(|it| it.saturating_sub(used));
        forge.persists = self.persists;
        forge.asserted = asserts.map(|asserts| &*asserts.cells);
        let mut plugin = Sandboxed {
            host: self.host,
            schemas: self.schemas,
            recording,
            refused_at: None,
        };
        let spinner = progress::spinner(self.context.output, "trying to forge a proof");
        let forged =
            tokio::task::block_in_place(|| aureole_prover::forge(&forge, &mut plugin, report));
        spinner.finish_and_clear();
        Ok(forged?)
    }

    /// Compares the layouts of key and witness for each example that fits the schema.
    pub(super) async fn check_layouts(
        &self,
        recording: &Recording,
        examples: &[Example],
    ) -> anyhow::Result<()> {
        for example in examples {
            if let Ok(input) = self.schemas.check_input(&example.input) {
                let compared = self
                    .host
                    .check_layouts(recording, &input)
                    .await
                    .map_err(failure);
                compared.with_context(|| format!("the example `{}` fails", example.name))?;
            }
        }
        Ok(())
    }
}
