//! Converts the ledger's records into the API's documents.

use std::collections::BTreeMap;
use std::sync::Arc;

use aureole_api::{Problem, codes, rest};
use aureole_ledger::{
    CircuitId, CircuitRecord, CircuitState, Completion, Digest, PluginRecord, PluginState, Stage,
    TaskEntry, TaskKind, TaskPhase, TaskRecord, TenantId, Visibility,
};
use aureole_verbs::Caller;
use serde_json::Value;

use super::{Desk, api_problem, erase::erase, sealed, storage};

/// Largest blob of public inputs: every row of four columns of the largest circuit, k = 18.
const PUBLIC_INPUTS_BYTES_MAX: u64 = 32 << 20;

// === impl Desk ===

impl Desk {
    /// Builds a plugin's document. `schemas` adds its schemas, default parameters and lints.
    pub(super) async fn plugin_view(
        &self,
        caller: &Caller,
        record: &PluginRecord,
        schemas: bool,
    ) -> Result<rest::Plugin, Problem> {
        let mut view = rest::Plugin {
            digest: record.component.to_string(),
            bytes: record.bytes,
            state: plugin_state(&record.state),
            task: self.inspection(caller, record),
            registered_at: rest::Timestamp::from_millis(record.registered_at),
            signer: record.signer.map(|signer| signer.to_string()),
            name: None,
            version: None,
            summary: None,
            backend: None,
            field: None,
            params_schema: None,
            input_schema: None,
            default_params: None,
            default_circuit: None,
            public_inputs: Vec::new(),
            lints: Vec::new(),
            problem: None,
            sharing: sharing(record, &caller.tenant),
        };
        if let PluginState::Rejected(problem) = &record.state {
            view.problem = Some(api_problem(problem));
        }
        let Some(facts) = &record.facts else {
            return Ok(view);
        };
        let description = self.documents.get(&facts.description).await?;
        let text = |key: &str| {
            description
                .get(key)
                .and_then(Value::as_str)
                .map(str::to_owned)
        };
        view.name = Some(facts.name.clone());
        view.version = Some(facts.version.clone());
        view.summary = text("summary");
        view.backend = text("backend");
        view.field = text("field");
        let deferred = self.deferred_params(record).await?.map(|params| {
            CircuitId::of(
                &record.component,
                &Digest::of(params.to_string().as_bytes()),
            )
        });
        let is_ready = |id: &CircuitId| {
            self.coordinator.read(|state| {
                state
                    .circuit(id)
                    .is_some_and(|it| matches!(it.state, CircuitState::Ready(_)))
            })
        };
        let default_circuit = facts.default_circuit.or(deferred.filter(is_ready));
        view.default_circuit = default_circuit.map(|circuit| circuit.to_string());
        view.public_inputs = public_input_names(&description);
        if schemas {
            let value = |key: &str| {
                description
                    .get(key)
                    .filter(|value| !value.is_null())
                    .cloned()
            };
            view.params_schema = value("params_schema");
            view.input_schema = value("input_schema");
            view.default_params = value("default_params");
            view.lints = self.lints(default_circuit).await?;
            view.lints.extend(deferred.filter(|_| default_circuit.is_none()).map(|_| rest::Lint {
                code: "lint.waits_for_ceremony".to_owned(),
                item: "the default circuit".to_owned(),
                detail: "the node lacked its ceremony's parameters. Once they are imported, its first use makes it".to_owned(),
            }));
        }
        Ok(view)
    }

    /// The task that inspects a plugin, if the caller may watch it.
    fn inspection(&self, caller: &Caller, record: &PluginRecord) -> Option<String> {
        let goes_on = record.state == PluginState::Inspecting;
        (goes_on && self.owns(caller, &record.task)).then(|| record.task.to_string())
    }

    /// Returns a circuit's lints, or none if it is not ready.
    async fn lints(&self, circuit: Option<CircuitId>) -> Result<Vec<rest::Lint>, Problem> {
        let Some(report) = self.report(circuit).await? else {
            return Ok(Vec::new());
        };
        Ok(part(&report, "lints")?.unwrap_or_default())
    }

