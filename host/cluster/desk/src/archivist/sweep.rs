//! Retention: removes expired tasks from the archive, in small batches. The depots' next garbage
//! collection removes the proofs that only those tasks referred to.
//!
//! Removal is final, so no single mistake decides it. The leader applies only the settings that a majority of the voters
//! has. And a leader whose clock is ahead moves the cluster's time forward too, so the database's clock must agree.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::sync::Arc;
use std::time::{Duration, Instant};

use aureole_coordinator::blobs::{Membership, Peers};
use aureole_ledger::Millis;
use aureole_protocol::internal::v1::HistoryJson;
use aureole_store::{ArchiveError, Expiry, Retention, SharedArchive};
use futures::future::join_all;
use tokio::time::timeout;

use super::batches::Round;
use super::copies::{PORTION, PORTIONS_MAX};
use super::service::{client, decode};
use crate::history::History;

/// Bounds of the sweep interval. The interval is a tenth of the shortest retention time, so that no
/// task stays much longer than configured.
const EVERY_MIN: Duration = Duration::from_secs(5);
const EVERY_MAX: Duration = Duration::from_secs(3600);

/// How long a member may take to name its settings. The archiver waits meanwhile.
const SETTINGS_PATIENCE: Duration = Duration::from_secs(1);

/// How long the lock of a sweep keeps other members from starting one.
const HOLD: Duration = Duration::from_secs(600);

/// Removes expired tasks periodically.
#[derive(Debug)]
pub(super) struct Sweeper {
    history: History,
    peers: Arc<dyn Peers>,
    due_at: Instant,
    /// Whether the last sweep used this member's own settings, so that a difference is logged once.
    agreed_with_own: bool,
}

// === impl Sweeper ===

impl Sweeper {
    pub(super) fn new(history: History, peers: Arc<dyn Peers>) -> Self {
        Self {
            history,
            peers,
            due_at: Instant::now(),
            agreed_with_own: true,
        }
    }

    /// The time between two sweeps under this member's settings.
    pub(super) fn interval(&self) -> Duration {
        every(self.history.retention()).unwrap_or(EVERY_MAX)
    }

    /// Lets tasks expire, if a sweep is due.
    pub(super) async fn sweep(&mut self, round: &Round<'_>) {
        if Instant::now() < self.due_at {
            return;
        }
        let agreed = self.agreed().await;
        let is_own = agreed.as_ref() == Some(self.history.retention());
        if std::mem::replace(&mut self.agreed_with_own, is_own) && !is_own {
            tracing::warn!(
                "no majority of the coordinators confirms this one's settings of archive.keep: only a majority's \
                 settings expire tasks, and none do while a coordinator of 0.2.0 is needed for one"
            );
        }
        let pause = agreed.as_ref().map_or(Some(EVERY_MIN), every);
        self.due_at = Instant::now() + pause.unwrap_or(EVERY_MAX);
        let Some(retention) = agreed.filter(|retention| *retention != Retention::default()) else {
            return;
        };
        if let Err(error) = self.expire(round, &retention).await {
            let error: &dyn Error = &error;
            tracing::warn!(
                error,
                "cannot remove expired tasks; the next sweep tries again"
            );
        }
    }

    async fn agreed(&self) -> Option<Retention> {
        let group = self.peers.group();
        let asked = group.others().map(|(member, address)| async move {
            let mut client = client(&*self.peers, member, address).ok()?;
            let reply = timeout(SETTINGS_PATIENCE, client.retention(HistoryJson::default())).await;
            Some((member, decode(reply.ok()?.ok()?.get_ref()).ok()?))
        });
        let mut settings = BTreeMap::from_iter(join_all(asked).await.into_iter().flatten());
        settings.insert(group.me, self.history.retention().clone());
        of_majority(&group, &settings).cloned()
    }

    async fn expire(&self, round: &Round<'_>, retention: &Retention) -> Result<(), ArchiveError> {
        let (coordinator, archive) = (&round.desk.coordinator, self.history.archive());
        let expiries = due(archive, retention, coordinator.now()).await?;
        let Some(copies) = round.copies else {
            return self.remove(archive, &expiries).await;
        };
        // A member of 0.2.0 would drop the record, and pass the tasks on to others.
        if coordinator.permits(aureole_ledger::AUDITED_LEVEL).is_ok()
            && copies.file.record_expiries(expiries).await?
        {
            // An empty batch makes the other copies fetch the record. After a failure the next batch does.
            round.store(&[], &[]).await;
        }
        Ok(())
    }

    /// Removes tasks from a shared database, unless another member is doing that.
    async fn remove(
        &self,
        archive: &SharedArchive,
        expiries: &[Expiry],
    ) -> Result<(), ArchiveError> {
        // Concurrent sweeps are harmless, so sweep without the lock if the cache is unavailable.
        let lock = match self.history.cache() {
            Some(cache) => match cache.lock("retention sweep", HOLD).await {
                Ok(None) => return Ok(()),
                Ok(lock) => lock,
                Err(_) => None,
            },
            None => None,
        };
        let mut removed = 0;
        let swept = async {
            for expiry in expiries {
                for _ in 0..PORTIONS_MAX {
                    let rows = archive.expire(expiry, PORTION).await?;
                    removed += rows;
                    if rows < u64::from(PORTION) {
                        break;
                    }
                }
            }
            Ok(())
        };
        let swept = swept.await;
        if removed > 0 {
            tracing::info!(tasks = removed, "removed expired tasks from the archive");
        }
        if let Some(lock) = lock
            && let Err(error) = lock.release().await
        {
            let error: &dyn Error = &error;
            tracing::debug!(error, "cannot release the sweep's lock; it will expire");
        }
        swept
    }
}

/// Returns what has expired by both the cluster's clock and the database's.
async fn due(
    archive: &SharedArchive,
    retention: &Retention,
    now: Millis,
) -> Result<Vec<Expiry>, ArchiveError> {
    Ok(retention.expiries(now.min(archive.now_ms().await?)))
}

fn of_majority<'a>(
    group: &Membership,
    settings: &'a BTreeMap<u64, Retention>,
) -> Option<&'a Retention> {
    settings.values().find(|candidate| {
        let same = settings.iter().filter(|(_, other)| other == candidate);
        group.is_majority(&BTreeSet::from_iter(same.map(|(member, _)| *member)))
    })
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
        for expiry in due(&archive, &retention, now + 365 * DAY_MS).await.unwrap() {
            archive.expire(&expiry, PORTION).await.unwrap();
        }
        assert_eq!(archive.task(young.id).await.unwrap(), Some(young));
        assert_eq!(archive.task(old.id).await.unwrap(), None);
        archive.close().await;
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
