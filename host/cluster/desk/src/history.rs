//! Where finished tasks are archived, and what happens while the archive is unavailable.
//!
//! The archive is PostgreSQL, or else a SQLite file on each coordinator. The ledger holds the tasks
//! that ended in the last hour, at most `ledger_tasks`. While the archive takes none, they wait in
//! the ledger, and at `buffer_tasks` submissions are refused. No task is ever dropped to make room.
//!
//! An archive other than the one recorded in the ledger is treated as unavailable (see `known`).

mod claim;
mod known;

use std::sync::Arc;
use std::time::{Duration, Instant};

use aureole_api::{Problem, codes};
use aureole_coordinator::Coordinator;
use aureole_ledger::limits::AUDIT_WAITING_MAX;
use aureole_ledger::{Command, State, TaskId, Visibility};
use aureole_store::{Archive as _, ArchivedTask, Cache, Retention, SharedArchive, SqliteArchive};
use parking_lot::Mutex;

pub use self::known::{AcceptedRoots, ArchiveRoots, UnusableArchive, recognise, wait_for_copy};
use crate::{Desk, no_history};

/// How long a reader waits for this coordinator's copy of the archive. Missed batches arrive within
/// milliseconds; a whole history may take minutes, and callers should not hang for that.
pub(crate) const COPY_PATIENCE: Duration = Duration::from_secs(3);

/// How long a failed write counts. The leader tries again within 25 s; a former leader does not.
const FAILED_WRITE_COUNTS: Duration = Duration::from_secs(40);

/// This process's access to the history of finished tasks. Clones share it.
#[derive(Clone, Debug)]
pub struct History(Arc<Parts>);

#[derive(Debug)]
struct Parts {
    archive: SharedArchive,
    /// This coordinator's file: the archive itself, or the one that was used before PostgreSQL.
    file: Option<SqliteArchive>,
    retention: Retention,
    ledger_tasks: u64,
    buffer_tasks: u64,
    cache: Option<Cache>,
    /// When a write to the archive failed, unless all writes have worked since.
    failed_write: Mutex<Option<Instant>>,
}

// === impl History ===

impl History {
    /// Takes the configured archive and this coordinator's file, which may be the same. The numbers
    /// are `archive.ledger_tasks` and `archive.buffer_tasks`.
    pub fn new(
        archive: SharedArchive,
        file: Option<SqliteArchive>,
        retention: Retention,
        ledger_tasks: u64,
        buffer_tasks: u64,
        cache: Option<Cache>,
    ) -> Self {
        Self(Arc::new(Parts {
            archive,
            file,
            retention,
            ledger_tasks,
            buffer_tasks,
            cache,
            failed_write: Mutex::default(),
        }))
    }

    /// The configured archive.
    pub fn archive(&self) -> &SharedArchive {
        &self.0.archive
    }

    /// This coordinator's SQLite file, if it has one.
    pub fn file(&self) -> Option<&SqliteArchive> {
        self.0.file.as_ref()
    }

    /// Whether the archive is a database that all coordinators share.
    pub fn is_shared(&self) -> bool {
        self.archive().as_file().is_none()
    }

    /// Whether the archive is a file of which other coordinators have copies.
    pub fn has_copies(&self, coordinator: &Coordinator) -> bool {
        !self.is_shared() && coordinator.member_count() > 1
    }

    /// Looks up a task that is not in the ledger. `None` is definite: it is never based on a wrong
    /// or missing archive.
    ///
    /// # Errors
    /// [`UnusableArchive`] if the cluster's archive cannot be queried.
    pub async fn task(
        &self,
        coordinator: &Coordinator,
        id: TaskId,
    ) -> Result<Option<ArchivedTask>, UnusableArchive> {
        let archive = self.archive();
        // A copy that is behind may still have a task that was erased.
        let is_whole = wait_for_copy(coordinator, archive).await?;
        let found = archive.task(id).await?;
        if is_whole || found.is_some() {
            return Ok(found);
        }
        // Check after the read, to detect a database that was swapped meanwhile. This costs one
        // more row for each missing task. Caching the check would trust a swapped database for
        // a while.
        recognise(coordinator, archive).await?;
        Ok(None)
    }

    /// Records whether writes to the archive fail, for the health check.
    pub(crate) fn set_writes_fail(&self, fail: bool) {
        *self.0.failed_write.lock() = fail.then(Instant::now);
    }

