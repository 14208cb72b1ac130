//! Erases a finished task's proof, public inputs and labels.
//!
//! The ledger's command takes effect for all readers at once. The leader's archiver then stores the
//! erased form, and garbage collection removes the blobs that no other task refers to.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::commands;
use aureole_ledger::{Millis, Refusal, Role, Submitter, TaskId, TaskKind, TenantId};
use aureole_store::ArchivedTask;
use aureole_verbs::{Caller, EraseTask};

use super::tasks::{unarchived, unknown};
use super::{Desk, Handle, no_history, refused, storage};

/// Replaces an error's detail, which may quote a value of the input.
const DETAIL: &str = "the detail was erased with the task";

/// The member of an archived document that has the task's [`Submitter`] in hexadecimal. The API never shows it.
pub(crate) const SUBMITTER: &str = "submitter";

/// What decides whether a task may be erased.
#[derive(Debug)]
pub struct Erasable {
    /// The tenant that owns it.
    pub tenant: TenantId,
    /// Whether it is erased already.
    pub is_erased: bool,
    is_proof: bool,
    submitter: Option<String>,
}

// === impl Desk ===

impl Handle<EraseTask> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        EraseTask { task }: EraseTask,
    ) -> Result<rest::Task, Problem> {
        let found = self.erasable(task).await?;
        let found = found.filter(|found| caller.sees(&found.tenant));
        let found = found.ok_or_else(|| unknown(task))?;
        if !found.is_proof {
            return Err(refused(&Refusal::NotErasable(task)));
        }
        if !found.is_erased {
            let is_own = found.submitter == Some(hex::encode(self.submitter(caller)));
            if !is_own && !matches!(caller.role, Role::Admin | Role::Author) {
                let detail = format!(
                    "task {task} was not made with your credential; erase it with that one, or with the role author"
                );
                return Err(Problem::new(codes::access::FORBIDDEN, detail));
            }
            let (tenant, now) = (found.tenant, self.coordinator.now());
            let erase = commands::EraseTask {
                task,
                tenant,
                now,
                actor: Some(caller.actor()),
            };
            let _erased = self.propose(erase).await?;
            tracing::info!(%task, by = %caller.credential, "a task was erased");
        }
        self.task_anywhere(caller, task).await
    }
}

impl Desk {
    /// Returns what a task remembers of the credential that makes it.
    pub(crate) fn submitter(&self, caller: &Caller) -> Submitter {
        let credential = caller.credential.to_string();
        let parts = [caller.tenant.as_str().as_bytes(), credential.as_bytes()];
        let digest = self.secret.digest("submitter", &parts);
        digest.as_bytes().first_chunk().copied().unwrap_or_default()
    }

    /// Looks a task up in the ledger, and then in the archive.
    ///
    /// # Errors
    /// The archive cannot be read, or the task's row is damaged.
    pub async fn erasable(&self, task: TaskId) -> Result<Option<Erasable>, Problem> {
        if let Some(entry) = self.coordinator.read(|state| state.entry(&task)) {
            return Ok(Some(Erasable {
                is_erased: entry.erased_at.is_some(),
                is_proof: matches!(entry.record.kind, TaskKind::Prove { .. }),
                submitter: entry.record.submitter.map(hex::encode),
                tenant: entry.record.tenant,
            }));
        }
        let Some(row) = self.archived_task(task).await? else {
            return Ok(None);
        };
        let view = unarchived(&row)?;
        Ok(TenantId::new(&*row.tenant).ok().map(|tenant| Erasable {
            tenant,
            is_erased: view.erased_at.is_some(),
            is_proof: view.kind == rest::TaskKind::Prove,
            submitter: row.document[SUBMITTER].as_str().map(str::to_owned),
        }))
    }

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
    task.public_signals = None;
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
