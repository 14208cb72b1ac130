//! The attempts that this leader has made. Kept in memory only; the next leader starts without
//! them.

use std::collections::BTreeMap;
use std::time::Duration;

use aureole_ledger::{Failure, Millis, TaskId, WebhookId};
use tokio::time::Instant;

use crate::schedule::Schedule;

/// What was attempted for one event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// Attempts that failed so far.
    pub attempts: u32,
    /// The last one.
    pub last: Attempt,
    /// When the next one is made.
    pub next_at: Millis,
}

/// An attempt that did not succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// When it ended.
    pub at: Millis,
    /// How long it took, in milliseconds.
    pub took_ms: u64,
    /// Why it did not succeed.
    pub failure: Failure,
}

/// Progress by event, and how the receivers are.
#[derive(Debug, Default)]
pub(crate) struct Journal {
    receivers: BTreeMap<WebhookId, Receiver>,
}

#[derive(Debug, Default)]
struct Receiver {
    /// Attempts in a row that failed, whatever the event.
    failures: u32,
    /// When the first of them did.
    failing_since: Option<Instant>,
    /// Nothing is attempted before.
    paused_until: Option<Instant>,
    events: BTreeMap<TaskId, RetryState>,
    /// What the last attempt met.
    last: Option<Failure>,
}

/// An event that was attempted in vain.
#[derive(Clone, Copy, Debug)]
struct RetryState {
    progress: Progress,
    /// When the first attempt failed.
    since: Instant,
    /// Not attempted again before.
    due: Instant,
}

// === impl RetryState ===

impl RetryState {
    /// Makes the event due now, with all its time before it is given up. Its attempts still count.
    fn renew(&mut self) {
        (self.since, self.due) = (Instant::now(), Instant::now());
        self.progress.next_at = self.progress.last.at;
    }
}

// === impl Journal ===

impl Journal {
    /// Says from when on an event may be attempted; `None` is now.
    pub(crate) fn due(&self, webhook: WebhookId, task: TaskId) -> Option<Instant> {
        let receiver = self.receivers.get(&webhook)?;
        let event = receiver.events.get(&task).map(|tried| tried.due);
        event.into_iter().chain(receiver.paused_until).max()
    }

    /// Returns since when this leader has tried in vain to deliver an event, or anything to its receiver.
    pub(crate) fn failing_since(&self, webhook: WebhookId, task: TaskId) -> Option<Instant> {
        let receiver = self.receivers.get(&webhook)?;
        let event = receiver.events.get(&task).map(|tried| tried.since);
        event.into_iter().chain(receiver.failing_since).min()
    }

    /// Says whether the receiver's last attempt failed.
    pub(crate) fn is_failing(&self, webhook: WebhookId) -> bool {
        let receiver = self.receivers.get(&webhook);
        receiver.is_some_and(|receiver| receiver.failures > 0)
    }

    /// Returns what the receiver's last failed attempt met.
    pub(crate) fn last_failure(&self, webhook: WebhookId) -> Option<Failure> {
        self.receivers.get(&webhook)?.last
    }

    pub(crate) fn progress(&self, webhook: WebhookId, task: TaskId) -> Option<Progress> {
        let receiver = self.receivers.get(&webhook)?;
        receiver.events.get(&task).map(|tried| tried.progress)
    }

