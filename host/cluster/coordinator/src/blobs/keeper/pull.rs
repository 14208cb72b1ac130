//! Fetches missing blobs from other members, with a limited rate.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use aureole_ledger::{Digest, TaskId, TaskKind};
use aureole_store::{BlobStore, DepotError};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::{Count, Shared};
use crate::blobs::keys::InputStatus;
use crate::blobs::limits::{CAUGHT_UP_PATIENCE, CAUGHT_UP_PAUSE, REPAIR_REST_MAX, REPAIR_SHARE};
use crate::blobs::references::references;

/// The result of fetching a blob.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PullOutcome {
    /// It is on this disk.
    Here,
    /// Every member has answered, and none has an intact copy.
    Lost,
    /// A member did not answer, or this disk refused the blob.
    Failed,
}

/// Runs until it is stopped.
pub(super) async fn run(shared: Arc<Shared>, mut named: mpsc::Receiver<Digest>) {
    let mut next = Instant::now();
    let stop = shared.stop.clone();
    let work = async {
        // A member that is not in the group yet has no references, so it lacks nothing.
        shared.coordinator.wait_for_group().await;
        loop {
            tokio::select! {
                digest = named.recv() => match digest {
                    Some(digest) => shared.pull_named(digest).await,
                    None => return,
                },
                () = shared.everything.notified() => {
                    shared.repair().await;
                }
                () = sleep_until(next) => {
                    shared.sweep().await;
                    let took = shared.repair().await;
                    shared.sweep_orphans().await;
                    next = Instant::now() + shared.rest(took);
                }
            }
        }
    };
    tokio::select! {
        biased;
        () = stop.cancelled() => {}
        () = work => {}
    }
}

// === impl Shared ===

impl Shared {
    /// Fetches all blobs and keys that the ledger refers to and this member lacks. Returns how long
    /// that took. The round counts only if this member had caught up before, because the ledger may
    /// still be empty after a start.
    async fn repair(&self) -> Duration {
        let caught_up = self.has_caught_up().await;
        let begun = Instant::now();
        let as_of = self.coordinator.standing().applied.unwrap_or(0);
        self.repair_blobs().await;
        let blobs = *self.upkeep.borrow();
        let unfetched = blobs.missing.saturating_sub(blobs.missing_lost) + self.repair_keys().await;
        if caught_up {
            self.upkeep.send_modify(|upkeep| {
                upkeep.rounds += 1;
                upkeep.ledger_count = Some(Count { as_of, unfetched });
                if !self.has_archive {
                    upkeep.whole_count = upkeep.ledger_count;
                }
            });
            if self.is_count_due(&self.upkeep.borrow()) {
                self.archive_due.notify_one();
            }
        }
        begun.elapsed()
    }

    /// Returns the pause after a full check. The cost of a check grows with the number of tasks,
    /// and new blobs are fetched at once anyway. So while nothing is missing, checks get only a
    /// small share of the time.
    fn rest(&self, took: Duration) -> Duration {
        let every = self.config.repair_every;
        match self.upkeep.borrow().lacks() {
            Some(0) => every.max(took.saturating_mul(REPAIR_SHARE).min(REPAIR_REST_MAX)),
            _ => every,
        }
    }

    pub(super) async fn has_caught_up(&self) -> bool {
        let caught_up = async {
            while let Err(error) = self.coordinator.caught_up().await {
                tracing::debug!(%error, "waiting to catch up before checking for missing blobs");
                sleep(CAUGHT_UP_PAUSE).await;
            }
        };
        timeout(CAUGHT_UP_PATIENCE, caught_up).await.is_ok()
    }

