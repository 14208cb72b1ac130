//! The stored reason of a failure: a stable code, a sentence, and the place.

use std::fmt;

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::Digest;
use crate::limits::{CODE_BYTES_MAX, DETAIL_BYTES_MAX, PATH_BYTES_MAX};

/// Codes that the ledger itself writes or acts on; the table in `host/api` explains them.
pub mod codes {
    /// Every attempt was lost or failed in a way that another attempt might not.
    pub const ATTEMPTS_EXHAUSTED: &str = "task.attempts_exhausted";
    /// A worker returned its lease unused. This counts as a return, not a strike.
    pub const HANDED_BACK: &str = "task.handed_back";
    /// The lease's deadline passed without a heartbeat.
    pub const LEASE_EXPIRED: &str = "task.lease_expired";
    /// The worker came back without this attempt.
    pub const WORKER_RESTARTED: &str = "task.worker_restarted";
    /// The worker and its leader were lost together. This counts as a return, not a strike.
    pub const NODE_RESTARTED: &str = "task.node_restarted";
    /// The task was cancelled by its owner.
    pub const CANCELLED: &str = "task.cancelled";
    /// The task's input or its key is no longer stored.
    pub const INPUT_LOST: &str = "task.input_lost";
    /// The task's deadline passed before it was done.
    pub const DEADLINE: &str = "task.deadline";
    /// Another attempt at the task ended first, or the task failed while this attempt ran.
    pub const SUPERSEDED: &str = "task.superseded";
    /// No worker that is joined has the memory for a proof that is submitted.
    pub const TOO_LARGE: &str = "task.too_large_for_workers";
    /// No worker that is joined has the memory for the circuit that an inspection or a preparation
    /// made.
    pub const CIRCUIT_TOO_LARGE: &str = "circuit.too_large_for_workers";
    /// The task needs more memory than the worker has set aside.
    pub const WORKER_TOO_SMALL: &str = "task.worker_too_small";
    /// The worker made a verifying key, which a second worker has to confirm.
    pub const KEY_UNCONFIRMED: &str = "task.key_unconfirmed";
    /// The plugin was retired before its inspection ended.
    pub const PLUGIN_RETIRED: &str = "plugin.retired";
    /// The plugin's name and version belong to another component.
    pub const VERSION_IMMUTABLE: &str = "plugin.version_immutable";
    /// The plugin's name is not `[a-z0-9-]{1,63}`.
    pub const PLUGIN_NAME: &str = "plugin.name";
    /// The plugin's version is not a semantic version.
    pub const PLUGIN_VERSION: &str = "plugin.version";
    /// The circuit's verifying key is revoked.
    pub const VERIFYING_KEY_REVOKED: &str = "verifying_key.revoked";
    /// The proof that a worker sent does not verify.
    pub const PROOF_INVALID: &str = "proof.invalid";
    /// The worker's build lacks the circuit's backend.
    pub const BACKEND: &str = "circuit.backend";
    /// The circuit's k is above the worker's largest.
    pub const K: &str = "ir.k";
    /// The worker has no ceremony's parameters that are large enough for the circuit.
    pub const CEREMONY_MISSING: &str = "ceremony.missing";

    /// Says whether the text of a problem may depend on a private input, as the number of a failed
    /// assertion does.
    pub fn may_describe_input(code: &str) -> bool {
        let families = ["input.", "witness.", "plugin."];
        families.iter().any(|family| code.starts_with(family))
    }
}

/// Why something failed. Text is cut to the limits of this crate when it is made, never refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[cbor(map)]
pub struct Problem {
    /// Stable code of the table in `host/api`.
    #[n(0)]
    pub code: String,
    /// One sentence for people, in terms of the item, its value and its limit.
    #[n(1)]
    pub detail: String,
    /// JSON pointer into the input or the parameters.
    #[n(2)]
    pub path: Option<String>,
    /// A longer report, in the depot: which gates, lookups and copies an input breaks. It never
    /// contains a value.
    #[n(3)]
    pub report: Option<Digest>,
}

// === impl Problem ===

impl Problem {
    /// The text that stands for the cause of a sealed task's failure.
    pub const CONCEALED: &str = "the task is sealed, so only its caller was told the cause";

    /// Makes a problem without a path.
    pub fn new(code: impl Into<String>, detail: impl Into<String>) -> Self {
        Self {
            code: cut(code.into(), CODE_BYTES_MAX),
            detail: cut(detail.into(), DETAIL_BYTES_MAX),
            path: None,
            report: None,
        }
    }

    /// Adds the place in the input or the parameters.
    #[must_use]
    pub fn at(mut self, path: impl Into<String>) -> Self {
        self.path = Some(cut(path.into(), PATH_BYTES_MAX));
        self
    }

    /// Adds the digest of a longer report, which is in the depot already.
    #[must_use]
    pub const fn with_report(mut self, report: Digest) -> Self {
        self.report = Some(report);
        self
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.code, self.detail)
    }
}

/// Cuts text to a number of bytes, at a character's boundary, and marks the cut.
fn cut(mut text: String, max: usize) -> String {
    const MARK: &str = "…";
    if text.len() > max {
        let mut end = max - MARK.len();
        while !text.is_char_boundary(end) {
            end -= 1;
        }
        text.truncate(end);
        text.push_str(MARK);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_cut_at_a_character() {
        let problem = Problem::new("x".repeat(100), "é".repeat(2000)).at("/a".repeat(1000));
        assert_eq!(problem.code.len(), CODE_BYTES_MAX);
        assert!(problem.detail.len() <= DETAIL_BYTES_MAX && problem.detail.ends_with("é…"));
        assert!(
            problem
                .path
                .is_some_and(|path| path.len() == PATH_BYTES_MAX)
        );
    }

    #[test]
    fn short_text_stays_as_it_is() {
        let problem = Problem::new("task.cancelled", "by its owner");
        assert_eq!(problem.code, "task.cancelled");
        assert_eq!(problem.detail, "by its owner");
        assert_eq!(problem.path, None);
    }
}
