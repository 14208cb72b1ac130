//! Batches: submitting several tasks, and verifying several proofs.

use serde::{Deserialize, Serialize};

#[cfg(feature = "schema")]
use super::form;
use super::{PublicInputs, Task, TaskRequest, Verdict};
use crate::Problem;

/// Submissions in a batch. A hundred take about as long as one proof; more go into another batch.
pub const BATCH_TASKS_MAX: u32 = 100;

/// Proofs in a batch. With 64, each costs about a tenth of a verification alone.
pub const BATCH_PROOFS_MAX: u32 = 64;

/// A request for several proofs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct BatchRequest {
    /// The submissions, 1 to 100.
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = BATCH_TASKS_MAX)))]
    pub tasks: Vec<TaskRequest>,
}

/// The result of each submission, in the same order.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct BatchReport {
    /// One item for each submission.
    pub items: Vec<BatchItem>,
}

/// The result of one submission: a task or a problem.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct BatchItem {
    /// The HTTP status that a single submission would have got.
    pub status: u16,
    /// The task.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub task: Option<Task>,
    /// Why the submission was refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<Problem>,
}

/// A request to verify several proofs of one circuit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct VerifyBatchRequest {
    /// Id of the circuit.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::CIRCUIT)))]
    pub circuit: String,
    /// The proofs, 1 to 64.
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = BATCH_PROOFS_MAX)))]
    pub proofs: Vec<ProofClaim>,
}

/// A proof with its public inputs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct ProofClaim {
    /// The public inputs by name, as a task shows them. A task's `public_signals` may stand here too, alone or under the name `*`.
    #[serde(deserialize_with = "super::proof::named_or_listed")]
    pub public_inputs: PublicInputs,
    /// The proof in standard base64 with padding.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::BASE64)))]
    pub proof: String,
}

/// The verdicts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct VerifyBatchReport {
    /// Whether all proofs are valid.
    pub valid: bool,
    /// One verdict for each proof, in the same order.
    pub verdicts: Vec<Verdict>,
}
