//! Puts a task's proof into one file, with all that its verification needs.

use std::collections::BTreeMap;
use std::sync::Arc;

use aureole_api::codes::proof::FILE_TOO_LARGE;
use aureole_api::{Problem, ceremony, codes, rest};
use aureole_ledger::commands::NoteAnonymous;
use aureole_ledger::{AUDITED_LEVEL, CircuitFacts, CircuitId, Digest};
use aureole_proof_file::limits::CIRCUIT_BYTES_MAX;
use aureole_proof_file::{Bytes, CircuitBytes, Presentation, ProofFile, PublicInput, Revocation};
use aureole_store::DepotError;
use aureole_verbs::{Blob, Caller, GetProof, GetProofFile, GetReceipt, GetTask, Perform};
use aureole_worker_engine::together;
use parking_lot::Mutex;
use serde_json::Value;

use super::{Desk, Handle, blocking, erase::refuse_erased, storage};

/// The keyword at the root of either schema with which an author declares a plugin anonymous.
const ANONYMOUS: &str = "x-aureole-anonymous";

/// Size of the cache. An application fetches many files of a few circuits.
const KEPT_MAX: usize = 8;

/// Largest circuit in the cache, before compression. It bounds the cache at 128 MiB.
const KEPT_BYTES_MAX: usize = 16 << 20;

/// The members that all files of one circuit share.
struct CircuitPart {
    circuit: CircuitBytes,
    verifying_key: Option<Bytes>,
}

/// Caches the shared members, by the digests of circuit and key.
#[derive(Default)]
pub(crate) struct CircuitParts {
    kept: Mutex<BTreeMap<(Digest, Digest), Arc<CircuitPart>>>,
    /// Held while a circuit is compressed, so that only one is in memory at its full size.
    compressing: Arc<tokio::sync::Mutex<()>>,
}

// === impl Desk ===

impl Handle<GetProofFile> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetProofFile { task: id }: GetProofFile,
    ) -> Result<Blob, Problem> {
        let proof = self.perform(caller, GetProof { task: id }).await?;
        // The task may have been erased since its proof was read.
        let task = refuse_erased(self.perform(caller, GetTask::now(id)).await?)?;
        let circuit = task.circuit.unwrap_or_default().parse::<CircuitId>();
        let circuit = circuit.map_err(|error| storage(&error, "a task's record is damaged"))?;
        // The task is the caller's. The ledger knows no readers of proofs that an earlier release archived.
        let record = self.circuit_if(&circuit, |_, _| true)?;
        let facts = self.facts_of(&record)?;
        let view = self.circuit_view(&record).await?;
        let shared = self.circuit_part(caller, &facts, &view).await?;

        let named = task.public_inputs.unwrap_or_default();
        let public_inputs = view.public_inputs.iter().map(|input| {
            let values = named.get(&input.name).map(rest::Elements::texts);
            PublicInput {
                name: input.name.clone(),
                values: values.unwrap_or_default().to_vec(),
            }
        });
        let mut file = ProofFile::new(
            view.plugin.clone().unwrap_or_default(),
            facts.key_digest.to_string(),
            shared.circuit.clone(),
            public_inputs.collect(),
            proof.bytes.to_vec(),
        );
        file.verifying_key.clone_from(&shared.verifying_key);
        file.inputs = view.inputs;
        file.forgeable = view.is_forgeable();
        file.ceremony = ceremony::named(&view.params).map(str::to_owned);
        file.params = Some(view.params);
        let description = self.description_of(&record.plugin).await?;
        file.presentation = Presentation::of_schema(&description["params_schema"]);
        file.revoked = self.revocation_of(&facts.key_digest).map(|it| Revocation {
            at: it.at.to_string(),
            reason: it.reason,
        });
        // A receipt names the task and the time of its submission, which link one sender's proofs.
        if !is_anonymous(&description) {
            file.receipt = match self.perform(caller, GetReceipt { task: id }).await {
                // The proof is older than the log.
                Err(problem) if problem.is(codes::task::NO_PROOF) => None,
                receipt => Some(receipt?),
            };
        }
        blocking(move || {
            let text = file.write();
            let text = text.map_err(|error| Problem::new(FILE_TOO_LARGE, error.to_string()))?;
            Ok(Blob {
                digest: Digest::of(text.as_bytes()),
                bytes: text.into(),
            })
        })
        .await?
    }
}

