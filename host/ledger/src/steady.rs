//! The ledger's clock: it advances like a stopwatch and slowly approaches the wall clock.
//!
//! Leases, back-offs and deadlines are compared with the proposer's time. A wall clock that is set, forth
//! or back, would end every lease at once or none for hours. A [`SteadyClock`] starts at the wall clock,
//! advances with a stopwatch, never runs behind the newest time in the facts, and makes up for a wall
//! clock that shows something else by running at most a twentieth faster or slower.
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

/// A clock that never jumps back, and forth only to catch up with the facts; unless it follows another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SteadyClock {
    /// The stopwatch when it was last looked at.
    stopwatch: Duration,
    /// What was shown then, since the Unix epoch.
    shown: Duration,
}

// === impl SteadyClock ===

impl SteadyClock {
    /// Starts it at the wall clock.
    pub const fn new(reading: Reading) -> Self {
        Self {
            stopwatch: reading.stopwatch,
            shown: Duration::from_millis(reading.wall),
        }
    }

    /// Returns the time, and at least `facts`: the newest time that the facts know, which another
    /// member's clock may have given them.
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

    /// Goes on from another clock's time, forth or back. The other shows something within these bounds: how
    /// long it took to say so is not known exactly, and a clock that may be right is left as it is.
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
