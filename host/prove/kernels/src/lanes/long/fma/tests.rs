//! No sum is rounded, also with operands that take it to its bound.

use std::array::from_fn;

use super::{super::ymm::TwoYmm, product::SPARSE_FOLDED_MAX, *};
use crate::{
    Arithmetic, Field,
    lanes::{
        AnyVector, LANES, Lanes,
        width::{cast, cast_mut},
    },
};

#[inline(always)]
fn lanes_of(register: impl Register) -> [f64; LANES] {
    let mut lanes = [0; LANES];
    register.store(&mut lanes);
    lanes.map(f64::from_bits)
}

/// In tests, every value of a product is compared with its bound.
#[inline(never)]
pub(super) fn assert_within(value: impl Register, bound: f64) {
    for lane in lanes_of(value) {
        assert!(lane.abs() <= bound, "{lane} exceeds {bound}");
    }
}

/// Each product is nearly a quarter, and its rounding loses the most that it can, always in the same direction.
#[test]
fn a_sum_reaches_the_bounds_of_both_its_parts_and_stays_exact() {
    assert!(is_x86_feature_detected!("avx2") && is_x86_feature_detected!("fma"));
    let limb = |digits: i64| Bounded::new(TwoYmm::double(digits as f64 / B), LIMB_MAX);
    let (half, mut lowest_gap) = (1_i64 << 50, [f64::MAX; 2]);
    for count in 1..=15 {
        for pattern in 0..1 << 10 {
            let (mut sum, mut exact) = (Sum::new(), 0);
            for term in 0..count {
                let a = [half, -half, half + 1, -half - 1][pattern % 4];
                let b = half + (pattern as i64 >> (2 + 2 * (term % 4)) & 3);
                sum.add_product(limb(a), limb(b));
                exact += i128::from(a) * i128::from(b);
            }
            let parts = [sum.take_high(), sum.take_low(Bounded::zero())];
            let [high, low] = parts.map(|part| (lanes_of(part.value)[0] * B) as i128);
            assert_eq!(
                (high << BITS) + low,
                exact,
                "{count} products, pattern {pattern}"
            );
            for (gap, part) in lowest_gap
                .iter_mut()
                .zip(parts)
                .filter(|(_, it)| it.bound > 3.7)
            {
                *gap = gap.min(part.bound - lanes_of(part.value)[0].abs());
            }
        }
    }
    assert!(lowest_gap.iter().all(|gap| *gap < 1e-9), "{lowest_gap:?}");
}

/// Sums Pasta's fullest column: ten products of limbs, and three folds of limbs of about `size`, with all signs.
fn folds_are_exact<F: Field>(size: f64) {
    let limb = |digits: i64, bound| Bounded::new(TwoYmm::double(digits as f64 / B), bound);
    let weights = &Fma::<F, TwoYmm>::FOLDS[6][1..4];
    for pattern in 0..1_i64 << 10 {
        let (mut sum, mut exact) = (Sum::new(), 0);
        let signed = |digits: i64, bit: usize| digits * (1 - 2 * (pattern >> bit & 1));
        for _ in 0..10 {
            let (a, b) = (signed(1 << 50, 3), (1 << 50) + (pattern >> 4 & 3));
            sum.add_product(limb(a, LIMB_MAX), limb(b, LIMB_MAX));
            exact += i128::from(a) * i128::from(b);
        }
        for (index, weight) in weights.iter().enumerate() {
            let folded = signed((size * B) as i64 - (pattern >> 6), index);
            sum.add_product(limb(folded, size), Bounded::constant(*weight));
            exact += i128::from(folded) * (weight * B) as i128;
        }
        let parts = [sum.take_high(), sum.take_low(Bounded::zero())];
        let [high, low] = parts.map(|part| (lanes_of(part.value)[0] * B) as i128);
        assert_eq!((high << BITS) + low, exact, "pattern {pattern}");
    }
}

#[test]
fn the_largest_limbs_that_pasta_folds_without_a_carry_give_exact_sums() {
    folds_are_exact::<pasta_curves::Fp>(SPARSE_FOLDED_MAX);
    folds_are_exact::<pasta_curves::Fq>(SPARSE_FOLDED_MAX);
}

#[test]
#[should_panic(expected = "CHAIN_MAX")]
fn a_slightly_larger_limb_does_not_fit_a_chain() {
    folds_are_exact::<pasta_curves::Fp>(SPARSE_FOLDED_MAX + 0.06);
}

/// The largest size of a limb of a reduced element, or of a factor that is `times` as large.
fn bound<F: Coordinate>(limb: usize, times: f64) -> f64 {
    let low = 0.5 + (LIMB_MAX - 0.5) * B / Fma::<F, TwoYmm>::BASE;
    match limb < Fma::<F, TwoYmm>::LAST {
        true if is_wide::<F>() => times * low,
        true => low,
        false => times * Fma::<F, TwoYmm>::TOP_MAX,
    }
}

