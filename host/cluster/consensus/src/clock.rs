//! The clock for proposals. It is based on this machine's clocks, and is never behind the newest
//! time in the ledger. Followers follow the leader's clock.

use std::sync::Arc;
use std::time::Duration;

use aureole_ledger::{Millis, SteadyClock};
use parking_lot::Mutex;

use crate::config::Clock;
use crate::limits::CLOCK_WRONG_MS;
use crate::machine::Facts;

/// The ledger's clock on this member.
#[derive(Debug)]
pub(crate) struct LedgerClock {
    clocks: Arc<dyn Clock>,
    facts: Arc<Facts>,
    steady: Mutex<ClockState>,
}

#[derive(Debug)]
struct ClockState {
    clock: SteadyClock,
    /// Whether the warning about a wrong wall clock was logged.
    told: bool,
}

// === impl LedgerClock ===

impl LedgerClock {
    pub(crate) fn new(clocks: Arc<dyn Clock>, facts: Arc<Facts>) -> Self {
        let steady = Mutex::new(ClockState {
            clock: SteadyClock::new(clocks.read()),
            told: false,
        });
        Self {
            clocks,
            facts,
            steady,
        }
    }

    /// Returns the time. Must not be called while the state's lock is held.
    pub(crate) fn now(&self) -> Millis {
        let newest = self.facts.read(aureole_ledger::State::time);
        let mut steady = self.steady.lock();
        let reading = self.clocks.read();
        let now = steady.clock.now(reading, newest);
        let wrong = now.abs_diff(reading.wall) > CLOCK_WRONG_MS;
        if wrong && !steady.told {
            tracing::warn!(
                wall_ms = reading.wall,
                cluster_ms = now,
                "this machine's clock and the cluster's differ: synchronise this clock, or find \
                 the machine whose clock is wrong"
            );
        }
        steady.told = wrong;
        now
    }

    /// Reads the monotonic clock, for [`Self::follow`].
    pub(crate) fn stopwatch(&self) -> Duration {
        self.clocks.read().stopwatch
    }

    /// Adopts the leader's time, which was requested when the stopwatch showed `asked`. Must not be
    /// called on a leader, whose time never goes back.
    pub(crate) fn follow(&self, leaders: Millis, asked: Duration) {
        let mut steady = self.steady.lock();
        let reading = self.clocks.read();
        let waited = reading.stopwatch.saturating_sub(asked).as_millis();
        // Add one millisecond for the fraction that was rounded away.
        let waited = Millis::try_from(waited).unwrap_or(Millis::MAX);
        let latest = leaders.saturating_add(waited).saturating_add(1);
        steady.clock.follow(reading, leaders..=latest);
    }
}
