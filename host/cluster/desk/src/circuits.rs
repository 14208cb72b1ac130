//! Circuits: a plugin with parameters, prepared once.

use std::sync::Arc;

use aureole_api::{Problem, ceremony, codes, rest};
use aureole_ledger::commands::RegisterCircuit;
use aureole_ledger::{
    CircuitId, CircuitRecord, CircuitState, Digest, Outcome, PluginFacts, PluginRecord,
    PluginState, Role, State,
};
use aureole_store::{DepotError, Secret};
use aureole_verbs::{Blob, Caller, DownloadCircuit, GetCircuit, PutCircuit, canonical_params};
use aureole_worker_engine::{Subject, together};
use serde_json::Value;

use super::{Desk, Handle, api_problem, blocking, intake::Incoming, plugins::sees, storage};
use crate::ids;

// === impl Desk ===

impl Handle<GetCircuit> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetCircuit { circuit: id, wait }: GetCircuit,
    ) -> Result<rest::Circuit, Problem> {
        let mut record = self.circuit_record(caller, &id)?;
        if let (CircuitState::Preparing, Some(task)) = (&record.state, record.task) {
            self.coordinator
                .wait_task(task, |view| view.task.is_finished(), wait)
                .await;
            record = self.circuit_record(caller, &id)?;
        }
        self.circuit_view(&record).await
    }
}

impl Handle<DownloadCircuit> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        DownloadCircuit { circuit, part }: DownloadCircuit,
    ) -> Result<Blob, Problem> {
        let digest = self.ready_facts(caller, &circuit)?.circuit_digest;
        let length = DownloadCircuit::PART_BYTES;
        let offset = u64::from(part) * length;
        let bytes = match self.depot.get(&digest, length).await {
            // Unlike a file, this needs no room on the disk if another member has to send it.
            Ok(bytes) if offset == 0 => return Ok(Blob { digest, bytes }),
            Ok(_) | Err(DepotError::TooLarge { .. }) => {
                self.depot.part(&digest, offset, length).await
            }
            Err(error) => Err(error),
        };
        let bytes = bytes.map_err(|error| storage(&error, "the circuit cannot be read"))?;
        blocking(move || Blob {
            digest: Digest::of(&bytes),
            bytes,
        })
        .await
    }
}

impl Handle<PutCircuit> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        PutCircuit { plugin, params }: PutCircuit,
    ) -> Result<(rest::Circuit, bool), Problem> {
        let record = self.plugin_record(caller, &plugin)?;
        let params = match params {
            None => self.deferred_params(&record).await?,
            given => given,
        };
        let (id, created) = self
            .register(caller, &record, &plugin, params.as_ref(), None)
            .await?;
        Ok((
            self.circuit_view(&self.circuit_record(caller, &id)?)
                .await?,
            created,
        ))
    }
}

impl Desk {
    /// Registers a plugin's circuit if necessary, without waiting for its preparation. `plugin` is
    /// the reference that the caller used. `inputs` is the number of inputs, if they are proved together.
    pub(super) async fn register(
        &self,
        caller: &Caller,
        record: &PluginRecord,
        plugin: &rest::PluginRef,
        params: Option<&Value>,
        inputs: Option<u32>,
    ) -> Result<(CircuitId, bool), Problem> {
        let facts = usable(record, plugin)?;
        let Some(params) = params else {
            return facts.default_circuit.map(|id| (id, false)).ok_or_else(|| {
                Problem::new(
                    codes::circuit::PARAMS_REQUIRED,
                    format!("plugin {plugin} has no default parameters: give `params`"),
                )
            });
        };
        let canonical = canonical_params(params)?;
        let canonical = together::mark(inputs, canonical.into_bytes());
        let id = CircuitId::of(&record.component, &Digest::of(&canonical));
        let is_known = self.coordinator.read(|state| {
            let circuit = state.circuit(&id);
            circuit.is_some_and(|circuit| !matches!(circuit.state, CircuitState::Rejected(_)))
        });
        // A known circuit's parameters were checked when it was registered, and each submission repeats them.
        if !is_known {
            let text = Arc::new(Secret::new(
                ceremony::for_plugin(params).to_string().into_bytes(),
            ));
            self.check_schema(&caller.tenant, &facts.description, Subject::Params, text)
                .await?;
        }
        if is_known {
            self.note_use(id);
            return Ok((id, false));
        }
        self.register_with(caller, record.component, id, canonical)
            .await
    }

