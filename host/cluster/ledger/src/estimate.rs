//! Predicts the time and memory of a task from its circuit's shape, corrected by earlier
//! measurements.
//!
//! Uses only integers, so that all members get the same result. Workers' reports are clamped, so a
//! dishonest worker can change estimates only by a limited factor.

mod threads;

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::limits::{
    DURATION_US_MAX, INSPECT_WORK_US, LONG_TASK_MS, MEMORY_ASSUMED_BYTES, MEMORY_CORRECTION_MAX,
    PREPARE_WORK_US, PROOF_WORK_US, SAMPLES_MAX, WORK_UNIT_NANOS,
};
use crate::{CircuitId, Millis, Stage, State, TaskKind, TaskRecord, Timings};

/// Measurements of a circuit's proofs in this cluster, as moving averages over about the newest
/// `SAMPLES_MAX`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct Measured {
    /// Proofs that were counted.
    #[n(0)]
    pub proofs: u32,
    /// Microseconds that proving takes on one thread.
    #[n(1)]
    pub prove_us: u64,
    /// Microseconds to compute and check the witness. Both steps are single-threaded.
    #[n(2)]
    pub witness_us: u64,
    /// Microseconds of making the keys; 0 when it was not reported.
    #[n(3)]
    pub keygen_us: u64,
    /// The highest peak memory of an attempt, decaying slowly; 0 when it was not reported.
    #[n(4)]
    pub peak_memory_bytes: u64,
}

/// How fast this cluster's workers are, over all circuits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[cbor(map)]
pub struct ProvingSpeed {
    /// Proofs that were counted.
    #[n(0)]
    pub proofs: u32,
    /// Nanoseconds that one unit of `CircuitFacts::work` takes on one thread.
    #[n(1)]
    pub unit_nanos: u64,
}

/// The source of an estimate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Basis {
    /// This circuit was proved here before.
    Measured {
        /// The number of measured proofs.
        proofs: u32,
    },
    /// The circuit's shape, and how fast other circuits were proved here.
    Shape {
        /// The number of proofs that the speed was measured on; 0 means the built-in default.
        proofs: u32,
    },
    /// A fixed default: for an inspection, a preparation, or a circuit without figures.
    Assumed,
}

/// The expected time and memory of an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Estimate {
    /// The expected duration.
    pub duration_ms: Millis,
    /// The expected peak memory.
    pub memory: MemoryNeed,
    /// The source of both figures.
    pub basis: Basis,
}

/// The memory to set aside for an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemoryNeed {
    /// The bytes to set aside. A smaller worker sets aside all its memory.
    pub bytes: u64,
    /// The minimum: a worker with less memory is too small for the task. It is predicted from the
    /// circuit's shape, as on the worker, and ignores measured peaks. So a measurement never rules
    /// out a worker that proved the circuit, or admits one that would refuse it.
    pub least: u64,
}

/// Returns the speed-up of proving with `threads` threads over one thread, in thousandths, for a task whose work is
/// unknown.
///
/// Each doubling gives a factor of 1.63, as measured with one and two threads. So two concurrent
/// proofs with one thread each are 22% faster than two consecutive proofs with two threads.
pub fn speedup(threads: u32) -> u64 {
    let threads = u64::from(threads.max(1));
    let (mut base, mut factor) = (1, 1000);
    while base * 2 <= threads {
        base *= 2;
        factor = factor * 163 / 100;
    }
    factor + factor * 63 / 100 * (threads - base) / base
}

/// Returns the thread-milliseconds that an attempt used, as its worker reports. Its proving counts with
/// `prove_us`, the time on one thread.
pub(crate) fn thread_ms(timings: &Timings, prove_us: u64) -> u64 {
    let parts = timings
        .iter()
        .filter(|(stage, _)| !matches!(stage, Stage::Queue | Stage::Gpu));
    let micros = parts.map(|(stage, micros)| {
        if *stage == Stage::Prove {
            prove_us
        } else {
            (*micros).min(DURATION_US_MAX)
        }
    });
    (micros.sum::<u64>() / 1000).max(1)
}

