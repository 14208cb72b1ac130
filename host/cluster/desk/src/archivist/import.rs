//! Moves the history from the coordinators' SQLite files into an empty PostgreSQL database.

use aureole_coordinator::Coordinator;
use aureole_ledger::commands::RecordAction;
use aureole_ledger::{ArchiveMark, AuditAction, State};
use aureole_store::{Archive as _, CopyPosition, SqliteArchive};

use crate::history::{History, UnusableArchive};

/// The actor of the move in the audit trail.
const ACTOR: &str = "cluster";

/// Copies the file into the configured database and makes that the cluster's archive, on the
/// leader. Returns whether it did. It does only if the file has the whole history and the database
/// has never held one. An interrupted move starts again.
pub(super) async fn import(
    history: &History,
    file: &SqliteArchive,
    coordinator: &Coordinator,
) -> Result<bool, UnusableArchive> {
    let term = || coordinator.own_entry().map(|(term, _)| term);
    let (began, database) = (term(), history.archive());
    let Some(known) = coordinator.read(State::archive) else {
        return Ok(false);
    };
    if began.is_none() || !history.is_shared() || !file.mark().await?.includes(known) {
        return Ok(false);
    }
    let mark @ ArchiveMark { through: 0, .. } = database.mark().await? else {
        return Ok(false);
    };
    history.claim(coordinator).await?;
    tracing::info!("copying the history from archive.sqlite into the database in archive.url");
    let mut next = Some(CopyPosition::default());
    while let Some(at) = next {
        let page = file.read_page(at).await?;
        let tasks = Vec::from_iter(page.tasks.into_iter().map(|(_, task)| task));
        database.put_acts(&page.acts).await?;
        database.put_tasks(&tasks).await?;
        next = page.next;
    }
    let accepted = RecordAction {
        act: AuditAction::ArchiveAccepted { mark: Some(mark) },
        actor: ACTOR.to_owned(),
        at: coordinator.now(),
    };
    // Another leader may have added to the files meanwhile.
    Ok(term() == began && coordinator.propose(accepted).await.is_ok())
}
