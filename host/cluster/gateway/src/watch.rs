//! Watching tasks. All watchers of a task with the same credential share one poller, which queries
//! the platform. Each watcher has a bounded queue.
//!
//! ```text
//! watch ▸ GetTask (checks access) ▸ hub ─ first of this task? ▸ spawn poller
//! poller ▸ WatchTask ▸ ExplainTask ▸ broadcast ▸ Subscription ▸ SSE or gRPC
//! ```
//!
//! A poller stops when its task ends or its last watcher leaves. A subscription that falls more
//! than [`limits::EVENTS_BEHIND_MAX`] events behind gets `lagged` and ends. The client can then ask
//! for the current state.

pub(crate) mod slots;

use std::{
    collections::{BTreeMap, VecDeque},
    fmt,
    sync::Arc,
    time::Duration,
};

use aureole_api::{
    Problem,
    rest::{Task, TaskEvent},
};
use aureole_ledger::{TaskId, TenantId};
use aureole_verbs::{Caller, Credential, ExplainTask, GetTask, Seen, WatchTask};
use parking_lot::Mutex;
use tokio::{
    sync::broadcast,
    time::{Instant, sleep_until},
};
use tokio_util::sync::CancellationToken;

use self::slots::{WatcherSlot, WatcherSlots};
use crate::{access::TokenLifetime, limits, shared::Shared};

/// The tasks that are watched.
#[derive(Clone)]
pub(crate) struct Hub {
    watched: Arc<Mutex<BTreeMap<Key, WatchedTask>>>,
    pub(crate) slots: WatcherSlots,
}

/// Tenant, credential and task. Each credential has its own poller, because it may be revoked.
type Key = (TenantId, String, TaskId);

/// A task with a poller.
struct WatchedTask {
    poller: Arc<()>,
    latest: Option<Update>,
    updates: broadcast::Sender<Update>,
}

/// An update for a watcher.
#[derive(Clone, Debug)]
pub(crate) enum Update {
    /// The task's current state, with its event id.
    State {
        id: String,
        event: Arc<TaskEvent>,
        last: bool,
    },
    /// A heartbeat.
    Heartbeat,
    /// The watcher was too slow and missed events. The stream ends.
    Lagged { missed: u64 },
    /// The task cannot be watched further.
    Problem(Box<Problem>),
    /// The gateway stops.
    Stopping,
}

/// One watcher.
#[derive(Debug)]
pub(crate) struct Subscription {
    first: VecDeque<Update>,
    updates: Option<broadcast::Receiver<Update>>,
    /// The id of the last event that a reconnecting client has seen. That event is not sent again.
    resumed: Option<String>,
    heartbeat: Duration,
    /// When the client must reconnect with a fresh token.
    ends: Option<Instant>,
    stopping: CancellationToken,
}

/// Removes a task from the hub when its poller ends for any reason.
struct PollerGuard {
    hub: Hub,
    poller: Arc<()>,
    key: Key,
}

// === impl PollerGuard ===

impl Drop for PollerGuard {
    fn drop(&mut self) {
        let mut watched = self.hub.watched.lock();
        // Do not remove the entry of a later poller for the same task.
        if watched
            .get(&self.key)
            .is_some_and(|known| Arc::ptr_eq(&known.poller, &self.poller))
        {
            watched.remove(&self.key);
        }
    }
}

// === impl Hub ===

impl Hub {
    pub(crate) fn new(watchers_max: u32) -> Self {
        Self {
            watched: Arc::default(),
            slots: WatcherSlots::new(watchers_max),
        }
    }

    /// Watches a task that the caller may see. The response must hold the returned slot.
    ///
    /// # Errors
    /// `node.busy` when all slots are taken, or the platform's error for the task.
    pub(crate) async fn watch(
        &self,
        shared: &Shared,
        caller: &Caller,
        lifetime: Option<TokenLifetime>,
        task: TaskId,
    ) -> Result<(Subscription, WatcherSlot), Problem> {
        let slot = self.slots.take(&caller.tenant)?;
        let now = shared.perform(caller, GetTask::now(task)).await?;
        let (latest, updates) = if now.state.is_final() {
            (Some(state_update(shared, caller, task, &now).await), None)
        } else {
            let (latest, updates) = self.join(shared, caller, task);
            (latest, Some(updates))
        };
        // A key is checked again with every query. A token is checked only once, on arrival.
        let is_token = matches!(caller.credential, Credential::Token(_));
        let longest = shared.config.token_watch_max;
        let lasts = lifetime.map_or(longest, |TokenLifetime(left)| left.min(longest));
        let subscription = Subscription {
            first: latest.into_iter().collect(),
            updates,
            resumed: None,
            heartbeat: shared.config.heartbeat,
            ends: is_token.then(|| Instant::now() + lasts),
            stopping: shared.stopping.clone(),
        };
        Ok((subscription, slot))
    }

    /// The poller's latest update, and a receiver for later ones. The first watcher starts the
    /// poller.
    fn join(
        &self,
        shared: &Shared,
        caller: &Caller,
        task: TaskId,
    ) -> (Option<Update>, broadcast::Receiver<Update>) {
        let credential = caller.credential.to_string();
        let key = (caller.tenant.clone(), credential, task);
        let mut watched = self.watched.lock();
        if let Some(known) = watched.get(&key) {
            return (known.latest.clone(), known.updates.subscribe());
        }
        let (updates, receiver) = broadcast::channel(limits::EVENTS_BEHIND_MAX as usize);
        let poller = Arc::new(());
        let fresh = WatchedTask {
            poller: Arc::clone(&poller),
            latest: None,
            updates,
        };
        watched.insert(key.clone(), fresh);
        drop(watched);
        let guard = PollerGuard {
            hub: self.clone(),
            poller,
            key,
        };
        tokio::spawn(poll_task(shared.clone(), caller.clone(), guard));
        (None, receiver)
    }

