//! Tasks.

use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

use aureole_api::rest::{Explanation, PluginRef, Stage, Task, TaskPage, TaskState};
use aureole_ledger::{CircuitId, Millis, Priority, TaskId, TenantId};
use serde::{Deserialize, Serialize, Serializer};
use serde_json::Value;

use crate::{
    Blob, Condition, Input, Roles, Verb,
    caller::{READERS, USERS},
    wire::millis,
};

/// Accepts a task. Answers as soon as the task is durable, without waiting for the plugin. A fault
/// that is found without running the plugin (schema, size, unknown plugin) is refused, and no task
/// is created.
///
/// Its `Debug` form leaves the input out: inputs are private.
#[derive(Clone, PartialEq, Deserialize)]
#[serde(try_from = "WireSubmission")]
pub struct SubmitTask {
    /// The new task's id, unless the idempotency key already has a task. The gateway chooses it, so
    /// that every retry submits the same task.
    pub task: TaskId,
    /// The circuit to prove.
    pub target: Target,
    /// The input, up to the gateway's limit for a body.
    pub input: Input,
    /// The task's priority.
    pub priority: Priority,
    /// The time at which the task fails if it is not done, in milliseconds since the epoch. A time
    /// in the past is refused with `task.deadline_past`.
    pub deadline: Option<Millis>,
    /// The caller's idempotency key: 1 to 128 visible ASCII characters. The same key with the same
    /// request gives the same task. With another request it gives `request.idempotency_conflict`.
    pub idempotency_key: Option<String>,
}

/// The circuit that a task proves.
#[derive(Clone, Debug, PartialEq)]
pub enum Target {
    /// A registered circuit.
    Circuit(CircuitId),
    /// A plugin's circuit. The submission registers it if it is new.
    Plugin {
        /// The plugin.
        plugin: PluginRef,
        /// The circuit's parameters; the plugin's defaults when absent.
        params: Option<Value>,
    },
}

/// Returns a task. Waits until the task has ended.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetTask {
    /// The task.
    pub task: TaskId,
    /// The longest time to wait.
    #[serde(rename = "wait_ms", with = "millis")]
    pub wait: Duration,
}

/// Returns a task. Waits until the task has ended, or its progress differs from `seen`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct WatchTask {
    /// The task.
    pub task: TaskId,
    /// The progress that the caller saw last.
    pub seen: Seen,
    /// The longest time to wait.
    #[serde(rename = "wait_ms", with = "millis")]
    pub wait: Duration,
}

/// A task's progress at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seen {
    /// Its state.
    pub state: TaskState,
    /// Its stage, while it runs.
    pub stage: Option<Stage>,
    /// Its newest attempt; 0 before the first.
    pub attempt: u32,
}

/// Returns a page of tasks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListTasks {
    /// Only tasks in this state.
    pub state: Option<TaskState>,
    /// Only tasks of this plugin.
    pub plugin: Option<PluginRef>,
    /// Only tasks of this circuit.
    pub circuit: Option<CircuitId>,
    /// Only tasks that failed with this code.
    pub code: Option<String>,
    /// Only tasks of this tenant. Only an administrator sees the tasks of other tenants.
    pub tenant: Option<TenantId>,
    /// Only tasks submitted at this time or later, in milliseconds since the epoch.
    pub since: Option<Millis>,
    /// Only tasks submitted before this time.
    pub until: Option<Millis>,
    /// The order of the list.
    #[serde(default)]
    pub sort: Sort,
    /// The cursor from an earlier page: at most 128 characters of `A-Z a-z 0-9 . _ -`. The desk
    /// refuses an invalid one with `request.cursor`.
    pub before: Option<String>,
    /// The most tasks to return, 1 to 200.
    pub limit: u32,
}

/// The order of a list of tasks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Sort {
    /// The newest submission first.
    #[default]
    Newest,
    /// The oldest submission first.
    Oldest,
    /// The task that ended last comes first, and unfinished and erased tasks are left out. The tenant is the
    /// only filter that this order allows.
    Ended,
}

/// Cancels a task. Cancelling it again succeeds. A task that is done or has failed gives
/// `task.finished`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CancelTask {
    /// The task.
    pub task: TaskId,
    /// The condition for the change.
    #[serde(default, skip_serializing_if = "Condition::is_any")]
    pub only_if: Condition,
}

/// Erases the proof, public inputs and labels of a finished task. Erasing it again succeeds.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct EraseTask {
    /// The task.
    pub task: TaskId,
}

/// Explains why a task waits, and estimates for how long.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ExplainTask {
    /// The task.
    pub task: TaskId,
}

