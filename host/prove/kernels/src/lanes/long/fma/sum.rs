//! Exact sums of products in doubles.
//!
//! Every value carries its bound for the worst operands, and asserts that a double holds it. The bounds decide where a
//! sum needs a carry. They depend on no operand, so the compiler computes them, and only the instructions remain.

use super::{B, Register, SLACK};

/// A double holds every multiple of 1 / B up to this size.
const EXACT_MAX: f64 = 4.0;

/// How far a chain may move from its start: four products of limbs, and all slack.
const CHAIN_MAX: f64 = 1.0 + 1024.0 * SLACK;

/// A chain never falls below 2 in size, so it is rounded to a multiple of 1 / B.
const CHAIN_START: f64 = 2.0 + CHAIN_MAX;

/// Multiples of 1 / B, each at most `bound` in size.
#[derive(Clone, Copy)]
pub(super) struct Bounded<R> {
    pub(super) value: R,
    pub(super) bound: f64,
}

/// A column of a product, which is `high + (chain + opposite) + low`.
///
/// The chain rounds each product to a multiple of 1 / B, which belongs to the next column. A second multiply-add gives
/// exactly what the rounding lost, which is a multiple of 1 / B^2.
pub(super) struct Sum<R> {
    high: Bounded<R>,
    chain: R,
    /// Of the chain's distance from its start.
    chain_bound: f64,
    /// A chain with the other sign, which changes places with the first when that is full. Their starts cancel, so
    /// one addition gives the sum of both.
    opposite: R,
    opposite_bound: f64,
    low: R,
    /// Of `low` times B.
    pub(super) low_bound: f64,
}

impl<R: Register> Bounded<R> {
    #[inline(always)]
    pub(super) fn new(value: R, bound: f64) -> Self {
        assert!(bound <= EXACT_MAX);
        #[cfg(test)]
        super::tests::assert_within(value, bound);
        Self { value, bound }
    }

    #[inline(always)]
    pub(super) fn constant(value: f64) -> Self {
        Self {
            value: R::double(value),
            bound: value.abs(),
        }
    }

    /// The compiler leaves out an addition of this zero, but not of the positive one.
    #[inline(always)]
    pub(super) fn zero() -> Self {
        Self::constant(-0.0)
    }

    #[inline(always)]
    pub(super) fn plus(self, other: Self) -> Self {
        Self::new(self.value.fadd(other.value), self.bound + other.bound)
    }

    /// Moves the whole part to the next column.
    #[inline(always)]
    pub(super) fn carried(self, next: Self) -> (Self, Self) {
        let (whole, rest) = self.value.rounded();
        let sum = whole.fma(R::double(1.0 / B), next.value);
        (Self::new(rest, 0.5), Self::new(sum, next.bound + SLACK))
    }
}

impl<R: Register> Sum<R> {
    #[inline(always)]
    pub(super) fn new() -> Self {
        Self {
            high: Bounded::zero(),
            chain: R::double(CHAIN_START),
            chain_bound: 0.0,
            opposite: R::double(-CHAIN_START),
            opposite_bound: 0.0,
            low: R::double(-0.0),
            low_bound: 0.0,
        }
    }

    #[inline(always)]
    pub(super) fn add_product(&mut self, a: Bounded<R>, b: Bounded<R>) {
        let size = a.bound * b.bound;
        if size == 0.0 {
            return;
        }
        if self.chain_bound + size > 1.0 + (CHAIN_MAX - 1.0) / 2.0 {
            if self.opposite_bound == 0.0 {
                (self.chain, self.opposite) = (self.opposite, self.chain);
                (self.chain_bound, self.opposite_bound) = (0.0, self.chain_bound);
            } else {
                self.high = self.take_high();
            }
        }
        if self.low_bound + Self::loss(self.chain_bound + size) > EXACT_MAX {
            self.carry_low();
        }
        let (taken, loss) = self.step(a.value.fma(b.value, self.chain), size);
        self.low = self.low.fadd(a.value.fma(b.value, taken)).finished();
        self.low_bound += loss;
        assert!(self.low_bound <= EXACT_MAX);
    }

    /// Lets the chain take what it can of the low part.
    #[inline(always)]
    pub(super) fn carry_low(&mut self) {
        let (taken, loss) = self.step(self.chain.fadd(self.low), 0.0);
        (self.low, self.low_bound) = (self.low.fadd(taken), loss);
    }

    /// Moves the chain by about `size` at most. Returns the negative of the move, and the most that its rounding lost.
    #[inline(always)]
    fn step(&mut self, to: R, size: f64) -> (R, f64) {
        let (taken, loss) = (self.chain.fsub(to), Self::loss(self.chain_bound + size));
        (self.chain, self.chain_bound) = (to, self.chain_bound + size + SLACK);
        assert!(self.chain_bound <= CHAIN_MAX);
        (taken, loss)
    }

    /// Half the distance between doubles, times B. That distance doubles at 4.
    #[inline(always)]
    fn loss(chain_bound: f64) -> f64 {
        if CHAIN_START + chain_bound + SLACK <= 4.0 {
            0.5
        } else {
            1.0
        }
    }

    /// Removes the part that belongs to the next column.
    #[inline(always)]
    pub(super) fn take_high(&mut self) -> Bounded<R> {
        let mut high = self.high;
        if self.chain_bound > 0.0 {
            high = high.plus(Bounded::new(
                self.chain.fadd(self.opposite),
                self.chain_bound + self.opposite_bound,
            ));
        }
        (self.high, self.chain, self.chain_bound) = (Bounded::zero(), R::double(CHAIN_START), 0.0);
        (self.opposite, self.opposite_bound) = (R::double(-CHAIN_START), 0.0);
        high
    }

    /// Removes the low part, and adds it to a limb of this column.
    #[inline(always)]
    pub(super) fn take_low(&mut self, mut limb: Bounded<R>) -> Bounded<R> {
        if self.low_bound > 0.0 {
            limb = Bounded::new(
                self.low.fma(R::double(B), limb.value),
                limb.bound + self.low_bound,
            );
        }
        (self.low, self.low_bound) = (R::double(-0.0), 0.0);
        limb
    }
}
