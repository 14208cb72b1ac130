//! Decides which calls are retried, and when.
//!
//! The client retries only calls that are safe to repeat: reads, registrations and cancels, and
//! submissions with an idempotency key. It retries other calls only if they certainly did not reach
//! the node.

use std::time::Duration;

use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use tokio::time::Instant;

use crate::Error;

/// The schedule of retries.
///
/// # Examples
/// ```
/// use std::time::Duration;
///
/// use aureole_client::{Client, Retries};
///
/// let patient = Retries { most: 20, within: Duration::from_secs(300), ..Retries::default() };
/// let node = Client::builder("http://localhost:8080").key("aur_...").retries(patient).build()?;
/// assert_eq!(node.base(), "http://localhost:8080/");
/// # Ok::<(), aureole_client::Error>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retries {
    /// The number of retries.
    pub most: u32,
    /// The first pause; each is about twice the previous one, with jitter.
    pub first: Duration,
    /// The longest pause, before jitter. If `Retry-After` is longer, the call fails.
    pub longest: Duration,
    /// No retry begins later than this after the first try.
    pub within: Duration,
}

/// Whether a call is safe to repeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Idempotency {
    /// Safe: repeating it changes nothing.
    Idempotent,
    /// Not safe.
    NotIdempotent,
}

/// The retries of one call.
#[derive(Debug)]
pub(crate) struct RetryState {
    retries: Retries,
    idempotency: Idempotency,
    begun: Instant,
    waits: ExponentialBackoff,
    start_wait: Duration,
}

/// The pause between calls to a starting node, if a proxy has removed its `Retry-After`.
const START_PAUSE: Duration = Duration::from_secs(1);

// === impl Retries ===

impl Retries {
    /// No retries.
    pub const NONE: Self = Self {
        most: 0,
        first: Duration::ZERO,
        longest: Duration::ZERO,
        within: Duration::ZERO,
    };
}

impl Default for Retries {
    /// Four retries within half a minute: a cluster elects a new leader within seconds.
    fn default() -> Self {
        Self {
            most: 4,
            first: Duration::from_millis(200),
            longest: Duration::from_secs(5),
            within: Duration::from_secs(30),
        }
    }
}

// === impl RetryState ===

impl RetryState {
    pub(crate) fn new(retries: Retries, idempotency: Idempotency) -> Self {
        let waits = ExponentialBuilder::new()
            .with_min_delay(retries.first)
            .with_max_delay(retries.longest)
            .with_max_times(usize::try_from(retries.most).unwrap_or(usize::MAX))
            .with_jitter();
        Self {
            retries,
            idempotency,
            begun: Instant::now(),
            waits: waits.build(),
            start_wait: Duration::ZERO,
        }
    }

    /// Also repeats the call for so long while the node is starting.
    pub(crate) const fn waiting_for_start(mut self, time: Duration) -> Self {
        self.start_wait = time;
        self
    }

    /// Returns the pause before the next try after an error; `None` if the call is not retried.
    pub(crate) fn after(&mut self, error: &Error) -> Option<Duration> {
        // Such a node has not begun to carry the call out, so any call may be repeated.
        let is_starting = error.is(aureole_api::codes::node::STARTING);
        let wait = error.retry_after().unwrap_or(START_PAUSE);
        if is_starting && self.begun.elapsed().saturating_add(wait) < self.start_wait {
            return Some(wait);
        }
        let may = match self.idempotency {
            Idempotency::Idempotent => error.is_transient(),
            Idempotency::NotIdempotent => error.never_arrived(),
        };
        if !may {
            return None;
        }
        let wait = self.waits.next()?;
        let wait = match error.retry_after() {
            Some(asked) if asked > self.retries.longest => return None,
            Some(asked) => wait.max(asked),
            None => wait,
        };
        let begins = self.begun.elapsed().saturating_add(wait);
        (begins <= self.retries.within).then_some(wait)
    }
}
