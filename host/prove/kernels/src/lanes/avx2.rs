//! The operations of [`Lanes`](super::Lanes) on [limbs](super::limbs), in AVX2.

#![allow(unsafe_code, reason = "vectors are converted to and from plain words")]

use std::{
    arch::{asm, x86_64::*},
    marker::PhantomData,
    mem::transmute,
};

use super::{
    LANES, Multiplier, Vector, VectorOf, each_lane,
    limbs::{LIMBS_MAX, Limbs, Number, conversions, products, unrolled},
    multiplier::{LIMBS, STEPS, scalings},
};
use crate::{Coordinate, Field};

/// An expression for each limb.
macro_rules! limbs {
    ($index:ident => $limb:expr) => {{
        let mut limbs = VectorOf::<F>::default();
        unrolled!($index below Self::LIMBS, { limbs[$index] = $limb; });
        limbs
    }};
}

pub(super) struct Avx2<F>(PhantomData<F>);

/// A prime, in the 64-bit lanes of a multiplication.
pub(super) struct Modulus {
    pub(super) limbs: [__m256i; LIMBS_MAX],
    /// The prime's inverse modulo 2^b.
    pub(super) inverse: __m256i,
    /// What each column of a product starts with.
    ///
    /// AVX2 cannot shift a signed 64-bit lane, so each column has a bias of 2^63, less the bias in the carry that it
    /// receives. The upper columns also hold p * 2^(n b - 1), which centres the result within 0.6 p of zero.
    start: [__m256i; 2 * LIMBS_MAX],
}

impl Modulus {
    const fn new<F: Coordinate>() -> Self {
        const fn wide(value: i64) -> __m256i {
            // SAFETY: both are 32 bytes of plain bits.
            unsafe { transmute([value; 4]) }
        }
        let (prime, count, bits) = (Limbs::<F>::PRIME, Limbs::<F>::COUNT, Limbs::<F>::BITS);
        let bias = i64::MIN.wrapping_sub(1 << (63 - bits));
        let (mut limbs, mut start) = ([wide(0); LIMBS_MAX], [wide(bias); 2 * LIMBS_MAX]);
        let mut i = 0;
        start[0] = wide(i64::MIN);
        while i < count {
            limbs[i] = wide(prime[i] as i64);
            start[count - 1 + i] = wide(bias.wrapping_add((prime[i] as i64) << (bits - 1)));
            i += 1;
        }
        Self {
            limbs,
            inverse: wide(Limbs::<F>::INVERSE as i64),
            start,
        }
    }
}

/// Makes the compiler finish a value here, and read memory again afterwards. It emits no instruction.
///
/// Left alone, the compiler reorders the sums of a product until they no longer fit the registers. That takes half
/// as many instructions again.
#[target_feature(enable = "avx2")]
#[inline]
pub(super) fn in_register(mut value: __m256i) -> __m256i {
    // SAFETY: the assembly is a comment.
    unsafe { asm!("/* {0} */", inout(ymm_reg) value, options(nostack, preserves_flags)) };
    value
}

/// `sum + a b`, of the signed low halves of the 64-bit lanes of `a` and `b`.
#[target_feature(enable = "avx2")]
#[inline]
fn plus_product(sum: __m256i, a: __m256i, b: __m256i) -> __m256i {
    in_register(_mm256_add_epi64(sum, _mm256_mul_epi32(a, b)))
}

/// Makes the compiler read a value from memory at each use, where it costs no register.
#[inline]
pub(super) fn in_memory<T>(value: &T) -> &T {
    let mut pointer = std::ptr::from_ref(value);
    // SAFETY: the assembly is a comment, so the pointer is still the reference that was given.
    unsafe {
        asm!("/* {0} */", inout(reg) pointer, options(nostack, preserves_flags));
        &*pointer
    }
}

/// The count of a shift. The compiler turns a constant one into an immediate.
#[target_feature(enable = "avx2")]
#[inline]
pub(super) fn by(bits: usize) -> __m128i {
    _mm_cvtsi32_si128(bits as i32)
}