    /// Notes an attempt that failed; the receiver is left alone for a while, and at least for as long as it
    /// asked to be.
    pub(crate) fn failed(
        &mut self,
        webhook: WebhookId,
        task: TaskId,
        attempt: Attempt,
        retry_after: Option<Duration>,
        schedule: &Schedule,
    ) {
        let receiver = self.receivers.entry(webhook).or_default();
        receiver.failures = receiver.failures.saturating_add(1);
        receiver.last = Some(attempt.failure);
        let now = Instant::now();
        receiver.failing_since.get_or_insert(now);
        let pause = schedule.wait(receiver.failures);
        let pause = pause.max(retry_after.unwrap_or_default());
        receiver.paused_until = now.checked_add(pause);
        let known = receiver.events.get(&task);
        let since = known.map_or(now, |tried| tried.since);
        let attempts = known.map_or(0, |tried| tried.progress.attempts);
        let attempts = attempts.saturating_add(1);
        let wait = schedule.wait(attempts);
        let due = now.checked_add(wait).unwrap_or(now);
        let due = receiver.paused_until.map_or(due, |paused| paused.max(due));
        let millis = u64::try_from((due - now).as_millis()).unwrap_or(u64::MAX);
        let progress = Progress {
            attempts,
            last: attempt,
            next_at: attempt.at.saturating_add(millis),
        };
        let tried = RetryState {
            progress,
            since,
            due,
        };
        receiver.events.insert(task, tried);
    }

    /// Notes that a receiver took an event.
    pub(crate) fn delivered(&mut self, webhook: WebhookId, task: TaskId) {
        if let Some(receiver) = self.receivers.get_mut(&webhook) {
            receiver.failures = 0;
            receiver.failing_since = None;
            receiver.paused_until = None;
            receiver.last = None;
            receiver.events.remove(&task);
        }
    }

    /// Forgets an event and the receiver's failures, because a user asked for another try.
    pub(crate) fn again(&mut self, webhook: WebhookId, task: TaskId) {
        if let Some(receiver) = self.receivers.get_mut(&webhook) {
            receiver.paused_until = None;
            receiver
                .events
                .get_mut(&task)
                .into_iter()
                .for_each(RetryState::renew);
        }
    }

    /// Forgets what a receiver failed at: it answers again.
    pub(crate) fn recovered(&mut self, webhook: WebhookId) {
        if let Some(Receiver { mut events, .. }) = self.receivers.remove(&webhook) {
            events.values_mut().for_each(RetryState::renew);
            self.receivers.insert(
                webhook,
                Receiver {
                    events,
                    ..Receiver::default()
                },
            );
        }
    }

    /// Forgets an event that is given up.
    pub(crate) fn forget(&mut self, webhook: WebhookId, task: TaskId) {
        if let Some(receiver) = self.receivers.get_mut(&webhook) {
            receiver.events.remove(&task);
        }
    }

    /// Forgets the receivers that nothing is to be delivered to, those that failed when their pause is
    /// over: a receiver that was deleted never succeeds.
    pub(crate) fn keep(&mut self, now: Instant, waiting: impl Fn(&WebhookId) -> bool) {
        self.receivers.retain(|webhook, receiver| {
            let paused = receiver.paused_until.is_some_and(|until| until > now);
            waiting(webhook) || (receiver.failures > 0 && paused)
        });
    }

    /// Forgets everything: another leads.
    pub(crate) fn clear(&mut self) {
        self.receivers.clear();
    }
}

#[cfg(test)]
mod tests {
    //! Tests of which attempts are kept, and for how long.

    use super::*;

    #[test]
    fn a_receiver_that_failed_is_forgotten_after_its_pause_when_nothing_waits_for_it() {
        let (mut journal, minute) = (Journal::default(), Duration::from_secs(60));
        let schedule = Schedule {
            first: minute,
            longest: minute,
            give_up: minute,
        };
        let (webhook, task) = (WebhookId::from_bytes([1; 16]), TaskId::from_bytes([2; 16]));
        let attempt = Attempt {
            at: 0,
            took_ms: 1,
            failure: Failure::Timeout,
        };
        let now = Instant::now();
        journal.failed(webhook, task, attempt, None, &schedule);
        journal.forget(webhook, task);
        journal.keep(now, |_| false);
        assert!(journal.is_failing(webhook), "its pause is not over");
        let later = now + minute * 10;
        journal.keep(later, |_| true);
        assert!(journal.is_failing(webhook), "something waits");
        journal.keep(later, |_| false);
        assert!(journal.receivers.is_empty());
    }
}