    /// Returns the report of a circuit's preparation, if the circuit is ready.
    pub(super) async fn report(
        &self,
        circuit: Option<CircuitId>,
    ) -> Result<Option<Arc<Value>>, Problem> {
        let state = circuit.and_then(|circuit| {
            self.coordinator
                .read(|state| state.circuit(&circuit).map(|record| record.state.clone()))
        });
        let Some(CircuitState::Ready(facts)) = state else {
            return Ok(None);
        };
        self.documents.get(&facts.report).await.map(Some)
    }

    /// Builds a circuit's document, with the results of its preparation.
    pub(super) async fn circuit_view(
        &self,
        record: &CircuitRecord,
    ) -> Result<rest::Circuit, Problem> {
        let mut view = rest::Circuit {
            id: record.id.to_string(),
            state: rest::CircuitState::Preparing,
            component: record.plugin.to_string(),
            plugin: Some(self.plugin_label(&record.plugin)),
            params: Value::clone(&*self.documents.get(&record.params).await?),
            inputs: self.documents.inputs(&record.params).await?,
            registered_at: rest::Timestamp::from_millis(record.registered_at),
            circuit_digest: None,
            key_digest: None,
            verifying_key: None,
            field: None,
            proof_bytes: None,
            shape: None,
            gates: Vec::new(),
            public_inputs: Vec::new(),
            regions: Vec::new(),
            lints: Vec::new(),
            estimate: None,
            contract: None,
            setup: None,
            problem: None,
        };
        match &record.state {
            CircuitState::Preparing => {}
            CircuitState::Rejected(problem) => {
                view.state = rest::CircuitState::Rejected;
                view.problem = Some(api_problem(problem));
            }
            CircuitState::Ready(facts) => {
                let report = self.documents.get(&facts.report).await?;
                view.state = rest::CircuitState::Ready;
                view.circuit_digest = Some(facts.circuit_digest.to_string());
                view.key_digest = Some(facts.key_digest.to_string());
                view.proof_bytes = Some(facts.proof_bytes.into());
                view.verifying_key = part(&report, "verifying_key")?;
                view.shape = part(&report, "shape")?;
                view.gates = part(&report, "gates")?.unwrap_or_default();
                view.public_inputs = part(&report, "public_inputs")?.unwrap_or_default();
                view.regions = part(&report, "regions")?.unwrap_or_default();
                view.lints = part(&report, "lints")?.unwrap_or_default();
                view.estimate = part(&report, "estimate")?;
                view.contract = part(&report, "contract")?;
                view.setup = part(&report, "setup")?;
                view.field = part(&report, "field")?;
                view.field = Some(super::contracts::field(&view).name().to_owned());
            }
        }
        Ok(view)
    }

