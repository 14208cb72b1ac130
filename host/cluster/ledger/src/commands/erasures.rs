//! Erases finished tasks.
//!
//! The ledger remembers an erasure until the archive has the task in its erased form. Meanwhile
//! readers hide what the task's record or an older row of the archive still names.

use std::collections::BTreeMap;

use minicbor::{Decode, Encode};

use super::tenants::check_actor;
use super::{ForgetTasks, Step};
use crate::limits::ERASURES_MAX;
use crate::{AuditAction, Millis, Outcome, Refusal, State, TaskId, TaskKind, TenantId};

/// Erases a finished proving task, which may be in the archive only. Its labels and its events go
/// at once.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct EraseTask {
    /// The task.
    #[n(0)]
    pub task: TaskId,
    /// The tenant that owns it.
    #[n(1)]
    pub tenant: TenantId,
    /// When the command was proposed.
    #[n(2)]
    pub now: Millis,
    /// The caller to record in the audit log. The ledger writes no entry without one, as below level 15.
    #[n(3)]
    pub actor: Option<String>,
}

/// Drops erasures that the archive has, and their tasks as [`ForgetTasks`] does; at most
/// `FORGET_MAX`.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct ForgetErased {
    /// The tasks. One that is not erased is skipped.
    #[n(0)]
    pub tasks: Vec<TaskId>,
    /// When the command was proposed.
    #[n(1)]
    pub now: Millis,
}

// === impl EraseTask ===

impl EraseTask {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        self.actor.as_deref().map_or(Ok(()), check_actor)?;
        if let Some(task) = state.task(&self.task) {
            if task.tenant != self.tenant {
                return Err(Refusal::UnknownTask(self.task));
            }
            if !task.is_finished() || !matches!(task.kind, TaskKind::Prove { .. }) {
                return Err(Refusal::NotErasable(self.task));
            }
        }
        if state.erasures().contains_key(&self.task) {
            return Ok(Outcome::TaskErased);
        }
        if state.erasures().len() as u64 >= ERASURES_MAX {
            return Err(Refusal::ErasuresWait { max: ERASURES_MAX });
        }
        state.facts_mut().tasks.erasures.insert(self.task, self.now);
        state.remove_personal_data(&self.task);
        state.remove_deliveries(&self.tenant, self.task);
        let action = AuditAction::TaskErased { task: self.task };
        state.record(self.actor.as_deref(), &self.tenant, action, self.now);
        Ok(Outcome::TaskErased)
    }
}

// === impl ForgetErased ===

impl ForgetErased {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let erasures = &mut state.facts_mut().tasks.erasures;
        let mut tasks = self.tasks.clone();
        tasks.retain(|task| erasures.remove(task).is_some());
        let now = self.now;
        ForgetTasks { tasks, now }.apply(state)
    }
}

// === impl State ===

impl State {
    /// Returns the erased tasks that the archive may still have whole, and when each was erased.
    pub const fn erasures(&self) -> &BTreeMap<TaskId, Millis> {
        &self.facts().tasks.erasures
    }
}
