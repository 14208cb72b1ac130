//! A file of `aureole apply` as a release took it, and the spare circuits that it leaves in the ledger.

use std::fs;
use std::path::Path;

use aureole_client::{Client, rest::Sharing};
use aureole_store::Digest;
use serde_json::{Value, json};

use super::Caller;
use crate::{PATIENCE, cli, plugin};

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
use_only = true
default = true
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

    /// Retires a shared plugin after the tenant `declared` has proved with it. `retired.json` gets its key and its task.
    ///
    /// # Errors
    /// When a request is refused.
    pub async fn record_retired(&self, folder: &Path) -> anyhow::Result<()> {
        let (admin, (circuit, witness)) = (self.client()?, aureole_handmade::multiply());
        let component = aureole_handmade::Constant::new("product", circuit, witness).build();
        let (plugin, _) = admin
            .upload_plugin(component.into(), PATIENCE, |_, _| {})
            .await?;
        let with = vec!["declared".to_owned()];
        admin
            .share_plugin("product", &Sharing::Shared { with })
            .await?;
        let request = serde_json::from_value(json!({"tenant": "declared", "role": "submitter"}))?;
        let key = admin.create_key(&request).await?.secret;
        let customer = Client::new(&self.url)?.with_key(&key);
        let task = customer.submit_to("product", &json!(0)).await?;
        let task = customer.wait_task(&task.id, PATIENCE, |_| {}).await?;
        admin.retire_plugin(&plugin.digest).await?;
        let record = json!({"key": key, "task": task.id, "circuit": task.circuit});
        Ok(fs::write(folder.join("retired.json"), record.to_string())?)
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
