//! Delivers the events in the outbox until each is delivered or given up.
//!
//! One loop schedules the attempts, which run concurrently. A failing receiver gets one attempt at
//! a time with growing pauses, and does not delay the others. The result is stored in the outbox
//! before the event is removed here. If the leader is lost in between, the event stays pending and
//! is sent again with the same id.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use aureole_ledger::{Failure, Millis, PendingEvent, Settlement, TaskId, TenantId, WebhookId};
use bytes::Bytes;
use parking_lot::Mutex;
use thiserror::Error;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::guard::Denied;
use crate::journal::{Attempt, Journal, Progress};
use crate::limits::{IN_FLIGHT_MAX, IN_FLIGHT_PER_ENDPOINT_MAX, ROUND, TRIALS_MAX, TRIED_MIN};
use crate::permits::{Permit, Permits};
use crate::schedule::Schedule;
use crate::send::{Notification, SendError, Sender};
use crate::sign::SigningKey;

/// What a receiver answers that wants no more events.
const GONE: Failure = Failure::Status(410);

/// Where the facts are: what is to be delivered, and what came of it.
#[async_trait]
pub trait Outbox: Send + Sync + 'static {
    /// The receivers with the oldest of what is to be delivered to them, at most
    /// [`crate::limits::LOOKAHEAD`] each; `None` while another process delivers.
    fn pending(&self) -> Option<Vec<Endpoint>>;

    /// What is sent for an event. Gives the same bytes each time.
    ///
    /// # Errors
    /// [`PayloadError::Forgotten`] when there is nothing to tell any more, [`PayloadError::Later`] when it cannot
    /// be read now.
    async fn payload(&self, webhook: WebhookId, task: TaskId) -> Result<Payload, PayloadError>;

    /// Disables a receiver that says it is gone: its events are held from then on. Durable when it returns.
    ///
    /// # Errors
    /// Why that cannot be noted now.
    async fn disable(&self, webhook: WebhookId) -> Result<(), String>;

    /// Writes down how a delivery ended; durable when it returns.
    ///
    /// # Errors
    /// What is logged; the event stays pending.
    async fn settle(
        &self,
        webhook: WebhookId,
        task: TaskId,
        settlement: Settlement,
        attempts: u32,
    ) -> Result<(), String>;

    /// The time, as facts know it. Ages of events are told by it; what is sent is signed at the wall clock's.
    fn now(&self) -> Millis;
}

/// A receiver and what is to be delivered to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// The subscription.
    pub webhook: WebhookId,
    /// The tenant that owns the subscription.
    pub tenant: TenantId,
    /// Where to.
    pub url: String,
    /// Whether nothing is sent to it until it is enabled again.
    pub disabled: bool,
    /// The oldest events.
    pub events: Vec<PendingEvent>,
}

/// An event as it is sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload {
    /// Names the event over all attempts.
    pub id: String,
    /// JSON.
    pub body: Bytes,
    /// Each signs it: the newest, and those before it while they are rotated.
    pub keys: Vec<SigningKey>,
}

/// Why an event cannot be sent.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum PayloadError {
    /// The task is no longer known.
    #[error("the task is no longer known")]
    Forgotten,
    /// It cannot be read now.
    #[error("the event cannot be read at the moment: {0}")]
    Later(String),
}

/// Delivers. Cheap to clone; clones share everything.
#[derive(Clone)]
pub struct Dispatcher {
    shared: Arc<Shared>,
}

struct Shared {
    outbox: Arc<dyn Outbox>,
    sender: Sender,
    schedule: Schedule,
    journal: Mutex<Journal>,
    wake: Notify,
    /// Checks and tests that callers wait for.
    trials: Permits,
}

/// Attempts in flight.
#[derive(Default)]
struct InFlight {
    set: JoinSet<(WebhookId, TaskId)>,
    of: BTreeMap<WebhookId, BTreeSet<TaskId>>,
    /// Counts the rounds, so that no webhook is always served first.
    turn: usize,
}