/// Moves an average towards a sample: the mean of the first `SAMPLES_MAX`, then exponential.
fn average(old: u64, sample: u64, count: u32) -> u64 {
    let parts = u64::from(count.clamp(1, SAMPLES_MAX));
    if sample >= old {
        old.saturating_add((sample - old) / parts)
    } else {
        old - (old - sample) / parts
    }
}

// === impl MemoryNeed ===

impl MemoryNeed {
    /// Returns the bytes to set aside on a worker with `memory_bytes`; `None` when the worker is
    /// too small for the task. A worker that does not report its memory (0) is never too small.
    pub fn on(self, memory_bytes: u64) -> Option<u64> {
        match memory_bytes {
            0 => Some(self.bytes),
            memory if memory < self.least => None,
            memory => Some(self.bytes.min(memory)),
        }
    }

    const fn guess(bytes: u64) -> Self {
        Self { bytes, least: 0 }
    }
}

// === impl Measured ===

impl Measured {
    /// Counts a proof that would have taken `prove_us` on one thread.
    pub(crate) fn count(&mut self, timings: &Timings, prove_us: u64, peak: Option<u64>) {
        let of = |stage| {
            timings
                .get(&stage)
                .copied()
                .unwrap_or(0)
                .min(DURATION_US_MAX)
        };
        self.proofs = self.proofs.saturating_add(1);
        self.prove_us = average(self.prove_us, prove_us, self.proofs);
        let witness = of(Stage::Witness) + of(Stage::Check);
        self.witness_us = average(self.witness_us, witness, self.proofs);
        self.count_keygen(timings);
        if let Some(peak) = peak {
            self.peak_memory_bytes = peak.max(self.peak_memory_bytes / 16 * 15);
        }
    }

    /// Records the time of key generation. A warm attempt generates no keys and changes nothing.
    pub(crate) fn count_keygen(&mut self, timings: &Timings) {
        let keygen = timings.get(&Stage::Keygen).copied().unwrap_or(0);
        if keygen > 0 {
            self.keygen_us = keygen.min(DURATION_US_MAX);
        }
    }
}

// === impl ProvingSpeed ===

impl ProvingSpeed {
    /// Counts a proof of `work` units that would have taken `prove_us` on one thread.
    pub(crate) fn count(&mut self, work: u64, prove_us: u64) {
        let Some(nanos) = prove_us.saturating_mul(1000).checked_div(work) else {
            return;
        };
        self.proofs = self.proofs.saturating_add(1);
        self.unit_nanos = average(self.unit_nanos, nanos, self.proofs);
    }
}

/// Microseconds by part.
struct StageMicros {
    prove: u64,
    witness: u64,
    keygen: u64,
    basis: Basis,
}

// === impl State ===

impl State {
    /// Estimates an attempt at a task of some kind.
    pub fn estimate(&self, kind: &TaskKind, threads: u32, warm: bool) -> Estimate {
        let parts = self.parts(kind);
        let keygen = if warm { 0 } else { parts.keygen };
        let parallel = (parts.prove.saturating_add(keygen)).saturating_mul(1000)
            / self.speedup_of(kind, threads);
        Estimate {
            duration_ms: parallel.saturating_add(parts.witness).div_ceil(1000),
            memory: self.memory_need(kind).with_threads(threads),
            basis: parts.basis,
        }
    }

    /// Returns the thread-milliseconds that a task is charged for: at least one.
    pub(crate) fn charge_of(&self, kind: &TaskKind) -> u64 {
        let parts = self.parts(kind);
        (parts.prove.saturating_add(parts.witness) / 1000).max(1)
    }

    /// Returns the nanoseconds that a unit of `CircuitFacts::work` is expected to take on one thread.
    pub fn unit_nanos(&self) -> u64 {
        match self.proving_speed().proofs {
            0 => WORK_UNIT_NANOS,
            _ => self.proving_speed().unit_nanos,
        }
    }

    /// Says whether an attempt with so much memory is expected to hold its slot for long.
    pub(crate) fn is_long(&self, kind: &TaskKind, memory_bytes: u64) -> bool {
        match kind {
            TaskKind::Prove { .. } => self.charge_of(kind) >= LONG_TASK_MS,
            TaskKind::InspectPlugin { .. } | TaskKind::PrepareCircuit { .. } => {
                memory_bytes > MEMORY_ASSUMED_BYTES
            }
        }
    }