    /// Registers a new circuit, after storing its parameters.
    async fn register_with(
        &self,
        caller: &Caller,
        plugin: Digest,
        id: CircuitId,
        canonical: Vec<u8>,
    ) -> Result<(CircuitId, bool), Problem> {
        let bytes = canonical.len() as u64;
        let reservation = self.reserve(&caller.tenant, Incoming::Params { circuit: id, bytes })?;
        let params = self
            .depot
            .put(canonical.into())
            .await
            .map_err(|error| self.not_stored(&error, "the parameters cannot be stored"))?;
        let task =
            ids::task_id().map_err(|error| storage(&error, "cannot generate a random id"))?;
        let register = RegisterCircuit {
            plugin,
            params,
            task,
            now: self.coordinator.now(),
            tenant: caller.tenant.clone(),
            params_bytes: bytes,
        };
        let outcome = self.propose(register).await;
        drop(reservation);
        match outcome? {
            Outcome::CircuitRegistered {
                circuit, created, ..
            } => Ok((circuit, created)),
            _ => Err(Problem::new(
                codes::node::INTERNAL,
                "the ledger returned an unexpected outcome",
            )),
        }
    }

    /// Returns a circuit, if the caller may read it.
    pub(super) fn circuit_record(
        &self,
        caller: &Caller,
        id: &CircuitId,
    ) -> Result<CircuitRecord, Problem> {
        self.circuit_if(id, |state, circuit| reads(state, caller, circuit))
    }

    /// Returns a circuit for new work or a change, if its plugin is visible to the caller.
    pub(super) fn circuit_to_use(
        &self,
        caller: &Caller,
        id: &CircuitId,
    ) -> Result<CircuitRecord, Problem> {
        self.circuit_if(id, |state, circuit| {
            let plugin = state.plugin(&circuit.plugin);
            plugin.is_some_and(|plugin| sees(caller, plugin))
        })
    }

    /// Returns a circuit. One that is not allowed is reported as unknown.
    pub(super) fn circuit_if(
        &self,
        id: &CircuitId,
        is_allowed: impl Fn(&State, &CircuitRecord) -> bool,
    ) -> Result<CircuitRecord, Problem> {
        self.coordinator
            .read(|state| {
                state
                    .circuit(id)
                    .filter(|it| is_allowed(state, it))
                    .cloned()
            })
            .ok_or_else(|| {
                let detail =
                    format!("there is no circuit {id}; create it with POST /api/v1/circuits");
                Problem::new(codes::circuit::UNKNOWN, detail)
            })
    }

    /// Returns the facts of a circuit, or an error if it is not ready. This counts as a use.
    pub(super) fn ready_facts(
        &self,
        caller: &Caller,
        id: &CircuitId,
    ) -> Result<aureole_ledger::CircuitFacts, Problem> {
        self.facts_of(&self.circuit_record(caller, id)?)
    }

    /// As [`Desk::ready_facts`], after the caller's access was checked.
    pub(super) fn facts_of(
        &self,
        record: &CircuitRecord,
    ) -> Result<aureole_ledger::CircuitFacts, Problem> {
        let id = record.id;
        match &record.state {
            CircuitState::Ready(facts) => {
                self.note_use(id);
                Ok(*facts)
            }
            CircuitState::Preparing => Err(Problem::new(
                codes::circuit::NOT_READY,
                format!("circuit {id} is being prepared"),
            )),
            CircuitState::Rejected(problem) => Err(api_problem(problem)),
        }
    }
}

/// Whether a caller may read a circuit and verify its proofs.
pub(super) fn reads(state: &State, caller: &Caller, circuit: &CircuitRecord) -> bool {
    caller.role == Role::Admin || state.may_read(&caller.tenant, circuit)
}

/// Returns the facts of a plugin, or an error if it does not accept new circuits and tasks.
pub(super) fn usable<'a>(
    record: &'a PluginRecord,
    reference: &rest::PluginRef,
) -> Result<&'a PluginFacts, Problem> {
    match (&record.state, &record.facts) {
        (PluginState::Ready, Some(facts)) => Ok(facts),
        (PluginState::Rejected(problem), _) => Err(Problem::new(
            codes::plugin::REJECTED,
            format!(
                "plugin {reference} was rejected: {}: {}",
                problem.code, problem.detail
            ),
        )),
        (PluginState::Retired { .. }, _) => Err(Problem::new(
            codes::plugin::RETIRED,
            format!(
                "plugin {reference} is retired and accepts no new work; upload it again to restore it"
            ),
        )),
        _ => Err(Problem::new(
            codes::plugin::NOT_READY,
            format!("plugin {reference} is still being inspected; try again in a moment"),
        )),
    }
}