    async fn repair_blobs(&self) {
        let wanted = BTreeSet::from_iter(self.coordinator.read(references));
        let all = wanted.len() as u64;
        let wanted_now = || self.coordinator.read(references);
        let (disk, damaged) = (self.replicated.home(), self.damaged());
        let missing = match lacking(disk, wanted, &damaged, wanted_now).await {
            Ok(missing) => missing,
            Err(error) => {
                tracing::error!(
                    error = &error as &dyn std::error::Error,
                    "the stored blobs cannot be checked"
                );
                // The content of the disk is unknown, so all blobs count as missing.
                self.upkeep
                    .send_modify(|upkeep| (upkeep.missing, upkeep.missing_lost) = (all, 0));
                return;
            }
        };
        self.recount(missing.len(), None);
        if missing.is_empty() || !self.can_pull().await {
            return self.upkeep.send_modify(|upkeep| upkeep.missing_lost = 0);
        }
        tracing::info!(
            blobs = missing.len(),
            "fetching missing blobs from other members"
        );
        let (mut failed, mut lost) = (Vec::new(), Vec::new());
        for digest in missing {
            match self.pull(&digest, 1).await {
                PullOutcome::Here => self.upkeep.send_modify(|upkeep| upkeep.missing -= 1),
                PullOutcome::Lost => lost.push(digest),
                PullOutcome::Failed => failed.push(digest),
            }
        }
        if failed.is_empty() && lost.is_empty() {
            return self.recount(0, Some(0));
        }
        // The others remove an input when its task ends, which this member may not have applied yet.
        if !lost.is_empty() && !self.has_caught_up().await {
            failed.append(&mut lost);
        }
        let (failed, lost) = (still(failed, wanted_now()), still(lost, wanted_now()));
        if lost.len() as u64 > self.upkeep.borrow().missing_lost {
            tracing::error!(
                blobs = lost.len(),
                "blobs that the ledger refers to are lost: no coordinator has an intact copy"
            );
        }
        self.recount(failed.len() + lost.len(), Some(lost.len()));
    }

    /// Sets the number of missing blobs, and of the lost ones among them if it is known. A blob that
    /// was counted before may have moved to the archive with its task.
    fn recount(&self, missing: usize, lost: Option<usize>) {
        if self.upkeep.borrow().missing > 0 {
            self.doubt_archive();
        }
        self.upkeep.send_modify(|upkeep| {
            upkeep.missing = missing as u64;
            upkeep.missing_lost = lost.map_or(upkeep.missing_lost, |lost| lost as u64);
        });
    }

    /// Fetches missing keys of live tasks. A majority stored each key, but a member may have lost
    /// its copy since. Returns how many could not be fetched, although another member may have them.
    async fn repair_keys(&self) -> u64 {
        let have = self.keys.all().await;
        let live: BTreeMap<TaskId, Digest> = self.coordinator.read(|state| {
            let live = state.tasks().filter(|task| !task.is_finished());
            live.filter_map(|task| match task.kind {
                TaskKind::Prove { input, .. } => Some((task.id, input)),
                _ => None,
            })
            .collect()
        });
        let have: BTreeSet<(TaskId, Digest)> = match have {
            Ok(keys) => keys.iter().map(|key| (key.task, key.input)).collect(),
            Err(error) => {
                tracing::error!(
                    error = &error as &dyn std::error::Error,
                    "the input keys on this disk cannot be listed"
                );
                let all = live.len() as u64;
                self.upkeep.send_modify(|upkeep| upkeep.keys = all);
                return all;
            }
        };
        let (mut lacking, mut unfetched) = (0, 0);
        for (task, input) in live {
            if have.contains(&(task, input)) {
                continue;
            }
            let found = self.keys.find(task, input).await;
            match &found {
                Ok(Some(_)) => continue,
                Ok(None) => tracing::debug!(%task, "no member has the key of an input"),
                Err(error) => {
                    tracing::warn!(%task, error = error as &dyn std::error::Error,
                        "a missing input key could not be fetched from another member");
                }
            }
            // The key of a task that ended meanwhile was destroyed, and is not missing.
            let status = self
                .coordinator
                .read(|state| InputStatus::of(state, task, &input));
            lacking += u64::from(status == InputStatus::Live);
            unfetched += u64::from(status == InputStatus::Live && found.is_err());
        }
        self.upkeep.send_modify(|upkeep| upkeep.keys = lacking);
        unfetched
    }

