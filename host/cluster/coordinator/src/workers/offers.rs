//! Lets proofs begin with a key that a worker offers, and holds their results until the key is confirmed.

use std::time::Duration;

use aureole_consensus::ProposeError;
use aureole_ledger::commands::OfferKey;
use aureole_ledger::{AttemptRef, CircuitFacts, Command, Stage, State, WorkerId};

use super::complete::Reported;
use crate::inner::Inner;

impl Inner {
    /// Records an offer, unless its circuit is not stored.
    pub(super) async fn take_offer(
        &self,
        attempt: AttemptRef,
        worker: WorkerId,
        facts: CircuitFacts,
    ) -> Result<(), ProposeError> {
        self.hub.note_warm(&worker, facts.circuit_digest);
        let now = self.consensus.now();
        let offer = Command::from(OfferKey {
            attempt,
            worker,
            facts,
            now,
        });
        if matches!(self.depot.contains(&facts.circuit_digest).await, Ok(true)) {
            // After a refusal, the proofs wait for the end of the preparation.
            let _ = self.propose(offer).await?;
        }
        Ok(())
    }

    /// Returns when a proof's key is confirmed, or its attempt has ended. Its worker takes other tasks meanwhile.
    /// If the leader changes, the worker drops this call and sends its result to the next one.
    pub(super) async fn wait_for_key(&self, reported: &Reported) {
        let waits = |state: &State| {
            state.task(&reported.attempt.task).is_some_and(|task| {
                let lease = task.lease_of(reported.attempt.attempt);
                state.offer_for(&task.kind).is_some()
                    && lease.is_some_and(|lease| lease.worker == reported.worker)
            })
        };
        if !self.consensus.read(waits) {
            return;
        }
        let mut events = self.consensus.subscribe();
        self.stalls.note_result(reported.attempt);
        self.report_stage(reported.attempt, Stage::Verify);
        let _parked = self.park_for(reported.attempt, Duration::ZERO);
        while self.consensus.read(waits) {
            // Missed events are a reason to look as well.
            let _ = events.recv().await;
        }
    }
}
