//! Opens the history of finished tasks as the configuration describes it.

use aureole_store::Cache;

use crate::config::Config;
use crate::history::History;
use crate::node::StartError;

/// Opens the archive that the configuration names.
pub(crate) async fn open_history(
    config: &Config,
    cache: Option<Cache>,
) -> Result<History, StartError> {
    let archive = &config.archive;
    let opened = History::open(
        config.archive_place()?,
        archive.retention(),
        archive.ledger_tasks,
        archive.buffer_tasks,
        cache,
    );
    Ok(opened.await?)
}

#[cfg(test)]
mod tests {
    //! When submissions are refused, and which archive a group uses.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_api::codes;
    use aureole_ledger::commands::MarkArchive;
    use aureole_ledger::{ArchiveId, ArchiveMark, Outcome, TaskId};

    use super::*;
    use crate::enrol::tests::SingleCoordinator;
    use crate::history::UnusableArchive;

    async fn history(text: &str) -> History {
        let config: Config = toml::from_str(text).unwrap();
        open_history(&config.validate().unwrap(), None)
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
    async fn a_postgres_archive_serves_a_cluster_of_several_members() {
        let away = "[archive]\nurl = \"postgres://u@127.0.0.1:1/d\"\n";
        let history = history(away).await;
        assert!(history.archive_of(3).is_some());
    }
}
