//! The operations of [`Lanes`](super::Lanes) in AVX2.
//!
//! An element x is held as an integer congruent to x * 2^(n b), in n signed limbs of b bits: 9 of 29, or 14 of 28.
//! Row i of a vector has limb i of all eight elements. A *reduced* element lies between -p and p, and each limb is at
//! most 2^b + 4 in size. A *factor* is the plain sum or difference of two reduced elements.
//!
//! A column of a product adds at most n products of limbs, each about 2 * 2^(2 b) with one factor, and n products of
//! the reduction, each below 2^(2 b). [`Modulus::new`] asserts that this is below 2^63, so no lane overflows.

#![allow(unsafe_code, reason = "vectors are converted to and from plain words")]

use std::{
    arch::{asm, x86_64::*},
    marker::PhantomData,
    mem::transmute,
};

use super::{LANES, VectorOf, Words, each_lane};
use crate::{
    Coordinate,
    field::{bits_from, power_of_two},
};

/// The most limbs of an element.
pub(super) const LIMBS_MAX: usize = 14;

/// Repeats a block for each number, so that every index is a constant.
macro_rules! unrolled {
    ($index:ident in [$($number:literal)*] $body:block) => {$({
        let $index: usize = $number;
        $body
    })*};
    ($index:ident below $count:expr, $body:block) => {
        unrolled!($index in [0 1 2 3 4 5 6 7 8 9 10 11 12 13] below $count, $body)
    };
    ($index:ident in [$($number:literal)*] below $count:expr, $body:block) => {{$(
        if const { $number < $count } {
            let $index: usize = $number;
            $body
        }
    )*}};
}

#[cfg(avx512)]
pub(super) use unrolled;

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
    /// The prime's inverse modulo 2^32.
    pub(super) inverse: __m256i,
    /// What each column of a product starts with.
    ///
    /// AVX2 cannot shift a signed 64-bit lane, so each column has a bias of 2^63, less the bias in the carry that it
    /// receives. The upper columns also hold p * 2^(n b - 1), which centres the result within 0.6 p of zero.
    start: [__m256i; 2 * LIMBS_MAX],
}

