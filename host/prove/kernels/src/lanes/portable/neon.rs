//! The steps of a product in NEON, for four lanes. `plain.rs` says what each step does.

#![allow(unsafe_code, reason = "every AArch64 processor has NEON")]

use std::{
    arch::{aarch64::*, asm},
    mem::transmute,
};

use crate::lanes::{
    LANES,
    limbs::{LIMBS_MAX, Number, unrolled},
};

pub(super) const WIDTH: usize = 4;

pub(super) type Limb = int32x4_t;

/// The first two lanes, and the last two.
#[derive(Clone, Copy)]
pub(super) struct Sum(int64x2_t, int64x2_t);

/// Calls intrinsics that touch no memory.
macro_rules! neon {
    ($value:expr) => {
        // SAFETY: the module is compiled only for AArch64, and the intrinsics need nothing but its NEON.
        unsafe { $value }
    };
}

#[inline(always)]
pub(super) fn load(row: &[i32; LANES], lane: usize) -> Limb {
    // SAFETY: the slice has four limbs.
    unsafe { vld1q_s32(row[lane..][..WIDTH].as_ptr()) }
}

#[inline(always)]
pub(super) fn splat(limb: i32) -> Limb {
    neon!(vdupq_n_s32(limb))
}

#[inline(always)]
pub(super) fn twice(limb: Limb) -> Limb {
    neon!(vaddq_s32(limb, limb))
}

/// Hides the values from the compiler, so that four of them share a register. A known value would take a whole one.
#[inline(always)]
pub(super) fn constants(mut limbs: Number) -> Number {
    unrolled!(first in [0 4 8 10] {
        const { assert!(LIMBS_MAX == 10 + WIDTH) };
        // SAFETY: the slice has four limbs, the assembly is a comment, and both types are 16 bytes of plain bits.
        unsafe {
            let mut four = vld1q_s32(limbs[first..][..WIDTH].as_ptr());
            asm!("/* {0:v} */", inout(vreg) four, options(pure, nomem, nostack, preserves_flags));
            limbs[first..][..WIDTH].copy_from_slice(&transmute::<Limb, [i32; WIDTH]>(four));
        }
    });
    limbs
}

impl Sum {
    #[inline(always)]
    pub(super) fn zero() -> Self {
        neon!(Self(vdupq_n_s64(0), vdupq_n_s64(0)))
    }

    #[inline(always)]
    pub(super) fn plus_product(self, a: Limb, b: Limb) -> Self {
        neon!(Self(
            vmlal_s32(self.0, vget_low_s32(a), vget_low_s32(b)),
            vmlal_high_s32(self.1, a, b)
        ))
    }

    #[inline(always)]
    pub(super) fn plus_carry(self, below: Self, bits: usize, to_nearest: bool) -> Self {
        let right = neon!(vdupq_n_s64(-(bits as i64)));
        let plus = |sum, below| match to_nearest {
            true => neon!(vaddq_s64(sum, vrshlq_s64(below, right))),
            false => neon!(vaddq_s64(sum, vshlq_s64(below, right))),
        };
        Self(plus(self.0, below.0), plus(self.1, below.1))
    }

    #[inline(always)]
    fn low(self) -> Limb {
        neon!(vmovn_high_s64(vmovn_s64(self.0), self.1))
    }

    #[inline(always)]
    pub(super) fn digit(self, factor: i32, bits: usize) -> Limb {
        let high = neon!(vmulq_n_s32(self.low(), factor << (32 - bits)));
        neon!(vshlq_s32(high, splat(bits as i32 - 32)))
    }

    #[inline(always)]
    pub(super) fn store(self, mask: i32, row: &mut [i32; LANES], lane: usize) {
        let place = row[lane..][..WIDTH].as_mut_ptr();
        // SAFETY: the slice has four limbs.
        unsafe { vst1q_s32(place, vandq_s32(self.low(), splat(mask))) };
    }

    #[inline(always)]
    pub(super) fn finished(mut self, _sink: &mut Self) -> Self {
        // SAFETY: the assembly is a comment.
        unsafe {
            asm!("/* {0:v} {1:v} */", inout(vreg) self.0, inout(vreg) self.1, options(nostack, preserves_flags));
        }
        self
    }
}