    /// Builds a task's document. It never contains the input.
    pub(crate) async fn task_view(&self, entry: &TaskEntry) -> Result<rest::Task, Problem> {
        let record = &entry.record;
        let labels = record.labels.iter().map(|label| {
            let (name, value) = label.parts();
            (name.to_owned(), value.to_owned())
        });
        // The circuit of an ended task may have been forgotten, unless the task has a stored proof.
        let circuit = self
            .coordinator
            .read(|state| state.circuit(&record.kind.circuit()?).cloned());
        let component = match record.kind {
            TaskKind::InspectPlugin { plugin } => Some(plugin),
            _ => circuit.as_ref().map(|circuit| circuit.plugin),
        };
        let mut view = rest::Task {
            id: record.id.to_string(),
            tenant: record.tenant.to_string(),
            kind: task_kind(&record.kind),
            state: task_state(record.phase()),
            stage: self.stage(record, circuit.as_ref()),
            priority: record.priority.level(),
            plugin: component.map(|component| self.plugin_label(&component)),
            circuit: record.kind.circuit().map(|circuit| circuit.to_string()),
            submitted_at: rest::Timestamp::from_millis(record.submitted_at),
            deadline: record.deadline.map(rest::Timestamp::from_millis),
            finished_at: record.finished_at.map(rest::Timestamp::from_millis),
            attempts: record.attempts.iter().map(attempt).collect(),
            timings_ms: timings(record),
            processor_ms: record.processor_ms,
            device: device(record).map(str::to_owned),
            public_inputs: None,
            public_signals: None,
            together: Vec::new(),
            proof: None,
            receipt: None,
            error: None,
            labels: labels.collect(),
            erased_at: None,
        };
        if let Some(at) = entry.erased_at {
            view.error = record.problem().map(api_problem);
            erase(&mut view, at);
            return Ok(view);
        }
        if let Some(problem) = record.problem() {
            let shown = match record.id.is_sealed() {
                // Its report is encrypted.
                true => api_problem(problem),
                false => self.api_problem_with_failures(problem).await,
            };
            view.error = Some(shown.of_task(record.id));
        }
        sealed::conceal(record.id, &mut view);
        if let (
            Some(Completion::Proved {
                proof,
                public_inputs,
            }),
            Some(circuit),
        ) = (record.completion(), &circuit)
            && !record.id.is_sealed()
            && let CircuitState::Ready(facts) = &circuit.state
        {
            let report = self.documents.get(&facts.report).await?;
            let contract: Option<rest::ContractCost> = part(&report, "contract")?;
            let setup: Option<rest::CircuitSetup> = part(&report, "setup")?;
            let forgeable = contract
                .map(|it| it.forgeable)
                .or(setup.map(|it| it.forgeable));
            let trusted_ceremony = match forgeable {
                Some(_) => {
                    aureole_api::ceremony::trusted(&*self.documents.get(&circuit.params).await?)
                }
                None => None,
            };
            view.proof = Some(rest::ProofRecord {
                digest: proof.to_string(),
                bytes: facts.proof_bytes.into(),
                url: format!("/api/v1/tasks/{}/proof", record.id),
                base64: None,
                calldata: None,
                forgeable: forgeable == Some(true),
                trusted_ceremony,
            });
            let flat = self.depot.get(public_inputs, PUBLIC_INPUTS_BYTES_MAX).await;
            let flat = flat.map_err(|error| storage(&error, "the public inputs cannot be read"))?;
            let (named, inputs) = self.public_inputs(&facts.report, &flat).await?;
            view.together = rest::ProvedInput::split(&named, inputs.unwrap_or(0));
            view.public_inputs = Some(named);
            view.receipt = record.accepted.map(|accepted| rest::TaskReceipt {
                leaf: accepted.leaf,
                salt: accepted.salt.to_string(),
                public_inputs_digest: public_inputs.to_string(),
                url: format!("/api/v1/tasks/{}/receipt", record.id),
            });
        }
        Ok(view)
    }

    /// Public inputs by name, and the number of inputs if they were proved together.
    pub(super) async fn public_inputs(
        &self,
        report: &Digest,
        flat: &[u8],
    ) -> Result<(rest::PublicInputs, Option<u32>), Problem> {
        let report = self.documents.get(report).await?;
        let names: Vec<rest::PublicInput> = part(&report, "public_inputs")?.unwrap_or_default();
        let mut elements = flat.as_chunks::<32>().0.iter().map(|little_endian| {
            let mut element = *little_endian;
            element.reverse();
            element
        });
        let inputs =
            part(&report, "inputs")?.map(|inputs: u32| inputs.min(rest::TOGETHER_INPUTS_MAX));
        let mut named: BTreeMap<&str, Vec<[u8; 32]>> = BTreeMap::new();
        for input in (0..inputs.unwrap_or(1)).flat_map(|_| &names) {
            let values = named.entry(&input.name).or_default();
            values.extend(elements.by_ref().take(input.rows as usize));
        }
        let named = named
            .into_iter()
            .map(|(name, values)| (name.to_owned(), rest::Elements::from_big_endian(&values)));
        Ok((named.collect(), inputs))
    }

    /// `name@version`, or the component's digest while it has no name.
    pub(super) fn plugin_label(&self, component: &Digest) -> String {
        self.coordinator.read(|state| {
            state
                .plugin(component)
                .and_then(|plugin| plugin.facts.as_ref())
                .map_or_else(
                    || component.to_string(),
                    |facts| format!("{}@{}", facts.name, facts.version),
                )
        })
    }

    fn stage(&self, record: &TaskRecord, circuit: Option<&CircuitRecord>) -> Option<rest::Stage> {
        match record.phase() {
            TaskPhase::Queued => {
                let waits_for_circuit = matches!(record.kind, TaskKind::Prove { .. })
                    && circuit.is_some_and(|circuit| circuit.state == CircuitState::Preparing);
                Some(if waits_for_circuit {
                    rest::Stage::Circuit
                } else {
                    rest::Stage::Queue
                })
            }
            TaskPhase::Running => self
                .coordinator
                .stage_of(record.id)
                .map(|(_, stage)| stage_name(stage)),
            _ => None,
        }
    }
}

