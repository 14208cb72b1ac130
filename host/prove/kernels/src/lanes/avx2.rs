//! The operations of [`Lanes`](super::Lanes) in AVX2.
//!
//! An element x is held as an integer congruent to x * 2^261, in nine signed limbs of 29 bits. Row i of a vector
//! has limb i of all eight elements. A *reduced* element lies between -p and p, and each limb is at most 2^29 + 4
//! in size. A *factor* is the plain sum or difference of two reduced elements.
//!
//! A column of a product adds at most nine products of limbs, each at most 2 * 2^58 with one factor, and nine
//! products of the reduction, each below 2^58. That is below 2^63, so no lane overflows.

#![allow(unsafe_code, reason = "vectors are converted to and from plain words")]

use std::{
    arch::{asm, x86_64::*},
    marker::PhantomData,
    mem::transmute,
};

use super::{LANES, Packed, Vector, each_lane};
use crate::{
    Field, Integer,
    field::{bits_from, power_of_two, subtract},
};

type Limbs = [__m256i; 9];

const BITS: i32 = 29;
const MASK: i32 = (1 << BITS) - 1;

/// Repeats a block for each number, so that every index is a constant.
macro_rules! unrolled {
    ($index:ident in [$($number:literal)*] $body:block) => {$({
        let $index: usize = $number;
        $body
    })*};
}

/// An expression for each limb.
macro_rules! limbs {
    ($index:ident => $limb:expr) => {{
        let mut limbs = [_mm256_setzero_si256(); 9];
        unrolled!($index in [0 1 2 3 4 5 6 7 8] { limbs[$index] = $limb; });
        limbs
    }};
}

pub(super) struct Avx2<F>(PhantomData<F>);

/// A prime, in the 64-bit lanes of a multiplication.
struct Modulus {
    limbs: Limbs,
    /// The prime's inverse modulo 2^32.
    inverse: __m256i,
    /// What each column of a product starts with.
    ///
    /// AVX2 cannot shift a signed 64-bit lane, so each column has a bias of 2^63, less the bias in the carry that it
    /// receives. The upper columns also hold p * 2^260, which centres the result: it lies within 0.6 p of zero.
    start: [__m256i; 18],
}