    /// Whether this process's writes to the archive fail. A server with a full disk, or without its
    /// synchronous replica, still answers reads.
    pub(crate) fn writes_fail(&self) -> bool {
        let failed = *self.0.failed_write.lock();
        failed.is_some_and(|at| at.elapsed() < FAILED_WRITE_COUNTS)
    }

    /// How long history is kept.
    pub fn retention(&self) -> &Retention {
        &self.0.retention
    }

    /// The cache, whose lock keeps two members from sweeping at once.
    pub fn cache(&self) -> Option<&Cache> {
        self.0.cache.as_ref()
    }

    /// How many finished tasks normally stay in the ledger for a while.
    pub fn ledger_tasks(&self) -> u64 {
        self.0.ledger_tasks
    }

    /// The most finished tasks that the ledger may hold.
    pub fn buffer_tasks(&self) -> u64 {
        self.0.buffer_tasks
    }

    /// Refuses a submission while the buffer of tasks waiting for the archive is full.
    pub fn admit(&self, coordinator: &Coordinator) -> Result<(), Problem> {
        let finished = coordinator.read(State::finished_count);
        if finished < self.buffer_tasks() {
            return Ok(());
        }
        let detail = format!(
            "{finished} finished tasks wait for the archive, which is not accepting them; try again later"
        );
        Err(Problem::new(codes::node::ARCHIVE_BEHIND, detail))
    }

    /// Closes the archive.
    pub async fn close(&self) {
        self.archive().close().await;
        if let Some(file) = self.file() {
            file.close().await;
        }
    }
}

// === impl Desk ===

impl Desk {
    /// Returns the archive for a list, once it has all that the ledger has forgotten.
    pub(crate) async fn whole_archive(&self) -> Result<&SharedArchive, Problem> {
        let archive = self.history.archive();
        let waited = wait_for_copy(&self.coordinator, archive).await;
        waited.map(|_| archive).map_err(|why| no_history(&why))
    }
}

/// Refuses a tenant's audited change while many audit entries wait for the archive. Otherwise one
/// tenant's changes could push the entries of the others out of the ledger. An unsharing, the
/// deletion of a webhook and the acts of administrators always pass, and have the other half of the room.
pub(crate) fn admit_act(state: &State, command: &Command) -> Result<(), Problem> {
    let is_limited = match command {
        Command::SharePlugin(share) => share.visibility != Visibility::Private,
        Command::ConfigurePlugin(_)
        | Command::RetirePlugin(_)
        | Command::EraseTask(_)
        | Command::CreateWebhook(_)
        | Command::ChangeWebhook(_) => true,
        _ => false,
    };
    if !is_limited || state.unarchived_entries().count() < AUDIT_WAITING_MAX / 2 {
        return Ok(());
    }
    let detail = format!(
        "{} or more audit entries wait for the archive; try again later",
        AUDIT_WAITING_MAX / 2
    );
    Err(Problem::new(codes::node::ARCHIVE_BEHIND, detail))
}

#[cfg(test)]
mod tests {
    //! When a tenant's audited changes are refused.

    use aureole_ledger::commands::{ArchiveEntries, RecordAction, SharePlugin};
    use aureole_ledger::{AuditAction, Digest, TenantId};

    use super::*;

    #[test]
    fn a_tenant_cannot_push_waiting_audit_entries_out_of_the_ledger() {
        let share = |visibility| {
            Command::from(SharePlugin {
                component: Digest::of(b"component"),
                tenant: TenantId::default(),
                visibility,
                actor: "author".to_owned(),
                now: 0,
            })
        };
        let (mut state, mut at) = (State::new(), 0);
        while admit_act(&state, &share(Visibility::Public)).is_ok() {
            at += 1;
            assert!(at < AUDIT_WAITING_MAX as u64, "no change was refused");
            let (blobs, bytes, failed) = (0, 0, 0);
            let act = AuditAction::BlobsCollected {
                blobs,
                bytes,
                failed,
            };
            let actor = "operator".to_owned();
            let _ = state.apply(&RecordAction { act, actor, at }.into());
        }
        assert!(admit_act(&state, &share(Visibility::Private)).is_ok());
        let _ = state.apply(&ArchiveEntries { through: at }.into());
        assert!(admit_act(&state, &share(Visibility::Public)).is_ok());
    }
}
