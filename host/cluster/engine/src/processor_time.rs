//! Adds up the processor time that child processes use for one attempt.
//!
//! A child serves one request at a time and reports each request's time. The sum belongs to the
//! future that made the requests, so attempts that run at once never mix.

use std::cell::Cell;
use std::future::Future;
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

tokio::task_local! {
    static SPENT_MICROS: Cell<u64>;
}

/// Runs the work, and returns its result with the milliseconds that children reported for it. Requests
/// of tasks that the work spawns are left out.
pub async fn measure<T>(work: impl Future<Output = T>) -> (T, u64) {
    let measured = async {
        let result = work.await;
        (
            result,
            SPENT_MICROS.with(Cell::get).saturating_add(500) / 1000,
        )
    };
    SPENT_MICROS.scope(Cell::new(0), measured).await
}

/// Counts a child's report, if the caller is being measured.
pub(crate) fn add(micros: u64) {
    let _ = SPENT_MICROS.try_with(|spent| spent.set(spent.get().saturating_add(micros)));
}

/// The processor time of all threads of this process so far, in user and kernel mode.
pub(crate) fn of_this_process() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap_or_default()
}
