//! Integers of several words, and their carry chains.
//!
//! `words/ptx.rs` has the chains as assembly and `words/plain.rs` in Rust. They are the only logic that is written twice.

#[cfg_attr(target_arch = "nvptx64", path = "words/ptx.rs")]
#[cfg_attr(not(target_arch = "nvptx64"), path = "words/plain.rs")]
mod chains;

use core::{
    fmt::Debug,
    ops::{Index, IndexMut},
};

/// An even number of 32-bit words, the lowest first.
pub trait Words:
    Copy + Debug + Eq + Index<usize, Output = u32> + IndexMut<usize> + 'static
{
    /// The number of words.
    const COUNT: usize;
    /// Zero.
    const ZERO: Self;

    /// Adds `a[2 j] * factor * 2^(64 j)` for each j, and then the carry to `top`.
    fn add_even_products(&mut self, a: Self, factor: u32, top: &mut u32);

    /// Adds `stray` to `low`. Then adds that carry, and `a[2 j + 1] * factor * 2^(64 j)` for each j. The sum must fit.
    fn add_odd_products(&mut self, a: Self, factor: u32, low: &mut u32, stray: u32);

    /// The sum, without its carry.
    #[must_use]
    fn plus(self, other: Self) -> Self;

    /// The difference, and whether it borrowed.
    fn minus(self, other: Self) -> (Self, bool);

    /// The integer with these words.
    #[inline(always)]
    fn tabulate(word: impl Fn(usize) -> u32) -> Self {
        let mut words = Self::ZERO;
        unrolled!(index < Self::COUNT, {
            words[index] = word(index);
        });
        words
    }

    /// A word, or zero above the highest.
    #[inline(always)]
    fn word(self, index: usize) -> u32 {
        if index < Self::COUNT { self[index] } else { 0 }
    }

    /// Whether it is zero.
    #[inline(always)]
    fn is_zero(self) -> bool {
        let mut any = 0;
        unrolled!(index < Self::COUNT, {
            any |= self[index];
        });
        any == 0
    }

    /// Whether it is the smaller one.
    #[inline(always)]
    fn is_below(self, other: Self) -> bool {
        self.minus(other).1
    }

    /// Without its lowest bits, which are fewer than 32.
    #[inline(always)]
    #[must_use]
    fn shifted(self, bits: usize) -> Self {
        Self::tabulate(|index| {
            let pair = u64::from(self.word(index + 1)) << 32 | u64::from(self[index]);
            (pair >> (bits % 32)) as u32
        })
    }

    /// One of two integers. It chooses word by word, so that both stay in registers.
    #[inline(always)]
    fn choose(is_first: bool, first: Self, second: Self) -> Self {
        Self::tabulate(|index| {
            core::hint::select_unpredictable(is_first, first[index], second[index])
        })
    }
}
