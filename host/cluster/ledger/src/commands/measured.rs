//! Ends of an attempt whose worker reported its processor time. The time is part of the command that
//! ends the attempt, so a change of leader can neither lose nor repeat it.

use serde::{Deserialize, Serialize};

use super::{CompleteTask, FailAttempt, Step};
use crate::{State, TaskRecord};

/// Ends a task as [`CompleteTask`] does, and bills the attempt's processor time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompleteMeasured {
    /// The result.
    pub complete: CompleteTask,
    /// The attempt's processor time.
    pub processor_ms: u64,
}

/// Ends an attempt as [`FailAttempt`] does, and bills its processor time if the task fails with it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailMeasured {
    /// The failure.
    pub fail: FailAttempt,
    /// The attempt's processor time.
    pub processor_ms: u64,
}

// === impl CompleteMeasured ===

impl CompleteMeasured {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let task = &self.complete.task;
        let is_repeated = state.task(task).is_some_and(TaskRecord::is_finished);
        let outcome = self.complete.end(state, Some(self.processor_ms))?;
        if !is_repeated {
            state.bill_time(task, self.processor_ms);
        }
        Ok(outcome)
    }
}

// === impl FailMeasured ===

impl FailMeasured {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let outcome = self.fail.end(state, self.processor_ms)?;
        state.bill_time(&self.fail.task, self.processor_ms);
        Ok(outcome)
    }
}
