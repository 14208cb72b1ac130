//! Chooses how many bytes a worker requests from a coordinator at a time.
//!
//! Requested bytes queue up before a slow link, and heartbeats wait behind them. So requests are sized to arrive
//! within [`REQUEST_TIME`], whatever the link's rate.

use std::time::Duration;

use aureole_store::PART_BYTES;
use tokio::time::Instant;

use crate::limits::{PACE_KEPT, REQUEST_BYTES_MIN, REQUEST_TIME};

/// The size of the next request to one coordinator.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pace {
    pub(super) bytes: u64,
    /// Whether a larger request would take too long.
    is_at_limit: bool,
    measured: Instant,
}

impl Pace {
    pub(super) fn new() -> Self {
        Self {
            bytes: 2 * REQUEST_BYTES_MIN,
            is_at_limit: false,
            measured: Instant::now(),
        }
    }

    /// Forgets an old measurement.
    pub(super) fn current(self) -> Self {
        match self.measured.elapsed() < PACE_KEPT {
            true => self,
            false => Self::new(),
        }
    }

    /// Returns the pace after a request that brought so many bytes.
    pub(super) fn after(self, bytes: u64, took: Duration) -> Self {
        // A short request that was quick says nothing about the rate.
        if bytes < self.bytes && took <= REQUEST_TIME {
            return self;
        }
        let scale = REQUEST_TIME.div_duration_f64(took).min(2.0);
        Self {
            bytes: ((bytes as f64 * scale) as u64).clamp(REQUEST_BYTES_MIN, PART_BYTES),
            is_at_limit: scale < 2.0,
            measured: Instant::now(),
        }
    }

    /// Returns whether this coordinator is much slower than one whose requests have `best` bytes.
    pub(super) fn lags_behind(self, best: u64) -> bool {
        self.is_at_limit && 2 * self.bytes <= best
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::{HEARTBEAT_TIMEOUT, TRANSFERS_AT_ONCE};

    #[test]
    fn requests_fill_a_link_and_leave_time_for_a_heartbeat_as_its_rate_changes() {
        let mut pace = Pace::new();
        for megabits in [2, 100, 5, 20, 2, 50] {
            let queue =
                |bytes| Duration::from_micros(bytes * 8 * TRANSFERS_AT_ONCE as u64 / megabits);
            for _ in 0..8 {
                pace = pace.after(pace.bytes, queue(pace.bytes));
            }
            assert!(
                (REQUEST_TIME / 2..HEARTBEAT_TIMEOUT / 2).contains(&queue(pace.bytes)),
                "{megabits}: {pace:?}"
            );
            assert_eq!(pace.lags_behind(PART_BYTES), megabits < 100);
        }
    }
}