/// Transposes a square of 32-bit words.
#[target_feature(enable = "avx2")]
#[inline]
fn transposed(rows: [__m256i; 8]) -> [__m256i; 8] {
    let (mut pairs, mut quads, mut out) = (rows, rows, rows);
    unrolled!(i in [0 2 4 6] {
        pairs[i] = _mm256_unpacklo_epi32(rows[i], rows[i + 1]);
        pairs[i + 1] = _mm256_unpackhi_epi32(rows[i], rows[i + 1]);
    });
    unrolled!(i in [0 1 4 5] {
        let to = i + i % 2;
        quads[to] = _mm256_unpacklo_epi64(pairs[i], pairs[i + 2]);
        quads[to + 1] = _mm256_unpackhi_epi64(pairs[i], pairs[i + 2]);
    });
    unrolled!(i in [0 1 2 3] {
        out[i] = _mm256_permute2x128_si256::<0x20>(quads[i], quads[i + 4]);
        out[i + 4] = _mm256_permute2x128_si256::<0x31>(quads[i], quads[i + 4]);
    });
    out
}

impl<F: Coordinate> Avx2<F> {
    const WORDS: usize = Limbs::<F>::WORDS;
    const LIMBS: usize = Limbs::<F>::COUNT;
    const LAST: usize = Self::LIMBS - 1;
    const BITS: usize = Limbs::<F>::BITS;
    const PRIME: Number = Limbs::<F>::PRIME;
    pub(super) const MODULUS: Modulus = Modulus::new::<F>();

    /// The bits that stay in limb `i` when the rest is carried.
    #[target_feature(enable = "avx2")]
    #[inline]
    fn kept(i: usize, limb: __m256i) -> __m256i {
        _mm256_and_si256(limb, _mm256_set1_epi32(Limbs::<F>::kept(i)))
    }

    /// The odd lanes are multiplied first, then the even ones.
    #[target_feature(enable = "avx2")]
    #[inline(never)]
    fn product<const SQUARE: bool, const PAIR: bool>(
        out: &mut VectorOf<F>,
        a: Option<&VectorOf<F>>,
        b: &VectorOf<F>,
        c: &VectorOf<F>,
        d: &VectorOf<F>,
    ) {
        let a = a.unwrap_or(out);
        let odd_a = limbs!(i => _mm256_srli_epi64::<32>(a[i]));
        let odd_c = if PAIR {
            &limbs!(i => _mm256_srli_epi64::<32>(c[i]))
        } else {
            &odd_a
        };
        let (mut odd, mut even) = (odd_a, odd_a);
        if const { Self::LIMBS == LIMBS_MAX && !PAIR } {
            Self::shared_half::<SQUARE>(
                &mut odd,
                &odd_a,
                &limbs!(i => _mm256_srli_epi64::<32>(b[i])),
            );
            Self::shared_half::<SQUARE>(&mut even, a, b);
        } else {
            Self::half_product::<SQUARE, PAIR, 32>(&mut odd, &odd_a, b, odd_c, d);
            Self::half_product::<SQUARE, PAIR, 0>(&mut even, a, b, c, d);
        }
        unrolled!(i below Self::LIMBS, {
            out[i] = Self::kept(i, _mm256_blend_epi32::<0xaa>(even[i], _mm256_slli_epi64::<32>(odd[i])));
        });
    }

    /// Both halves of a wide product run the same 5 KiB of code.
    #[target_feature(enable = "avx2")]
    #[inline(never)]
    fn shared_half<const SQUARE: bool>(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::half_product::<SQUARE, false, 0>(out, a, in_memory(b), a, b);
    }