/// Whether a plugin's proofs must not show who asked for them.
fn is_anonymous(description: &Value) -> bool {
    let declared = ["params_schema", "input_schema"].map(|it| &description[it][ANONYMOUS]);
    match declared {
        // The released components of these two plugins are older than the keyword. A circom circuit cannot have it,
        // so its build adds it only to ask for receipts.
        [Value::Null, Value::Null] => {
            let summary = description["summary"].as_str().unwrap_or_default();
            matches!(description["name"].as_str(), Some("member" | "member-evm"))
                || summary.starts_with("A circuit from circom with ")
        }
        // A slip such as "true" in quotes must not expose anybody.
        _ => declared.iter().any(|it| !it.is_null() && **it != false),
    }
}

impl Desk {
    /// Tells the ledger that a circuit's plugin is anonymous, before that plugin's first task.
    pub(crate) async fn note_if_anonymous(&self, circuit: &CircuitId) -> Result<(), Problem> {
        let unnoted = self.coordinator.read(|state| {
            let plugin = state.circuit(circuit)?.plugin;
            (state.level() >= AUDITED_LEVEL && !state.is_anonymous(&plugin)).then_some(plugin)
        });
        if let Some(component) = unnoted
            && is_anonymous(&*self.description_of(&component).await?)
        {
            let _ = self.propose(NoteAnonymous { component }).await?;
        }
        Ok(())
    }

    /// Returns what a plugin says about itself, or null if the ledger lacks that.
    pub(crate) async fn description_of(&self, plugin: &Digest) -> Result<Arc<Value>, Problem> {
        let description = self
            .coordinator
            .read(|state| Some(state.plugin(plugin)?.facts.as_ref()?.description));
        match description {
            Some(description) => self.documents.get(&description).await,
            None => Ok(Arc::default()),
        }
    }

    async fn circuit_part(
        &self,
        caller: &Caller,
        facts: &CircuitFacts,
        view: &rest::Circuit,
    ) -> Result<Arc<CircuitPart>, Problem> {
        let (parts, digests) = (
            &self.circuit_parts,
            (facts.circuit_digest, facts.key_digest),
        );
        if let Some(part) = parts.kept.lock().get(&digests) {
            return Ok(Arc::clone(part));
        }
        let turn = Arc::clone(&parts.compressing).lock_owned().await;
        let limit = CIRCUIT_BYTES_MAX as u64;
        let bytes = match self.depot.get(&facts.circuit_digest, limit).await {
            Err(DepotError::TooLarge { .. }) => {
                let detail = format!(
                    "circuit {} has more than the {limit} bytes that fit a proof file: write a \
                     folder with `aureole task bundle ID -o DIR`",
                    view.id
                );
                return Err(Problem::new(FILE_TOO_LARGE, detail));
            }
            read => read.map_err(|error| storage(&error, "the circuit cannot be read"))?,
        };
        let is_small = bytes.len() <= KEPT_BYTES_MAX;
        let circuit = blocking(move || {
            let _turn = turn;
            CircuitBytes::compressed(together::split(&bytes).1)
        });
        let circuit = circuit.await?;
        let verifying_key = match (&view.verifying_key, view.params_digest()) {
            (Some(stored), _) => {
                let damaged = |error| storage(&error, "the stored verifying key is damaged");
                Some(hex::decode(stored).map_err(damaged)?)
            }
            (None, Some(_)) => {
                self.verifications
                    .key_for_file(&caller.tenant, facts)
                    .await?
            }
            (None, None) => None,
        };
        let part = Arc::new(CircuitPart {
            circuit,
            verifying_key: verifying_key.map(Bytes),
        });
        if is_small {
            let mut kept = parts.kept.lock();
            if kept.len() >= KEPT_MAX {
                kept.clear();
            }
            kept.insert(digests, Arc::clone(&part));
        }
        Ok(part)
    }
}
