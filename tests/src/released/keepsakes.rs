//! Files that users keep outside a node: verification bundles, receipts, contracts, a checkpoint and
//! the log's key.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};
use serde_json::Value;

use super::Caller;
use super::ethereum::PARAMS;
use crate::cli::{self, CommandOutput};
use crate::place::params_dir;

/// The log's key as its node told it.
const LOG_KEY: &str = "log.vkey";

/// The newest checkpoint of its time.
const CHECKPOINT: &str = "checkpoint";

// === impl Caller ===

impl Caller {
    /// Runs a command of the program in a folder, as this caller.
    ///
    /// # Errors
    /// When it cannot be started.
    pub fn run(&self, folder: &Path, arguments: &[&str]) -> anyhow::Result<CommandOutput> {
        let key = tempfile::NamedTempFile::new()?;
        fs::write(key.path(), &self.key)?;
        let key = key.path().display().to_string();
        let arguments = ["--key-file", &key]
            .into_iter()
            .chain(arguments.iter().copied());
        cli::aureole(Some(&self.url), folder, arguments)
    }

    /// Keeps the bundle and the receipt of each proof that the caller has [seen](Caller::everything), and the
    /// log's key and checkpoint.
    ///
    /// # Errors
    /// When a command fails.
    pub fn keep(&self, folder: &Path, seen: &Value) -> anyhow::Result<()> {
        fs::create_dir_all(folder.join("receipts"))?;
        let run = |arguments: &[&str]| self.run(folder, arguments)?.text();
        for (id, _) in proved(seen)? {
            run(&["task", "bundle", id, "-o", &format!("bundles/{id}")])?;
            run(&["receipts", "show", id, "-o", &format!("receipts/{id}")])?;
        }
        fs::write(folder.join(LOG_KEY), run(&["receipts", "key"])?)?;
        fs::write(folder.join(CHECKPOINT), run(&["receipts", "checkpoint"])?)?;
        Ok(())
    }

    /// Checks all that was kept, with no node and with this one, whose log must continue the one of then.
    ///
    /// # Errors
    /// When anything does not hold any more.
    pub fn holds(&self, folder: &Path, seen: &Value) -> anyhow::Result<()> {
        let key = fs::read_to_string(folder.join(LOG_KEY))?;
        let key = key.trim();
        let run = |arguments: &[&str]| self.run(folder, arguments)?.text();
        for (id, is_revoked) in proved(seen)? {
            let (bundle, receipt) = (format!("bundles/{id}"), format!("receipts/{id}"));
            let params = match folder.join(&bundle).join("calldata.hex").exists() {
                true => folder.join(PARAMS),
                false => params_dir()?,
            };
            let alone = |arguments: &[&str]| cli::aureole_with(&params, None, folder, arguments);
            let manifest: Value =
                serde_json::from_slice(&fs::read(folder.join(&bundle).join("bundle.json"))?)?;
            let digest = manifest["key_digest"].as_str().context("no key")?;
            let verdict = alone(&["--output", "json", "verify", &bundle, "--key", digest])?.stdout;
            let verdict: Value = serde_json::from_str(&verdict).with_context(|| bundle.clone())?;
            ensure!(verdict["valid"] == !is_revoked, "{bundle}: {verdict}");
            ensure!(
                verdict["revoked"].is_null() != is_revoked,
                "{bundle}: {verdict}"
            );
            let verify = [
                "receipts", "verify", &receipt, "--key", key, "--bundle", &bundle,
            ];
            alone(&verify)?.text()?;
            run(&["receipts", "inclusion", &receipt, "--key", key])?;
        }
        run(&["receipts", "consistency", CHECKPOINT, "--key", key])?;
        run(&["receipts", "audit", "--since", CHECKPOINT, "--key", key])?;
        self.contracts_hold(folder)
    }
}

/// The tasks that have a proof, and whether the key of their circuit is revoked.
fn proved(seen: &Value) -> anyhow::Result<Vec<(&str, bool)>> {
    let tasks = seen["tasks"].as_object().context("no tasks")?.iter();
    let proved = tasks.filter(|(_, told)| told.get("leaf").is_some());
    let proved = proved.map(|(id, told)| {
        let circuit = told["task"]["circuit"].as_str().unwrap_or_default();
        let key = &seen["circuits"][circuit]["key"];
        (id.as_str(), !key["revoked"].is_null())
    });
    let proved: Vec<_> = proved.collect();
    let revoked = proved.iter().filter(|(_, is_revoked)| *is_revoked).count();
    ensure!(
        revoked > 0 && revoked < proved.len(),
        "no proofs of both kinds: {proved:?}"
    );
    Ok(proved)
}
