//! A short measurement of the limbs against the scalar arithmetic.
//!
//! NEON multiplies twice as fast as the scalar instructions on some Arm cores, and slower on others. No feature flag
//! tells these cores apart.

use std::{
    hint::black_box,
    time::{Duration, Instant},
};

use super::{Arithmetic, Kind, Lanes};
use crate::Coordinate;

/// The runs of each arithmetic. The fastest counts, so a cold cache or a preemption changes nothing.
const RUNS: usize = 5;

/// The additions of points in one run. They take some microseconds, which is a hundred ticks of a phone's clock.
const ADDITIONS: usize = 3;

/// Whether the limbs are faster for every curve of this build.
pub(super) fn limbs_win() -> bool {
    let curves = [
        time::<pasta_curves::Fq>,
        #[cfg(feature = "bn254")]
        time::<halo2curves_axiom::bn256::Fq>,
        #[cfg(feature = "bls12-381")]
        time::<midnight_curves::Fp>,
    ];
    curves.into_iter().all(limbs_win_by)
}

/// The two take turns, so that a change of the clock rate meets both.
fn limbs_win_by(mut time: impl FnMut(Arithmetic) -> Duration) -> bool {
    let [mut scalar, mut limbs] = [Duration::MAX; 2];
    for _ in 0..RUNS {
        scalar = scalar.min(time(Arithmetic::SCALAR));
        limbs = limbs.min(time(Arithmetic(Kind::Portable)));
    }
    limbs < scalar
}

/// Times the operations of additions in an MSM. Of all kernels, they unpack the most for each product.
fn time<F: Coordinate>(arithmetic: Arithmetic) -> Duration {
    let lanes = Lanes::<F>::new(arithmetic);
    let [mut x, mut y, mut factor, mut slope] = [lanes.splat(black_box(-F::UNIT)); 4];
    let start = Instant::now();
    for _ in 0..ADDITIONS {
        let packed = lanes.pack(black_box(&x));
        for _ in 0..2 {
            lanes.unpack(&mut slope, black_box(packed.each_ref()));
            lanes.sub_factor(&mut factor, &slope, &y);
            lanes.mul_assign(&mut y, &factor);
            lanes.mul(&mut slope, &x, &y);
        }
        lanes.square(&mut factor, &slope);
        lanes.third_root(&mut x, &y, &mut factor);
        lanes.mul_assign(&mut factor, &slope);
        lanes.sub_from(&mut y, &factor);
    }
    black_box((&x, &y));
    start.elapsed()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_faster_arithmetic_wins_whichever_run_is_preempted() {
        for (scalar, limbs, expected) in [(10, 9, true), (9, 10, false), (0, 0, false)] {
            for preempted in 0..2 * RUNS {
                let mut runs = 0..;
                let time = |arithmetic| {
                    let own = if arithmetic == Arithmetic::SCALAR {
                        scalar
                    } else {
                        limbs
                    };
                    Duration::from_micros(own + 4000 * u64::from(runs.next() == Some(preempted)))
                };
                assert_eq!(limbs_win_by(time), expected);
            }
        }
    }

    /// x86-64 has a 128-bit product, and the plain limbs take over twice as many multiplications.
    #[cfg(target_arch = "x86_64")]
    #[test]
    fn plain_limbs_lose_on_a_64_bit_processor() {
        assert!((0..20).filter(|_| limbs_win()).count() < 10);
    }
}
