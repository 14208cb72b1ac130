//! Fetches missing blobs from other members, with a limited rate.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use aureole_ledger::{Digest, TaskId, TaskKind};
use aureole_store::{Depot, DepotError};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::Shared;
use crate::blobs::keys::InputStatus;
use crate::blobs::limits::{CAUGHT_UP_PATIENCE, CAUGHT_UP_PAUSE, REPAIR_REST_MAX, REPAIR_SHARE};
use crate::blobs::references::references;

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
        self.repair_blobs().await;
        self.repair_keys().await;
        if caught_up {
            self.upkeep.send_modify(|upkeep| upkeep.rounds += 1);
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

    async fn has_caught_up(&self) -> bool {
        let caught_up = async {
            while let Err(error) = self.coordinator.caught_up().await {
                tracing::debug!(%error, "waiting to catch up before checking for missing blobs");
                sleep(CAUGHT_UP_PAUSE).await;
            }
        };
        timeout(CAUGHT_UP_PATIENCE, caught_up).await.is_ok()
    }

    async fn repair_blobs(&self) {
        let mut wanted = self.coordinator.read(references);
        wanted.sort_unstable();
        wanted.dedup();
        let all = wanted.len() as u64;
        let wanted_now = || self.coordinator.read(references);
        let missing = match lacking(self.replicated.local(), wanted, wanted_now).await {
            Ok(missing) => missing,
            Err(error) => {
                tracing::error!(
                    error = &error as &dyn std::error::Error,
                    "the blobs on this disk cannot be checked"
                );
                // The content of the disk is unknown, so all blobs count as missing.
                self.upkeep.send_modify(|upkeep| upkeep.missing = all);
                return;
            }
        };
        let mut left = missing.len() as u64;
        self.upkeep.send_modify(|upkeep| upkeep.missing = left);
        if left == 0 || !self.can_pull().await {
            return;
        }
        tracing::info!(blobs = left, "fetching missing blobs from other members");
        let mut failed = Vec::new();
        for digest in missing {
            if self.pull(&digest).await {
                left -= 1;
                self.upkeep.send_modify(|upkeep| upkeep.missing = left);
            } else {
                failed.push(digest);
            }
        }
        if failed.is_empty() {
            return;
        }
        let left = still(failed, wanted_now()).len() as u64;
        self.upkeep.send_modify(|upkeep| upkeep.missing = left);
    }

    /// Fetches missing keys of live tasks. A majority stored each key, but a member may have lost
    /// its copy since.
    async fn repair_keys(&self) {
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
                return;
            }
        };
        let mut lacking = 0;
        for (task, input) in live {
            if have.contains(&(task, input)) {
                continue;
            }
            match self.keys.find(task, input).await {
                Ok(Some(_)) => continue,
                Ok(None) => tracing::debug!(%task, "no member has the key of an input"),
                Err(error) => {
                    tracing::warn!(%task, error = &error as &dyn std::error::Error,
                        "a missing input key could not be fetched from another member");
                }
            }
            // The key of a task that ended meanwhile was destroyed, and is not missing.
            let status = self
                .coordinator
                .read(|state| InputStatus::of(state, task, &input));
            lacking += u64::from(status == InputStatus::Live);
        }
        self.upkeep.send_modify(|upkeep| upkeep.keys = lacking);
    }

    async fn pull_named(&self, digest: Digest) {
        if let Ok(false) = self.replicated.local().contains(&digest).await
            && self.can_pull().await
        {
            // If the fetch fails, the next round finds out whether the blob is still missing.
            self.upkeep.send_modify(|upkeep| upkeep.missing += 1);
            self.pull(&digest).await;
            self.upkeep.send_modify(|upkeep| upkeep.missing -= 1);
        }
    }

    /// Returns whether there are other members, and space on the disk.
    async fn can_pull(&self) -> bool {
        let (group, _) = self.replicated.peers();
        if group.others().next().is_none() {
            return false;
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

    /// Fetches a blob and pauses for the rate limit. Returns whether the blob is here now.
    async fn pull(&self, digest: &Digest) -> bool {
        match self.replicated.fetch(digest).await {
            Ok(bytes) => {
                self.upkeep.send_modify(|upkeep| upkeep.pulled += 1);
                pause(bytes, self.config.repair_bytes_per_second).await;
                true
            }
            // The record and its blob may have been removed meanwhile.
            Err(DepotError::NotFound { .. }) => {
                tracing::debug!(%digest, "no member has a blob that the ledger refers to");
                false
            }
            Err(error) => {
                tracing::warn!(%digest, error = &error as &dyn std::error::Error,
                    "a missing blob could not be fetched from another member");
                false
            }
        }
    }
}

/// Returns the wanted blobs that the disk lacks and that are still wanted after the check. The
/// input of a task that ended meanwhile was removed on purpose.
async fn lacking(
    disk: &Depot,
    wanted: Vec<Digest>,
    wanted_now: impl FnOnce() -> Vec<Digest>,
) -> Result<Vec<Digest>, DepotError> {
    let missing = disk.missing(wanted).await?;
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

    use super::*;

    #[tokio::test]
    async fn what_was_removed_while_the_disk_was_looked_at_is_not_missing() {
        let folder = tempfile::tempdir().unwrap();
        let disk = Depot::open(folder.path()).unwrap();
        let [here, lost, ended] = [b"here", b"lost", b"over"].map(|bytes| Digest::of(bytes));
        disk.put(b"here".to_vec()).await.unwrap();
        let missing = lacking(&disk, vec![here, lost, ended], || vec![here, lost]);
        assert_eq!(missing.await.unwrap(), [lost]);
    }
}
