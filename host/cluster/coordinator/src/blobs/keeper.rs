//! Maintains a member's disk: fetches missing and damaged blobs, and removes unused ones.
//!
//! ```text
//! events ──▶ watch ── a task ended ─────▶ its key is destroyed, its sealed input removed
//!              │ ──── a record names blobs ──▶ queue ──▶ pull ◀── every 10 s: all the ledger names
//!              └ missed some, snapshot ──▶ all of it again
//! time   ──▶ scrub: re-reads every blob; damaged ones are fetched again
//!        ──▶ archived: fetches the blobs of archived tasks
//!        ──▶ probe: tests the depot, the vault and the object store
//!        ──▶ collect: removes unused blobs
//! ```
//!
//! With an object store, "missing" means missing there, and a pull copies the blob there.
//!
//! All of this may happen late or twice. Only the state of the disk depends on it.

mod archived;
mod count;
mod probe;
mod pull;
mod scrub;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use aureole_consensus::Event;
use aureole_leadership::StorageFault;
use aureole_ledger::{Digest, Millis, State, TaskId, TaskKind};
use aureole_store::{Blobs, Bucket};
use parking_lot::Mutex;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{Notify, broadcast, mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::{MissedTickBehavior, interval, sleep};
use tokio_util::sync::CancellationToken;

pub use self::archived::{ArchivedBlobs, ArchivedPage};
use self::count::Count;
pub(crate) use self::count::Counter;
use super::collect::Collector;
use super::keys::{InputStatus, KeyRing, KeysError};
use super::limits::{
    AUDIT_EVERY, COLLECT_EVERY, ORPHAN_GRACE, PULLS_QUEUED_MAX, REPAIR_BYTES_PER_SECOND,
    REPAIR_EVERY, SCRUB_BYTES_PER_SECOND, SWITCH_EVERY,
};
use super::references::{of_circuit, of_plugin, of_task};
use super::replicated::Replicated;
use super::{claim, moving};
use crate::Coordinator;

/// Settings for the maintenance of a member's disk.
#[derive(Clone, Debug)]
pub struct BlobMaintainerConfig {
    /// How often the disk is checked for all blobs that the ledger refers to. Default 10 s.
    pub repair_every: Duration,
    /// How often the disk is checked for the blobs of all archived tasks. Default 1 h.
    pub audit_every: Duration,
    /// The rate limit for fetching missing blobs. Default 64 MiB/s.
    pub repair_bytes_per_second: u64,
    /// The rate at which blobs are re-read to find damage. Default 2 MiB/s.
    pub scrub_bytes_per_second: u64,
    /// How often unused blobs are removed; `None` means never. Default 1 h.
    pub collect_every: Option<Duration>,
}

/// What upkeep has found and done since the member started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Upkeep {
    /// Blobs that the ledger refers to and that are missing or damaged on this member.
    pub missing: u64,
    /// Those of `missing` of which no member has an intact copy.
    pub missing_lost: u64,
    /// Blobs of archived tasks that are missing or damaged on this member.
    pub archived: u64,
    /// Those of `archived` of which no member has an intact copy.
    pub archived_lost: u64,
    /// Whether the archive may have tasks with missing blobs that `archived` does not count yet.
    pub archive_unchecked: bool,
    /// Input keys of live tasks that were found missing on this member.
    pub keys: u64,
    /// Missing blobs that were fetched.
    pub pulled: u64,
    /// Blobs that were found damaged on this disk.
    pub rotten: u64,
    /// Full checks that were completed after this member had caught up with the group.
    pub rounds: u64,
    /// The part of this member's storage that fails now.
    pub fault: Option<StorageFault>,
    /// When a part was last seen to fail, by the cluster's clock.
    pub fault_seen_at: Option<Millis>,
    /// The last count of the ledger's blobs and keys.
    pub ledger_count: Option<Count>,
    /// The last such count that the archive's blobs were added to.
    pub whole_count: Option<Count>,
}

/// The upkeep of one member. Dropping it without [`BlobMaintainer::stop`] ends it at once.
#[derive(Debug)]
pub struct BlobMaintainer {
    stop: CancellationToken,
    tasks: Vec<JoinHandle<()>>,
    upkeep: watch::Receiver<Upkeep>,
}

