//! Quarantine: a worker that delivered invalid proofs gets no more leases until an operator lifts
//! the quarantine.
//!
//! Quarantines are replicated, so they survive a restart and a change of the leader.

use minicbor::{Decode, Encode};

use super::Step;
use super::tenants::check_actor;
use crate::limits::{DISTRUSTED_MAX, INVALID_PROOFS_MAX};
use crate::{AuditAction, Millis, Outcome, Refusal, State, TenantId, TrustRecord, WorkerId};

/// Lifts a worker's quarantine, and forgets its invalid proofs.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct TrustWorker {
    /// The worker.
    #[n(0)]
    pub worker: WorkerId,
    /// The caller to record in the audit log.
    #[n(1)]
    pub actor: String,
    /// When the command was proposed.
    #[n(2)]
    pub now: Millis,
}

// === impl TrustWorker ===

impl TrustWorker {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        check_actor(&self.actor)?;
        if state.distrust(&self.worker) != TrustRecord::default() {
            let act = AuditAction::WorkerTrusted {
                worker: self.worker.clone(),
            };
            // Workers belong to no single tenant, so the default tenant, which always exists, has
            // the act.
            let audit_log = &mut state.facts_mut().audit_log;
            audit_log.add(self.now, &self.actor, TenantId::default(), act);
        }
        state.facts_mut().processes.trust.remove(&self.worker);
        Ok(Outcome::WorkerTrusted)
    }
}

// === impl State ===

impl State {
    /// Refuses a worker that is in quarantine.
    pub(super) fn check_trusted(&self, worker: &WorkerId) -> Result<(), Refusal> {
        let distrust = self.distrust(worker);
        match distrust.quarantined_at {
            Some(since) => Err(Refusal::WorkerQuarantined {
                worker: worker.clone(),
                since,
                invalid_proofs: distrust.invalid_proofs,
            }),
            None => Ok(()),
        }
    }

    /// Counts an invalid proof against a worker.
    pub(super) fn count_invalid(&mut self, worker: &WorkerId, now: Millis) {
        let distrusted = &mut self.facts_mut().processes.trust;
        if distrusted.len() >= DISTRUSTED_MAX && !distrusted.contains_key(worker) {
            let least = distrusted
                .iter()
                .min_by_key(|(_, distrust)| distrust.invalid_proofs)
                .map(|(worker, _)| worker.clone());
            if let Some(least) = least {
                distrusted.remove(&least);
            }
        }
        let distrust = distrusted.entry(worker.clone()).or_default();
        distrust.invalid_proofs = distrust.invalid_proofs.saturating_add(1);
        if distrust.invalid_proofs >= INVALID_PROOFS_MAX {
            distrust.quarantined_at.get_or_insert(now);
        }
    }
}
