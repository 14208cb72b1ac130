//! A file of `aureole apply` as a release took it, and the spare circuits that it leaves in the ledger.

use std::fs;
use std::path::Path;

use aureole_store::Digest;
use serde_json::Value;

use super::Caller;
use crate::{cli, plugin};

/// It has every key of a tenant and of a plugin. `@NAME@` stands for a component's digest.
const FILE: &str = r#"[[tenant]]
name = "declared"
weight = 30
quotas = { live_tasks = 100, queued_bytes = 65536, core_seconds = 7200, stored_bytes = "unlimited" }
suspended = false

[[tenant]]
name = "acme"

[[plugin]]
source = "merkle.wasm"
sha256 = "@merkle@"
signature = "merkle.wasm.aureole-sig"
share = ["acme", "declared"]
circuits = [{ depth = 4 }, '{"depth": 5}']
retired = false

[[plugin]]
source = "preimage.wasm"
sha256 = "@preimage@"
share = "public"
"#;

// === impl Caller ===

impl Caller {
    /// Writes `cluster.toml` and its components into a folder, and applies it.
    ///
    /// # Errors
    /// When an entry fails.
    pub fn record_applied(&self, folder: &Path) -> anyhow::Result<()> {
        let mut file = FILE.to_owned();
        for name in ["merkle", "preimage"] {
            let component = plugin(name)?;
            file = file.replace(&format!("@{name}@"), &Digest::of(&component).to_string());
            fs::write(folder.join(format!("{name}.wasm")), component)?;
        }
        fs::write(folder.join("cluster.toml"), file)?;
        for line in [
            "plugin key new signing.key",
            "plugin sign merkle.wasm --key signing.key",
        ] {
            cli::aureole(None, folder, line.split(' '))?.text()?;
        }
        let report = self.apply(folder)?;
        fs::write(folder.join("applied.json"), report.to_string())?;
        Ok(())
    }

    /// Applies the folder's `cluster.toml`, and returns the report.
    ///
    /// # Errors
    /// When an entry fails.
    pub fn apply(&self, folder: &Path) -> anyhow::Result<Value> {
        fs::write(folder.join("apply.key"), &self.key)?;
        let line = "apply cluster.toml --key-file apply.key --output json";
        cli::aureole(Some(&self.url), folder, line.split(' '))?.json()
    }
}
