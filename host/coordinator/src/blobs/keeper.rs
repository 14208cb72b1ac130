//! Maintains a member's disk: fetches missing and damaged blobs, and removes unused ones.
//!
//! ```text
//! events ──▶ watch ── a task ended ─────▶ its key is destroyed, its sealed input removed
//!              │ ──── a record names blobs ──▶ queue ──▶ pull ◀── every 10 s: all the ledger names
//!              └ missed some, snapshot ──▶ all of it again
//! time   ──▶ scrub: re-reads every blob; what has rotted is pulled again
//!        ──▶ collect: removes what nothing refers to
//! ```
//!
//! All of this may happen late or twice. Only the state of the disk depends on it.

mod pull;
mod scrub;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use aureole_ledger::{Digest, State, TaskId, TaskKind};
use aureole_store::Blobs;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{Notify, broadcast, mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::{MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;

use super::collect::Collector;
use super::keys::{Fate, KeyRing, KeysError};
use super::limits::{
    COLLECT_EVERY, ORPHAN_GRACE, PULLS_QUEUED_MAX, REPAIR_BYTES_PER_SECOND, REPAIR_EVERY,
    SCRUB_BYTES_PER_SECOND,
};
use super::references::{of_circuit, of_plugin, of_task};
use super::replicated::Replicated;
use crate::Coordinator;
use crate::events::Event;

/// How a member's disk is kept.
#[derive(Clone, Debug)]
pub struct KeeperConfig {
    /// How often everything the ledger refers to is looked for. Default 10 s.
    pub repair_every: Duration,
    /// Bytes that repair pulls a second at most. Default 64 MiB.
    pub repair_bytes_per_second: u64,
    /// Bytes that are re-read a second to find rot. Default 2 MiB.
    pub scrub_bytes_per_second: u64,
    /// How often what nothing refers to is removed; never when absent. Default 1 h.
    pub collect_every: Option<Duration>,
}

/// What upkeep has found and done since the member started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Upkeep {
    /// Blobs that the ledger refers to and this member lacks, as far as it has looked.
    pub missing: u64,
    /// Keys of the inputs of live tasks that this member lacks, as far as it has looked.
    pub keys: u64,
    /// Blobs that were pulled because this member lacked them.
    pub pulled: u64,
    /// Blobs that had rotted on this disk.
    pub rotten: u64,
    /// How often everything was looked for, to the end, after this member had caught up with the group.
    pub rounds: u64,
}

/// What a member's upkeep has found and done, for others in its process, once it has begun.
pub(crate) type UpkeepSeen = Arc<OnceLock<watch::Receiver<Upkeep>>>;

/// The upkeep of one member. Dropping it without [`Keeper::stop`] ends it at once.
#[derive(Debug)]
pub struct Keeper {
    stop: CancellationToken,
    tasks: Vec<JoinHandle<()>>,
    upkeep: watch::Receiver<Upkeep>,
}

/// What the parts of the upkeep share.
struct Shared {
    config: KeeperConfig,
    coordinator: Coordinator,
    replicated: Replicated,
    keys: KeyRing,
    collector: Collector,
    upkeep: watch::Sender<Upkeep>,
    /// Asks for a look at everything.
    everything: Notify,
    stop: CancellationToken,
}

impl Default for KeeperConfig {
    fn default() -> Self {
        Self {
            repair_every: REPAIR_EVERY,
            repair_bytes_per_second: REPAIR_BYTES_PER_SECOND,
            scrub_bytes_per_second: SCRUB_BYTES_PER_SECOND,
            collect_every: Some(COLLECT_EVERY),
        }
    }
}

// === impl Upkeep ===

impl Upkeep {
    /// How many blobs and keys of inputs this member lacks that the ledger refers to; `None` before it has
    /// looked, knowing all that the ledger refers to.
    #[must_use]
    pub fn lacks(&self) -> Option<u64> {
        let lacking = self.missing + self.keys;
        (self.rounds > 0 || lacking > 0).then_some(lacking)
    }
}

// === impl Keeper ===

impl Keeper {
    /// Starts the upkeep. What this member missed while it was down is made up for first.
    pub fn start(
        config: KeeperConfig,
        coordinator: Coordinator,
        replicated: Replicated,
        keys: KeyRing,
        collector: Collector,
    ) -> Self {
        let stop = CancellationToken::new();
        let (upkeep, seen) = watch::channel(Upkeep::default());
        coordinator.tell_of_upkeep(seen.clone());
        // Subscribed before the first look: no change falls between.
        let events = coordinator.subscribe();
        let shared = Arc::new(Shared {
            config,
            coordinator,
            replicated,
            keys,
            collector,
            upkeep,
            everything: Notify::new(),
            stop: stop.clone(),
        });
        let (named, queue) = mpsc::channel(PULLS_QUEUED_MAX);
        let tasks = vec![
            tokio::spawn(watch_events(Arc::clone(&shared), events, named)),
            tokio::spawn(pull::run(Arc::clone(&shared), queue)),
            tokio::spawn(scrub::run(Arc::clone(&shared))),
            tokio::spawn(collect(shared)),
        ];
        Self {
            stop,
            tasks,
            upkeep: seen,
        }
    }

    /// What upkeep has found and done.
    pub fn upkeep(&self) -> watch::Receiver<Upkeep> {
        self.upkeep.clone()
    }

    /// Stops and waits until nothing is touched any more.
    pub async fn stop(mut self) {
        self.stop.cancel();
        for task in std::mem::take(&mut self.tasks) {
            if let Err(error) = task.await {
                tracing::error!(%error, "a background task failed");
            }
        }
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        self.stop.cancel();
        self.tasks.iter().for_each(JoinHandle::abort);
    }
}

/// Follows what is applied. It never waits for a pull: keys must go as soon as their task ends.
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

/// The blobs that the record of an event names.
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

/// Removes what nothing refers to, from time to time.
async fn collect(shared: Arc<Shared>) {
    let Some(every) = shared.config.collect_every else {
        return;
    };
    let mut round = interval(every);
    round.set_missed_tick_behavior(MissedTickBehavior::Delay);
    // The first tick comes at once, and a member that just started knows too little.
    round.tick().await;
    loop {
        tokio::select! {
            biased;
            () = shared.stop.cancelled() => return,
            _ = round.tick() => {}
        }
        // The collector would wait for it too, and a stop for the collector.
        let caught_up = tokio::select! {
            biased;
            () = shared.stop.cancelled() => return,
            caught_up = shared.coordinator.caught_up() => caught_up,
        };
        if let Err(error) = caught_up {
            tracing::warn!(%error, "unused blobs are not removed in this round");
            continue;
        }
        if let Err(error) = shared.collector.collect(false).await {
            tracing::warn!(
                error = &error as &dyn std::error::Error,
                "unused blobs could not be removed"
            );
        }
    }
}

// === impl Shared ===

impl Shared {
    /// Makes up for whatever was missed.
    async fn catch_up(&self) {
        self.sweep().await;
        self.everything.notify_one();
    }

    /// Destroys the keys of tasks that have ended, and removes what they opened.
    async fn sweep(&self) {
        self.remove_opened(self.keys.sweep().await).await;
    }

    /// The same for keys of submissions that never came to be. A member that may lack facts destroys none:
    /// their tasks may stand in what it has not read yet.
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
            Err(error) => tracing::debug!(%error, "keys without a task stay for now"),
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
            TaskKind::Prove { input, .. } if Fate::of(state, id, &input) == Fate::Ended => {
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
