//! Restores from a backup: the log of proofs goes on under a new key, and an operator repeats later revocations.

use minicbor::{Decode, Encode};

use super::{PutTenant, RecordAction, RevokeKey, RevokeVerifyingKey, Step};
use crate::{AuditAction, Millis, Outcome, RESTORE_LEVEL, Refusal, State, VerifyingKeyRevocation};

/// The reason of a repeated revocation. The first reason was lost with the ledger.
const REPEATED: &str = "it was revoked before the cluster was restored from a backup";

/// Where the log of proofs was last restored. Every member derives the log's key from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct LogBranch {
    /// A random number: two restores of one backup must not get the same key.
    #[n(0)]
    pub id: u64,
    /// The id of the key that signed until the backup.
    #[n(1)]
    pub predecessor: u32,
    /// The size of the predecessor's newest checkpoint in the backup. Both logs have these leaves.
    #[n(2)]
    pub size: u64,
}

/// Gives the log of proofs a new key and origin. The old key may have signed leaves that the backup
/// lacks, so it must never sign again.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct BranchLog {
    /// The new branch.
    #[n(0)]
    pub branch: LogBranch,
    /// When the command was proposed.
    #[n(1)]
    pub now: Millis,
}

// === impl BranchLog ===

impl BranchLog {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        state.facts_mut().proof_log.branch = Some(self.branch);
        // The ownership markers in the backup are the original's.
        state.facts_mut().storage.ownership_markers.clear();
        Ok(Outcome::LogBranched)
    }
}

// === impl RecordAction ===

impl RecordAction {
    /// Carries out the acts with which an operator finishes a restore. Unlike commands, acts can come from a follower.
    /// Returns `None` if the act is still to be recorded.
    pub(super) fn finish_restore(&self, state: &mut State) -> Option<Step> {
        if state.level() < RESTORE_LEVEL {
            return None;
        }
        let (actor, now) = (self.actor.clone(), self.at.max(state.time()));
        match self.act {
            AuditAction::KeyRevoked { key } => Some(RevokeKey { key, actor, now }.apply(state)),
            AuditAction::TenantSuspended { ref tenant } => {
                let suspend = PutTenant {
                    tenant: tenant.clone(),
                    weight: None,
                    quotas: None,
                    suspended: Some(true),
                    actor,
                    now,
                };
                Some(suspend.apply(state))
            }
            AuditAction::VerifyingKeyRevoked { key } => {
                let revoke = RevokeVerifyingKey {
                    key,
                    reason: REPEATED.to_owned(),
                    actor,
                    now,
                };
                match revoke.apply(state) {
                    // Its circuit came after the backup, and may be uploaded again.
                    Err(Refusal::UnknownVerifyingKey(_)) => {
                        let revocation = VerifyingKeyRevocation {
                            key,
                            reason: revoke.reason,
                            at: now,
                        };
                        state
                            .facts_mut()
                            .verifying_keys
                            .revocations
                            .insert(key, revocation);
                        None
                    }
                    step => Some(step),
                }
            }
            AuditAction::RestoreFinished { through } => {
                let finished = &mut state.facts_mut().storage.restores_finished;
                *finished = through.max(*finished);
                None
            }
            _ => None,
        }
    }
}

// === impl State ===

impl State {
    /// Says whether an operator has finished the restore of this time.
    pub const fn has_finished_restore(&self, restored_at: Millis) -> bool {
        restored_at <= self.facts().storage.restores_finished
    }

    /// Returns the newest branch of the log of proofs; `None` if the cluster was never restored.
    pub const fn log_branch(&self) -> Option<LogBranch> {
        self.facts().proof_log.branch
    }
}