    /// Returns the memory that an attempt at a task needs, raised to the need that a worker
    /// reported.
    ///
    /// The memory of a proof is calculated from the shape, with the same arithmetic as on the
    /// workers. A worker that reports more is not believed, or the proof would wait forever for a
    /// machine that does not exist. If a circuit has no such figure, a worker may correct the
    /// assumption within the limits for measurements.
    pub(crate) fn need_of(&self, task: &TaskRecord) -> MemoryNeed {
        let need = self.memory_need(&task.kind);
        let most = match (task.kind, need.least) {
            (TaskKind::Prove { .. }, 0) => need.bytes.saturating_mul(MEMORY_CORRECTION_MAX),
            (TaskKind::Prove { .. }, predicted) => predicted,
            (TaskKind::InspectPlugin { .. } | TaskKind::PrepareCircuit { .. }, _) => u64::MAX,
        };
        let needed = task.needed_bytes.map(|needed| needed.min(most));
        needed.map_or(need, |needed| MemoryNeed {
            bytes: need.bytes.max(needed),
            least: need.least.max(needed),
        })
    }

    /// Returns the memory that an attempt at a task of some kind needs.
    pub fn memory_need(&self, kind: &TaskKind) -> MemoryNeed {
        let TaskKind::Prove { circuit, .. } = kind else {
            return MemoryNeed::guess(MEMORY_ASSUMED_BYTES);
        };
        let known = self.provable_circuit(circuit);
        let (predicted, measured) = known.map_or((0, 0), |(record, facts)| {
            (facts.memory_bytes, record.measured.peak_memory_bytes)
        });
        match (predicted, measured) {
            (0, 0) => MemoryNeed::guess(MEMORY_ASSUMED_BYTES),
            (0, measured) => MemoryNeed::guess(with_margin(measured)),
            (predicted, measured) => {
                let least = predicted / MEMORY_CORRECTION_MAX;
                let most = predicted.saturating_mul(MEMORY_CORRECTION_MAX);
                let bytes = match measured {
                    0 => predicted,
                    measured => with_margin(measured).clamp(least, most),
                };
                MemoryNeed {
                    bytes,
                    least: predicted,
                }
            }
        }
    }

    fn parts(&self, kind: &TaskKind) -> StageMicros {
        let fixed = |prove| StageMicros {
            prove,
            witness: 0,
            keygen: 0,
            basis: Basis::Assumed,
        };
        match kind {
            TaskKind::InspectPlugin { .. } => fixed(INSPECT_WORK_US),
            TaskKind::PrepareCircuit { .. } => fixed(PREPARE_WORK_US),
            TaskKind::Prove { circuit, .. } => self.proof_parts(circuit),
        }
    }

    fn proof_parts(&self, circuit: &CircuitId) -> StageMicros {
        let record = self.circuit(circuit);
        let measured = record.map(|record| record.measured).unwrap_or_default();
        let work = self.provable_circuit(circuit).map_or(0, |(_, it)| it.work);
        let pace = self.proving_speed();
        let (prove, basis) = match (measured.proofs, work) {
            (0, 0) => (PROOF_WORK_US, Basis::Assumed),
            (0, work) => {
                let nanos = self.unit_nanos();
                let proofs = pace.proofs;
                (work.saturating_mul(nanos) / 1000, Basis::Shape { proofs })
            }
            (proofs, _) => (measured.prove_us, Basis::Measured { proofs }),
        };
        let prove = prove.min(DURATION_US_MAX);
        StageMicros {
            prove,
            witness: measured.witness_us,
            // Keys take a sixth of a proof on one thread, measured for k of 12 and 14.
            keygen: if measured.keygen_us == 0 {
                prove / 6
            } else {
                measured.keygen_us
            },
            basis,
        }
    }
}

/// Adds a quarter to a measured peak, because peaks are only sampled and inputs differ.
const fn with_margin(bytes: u64) -> u64 {
    bytes.saturating_add(bytes / 4)
}
