//! Where finished tasks are archived, and what happens while the archive is unavailable.
//!
//! | group | archive | the ledger holds | when it is full |
//! |---|---|---|---|
//! | one coordinator | SQLite below the data directory, or PostgreSQL | tasks that ended in the last hour, at most `ledger_tasks` | submissions are refused until the archive answers |
//! | larger, with PostgreSQL | PostgreSQL, written by the leader | likewise | likewise |
//! | larger, without | none | the newest `buffer_tasks` | the oldest are forgotten |
//!
//! A single coordinator with a SQLite archive accepts no further member, because that member could
//! not read the file. An archive other than the one recorded in the ledger is treated as
//! unavailable (see `known`).

mod known;

use std::sync::Arc;

use aureole_api::{Problem, codes};
use aureole_coordinator::Coordinator;
use aureole_ledger::TaskId;
use aureole_store::{ArchivePlace, ArchivedTask, Cache, Retention, SharedArchive, open_archive};

pub(crate) use self::known::{AcceptedRoots, ArchiveRoots, UnusableArchive, missing, recognise};
use crate::config::Config;
use crate::node::StartError;

/// This process's access to the history of finished tasks. Clones share it.
#[derive(Clone, Debug)]
pub(crate) struct History(Arc<Parts>);

#[derive(Debug)]
struct Parts {
    archive: Option<SharedArchive>,
    /// Whether every member sees the same archive.
    shared: bool,
    retention: Retention,
    ledger_tasks: u64,
    buffer_tasks: u64,
    cache: Option<Cache>,
}

// === impl History ===

impl History {
    /// Opens the archive that the configuration names.
    pub(crate) async fn open(config: &Config, cache: Option<Cache>) -> Result<Self, StartError> {
        let place = config.archive_place()?;
        let archive = match &place {
            Some(place) => Some(open_archive(place).await?),
            None => {
                tracing::warn!(
                    kept = config.archive.buffer_tasks,
                    "archive.url is not set: the ledger keeps the newest finished tasks, older ones are \
                     forgotten"
                );
                None
            }
        };
        Ok(Self(Arc::new(Parts {
            archive,
            shared: matches!(place, Some(ArchivePlace::Postgres(_))),
            retention: config.archive.retention(),
            ledger_tasks: config.archive.ledger_tasks,
            buffer_tasks: config.archive.buffer_tasks,
            cache,
        })))
    }

    /// The archive, if this process has one.
    pub(crate) fn archive(&self) -> Option<&SharedArchive> {
        self.0.archive.as_ref()
    }

    /// Returns the archive, if a group of this size can use it.
    pub(crate) fn archive_of(&self, members: usize) -> Option<&SharedArchive> {
        self.archive().filter(|_| self.0.shared || members == 1)
    }

    /// Looks up a task that is not in the ledger. `None` is definite: it is never based on a wrong
    /// or missing archive.
    ///
    /// # Errors
    /// [`UnusableArchive`] if the cluster's archive cannot be queried.
    pub(crate) async fn task(
        &self,
        coordinator: &Coordinator,
        id: TaskId,
    ) -> Result<Option<ArchivedTask>, UnusableArchive> {
        let Some(archive) = self.archive() else {
            return missing(coordinator).map_or(Ok(None), Err);
        };
        let found = archive.task(id).await?;
        if found.is_none() {
            // Check after the read, to detect a database that was swapped meanwhile. This costs one
            // more row for each missing task. Caching the check would trust a swapped database for
            // a while.
            recognise(coordinator, archive).await?;
        }
        Ok(found)
    }

    /// How long history is kept.
    pub(crate) fn retention(&self) -> &Retention {
        &self.0.retention
    }

    /// The cache, whose lock keeps two members from sweeping at once.
    pub(crate) fn cache(&self) -> Option<&Cache> {
        self.0.cache.as_ref()
    }

    /// How many finished tasks normally stay in the ledger for a while.
    pub(crate) fn ledger_tasks(&self) -> u64 {
        self.0.ledger_tasks
    }

    /// The most finished tasks that the ledger may hold.
    pub(crate) fn buffer_tasks(&self) -> u64 {
        self.0.buffer_tasks
    }

    /// Whether finished tasks wait for an archive: this coordinator's, or one that the ledger
    /// records but this coordinator is not configured with. Without either, the oldest tasks are
    /// dropped.
    fn waits(&self, members: usize, known: bool) -> bool {
        known || self.archive_of(members).is_some()
    }

    /// Refuses a submission while the buffer of tasks waiting for the archive is full. A group that
    /// never had an archive drops the oldest tasks instead.
    pub(crate) fn admit(&self, finished: u64, members: usize, known: bool) -> Result<(), Problem> {
        if !self.waits(members, known) || finished < self.0.buffer_tasks {
            return Ok(());
        }
        let detail = format!(
            "{finished} finished tasks wait for the archive, which is not accepting them; try again later"
        );
        Err(Problem::new(codes::node::ARCHIVE_BEHIND, detail))
    }

