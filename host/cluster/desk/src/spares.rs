//! Tells the ledger which circuits are in use, so that it forgets others first.

use aureole_api::{Problem, rest};
use aureole_ledger::{CircuitId, commands::UseCircuit};
use aureole_verbs::{Caller, KeepCircuit};

use super::{Desk, Handle};

// === impl Desk ===

impl Handle<KeepCircuit> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        KeepCircuit { circuit }: KeepCircuit,
    ) -> Result<rest::Circuit, Problem> {
        self.facts_of(&self.circuit_to_use(caller, &circuit)?)?;
        if let Some(command) = self.needed_use(circuit, true) {
            // The command has only one successful outcome.
            let _ = self.propose(command).await?;
        }
        self.circuit_view(&self.circuit_record(caller, &circuit)?)
            .await
    }
}

impl Desk {
    /// Records a use in the background, because a read must not wait for the disks or fail with them.
    pub(super) fn note_use(&self, circuit: CircuitId) {
        if let Some(command) = self.needed_use(circuit, false)
            && self.uses.lock().insert(circuit)
        {
            let desk = self.clone();
            tokio::spawn(async move {
                // After a failure, the circuit's next use tries again.
                drop(desk.coordinator.propose(command).await);
                desk.uses.lock().remove(&circuit);
            });
        }
    }

    fn needed_use(&self, circuit: CircuitId, keep: bool) -> Option<UseCircuit> {
        let now = self.coordinator.now();
        let command = UseCircuit { circuit, keep, now };
        self.coordinator
            .read(|state| command.is_needed(state))
            .then_some(command)
    }
}
