//! The file in which an author accepts findings, and keeps the number of free cells in each region.

use std::collections::BTreeMap;
use std::str::FromStr;

use serde::Deserialize;
use serde_json::Value;

use crate::{Finding, Report};

/// The contents of `audit.toml`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub struct Accepted {
    accepted: Vec<Entry>,
    /// By the circuit's parameters as JSON, and then by region.
    free_cells: BTreeMap<String, BTreeMap<String, u64>>,
    /// The names of cells, by the JSON pointer of the part of the input that they hold.
    inputs: BTreeMap<String, Vec<String>>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    rule: String,
    region: String,
    #[serde(default)]
    gate: String,
    places: u64,
    /// Whether the author had seen a forged proof when accepting the finding.
    #[serde(default)]
    forged: bool,
    reason: String,
}

/// What is wrong with `audit.toml`.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub struct AcceptedError(String);

// === impl Accepted ===

impl Accepted {
    /// The file's name. It lies beside a plugin's `Cargo.toml`.
    pub const FILE: &'static str = "audit.toml";

    /// The key under which the file has the free cells for these parameters.
    #[must_use]
    pub fn key_of(&self, params: &Value) -> Option<&str> {
        let mut keys = self.free_cells.keys().map(String::as_str);
        keys.find(|it| it.parse::<Value>().is_ok_and(|it| it == *params))
    }

    /// The names for [`Forge::input_cells`](crate::Forge::input_cells).
    #[must_use]
    pub fn input_cells(&self) -> Vec<(String, Vec<String>)> {
        self.inputs.clone().into_iter().collect()
    }

    /// A warning for each entry that accepts more than a finished search of all examples has found. Such an entry would
    /// hide the next mistake in its place.
    #[must_use]
    pub fn unused(&self, report: &Report) -> Vec<String> {
        let warning = |entry: &Entry| {
            let mut findings = report.findings.iter();
            let found = findings.find(|it| it.key() == (&entry.rule, &entry.region, &entry.gate));
            let found = found.map_or(0, |it| it.count);
            (found < entry.places).then(|| {
                format!(
                    "{} accepts `{}` in '{}' at {} places, and the search found {found}, so it would hide a new \
                     mistake there: `aureole plugin fuzz --save` corrects the entry",
                    Self::FILE, entry.rule, entry.region, entry.places
                )
            })
        };
        let entries = self.accepted.iter().filter(|_| report.finished);
        entries.filter_map(warning).collect()
    }

    /// Marks the accepted findings, and adds one for each region that has more free cells than the file says.
    pub fn apply(&self, params: &Value, report: &mut Report) {
        for finding in &mut report.findings {
            let entries = self
                .accepted
                .iter()
                .filter(|it| finding.key() == (&it.rule, &it.region, &it.gate));
            match entries.max_by_key(|it| it.places) {
                // The author can change or remove such an example.
                _ if finding.rule == "impossible" => {}
                Some(entry) if finding.forgery.is_some() && !entry.forged => {
                    finding.why +=
                        &format!("; {} accepted it before a proof was forged", Self::FILE);
                }
                Some(entry) if finding.count <= entry.places => {
                    finding.accepted = Some(entry.reason.clone())
                }
                Some(entry) => {
                    finding.why += &format!(
                        "; it has {} places, and {} accepts {}",
                        finding.count,
                        Self::FILE,
                        entry.places
                    )
                }
                None => {}
            }
        }
        let Some(saved) = self.key_of(params).map(|key| &self.free_cells[key]) else {
            if !self.free_cells.is_empty() {
                report.notes.push(format!(
                    "{} has no free cells for the parameters {params}: add them with `aureole plugin fuzz --save`",
                    Self::FILE
                ));
            }
            return;
        };
        for (region, count) in &report.free_cells {
            let before = saved.get(region).copied().unwrap_or(0);
            if *count > before {
                report.findings.push(Finding {
                    rule: "more_free_cells",
                    region: region.clone(),
                    title: format!("the free cells in '{region}' rose from {before} to {count}, for the parameters {params}"),
                    why: format!("a prover chooses more values there than {} records, so a constraint may be lost", Self::FILE),
                    cure: "restore the constraint; if a new value or another input explains the number, run \
                           `aureole plugin fuzz --save`",
                    count: count - before,
                    ..Finding::default()
                });
            }
        }
    }
}

impl FromStr for Accepted {
    type Err = AcceptedError;

    fn from_str(text: &str) -> Result<Self, AcceptedError> {
        let file: Self = toml::from_str(text).map_err(|error| AcceptedError(error.to_string()))?;
        if let Some(at) = file
            .accepted
            .iter()
            .position(|it| it.reason.trim().is_empty())
        {
            return Err(AcceptedError(format!(
                "accepted finding {} has an empty `reason`: say why it is harmless",
                at + 1
            )));
        }
        let mut pointers = file.inputs.keys();
        if let Some(key) = pointers.find(|it| !it.is_empty() && !it.starts_with('/')) {
            return Err(AcceptedError(format!(
                "the key {key:?} of `inputs` must be a JSON pointer into the input, such as \"/{key}\""
            )));
        }
        match file
            .free_cells
            .keys()
            .find(|it| it.parse::<Value>().is_err())
        {
            Some(key) => Err(AcceptedError(format!(
                "the key {key:?} of `free-cells` must be a circuit's parameters as JSON"
            ))),
            None => Ok(file),
        }
    }
}
