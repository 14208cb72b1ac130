//! Chooses an arithmetic by a short check of its results, and a short measurement.
//!
//! NEON multiplies twice as fast as the scalar instructions on some Arm cores, and slower on others. The long limbs of
//! x86-64 depend on how many multipliers a core has. No feature flag tells these cores apart.

use std::{
    hint::black_box,
    time::{Duration, Instant},
};

use super::{AnyVector, Arithmetic, LANES, Lanes, each_lane};
use crate::{Coordinate, Field, curve::Adder, curve::Points};

/// The rounds of a race. The majority counts, so a cold cache or a preemption changes nothing.
const ROUNDS: usize = 31;

/// The vectors of points that one run adds. They take some microseconds, which is a hundred ticks of a phone's clock.
const ADDITIONS: usize = 16;

/// The named arithmetic or the fastest, among those with right results.
pub(super) fn choose(named: Option<Arithmetic>) -> Arithmetic {
    let named = named.filter(|named| agrees(*named));
    named.unwrap_or_else(|| winner(&Arithmetic::all(), agrees, wins))
}

/// AVX2 and AVX-512 beat all narrower registers without a race. Each later arithmetic must beat the best so far.
fn winner(
    all: &[Arithmetic],
    agrees: impl Fn(Arithmetic) -> bool,
    wins: impl Fn(Arithmetic, Arithmetic) -> bool,
) -> Arithmetic {
    let is_certain = |it: &Arithmetic| it.name().starts_with("avx") && agrees(*it);
    let first = all.iter().rposition(is_certain).unwrap_or(0);
    all[first + 1..].iter().fold(all[first], |best, next| {
        match agrees(*next) && wins(*next, best) {
            true => *next,
            false => best,
        }
    })
}

/// Whether its results are those of the scalar arithmetic, in every field of this build.
fn agrees(arithmetic: Arithmetic) -> bool {
    let curves = [
        agrees_in::<pasta_curves::Fq, pasta_curves::Fp>,
        #[cfg(feature = "bn254")]
        agrees_in::<halo2curves_axiom::bn256::Fq, halo2curves_axiom::bn256::Fr>,
        #[cfg(feature = "bls12-381")]
        agrees_in::<midnight_curves::Fp, midnight_curves::Fq>,
    ];
    curves.iter().all(|agrees| agrees(arithmetic))
}

fn agrees_in<Base: Coordinate, Scalar: Field>(arithmetic: Arithmetic) -> bool {
    let [own, scalar] = [arithmetic, Arithmetic::SCALAR].map(|arithmetic| {
        let (base, lanes) = (
            Lanes::<Base>::new(arithmetic),
            Lanes::<Scalar>::new(arithmetic),
        );
        let [mut a, mut b, mut c] = [exercise(lanes); 3];
        let m = lanes.multiplier(lanes.elements(&a)[0]);
        lanes.scale_assign(&mut a, &m);
        lanes.scale(&mut b, &a, &m);
        lanes.scale_pair(&mut c, &a, &m, &b, &m);
        lanes.mul_pair(&mut a, &b, &c, &c, &c);
        (base.elements(&exercise(base)), lanes.elements(&a))
    });
    own == scalar
}

/// A vector of full-sized elements that has passed through the operations which every field needs.
#[inline(never)]
fn exercise<F: Coordinate>(lanes: Lanes<F>) -> AnyVector<F> {
    let ratio = (0..9).fold(F::UNIT, |last, _| last.times_itself() + F::UNIT);
    let [mut a, mut b, mut c] = [lanes.geometric(-F::UNIT, ratio); 3];
    lanes.square(&mut b, &a);
    lanes.negate_lanes(&mut b, &each_lane(|lane| lane as u32));
    lanes.third_root(&mut a, &b, &mut c);
    lanes.mul_assign(&mut c, &a);
    lanes.sum_and_difference(&mut a, &mut c);
    lanes.butterfly(&mut a, &mut b);
    lanes.mul_assign(&mut b, &c);
    lanes.add_factor(&mut c, &a, &b);
    lanes.mul(&mut a, &b, &c);
    lanes.sub_factor(&mut c, &a, &b);
    lanes.mul(&mut b, &c, &a);
    lanes.shift(&mut c, &a, &b, 3);
    lanes.add(&mut a, &b, &c);
    lanes.sub(&mut b, &c, &a);
    lanes.unpack(&mut c, lanes.pack(&b).each_ref());
    lanes.load_integers(&mut b, &lanes.integers(&c));
    lanes.sub_from(&mut a, &b);
    let mut square = [a; LANES];
    lanes.transpose(
        square.each_mut().map(|row| &mut **row),
        each_lane(|row| [&*a, &*b][row % 2]),
    );
    lanes.add_assign(&mut a, &square[5]);
    a
}

