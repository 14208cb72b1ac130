//! Tells the ledger how much of the depot a prepared circuit takes, so that its tenant's limit counts it.

use aureole_consensus::ProposeError;
use aureole_ledger::commands::RecordCircuitSize;
use aureole_ledger::{Completion, TaskId};

use crate::inner::Inner;

// === impl Inner ===

impl Inner {
    /// Records the size of a preparation's result, before that result is proposed.
    pub(super) async fn weigh(
        &self,
        task: TaskId,
        result: &Completion,
    ) -> Result<(), ProposeError> {
        let Completion::CircuitPrepared(facts) = result else {
            return Ok(());
        };
        let circuit = self
            .consensus
            .read(|state| state.task(&task)?.kind.circuit());
        let Some(circuit) = circuit else {
            return Ok(());
        };
        let mut bytes = 0;
        for digest in [facts.circuit_digest, facts.report] {
            match self.depot.file(&digest).await {
                Ok(file) => bytes += file.bytes(),
                // The result was checked, and may have taken hours. It is worth more than its size.
                Err(error) => tracing::warn!(%circuit, %error, "cannot read the size of a circuit"),
            }
        }
        let now = self.consensus.now();
        let weigh = RecordCircuitSize {
            circuit,
            bytes,
            now,
        };
        self.propose(weigh.into()).await.map(drop)
    }
}