/// Returns the proof of a task that is done.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetProof {
    /// The task.
    pub task: TaskId,
}

/// A submission as one process sends it to another.
#[derive(Serialize, Deserialize)]
struct WireSubmission<'a> {
    task: TaskId,
    circuit: Option<CircuitId>,
    plugin: Option<Cow<'a, PluginRef>>,
    params: Option<Cow<'a, Value>>,
    input: Input,
    priority: Priority,
    deadline: Option<Millis>,
    idempotency_key: Option<Cow<'a, str>>,
}

// === impl SubmitTask ===

impl Verb for SubmitTask {
    type Answer = Task;
    const NAME: &'static str = "submit";
    const ROLES: Roles = USERS;

    fn input(&self) -> Option<&Input> {
        Some(&self.input)
    }

    fn plugin(&self) -> Option<&PluginRef> {
        match &self.target {
            Target::Plugin { plugin, .. } => Some(plugin),
            Target::Circuit(_) => None,
        }
    }
}

impl Serialize for SubmitTask {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (circuit, plugin, params) = match &self.target {
            Target::Circuit(circuit) => (Some(*circuit), None, None),
            Target::Plugin { plugin, params } => (None, Some(plugin), params.as_ref()),
        };
        let sent = WireSubmission {
            task: self.task,
            circuit,
            plugin: plugin.map(Cow::Borrowed),
            params: params.map(Cow::Borrowed),
            input: self.input.clone(),
            priority: self.priority,
            deadline: self.deadline,
            idempotency_key: self.idempotency_key.as_deref().map(Cow::Borrowed),
        };
        sent.serialize(serializer)
    }
}

impl TryFrom<WireSubmission<'_>> for SubmitTask {
    type Error = &'static str;

    fn try_from(sent: WireSubmission<'_>) -> Result<Self, &'static str> {
        let target = match (sent.circuit, sent.plugin) {
            (Some(circuit), None) => Target::Circuit(circuit),
            (None, Some(plugin)) => Target::Plugin {
                plugin: plugin.into_owned(),
                params: sent.params.map(Cow::into_owned),
            },
            _ => return Err("a submission names a circuit or a plugin"),
        };
        Ok(Self {
            task: sent.task,
            target,
            input: sent.input,
            priority: sent.priority,
            deadline: sent.deadline,
            idempotency_key: sent.idempotency_key.map(Cow::into_owned),
        })
    }
}

impl fmt::Debug for SubmitTask {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SubmitTask")
            .field("task", &self.task)
            .field("target", &self.target)
            .field("priority", &self.priority)
            .field("idempotency_key", &self.idempotency_key)
            .finish_non_exhaustive()
    }
}

// === impl Seen ===

impl Seen {
    /// Returns a task's progress.
    #[must_use]
    pub fn of(task: &Task) -> Self {
        Self {
            state: task.state,
            stage: task.stage.filter(|_| task.state == TaskState::Running),
            attempt: task.attempts.last().map_or(0, |attempt| attempt.attempt),
        }
    }
}

// === impl GetTask ===

impl GetTask {
    /// Asks for the task's current state, without a wait.
    #[must_use]
    pub const fn now(task: TaskId) -> Self {
        let wait = Duration::ZERO;
        Self { task, wait }
    }
}

// === impl Verb ===

impl Verb for GetTask {
    type Answer = Task;
    const NAME: &'static str = "task";
    const ROLES: Roles = READERS;

    fn wait(&mut self) -> Option<&mut Duration> {
        Some(&mut self.wait)
    }
}

impl Verb for WatchTask {
    type Answer = Task;
    const NAME: &'static str = "task_change";
    const ROLES: Roles = READERS;

    fn wait(&mut self) -> Option<&mut Duration> {
        Some(&mut self.wait)
    }
}

impl Verb for ListTasks {
    type Answer = TaskPage;
    const NAME: &'static str = "tasks";
    const ROLES: Roles = READERS;
}

impl Verb for CancelTask {
    type Answer = Task;
    const NAME: &'static str = "cancel";
    const ROLES: Roles = USERS;
}

impl Verb for EraseTask {
    type Answer = Task;
    const NAME: &'static str = "erase";
    const ROLES: Roles = USERS;
}

impl Verb for ExplainTask {
    type Answer = Explanation;
    const NAME: &'static str = "explain";
    const ROLES: Roles = READERS;
}

impl Verb for GetProof {
    type Answer = Blob;
    const NAME: &'static str = "proof";
    const ROLES: Roles = READERS;
}
