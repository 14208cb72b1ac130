//! Runs a plugin on the leader, to compare what it gives with what a worker has reported.

use std::error::Error;

use aureole_ledger::limits::CIRCUIT_REPORT_BYTES_MAX;
use aureole_ledger::{CircuitFacts, Completion, Digest};
use aureole_store::SharedBlobs;
use aureole_worker_engine::{Provers, ProversConfig, Sandboxes, together};
use serde_json::{Value, json};
use tokio::sync::Semaphore;

use crate::check::PARAMS_BYTES_MAX;

/// A slow plugin then does not hold up the next one, and a flood of uploads does not fill the leader with processes.
const RECORDINGS_MAX: usize = 2;

/// Read limit for a stored description. The sandbox allows less.
const DESCRIPTION_BYTES_MAX: u64 = 16 << 20;

type Failure = Box<dyn Error + Send + Sync>;

/// The leader's own sandboxes.
#[derive(Debug)]
pub struct Repeater {
    sandboxes: Sandboxes,
    recordings: Semaphore,
    provers: ProversConfig,
    depot: SharedBlobs,
}

// === impl Repeater ===

impl Repeater {
    /// `provers` has the settings of a verifier.
    pub fn new(sandboxes: Sandboxes, provers: ProversConfig, depot: SharedBlobs) -> Self {
        Self {
            sandboxes,
            recordings: Semaphore::new(RECORDINGS_MAX),
            provers,
            depot,
        }
    }

    /// Whether an inspection has the plugin's own description, name and default parameters.
    pub(super) async fn describes(
        &self,
        component: &Digest,
        inspection: &Completion,
    ) -> Result<bool, Failure> {
        let Completion::PluginInspected {
            name,
            version,
            description,
            default_params,
            ..
        } = inspection
        else {
            return Ok(false);
        };
        let own = self.sandboxes.describe(component).await?.value;
        let own_params = own.default_params.as_ref();
        let own_params = own_params.map(|it| Digest::of(it.to_string().as_bytes()));
        Ok((name, version) == (&own.name, &own.version)
            // A worker leaves the parameters out while their circuit lacks a ceremony.
            && (default_params.is_none() || *default_params == own_params)
            && self.document(description, DESCRIPTION_BYTES_MAX).await? == json!(own))
    }

    /// Whether the plugin gives this circuit, and the circuit this key and these names of public inputs. The `verifier`
    /// makes the key and keeps it, unless it would read the worker's key in place of that.
    pub(super) async fn makes(
        &self,
        component: &Digest,
        params: &Digest,
        facts: &CircuitFacts,
        verifier: &Provers,
    ) -> Result<bool, Failure> {
        let params = self.depot.get(params, PARAMS_BYTES_MAX).await?;
        let (inputs, params) = together::split(&params);
        let circuit = {
            let _turn = self.recordings.acquire().await?;
            let circuit = self.sandboxes.circuit(component, params).await?.value;
            tokio::task::spawn_blocking(move || Digest::of(&together::mark(inputs, circuit)))
                .await?
        };
        if circuit != facts.circuit_digest {
            return Ok(false);
        }
        let report = self
            .document(&facts.report, CIRCUIT_REPORT_BYTES_MAX)
            .await?;
        let provers = match report["verifying_key"].is_null() {
            true => verifier.clone(),
            false => Provers::new(self.provers.clone(), self.depot.clone()),
        };
        let own = provers.verifying_key(&circuit).await?;
        Ok(
            (own.key_digest, own.k) == (facts.key_digest.to_string(), facts.k)
                && report["public_inputs"] == json!(own.report.public_inputs)
                && report["inputs"] == json!(inputs),
        )
    }

    /// Reads a worker's JSON. Malformed JSON is null, which equals nothing that the leader makes.
    async fn document(&self, digest: &Digest, max: u64) -> Result<Value, Failure> {
        let bytes = self.depot.get(digest, max).await?;
        Ok(serde_json::from_slice(&bytes).unwrap_or_default())
    }
}
