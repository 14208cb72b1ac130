//! The ledger's clock: it advances like a stopwatch and slowly approaches the wall clock.
//!
//! Leases, back-offs and deadlines are compared with the proposer's time. A wall clock that jumps
//! forward or back would end every lease at once, or none for hours. A [`SteadyClock`] starts at
//! the wall clock, advances with a stopwatch, and never runs behind the newest time in the facts.
//! It approaches the wall clock by running at most a twentieth faster or slower.
//!
//! A follower adopts the leader's time ([`SteadyClock::follow`]). So the next leader continues it,
//! even if its own wall clock was wrong when it started.

use std::ops::RangeInclusive;
use std::time::Duration;

use crate::Millis;
use crate::limits::CLOCK_SLEW;

/// What a machine's clocks show at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reading {
    /// Time since any fixed moment of this process, at a steady rate; never goes back.
    pub stopwatch: Duration,
    /// Milliseconds since the Unix epoch; may jump.
    pub wall: Millis,
}

/// A clock that never jumps back, and jumps forward only to catch up with the facts. The exception
/// is [`SteadyClock::follow`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SteadyClock {
    /// The stopwatch at the last reading.
    stopwatch: Duration,
    /// This clock's time at the last reading, since the Unix epoch.
    shown: Duration,
}

// === impl SteadyClock ===

impl SteadyClock {
    /// Starts the clock at the wall clock's time.
    pub const fn new(reading: Reading) -> Self {
        Self {
            stopwatch: reading.stopwatch,
            shown: Duration::from_millis(reading.wall),
        }
    }

    /// Returns the time, which is at least `facts`: the newest time in the replicated state. That
    /// time may come from another member's clock.
    pub fn now(&mut self, reading: Reading, facts: Millis) -> Millis {
        let passed = reading.stopwatch.saturating_sub(self.stopwatch);
        let steady = self.shown.saturating_add(passed);
        let wall = Duration::from_millis(reading.wall);
        let slew = passed / CLOCK_SLEW;
        let shown = wall.clamp(steady.saturating_sub(slew), steady.saturating_add(slew));
        self.shown = shown.max(Duration::from_millis(facts));
        self.stopwatch = self.stopwatch.max(reading.stopwatch);
        Millis::try_from(self.shown.as_millis()).unwrap_or(Millis::MAX)
    }

    /// Adopts another clock's time, jumping forward or back. That time is known only within
    /// `bounds`, because the message's delay is uncertain. A clock that is already within the
    /// bounds is left unchanged.
    pub fn follow(&mut self, reading: Reading, bounds: RangeInclusive<Millis>) {
        let passed = reading.stopwatch.saturating_sub(self.stopwatch);
        let steady = self.shown.saturating_add(passed);
        let (earliest, latest) = bounds.into_inner();
        self.shown = steady
            .min(Duration::from_millis(latest))
            .max(Duration::from_millis(earliest));
        self.stopwatch = self.stopwatch.max(reading.stopwatch);
    }
}