/// What the parts of the upkeep share.
struct Shared {
    config: BlobMaintainerConfig,
    coordinator: Coordinator,
    replicated: Replicated,
    keys: KeyRing,
    collector: Collector,
    upkeep: watch::Sender<Upkeep>,
    /// Requests a full check.
    everything: Notify,
    /// Requests a check of the archive.
    archive_due: Notify,
    /// Counts those requests. A check answers only those that were made before it began.
    doubts: AtomicU64,
    /// The log entry since which a change of the voters wants a count.
    count_wanted: AtomicU64,
    /// Whether there is an archive to check.
    has_archive: bool,
    /// Blobs that are damaged on this disk and not replaced yet. They count as missing.
    damaged: Mutex<BTreeSet<Digest>>,
    stop: CancellationToken,
}

impl Default for BlobMaintainerConfig {
    fn default() -> Self {
        Self {
            repair_every: REPAIR_EVERY,
            audit_every: AUDIT_EVERY,
            repair_bytes_per_second: REPAIR_BYTES_PER_SECOND,
            scrub_bytes_per_second: SCRUB_BYTES_PER_SECOND,
            collect_every: Some(COLLECT_EVERY),
        }
    }
}

// === impl Upkeep ===

impl Upkeep {
    /// Returns how many referenced blobs and input keys this member lacks. `None` if nothing was
    /// found missing yet, and the up-to-date ledger or the archive has not been checked in full.
    #[must_use]
    pub fn lacks(&self) -> Option<u64> {
        let lacking = self.missing + self.archived + self.keys;
        let is_checked = self.rounds > 0 && !self.archive_unchecked;
        (is_checked || lacking > 0).then_some(lacking)
    }

    /// Returns how many of the blobs that this member lacks are on no other member either. `None`
    /// whenever [`Self::lacks`] is.
    #[must_use]
    pub fn lost(&self) -> Option<u64> {
        let lost = self.missing_lost.min(self.missing) + self.archived_lost;
        self.lacks().map(|_| lost)
    }
}

// === impl BlobMaintainer ===

impl BlobMaintainer {
    /// Starts the upkeep. It first handles the changes that this member missed while it was down.
    pub fn start(
        config: BlobMaintainerConfig,
        coordinator: Coordinator,
        replicated: Replicated,
        keys: KeyRing,
        collector: Collector,
        archive: Option<Arc<dyn ArchivedBlobs>>,
    ) -> Self {
        let stop = CancellationToken::new();
        let (upkeep, seen) = watch::channel(Upkeep {
            archive_unchecked: archive.is_some(),
            ..Upkeep::default()
        });
        // Subscribe before the first check, so that no change is missed.
        let events = coordinator.subscribe();
        let shared = Arc::new(Shared {
            config,
            coordinator,
            replicated,
            keys,
            collector,
            upkeep,
            everything: Notify::new(),
            archive_due: Notify::new(),
            doubts: AtomicU64::new(0),
            count_wanted: AtomicU64::new(0),
            has_archive: archive.is_some(),
            damaged: Mutex::default(),
            stop: stop.clone(),
        });
        shared
            .coordinator
            .attach_upkeep(seen.clone(), Counter(Arc::downgrade(&shared)));
        let (named, queue) = mpsc::channel(PULLS_QUEUED_MAX);
        let mut tasks = vec![
            tokio::spawn(watch_events(Arc::clone(&shared), events, named)),
            tokio::spawn(pull::run(Arc::clone(&shared), queue)),
            tokio::spawn(probe::run(Arc::clone(&shared))),
            tokio::spawn(scrub::run(Arc::clone(&shared))),
            tokio::spawn(switch(Arc::clone(&shared))),
            tokio::spawn(claim::run(
                shared.coordinator.clone(),
                shared.collector.clone(),
                stop.clone(),
            )),
            tokio::spawn(collect(Arc::clone(&shared))),
        ];
        tasks.extend(archive.map(|archive| tokio::spawn(archived::run(shared, archive))));
        Self {
            stop,
            tasks,
            upkeep: seen,
        }
    }

