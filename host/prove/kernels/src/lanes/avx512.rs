//! The multiplications of [`Lanes`](super::Lanes) in AVX-512F, on the vectors of [AVX2](super::avx2).
//!
//! A register has a 64-bit lane for each of the eight elements, so one pass does what takes AVX2 two. The columns of a
//! product, their bounds and the limbs of the result are the same. All other operations stay in AVX2.

#![allow(unsafe_code, reason = "an empty piece of assembly guides the compiler")]
#![allow(
    clippy::incompatible_msrv,
    reason = "`build.rs` leaves this module out for older compilers"
)]

use std::{
    arch::{asm, x86_64::*},
    marker::PhantomData,
};

use super::{
    Multiplier, Vector, VectorOf,
    avx2::{Avx2, by, in_memory},
    limbs::{LIMBS_MAX, Limbs, Number, products, unrolled},
    multiplier::{LIMBS, STEPS, scalings},
};
use crate::{Coordinate, Field};

pub(super) struct Avx512<F>(PhantomData<F>);

/// Makes the compiler finish a value here. Otherwise it reorders the sums until they no longer fit the registers.
#[target_feature(enable = "avx512f")]
#[inline]
pub(super) fn in_register(mut value: __m512i) -> __m512i {
    // SAFETY: the assembly is a comment.
    unsafe { asm!("/* {0} */", inout(zmm_reg) value, options(nomem, nostack, preserves_flags)) };
    value
}

/// Each 32-bit lane as the low half of a 64-bit lane.
#[target_feature(enable = "avx512f")]
#[inline]
fn wide(limb: __m256i) -> __m512i {
    in_register(_mm512_cvtepu32_epi64(limb))
}

/// A constant of AVX2, whose lanes are equal, in all eight lanes.
#[target_feature(enable = "avx512f")]
#[inline]
fn spread(constant: &__m256i) -> __m512i {
    _mm512_set1_epi64(_mm256_extract_epi64::<0>(*constant))
}

/// `sum + a b`, of the signed low halves of the lanes of `a` and `b`.
#[target_feature(enable = "avx512f")]
#[inline]
fn plus_product(sum: __m512i, a: __m512i, b: __m512i) -> __m512i {
    in_register(_mm512_add_epi64(sum, _mm512_mul_epi32(a, b)))
}

impl<F: Coordinate> Avx512<F> {
    const LIMBS: usize = Limbs::<F>::COUNT;
    const LAST: usize = Self::LIMBS - 1;
    const PRIME: Number = Limbs::<F>::PRIME;

    /// Montgomery's multiplication, row by row.
    #[target_feature(enable = "avx512f")]
    #[inline(never)]
    fn product<const SQUARE: bool, const PAIR: bool>(
        out: &mut VectorOf<F>,
        a: Option<&VectorOf<F>>,
        b: &VectorOf<F>,
        c: &VectorOf<F>,
        d: &VectorOf<F>,
    ) {
        let (zero, bits, narrow_a) = (_mm512_setzero_si512(), Limbs::<F>::BITS, a.unwrap_or(out));
        let (mut columns, mut a, mut wide_c) =
            ([zero; LIMBS_MAX + 1], [zero; LIMBS_MAX], [zero; LIMBS_MAX]);
        unrolled!(j below Self::LIMBS, {
            a[j] = wide(narrow_a[j]);
            if PAIR {
                wide_c[j] = wide(c[j]);
            }
        });
        let modulus = in_memory(&Avx2::<F>::MODULUS);
        let mask = _mm512_set1_epi64(Limbs::<F>::MASK.into());
        unrolled!(i below Self::LIMBS, {
            // The upper columns begin with p * 2^(n b - 1), which centres the result.
            columns[Self::LAST] = _mm512_set1_epi64(i64::from(Self::PRIME[i]) << (bits - 1));
            let b = if SQUARE { a[i] } else { wide(b[i]) };
            let d = if PAIR { wide(d[i]) } else { zero };
            let twice = _mm512_add_epi32(b, b);
            unrolled!(j below Self::LIMBS, {
                if !SQUARE || j >= i {
                    columns[j] = plus_product(columns[j], a[j], if SQUARE && j > i { twice } else { b });
                }
                if PAIR {
                    columns[j] = plus_product(columns[j], wide_c[j], d);
                }
            });
            // If the prime's first limb is one, the digit is the column's low bits, and the shift takes it away.
            let low = if Self::PRIME[0] == 1 { columns[0] } else { _mm512_mul_epu32(columns[0], spread(&modulus.inverse)) };
            let digit = _mm512_and_si512(low, mask);
            unrolled!(j below Self::LIMBS, {
                if Self::PRIME[j] > i32::from(j == 0) {
                    columns[j] = in_register(_mm512_sub_epi64(columns[j], _mm512_mul_epu32(digit, spread(&modulus.limbs[j]))));
                }
            });
            columns[1] = _mm512_add_epi64(columns[1], _mm512_sra_epi64(columns[0], by(bits)));
            unrolled!(j below Self::LAST, { columns[j] = columns[j + 1]; });
        });
        columns[Self::LAST] = zero;
        unrolled!(j below Self::LAST, {
            columns[j + 1] = _mm512_add_epi64(columns[j + 1], _mm512_sra_epi64(columns[j], by(bits)));
        });
        Self::narrow(out, &columns);
    }

