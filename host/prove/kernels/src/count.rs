//! Counts the field multiplications of a piece of work, and times them alone. Only the bench is built with this.

use std::{
    hint::black_box,
    sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    time::Instant,
};

use crate::{
    Arithmetic, Field,
    lanes::{AnyVector, LANES, Lanes, Row},
};

/// Operations that are timed at once, and how often. The fastest run counts.
const OPERATIONS: usize = 4096;
const RUNS: usize = 200;

static IS_COUNTING: AtomicBool = AtomicBool::new(false);

/// Products, squares, sums of two products, and products and such sums with constants, each of a whole vector.
static COUNTS: [AtomicU64; 5] = [const { AtomicU64::new(0) }; 5];

/// The multiplications in vectors that a piece of work took.
#[derive(Clone, Copy, Debug)]
pub struct Multiplications([u64; 5]);

#[inline(always)]
pub(crate) fn note(operation: &str) {
    let kind = match operation {
        "mul" | "mul_assign" => 0,
        "square" => 1,
        "mul_pair" => 2,
        "scale" | "scale_assign" => 3,
        "scale_pair" => 4,
        _ => return,
    };
    if IS_COUNTING.load(Relaxed) {
        COUNTS[kind].fetch_add(1, Relaxed);
    }
}

impl Multiplications {
    /// Counts on all threads of the process while `work` runs.
    pub fn of<T>(work: impl FnOnce() -> T) -> (Self, T) {
        IS_COUNTING.store(true, Relaxed);
        let result = work();
        IS_COUNTING.store(false, Relaxed);
        (
            Self(COUNTS.each_ref().map(|count| count.swap(0, Relaxed))),
            result,
        )
    }

    /// Of single field elements.
    #[must_use]
    pub fn total(self) -> u64 {
        let [products, squares, pairs, scaled, scaled_pairs] = self.0;
        (products + squares + scaled + 2 * (pairs + scaled_pairs)) * LANES as u64
    }

    /// Their time on one thread that does nothing else, with all operands in its cache.
    #[must_use]
    pub fn least_seconds<F: Field>(self) -> f64 {
        let lanes = Lanes::<F>::new(Arithmetic::fastest());
        let a = lanes.geometric(F::ONE + F::ONE, -F::ONE - F::ONE);
        let m = lanes.multiplier(F::ONE + F::ONE);
        let best = |operation: &dyn Fn(&mut [Row], &[Row])| {
            let run = |_| {
                let (mut out, start) = (AnyVector::<F>::default(), Instant::now());
                (0..OPERATIONS).for_each(|_| operation(black_box(&mut out), black_box(&a)));
                start.elapsed()
            };
            (0..RUNS).map(run).min().unwrap_or_default().as_secs_f64() / OPERATIONS as f64
        };
        let each = [
            best(&|out, a| lanes.mul(out, a, a)),
            best(&|out, a| lanes.square(out, a)),
            best(&|out, a| lanes.mul_pair(out, a, a, a, a)),
            best(&|out, a| lanes.scale(out, a, &m)),
            best(&|out, a| lanes.scale_pair(out, a, &m, a, &m)),
        ];
        let times = each.iter().zip(self.0);
        times.map(|(each, count)| each * count as f64).sum()
    }
}
