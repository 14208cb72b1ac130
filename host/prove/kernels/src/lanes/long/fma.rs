//! Long limbs in doubles, for processors with a fused multiply-add (FMA).
//!
//! An element is held as an integer congruent to it, in five signed limbs of 51 bits. Each limb is divided by
//! B = 2^51, so it is a multiple of 1 / B. A double holds such a number exactly if its size is at most 4.
//!
//! The four low limbs of a reduced element and of a factor are at most [`LIMB_MAX`] in size. The last limb is at most
//! [`Fma::TOP_MAX`], and a factor's is at most twice that. Products need [the default rounding](crate::rounding).

mod product;
mod sum;
mod terms;
#[cfg(test)]
mod tests;

use std::marker::PhantomData;

use self::{
    sum::{Bounded, Sum},
    terms::{Operand, Product, Scaling, Square},
};
use super::{Form, LIMBS_MAX, Number, Prepared, VectorOf, limb_count, limbs, register::Register};
use crate::{
    Coordinate, Integer,
    field::{bits_from, power_of_two, subtract},
    lanes::limbs::unrolled,
};

pub(crate) const BITS: usize = 51;
const B: f64 = (1_u64 << BITS) as f64;

/// Room in a bound for carries, each of which is at most 4 / B.
const SLACK: f64 = 64.0 / B;

const LIMB_MAX: f64 = 0.5 + SLACK;

/// Between 2 and 4, the mantissa of a double counts in steps of 1 / B.
const TWO: f64 = 2.0;

pub(super) struct Fma<F, R>(PhantomData<(F, R)>);

/// Without optimisation a product would compute its bounds at run time, and take 800 KiB of the stack.
pub(crate) const IS_COMPILED: bool = !cfg!(unoptimised);

/// Whether the field is one of Pasta's or BN254's. The bounds of a product depend on the prime's limbs.
pub(crate) const fn covers<F: Coordinate>() -> bool {
    IS_COMPILED
        && matches!(
            F::ORDER,
            [
                0x992d_30ed_0000_0001 | 0x8c46_eb21_0000_0001,
                _,
                0,
                0x4000_0000_0000_0000,
                0,
                0
            ] | [
                0x3c20_8c16_d87c_fd47 | 0x43e1_f593_f000_0001,
                _,
                _,
                0x3064_4e72_e131_a029,
                0,
                0
            ]
        )
}

/// The limbs of an integer in two's complement.
const fn balanced(integer: Integer) -> [f64; 5] {
    let (mut limbs, mut carry) = ([0.0; 5], 0);
    unrolled!(i in [0 1 2 3] {
        let limb = (bits_from(&integer, BITS * i) % (1 << BITS)) as i64 + carry;
        carry = (limb + (1 << (BITS - 1))) >> BITS;
        limbs[i] = (limb - (carry << BITS)) as f64 / B;
    });
    limbs[4] = ((integer[3] as i64 >> (4 * BITS % 64)) + carry) as f64 / B;
    limbs
}

/// The limbs of an integer below the prime, or of that less the prime if this is nearer to zero.
pub(crate) const fn centred(integer: Integer, prime: Integer) -> [f64; 5] {
    balanced(match integer[3] > prime[3] / 2 {
        true => subtract(integer, prime).0,
        false => integer,
    })
}

impl<F: Coordinate, R: Register> Fma<F, R> {
    const ORDER: Integer = [F::ORDER[0], F::ORDER[1], F::ORDER[2], F::ORDER[3]];
    const PRIME: [f64; 5] = balanced(Self::ORDER);
    /// Pasta's primes are 2^254 and three limbs.
    const IS_SPARSE: bool = Self::PRIME[4] == 0.5 && Self::PRIME[3] == 0.0;
    /// Half the prime. BN254's quotient is rounded twice, which leaves up to three quarters.
    const TOP_MAX: f64 = Self::PRIME[4] * if Self::IS_SPARSE { 0.5 } else { 0.75 } + SLACK;

    const fn constant(integer: Integer) -> Number<u64> {
        let (limbs, mut bits) = (centred(integer, Self::ORDER), [0; LIMBS_MAX]);
        unrolled!(i in [0 1 2 3 4] { bits[i] = limbs[i].to_bits(); });
        bits
    }

    /// 2^-256 modulo the prime.
    const LIBRARY_INVERSE: Integer = {
        let (mut power, mut bits) = ([1, 0, 0, 0], 0);
        while bits < 256 {
            if power[0] % 2 == 1 {
                power = subtract(power, subtract([0; 4], Self::ORDER).0).0;
            }
            unrolled!(word in [0 1 2 3] { power[word] = bits_from(&power, 64 * word + 1); });
            bits += 1;
        }
        power
    };

    /// `a - times p`.
    #[inline(always)]
    fn less_primes(mut a: Number<R>, times: R) -> Number<R> {
        unrolled!(i in [0 1 2 3 4] {
            if Self::PRIME[i] != 0.0 {
                a[i] = times.fma(R::double(-Self::PRIME[i]), a[i]);
            }
        });
        a
    }