    /// Returns a watch on the upkeep's counters.
    pub fn upkeep(&self) -> watch::Receiver<Upkeep> {
        self.upkeep.clone()
    }

    /// Stops the background tasks and waits until they have ended.
    pub async fn stop(mut self) {
        self.stop.cancel();
        for task in std::mem::take(&mut self.tasks) {
            if let Err(error) = task.await {
                tracing::error!(%error, "a background task failed");
            }
        }
    }
}

impl Drop for BlobMaintainer {
    fn drop(&mut self) {
        self.stop.cancel();
        self.tasks.iter().for_each(JoinHandle::abort);
    }
}

/// Reacts to applied commands. It never waits for a fetch, because keys must be destroyed as soon
/// as their task ends.
async fn watch_events(
    shared: Arc<Shared>,
    mut events: broadcast::Receiver<Event>,
    named: mpsc::Sender<Digest>,
) {
    shared.catch_up().await;
    loop {
        let event = tokio::select! {
            biased;
            () = shared.stop.cancelled() => return,
            event = events.recv() => event,
        };
        match event {
            Ok(Event::TaskChanged(task)) => shared.settle(task).await,
            Ok(Event::Replaced) | Err(RecvError::Lagged(_)) => shared.catch_up().await,
            Ok(_) => {}
            Err(RecvError::Closed) => return,
        }
        if let Ok(event) = event {
            for digest in shared.coordinator.read(|state| named_by(state, event)) {
                if named.try_send(digest).is_err() {
                    shared.everything.notify_one();
                    break;
                }
            }
        }
    }
}

/// Returns the blobs that the changed record refers to.
fn named_by(state: &State, event: Event) -> Vec<Digest> {
    let mut found = Vec::new();
    match event {
        Event::TaskChanged(id) => {
            if let Some(task) = state.task(&id) {
                of_task(task, &mut found);
            }
        }
        Event::PluginChanged(component) => {
            if let Some(plugin) = state.plugin(&component) {
                of_plugin(plugin, &mut found);
            }
        }
        Event::CircuitChanged(id) => {
            if let Some(circuit) = state.circuit(&id) {
                of_circuit(circuit, &mut found);
            }
        }
        _ => {}
    }
    found
}

/// Moves new blobs to a configured object store, and confirms that for `aureole cluster move-blobs`.
async fn switch(shared: Arc<Shared>) {
    let Some(bucket) = shared.replicated.bucket() else {
        return;
    };
    let was_home = bucket.is_home();
    let work = async {
        shared.coordinator.wait_for_group().await;
        if !was_home {
            become_home(&shared, bucket).await;
        }
        // The health check `depot` says why the store or the disk fails.
        while moving::confirm(&shared.replicated, bucket).await.is_err() {
            sleep(SWITCH_EVERY).await;
        }
    };
    shared.stop.run_until_cancelled(work).await;
}

/// Waits until the object store is the home of blobs, and then has all blobs checked there.
async fn become_home(shared: &Shared, bucket: &Bucket) {
    let mut logged = None;
    while let Err(error) = moving::switch(&shared.coordinator, &shared.replicated, bucket).await {
        let reason = Some(error.to_string());
        if reason != logged {
            tracing::warn!(
                error = &error as &dyn std::error::Error,
                "new blobs still go to the coordinators' disks"
            );
        }
        logged = reason;
        sleep(SWITCH_EVERY).await;
    }
    tracing::info!(url = bucket.url(), "new blobs go to the object store");
    shared.replicated.note_miss();
    shared.catch_up().await;
}

