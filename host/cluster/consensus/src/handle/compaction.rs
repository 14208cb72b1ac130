//! Takes snapshots and purges the Raft log on request, so that erased tasks leave both files.

use super::Consensus;
use crate::ProposeError;
use crate::limits::START_PATIENCE;
use openraft::rt::WatchReceiver as _;

impl Consensus {
    /// Writes a snapshot of everything applied so far, and waits for it.
    ///
    /// # Errors
    /// [`ProposeError::Stopped`] when the member stopped, or its disk stays full for half a minute.
    pub async fn compact(&self) -> Result<(), ProposeError> {
        let stopped = |reason: String| ProposeError::Stopped { reason };
        let raft = &self.group.raft;
        let (applied, mut seen) = {
            let metrics = raft.metrics();
            let metrics = metrics.borrow_watched();
            (metrics.last_applied, metrics.snapshot)
        };
        // A snapshot in progress may be of an earlier state, and blocks a new one. So repeat.
        loop {
            raft.trigger()
                .snapshot()
                .await
                .map_err(|error| stopped(error.to_string()))?;
            let metrics = raft
                .wait(Some(START_PATIENCE))
                .metrics(
                    |metrics| metrics.snapshot >= applied || metrics.snapshot > seen,
                    "a snapshot of what was applied",
                )
                .await
                .map_err(|error| stopped(error.to_string()))?;
            if metrics.snapshot >= applied {
                return Ok(());
            }
            seen = metrics.snapshot;
        }
    }

    /// Removes from this member's snapshot and Raft log the erased tasks that the ledger has forgotten. Otherwise both
    /// files change only after thousands of commands, which takes a quiet node months.
    ///
    /// # Errors
    /// Why Raft did not finish in time. Another call tries again.
    pub async fn purge_erased(&self) -> Result<(), String> {
        let group = &self.group;
        let applied = group.facts.last_index();
        let Some(erasure) = applied.and_then(|applied| group.log.last_erasure(applied)) else {
            return Ok(());
        };
        // The metrics, by which `compact` goes, may lag a moment behind the ledger.
        let waiter = group.raft.wait(Some(START_PATIENCE));
        let seen = waiter.applied_index_at_least(Some(erasure), "the erasure");
        let metrics = seen.await.map_err(|error| error.to_string())?;
        if metrics.snapshot.is_none_or(|last| last.index < erasure) {
            self.compact().await.map_err(|error| error.to_string())?;
        }
        let purge = group.raft.trigger().purge_log(erasure).await;
        purge.map_err(|error| error.to_string())?;
        let purged = waiter.metrics(
            |metrics| metrics.purged.is_some_and(|last| last.index >= erasure),
            "the purge of the log",
        );
        purged.await.map(drop).map_err(|error| error.to_string())
    }
}
