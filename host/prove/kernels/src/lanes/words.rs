//! The arithmetic of one element in 64-bit words, without a branch.
//!
//! An element is in the Montgomery form of its library. A *reduced* element is below p, and a *factor* is below 2 p.
//! Unlike the libraries, this code multiplies factors, and reduces a sum of two products once.

use std::{hint::select_unpredictable, marker::PhantomData};

#[cfg(target_arch = "x86_64")]
use super::avx2::in_memory;
use super::limbs::unrolled;
use crate::{Coordinate, field::word_inverse};

pub(super) struct Word<F>(PhantomData<F>);

/// Adds two words and a carry. The compiler keeps the carry of the intrinsic in a flag more reliably.
#[inline(always)]
#[allow(unsafe_code, unused_unsafe, reason = "older compilers call it unsafe")]
fn add_word(a: u64, b: u64, carry: &mut bool) -> u64 {
    #[cfg(target_arch = "x86_64")]
    {
        let mut sum = 0;
        // SAFETY: every x86-64 processor has the instruction.
        *carry = unsafe { std::arch::x86_64::_addcarry_u64((*carry).into(), a, b, &mut sum) } != 0;
        sum
    }
    #[cfg(not(target_arch = "x86_64"))]
    {
        let (sum, first) = a.overflowing_add(b);
        let (sum, second) = sum.overflowing_add((*carry).into());
        *carry = first | second;
        sum
    }
}

/// Subtracts a word and a borrow, as [`add_word`] adds.
#[inline(always)]
#[allow(unsafe_code, unused_unsafe, reason = "older compilers call it unsafe")]
fn sub_word(a: u64, b: u64, borrow: &mut bool) -> u64 {
    #[cfg(target_arch = "x86_64")]
    {
        let mut rest = 0;
        // SAFETY: every x86-64 processor has the instruction.
        *borrow =
            unsafe { std::arch::x86_64::_subborrow_u64((*borrow).into(), a, b, &mut rest) } != 0;
        rest
    }
    #[cfg(not(target_arch = "x86_64"))]
    {
        let (rest, first) = a.overflowing_sub(b);
        let (rest, second) = rest.overflowing_sub((*borrow).into());
        *borrow = first | second;
        rest
    }
}

/// Hides a value from the compiler, which would otherwise break a chain of carries or branch to make use of it.
#[inline(always)]
#[allow(
    unsafe_code,
    unused_mut,
    reason = "an empty piece of assembly guides the compiler"
)]
fn hidden(mut word: u64) -> u64 {
    #[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
    // SAFETY: the assembly is a comment.
    unsafe {
        std::arch::asm!("/* {0} */", inout(reg) word, options(pure, nomem, nostack, preserves_flags));
    }
    word
}

/// The low and the high word of a product.
#[inline(always)]
fn mul_word(a: u64, b: u64) -> (u64, u64) {
    let product = u128::from(a) * u128::from(b);
    (product as u64, (product >> 64) as u64)
}

/// The five words of `a b`. The words of `a` below `first` are left out.
#[inline(always)]
fn row(a: &[u64], b: u64, first: usize) -> [u64; 5] {
    let (mut row, mut carry) = ([0; 5], false);
    unrolled!(j in [0 1 2 3] {
        if j >= first {
            let (low, high) = mul_word(a[j], b);
            row[j] = if j == first { low } else { add_word(row[j], low, &mut carry) };
            row[j + 1] = high;
        }
    });
    row[4] = add_word(row[4], 0, &mut carry);
    row
}

/// The sum must fit.
#[inline(always)]
fn long_sum<const N: usize>(mut a: [u64; N], b: [u64; N]) -> [u64; N] {
    let mut carry = false;
    unrolled!(i in [0 1 2 3 4 5 6 7] below N, { a[i] = add_word(a[i], b[i], &mut carry); });
    a
}

/// Only x86-64 is so short of registers that operands should stay in memory.
#[cfg(not(target_arch = "x86_64"))]
#[inline(always)]
fn in_memory<T>(value: &T) -> &T {
    value
}

impl<F: Coordinate> Word<F> {
    const COUNT: usize = size_of::<F::Words>() / 8;

    /// Whether the sum of a product, which stays below 3 p, fits four words. It does for Pasta and BN254.
    pub(super) const CAN_MULTIPLY: bool = Self::COUNT == 4 && F::ORDER[3] < u64::MAX / 3;

    /// A function of each word's index, from the lowest word on.
    #[inline(always)]
    fn each(mut word: impl FnMut(usize) -> u64) -> F::Words {
        let mut words = F::Words::default();
        unrolled!(i in [0 1 2 3 4 5] below Self::COUNT, { words.as_mut()[i] = word(i); });
        words
    }

    #[inline(always)]
    fn prime() -> F::Words {
        Self::each(|i| hidden(F::ORDER[i]))
    }

    #[inline(always)]
    fn plus(a: &[u64], b: &[u64]) -> F::Words {
        let mut carry = false;
        Self::each(|i| add_word(a[i], b[i], &mut carry))
    }

