//! Long polling for changes of a task.

use aureole_api::{Problem, rest};
use aureole_coordinator::TaskView;
use aureole_ledger::TaskPhase;
use aureole_verbs::{Caller, Seen, WatchTask};

use super::{
    Desk, Handle,
    view::{stage_name, task_state},
};

// === impl Desk ===

impl Handle<WatchTask> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        WatchTask {
            task: id,
            seen,
            wait,
        }: WatchTask,
    ) -> Result<rest::Task, Problem> {
        if !wait.is_zero() && self.owns(caller, &id) {
            let has_changed = |view: &TaskView| view.task.is_finished() || progress(view) != seen;
            self.coordinator.wait_task(id, has_changed, wait).await;
        }
        self.task_anywhere(caller, id).await
    }
}

/// Returns a task's state, stage and attempt. It must match what [`Seen::of`] reads from the task's
/// document.
fn progress(view: &TaskView) -> Seen {
    let phase = view.task.phase();
    Seen {
        state: task_state(phase),
        stage: view
            .stage
            .filter(|_| phase == TaskPhase::Running)
            .map(stage_name),
        attempt: view
            .task
            .attempts
            .last()
            .map_or(0, |attempt| attempt.attempt),
    }
}