    /// Carries until the four low limbs are at least 0 and below 1.
    #[inline(always)]
    fn unsigned(mut a: Number<R>) -> Number<R> {
        unrolled!(i in [0 1 2 3] {
            let whole = a[i].floor();
            (a[i], a[i + 1]) = (a[i].fsub(whole), whole.fma(R::double(1.0 / B), a[i + 1]));
        });
        a
    }

    /// The digits of a number that is at least 0 and below 2^255.
    #[inline(always)]
    fn mantissas(a: Number<R>) -> Number<R> {
        let a = Self::unsigned(a);
        limbs!(i => a[i].fadd(R::double(TWO)).xor(R::double(TWO)))
    }
}

impl<F: Coordinate, R: Register> Form<F, R> for Fma<F, R> {
    const BITS: usize = BITS;

    const FOR_INTEGERS: Option<[Number<u64>; 2]> = None;
    const FOR_LIBRARY: [Number<u64>; 2] = [
        Self::constant(Self::LIBRARY_INVERSE),
        Self::constant(power_of_two(256, Self::ORDER)),
    ];

    #[inline(always)]
    fn plus(a: R, b: R) -> R {
        a.fadd(b)
    }

    #[inline(always)]
    fn minus(a: R, b: R) -> R {
        a.fsub(b)
    }

    /// Three elements are within 2.3 p of zero. So a limb adds three of theirs and two of the prime's, at most 2.6.
    #[inline(always)]
    fn reduced(a: &Number<R>) -> Number<R> {
        // Doubles of this size are whole numbers.
        let large = R::double(3.0 * B);
        debug_assert!(crate::rounding::is_default());
        let times = a[4].fma(R::double(1.0 / Self::PRIME[4]), large).fsub(large);
        Self::factor(&Self::less_primes(*a, times))
    }

    /// All limbs carry at once, so each ends within 4 / B of its range.
    #[inline(always)]
    fn factor(a: &Number<R>) -> Number<R> {
        let mut a = *a;
        unrolled!(i in [3 2 1 0] {
            let (whole, rest) = a[i].rounded();
            (a[i], a[i + 1]) = (rest, whole.fma(R::double(1.0 / B), a[i + 1]));
        });
        a
    }

    #[inline(always)]
    fn negated(a: &Number<R>, mask: R) -> Number<R> {
        limbs!(i => a[i].xor(mask.and(R::double(-0.0))))
    }

    #[inline(always)]
    fn product<const SQUARE: bool, const PAIR: bool>([a, b, c, d]: [&VectorOf<F>; 4]) -> Number<R> {
        // Either operand of a single product may be the factor.
        let top = Self::TOP_MAX * if SQUARE || PAIR { 1.0 } else { 2.0 };
        let operand = |vector| Operand::new::<F>(vector, top);
        if const { SQUARE } {
            let mut doubled = VectorOf::<F>::default();
            Self::store(&mut doubled, &Self::sum(a, a));
            let doubled = Operand::new::<F>(&doubled, top).with_twice_the_bounds();
            Self::sum_columns(&Square(operand(a), doubled))
        } else if const { PAIR } {
            Self::sum_columns(&[
                Product(operand(a), operand(b)),
                Product(operand(c), operand(d)),
            ])
        } else {
            Self::sum_columns(&Product(operand(a), operand(b)))
        }
    }

    #[inline(always)]
    fn scaled<const PAIR: bool>(
        a: &VectorOf<F>,
        m: &Prepared,
        c: &VectorOf<F>,
        n: &Prepared,
    ) -> Number<R> {
        let top = Self::TOP_MAX * if PAIR { 1.0 } else { 2.0 };
        let scaling = |a, m| Scaling(Operand::new::<F>(a, top), m, Self::PRIME[4] / 2.0 + SLACK);
        if const { PAIR } {
            Self::sum_columns(&[scaling(a, m), scaling(c, n)])
        } else {
            Self::sum_columns(&scaling(a, m))
        }
    }

    /// Each limb gets a half more. So the number is positive, and no element is packed as zeros.
    #[inline(always)]
    fn packed(a: &Number<R>) -> Number<R> {
        Self::mantissas(limbs!(i => a[i].fadd(R::double(0.5))))
    }

    #[inline(always)]
    fn unpacked(digits: &Number<R>) -> Number<R> {
        limbs!(i => digits[i].or(R::double(TWO)).fsub(R::double(TWO + 0.5)))
    }

    #[inline(always)]
    fn digits(a: &Number<R>) -> Number<R> {
        let a = Self::unsigned(*a);
        Self::mantissas(Self::less_primes(a, a[4].floor()))
    }

    #[inline(always)]
    fn from_digits(digits: &Number<R>) -> Number<R> {
        Self::reduced(&limbs!(i => digits[i].or(R::double(TWO)).fsub(R::double(TWO))))
    }
}