    /// Narrows two limbs at a time, and cuts them to the bits that were not carried.
    #[target_feature(enable = "avx512f")]
    #[inline]
    fn narrow(out: &mut VectorOf<F>, columns: &[__m512i; LIMBS_MAX + 1]) {
        let low_halves =
            _mm512_setr_epi32(0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24, 26, 28, 30);
        let kept = Limbs::<F>::kept;
        unrolled!(j in [0 2 4 6 8 10 12] below Self::LIMBS, {
            let masks = _mm512_mask_blend_epi32(0xff00, _mm512_set1_epi32(kept(j)), _mm512_set1_epi32(kept(j + 1)));
            let both = _mm512_and_si512(_mm512_permutex2var_epi32(columns[j], low_halves, columns[j + 1]), masks);
            out[j] = _mm512_castsi512_si256(both);
            if j < Self::LAST {
                out[j + 1] = _mm512_extracti64x4_epi64::<1>(both);
            }
        });
    }

    products!(#[target_feature(enable = "avx512f")]);
}

impl<F: Field> Avx512<F> {
    /// Multiplies by [prepared constants](super::multiplier), column by column.
    #[target_feature(enable = "avx512f")]
    #[inline(never)]
    #[allow(unused_assignments, reason = "the last column's carry is not read")]
    fn scaled<const PAIR: bool>(
        out: &mut Vector,
        a: Option<&Vector>,
        m: &Multiplier,
        c: &Vector,
        n: &Multiplier,
    ) {
        let (zero, bits, narrow_a) = (_mm512_setzero_si512(), Limbs::<F>::BITS, a.unwrap_or(out));
        let [mut a, mut wide_c] = [[zero; LIMBS]; 2];
        unrolled!(i in [0 1 2 3 4 5 6 7 8] {
            a[i] = wide(narrow_a[i]);
            if PAIR {
                wide_c[i] = wide(c[i]);
            }
        });
        let modulus = in_memory(&Avx2::<F>::MODULUS);
        let mask = _mm512_set1_epi64(Limbs::<F>::MASK.into());
        let (mut limbs, mut digits, mut carry) = ([zero; LIMBS_MAX + 1], [zero; STEPS], zero);
        unrolled!(column in [0 1 2 3 4 5 6 7 8 9 10] {
            // The columns from the last step on begin with p / 2, which centres the result.
            let mut sum = match column {
                1..=LIMBS => _mm512_set1_epi64(i64::from(Self::PRIME[column - 1]) << (bits - 1)),
                _ => zero,
            };
            unrolled!(i in [0 1 2 3 4 5 6 7 8] {
                if column < LIMBS {
                    sum = plus_product(sum, a[i], in_register(_mm512_set1_epi32(m.limb(i, column))));
                }
                if column < LIMBS && PAIR {
                    sum = plus_product(sum, wide_c[i], in_register(_mm512_set1_epi32(n.limb(i, column))));
                }
            });
            sum = _mm512_add_epi64(sum, carry);
            unrolled!(step in [0 1] {
                if step == column {
                    let low = if Self::PRIME[0] == 1 { sum } else { _mm512_mul_epu32(sum, spread(&modulus.inverse)) };
                    digits[step] = _mm512_and_si512(low, mask);
                }
                let j = column.wrapping_sub(step);
                if j < LIMBS && Self::PRIME[j] > i32::from(j == 0) {
                    sum = _mm512_sub_epi64(sum, _mm512_mul_epu32(digits[step], spread(&modulus.limbs[j])));
                }
            });
            carry = _mm512_sra_epi64(sum, by(bits));
            if let Some(i) = column.checked_sub(STEPS) {
                limbs[i] = sum;
            }
        });
        Self::narrow(out, &limbs);
    }

    scalings!(#[target_feature(enable = "avx512f")]);
}