/// Removes unused blobs periodically.
async fn collect(shared: Arc<Shared>) {
    let Some(every) = shared.config.collect_every else {
        return;
    };
    let mut round = interval(every);
    round.set_missed_tick_behavior(MissedTickBehavior::Delay);
    // Skip the immediate first tick: a member that just started may have an outdated ledger.
    round.tick().await;
    loop {
        tokio::select! {
            biased;
            () = shared.stop.cancelled() => return,
            _ = round.tick() => {}
        }
        // Wait here, where a stop can interrupt it. The collector's own wait would delay the stop.
        let caught_up = tokio::select! {
            biased;
            () = shared.stop.cancelled() => return,
            caught_up = shared.coordinator.caught_up() => caught_up,
        };
        if let Err(error) = caught_up {
            tracing::warn!(%error, "unused blobs are not removed in this round");
            continue;
        }
        let collected = tokio::select! {
            // A collection in an object store waits for other copies of the cluster.
            () = shared.stop.cancelled(), if shared.collector.claim().is_some() => return,
            collected = shared.collector.collect(false) => collected,
        };
        if let Err(error) = collected {
            tracing::warn!(
                error = &error as &dyn std::error::Error,
                "unused blobs could not be removed"
            );
        }
    }
}

// === impl Shared ===

impl Shared {
    /// Recovers from missed events.
    async fn catch_up(&self) {
        self.doubt_archive();
        self.sweep().await;
        self.everything.notify_one();
    }

    /// Withholds a count of 0 until the archive has been checked again.
    fn doubt_archive(&self) {
        // Under the watch's lock, like the check that compares `doubts` and clears the flag.
        self.upkeep.send_modify(|upkeep| {
            self.doubts.fetch_add(1, Ordering::SeqCst);
            upkeep.archive_unchecked = self.has_archive;
        });
        self.archive_due.notify_one();
    }

    fn damaged(&self) -> BTreeSet<Digest> {
        let damaged = self.damaged.lock();
        damaged.clone()
    }

    /// Records whether a blob is damaged on this disk. Returns whether that is news.
    fn set_damaged(&self, digest: &Digest, is_damaged: bool) -> bool {
        let mut damaged = self.damaged.lock();
        match is_damaged {
            true => damaged.insert(*digest),
            false => damaged.remove(digest),
        }
    }

    /// Destroys the keys of ended tasks, and removes their sealed inputs.
    async fn sweep(&self) {
        self.remove_opened(self.keys.sweep().await).await;
    }

    /// Destroys the keys of submissions that were never committed, and removes their sealed inputs.
    /// A member that has not caught up destroys none, because the tasks may be in entries that it
    /// has not applied yet.
    async fn sweep_orphans(&self) {
        // Usually no key is left over, and the other members need not be asked.
        if matches!(self.keys.orphans(ORPHAN_GRACE).await, Ok(found) if found.is_empty()) {
            return;
        }
        match self.coordinator.caught_up().await {
            Ok(()) => {
                let swept = self.keys.sweep_orphans(ORPHAN_GRACE).await;
                self.remove_opened(swept).await;
            }
            Err(error) => {
                tracing::debug!(%error, "keeping keys without a task: this member has not caught up")
            }
        }
    }

    /// Removes the sealed inputs whose keys were destroyed.
    async fn remove_opened(&self, swept: Result<Vec<(TaskId, Digest)>, KeysError>) {
        match swept {
            Ok(destroyed) => {
                for (task, input) in destroyed {
                    self.remove_input(task, &input).await;
                }
            }
            Err(error) => {
                tracing::error!(
                    error = &error as &dyn std::error::Error,
                    "the keys of ended tasks could not be destroyed"
                );
            }
        }
    }

    /// Destroys this member's copy of the key of a task that has ended, and the sealed input.
    async fn settle(&self, id: TaskId) {
        let input = self.coordinator.read(|state| match state.task(&id)?.kind {
            TaskKind::Prove { input, .. }
                if InputStatus::of(state, id, &input) == InputStatus::Ended =>
            {
                Some(input)
            }
            _ => None,
        });
        let Some(input) = input else { return };
        if let Err(error) = self.keys.forget(id, input).await {
            tracing::error!(task = %id, error = &error as &dyn std::error::Error,
                "the key of an input could not be destroyed");
        }
        self.remove_input(id, &input).await;
    }

    async fn remove_input(&self, task: TaskId, input: &Digest) {
        if let Err(error) = self.replicated.remove(input).await {
            tracing::warn!(%task, error = &error as &dyn std::error::Error,
                "a sealed input could not be removed; it will be removed with other unused blobs");
        }
    }
}