// === impl Dispatcher ===

impl Dispatcher {
    /// A dispatcher; it delivers while [`Dispatcher::run`] runs.
    pub fn new(outbox: Arc<dyn Outbox>, sender: Sender, schedule: Schedule) -> Self {
        Self {
            shared: Arc::new(Shared {
                outbox,
                sender,
                schedule,
                journal: Mutex::default(),
                wake: Notify::new(),
                trials: Permits::new(TRIALS_MAX),
            }),
        }
    }

    /// Checks a URL and its current addresses, for a waiting caller.
    ///
    /// # Errors
    /// [`Denied`]: what is wrong with it; [`Denied::Busy`] beyond the tenant's share of [`TRIALS_MAX`].
    pub async fn check(&self, tenant: &TenantId, url: &str) -> Result<(), Denied> {
        let _permit = self.shared.trial(tenant)?;
        self.shared.sender.of(tenant).check(url).await
    }

    /// Makes a single attempt without the outbox, for a waiting caller: a test event.
    ///
    /// # Errors
    /// As [`Sender::send`]; [`Denied::Busy`] beyond the tenant's share of [`TRIALS_MAX`].
    pub async fn test(
        &self,
        tenant: &TenantId,
        url: &str,
        notification: &Notification<'_>,
    ) -> Result<u16, SendError> {
        let _permit = self.shared.trial(tenant)?;
        self.shared.sender.of(tenant).send(url, notification).await
    }

    /// Hints that there may be more to deliver.
    pub fn wake(&self) {
        self.shared.wake.notify_one();
    }

    /// Tries an event again now, whatever was met before.
    pub fn again(&self, webhook: WebhookId, task: TaskId) {
        self.shared.journal.lock().again(webhook, task);
        self.wake();
    }

    /// Tries everything that waits for a receiver now: it answers again.
    pub fn recovered(&self, webhook: WebhookId) {
        self.shared.journal.lock().recovered(webhook);
        self.wake();
    }

    /// What was attempted for an event that is still pending.
    pub fn progress(&self, webhook: WebhookId, task: TaskId) -> Option<Progress> {
        self.shared.journal.lock().progress(webhook, task)
    }

    /// Delivers until told to stop; attempts in the air are dropped then, their events stay pending.
    pub async fn run(&self, stop: CancellationToken) {
        let mut in_flight = InFlight::default();
        loop {
            let next = self.dispatch(&mut in_flight);
            tokio::select! {
                () = stop.cancelled() => return,
                () = self.shared.wake.notified() => {}
                () = sleep_until(next) => {}
                Some(finished) = in_flight.set.join_next() => in_flight.finished(&finished),
            }
        }
    }

    /// Starts every attempt that is due and has room; says when to look again.
    fn dispatch(&self, in_flight: &mut InFlight) -> Instant {
        let shared = &self.shared;
        let now = Instant::now();
        let mut next = now.checked_add(ROUND).unwrap_or(now);
        let Some(mut endpoints) = shared.outbox.pending() else {
            shared.journal.lock().clear();
            return next;
        };
        shared.journal.lock().keep(now, |webhook| {
            endpoints.iter().any(|at| at.webhook == *webhook)
        });
        in_flight.turn = in_flight.turn.wrapping_add(1);
        let first = in_flight.turn.checked_rem(endpoints.len()).unwrap_or(0);
        endpoints.rotate_left(first);
        let today = shared.outbox.now();
        for endpoint in endpoints {
            for event in &endpoint.events {
                if in_flight.holds(endpoint.webhook, event.task) {
                    continue;
                }
                if self.is_over(&endpoint, event, today) {
                    if !in_flight.has_room(endpoint.webhook, false) {
                        break;
                    }
                    in_flight.launch(endpoint.webhook, event.task, {
                        let (shared, webhook, task) =
                            (Arc::clone(shared), endpoint.webhook, event.task);
                        async move { shared.give_up(webhook, task, None).await }
                    });
                    continue;
                }
                if endpoint.disabled {
                    // The others are younger.
                    break;
                }
                let (due, failing) = {
                    let journal = shared.journal.lock();
                    let due = journal.due(endpoint.webhook, event.task);
                    (due, journal.is_failing(endpoint.webhook))
                };
                if let Some(due) = due.filter(|due| *due > now) {
                    next = next.min(due);
                    continue;
                }
                if !in_flight.has_room(endpoint.webhook, failing) {
                    break;
                }
                in_flight.launch(endpoint.webhook, event.task, {
                    let (shared, url) = (Arc::clone(shared), endpoint.url.clone());
                    let (webhook, task) = (endpoint.webhook, event.task);
                    let sender = shared.sender.of(&endpoint.tenant);
                    async move { shared.deliver(&sender, webhook, task, &url).await }
                });
            }
        }
        next
    }