impl Modulus {
    const fn new(prime: [i32; LIMBS_MAX], count: usize, bits: usize) -> Self {
        const fn wide(value: i64) -> __m256i {
            // SAFETY: both are 32 bytes of plain bits.
            unsafe { transmute([value; 4]) }
        }
        assert!((3 * count as u128 + 1) << (2 * bits) < 1 << 63);
        let bias = i64::MIN.wrapping_sub(1 << (63 - bits));
        let (mut limbs, mut start) = ([wide(0); LIMBS_MAX], [wide(bias); 2 * LIMBS_MAX]);
        let (mut inverse, mut i) = (1_i32, 0);
        start[0] = wide(i64::MIN);
        while i < count {
            limbs[i] = wide(prime[i] as i64);
            start[count - 1 + i] = wide(bias.wrapping_add((prime[i] as i64) << (bits - 1)));
            // Each step of Newton's iteration doubles the bits that are right.
            inverse = inverse.wrapping_mul(2_i32.wrapping_sub(prime[0].wrapping_mul(inverse)));
            i += 1;
        }
        Self {
            limbs,
            inverse: wide(inverse as i64),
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
fn in_register(mut value: __m256i) -> __m256i {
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
    const WORDS: usize = size_of::<F::Words>() / 8;
    pub(super) const LIMBS: usize = size_of::<VectorOf<F>>() / 32;
    pub(super) const LAST: usize = Self::LIMBS - 1;
    pub(super) const BITS: usize = F::Words::LIMB_BITS;
    pub(super) const MASK: i32 = (1 << Self::BITS) - 1;

    pub(super) const PRIME: [i32; LIMBS_MAX] = Self::split(F::ORDER);
    pub(super) const MODULUS: Modulus = Modulus::new(Self::PRIME, Self::LIMBS, Self::BITS);

    /// Factors that change the power of two which an element is multiplied by.
    const FROM_LIBRARY: [i32; LIMBS_MAX] =
        Self::two_to(2 * Self::LIMBS * Self::BITS - 64 * Self::WORDS);
    const TO_LIBRARY: [i32; LIMBS_MAX] = Self::two_to(64 * Self::WORDS);
    const FROM_INTEGER: [i32; LIMBS_MAX] = Self::two_to(2 * Self::LIMBS * Self::BITS);
    const TO_INTEGER: [i32; LIMBS_MAX] = Self::two_to(0);

    const fn split(integer: [u64; 6]) -> [i32; LIMBS_MAX] {
        let (mut limbs, mut limb) = ([0; LIMBS_MAX], 0);
        while limb < Self::LIMBS {
            limbs[limb] = bits_from(&integer, Self::BITS * limb) as i32 & Self::MASK;
            limb += 1;
        }
        limbs
    }

    const fn two_to(exponent: usize) -> [i32; LIMBS_MAX] {
        Self::split(power_of_two(exponent, F::ORDER))
    }

    /// The bits that stay in limb `i` when the rest is carried. The last limb keeps all, and so the sign.
    #[target_feature(enable = "avx2")]
    #[inline]
    fn kept(i: usize, limb: __m256i) -> __m256i {
        _mm256_and_si256(
            limb,
            _mm256_set1_epi32(if i < Self::LAST { Self::MASK } else { -1 }),
        )
    }

    /// `a b`, with `SQUARE` `a a`, with `PAIR` `a b + c d`. The odd lanes are multiplied first, then the even ones.
    /// Without `a`, `out` stands for it.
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
        let (mask, bits) = (_mm256_set1_epi64x(Self::MASK.into()), by(Self::BITS));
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

    #[target_feature(enable = "avx2")]
    pub(super) fn mul(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::product::<false, false>(out, Some(a), b, a, b);
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn mul_assign(a: &mut VectorOf<F>, b: &VectorOf<F>) {
        Self::product::<false, false>(a, None, b, b, b);
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn square(out: &mut VectorOf<F>, a: &VectorOf<F>) {
        Self::product::<true, false>(out, Some(a), a, a, a);
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn mul_pair(
        out: &mut VectorOf<F>,
        a: &VectorOf<F>,
        b: &VectorOf<F>,
        c: &VectorOf<F>,
        d: &VectorOf<F>,
    ) {
        Self::product::<false, true>(out, Some(a), b, c, d);
    }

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
    pub(super) fn transpose(out: &mut [&mut VectorOf<F>; LANES], rows: &[VectorOf<F>; LANES]) {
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
    fn enter(integers: &[F::Words; LANES], factor: &[i32; LIMBS_MAX]) -> VectorOf<F> {
        let mut a = VectorOf::<F>::default();
        Self::unpack(&mut a, each_lane(|lane| &integers[lane]));
        Self::mul_assign(&mut a, &limbs!(i => _mm256_set1_epi32(factor[i])));
        a
    }

    /// The lanes times a factor, as integers below the prime.
    #[target_feature(enable = "avx2")]
    fn leave(a: &VectorOf<F>, factor: &[i32; LIMBS_MAX]) -> [F::Words; LANES] {
        let mut product = limbs!(i => _mm256_set1_epi32(factor[i]));
        Self::mul_assign(&mut product, a);
        // Of a product's limbs only the last has a sign.
        let negative = _mm256_srai_epi32::<31>(product[Self::LAST]);
        Self::pack(&limbs!(i => {
            _mm256_add_epi32(product[i], _mm256_and_si256(negative, _mm256_set1_epi32(Self::PRIME[i])))
        }))
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn load_elements(elements: &[F; LANES]) -> VectorOf<F> {
        Self::enter(
            &each_lane(|lane| elements[lane].words()),
            &Self::FROM_LIBRARY,
        )
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn elements(a: &VectorOf<F>) -> [F; LANES] {
        let integers = Self::leave(a, &Self::TO_LIBRARY);
        each_lane(|lane| F::from_words(integers[lane]))
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn load_integers(integers: &[F::Words; LANES]) -> VectorOf<F> {
        Self::enter(integers, &Self::FROM_INTEGER)
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn integers(a: &VectorOf<F>) -> [F::Words; LANES] {
        Self::leave(a, &Self::TO_INTEGER)
    }
}