    /// Montgomery's multiplication of four lanes, row by row: the low halves of the 64-bit lanes of `a` and `c`, and
    /// those of `b` and `d` after a shift. Each limb of the result is in the low bits of its lane.
    #[target_feature(enable = "avx2")]
    #[inline]
    fn half_product<const SQUARE: bool, const PAIR: bool, const SHIFT: i32>(
        out: &mut VectorOf<F>,
        a: &VectorOf<F>,
        b: &VectorOf<F>,
        c: &VectorOf<F>,
        d: &VectorOf<F>,
    ) {
        let (a, c, modulus) = (
            in_memory(a),
            if PAIR { in_memory(c) } else { c },
            in_memory(&Self::MODULUS),
        );
        let (mask, bits) = (_mm256_set1_epi64x(Limbs::<F>::MASK.into()), by(Self::BITS));
        let mut columns = limbs!(j => modulus.start[j]);
        unrolled!(i below Self::LIMBS, {
            let (b, d) = (_mm256_srli_epi64::<SHIFT>(b[i]), _mm256_srli_epi64::<SHIFT>(d[i]));
            let twice = _mm256_add_epi32(b, b);
            unrolled!(j below Self::LIMBS, {
                if !SQUARE || j >= i {
                    columns[j] = plus_product(columns[j], a[j], if SQUARE && j > i { twice } else { b });
                }
                if PAIR {
                    columns[j] = plus_product(columns[j], c[j], d);
                }
            });
            // If the prime's first limb is one, the digit is the column's low bits, and the shift takes it away.
            let low = if Self::PRIME[0] == 1 { columns[0] } else { _mm256_mul_epu32(columns[0], modulus.inverse) };
            let digit = _mm256_and_si256(low, mask);
            unrolled!(j below Self::LIMBS, {
                if Self::PRIME[j] > i32::from(j == 0) {
                    columns[j] = in_register(_mm256_sub_epi64(columns[j], _mm256_mul_epu32(digit, modulus.limbs[j])));
                }
            });
            columns[1] = _mm256_add_epi64(columns[1], _mm256_srl_epi64(columns[0], bits));
            unrolled!(j below Self::LAST, { columns[j] = columns[j + 1]; });
            columns[Self::LAST] = modulus.start[i + Self::LIMBS];
        });
        columns[Self::LAST] = _mm256_setzero_si256();
        unrolled!(j below Self::LAST, {
            columns[j + 1] = _mm256_add_epi64(columns[j + 1], _mm256_srl_epi64(columns[j], bits));
        });
        // Returned by value, the columns would live in the caller's memory all along.
        unrolled!(j below Self::LIMBS, { out[j] = columns[j]; });
    }