    /// Says whether an event has had its time: it is that old, and this process has tried for a while. By
    /// its age alone a cluster that was off over a weekend, or whose clock was set, would give up what it
    /// never tried. What is held for a disabled receiver is not tried, and its age decides.
    fn is_over(&self, endpoint: &Endpoint, event: &PendingEvent, today: Millis) -> bool {
        let give_up = self.shared.schedule.give_up;
        if u128::from(today.saturating_sub(event.since)) < give_up.as_millis() {
            return false;
        }
        let journal = self.shared.journal.lock();
        let since = journal.failing_since(endpoint.webhook, event.task);
        endpoint.disabled || since.is_some_and(|since| since.elapsed() >= give_up.min(TRIED_MIN))
    }
}

impl fmt::Debug for Dispatcher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Dispatcher").finish_non_exhaustive()
    }
}

// === impl Shared ===

impl Shared {
    /// Room for one more check or test.
    fn trial(&self, tenant: &TenantId) -> Result<Permit, Denied> {
        self.trials.take(tenant).ok_or(Denied::Busy {
            max: TRIALS_MAX as u64,
        })
    }

    async fn deliver(&self, sender: &Sender, webhook: WebhookId, task: TaskId, url: &str) {
        let payload = match self.outbox.payload(webhook, task).await {
            Ok(payload) => payload,
            Err(PayloadError::Forgotten) => {
                return self.give_up(webhook, task, Some(Failure::Forgotten)).await;
            }
            Err(PayloadError::Later(reason)) => {
                tracing::warn!(%webhook, %task, reason,
                    "a webhook event could not be prepared; trying again later");
                // Not the receiver's fault, but it is tried again like one.
                return self.failed(webhook, task, Failure::Unattempted, None, Instant::now());
            }
        };
        let begun = Instant::now();
        let notification = Notification {
            id: &payload.id,
            body: payload.body,
            keys: &payload.keys,
        };
        match sender.send(url, &notification).await {
            Ok(status) => self.delivered(webhook, task, status).await,
            Err(error) => {
                tracing::info!(
                    %webhook, %task, error = &error as &dyn std::error::Error,
                    "a webhook event was not delivered"
                );
                let failure = error.failure();
                self.failed(webhook, task, failure, error.retry_after(), begun);
                if failure == GONE {
                    self.disable(webhook, task).await;
                }
            }
        }
    }

    /// Takes a receiver at its word that it is gone. Where that cannot be noted, as while a cluster is
    /// upgraded, the event is given up instead.
    async fn disable(&self, webhook: WebhookId, task: TaskId) {
        match self.outbox.disable(webhook).await {
            Ok(()) => {
                tracing::warn!(%webhook, "disabled a webhook: its receiver answered 410 Gone")
            }
            Err(reason) => {
                tracing::warn!(%webhook, reason,
                    "could not disable a webhook whose receiver answered 410 Gone");
                self.give_up(webhook, task, None).await;
            }
        }
    }

