//! What further threads give a proof, and the memory that they take. The planner, the quotas and the workers all use
//! these figures.
//!
//! The speed-up follows Amdahl's law. Its constants fit the calculated speed-ups in `docs/benchmarks.md`: on 64 cores
//! about 2 at k = 9, 4 to 9 at k = 11, and 20 to 35 from k = 14 on.

use super::{MemoryNeed, ProvingSpeed, speedup};
use crate::limits::{DURATION_US_MAX, THREADS_MAX};
use crate::{Stage, State, TaskKind, Timings};

/// The level from which estimates and charges depend on how many threads a circuit can use.
const LEVEL: u32 = 12;

/// Thousandths of every proof that more threads do not shorten.
const SERIAL_MIN: u64 = 18;

/// Units of work that they do not shorten either: waking threads, and waiting for the last job of each step.
const SERIAL_WORK: u64 = 16_000;

/// Thousandths of the smallest proofs that they do not shorten.
const SERIAL_MAX: u64 = 500;

/// A circuit's estimate of memory includes this many threads.
const THREADS_ESTIMATED: u32 = 2;

/// Each further thread takes the estimate divided by this, for its stack, its buffers and its allocator's pages.
/// With 64 threads, each took 1.5 MiB for Orchard's Action, and 7 MiB for circuits of 460 and 780 MiB.
const THREAD_PART: u64 = 24;

/// The most that a further thread takes, because its buffers have a largest size.
const THREAD_BYTES_MAX: u64 = 8 << 20;

/// A shorter proof is charged by its lease's threads alone. Its processor time may be mostly a plugin's compilation.
const CHANGING_PROOF_US_MIN: u64 = 1_000_000;

/// Returns the thousandths of a proof that more threads do not shorten.
fn serial(work: u64) -> u64 {
    (SERIAL_MIN + 1000 * SERIAL_WORK / work.max(1)).min(SERIAL_MAX)
}

// === impl ProvingSpeed ===

impl ProvingSpeed {
    /// Returns the most threads that a proof of `work` units gets. They reach two thirds of the speed of any number.
    /// A work of 0 is unknown, and has no limit.
    pub fn useful_threads(work: u64) -> u32 {
        match work {
            0 => u32::MAX,
            work => u32::try_from(2000_u64.div_ceil(serial(work))).unwrap_or(u32::MAX),
        }
    }
}

// === impl MemoryNeed ===

impl MemoryNeed {
    /// Returns the bytes that a proof on `threads` threads takes beyond its circuit's estimate.
    pub fn of_threads(estimate_bytes: u64, threads: u32) -> u64 {
        let further = u64::from(threads.saturating_sub(THREADS_ESTIMATED));
        further * (estimate_bytes / THREAD_PART).min(THREAD_BYTES_MAX)
    }

    /// Returns the need of an attempt on `threads` threads.
    #[must_use]
    pub fn with_threads(self, threads: u32) -> Self {
        let more = Self::of_threads(self.least, threads);
        Self {
            bytes: self.bytes.saturating_add(more),
            least: self.least.saturating_add(more),
        }
    }
}

// === impl State ===

impl State {
    /// Returns a proof's units of work; 0 for other tasks, and for a circuit without that figure.
    pub(crate) fn work_of(&self, kind: &TaskKind) -> u64 {
        match kind {
            TaskKind::Prove { circuit, .. } => {
                self.provable_circuit(circuit).map_or(0, |(_, it)| it.work)
            }
            TaskKind::InspectPlugin { .. } | TaskKind::PrepareCircuit { .. } => 0,
        }
    }

    /// Returns the speed-up of a task on `threads` threads, in thousandths.
    pub(crate) fn speedup_of(&self, kind: &TaskKind, threads: u32) -> u64 {
        let work = self.work_of(kind);
        if work == 0 || self.level() < LEVEL {
            return speedup(threads);
        }
        let threads = u64::from(threads.max(1));
        1_000_000 * threads / (1000 + serial(work) * (threads - 1))
    }

    /// Returns the fewest threads that an attempt may be left with, after it has given cores to later ones.
    pub(crate) fn fewest_threads(&self, leased: u32) -> u32 {
        if self.level() < LEVEL { leased } else { 1 }
    }

    /// Returns the microseconds that an attempt's proving would have taken on one thread.
    ///
    /// A long proof takes free cores and gives them back, so it may have had more or fewer threads than `leased`. The
    /// attempt's processor time shows both.
    pub(crate) fn one_thread_us(
        &self,
        kind: &TaskKind,
        timings: &Timings,
        leased: u32,
        processor_ms: Option<u64>,
    ) -> u64 {
        let of = |stage| timings.get(&stage).map_or(0, |it| DURATION_US_MAX.min(*it));
        let took = of(Stage::Prove);
        let on = |threads| took * self.speedup_of(kind, threads) / 1000;
        let may_have_changed = self.level() >= LEVEL && took >= CHANGING_PROOF_US_MIN;
        let Some(processor_ms) = processor_ms.filter(|_| may_have_changed) else {
            return on(leased);
        };
        let before = of(Stage::Witness) + of(Stage::Keygen) + of(Stage::Check);
        let computed = processor_ms.saturating_mul(1000).saturating_sub(before);
        let busy = u32::try_from(computed.div_ceil(took)).unwrap_or(THREADS_MAX);
        on(busy.min(THREADS_MAX).max(leased)).min(computed.max(took))
    }
}
