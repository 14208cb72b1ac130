//! The field of a curve's coordinates, which may be wider than the 256 bits of a [`Field`].

use std::{
    fmt::Debug,
    ops::{Add, Mul, MulAssign, Neg, Sub},
};

use crate::{Field, Integer, field::power_of_two, lanes::Words};

/// A prime field of four or six words, whose library keeps elements in Montgomery form. Every [`Field`] is one.
pub trait Coordinate:
    Copy
    + Debug
    + Default
    + Eq
    + Add<Output = Self>
    + Sub<Output = Self>
    + Mul<Output = Self>
    + Neg<Output = Self>
    + MulAssign
    + Send
    + Sync
    + 'static
{
    /// `[u64; 4]` or `[u64; 6]`. The prime leaves the highest bit free.
    type Words: Words;

    /// The prime, least significant word first.
    const ORDER: [u64; 6];
    /// One. The default is zero.
    const UNIT: Self;

    /// The element in Montgomery form.
    fn words(self) -> Self::Words;

    /// The reverse of [`Coordinate::words`]. The words must be below the prime.
    fn from_words(words: Self::Words) -> Self;

    /// The square.
    #[must_use]
    fn times_itself(self) -> Self;

    /// The product of two elements in Montgomery form.
    #[must_use]
    fn words_product(a: &Self::Words, b: &Self::Words) -> Self::Words {
        (Self::from_words(*a) * Self::from_words(*b)).words()
    }

    /// The inverse, unless the element is zero.
    fn reciprocal(self) -> Option<Self>;

    /// The element as an integer below the prime.
    fn canonical(self) -> Self::Words {
        (self * lowest(&[1, 0, 0, 0, 0, 0])).words()
    }

    /// The reverse of [`Coordinate::canonical`]. Further words are ignored.
    fn from_canonical(words: &[u64]) -> Self {
        lowest::<Self>(words)
            * lowest(&const { power_of_two(16 * size_of::<Self::Words>(), Self::ORDER) })
    }
}

/// The element whose Montgomery form is the lowest words of a number.
#[inline]
fn lowest<F: Coordinate>(number: &[u64]) -> F {
    let mut words = F::Words::default();
    for (word, given) in words.as_mut().iter_mut().zip(number) {
        *word = *given;
    }
    F::from_words(words)
}

// The names differ from those of `Field`, so that a program can import both.
impl<F: Field> Coordinate for F {
    type Words = Integer;

    const ORDER: [u64; 6] = [F::PRIME[0], F::PRIME[1], F::PRIME[2], F::PRIME[3], 0, 0];
    const UNIT: Self = F::ONE;

    #[inline]
    fn words(self) -> Integer {
        self.montgomery()
    }

    #[inline]
    fn from_words(words: Integer) -> Self {
        F::from_montgomery(words)
    }

    #[inline]
    fn times_itself(self) -> Self {
        self.squared()
    }

    #[inline]
    fn words_product(a: &Integer, b: &Integer) -> Integer {
        F::montgomery_product(a, b)
    }

    fn reciprocal(self) -> Option<Self> {
        self.inverse()
    }
}