    async fn delivered(&self, webhook: WebhookId, task: TaskId, status: u16) {
        let attempts = self.attempts(webhook, task).saturating_add(1);
        let settlement = Settlement::Delivered { status };
        let settled = self.outbox.settle(webhook, task, settlement, attempts);
        match settled.await {
            Ok(()) => {
                tracing::debug!(%webhook, %task, status, "an event was delivered");
                self.journal.lock().delivered(webhook, task);
            }
            // The receiver will have it twice, under one id.
            Err(reason) => {
                tracing::warn!(%webhook, %task, reason,
                    "could not record a delivery; the event will be sent again");
                self.failed(webhook, task, Failure::Unattempted, None, Instant::now());
            }
        }
    }

    fn failed(
        &self,
        webhook: WebhookId,
        task: TaskId,
        failure: Failure,
        retry_after: Option<Duration>,
        begun: Instant,
    ) {
        let took_ms = u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX);
        let attempt = Attempt {
            at: self.outbox.now(),
            took_ms,
            failure,
        };
        self.journal
            .lock()
            .failed(webhook, task, attempt, retry_after, &self.schedule);
    }

    async fn give_up(&self, webhook: WebhookId, task: TaskId, met: Option<Failure>) {
        let (attempts, failure) = {
            let journal = self.journal.lock();
            let last = journal
                .progress(webhook, task)
                .map(|known| known.last.failure);
            let last = last.or_else(|| journal.last_failure(webhook));
            (
                journal
                    .progress(webhook, task)
                    .map_or(0, |known| known.attempts),
                met.or(last).unwrap_or(Failure::Unattempted),
            )
        };
        let attempts = attempts.saturating_add(u32::from(met.is_some()));
        let settlement = Settlement::Dead { failure };
        match self
            .outbox
            .settle(webhook, task, settlement, attempts)
            .await
        {
            Ok(()) => {
                tracing::warn!(%webhook, %task, ?failure, attempts, "gave up on a webhook event");
                self.journal.lock().forget(webhook, task);
            }
            Err(reason) => {
                tracing::warn!(%webhook, %task, reason,
                    "could not record that a webhook event was given up; trying again");
                // No leader, or no majority: neither is back at once.
                sleep(ROUND).await;
            }
        }
    }

    fn attempts(&self, webhook: WebhookId, task: TaskId) -> u32 {
        let known = self.journal.lock().progress(webhook, task);
        known.map_or(0, |known| known.attempts)
    }
}

// === impl InFlight ===

impl InFlight {
    fn holds(&self, webhook: WebhookId, task: TaskId) -> bool {
        let of = self.of.get(&webhook);
        of.is_some_and(|tasks| tasks.contains(&task))
    }

    fn has_room(&self, webhook: WebhookId, failing: bool) -> bool {
        let most = if failing {
            1
        } else {
            IN_FLIGHT_PER_ENDPOINT_MAX
        };
        let running = self.of.get(&webhook).map_or(0, BTreeSet::len);
        running < most && self.set.len() < IN_FLIGHT_MAX
    }

    fn launch(
        &mut self,
        webhook: WebhookId,
        task: TaskId,
        attempt: impl Future<Output = ()> + Send + 'static,
    ) {
        self.of.entry(webhook).or_default().insert(task);
        self.set.spawn(async move {
            // An attempt must report its end whatever happens, or its event would never be tried again.
            let attempt = AbortOnDropHandle::new(tokio::spawn(attempt));
            if let Err(error) = attempt.await {
                tracing::error!(%error, "sending a webhook event ended unexpectedly");
            }
            (webhook, task)
        });
    }

    fn finished(&mut self, finished: &Result<(WebhookId, TaskId), tokio::task::JoinError>) {
        let Ok((webhook, task)) = finished else {
            return;
        };
        if let Some(tasks) = self.of.get_mut(webhook) {
            tasks.remove(task);
            if tasks.is_empty() {
                self.of.remove(webhook);
            }
        }
    }
}