    async fn pull_named(&self, digest: Digest) {
        // With an object store, this disk needs no copy.
        if self.replicated.home_bucket().is_none()
            && let Ok(false) = self.replicated.local().contains(&digest).await
            && self.can_pull().await
        {
            // If the fetch fails, the next round finds out whether the blob is still missing.
            self.upkeep.send_modify(|upkeep| upkeep.missing += 1);
            self.pull(&digest, 1).await;
            self.upkeep.send_modify(|upkeep| upkeep.missing -= 1);
        }
    }

    /// Returns whether the members are known, and the disk has space. A single coordinator needs
    /// none to find that a blob is lost.
    pub(super) async fn can_pull(&self) -> bool {
        let (group, _) = self.replicated.peers();
        if group.others().next().is_none() {
            return !group.voters.is_empty();
        }
        match self.replicated.local().space().await {
            Ok(space) if space.admits(0) => true,
            Ok(space) => {
                tracing::warn!(
                    free = space.free,
                    "the disk is too full to fetch missing blobs"
                );
                false
            }
            Err(_) => false,
        }
    }

    /// Fetches a blob and pauses for the rate limit, which `at_once` concurrent fetches share.
    pub(super) async fn pull(&self, digest: &Digest, at_once: usize) -> PullOutcome {
        match self.replicated.repair(digest).await {
            Ok(bytes) => {
                self.set_damaged(digest, false);
                self.upkeep.send_modify(|upkeep| upkeep.pulled += 1);
                pause(bytes, self.config.repair_bytes_per_second / at_once as u64).await;
                PullOutcome::Here
            }
            // The record and its blob may have been removed meanwhile.
            Err(error) if error.is_lost() => {
                tracing::debug!(%digest, "no member has an intact copy of a blob");
                PullOutcome::Lost
            }
            Err(error) => {
                tracing::warn!(%digest, error = &error as &dyn std::error::Error,
                    "a missing blob could not be fetched from another member");
                PullOutcome::Failed
            }
        }
    }
}

/// Returns the wanted blobs that the disk lacks or has damaged, each once.
pub(super) async fn absent(
    disk: &dyn BlobStore,
    wanted: BTreeSet<Digest>,
    damaged: &BTreeSet<Digest>,
) -> Result<Vec<Digest>, DepotError> {
    let others = wanted.difference(damaged).copied().collect();
    let mut absent = disk.missing(others).await?;
    absent.extend(wanted.intersection(damaged));
    Ok(absent)
}

/// Returns the [`absent`] blobs that are still wanted after the check. The input of a task that
/// ended meanwhile was removed on purpose.
async fn lacking(
    disk: &dyn BlobStore,
    wanted: BTreeSet<Digest>,
    damaged: &BTreeSet<Digest>,
    wanted_now: impl FnOnce() -> Vec<Digest>,
) -> Result<Vec<Digest>, DepotError> {
    let missing = absent(disk, wanted, damaged).await?;
    if missing.is_empty() {
        return Ok(missing);
    }
    Ok(still(missing, wanted_now()))
}

/// Keeps only the digests that are in `wanted`.
fn still(mut digests: Vec<Digest>, wanted: Vec<Digest>) -> Vec<Digest> {
    let wanted: BTreeSet<Digest> = wanted.into_iter().collect();
    digests.retain(|digest| wanted.contains(digest));
    digests
}

/// Sleeps for the time that `bytes` take at the given rate.
pub(super) async fn pause(bytes: u64, per_second: u64) {
    let micros = bytes.saturating_mul(1_000_000) / per_second.max(1);
    sleep(Duration::from_micros(micros)).await;
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use aureole_store::Depot;

    use super::*;

    #[tokio::test]
    async fn a_blob_released_during_the_disk_scan_is_not_reported_missing() {
        let folder = tempfile::tempdir().unwrap();
        let disk = Depot::open(folder.path()).unwrap();
        let [here, lost, ended] = [b"here", b"lost", b"over"].map(|bytes| Digest::of(bytes));
        disk.put(b"here".to_vec()).await.unwrap();
        let (wanted, damaged) = ([here, lost, ended].into(), BTreeSet::new());
        let missing = lacking(&disk, wanted, &damaged, || vec![here, lost]);
        assert_eq!(missing.await.unwrap(), [lost]);
    }
}
