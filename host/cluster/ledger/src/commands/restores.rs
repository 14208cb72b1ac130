//! Restores from a backup, after which the log of proofs goes on under a new key.

use serde::{Deserialize, Serialize};

use super::Step;
use crate::{Millis, Outcome, State};

/// Where the log of proofs was last restored. Every member derives the log's key from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogBranch {
    /// A random number: two restores of one backup must not get the same key.
    pub id: u64,
    /// The id of the key that signed until the backup.
    pub predecessor: u32,
    /// The size of the predecessor's newest checkpoint in the backup. Both logs have these leaves.
    pub size: u64,
}

/// Gives the log of proofs a new key and origin. The old key may have signed leaves that the backup
/// lacks, so it must never sign again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BranchLog {
    /// The new branch.
    pub branch: LogBranch,
    /// When the command was proposed.
    pub now: Millis,
}

// === impl BranchLog ===

impl BranchLog {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        state.facts_mut().log_branch = Some(self.branch);
        // The claims in the backup are the original's.
        state.facts_mut().claims.clear();
        Ok(Outcome::LogBranched)
    }
}

// === impl State ===

impl State {
    /// Returns the newest branch of the log of proofs; `None` if the cluster was never restored.
    pub const fn log_branch(&self) -> Option<LogBranch> {
        self.facts().log_branch
    }
}