    /// The difference, and whether it is negative.
    #[inline(always)]
    #[allow(
        unsafe_code,
        reason = "for AArch64, the compiler spends three instructions on each borrow"
    )]
    fn minus(a: &[u64], b: &[u64]) -> (F::Words, bool) {
        #[cfg(target_arch = "aarch64")]
        if Self::COUNT == 4 {
            let mut rest = [a[0], a[1], a[2], a[3]];
            let borrow: u64;
            // SAFETY: the instructions change only the named registers and the flags.
            unsafe {
                std::arch::asm!(
                    "subs {0}, {0}, {4}",
                    "sbcs {1}, {1}, {5}",
                    "sbcs {2}, {2}, {6}",
                    "sbcs {3}, {3}, {7}",
                    "cset {8}, lo",
                    inout(reg) rest[0], inout(reg) rest[1], inout(reg) rest[2], inout(reg) rest[3],
                    in(reg) b[0], in(reg) b[1], in(reg) b[2], in(reg) b[3],
                    lateout(reg) borrow,
                    options(pure, nomem, nostack),
                );
            }
            return (Self::each(|i| rest[i]), borrow != 0);
        }
        let mut borrow = false;
        (Self::each(|i| sub_word(a[i], b[i], &mut borrow)), borrow)
    }

    /// Reduces a factor.
    #[inline(always)]
    fn reduced(a: F::Words) -> F::Words {
        let (less, is_negative) = Self::minus(a.as_ref(), Self::prime().as_ref());
        Self::each(|i| select_unpredictable(is_negative, a.as_ref()[i], less.as_ref()[i]))
    }

    #[inline(always)]
    pub(super) fn add_factor(a: &F::Words, b: &F::Words) -> F::Words {
        Self::plus(a.as_ref(), b.as_ref())
    }

    #[inline(always)]
    pub(super) fn add(a: &F::Words, b: &F::Words) -> F::Words {
        Self::reduced(Self::add_factor(a, b))
    }

    #[inline(always)]
    pub(super) fn sub_factor(a: &F::Words, b: &F::Words) -> F::Words {
        Self::plus(
            Self::minus(a.as_ref(), b.as_ref()).0.as_ref(),
            Self::prime().as_ref(),
        )
    }

    #[inline(always)]
    pub(super) fn sub(a: &F::Words, b: &F::Words) -> F::Words {
        let (difference, is_negative) = Self::minus(a.as_ref(), b.as_ref());
        let mask = hidden(u64::from(is_negative).wrapping_neg());
        let prime = Self::each(|i| hidden(F::ORDER[i]) & mask);
        Self::plus(difference.as_ref(), prime.as_ref())
    }

    /// One round of Montgomery's reduction: adds the multiple of p that clears the lowest word, and drops that word.
    #[inline(always)]
    fn round(sum: [u64; 5]) -> [u64; 5] {
        let prime = Self::prime();
        let prime = prime.as_ref();
        let digit = sum[0].wrapping_mul(hidden(const { word_inverse(F::ORDER[0]).wrapping_neg() }));
        let multiple = if F::ORDER[2] == 0 {
            // The Pasta primes have a word of zeros, so no carry joins their halves. The top word is a power of two.
            let middle =
                u128::from(digit) * u128::from(prime[1]) + u128::from(mul_word(digit, prime[0]).1);
            let top = mul_word(digit, F::ORDER[3]);
            [0, middle as u64, (middle >> 64) as u64, top.0, top.1]
        } else {
            row(prime, digit, 0)
        };
        // The lowest words add up to zero, with a carry unless both are zero.
        let (mut rest, mut carry) = ([0; 5], false);
        add_word(sum[0], hidden(u64::MAX), &mut carry);
        unrolled!(j in [0 1 2 3] { rest[j] = add_word(sum[j + 1], multiple[j + 1], &mut carry); });
        rest
    }

    /// `a b`, or with `PAIR` `a b + c d`. This and the functions below need [`Word::CAN_MULTIPLY`].
    #[inline(always)]
    pub(super) fn product<const PAIR: bool>(
        mut a: &F::Words,
        b: &F::Words,
        mut c: &F::Words,
        d: &F::Words,
    ) -> F::Words {
        let mut sum = [0; 5];
        unrolled!(i in [0 1 2 3] {
            a = in_memory(a);
            let next = row(a.as_ref(), b.as_ref()[i], 0);
            sum = if i == 0 { next } else { long_sum(sum, next) };
            if PAIR {
                c = in_memory(c);
                sum = long_sum(sum, row(c.as_ref(), d.as_ref()[i], 0));
            }
            sum = Self::round(sum);
        });
        Self::reduced(Self::each(|i| sum[i]))
    }

    /// Takes ten products of words instead of sixteen.
    #[inline(always)]
    pub(super) fn square(a: &F::Words) -> F::Words {
        let (a, mut mixed, mut squares) = (a.as_ref(), [0; 8], [0; 8]);
        unrolled!(i in [0 1 2] {
            let (row, mut carry) = (row(a, a[i], i + 1), false);
            unrolled!(j in [1 2 3 4] {
                if j > i {
                    mixed[i + j] = if i == 0 { row[j] } else { add_word(mixed[i + j], row[j], &mut carry) };
                }
            });
        });
        unrolled!(i in [0 1 2 3] { (squares[2 * i], squares[2 * i + 1]) = mul_word(a[i], a[i]); });
        let square = long_sum(long_sum(mixed, mixed), squares);
        Self::reduced(Self::plus(Self::divided(&square).as_ref(), &square[4..]))
    }

    /// The lowest four words over 2^256, modulo p. The result is at most p, and below p if the words are.
    #[inline(always)]
    pub(super) fn divided(words: &[u64]) -> F::Words {
        let mut sum = [words[0], words[1], words[2], words[3], 0];
        unrolled!(_round in [0 1 2 3] { sum = Self::round(sum); });
        Self::each(|i| sum[i])
    }
}