impl Modulus {
    const fn new(prime: [i32; 9]) -> Self {
        const fn wide(value: i64) -> __m256i {
            // SAFETY: both are 32 bytes of plain bits.
            unsafe { transmute([value; 4]) }
        }
        const BIAS: i64 = i64::MIN.wrapping_sub(1 << 34);
        let (mut limbs, mut start, mut inverse, mut i) = ([wide(0); 9], [wide(BIAS); 18], 1_i32, 0);
        start[0] = wide(i64::MIN);
        while i < 9 {
            limbs[i] = wide(prime[i] as i64);
            start[8 + i] = wide(BIAS.wrapping_add((prime[i] as i64) << 28));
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

/// Makes the compiler read a value from memory at each use, where it costs no register.
#[inline]
fn in_memory<T>(value: &T) -> &T {
    let mut pointer = std::ptr::from_ref(value);
    // SAFETY: the assembly is a comment, so the pointer is still the reference that was given.
    unsafe {
        asm!("/* {0} */", inout(reg) pointer, options(nostack, preserves_flags));
        &*pointer
    }
}

const fn split(integer: Integer) -> [i32; 9] {
    let (mut limbs, mut limb) = ([0; 9], 0);
    while limb < 9 {
        limbs[limb] = bits_from(&integer, 29 * limb) as i32 & MASK;
        limb += 1;
    }
    limbs
}

/// The integer in each lane, as it is.
const fn constant(integer: Integer) -> Vector {
    let (limbs, mut rows, mut limb) = (split(integer), [[0; 4]; 9], 0);
    while limb < 9 {
        rows[limb] = [limbs[limb] as u64 * 0x1_0000_0001; 4];
        limb += 1;
    }
    Vector(rows)
}

#[inline]
fn view(vector: &Vector) -> &Limbs {
    // SAFETY: both are 288 bytes of plain bits, aligned to 32.
    unsafe { transmute(vector) }
}

#[inline]
fn vector(limbs: Limbs) -> Vector {
    // SAFETY: as in `view`.
    unsafe { transmute(limbs) }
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

impl<F: Field> Avx2<F> {
    const PRIME: [i32; 9] = split(F::PRIME);

    /// Factors that change the power of two which an element is multiplied by.
    const FROM_LIBRARY: Vector = constant(power_of_two(2 * 261 - 256, F::PRIME));
    const TO_LIBRARY: Vector = constant(power_of_two(256, F::PRIME));
    const FROM_INTEGER: Vector = constant(power_of_two(2 * 261, F::PRIME));
    const TO_INTEGER: Vector = constant([1, 0, 0, 0]);

    const MODULUS: Modulus = Modulus::new(Self::PRIME);

    /// `a b`, with `SQUARE` `a a`, with `PAIR` `a b + c d`. The odd lanes are multiplied first, then the even ones.
    #[target_feature(enable = "avx2")]
    #[inline(never)]
    fn product<const SQUARE: bool, const PAIR: bool>(
        a: &Limbs,
        b: &Limbs,
        c: &Limbs,
        d: &Limbs,
    ) -> Vector {
        let odd_a = limbs!(i => _mm256_srli_epi64::<32>(a[i]));
        let odd_c = if PAIR {
            &limbs!(i => _mm256_srli_epi64::<32>(c[i]))
        } else {
            &odd_a
        };
        let odd = Self::half_product::<SQUARE, PAIR, 32>(&odd_a, b, odd_c, d);
        let odd = limbs!(i => _mm256_slli_epi64::<32>(odd[i]));
        let even = Self::half_product::<SQUARE, PAIR, 0>(a, b, c, d);
        vector(limbs!(i => {
            let both = _mm256_blend_epi32::<0xaa>(even[i], odd[i]);
            if i < 8 { _mm256_and_si256(both, _mm256_set1_epi32(MASK)) } else { both }
        }))
    }

    /// Montgomery's multiplication of four lanes, row by row: the low halves of the 64-bit lanes of `a` and `c`, and
    /// those of `b` and `d` after a shift. Each limb of the result is in the low 29 bits of its lane.
    #[target_feature(enable = "avx2")]
    #[inline]
    fn half_product<const SQUARE: bool, const PAIR: bool, const SHIFT: i32>(
        a: &Limbs,
        b: &Limbs,
        c: &Limbs,
        d: &Limbs,
    ) -> Limbs {
        let (a, c, modulus) = (
            in_memory(a),
            if PAIR { in_memory(c) } else { c },
            in_memory(&Self::MODULUS),
        );
        let mask = _mm256_set1_epi64x(MASK.into());
        let mut columns = limbs!(j => modulus.start[j]);
        unrolled!(i in [0 1 2 3 4 5 6 7 8] {
            let (b, d) = (_mm256_srli_epi64::<SHIFT>(b[i]), _mm256_srli_epi64::<SHIFT>(d[i]));
            let (twice, mut digit) = (_mm256_add_epi32(b, b), mask);
            unrolled!(j in [0 1 2 3 4 5 6 7 8] {
                if !SQUARE || j >= i {
                    columns[j] = _mm256_add_epi64(columns[j], _mm256_mul_epi32(a[j], if SQUARE && j > i { twice } else { b }));
                }
                if PAIR {
                    columns[j] = _mm256_add_epi64(columns[j], _mm256_mul_epi32(c[j], d));
                }
                // If the prime's first limb is one, the digit is the column's low bits, and the shift takes it away.
                if j == 0 {
                    let low = if Self::PRIME[0] == 1 { columns[0] } else { _mm256_mul_epu32(columns[0], modulus.inverse) };
                    digit = _mm256_and_si256(low, mask);
                }
                if Self::PRIME[j] > i32::from(j == 0) {
                    columns[j] = _mm256_sub_epi64(columns[j], _mm256_mul_epu32(digit, modulus.limbs[j]));
                }
                columns[j] = in_register(columns[j]);
            });
            columns[1] = _mm256_add_epi64(columns[1], _mm256_srli_epi64::<BITS>(columns[0]));
            columns = limbs!(j => if j < 8 { columns[j + 1] } else { modulus.start[i + 9] });
        });
        unrolled!(j in [0 1 2 3 4 5 6] {
            columns[j + 1] = _mm256_add_epi64(columns[j + 1], _mm256_srli_epi64::<BITS>(columns[j]));
        });
        columns[8] = _mm256_srli_epi64::<BITS>(columns[7]);
        columns
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn mul(out: &mut Vector, a: &Vector, b: &Vector) {
        *out = Self::product::<false, false>(view(a), view(b), view(a), view(b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn mul_assign(a: &mut Vector, b: &Vector) {
        *a = Self::product::<false, false>(view(a), view(b), view(a), view(b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn square(out: &mut Vector, a: &Vector) {
        *out = Self::product::<true, false>(view(a), view(a), view(a), view(a));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn mul_pair(out: &mut Vector, a: &Vector, b: &Vector, c: &Vector, d: &Vector) {
        *out = Self::product::<false, true>(view(a), view(b), view(c), view(d));
    }

    /// Reduces a factor: takes p away or adds it if the value is beyond p / 2, then carries once.
    #[target_feature(enable = "avx2")]
    #[inline]
    fn reduced(a: &Limbs) -> Vector {
        let half = Self::PRIME[8] / 2;
        let sign = _mm256_sub_epi32(
            _mm256_cmpgt_epi32(_mm256_set1_epi32(-half), a[8]),
            _mm256_cmpgt_epi32(a[8], _mm256_set1_epi32(half)),
        );
        let a = limbs!(i => match Self::PRIME[i] {
            0 => a[i],
            limb => _mm256_sub_epi32(a[i], _mm256_sign_epi32(_mm256_set1_epi32(limb), sign)),
        });
        let low =
            limbs!(i => if i < 8 { _mm256_and_si256(a[i], _mm256_set1_epi32(MASK)) } else { a[i] });
        vector(limbs!(i => match i.checked_sub(1) {
            None => low[i],
            Some(below) => _mm256_add_epi32(low[i], _mm256_srai_epi32::<BITS>(a[below])),
        }))
    }

    #[target_feature(enable = "avx2")]
    #[inline]
    fn sum(a: &Vector, b: &Vector) -> Limbs {
        limbs!(i => _mm256_add_epi32(view(a)[i], view(b)[i]))
    }

    #[target_feature(enable = "avx2")]
    #[inline]
    fn difference(a: &Vector, b: &Vector) -> Limbs {
        limbs!(i => _mm256_sub_epi32(view(a)[i], view(b)[i]))
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn add(out: &mut Vector, a: &Vector, b: &Vector) {
        *out = Self::reduced(&Self::sum(a, b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn add_assign(a: &mut Vector, b: &Vector) {
        *a = Self::reduced(&Self::sum(a, b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn add_factor(out: &mut Vector, a: &Vector, b: &Vector) {
        *out = vector(Self::sum(a, b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn sub(out: &mut Vector, a: &Vector, b: &Vector) {
        *out = Self::reduced(&Self::difference(a, b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn sub_assign(a: &mut Vector, b: &Vector) {
        *a = Self::reduced(&Self::difference(a, b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn sub_factor(out: &mut Vector, a: &Vector, b: &Vector) {
        *out = vector(Self::difference(a, b));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn negate_lanes(a: &mut Vector, flags: &[u32; LANES]) {
        // SAFETY: both are 32 bytes of plain bits.
        let flags = unsafe { transmute::<[u32; LANES], __m256i>(*flags) };
        let signs = _mm256_or_si256(_mm256_slli_epi32::<31>(flags), _mm256_set1_epi32(1));
        *a = vector(limbs!(i => _mm256_sign_epi32(view(a)[i], signs)));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn shift(out: &mut Vector, a: &Vector, b: &Vector, by: usize) {
        let (lanes, by) = (
            _mm256_setr_epi32(0, 1, 2, 3, 4, 5, 6, 7),
            _mm256_set1_epi32(by as i32),
        );
        let (from_b, order) = (_mm256_cmpgt_epi32(by, lanes), _mm256_add_epi32(lanes, by));
        *out = vector(limbs!(i => {
            _mm256_permutevar8x32_epi32(_mm256_blendv_epi8(view(a)[i], view(b)[i], from_b), order)
        }));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn transpose(out: &mut [&mut Vector; LANES], rows: &[Vector; LANES]) {
        for limb in 0..9 {
            let mut words = [_mm256_setzero_si256(); LANES];
            unrolled!(row in [0 1 2 3 4 5 6 7] { words[row] = view(&rows[row])[limb]; });
            // SAFETY: both are 256 bytes of plain bits.
            let words =
                unsafe { transmute::<[__m256i; LANES], [Integer; LANES]>(transposed(words)) };
            unrolled!(row in [0 1 2 3 4 5 6 7] { out[row].0[limb] = words[row]; });
        }
    }

    /// A packed element is the lane's integer in 256 bits of two's complement.
    #[target_feature(enable = "avx2")]
    pub(super) fn unpack(out: &mut Vector, lanes: [&Packed; LANES]) {
        let mut words = [_mm256_setzero_si256(); LANES];
        unrolled!(lane in [0 1 2 3 4 5 6 7] {
            // SAFETY: both are 32 bytes of plain bits.
            words[lane] = unsafe { transmute::<Packed, __m256i>(*lanes[lane]) };
        });
        let words = transposed(words);
        let count = |bits: usize| _mm_cvtsi32_si128(bits as i32);
        *out = vector(limbs!(i => {
            let (word, bit) = (29 * i / 32, 29 * i % 32);
            match words.get(word + 1).filter(|_| i < 8) {
                Some(next) => _mm256_and_si256(
                    _mm256_or_si256(_mm256_srl_epi32(words[word], count(bit)), _mm256_sll_epi32(*next, count(32 - bit))),
                    _mm256_set1_epi32(MASK),
                ),
                None => _mm256_sra_epi32(words[word], count(bit)),
            }
        }));
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn pack(a: &Vector) -> [Packed; LANES] {
        let (mut limbs, mut words) = (*view(a), [_mm256_setzero_si256(); LANES]);
        let count = |bits: usize| _mm_cvtsi32_si128(bits as i32);
        unrolled!(i in [0 1 2 3 4 5 6 7] {
            limbs[i + 1] = _mm256_add_epi32(limbs[i + 1], _mm256_srai_epi32::<BITS>(limbs[i]));
            limbs[i] = _mm256_and_si256(limbs[i], _mm256_set1_epi32(MASK));
        });
        unrolled!(i in [0 1 2 3 4 5 6 7] {
            let low = _mm256_srl_epi32(limbs[i], count(3 * i));
            words[i] = _mm256_or_si256(low, _mm256_sll_epi32(limbs[i + 1], count(29 - 3 * i)));
        });
        // SAFETY: both are 256 bytes of plain bits.
        unsafe { transmute(transposed(words)) }
    }

    /// Integers below the prime, times a factor.
    #[target_feature(enable = "avx2")]
    fn enter(integers: &[Integer; LANES], factor: &Vector) -> Vector {
        let mut a = Vector::default();
        Self::unpack(&mut a, each_lane(|lane| &integers[lane]));
        Self::mul_assign(&mut a, factor);
        a
    }

    /// The lanes times a factor, as integers below the prime.
    #[target_feature(enable = "avx2")]
    fn leave(a: &Vector, factor: &Vector) -> [Integer; LANES] {
        let mut product = Vector::default();
        Self::mul(&mut product, a, factor);
        let [a, b, c, d] = const { subtract([0; 4], F::PRIME).0 };
        let mut integers = Self::pack(&product);
        for integer in &mut integers {
            let negative = (integer[3].cast_signed() >> 63).cast_unsigned();
            *integer = subtract(
                *integer,
                [a & negative, b & negative, c & negative, d & negative],
            )
            .0;
        }
        integers
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn load_elements(elements: &[F; LANES]) -> Vector {
        Self::enter(
            &each_lane(|lane| elements[lane].montgomery()),
            &Self::FROM_LIBRARY,
        )
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn elements(a: &Vector) -> [F; LANES] {
        let integers = Self::leave(a, &Self::TO_LIBRARY);
        each_lane(|lane| F::from_montgomery(integers[lane]))
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn load_integers(integers: &[Integer; LANES]) -> Vector {
        Self::enter(integers, &Self::FROM_INTEGER)
    }

    #[target_feature(enable = "avx2")]
    pub(super) fn integers(a: &Vector) -> [Integer; LANES] {
        Self::leave(a, &Self::TO_INTEGER)
    }
}