/// Whether the first is faster for most curves of this build. One curve must not decide for the others: doubles only
/// draw level for BLS12-381 on cores where they save a third for BN254.
fn wins(next: Arithmetic, best: Arithmetic) -> bool {
    let curves = [
        wins_in::<pasta_curves::Fq>,
        #[cfg(feature = "bn254")]
        wins_in::<halo2curves_axiom::bn256::Fq>,
        #[cfg(feature = "bls12-381")]
        wins_in::<midnight_curves::Fp>,
    ];
    2 * curves.iter().filter(|wins| wins([next, best])).count() > curves.len()
}

/// Times additions as an MSM makes them. Of all kernels, they unpack the most for each product.
fn wins_in<F: Coordinate>(both: [Arithmetic; 2]) -> bool {
    let both = both.map(Lanes::<F>::new);
    if both[0].kind == both[1].kind {
        return true;
    }
    // The formulas take any two pairs of coordinates whose x differ.
    let mut sides = both.map(|lanes| {
        let (x, y) = (exercise(lanes), lanes.splat(F::UNIT));
        let addends = Points { x: y, y: x }.pack(lanes);
        (
            Adder::new(lanes, ADDITIONS),
            vec![Points { x, y }; ADDITIONS],
            addends,
        )
    });
    first_wins(|side| {
        let ((adder, sums, addends), start) = (&mut sides[side], Instant::now());
        black_box(adder.add(sums, |_, to| to.unpack(both[side], addends.each_ref())));
        start.elapsed()
    })
}

/// Each round compares two runs that follow each other. A core's speed changes with its clock rate and with its other
/// hyper-thread, by more than the arithmetics differ. So the fastest runs of the whole race would not be comparable.
fn first_wins(mut time: impl FnMut(usize) -> Duration) -> bool {
    let won = (0..ROUNDS).filter(|round| deeper(*round, &mut || time(0) < time(1)));
    won.count() > ROUNDS / 2
}

/// Runs a round so many steps further down the stack. A few positions of the stack slow one side in every run, and a
/// process starts at a random one.
#[inline(never)]
fn deeper(steps: usize, round: &mut dyn FnMut() -> bool) -> bool {
    let step = [0_u8; 128];
    black_box(&step);
    black_box(match steps {
        0 => round(),
        _ => deeper(steps - 1, round),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_faster_arithmetic_wins_whichever_run_is_preempted() {
        for (times, expected) in [([9, 10], true), ([10, 9], false), ([0, 0], false)] {
            for preempted in 0..2 * ROUNDS {
                let mut runs = 0..;
                let time = |side: usize| {
                    Duration::from_micros(
                        times[side] + 4000 * u64::from(runs.next() == Some(preempted)),
                    )
                };
                assert_eq!(first_wins(time), expected);
            }
        }
    }

    #[test]
    fn the_faster_arithmetic_wins_whichever_run_has_its_core_to_itself() {
        for (times, expected) in [([9, 10], true), ([10, 9], false)] {
            for lucky in 0..2 * ROUNDS {
                let mut runs = 0..;
                let time = |side: usize| {
                    Duration::from_micros(times[side] << u8::from(runs.next() != Some(lucky)))
                };
                assert_eq!(first_wins(time), expected);
            }
        }
    }

    #[test]
    fn every_arithmetic_of_this_processor_passes_the_check_and_can_be_named() {
        for arithmetic in Arithmetic::all() {
            assert!(agrees(arithmetic), "{arithmetic:?}");
            assert_eq!(choose(Some(arithmetic)), arithmetic);
        }
    }

    #[cfg(avx512)]
    #[test]
    fn an_arithmetic_is_taken_only_if_it_agrees_and_wins() {
        use crate::lanes::Kind::*;

        let all = [Scalar, Avx2, Fma, Avx512, Fma512, Ifma].map(Arithmetic::of);
        let chosen = |count: usize, wrong: &[_], slow: &[_]| {
            winner(
                &all[..count],
                |it| !wrong.contains(&it.kind),
                |it, _| !slow.contains(&it.kind),
            )
            .kind
        };
        assert_eq!(chosen(6, &[], &[]), Ifma);
        assert_eq!(chosen(6, &[Ifma], &[]), Fma512);
        assert_eq!(chosen(6, &[], &[Ifma]), Fma512);
        assert_eq!(chosen(6, &[Ifma], &[Fma512]), Avx512);
        assert_eq!(chosen(6, &[Avx512, Fma512, Ifma], &[]), Fma);
        assert_eq!(chosen(3, &[], &[Fma]), Avx2);
        assert_eq!(chosen(1, &[], &[]), Scalar);
    }

    /// x86-64 has a 128-bit product, and the plain limbs take over twice as many multiplications.
    #[cfg(target_arch = "x86_64")]
    #[test]
    fn plain_limbs_lose_on_a_64_bit_processor() {
        let limbs = Arithmetic::of(crate::lanes::Kind::Portable);
        assert!((0..20).filter(|_| wins(limbs, Arithmetic::SCALAR)).count() < 10);
    }
}
