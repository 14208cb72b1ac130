//! Lists the blobs that the ledger refers to.

use async_trait::async_trait;
use aureole_ledger::{
    CircuitRecord, CircuitState, Completion, Digest, PluginRecord, PluginState, State, TaskKind,
    TaskRecord, TaskState,
};
use aureole_store::DigestFilter;

use super::collect::{Roots, RootsError};
use crate::Coordinator;

/// Returns every blob that the ledger refers to, unordered and with duplicates. It only copies
/// digests, because the caller holds the state's lock meanwhile and can sort afterwards.
pub fn references(state: &State) -> Vec<Digest> {
    let mut found = Vec::new();
    found.extend(state.ceremonies().map(|(_, params)| params.digest));
    found.extend(state.offers().map(|offer| offer.facts.circuit_digest));
    state
        .plugins()
        .for_each(|plugin| of_plugin(plugin, &mut found));
    state
        .circuits()
        .for_each(|circuit| of_circuit(circuit, &mut found));
    state.tasks().for_each(|task| {
        of_task(task, &mut found);
        found.extend(component_of(state, task));
    });
    found
}

pub(super) fn of_plugin(plugin: &PluginRecord, found: &mut Vec<Digest>) {
    if !plugin.is_retired() {
        found.push(plugin.component);
    }
    if let Some(facts) = &plugin.facts {
        found.push(facts.description);
        found.extend(facts.default_params);
    }
    if let PluginState::Rejected(problem) = &plugin.state {
        found.extend(problem.report);
    }
}

pub(super) fn of_circuit(circuit: &CircuitRecord, found: &mut Vec<Digest>) {
    found.push(circuit.params);
    match &circuit.state {
        CircuitState::Ready(facts) => found.extend([facts.circuit_digest, facts.report]),
        CircuitState::Rejected(problem) => found.extend(problem.report),
        CircuitState::Preparing => {}
    }
}

/// The component that a live task needs. Tasks continue after their plugin was retired.
fn component_of(state: &State, task: &TaskRecord) -> Option<Digest> {
    if task.is_finished() {
        return None;
    }
    match task.kind {
        TaskKind::InspectPlugin { plugin } => Some(plugin),
        TaskKind::PrepareCircuit { circuit } | TaskKind::Prove { circuit, .. } => {
            state.circuit(&circuit).map(|record| record.plugin)
        }
    }
}

/// An ended task no longer refers to its input, whose key is destroyed.
pub(super) fn of_task(task: &TaskRecord, found: &mut Vec<Digest>) {
    if let (TaskKind::Prove { input, .. }, false) = (&task.kind, task.is_finished()) {
        found.push(*input);
    }
    match &task.state {
        TaskState::Done(completion) => of_completion(completion, found),
        TaskState::Failed(problem) => found.extend(problem.report),
        _ => {}
    }
    let attempts = task.attempts.iter();
    found.extend(attempts.filter_map(|attempt| attempt.problem.as_ref()?.report));
}

fn of_completion(completion: &Completion, found: &mut Vec<Digest>) {
    match completion {
        Completion::PluginInspected {
            description,
            default_params,
            default_circuit,
            ..
        } => {
            found.push(*description);
            found.extend(*default_params);
            found.extend(
                default_circuit
                    .iter()
                    .flat_map(|facts| [facts.circuit_digest, facts.report]),
            );
        }
        // The circuit's record refers to these blobs, until the circuit is forgotten.
        Completion::CircuitPrepared(_) => {}
        Completion::Proved {
            proof,
            public_inputs,
        } => found.extend([*proof, *public_inputs]),
    }
}

/// The ledger as a source of references for garbage collection.
#[async_trait]
impl Roots for Coordinator {
    async fn add_roots(&self, referenced: &mut DigestFilter) -> Result<(), RootsError> {
        self.caught_up().await?;
        referenced.extend(self.read(references));
        Ok(())
    }
}
