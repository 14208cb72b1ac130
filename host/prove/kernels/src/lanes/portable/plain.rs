//! The steps of a product in plain integers, for one lane. WebAssembly and 32-bit processors have no 128-bit product.

use crate::lanes::{LANES, limbs::Number};

/// The lanes that are multiplied at a time.
pub(super) const WIDTH: usize = 1;

/// One limb of those lanes.
pub(super) type Limb = i32;

/// A sum of products of limbs.
#[derive(Clone, Copy)]
pub(super) struct Sum(i64);

#[inline(always)]
pub(super) fn load(row: &[i32; LANES], lane: usize) -> Limb {
    row[lane]
}

#[inline(always)]
pub(super) fn splat(limb: i32) -> Limb {
    limb
}

#[inline(always)]
pub(super) fn twice(limb: Limb) -> Limb {
    2 * limb
}

/// Prepares constants for [`splat`].
#[inline(always)]
pub(super) fn constants(limbs: Number) -> Number {
    limbs
}

impl Sum {
    #[inline(always)]
    pub(super) fn zero() -> Self {
        Self(0)
    }

    #[inline(always)]
    pub(super) fn plus_product(self, a: Limb, b: Limb) -> Self {
        Self(self.0 + i64::from(a) * i64::from(b))
    }

    /// Adds `below / 2^bits`, rounded down or to the nearest integer.
    #[inline(always)]
    pub(super) fn plus_carry(self, below: Self, bits: usize, to_nearest: bool) -> Self {
        Self(self.0 + ((below.0 + (i64::from(to_nearest) << (bits - 1))) >> bits))
    }

    /// The lowest bits of the product with `factor`, as a signed number.
    #[inline(always)]
    pub(super) fn digit(self, factor: i32, bits: usize) -> Limb {
        (self.0 as i32).wrapping_mul(factor << (32 - bits)) >> (32 - bits)
    }

    #[inline(always)]
    pub(super) fn store(self, mask: i32, row: &mut [i32; LANES], lane: usize) {
        row[lane] = self.0 as i32 & mask;
    }

    /// Makes the compiler finish the sum here. Left alone, it reorders or vectorises the sums, which is slower.
    #[inline(always)]
    #[allow(unsafe_code, reason = "WebAssembly has no stable inline assembly")]
    pub(super) fn finished(self, sink: &mut Self) -> Self {
        // SAFETY: the pointer is a reference.
        unsafe { std::ptr::write_volatile(sink, self) };
        self
    }
}
