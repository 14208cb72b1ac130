//! Work of which the cluster keeps no readable result: [sealed tasks](TaskId::is_sealed), and runs of a plugin.

use std::fmt;
use std::time::Duration;

use aureole_api::rest::{PluginRef, Task};
use aureole_ledger::TaskId;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use zeroize::Zeroize as _;

use crate::{Blob, Input, LONG, Roles, SubmitTask, Verb, caller::USERS};

/// The key of a task's input and sealed result. It is wiped when dropped.
#[derive(Clone, Serialize, Deserialize)]
pub struct TaskKey(pub [u8; 32]);

/// As [`SubmitTask`], with a key that the gateway chose.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SubmitSealed {
    /// The submission. Its id says whether the result is sealed too.
    pub submission: SubmitTask,
    /// The key.
    pub key: TaskKey,
}

/// Returns the proof of a sealed task that is done and still in the ledger. For a failed one, the problem is its
/// cause, and names the task.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct OpenProof {
    /// The task.
    pub task: TaskId,
    /// The key that it was submitted with.
    pub key: TaskKey,
}

/// Computes a witness without a circuit or a task. Returns its public inputs, 32 little-endian bytes each.
#[derive(Clone, Serialize, Deserialize)]
pub struct RunPlugin {
    /// The plugin.
    pub plugin: PluginRef,
    /// Its parameters.
    pub params: Value,
    /// The private input.
    pub input: Input,
}

impl Drop for TaskKey {
    fn drop(&mut self) {
        self.0.zeroize();
    }
}

impl fmt::Debug for TaskKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("TaskKey(..)")
    }
}

impl fmt::Debug for RunPlugin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RunPlugin({}, ..)", self.plugin)
    }
}

impl Verb for SubmitSealed {
    type Answer = Task;
    const NAME: &'static str = "submit_sealed";
    const ROLES: Roles = USERS;

    fn input(&self) -> Option<&Input> {
        self.submission.input()
    }
}

impl Verb for OpenProof {
    type Answer = Blob;
    const NAME: &'static str = "open_proof";
    const ROLES: Roles = USERS;
}

impl Verb for RunPlugin {
    type Answer = Blob;
    const NAME: &'static str = "run_plugin";
    const ROLES: Roles = USERS;
    const TAKES: Duration = LONG;
}
