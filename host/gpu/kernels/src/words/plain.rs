//! The carry chains in Rust, for the host.

use super::Words;

/// Adds the products of every second word from `first` on, and a carry. Returns the carry out.
#[inline]
fn add_products(sum: &mut [u32], a: &[u32], first: usize, factor: u32, mut carry: bool) -> bool {
    for (pair, words) in sum.as_chunks_mut::<2>().0.iter_mut().zip(a.chunks(2)) {
        let old = u64::from(pair[0]) | u64::from(pair[1]) << 32;
        let new;
        (new, carry) = old.carrying_add(u64::from(words[first]) * u64::from(factor), carry);
        *pair = [new as u32, (new >> 32) as u32];
    }
    carry
}

impl<const N: usize> Words for [u32; N] {
    const COUNT: usize = N;
    const ZERO: Self = [0; N];

    #[inline]
    fn add_even_products(&mut self, a: Self, factor: u32, top: &mut u32) {
        *top += u32::from(add_products(self, &a, 0, factor, false));
    }

    #[inline]
    fn add_odd_products(&mut self, a: Self, factor: u32, low: &mut u32, stray: u32) {
        let carry;
        (*low, carry) = low.overflowing_add(stray);
        let overflows = add_products(self, &a, 1, factor, carry);
        debug_assert!(!overflows);
    }

    #[inline]
    fn plus(mut self, other: Self) -> Self {
        let mut carry = false;
        for (word, other) in self.iter_mut().zip(other) {
            (*word, carry) = word.carrying_add(other, carry);
        }
        self
    }

    #[inline]
    fn minus(mut self, other: Self) -> (Self, bool) {
        let mut borrow = false;
        for (word, other) in self.iter_mut().zip(other) {
            (*word, borrow) = word.borrowing_sub(other, borrow);
        }
        (self, borrow)
    }
}