    /// Sends an update to all watchers of a task. Removes the task and returns `false` if this was
    /// the last update or no watcher is left.
    fn publish(&self, key: &Key, update: Update, last: bool) -> bool {
        let mut watched = self.watched.lock();
        let Some(known) = watched.get_mut(key) else {
            return false;
        };
        known.latest = Some(update.clone());
        let heard = known.updates.send(update).is_ok();
        let goes_on = heard && !last;
        if !goes_on {
            watched.remove(key);
        }
        goes_on
    }
}

impl fmt::Debug for Hub {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Hub").finish_non_exhaustive()
    }
}

/// Polls one task and publishes updates until it has ended or its last watcher has left.
async fn poll_task(shared: Shared, caller: Caller, guard: PollerGuard) {
    let task = guard.key.2;
    let mut seen: Option<Seen> = None;
    let mut published_at = Instant::now();
    loop {
        let found = match &seen {
            None => shared.perform(&caller, GetTask::now(task)).await,
            Some(seen) => {
                tokio::select! {
                    found = next_state(&shared, &caller, task, *seen, published_at) => found,
                    () = shared.stopping.cancelled() => return,
                }
            }
        };
        let (update, last) = match found {
            Ok(found) => {
                seen = Some(Seen::of(&found));
                let update = state_update(&shared, &caller, task, &found).await;
                (update, found.state.is_final())
            }
            Err(problem) => (Update::Problem(Box::new(problem)), true),
        };
        published_at = Instant::now();
        if !shared.hub.publish(&guard.key, update, last) {
            return;
        }
    }
}

/// Waits for the task's next state after `seen`, which was published at `published_at`. The task's end is
/// returned at once. Other changes are delayed briefly, so that several merge into one.
async fn next_state(
    shared: &Shared,
    caller: &Caller,
    task: TaskId,
    mut seen: Seen,
    published_at: Instant,
) -> Result<Task, Problem> {
    let apart = published_at + limits::EVENTS_APART;
    let mut wait = limits::ESTIMATE_EVERY;
    for _ in 0..limits::LOOKS_APART {
        // Bypasses `Shared::perform`, which would repeat the query at shutdown.
        let verb = WatchTask { task, seen, wait };
        let found = shared.platform.perform(caller, verb).await?;
        // A change is held back now, so wait for the next one only until this one is due.
        wait = apart.saturating_duration_since(Instant::now());
        if found.state.is_final() || wait.is_zero() {
            return Ok(found);
        }
        seen = Seen::of(&found);
    }
    sleep_until(apart).await;
    shared.perform(caller, GetTask::now(task)).await
}

/// The update for a task's state, with an estimate of the remaining time if one is available.
async fn state_update(shared: &Shared, caller: &Caller, id: TaskId, task: &Task) -> Update {
    let seen = Seen::of(task);
    let explanation = if task.state.is_final() {
        None
    } else {
        // The task may have ended meanwhile; the next poll shows that.
        shared.perform(caller, ExplainTask { task: id }).await.ok()
    };
    let event = TaskEvent {
        task: task.id.clone(),
        state: task.state,
        stage: task.stage,
        attempt: seen.attempt,
        summary: explanation
            .as_ref()
            .map(|explanation| explanation.summary.clone()),
        starts_in_ms: explanation
            .as_ref()
            .and_then(|explanation| explanation.starts_in_ms),
        ends_in_ms: explanation
            .as_ref()
            .and_then(|explanation| explanation.ends_in_ms),
        error: task.error.clone(),
    };
    Update::State {
        id: name(seen),
        event: Arc::new(event),
        last: task.state.is_final(),
    }
}

/// The id of an event. The same attempt, state and stage give the same id.
fn name(seen: Seen) -> String {
    let stage = seen.stage.map_or("-", |stage| stage.name());
    format!("{}.{}.{stage}", seen.attempt, seen.state.name())
}

// === impl Subscription ===

impl Subscription {
    /// Records the client's last event id. Returns `false` if no further event can follow.
    pub(crate) fn resume(&mut self, id: &str) -> bool {
        self.resumed = Some(id.to_owned());
        let is_had = |update: &Update| matches!(update, Update::State { id: of, .. } if of == id);
        self.updates.is_some() || !self.first.iter().all(is_had)
    }

    /// The next update; `None` after the last one.
    pub(crate) async fn next(&mut self) -> Option<Update> {
        let silence = Instant::now() + self.heartbeat;
        loop {
            let update = match self.first.pop_front() {
                Some(update) => update,
                None => self.receive(silence).await?,
            };
            match &update {
                Update::State { id, last, .. } => {
                    if *last {
                        self.updates = None;
                    }
                    if self.resumed.take().is_some_and(|had| had == *id) {
                        continue;
                    }
                }
                Update::Heartbeat => {}
                Update::Lagged { .. } | Update::Problem(_) | Update::Stopping => {
                    self.updates = None
                }
            }
            return Some(update);
        }
    }

    async fn receive(&mut self, silence: Instant) -> Option<Update> {
        let updates = self.updates.as_mut()?;
        tokio::select! {
            biased;
            () = self.stopping.cancelled() => Some(Update::Stopping),
            update = updates.recv() => match update {
                Ok(update) => Some(update),
                Err(broadcast::error::RecvError::Lagged(missed)) => Some(Update::Lagged { missed }),
                Err(broadcast::error::RecvError::Closed) => None,
            },
            () = sleep_until(self.ends.unwrap_or(silence)), if self.ends.is_some() => {
                Some(Update::Stopping)
            }
            () = sleep_until(silence) => Some(Update::Heartbeat),
        }
    }
}