    /// Whether the buffer of tasks waiting for the archive is at least 90% full.
    pub(crate) fn is_nearly_full(&self, finished: u64, members: usize, known: bool) -> bool {
        self.waits(members, known) && finished >= self.0.buffer_tasks - self.0.buffer_tasks / 10
    }

    pub(crate) async fn close(&self) {
        if let Some(archive) = self.archive() {
            archive.close().await;
        }
    }
}

#[cfg(test)]
mod tests {
    //! When submissions are refused, and which archive a group uses.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ledger::commands::MarkArchive;
    use aureole_ledger::{ArchiveId, ArchiveMark, Outcome};

    use super::*;
    use crate::enrol::tests::SingleCoordinator;

    async fn history(text: &str) -> History {
        let config: Config = toml::from_str(text).unwrap();
        History::open(&config.validate().unwrap(), None)
            .await
            .unwrap()
    }

    #[tokio::test]
    async fn a_full_buffer_refuses_by_name_and_is_told_before() {
        let folder = tempfile::tempdir().unwrap();
        let text = format!(
            "data_dir = {:?}\n[archive]\nledger_tasks = 10\nbuffer_tasks = 100\n",
            folder.path()
        );
        let history = history(&text).await;
        history.admit(99, 1, true).unwrap();
        let problem = history.admit(100, 1, true).unwrap_err();
        assert!(problem.is(codes::node::ARCHIVE_BEHIND), "{problem}");
        assert_eq!(problem.status(), 503);
        assert!(problem.retry_seconds().is_some());
        assert!(!history.is_nearly_full(89, 1, true) && history.is_nearly_full(90, 1, true));
        // Also before the ledger has recorded the archive.
        assert!(history.admit(100, 1, false).is_err());
        // A larger group cannot use one member's file, so it drops the oldest tasks.
        history.admit(100, 3, false).unwrap();
        assert!(!history.is_nearly_full(90, 3, false));
        assert!(history.archive_of(1).is_some());
        assert!(
            history.archive_of(3).is_none(),
            "a file of one is no archive of three"
        );
        history.close().await;
    }

    #[tokio::test]
    async fn a_group_without_an_archive_forgets_and_does_not_refuse() {
        let member =
            "[cluster]\nid = 1\nfounding = \"founders\"\nmembers = { 1 = \"10.0.0.1:7400\" }\n";
        let history = history(member).await;
        history.admit(u64::MAX, 3, false).unwrap();
        assert!(!history.is_nearly_full(u64::MAX, 3, false));
        // If the cluster has an archive that only this coordinator lacks, it refuses rather than
        // drops tasks.
        let problem = history.admit(u64::MAX, 3, true).unwrap_err();
        assert!(problem.is(codes::node::ARCHIVE_BEHIND), "{problem}");
        assert!(history.is_nearly_full(u64::MAX, 3, true));
        assert!(history.archive().is_none() && history.archive_of(3).is_none());
    }

    #[tokio::test]
    async fn only_the_archive_that_history_is_in_says_that_there_is_no_such_task() {
        let (alone, folder) = (SingleCoordinator::new().await, tempfile::tempdir().unwrap());
        let coordinator = &alone.coordinator;
        let own = history(&format!("data_dir = {:?}\n", folder.path())).await;
        let none = history(
            "[cluster]\nid = 1\nfounding = \"founders\"\nmembers = { 1 = \"10.0.0.1:7400\" }\n",
        )
        .await;
        let id = TaskId::from_bytes([7; 16]);
        // The ledger records no archive yet.
        assert_eq!(own.task(coordinator, id).await.unwrap(), None);
        assert_eq!(none.task(coordinator, id).await.unwrap(), None);
        let mark = ArchiveMark {
            archive: ArchiveId::from_bytes([1; 16]),
            through: 1,
        };
        let noted = coordinator.propose(MarkArchive { mark }).await;
        assert_eq!(noted.unwrap(), Outcome::ArchiveMarked { noted: true });
        let another = own.task(coordinator, id).await;
        assert!(
            matches!(another, Err(UnusableArchive::Another { .. })),
            "{another:?}"
        );
        let absent = none.task(coordinator, id).await;
        assert!(
            matches!(absent, Err(UnusableArchive::Missing { .. })),
            "{absent:?}"
        );
        own.close().await;
    }

    #[tokio::test]
    async fn a_database_is_every_members() {
        let away = "[archive]\nurl = \"postgres://u@127.0.0.1:1/d\"\n";
        let history = history(away).await;
        assert!(history.archive_of(3).is_some());
    }
}
