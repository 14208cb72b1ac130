//! Reads and changes `audit.toml`. The author's comments and order stay.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use aureole_audit::{Accepted, Finding, Report};
use serde_json::Value;
use toml_edit::{DocumentMut, Item, Table, array, value};

use crate::{files, print};

pub(crate) struct AuditFile {
    path: PathBuf,
    document: DocumentMut,
    pub(crate) accepted: Accepted,
}

// === impl AuditFile ===

impl AuditFile {
    pub(crate) fn folder(&self) -> &Path {
        self.path.parent().unwrap_or(&self.path)
    }

    /// Reads the file in a folder. A missing file accepts nothing.
    pub(crate) fn read(folder: &Path) -> anyhow::Result<Self> {
        let path = folder.join(Accepted::FILE);
        let text = if path.exists() {
            files::text(&path)?
        } else {
            String::new()
        };
        let accepted = text
            .parse()
            .with_context(|| format!("{} is malformed", path.display()))?;
        Ok(Self {
            path,
            document: text.parse()?,
            accepted,
        })
    }

    /// Accepts a finding at all its places, in place of an earlier entry for it.
    pub(crate) fn accept(&mut self, finding: &Finding, reason: &str) -> anyhow::Result<()> {
        let entries = self
            .document
            .entry("accepted")
            .or_insert_with(array)
            .as_array_of_tables_mut();
        let entries = entries.context(
            "audit.toml must list its findings as tables, each below a line [[accepted]]",
        )?;
        let identity = [
            ("rule", finding.rule),
            ("region", &finding.region),
            ("gate", &finding.gate),
        ];
        let is_same = |entry: &Table| {
            identity
                .iter()
                .all(|(key, text)| entry.get(key).and_then(Item::as_str).unwrap_or("") == *text)
        };
        if !entries.iter().any(is_same) {
            entries.push(Table::from_iter(identity));
        }
        for entry in entries.iter_mut().filter(|entry| is_same(entry)) {
            entry["places"] = value(finding.count.cast_signed());
            if finding.forgery().is_some() {
                entry["forged"] = value(true);
            }
            entry["reason"] = value(reason);
        }
        Ok(())
    }

    /// Lowers each entry to the places that a search of all examples has found, and removes those without any.
    pub(crate) fn drop_unused(&mut self, report: &Report) {
        let entries = self.document.get_mut("accepted");
        let Some(entries) = entries.and_then(Item::as_array_of_tables_mut) else {
            return;
        };
        let found = |entry: &Table| {
            let text = |key| entry.get(key).and_then(Item::as_str).unwrap_or("");
            let mut findings = report.findings.iter();
            let finding =
                findings.find(|it| it.key() == (text("rule"), text("region"), text("gate")));
            finding.map(|it| it.count.cast_signed())
        };
        // An entry without places is for `plugin publish`, and no search finds it.
        entries.retain(|entry| found(entry).is_some() || entry["places"].as_integer() == Some(0));
        for entry in entries.iter_mut() {
            if let Some(places) = found(entry).filter(|it| Some(*it) < entry["places"].as_integer())
            {
                entry["places"] = value(places);
            }
        }
    }

    /// Records the free cells of the circuit with these parameters.
    pub(crate) fn set_free_cells(&mut self, params: &Value, report: &Report) -> anyhow::Result<()> {
        let key = self
            .accepted
            .key_of(params)
            .map_or_else(|| params.to_string(), str::to_owned);
        let mut parent = Table::new();
        parent.set_implicit(true);
        let circuits = self
            .document
            .entry("free-cells")
            .or_insert(parent.into())
            .as_table_mut();
        let counts = circuits.and_then(|it| {
            it.entry(&key)
                .or_insert_with(toml_edit::table)
                .as_table_mut()
        });
        let counts = counts.context("audit.toml must have its free cells in tables, each below a line [free-cells.'PARAMS']")?;
        counts.retain(|region, _| report.free_cells.contains_key(region));
        for (region, count) in &report.free_cells {
            if counts.get(region).and_then(Item::as_integer) != Some(count.cast_signed()) {
                counts[region] = value(count.cast_signed());
            }
        }
        Ok(())
    }

    /// Writes the changes, which then count.
    pub(crate) fn write(&mut self) -> anyhow::Result<()> {
        let text = self.document.to_string();
        let shown = self.path.display();
        self.accepted = text.parse()?;
        aureole_files::write(&self.path, |file| file.write_all(text.as_bytes()))
            .with_context(|| format!("could not write {shown}"))?;
        print::remark(format_args!("wrote {shown}: commit it"));
        Ok(())
    }
}