    products!(#[target_feature(enable = "avx2")]);

    /// Reduces a factor: takes p away or adds it if the value is beyond p / 2, then carries once.
    #[target_feature(enable = "avx2")]
    #[inline]
    fn reduced(a: &VectorOf<F>) -> VectorOf<F> {
        let half = Self::PRIME[Self::LAST] / 2;
        let sign = _mm256_sub_epi32(
            _mm256_cmpgt_epi32(_mm256_set1_epi32(-half), a[Self::LAST]),
            _mm256_cmpgt_epi32(a[Self::LAST], _mm256_set1_epi32(half)),
        );
        let a = limbs!(i => match Self::PRIME[i] {
            0 => a[i],
            limb => _mm256_sub_epi32(a[i], _mm256_sign_epi32(_mm256_set1_epi32(limb), sign)),
        });
        limbs!(i => match i.checked_sub(1) {
            None => Self::kept(i, a[i]),
            Some(below) => _mm256_add_epi32(Self::kept(i, a[i]), _mm256_sra_epi32(a[below], by(Self::BITS))),
        })
    }

    #[target_feature(enable = "avx2")]
    #[inline]
    fn sum(a: &VectorOf<F>, b: &VectorOf<F>) -> VectorOf<F> {
        limbs!(i => _mm256_add_epi32(a[i], b[i]))
    }

    #[target_feature(enable = "avx2")]
    #[inline]
    fn difference(a: &VectorOf<F>, b: &VectorOf<F>) -> VectorOf<F> {
        limbs!(i => _mm256_sub_epi32(a[i], b[i]))
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn add(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        *out = Self::reduced(&Self::sum(a, b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn add_assign(a: &mut VectorOf<F>, b: &VectorOf<F>) {
        *a = Self::reduced(&Self::sum(a, b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn add_factor(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        *out = Self::sum(a, b);
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn sub(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        *out = Self::reduced(&Self::difference(a, b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn sub_from(a: &mut VectorOf<F>, b: &VectorOf<F>) {
        *a = Self::reduced(&Self::difference(b, a));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn third_root(x: &mut VectorOf<F>, other: &VectorOf<F>, sum: &mut VectorOf<F>) {
        let rest = Self::reduced(&Self::difference(sum, other));
        let third = Self::reduced(&Self::difference(&rest, x));
        (*sum, *x) = (Self::difference(x, &third), third);
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn butterfly(a: &mut VectorOf<F>, b: &mut VectorOf<F>) {
        (*a, *b) = (Self::reduced(&Self::sum(a, b)), Self::difference(a, b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn sum_and_difference(a: &mut VectorOf<F>, b: &mut VectorOf<F>) {
        let (sum, difference) = (Self::sum(a, b), Self::difference(a, b));
        (*a, *b) = (Self::reduced(&sum), Self::reduced(&difference));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn sub_factor(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        *out = Self::difference(a, b);
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn negate_lanes(a: &mut VectorOf<F>, flags: &[u32; LANES]) {
        // SAFETY: both are 32 bytes of plain bits.
        let flags = unsafe { transmute::<[u32; LANES], __m256i>(*flags) };
        let signs = _mm256_or_si256(_mm256_slli_epi32::<31>(flags), _mm256_set1_epi32(1));
        *a = limbs!(i => _mm256_sign_epi32(a[i], signs));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn shift(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>, by: usize) {
        let (lanes, by) = (
            _mm256_setr_epi32(0, 1, 2, 3, 4, 5, 6, 7),
            _mm256_set1_epi32(by as i32),
        );
        let (from_b, order) = (_mm256_cmpgt_epi32(by, lanes), _mm256_add_epi32(lanes, by));
        *out =
            limbs!(i => _mm256_permutevar8x32_epi32(_mm256_blendv_epi8(a[i], b[i], from_b), order));
    }

    #[target_feature(enable = "avx2")]
    #[allow(
        clippy::needless_pass_by_value,
        reason = "the references are written through"
    )]
    pub(super) fn transpose(out: [&mut VectorOf<F>; LANES], rows: [&VectorOf<F>; LANES]) {
        for limb in 0..Self::LIMBS {
            let mut words = [_mm256_setzero_si256(); LANES];
            unrolled!(row in [0 1 2 3 4 5 6 7] { words[row] = rows[row][limb]; });
            let words = transposed(words);
            unrolled!(row in [0 1 2 3 4 5 6 7] { out[row][limb] = words[row]; });
        }
    }

    /// A packed element is the lane's integer in two's complement. Its first and its last 256 bits are transposed,
    /// which are the same bits or overlap.
    #[target_feature(enable = "avx2")]
    pub(super) fn unpack(out: &mut VectorOf<F>, lanes: [&F::Words; LANES]) {
        let mut words = [_mm256_setzero_si256(); LIMBS_MAX];
        unrolled!(square in [0 1] below Self::WORDS / 2 - 1, {
            let mut rows = [_mm256_setzero_si256(); LANES];
            unrolled!(lane in [0 1 2 3 4 5 6 7] {
                // SAFETY: the slice has 32 bytes.
                rows[lane] = unsafe { _mm256_loadu_si256(lanes[lane].as_ref()[2 * square..][..4].as_ptr().cast()) };
            });
            let rows = transposed(rows);
            unrolled!(word in [0 1 2 3 4 5 6 7] { words[4 * square + word] = rows[word]; });
        });
        *out = limbs!(i => {
            let (word, bit) = (Self::BITS * i / 32, Self::BITS * i % 32);
            if i < Self::LAST {
                let high = _mm256_sll_epi32(words[word + 1], by(32 - bit));
                Self::kept(i, _mm256_or_si256(_mm256_srl_epi32(words[word], by(bit)), high))
            } else {
                _mm256_sra_epi32(words[word], by(bit))
            }
        });
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn pack(a: &VectorOf<F>) -> [F::Words; LANES] {
        let (mut limbs, mut packed) = (*a, [F::Words::default(); LANES]);
        unrolled!(i below Self::LAST, {
            limbs[i + 1] = _mm256_add_epi32(limbs[i + 1], _mm256_sra_epi32(limbs[i], by(Self::BITS)));
            limbs[i] = Self::kept(i, limbs[i]);
        });
        unrolled!(square in [0 1] below Self::WORDS / 2 - 1, {
            let mut words = [_mm256_setzero_si256(); LANES];
            unrolled!(word in [0 1 2 3 4 5 6 7] {
                let from = 32 * (4 * square + word);
                let (i, bit) = (from / Self::BITS, from % Self::BITS);
                let high = _mm256_sll_epi32(limbs[i + 1], by(Self::BITS - bit));
                words[word] = _mm256_or_si256(_mm256_srl_epi32(limbs[i], by(bit)), high);
            });
            let rows = transposed(words);
            unrolled!(lane in [0 1 2 3 4 5 6 7] {
                let place = &mut packed[lane].as_mut()[2 * square..][..4];
                // SAFETY: the slice has 32 bytes.
                unsafe { _mm256_storeu_si256(place.as_mut_ptr().cast(), rows[lane]) };
            });
        });
        packed
    }

    /// Integers below the prime, times a factor.
    #[target_feature(enable = "avx2")]
    fn enter(out: &mut VectorOf<F>, integers: &[F::Words; LANES], factor: &Number) {
        Self::unpack(out, each_lane(|lane| &integers[lane]));
        Self::mul_assign(out, &limbs!(i => _mm256_set1_epi32(factor[i])));
    }

    /// The lanes times a factor, as integers below the prime.
    #[target_feature(enable = "avx2")]
    fn leave(a: &VectorOf<F>, factor: &Number) -> [F::Words; LANES] {
        let mut product = limbs!(i => _mm256_set1_epi32(factor[i]));
        Self::mul_assign(&mut product, a);
        // Of a product's limbs only the last has a sign.
        let negative = _mm256_srai_epi32::<31>(product[Self::LAST]);
        Self::pack(&limbs!(i => {
            _mm256_add_epi32(product[i], _mm256_and_si256(negative, _mm256_set1_epi32(Self::PRIME[i])))
        }))
    }

    conversions!(#[target_feature(enable = "avx2")]);
}

impl<F: Field> Avx2<F> {
    /// Multiplies by [prepared constants](super::multiplier), column by column. The even and the odd lanes share each
    /// limb of a constant.
    #[target_feature(enable = "avx2")]
    #[inline(never)]
    #[allow(unused_assignments, reason = "the last column's carry is not read")]
    fn scaled<const PAIR: bool>(
        out: &mut Vector,
        a: Option<&Vector>,
        m: &Multiplier,
        c: &Vector,
        n: &Multiplier,
    ) {
        let (given, zero) = (a.unwrap_or(out), _mm256_setzero_si256());
        // `out` may be the operand. Limb by limb, its copy is not a call of `memcpy`.
        let a = limbs!(i => in_register(given[i]));
        let odd_a = limbs!(i => _mm256_srli_epi64::<32>(a[i]));
        let odd_c = if PAIR {
            &limbs!(i => _mm256_srli_epi64::<32>(c[i]))
        } else {
            &odd_a
        };
        let (a, c) = ([in_memory(&a), in_memory(&odd_a)], [c, in_memory(odd_c)]);
        let (modulus, bits) = (in_memory(&Self::MODULUS), by(Self::BITS));
        let mask = _mm256_set1_epi64x(Limbs::<F>::MASK.into());
        let (mut digits, mut carries) = ([[zero; STEPS]; 2], [zero; 2]);
        unrolled!(column in [0 1 2 3 4 5 6 7 8 9 10] {
            // As in a product, the columns from the last step on hold p / 2, which centres the result.
            let mut sums = [match column {
                0 => modulus.start[0],
                1..=LIMBS => modulus.start[Self::LAST + column - 1],
                _ => zero,
            }; 2];
            unrolled!(i in [0 1 2 3 4 5 6 7 8] {
                if column < LIMBS {
                    let limb = in_register(_mm256_set1_epi32(m.limb(i, column)));
                    unrolled!(half in [0 1] { sums[half] = plus_product(sums[half], a[half][i], limb); });
                }
                if column < LIMBS && PAIR {
                    let limb = in_register(_mm256_set1_epi32(n.limb(i, column)));
                    unrolled!(half in [0 1] { sums[half] = plus_product(sums[half], c[half][i], limb); });
                }
            });
            unrolled!(half in [0 1] {
                let mut sum = _mm256_add_epi64(sums[half], carries[half]);
                unrolled!(step in [0 1] {
                    if step == column {
                        let low = if Self::PRIME[0] == 1 { sum } else { _mm256_mul_epu32(sum, modulus.inverse) };
                        digits[half][step] = _mm256_and_si256(low, mask);
                    }
                    let j = column.wrapping_sub(step);
                    if j < LIMBS && Self::PRIME[j] > i32::from(j == 0) {
                        sum = _mm256_sub_epi64(sum, _mm256_mul_epu32(digits[half][step], modulus.limbs[j]));
                    }
                });
                (sums[half], carries[half]) = (sum, _mm256_srl_epi64(sum, bits));
            });
            if let Some(i) = column.checked_sub(STEPS) {
                out[i] = Self::kept(i, _mm256_blend_epi32::<0xaa>(sums[0], _mm256_slli_epi64::<32>(sums[1])));
            }
        });
    }

    scalings!(#[target_feature(enable = "avx2")]);
}
