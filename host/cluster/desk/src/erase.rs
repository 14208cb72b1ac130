//! Erases a finished task's proof, public inputs and labels.
//!
//! The ledger's command takes effect for all readers at once. The leader's archiver then stores the
//! erased form, and garbage collection removes the blobs that no other task refers to.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::{Millis, Refusal, TaskId, TenantId, commands};
use aureole_store::ArchivedTask;
use aureole_verbs::{Caller, EraseTask};

use super::tasks::{unarchived, unknown};
use super::{Desk, Handle, no_history, refused, storage};

/// Replaces an error's detail, which may quote a value of the input.
const DETAIL: &str = "the detail was erased with the task";

// === impl Desk ===

impl Handle<EraseTask> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        EraseTask { task }: EraseTask,
    ) -> Result<rest::Task, Problem> {
        let owner = self
            .coordinator
            .read(|state| Some(state.task(&task)?.tenant.clone()));
        let (owner, archived) = match owner {
            Some(owner) => (Some(owner), None),
            None => {
                let row = self.archived_task(task).await?;
                let row = row.ok_or_else(|| unknown(task))?;
                (TenantId::new(&*row.tenant).ok(), Some(row))
            }
        };
        let tenant = owner.filter(|owner| caller.sees(owner));
        let tenant = tenant.ok_or_else(|| unknown(task))?;
        // The ledger judges the tasks that it still has.
        if let Some(archived) = archived.as_ref().map(unarchived).transpose()? {
            if archived.kind != rest::TaskKind::Prove {
                return Err(refused(&Refusal::NotErasable(task)));
            }
            if archived.erased_at.is_some() {
                return Ok(archived);
            }
        }
        let now = self.coordinator.now();
        let _ = self
            .propose(commands::EraseTask { task, tenant, now })
            .await?;
        tracing::info!(%task, by = %caller.credential, "a task was erased");
        self.task_anywhere(caller, task).await
    }
}

impl Desk {
    /// Returns a task from the archive, in its erased form if that is still on its way there.
    ///
    /// # Errors
    /// The archive cannot be read, or an erased task's row is damaged.
    pub(crate) async fn archived_task(&self, id: TaskId) -> Result<Option<ArchivedTask>, Problem> {
        // Before the archive: the ledger drops an erasure once the archive has it.
        let erased_at = self
            .coordinator
            .read(|state| state.erasures().get(&id).copied());
        let row = self.history.task(&self.coordinator, id).await;
        let mut row = row.map_err(|error| no_history(&error))?;
        if let (Some(row), Some(at)) = (&mut row, erased_at) {
            let mut task = unarchived(row)?;
            erase(&mut task, at);
            let document = serde_json::to_value(task);
            row.document = document.map_err(|error| storage(&error, "a task cannot be erased"))?;
        }
        Ok(row)
    }
}

/// Removes from a task's document all that came from its submitter's data.
pub(super) fn erase(task: &mut rest::Task, at: Millis) {
    task.erased_at
        .get_or_insert(rest::Timestamp::from_millis(at));
    task.labels.clear();
    task.public_inputs = None;
    task.together.clear();
    task.proof = None;
    // With its salt, anybody could test guesses of the public inputs against the log of proofs.
    task.receipt = None;
    let bare = |problem: &Problem| Problem::named(problem.code(), DETAIL);
    for attempt in &mut task.attempts {
        attempt.problem = attempt.problem.as_ref().map(bare);
    }
    task.error = task
        .error
        .as_ref()
        .map(|error| bare(error).of_task(&task.id));
}

/// Refuses to use the result of an erased task.
pub(super) fn refuse_erased(task: rest::Task) -> Result<rest::Task, Problem> {
    let Some(at) = task.erased_at else {
        return Ok(task);
    };
    let detail = format!("task {} was erased at {at}", task.id);
    Err(Problem::new(codes::task::ERASED, detail).of_task(task.id))
}
