//! Lets a circuit's proofs begin with a key that is not confirmed yet.
//!
//! The circuit stays `Preparing`, so no client sees the key, and no proof can complete or enter the log of proofs.
//! If the preparation does not complete with that key, the proofs wait for their circuit again, at no charge.

use minicbor::{Decode, Encode};

use super::Step;
use crate::{
    AttemptRef, CircuitFacts, CircuitId, CircuitRecord, Millis, Outcome, Problem, Refusal, State,
    TaskKind, TaskRecord, WorkerId, codes,
};

/// From this level on, a failure under an unconfirmed key is not final.
const DOUBT_LEVEL: u32 = 11;

/// Records the key that a running preparation has made. The attempt only waits from now on, so it takes nothing of
/// its worker. While an earlier offer stands, this changes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct OfferKey {
    /// The attempt of the preparation.
    #[n(0)]
    pub attempt: AttemptRef,
    /// The worker that holds the lease.
    #[n(1)]
    pub worker: WorkerId,
    /// What the preparation found. It has no report yet.
    #[n(2)]
    pub facts: CircuitFacts,
    /// When the command was proposed.
    #[n(3)]
    pub now: Millis,
}

// === impl OfferKey ===

impl OfferKey {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (task, _) = state.check_holder(self.attempt, &self.worker)?;
        let TaskKind::PrepareCircuit { circuit } = task.kind else {
            return Err(Refusal::CompletionMismatch(task.id));
        };
        state.check_unrevoked(&self.facts.key_digest)?;
        if state.offer_of(&circuit).is_none() {
            state.set_offer(&circuit, Some(self.clone()));
        }
        state.release_waiting(&circuit);
        Ok(Outcome::KeyOffered)
    }
}

// === impl State ===

impl State {
    /// Returns the unconfirmed key that a proof would be made with.
    pub fn offer_for(&self, kind: &TaskKind) -> Option<&OfferKey> {
        match kind {
            TaskKind::Prove { circuit, .. } => self.offer_of(circuit),
            TaskKind::InspectPlugin { .. } | TaskKind::PrepareCircuit { .. } => None,
        }
    }

    /// Returns the record and the facts of a circuit whose proofs may run. Its key may be unconfirmed.
    pub fn provable_circuit(&self, id: &CircuitId) -> Option<(&CircuitRecord, &CircuitFacts)> {
        let offered = || Some((self.circuit(id)?, &self.offer_of(id)?.facts));
        self.ready_circuit(id).or_else(offered)
    }

    /// Ends the offer under which a proof has failed, because the unconfirmed circuit may be the cause. Returns
    /// whether the proof now waits for its circuit. A plugin's own refusal of an input does not depend on the offer.
    pub(super) fn doubt_offer(&mut self, kind: &TaskKind, problem: &Problem, now: Millis) -> bool {
        let TaskKind::Prove { circuit, .. } = kind else {
            return false;
        };
        let is_in_doubt = self.level() >= DOUBT_LEVEL
            && self.offer_for(kind).is_some()
            && !codes::Family::INPUT.has(&problem.code);
        if is_in_doubt {
            self.close_offer(circuit, None, now);
        }
        is_in_doubt
    }

    /// Ends a circuit's offer. Unless it has the `confirmed` key, the attempts that used it end too.
    pub(super) fn close_offer(
        &mut self,
        circuit: &CircuitId,
        confirmed: Option<&CircuitFacts>,
        now: Millis,
    ) {
        let proofs = self.waiting_for(circuit);
        let Some(offer) = self.set_offer(circuit, None) else {
            return;
        };
        let key = |facts: &CircuitFacts| (facts.circuit_digest, facts.key_digest);
        if confirmed.map(key) == Some(key(&offer.facts)) {
            return;
        }
        let problem = Problem::new(
            codes::task::HANDED_BACK,
            "the circuit's key was not confirmed",
        );
        for id in proofs {
            for attempt in self.task(&id).map(TaskRecord::running).unwrap_or_default() {
                self.take_back(attempt, &problem, now);
            }
            // Moves it out of the queue.
            self.update_task(&id, |_| {});
        }
    }
}
