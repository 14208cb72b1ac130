//! The products of limbs that each column of a multiplication adds.

use std::slice;

use super::{
    super::{Prepared, VectorOf},
    Bounded, LIMB_MAX, Register, Sum,
};
use crate::{
    Coordinate,
    lanes::{LANES, avx2::in_memory, width::cast},
};

/// The operands of a multiplication.
pub(super) trait Terms {
    fn add_to<R: Register, const COLUMN: usize>(&self, sum: &mut Sum<R>);
}

/// A vector whose limbs are read from memory at each use, which leaves the registers to the sums.
#[derive(Clone, Copy)]
pub(super) struct Operand<'a> {
    limbs: &'a [[u64; LANES]; 5],
    /// Of the four low limbs, and of the last.
    bounds: [f64; 2],
}

/// `a b`.
pub(super) struct Product<'a>(pub(super) Operand<'a>, pub(super) Operand<'a>);

/// `a a`, from `a` and its limbs doubled.
pub(super) struct Square<'a>(pub(super) Operand<'a>, pub(super) Operand<'a>);

/// `a m`, with the bound of the last limbs of `m`.
pub(super) struct Scaling<'a>(
    pub(super) Operand<'a>,
    pub(super) &'a Prepared,
    pub(super) f64,
);

impl<'a> Operand<'a> {
    #[inline(always)]
    pub(super) fn new<F: Coordinate>(vector: &'a VectorOf<F>, top: f64) -> Self {
        Self {
            limbs: in_memory(&cast(slice::from_ref(vector))[0]),
            bounds: [LIMB_MAX, top],
        }
    }

    /// For a vector whose limbs were doubled.
    #[inline(always)]
    pub(super) fn with_twice_the_bounds(self) -> Self {
        let bounds = [2.0 * self.bounds[0], 2.0 * self.bounds[1]];
        Self { bounds, ..self }
    }

    #[inline(always)]
    fn limb<R: Register>(self, i: usize) -> Bounded<R> {
        Bounded::new(R::load(&self.limbs[i]), self.bounds[i / 4])
    }
}

/// Repeats a block for each number that meets a condition. The others are not even compiled, which shortens the build.
macro_rules! each_if {
    ($index:ident in [$($number:literal)*], $condition:expr, $body:block) => {$({
        const $index: usize = $number;
        if const { $condition } $body
    })*};
}
pub(super) use each_if;

impl Terms for Product<'_> {
    #[inline(always)]
    fn add_to<R: Register, const COLUMN: usize>(&self, sum: &mut Sum<R>) {
        each_if!(I in [4 3 2 1 0], COLUMN.wrapping_sub(I) < 5, {
            sum.add_product(self.0.limb(I), self.1.limb(COLUMN - I));
        });
    }
}

impl Terms for Square<'_> {
    #[inline(always)]
    fn add_to<R: Register, const COLUMN: usize>(&self, sum: &mut Sum<R>) {
        each_if!(I in [4 3 2 1 0], COLUMN.wrapping_sub(I) < I + 1, {
            let first = if COLUMN - I == I { self.0 } else { self.1 };
            sum.add_product(first.limb(I), self.0.limb(COLUMN - I));
        });
    }
}

impl Terms for Scaling<'_> {
    #[inline(always)]
    fn add_to<R: Register, const COLUMN: usize>(&self, sum: &mut Sum<R>) {
        each_if!(I in [4 3 2 1 0], COLUMN < 5, {
            let bound = if COLUMN < 4 { 0.5 } else { self.2 };
            sum.add_product(self.0.limb(I), Bounded::new(R::splat(self.1[I][COLUMN]), bound));
        });
    }
}

/// The sum of two.
impl<T: Terms> Terms for [T; 2] {
    #[inline(always)]
    fn add_to<R: Register, const COLUMN: usize>(&self, sum: &mut Sum<R>) {
        self[0].add_to::<R, COLUMN>(sum);
        self[1].add_to::<R, COLUMN>(sum);
    }
}
