//! Estimates the time for keys and proofs on this machine from one short measurement.
//!
//! A circuit's work is counted from its shape, in terms of an MSM, and one MSM is
//! timed. `cargo xtask bench prove` compares this with real proofs.

use std::time::{Duration, Instant};

use aureole_ir::Shape;
use aureole_kernels::{Field as _, Vesta, powers};
use aureole_plonk::{Footprint, Generators};
use pasta_curves::Fp;

use crate::Error;

/// The sizes that are measured. Above them, times grow with the rows.
const MEASURED_K_MIN: u32 = 3;
/// See [`MEASURED_K_MIN`].
const MEASURED_K_MAX: u32 = 12;

/// Runs of which the fastest counts: another process may take a core at any moment.
const RUNS: usize = 3;

/// MSMs that the opening argument is worth. Its rounds follow one another, so cores wait.
const OPENING: u64 = 10;

/// The work of one of its rounds, however few generators are left: doublings and inversions.
const ROUND: u64 = 400;

/// The measured MSM has no table, and takes so many times as long as one with a table.
const WITHOUT_TABLE: f64 = 1.38;

/// A machine's speed with circuits of one size.
#[derive(Clone, Copy, Debug)]
pub struct Speed {
    /// The rows that were measured.
    rows: usize,
    /// Of one MSM, while every thread computes one.
    msm: Duration,
    arithmetic: &'static str,
}

impl Speed {
    /// The k whose parameters [`Speed::measure`] wants for a circuit's.
    #[must_use]
    pub fn measured_k(k: u32) -> u32 {
        k.clamp(MEASURED_K_MIN, MEASURED_K_MAX)
    }

    /// Measures, in about a tenth of a second, on all of rayon's threads.
    ///
    /// # Errors
    /// [`Error::Panicked`], if the prover's arithmetic does.
    pub fn measure(params: &Generators<Vesta>) -> Result<Self, Error> {
        let (bases, threads) = (
            params.for_coefficients(),
            rayon::current_num_threads() as u32,
        );
        let scalars = powers(Fp::from(0x9e37_79b9_7f4a_7c15))
            .skip(4)
            .take(bases.count());
        let scalars: Vec<_> = scalars.map(Fp::integer).collect();
        let run = |_| {
            let start = Instant::now();
            rayon::broadcast(|_| {
                std::hint::black_box(bases.multiexp(scalars.iter().copied().enumerate()))
            });
            start.elapsed() / threads
        };
        Ok(Self {
            rows: 1 << bases.count().ilog2(),
            msm: crate::rebuild::guard("measuring", || {
                (0..RUNS).map(run).min().unwrap_or_default()
            })?,
            arithmetic: params.arithmetic().name(),
        })
    }

    /// What was measured, in words.
    #[must_use]
    pub fn basis(&self) -> String {
        format!(
            "a commitment to 2^{} rows took {:.2} ms here, on {} threads with {} arithmetic; the estimate is right \
             within a factor of two while the machine is equally busy",
            self.rows.ilog2(),
            self.msm.as_secs_f64() * 1000.0,
            rayon::current_num_threads(),
            self.arithmetic,
        )
    }

    /// Making the proving key.
    #[must_use]
    pub fn keygen(&self, shape: &Shape) -> Duration {
        self.time(Footprint::of(shape, 1).key_work)
    }

    /// Making one proof with warm keys.
    #[must_use]
    pub fn proof(&self, shape: &Shape) -> Duration {
        self.time(proof_work(shape))
    }

    /// Work of that size, as a backend counts it.
    #[must_use]
    pub fn time(&self, work: u64) -> Duration {
        let measured = WITHOUT_TABLE * Footprint::commitment_work(self.rows.ilog2()) as f64;
        let seconds = self.msm.as_secs_f64() * work as f64 / measured;
        Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX)
    }
}

/// The time of one proof on any machine, in terms of an MSM.
#[must_use]
pub fn proof_work(shape: &Shape) -> u64 {
    work(shape, 1)
}

/// The same for a proof of so many witnesses.
pub(crate) fn work(shape: &Shape, witnesses: u32) -> u64 {
    Footprint::of(shape, witnesses).proof_work
        + OPENING * Footprint::commitment_work(shape.k)
        + ROUND * u64::from(shape.k)
}