/// The elements of a vector, from its limbs alone. Those must be within their bounds.
fn elements<F: Coordinate>(vector: &AnyVector<F>, times: f64) -> [F; LANES] {
    let (limbs, base) = (cast::<_, [u64; LANES]>(vector), Fma::<F, TwoYmm>::BASE);
    let number = |value: f64| F::from_canonical(&[value as u64]);
    from_fn(|lane| {
        (0..limbs.len()).rfold(F::default(), |higher, i| {
            let limb = f64::from_bits(limbs[i][lane]);
            assert!(limb.abs() <= bound::<F>(i, times));
            assert_eq!((limb * base).fract(), 0.0);
            let size = number(limb.abs() * base);
            higher * number(base) + if limb < 0.0 { -size } else { size }
        })
    })
}

/// Limbs at their bounds, with the signs that the bits of `signs` give. Only their lowest digits differ by lane.
fn extreme<F: Coordinate>(signs: usize, times: f64) -> (AnyVector<F>, [F; LANES]) {
    let (mut vector, base) = (AnyVector::<F>::default(), Fma::<F, TwoYmm>::BASE);
    for (i, limb) in cast_mut::<_, [u64; LANES]>(&mut vector)
        .iter_mut()
        .enumerate()
    {
        // The last limb leaves room for a carry from the others.
        let less = |lane: usize| i / Fma::<F, TwoYmm>::LAST + lane * (signs + i) % 67;
        let size = |lane| ((bound::<F>(i, times) * base).floor() - less(lane) as f64) / base;
        *limb = from_fn(|lane| size(lane).to_bits() | ((signs >> i) as u64) << 63);
    }
    (vector, elements(&vector, times))
}

/// Checks an operation's result for these operands. The third is a factor.
type Check<'a, F> = &'a dyn Fn(&dyn Fn(&mut AnyVector<F>), &dyn Fn(usize) -> F);
type Operands<F> = [(AnyVector<F>, [F; LANES]); 3];

fn with_all_signs<F: Coordinate>(test: impl Fn(Lanes<F>, Check<'_, F>, Operands<F>)) {
    let mut all = Arithmetic::all();
    all.retain(|arithmetic| arithmetic.name().starts_with("fma"));
    assert!(covers::<F>() && !all.is_empty());
    let count = limb_count::<F>();
    for lanes in all.into_iter().map(Lanes::<F>::new) {
        for signs in 0..1 << (2 * count) {
            let each = [(signs, 1.0), (signs >> count, 1.0), (signs, 2.0)];
            let operands = each.map(|(signs, times)| extreme::<F>(signs, times));
            let check: Check<'_, F> = &|operation, expected| {
                let mut out = operands[0].0;
                operation(&mut out);
                let found = elements(&out, 1.0);
                assert_eq!(found, from_fn(expected), "{lanes:?}, signs {signs}");
            };
            test(lanes, check, operands);
        }
    }
}

fn products_are_exact<F: Coordinate>() {
    with_all_signs::<F>(|lanes, check, [(va, a), (vb, b), (vf, f)]| {
        check(&|out| lanes.mul(out, &vf, &vb), &|i| f[i] * b[i]);
        check(&|out| lanes.mul(out, &vb, &vf), &|i| f[i] * b[i]);
        check(&|out| lanes.square(out, &va), &|i| a[i] * a[i]);
        check(&|out| lanes.mul_pair(out, &va, &vb, &vb, &va), &|i| {
            a[i] * (b[i] + b[i])
        });
        check(&|out| lanes.third_root(out, &va, &mut { vb }), &|i| {
            b[i] - a[i] - a[i]
        });
        check(&|out| lanes.unpack(out, lanes.pack(&vb).each_ref()), &|i| {
            b[i]
        });
        assert!(lanes.integers(&va) == a.map(F::canonical));
    });
}

fn is_exact_at_the_bounds<F: Field>() {
    products_are_exact::<F>();
    with_all_signs::<F>(|lanes, check, [(va, a), (_, b), (vf, f)]| {
        let m = lanes.multiplier(b[0]);
        check(&|out| lanes.scale(out, &vf, &m), &|i| f[i] * b[0]);
        check(&|out| lanes.scale_pair(out, &va, &m, &va, &m), &|i| {
            a[i] * (b[0] + b[0])
        });
    });
}

#[test]
fn limbs_at_their_bounds_give_exact_and_reduced_results_with_all_signs() {
    is_exact_at_the_bounds::<pasta_curves::Fp>();
    is_exact_at_the_bounds::<pasta_curves::Fq>();
    #[cfg(feature = "bn254")]
    is_exact_at_the_bounds::<halo2curves_axiom::bn256::Fr>();
    #[cfg(feature = "bn254")]
    is_exact_at_the_bounds::<halo2curves_axiom::bn256::Fq>();
    #[cfg(feature = "bls12-381")]
    products_are_exact::<midnight_curves::Fp>();
}
