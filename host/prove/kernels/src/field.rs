//! One interface to the fields of the curves' libraries, which use different versions of `ff`.

use std::{
    fmt::Debug,
    iter,
    ops::{Add, AddAssign, Mul, MulAssign, Neg, Sub},
};

use pasta_curves::group::ff;

/// A number below 2^256, least significant word first.
pub type Integer = [u64; 4];

/// A prime field below 2^255, whose library keeps elements in Montgomery form.
pub trait Field:
    Copy
    + Debug
    + Default
    + Eq
    + From<u64>
    + Add<Output = Self>
    + Sub<Output = Self>
    + Mul<Output = Self>
    + Neg<Output = Self>
    + AddAssign
    + MulAssign
    + Send
    + Sync
    + 'static
{
    /// The prime.
    const PRIME: Integer;
    /// Zero.
    const ZERO: Self;
    /// One.
    const ONE: Self;

    /// The element times 2^256, modulo the prime.
    fn montgomery(self) -> Integer;

    /// The reverse of [`Field::montgomery`]. The integer must be below the prime.
    fn from_montgomery(integer: Integer) -> Self;

    /// Reduces 512 little-endian bits, as the library does for a random element.
    fn from_wide(bytes: &[u8; 64]) -> Self;

    /// The square.
    #[must_use]
    fn squared(self) -> Self;

    /// The product of two elements in Montgomery form.
    #[must_use]
    fn montgomery_product(a: &Integer, b: &Integer) -> Integer {
        (Self::from_montgomery(*a) * Self::from_montgomery(*b)).montgomery()
    }

    /// The inverse, unless the element is zero.
    fn inverse(self) -> Option<Self>;

    /// The element as an integer below the prime.
    fn integer(self) -> Integer {
        (self * Self::from_montgomery([1, 0, 0, 0])).montgomery()
    }

    /// The element for an integer below the prime.
    fn from_integer(integer: Integer) -> Self {
        Self::from_montgomery(integer)
            * Self::from_montgomery(const { power_of_two(512, Self::PRIME) })
    }

    /// The element to a power.
    #[must_use]
    fn power(self, exponent: usize) -> Self {
        let bits = (0..usize::BITS - exponent.leading_zeros()).rev();
        bits.fold(Self::ONE, |power, bit| match exponent >> bit & 1 {
            0 => power.squared(),
            _ => power.squared() * self,
        })
    }
}

/// A field that circuits are written over.
pub trait ScalarField: Field {
    /// Generates the subgroup of odd order. halo2 tells the columns of a permutation apart by its powers.
    const DELTA: Self;

    /// halo2's generator of the domain of 2^k rows.
    fn root_of_unity(k: u32) -> Self;
}

/// One, `base`, its square, and so on.
pub fn powers<F: Field>(base: F) -> impl Iterator<Item = F> {
    iter::successors(Some(F::ONE), move |power| Some(*power * base))
}

/// Reads 32 little-endian bytes.
#[must_use]
#[inline]
pub fn integer_from_bytes(bytes: &[u8; 32]) -> Integer {
    let words = bytes.as_chunks().0;
    let word = |index: usize| u64::from_le_bytes(words[index]);
    [word(0), word(1), word(2), word(3)]
}

/// `a - b` modulo 2^(64 N), and whether `b` is the larger.
#[inline]
pub(crate) const fn subtract<const N: usize>(a: [u64; N], b: [u64; N]) -> ([u64; N], bool) {
    let (mut difference, mut borrow, mut word) = ([0; N], false, 0);
    while word < N {
        let (value, first) = a[word].overflowing_sub(b[word]);
        let (value, second) = value.overflowing_sub(borrow as u64);
        (difference[word], borrow) = (value, first | second);
        word += 1;
    }
    (difference, borrow)
}

/// The 64 bits from bit `from` on. Bits above the last word are zero.
#[inline]
pub(crate) const fn bits_from<const N: usize>(integer: &[u64; N], from: usize) -> u64 {
    let word = from / 64;
    let low = if word < N { integer[word] } else { 0 };
    let high = if word + 1 < N { integer[word + 1] } else { 0 };
    (((high as u128) << 64 | low as u128) >> (from % 64)) as u64
}

/// The position of the highest bit that is set, counted from one.
#[inline]
pub(crate) fn bit_length(integer: &Integer) -> usize {
    let highest = integer.iter().rposition(|word| *word != 0);
    highest.map_or(0, |word| {
        64 * word + 64 - integer[word].leading_zeros() as usize
    })
}

/// 2^`exponent` modulo a prime whose highest bit is free.
pub(crate) const fn power_of_two<const N: usize>(mut exponent: usize, prime: [u64; N]) -> [u64; N] {
    let mut power = [0; N];
    power[0] = 1;
    while exponent > 0 {
        power = subtract(power, subtract([0; N], power).0).0;
        if let (reduced, false) = subtract(power, prime) {
            power = reduced;
        }
        exponent -= 1;
    }
    power
}

