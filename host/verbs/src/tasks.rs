//! Tasks.

use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

use aureole_api::rest::{Explanation, PluginRef, Stage, Task, TaskPage, TaskState};
use aureole_ledger::{CircuitId, Millis, Priority, TaskId, TenantId};
use serde::{Deserialize, Serialize, Serializer};
use serde_json::Value;

use crate::{
    Blob, Condition, Roles, Verb,
    caller::{READERS, USERS},
    wire::millis,
};

/// Accepts a task: answers as soon as it is durable, whatever the plugin will say of the input. A submission that
/// can be refused without running the plugin (schema, size, unknown plugin) is a problem and leaves no task.
///
/// Its `Debug` form leaves the input out: inputs are private.
#[derive(Clone, PartialEq, Deserialize)]
#[serde(try_from = "Sent")]
pub struct SubmitTask {
    /// The id that the task will have, unless its key has one already. The gateway draws it, so that every try
    /// submits the same task.
    pub task: TaskId,
    /// What is to be proved.
    pub target: Target,
    /// The input, as large as the gateway takes a body.
    pub input: Value,
    /// How urgent.
    pub priority: Priority,
    /// When it fails if it is not done, in milliseconds since the epoch. One that has passed is
    /// `task.deadline_past`.
    pub deadline: Option<Millis>,
    /// The caller's key: the same key with the same request gives the same task, with another
    /// request `request.idempotency_conflict`. 1 to 128 visible ASCII characters.
    pub idempotency_key: Option<String>,
}

/// What a task proves.
#[derive(Clone, Debug, PartialEq)]
pub enum Target {
    /// A registered circuit.
    Circuit(CircuitId),
    /// A plugin's circuit, registered on the way where it is new.
    Plugin {
        /// The plugin.
        plugin: PluginRef,
        /// Its parameters; the plugin's defaults when absent.
        params: Option<Value>,
    },
}

/// One task; while it is not final, waits for its end.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetTask {
    /// Which.
    pub task: TaskId,
    /// How long to wait at most.
    #[serde(rename = "wait_ms", with = "millis")]
    pub wait: Duration,
}

/// One task; while it is not final and stands where it was seen, waits for that to change.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct WatchTask {
    /// Which.
    pub task: TaskId,
    /// Where it was seen.
    pub seen: Seen,
    /// How long to wait at most.
    #[serde(rename = "wait_ms", with = "millis")]
    pub wait: Duration,
}

/// Where a task was seen to stand.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seen {
    /// Its state.
    pub state: TaskState,
    /// What is done to it, while it runs.
    pub stage: Option<Stage>,
    /// Its newest attempt; 0 before the first.
    pub attempt: u32,
}

/// A page of tasks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListTasks {
    /// In this state only.
    pub state: Option<TaskState>,
    /// Of this plugin only.
    pub plugin: Option<PluginRef>,
    /// Of this circuit only.
    pub circuit: Option<CircuitId>,
    /// Those that failed with this code only.
    pub code: Option<String>,
    /// Of this tenant only. Of another tenant's tasks only an administrator is shown any.
    pub tenant: Option<TenantId>,
    /// Submitted at this instant or later, in milliseconds since the epoch.
    pub since: Option<Millis>,
    /// Submitted before this instant.
    pub until: Option<Millis>,
    /// Which come first.
    #[serde(default)]
    pub sort: Sort,
    /// The cursor of an earlier page: at most 128 of `A-Z a-z 0-9 . _ -`. The desk answers `request.cursor` to one
    /// that it did not make.
    pub before: Option<String>,
    /// How many at most, 1 to 200.
    pub limit: u32,
}

/// Which tasks a list begins with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Sort {
    /// Those that were submitted last.
    #[default]
    Newest,
    /// Those that were submitted first.
    Oldest,
    /// Those that ended last; unfinished tasks are not listed. Goes with no condition but the tenant.
    Ended,
}

/// Cancels a task. A task that was cancelled before answers the same again; one that ended
/// otherwise is a problem (`task.finished`).
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CancelTask {
    /// Which.
    pub task: TaskId,
    /// The state that the change is meant for.
    #[serde(default, skip_serializing_if = "Condition::is_any")]
    pub only_if: Condition,
}

/// Why a task waits, and for how long it should.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ExplainTask {
    /// Which.
    pub task: TaskId,
}

/// A done task's proof.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetProof {
    /// Whose.
    pub task: TaskId,
}

/// A submission as it travels.
#[derive(Serialize, Deserialize)]
struct Sent<'a> {
    task: TaskId,
    circuit: Option<CircuitId>,
    plugin: Option<Cow<'a, PluginRef>>,
    params: Option<Cow<'a, Value>>,
    input: Cow<'a, Value>,
    priority: Priority,
    deadline: Option<Millis>,
    idempotency_key: Option<Cow<'a, str>>,
    /// Always 0. A leader of an earlier build waits so long for the verdict on the input.
    verdict_ms: u64,
}

// === impl SubmitTask ===

impl Verb for SubmitTask {
    type Answer = Task;
    const NAME: &'static str = "submit";
    const ROLES: Roles = USERS;
}

impl Serialize for SubmitTask {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (circuit, plugin, params) = match &self.target {
            Target::Circuit(circuit) => (Some(*circuit), None, None),
            Target::Plugin { plugin, params } => (None, Some(plugin), params.as_ref()),
        };
        let sent = Sent {
            task: self.task,
            circuit,
            plugin: plugin.map(Cow::Borrowed),
            params: params.map(Cow::Borrowed),
            input: Cow::Borrowed(&self.input),
            priority: self.priority,
            deadline: self.deadline,
            idempotency_key: self.idempotency_key.as_deref().map(Cow::Borrowed),
            verdict_ms: 0,
        };
        sent.serialize(serializer)
    }
}

impl TryFrom<Sent<'_>> for SubmitTask {
    type Error = &'static str;

    fn try_from(sent: Sent<'_>) -> Result<Self, &'static str> {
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
            input: sent.input.into_owned(),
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
    /// Where a task stands.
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
    /// The task as it is now, without a wait.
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
