//! Logs how long the ledger's lock is held, if the log's filter has this module at the level `debug`.

use std::time::{Duration, Instant};

use tracing::Level;

/// Shorter holds are not logged. Reading one record takes a few microseconds.
const LOGGED_FROM: Duration = Duration::from_micros(100);

/// Runs work that holds the lock.
pub(super) fn timed<R>(work: impl FnOnce() -> R) -> R {
    let begun = begin();
    let result = work();
    if let Some(begun) = begun {
        log(begun.elapsed());
    }
    result
}

// Not a part of `timed`, which is compiled once for each of its many callers.
fn begin() -> Option<Instant> {
    tracing::enabled!(Level::DEBUG).then(Instant::now)
}

fn log(held: Duration) {
    if held >= LOGGED_FROM {
        let held_micros = u64::try_from(held.as_micros()).unwrap_or(u64::MAX);
        tracing::debug!(held_micros, "the ledger was locked");
    }
}
