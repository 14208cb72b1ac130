//! Opens the history of finished tasks as the configuration describes it.

use std::sync::Arc;

use aureole_store::{ArchivePlace, Cache, SharedArchive, SqliteArchive, open_archive};

use crate::node::StartError;
use aureole_config::Config;
use aureole_desk::history::History;

/// Opens the archive that the configuration names. Beside PostgreSQL it opens an earlier file too,
/// whose history may not have moved yet.
pub(crate) async fn open_history(
    config: &Config,
    cache: Option<Cache>,
) -> Result<History, StartError> {
    let archive: SharedArchive = match config.archive_place()? {
        // Other coordinators can reach this one, so they may have the history.
        ArchivePlace::File(path) if config.cluster.listens()?.is_some() => {
            Arc::new(SqliteArchive::open_or_set_aside(&path).await?)
        }
        place => open_archive(&place).await?,
    };
    let path = config.archive_file();
    let file = match archive.as_file() {
        None if path.exists() => Some(SqliteArchive::open(&path).await?),
        file => file.cloned(),
    };
    let settings = &config.archive;
    Ok(History::new(
        archive,
        file,
        settings.retention(),
        settings.ledger_tasks,
        settings.buffer_tasks,
        cache,
    ))
}

#[cfg(test)]
mod tests {
    //! Which archive may say that a task does not exist.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ledger::commands::MarkArchive;
    use aureole_ledger::{ArchiveId, ArchiveMark, Outcome, TaskId};

    use super::*;
    use crate::single::SingleCoordinator;
    use aureole_desk::history::UnusableArchive;

    #[tokio::test]
    async fn only_the_archive_that_history_is_in_says_that_there_is_no_such_task() {
        let (alone, folder) = (SingleCoordinator::new().await, tempfile::tempdir().unwrap());
        let coordinator = &alone.coordinator;
        let config: Config = toml::from_str(&format!("data_dir = {:?}\n", folder.path())).unwrap();
        let own = open_history(&config, None).await.unwrap();
        let id = TaskId::from_bytes([7; 16]);
        // The ledger records no archive yet.
        assert_eq!(own.task(coordinator, id).await.unwrap(), None);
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
        own.close().await;
    }
}
