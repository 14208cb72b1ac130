//! Takes the ledger's erasures to the archive.
//!
//! An erased task is stored like any other batch, so each copy of the archive fetches it, also one
//! that was down meanwhile. Only then does the ledger drop the erasure, and the task if it has it.

use std::error::Error;

use aureole_ledger::commands::ForgetErased;

use super::batches::{BATCH_MAX, BatchOutcome, Round, row};

/// Moves a batch of erased tasks to the archive.
pub(super) async fn move_erased(round: &Round<'_>) -> BatchOutcome {
    let (desk, coordinator) = (round.desk, &round.desk.coordinator);
    let batch = coordinator.read(|state| {
        let erased = state
            .erasures()
            .keys()
            .filter(|id| !round.refused.has(id))
            .take(BATCH_MAX);
        Vec::from_iter(erased.map(|id| (*id, state.entry(id))))
    });
    if batch.is_empty() {
        return BatchOutcome::Nothing;
    }
    let (mut tasks, mut rows) = (Vec::new(), Vec::new());
    for (id, entry) in batch {
        let found = match entry {
            Some(entry) => row(desk, &entry).await.map(Some),
            None => desk.archived_task(id).await.ok(),
        };
        // The cause is in the log. The erasure stays in force in the ledger, for the next round.
        let Some(found) = found else { continue };
        // A task without a row has expired meanwhile.
        rows.extend(found);
        tasks.push(id);
    }
    if tasks.is_empty() {
        return BatchOutcome::Nothing;
    }
    match round.store(&[], &rows).await {
        BatchOutcome::More => {}
        stopped @ (BatchOutcome::Nothing | BatchOutcome::Failed) => return stopped,
    }
    let (is_full, now) = (tasks.len() == BATCH_MAX, coordinator.now());
    tasks.retain(|id| !round.refused.has(id));
    match coordinator.propose(ForgetErased { tasks, now }).await {
        Ok(_) if is_full => BatchOutcome::More,
        Ok(_) => BatchOutcome::Nothing,
        Err(error) => {
            let error: &dyn Error = &error;
            tracing::warn!(
                error,
                "cannot remove erased tasks from the ledger: they stay for now"
            );
            BatchOutcome::Nothing
        }
    }
}
