//! A dry run's stand-in for a worker: it runs a plugin in this machine's sandbox, and makes no keys.

use aureole_client::ceremony;
use aureole_ir::Backend;
use aureole_ledger::Digest;
use aureole_prover::K_MAX;
use aureole_runtime::Description;
use serde_json::Value;

use super::Run;
use crate::host::{Host, Schemas, failure};
use crate::workbench::Purpose;

/// Every node has the default ceremony's parameters for up to 2^8 rows.
const BUILT_IN_K: u32 = 8;

/// A plugin that has passed its inspection here.
pub(super) struct Trial {
    host: Host,
    schemas: Schemas,
    pub(super) description: Description,
}

// === impl Trial ===

impl Trial {
    pub(super) async fn inspect(component: Vec<u8>) -> anyhow::Result<Self> {
        let host = Host::open(component, K_MAX, Purpose::Trial).await?;
        host.scan().map_err(failure)?;
        host.compile().await.map_err(failure)?;
        let description = host.describe().await.map_err(failure)?;
        let schemas = Schemas::compile(&description).map_err(failure)?;
        Ok(Self {
            host,
            schemas,
            description,
        })
    }

    /// Checks parameters, and the circuit that the plugin makes of them. Returns that circuit's digest.
    pub(super) async fn record(&self, run: &Run, params: &Value) -> anyhow::Result<Digest> {
        aureole_desk::canonical_params(params)?;
        self.schemas.check_params(params).map_err(failure)?;
        let made = self.host.recording(params.clone()).await.map_err(failure)?;
        let (field, k) = (made.circuit.circuit().field, made.circuit.shape().k);
        let is_midnights = matches!(made.circuit.circuit().backend, Backend::Midnight(_));
        let Some(default) = ceremony::default_over(field.name()).filter(|_| !is_midnights) else {
            return Ok(made.digest);
        };
        let name = ceremony::named(params).unwrap_or(default);
        let imported = run.client.ceremonies().await?.ceremonies;
        let imported = imported.iter().map(|it| (it.name.as_str(), it.k));
        let declared = run.file.ceremony.iter().map(|it| (it.name.as_str(), it.k));
        let mut all = imported.chain(declared).chain([(default, BUILT_IN_K)]);
        // No failure, because a worker may have a file of its own, or an unsafe setup.
        if !all.any(|(other, size)| other == name && size >= k) {
            run.warn(format!(
                "the cluster lacks the ceremony {name} for k = {k}: add a [[ceremony]]"
            ));
        }
        Ok(made.digest)
    }
}
