//! Circuits: registration, and the end of their preparation.

use minicbor::{Decode, Encode};

use super::Step;
use crate::codec::is_default;
use crate::state::Evictable;
use crate::task::new_task;
use crate::{
    CircuitFacts, CircuitId, CircuitRecord, CircuitState, Digest, Millis, Outcome, PendingUploads,
    PluginRecord, PluginState, Problem, Refusal, State, TaskId, TaskKind, TaskState, TenantId,
};

/// Registers a circuit of a ready plugin and queues its preparation.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct RegisterCircuit {
    /// The plugin.
    #[n(0)]
    pub plugin: Digest,
    /// The parameters as canonical JSON, in the depot.
    #[n(1)]
    pub params: Digest,
    /// Fresh id for the preparation; unused when the circuit is known.
    #[n(2)]
    pub task: TaskId,
    /// When the command was proposed.
    #[n(3)]
    pub now: Millis,
    /// The tenant whose share the preparation uses.
    #[n(4)]
    pub tenant: TenantId,
    /// The size of the parameters; 0 if unknown.
    #[cbor(n(5), skip_if = "is_default")]
    pub params_bytes: u64,
}

// === impl RegisterCircuit ===

impl RegisterCircuit {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (plugin, params, task, now) = (self.plugin, self.params, self.task, self.now);
        let (tenant, params_bytes) = (&self.tenant, self.params_bytes);
        state.check_active(tenant)?;
        state.check_usable(&plugin, tenant)?;
        let circuit = CircuitId::of(&plugin, &params);
        let known = state.circuit(&circuit);
        let registered_at = known.map_or(now, |record| record.registered_at);
        let owner = known.map_or(tenant, |record| &record.tenant).clone();
        if let Some(CircuitRecord {
            task,
            state: CircuitState::Preparing | CircuitState::Ready(_),
            ..
        }) = known
        {
            return Ok(Outcome::CircuitRegistered {
                circuit,
                task: *task,
                created: false,
            });
        }
        state.check_fresh(task)?;
        let none = PendingUploads::default();
        let forgotten = state.check_circuit_room(tenant, &circuit, params_bytes, &none, now)?;
        state.forget_circuits(tenant, &forgotten, now);
        state.insert_circuit(CircuitRecord {
            task: Some(task),
            ..CircuitRecord::renewing(
                state.circuit(&circuit),
                (plugin, params),
                owner,
                registered_at,
            )
        });
        let evictable = Evictable {
            is_usable: true,
            used_at: now,
            params_bytes,
            prepared_bytes: 0,
        };
        state.set_evictable(&circuit, state.has_evictables().then_some(evictable));
        let kind = TaskKind::PrepareCircuit { circuit };
        state.insert_task(new_task(task, kind, tenant.clone(), now));
        Ok(Outcome::CircuitRegistered {
            circuit,
            task: Some(task),
            created: true,
        })
    }
}

// === impl State ===

impl State {
    /// Refuses a plugin that the tenant cannot see, or that takes no new work.
    pub(super) fn check_usable(&self, plugin: &Digest, tenant: &TenantId) -> Result<(), Refusal> {
        let visible = |plugin: &&PluginRecord| plugin.is_visible_to(tenant);
        let record = self.plugin(plugin).filter(visible);
        let record = record.ok_or(Refusal::UnknownPlugin(*plugin))?;
        match &record.state {
            PluginState::Ready => Ok(()),
            PluginState::Inspecting => Err(Refusal::PluginInspecting(*plugin)),
            PluginState::Retired { .. } => Err(Refusal::PluginRetired(*plugin)),
            PluginState::Rejected(problem) => Err(Refusal::PluginRejected {
                plugin: *plugin,
                problem: problem.clone(),
            }),
        }
    }

    /// Makes a circuit ready and lets the tasks that wait for it into the queue.
    pub(super) fn finish_preparation(
        &mut self,
        circuit: &CircuitId,
        facts: CircuitFacts,
        now: Millis,
    ) {
        if let Some(record) = self.circuit_mut(circuit) {
            record.state = CircuitState::Ready(facts);
        }
        self.refuse_waiting(circuit, now);
        self.close_offer(circuit, Some(&facts), now);
        self.release_waiting(circuit);
    }

    /// Rejects a circuit, and fails the tasks that wait for it with the same problem.
    pub(super) fn reject_circuit(&mut self, circuit: &CircuitId, problem: &Problem, now: Millis) {
        if let Some(record) = self.circuit_mut(circuit) {
            record.state = CircuitState::Rejected(problem.clone());
        }
        self.update_evictable(circuit, |evictable| evictable.is_usable = false);
        self.close_offer(circuit, None, now);
        for task in self.waiting_for(circuit) {
            self.finish_task(&task, TaskState::Failed(problem.clone()), now);
        }
    }
}
