//! Times work in this process and in all processes below it, the node included.

use std::process;
use std::time::{Duration, Instant};

use rustix::process::{WaitOptions, wait};

use crate::figures;

/// Work is repeated for this long, because Linux counts processor time in steps of 10 ms.
const MEASURED: Duration = Duration::from_millis(500);

/// A command kills its child processes at its end, and does not wait until they are gone.
const SETTLE: Duration = Duration::from_millis(50);

/// The mean of the repetitions.
pub(super) struct Time {
    pub(super) clock_ms: f64,
    pub(super) processor_ms: f64,
}

/// Makes this process fit for measuring.
pub(super) fn start() -> anyhow::Result<()> {
    // The children that outlive a command become ours, so their time is counted.
    #[cfg(target_os = "linux")]
    rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?;
    // Splitting work among threads adds to it, so one thread takes the least processor time.
    let threads = rayon::ThreadPoolBuilder::new().num_threads(1);
    Ok(threads.build_global()?)
}

pub(super) fn time<T>(mut work: impl FnMut() -> anyhow::Result<T>) -> anyhow::Result<Time> {
    let before = processor_seconds()?;
    let begun = Instant::now();
    let mut repetitions = 0.0;
    while repetitions == 0.0 || begun.elapsed() < MEASURED {
        std::hint::black_box(work()?);
        repetitions += 1.0;
    }
    Ok(Time {
        clock_ms: begun.elapsed().as_secs_f64() * 1e3 / repetitions,
        processor_ms: (processor_seconds()? - before) * 1e3 / repetitions,
    })
}

fn processor_seconds() -> anyhow::Result<f64> {
    std::thread::sleep(SETTLE);
    // A process that has ended counts only once its parent has waited for it.
    while let Ok(Some(_)) = wait(WaitOptions::NOHANG) {}
    // A child of the node may end while its time is read.
    figures::seconds(process::id()).or_else(|_| figures::seconds(process::id()))
}