/// The inverse of an odd word, modulo 2^64.
pub(crate) const fn word_inverse(word: u64) -> u64 {
    // Each step of Newton's iteration doubles the bits that are right.
    let mut inverse = word;
    while inverse.wrapping_mul(word) != 1 {
        inverse = inverse.wrapping_mul(2_u64.wrapping_sub(word.wrapping_mul(inverse)));
    }
    inverse
}

/// Reads `0x` and 16 N hex digits, the form in which `ff` names a modulus.
const fn integer_from_hex<const N: usize>(text: &str) -> [u64; N] {
    let (digits, mut integer, mut place) = (text.as_bytes(), [0; N], 0);
    while place < 16 * N {
        let digit = match digits[digits.len() - 1 - place] {
            digit @ b'0'..=b'9' => digit - b'0',
            letter => letter - b'a' + 10,
        };
        integer[place / 16] |= (digit as u64) << (4 * (place % 16));
        place += 1;
    }
    integer
}

macro_rules! field {
    ($field:ty, $($ff:ident)::+) => {
        #[allow(unsafe_code, reason = "the libraries do not show an element's words")]
        impl Field for $field {
            const PRIME: Integer = integer_from_hex(<Self as $($ff)::+::PrimeField>::MODULUS);
            const ZERO: Self = <Self as $($ff)::+::Field>::ZERO;
            const ONE: Self = <Self as $($ff)::+::Field>::ONE;

            #[inline]
            fn montgomery(self) -> Integer {
                // SAFETY: the type is a struct of four words and nothing else. A test compares their meaning.
                unsafe { std::mem::transmute::<Self, Integer>(self) }
            }

            #[inline]
            fn from_montgomery(integer: Integer) -> Self {
                // SAFETY: as above, and any four words are a valid value of the struct.
                unsafe { std::mem::transmute::<Integer, Self>(integer) }
            }

            fn from_wide(bytes: &[u8; 64]) -> Self {
                $($ff)::+::FromUniformBytes::from_uniform_bytes(bytes)
            }

            #[inline]
            fn squared(self) -> Self {
                $($ff)::+::Field::square(&self)
            }

            // The libraries multiply behind references, so values would be copied first.
            #[inline]
            fn montgomery_product(a: &Integer, b: &Integer) -> Integer {
                const { assert!(align_of::<Self>() == align_of::<Integer>()) };
                // SAFETY: as in `from_montgomery`.
                let element = |words: &Integer| unsafe { &*std::ptr::from_ref(words).cast::<Self>() };
                (element(a) * element(b)).montgomery()
            }

            fn inverse(self) -> Option<Self> {
                crate::inverse::inverse(self)
            }
        }
    };
}

macro_rules! scalar_field {
    ($field:ty, $($ff:ident)::+) => {
        impl ScalarField for $field {
            const DELTA: Self = <Self as $($ff)::+::PrimeField>::DELTA;

            fn root_of_unity(k: u32) -> Self {
                let largest = <Self as $($ff)::+::PrimeField>::ROOT_OF_UNITY;
                (k..<Self as $($ff)::+::PrimeField>::S).fold(largest, |root, _| root.squared())
            }
        }
    };
}

field!(pasta_curves::Fp, ff);
field!(pasta_curves::Fq, ff);
scalar_field!(pasta_curves::Fp, ff);

#[cfg(feature = "bn254")]
mod bn254 {
    use halo2curves_axiom::{bn256, ff};

    use super::{Field, Integer, ScalarField, integer_from_hex};

    field!(bn256::Fr, ff);
    field!(bn256::Fq, ff);
    scalar_field!(bn256::Fr, ff);
}

#[cfg(feature = "bls12-381")]
mod bls12_381 {
    use ff_013 as ff;
    use midnight_curves::{Fp, Fq};

    use super::{Field, Integer, ScalarField, integer_from_hex};

    field!(Fq, ff);
    scalar_field!(Fq, ff);

    #[allow(unsafe_code, reason = "the library does not show an element's words")]
    impl crate::Coordinate for Fp {
        type Words = [u64; 6];

        const ORDER: [u64; 6] = integer_from_hex(<Self as ff::PrimeField>::MODULUS);
        const UNIT: Self = <Self as ff::Field>::ONE;

        #[inline]
        fn words(self) -> [u64; 6] {
            // SAFETY: the type is a struct of six words and nothing else. A test compares their meaning.
            unsafe { std::mem::transmute::<Self, [u64; 6]>(self) }
        }

        #[inline]
        fn from_words(words: [u64; 6]) -> Self {
            // SAFETY: as above, and any six words are a valid value of the struct.
            unsafe { std::mem::transmute::<[u64; 6], Self>(words) }
        }

        #[inline]
        fn times_itself(self) -> Self {
            ff::Field::square(&self)
        }

        fn reciprocal(self) -> Option<Self> {
            ff::Field::invert(&self).into()
        }
    }
}