/// Reads one field of a circuit's report.
pub(super) fn part<T: serde::de::DeserializeOwned>(
    report: &Value,
    key: &str,
) -> Result<Option<T>, Problem> {
    report
        .get(key)
        .filter(|value| !value.is_null())
        .map_or(Ok(None), |value| {
            serde_json::from_value(value.clone())
                .map(Some)
                .map_err(|error| {
                    tracing::error!(%error, key, "cannot parse a circuit's report");
                    Problem::new(codes::node::STORAGE, "a circuit's report is damaged")
                })
        })
}

fn public_input_names(description: &Value) -> Vec<rest::PublicInputName> {
    description
        .get("public_inputs")
        .and_then(|inputs| serde_json::from_value(inputs.clone()).ok())
        .unwrap_or_default()
}

/// Returns how a tenant shares its own plugin. `None` if the plugin is another tenant's.
fn sharing(record: &PluginRecord, tenant: &TenantId) -> Option<rest::Sharing> {
    Some(match record.owners.get(tenant)? {
        Visibility::Private => rest::Sharing::Private,
        Visibility::Public => rest::Sharing::Public,
        Visibility::Shared(with) => rest::Sharing::Shared {
            with: with.iter().map(TenantId::to_string).collect(),
        },
    })
}

fn plugin_state(state: &PluginState) -> rest::PluginState {
    match state {
        PluginState::Inspecting => rest::PluginState::Inspecting,
        PluginState::Ready => rest::PluginState::Ready,
        PluginState::Rejected(_) => rest::PluginState::Rejected,
        PluginState::Retired { .. } => rest::PluginState::Retired,
    }
}

fn task_kind(kind: &TaskKind) -> rest::TaskKind {
    match kind {
        TaskKind::InspectPlugin { .. } => rest::TaskKind::Inspect,
        TaskKind::PrepareCircuit { .. } => rest::TaskKind::Prepare,
        TaskKind::Prove { .. } => rest::TaskKind::Prove,
    }
}

pub(super) fn task_state(phase: TaskPhase) -> rest::TaskState {
    match phase {
        TaskPhase::Queued => rest::TaskState::Queued,
        TaskPhase::Running => rest::TaskState::Running,
        TaskPhase::Done => rest::TaskState::Done,
        TaskPhase::Failed => rest::TaskState::Failed,
        TaskPhase::Cancelled => rest::TaskState::Cancelled,
    }
}

pub(super) fn stage_name(stage: Stage) -> rest::Stage {
    match stage {
        Stage::Queue => rest::Stage::Queue,
        Stage::Compile => rest::Stage::Compile,
        Stage::Inspect => rest::Stage::Inspect,
        Stage::Keygen => rest::Stage::Keygen,
        Stage::Witness => rest::Stage::Witness,
        Stage::Check => rest::Stage::Check,
        Stage::Prove | Stage::Gpu => rest::Stage::Prove,
        Stage::Verify => rest::Stage::Verify,
    }
}

fn attempt(attempt: &aureole_ledger::Attempt) -> rest::Attempt {
    rest::Attempt {
        attempt: attempt.attempt,
        worker: attempt.worker.to_string(),
        leased_at: rest::Timestamp::from_millis(attempt.leased_at),
        ended_at: attempt.ended_at.map(rest::Timestamp::from_millis),
        problem: attempt.problem.as_ref().map(api_problem),
    }
}

/// Where a task's proof was made.
fn device(record: &TaskRecord) -> Option<&'static str> {
    let has = |stage| record.timings.contains_key(&stage);
    has(Stage::Prove).then(|| if has(Stage::Gpu) { "gpu" } else { "cpu" })
}

fn timings(record: &TaskRecord) -> Option<rest::Timings> {
    let finished_at = record.finished_at?;
    let stage = |stage| {
        record
            .timings
            .get(&stage)
            .map(|micros| rest::Timings::millis(*micros))
    };
    Some(rest::Timings {
        queue: stage(Stage::Queue),
        compile: stage(Stage::Compile),
        inspect: stage(Stage::Inspect),
        keygen: stage(Stage::Keygen),
        witness: stage(Stage::Witness),
        check: stage(Stage::Check),
        prove: stage(Stage::Prove),
        verify: stage(Stage::Verify),
        total: Some(rest::Timings::millis(
            finished_at
                .saturating_sub(record.submitted_at)
                .saturating_mul(1000),
        )),
    })
}
