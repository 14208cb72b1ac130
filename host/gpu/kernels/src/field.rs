//! Prime fields in Montgomery form, with any even number of words.

use core::ops::{Add, Mul, Neg, Sub};

use crate::Words;

/// A prime p such that 3 p fits its words. R is two to the number of their bits.
pub trait Prime: Copy + core::fmt::Debug + Eq + 'static {
    /// Its words.
    type Words: Words;

    /// The prime.
    const P: Self::Words;
    /// R modulo p.
    const ONE: Self::Words;
    /// -1 / p modulo 2^32.
    const INVERSE: u32;
}

macro_rules! primes {
    ($($(#[$doc:meta])* $name:ident: $words:literal = $digits:literal;)*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub struct $name;

        impl Prime for $name {
            type Words = [u32; $words];

            const P: Self::Words = from_hex($digits);
            const ONE: Self::Words = montgomery_one(Self::P);
            const INVERSE: u32 = Self::P[0].wrapping_pow(u32::MAX >> 1).wrapping_neg();
        }
    )*};
}

primes! {
    /// The coordinates of BN254.
    Bn254Base: 8 = "30644e72e131a029b85045b68181585d97816a916871ca8d3c208c16d87cfd47";
    /// The scalars of BN254.
    Bn254Scalar: 8 = "30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001";
}

const fn from_hex<const N: usize>(digits: &str) -> [u32; N] {
    let (mut words, mut place) = ([0; N], 0);
    while place < 8 * N {
        let digit = match digits.as_bytes()[8 * N - 1 - place] {
            digit @ b'0'..=b'9' => digit - b'0',
            letter => letter - b'a' + 10,
        };
        words[place / 8] |= (digit as u32) << (4 * (place % 8));
        place += 1;
    }
    words
}

/// Subtracts the prime from R until less than the prime is left.
const fn montgomery_one<const N: usize>(prime: [u32; N]) -> [u32; N] {
    // R is zero in N words, so only the first subtraction may borrow.
    let (mut rest, mut is_first) = ([0_u32; N], true);
    loop {
        let (mut less, mut borrow, mut word) = (rest, 0, 0);
        while word < N {
            let difference = rest[word] as i64 - prime[word] as i64 - borrow;
            (less[word], borrow) = (difference as u32, (difference < 0) as i64);
            word += 1;
        }
        if borrow == 1 && !is_first {
            return rest;
        }
        (rest, is_first) = (less, false);
    }
}

/// A value times R, below the prime.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C, align(16))]
pub struct Element<P: Prime>(pub P::Words);

/// A sum of products of words: `even + 2^32 odd + stray`.
///
/// A product fills two words. Products of even and of odd words go to separate sums, so that they never overlap and
/// each sum takes one carry chain (Emmart, Luitjens, Weems and Woolley, 2016).
struct Sum<W> {
    even: W,
    odd: W,
    stray: u32,
}

impl<W: Words> Sum<W> {
    #[inline(always)]
    fn add(&mut self, a: W, factor: u32) {
        let stray = core::mem::take(&mut self.stray);
        (self.odd).add_odd_products(a, factor, &mut self.even[0], stray);
        (self.even).add_even_products(a, factor, &mut self.odd[W::COUNT - 1]);
    }

    /// Drops the lowest word, which must be zero.
    #[inline(always)]
    fn shift(&mut self) {
        let even = self.even;
        *self = Self {
            even: self.odd,
            odd: W::tabulate(|index| even.word(index + 2)),
            stray: even[1],
        };
    }
}

impl<P: Prime> Element<P> {
    /// Zero.
    pub const ZERO: Self = Self(P::Words::ZERO);
    /// One.
    pub const ONE: Self = Self(P::ONE);

    /// The sum of one or two products, with one reduction.
    ///
    /// The right factor of a single product may be any words, also above the prime.
    #[cfg_attr(target_arch = "nvptx64", inline(always))]
    #[must_use]
    pub fn dot<const N: usize>(a: [Self; N], b: [Self; N]) -> Self {
        const { assert!(N <= 2, "the sum of more products may overflow") };
        let mut sum = Sum {
            even: P::Words::ZERO,
            odd: P::Words::ZERO,
            stray: 0,
        };
        unrolled!(word < P::Words::COUNT, {
            for term in 0..N {
                sum.add(a[term].0, b[term].0[word]);
            }
            sum.add(P::P, sum.even[0].wrapping_mul(P::INVERSE));
            sum.shift();
        });
        let odd = P::Words::tabulate(|index| match index {
            0 => sum.stray,
            _ => sum.odd[index - 1],
        });
        Self::reduced(sum.even.plus(odd))
    }

    /// Whether it is zero.
    #[inline(always)]
    #[must_use]
    pub fn is_zero(self) -> bool {
        self.0.is_zero()
    }

    /// Its value as an integer below the prime.
    #[inline(always)]
    #[must_use]
    pub fn integer(self) -> P::Words {
        (self * Self(P::Words::tabulate(|index| u32::from(index == 0)))).0
    }

    /// It to a power.
    #[inline(always)]
    #[must_use]
    pub fn power(self, mut exponent: P::Words) -> Self {
        let (mut power, mut square) = (Self::ONE, self);
        while !exponent.is_zero() {
            if exponent[0] % 2 == 1 {
                power = power * square;
            }
            (square, exponent) = (square * square, exponent.shifted(1));
        }
        power
    }

    /// The inverse, by Fermat's little theorem. Zero stays zero.
    #[inline(always)]
    #[must_use]
    pub fn inverse(self) -> Self {
        let two = P::Words::tabulate(|index| 2 * u32::from(index == 0));
        self.power(P::P.minus(two).0)
    }

    /// Of an integer below twice the prime.
    #[inline(always)]
    fn reduced(words: P::Words) -> Self {
        let (less, borrowed) = words.minus(P::P);
        Self(Words::choose(borrowed, words, less))
    }
}

impl<P: Prime> Add for Element<P> {
    type Output = Self;

    #[inline(always)]
    fn add(self, other: Self) -> Self {
        Self::reduced(self.0.plus(other.0))
    }
}

impl<P: Prime> Sub for Element<P> {
    type Output = Self;

    #[inline(always)]
    fn sub(self, other: Self) -> Self {
        let (difference, borrowed) = self.0.minus(other.0);
        Self(Words::choose(borrowed, difference.plus(P::P), difference))
    }
}

impl<P: Prime> Neg for Element<P> {
    type Output = Self;

    #[inline(always)]
    fn neg(self) -> Self {
        Self::ZERO - self
    }
}

impl<P: Prime> Mul for Element<P> {
    type Output = Self;

    #[inline(always)]
    fn mul(self, other: Self) -> Self {
        Self::dot([self], [other])
    }
}
