//! Retention: removes expired tasks from the archive, in small batches. The depots' next garbage
//! collection removes the proofs that only those tasks referred to.
//!
//! Removal is final, and one clock may be wrong: a leader whose clock is ahead moves the cluster's
//! time forward too. So a task expires only if the database's clock agrees.

use std::error::Error;
use std::time::{Duration, Instant};

use aureole_ledger::Millis;
use aureole_store::{Retention, SharedArchive};

use crate::history::History;

/// Rows removed by one statement. It takes milliseconds, so it does not block other queries.
const PORTION: u32 = 1_000;

/// Most statements in one sweep: a million rows. The next sweep removes the rest.
const PORTIONS_MAX: u32 = 1_000;

/// Bounds of the sweep interval. The interval is a tenth of the shortest retention time, so that no
/// task stays much longer than configured.
const EVERY_MIN: Duration = Duration::from_secs(5);
const EVERY_MAX: Duration = Duration::from_secs(3600);

/// The longest interval for a file. The leader may delete an expired task's proof from an object
/// store, and a copy that still had the task would report that proof as lost.
const EVERY_FILE_MAX: Duration = Duration::from_secs(30);

/// How long the lock of a sweep keeps other members from starting one.
const HOLD: Duration = Duration::from_secs(600);

/// Removes expired tasks periodically.
#[derive(Debug)]
pub(super) struct Sweeper {
    history: History,
    every: Option<Duration>,
    swept: Option<Instant>,
}

// === impl Sweeper ===

impl Sweeper {
    pub(super) fn new(history: History) -> Self {
        let longest = match history.is_shared() {
            true => EVERY_MAX,
            false => EVERY_FILE_MAX,
        };
        Self {
            every: every(history.retention()).map(|every| every.min(longest)),
            history,
            swept: None,
        }
    }

    /// The time between two sweeps, or the longest such time if there is no retention policy.
    pub(super) fn interval(&self) -> Duration {
        self.every.unwrap_or(EVERY_MAX)
    }

    /// Whether there is a retention policy, and its interval has passed.
    pub(super) fn is_due(&self) -> bool {
        let has_passed = |every| self.swept.is_none_or(|swept| swept.elapsed() >= every);
        self.every.is_some_and(has_passed)
    }

    /// Removes expired tasks, if a sweep is due and no other member is running one.
    pub(super) async fn sweep(&mut self, archive: &SharedArchive, now: Millis) {
        if !self.is_due() {
            return;
        }
        self.swept = Some(Instant::now());
        // Concurrent sweeps are harmless, so sweep without the lock if the cache is unavailable.
        let lock = match self.history.cache().filter(|_| self.history.is_shared()) {
            Some(cache) => match cache.lock("retention sweep", HOLD).await {
                Ok(None) => return,
                Ok(lock) => lock,
                Err(_) => None,
            },
            None => None,
        };
        let removed = match archive.now_ms().await {
            Ok(theirs) => remove(archive, self.history.retention(), now.min(theirs)).await,
            Err(error) => {
                let error: &dyn Error = &error;
                tracing::warn!(
                    error,
                    "expired tasks were not removed: cannot read the archive's clock"
                );
                0
            }
        };
        if removed > 0 {
            tracing::info!(tasks = removed, "removed expired tasks from the archive");
        }
        if let Some(lock) = lock
            && let Err(error) = lock.release().await
        {
            let error: &dyn Error = &error;
            tracing::debug!(error, "cannot release the sweep's lock; it will expire");
        }
    }
}

async fn remove(archive: &SharedArchive, retention: &Retention, now: Millis) -> u64 {
    let mut removed = 0;
    for expiry in retention.expiries(now) {
        for _ in 0..PORTIONS_MAX {
            match archive.expire(&expiry, PORTION).await {
                Ok(rows) => {
                    removed += rows;
                    if rows < u64::from(PORTION) {
                        break;
                    }
                }
                Err(error) => {
                    let error: &dyn Error = &error;
                    tracing::warn!(
                        error,
                        "cannot remove expired tasks; the next sweep tries again"
                    );
                    return removed;
                }
            }
        }
    }
    removed
}

fn every(retention: &Retention) -> Option<Duration> {
    let named = retention.states.values().chain(retention.tenants.values());
    let shortest = named.chain(retention.keep.iter()).min()?;
    Some((*shortest / 10).clamp(EVERY_MIN, EVERY_MAX))
}

#[cfg(test)]
mod tests {
    //! The sweep interval, and which clock decides expiry.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_store::{ArchivePlace, ArchivedTask, TaskId, open_archive};

    use super::*;

    #[tokio::test]
    async fn a_clusters_time_that_is_ahead_of_the_databases_removes_nothing() {
        const DAY_MS: Millis = 86_400_000;
        let folder = tempfile::tempdir().unwrap();
        let place = ArchivePlace::File(folder.path().join("archive.sqlite"));
        let archive = open_archive(&place).await.unwrap();
        let retention = Retention {
            keep: Some(Duration::from_millis(30 * DAY_MS)),
            ..Retention::default()
        };
        let file = archive.as_file().cloned();
        let history = History::new(archive.clone(), file, retention, 10, 100, None);
        let now = archive.now_ms().await.unwrap();
        let ended = |number: u8, days: u64| ArchivedTask {
            id: TaskId::from_bytes([number; 16]),
            tenant: "default".to_owned(),
            kind: "prove".to_owned(),
            plugin: String::new(),
            circuit: None,
            state: "done".to_owned(),
            code: None,
            submitted_at_ms: now - days * DAY_MS,
            finished_at_ms: now - days * DAY_MS,
            document: serde_json::Value::Null,
        };
        let (young, old) = (ended(1, 29), ended(2, 31));
        archive
            .put_tasks(&[young.clone(), old.clone()])
            .await
            .unwrap();
        let mut sweeper = Sweeper::new(history.clone());
        sweeper.sweep(&archive, now + 365 * DAY_MS).await;
        assert_eq!(archive.task(young.id).await.unwrap(), Some(young));
        assert_eq!(archive.task(old.id).await.unwrap(), None);
        history.close().await;
    }

    #[test]
    fn the_shortest_retention_sets_the_sweep_interval() {
        let keep = |seconds| Retention {
            keep: Some(Duration::from_secs(seconds)),
            tenants: [("acme".to_owned(), Duration::from_secs(90 * 86_400))].into(),
            ..Retention::default()
        };
        assert_eq!(every(&Retention::default()), None);
        assert_eq!(every(&keep(1)), Some(EVERY_MIN));
        assert_eq!(every(&keep(600)), Some(Duration::from_secs(60)));
        assert_eq!(every(&keep(365 * 86_400)), Some(EVERY_MAX));
    }
}
