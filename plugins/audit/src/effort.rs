//! The time limit and the progress of a search.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// The time limit of a search, and its progress for other threads.
#[derive(Debug)]
pub struct Effort {
    /// `None` for as long as it takes.
    until: Option<Instant>,
    all: AtomicU64,
    done: AtomicU64,
    /// The solver's limits of steps and conflicts are multiplied by this.
    scale: AtomicU64,
    has_met_limit: AtomicBool,
}

// === impl Effort ===

impl Effort {
    /// As long as it takes.
    #[must_use]
    pub fn unbounded() -> Self {
        Self {
            until: None,
            all: AtomicU64::new(0),
            done: AtomicU64::new(0),
            scale: AtomicU64::new(1),
            has_met_limit: AtomicBool::new(false),
        }
    }

    /// At most so long from now.
    #[must_use]
    pub fn within(time: Duration) -> Self {
        Self {
            // An unreachable deadline means no deadline.
            until: Instant::now().checked_add(time),
            ..Self::unbounded()
        }
    }

    /// Values looked at, and how many there are; zero of them before it has begun.
    #[must_use]
    pub fn progress(&self) -> (u64, u64) {
        let read = |number: &AtomicU64| number.load(Ordering::Relaxed);
        (read(&self.done), read(&self.all))
    }

    /// Half of the time that is left.
    pub(crate) fn half(&self) -> Self {
        let left = self
            .until
            .map(|it| it.saturating_duration_since(Instant::now()));
        left.map_or_else(Self::unbounded, |left| Self::within(left / 2))
    }

    pub(crate) fn scale(&self) -> u64 {
        self.scale.load(Ordering::Relaxed)
    }

    pub(crate) fn note_limit(&self) {
        self.has_met_limit.store(true, Ordering::Relaxed);
    }

    /// Raises the solver's limits, if it has met one and time is left. All earlier rounds together take a third of the next.
    pub(crate) fn raise_limits(&self) -> bool {
        self.scale
            .store(self.scale().saturating_mul(4), Ordering::Relaxed);
        self.has_met_limit.swap(false, Ordering::Relaxed)
            && self.until.is_some()
            && self.check(0).is_ok()
    }

    pub(crate) fn begin(&self, values: usize) {
        self.all.store(values as u64, Ordering::Relaxed);
    }

    pub(crate) fn advance(&self) {
        self.done.fetch_add(1, Ordering::Relaxed);
    }

    /// Fails if the time is over. Only some steps of a loop read the clock, which is slower than most steps.
    pub(crate) fn check(&self, step: usize) -> Result<(), Stop> {
        let is_over = || self.until.is_some_and(|until| Instant::now() >= until);
        match step.is_multiple_of(64) && is_over() {
            true => Err(Stop::Unfinished),
            false => Ok(()),
        }
    }
}

/// Why a search ends early.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Stop {
    Unfinished,
    /// The circuit or the witness lacks this.
    Missing(&'static str),
}
