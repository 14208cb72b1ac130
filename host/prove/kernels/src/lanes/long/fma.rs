//! Long limbs in doubles, for processors with a fused multiply-add (FMA).
//!
//! An element is held as an integer congruent to it, in five signed limbs of 51 bits. Each limb is divided by
//! B = 2^51, so it is a multiple of 1 / B. A double holds such a number exactly if its size is at most 4.
//!
//! The four low limbs of a reduced element and of a factor are at most [`LIMB_MAX`] in size. The last limb is at most
//! [`Fma::TOP_MAX`], and a factor's is at most twice that. Products need [the default rounding](crate::rounding).
//!
//! BLS12-381's coordinates have eight limbs of 48 bits in the same way, and [a product of their own](wide). There
//! all limbs of a factor are at most twice those of a reduced element.

mod product;
mod sum;
mod terms;
#[cfg(test)]
mod tests;
mod wide;

use std::marker::PhantomData;

use self::{
    sum::{Bounded, Sum},
    terms::{Operand, Product, Scaling, Square},
};
use super::{
    Form, LIMBS_MAX, Number, Prepared, VectorOf, limb_count, limbs,
    register::{Doubles, Part, Register},
};
use crate::{
    Coordinate,
    field::{bits_from, power_of_two, subtract},
    lanes::limbs::unrolled,
};

pub(crate) const BITS: usize = 51;
const B: f64 = (1_u64 << BITS) as f64;

/// Room in a bound for carries, each of which is at most 4 / B.
const SLACK: f64 = 64.0 / B;

const LIMB_MAX: f64 = 0.5 + SLACK;

pub(super) struct Fma<F, R>(PhantomData<(F, R)>);

/// Without optimisation a product would compute its bounds at run time, and take 800 KiB of the stack.
pub(crate) const IS_COMPILED: bool = !cfg!(unoptimised);

/// Whether the field is one of Pasta's or BN254's, or that of BLS12-381's coordinates. The bounds of a product depend on the prime's limbs.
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
            ] | [0xb9fe_ffff_ffff_aaab, _, _, _, _, 0x1a01_11ea_397f_e69a]
        )
}

const fn is_wide<F: Coordinate>() -> bool {
    limb_count::<F>() == LIMBS_MAX
}

const fn limb_bits<F: Coordinate>() -> usize {
    if is_wide::<F>() { wide::BITS } else { BITS }
}

/// The limbs of an integer in two's complement.
const fn balanced<F: Coordinate>(integer: [u64; 6]) -> Number<f64> {
    let (bits, last) = (limb_bits::<F>(), limb_count::<F>() - 1);
    let (mut limbs, mut carry, unit) = ([0.0; LIMBS_MAX], 0, (1_u64 << bits) as f64);
    unrolled!(i in [0 1 2 3 4 5 6] below limb_count::<F>() - 1, {
        let limb = (bits_from(&integer, bits * i) % (1 << bits)) as i64 + carry;
        carry = (limb + (1 << (bits - 1))) >> bits;
        limbs[i] = (limb - (carry << bits)) as f64 / unit;
    });
    limbs[last] = ((integer[last * bits / 64] as i64 >> (last * bits % 64)) + carry) as f64 / unit;
    limbs
}

/// The limbs of an integer below the prime, or of that less the prime if this is nearer to zero.
pub(crate) const fn centred<F: Coordinate>(integer: [u64; 6]) -> Number<f64> {
    let top = size_of::<F::Words>() / 8 - 1;
    balanced::<F>(match integer[top] > F::ORDER[top] / 2 {
        true => subtract(integer, F::ORDER).0,
        false => integer,
    })
}

impl<F: Coordinate, R: Register> Fma<F, R> {
    const LAST: usize = limb_count::<F>() - 1;
    /// The field's own B.
    const BASE: f64 = (1_u64 << limb_bits::<F>()) as f64;
    /// From this size to twice that, the mantissa of a double counts in steps of 1 / B.
    const OFFSET: f64 = (1_u64 << 52) as f64 / Self::BASE;

    const PRIME: Number<f64> = balanced::<F>(F::ORDER);
    /// Pasta's primes are 2^254 and three limbs.
    const IS_SPARSE: bool = Self::PRIME[4] == 0.5 && Self::PRIME[3] == 0.0;
    /// Half the prime. The quotient of any other than Pasta's is rounded several times, which leaves more.
    const TOP_MAX: f64 = SLACK
        + Self::PRIME[Self::LAST]
            * match (Self::IS_SPARSE, is_wide::<F>()) {
                (true, _) => 0.5,
                (false, false) => 0.75,
                (false, true) => wide::PRIMES_LEFT,
            };

    const fn constant(integer: [u64; 6]) -> Number<u64> {
        let (limbs, mut bits) = (centred::<F>(integer), [0; LIMBS_MAX]);
        unrolled!(i in [0 1 2 3 4 5 6 7] { bits[i] = limbs[i].to_bits(); });
        bits
    }

    /// The bits by which the library's Montgomery form is shifted.
    const LIBRARY_BITS: usize = 8 * size_of::<F::Words>();

    /// The inverse of that power of two, modulo the prime.
    const LIBRARY_INVERSE: [u64; 6] = {
        let (mut power, mut bits) = ([1, 0, 0, 0, 0, 0], 0);
        while bits < Self::LIBRARY_BITS {
            if power[0] % 2 == 1 {
                power = subtract(power, subtract([0; 6], F::ORDER).0).0;
            }
            unrolled!(word in [0 1 2 3 4 5] { power[word] = bits_from(&power, 64 * word + 1); });
            bits += 1;
        }
        power
    };

    /// `a - times p`.
    #[inline(always)]
    fn less_primes(mut a: Number<R>, times: R) -> Number<R> {
        unrolled!(i in [0 1 2 3 4 5 6 7] below limb_count::<F>(), {
            if Self::PRIME[i] != 0.0 {
                a[i] = times.fma(R::double(-Self::PRIME[i]), a[i]);
            }
        });
        a
    }

    /// Moves the whole part of the first limb to the second.
    #[inline(always)]
    fn carry<D: Doubles>(limbs: &mut [D]) {
        let (whole, rest) = limbs[0].rounded();
        (limbs[0], limbs[1]) = (rest, whole.fma(D::double(1.0 / Self::BASE), limbs[1]));
    }

    /// All limbs carry at once, so each ends within 4 / B of its range.
    #[inline(always)]
    fn carried(mut a: Number<R>) -> Number<R> {
        unrolled!(i in [6 5 4 3 2 1 0] below Self::LAST, { Self::carry(&mut a[i..]); });
        a
    }

    /// Carries until the low limbs are at least 0 and below 1.
    #[inline(always)]
    fn unsigned(mut a: Number<R>) -> Number<R> {
        unrolled!(i in [0 1 2 3 4 5 6] below Self::LAST, {
            let whole = a[i].floor();
            (a[i], a[i + 1]) = (a[i].fsub(whole), whole.fma(R::double(1.0 / Self::BASE), a[i + 1]));
        });
        a
    }

    /// The digits of a number whose last limb is at least 0 and below 1.
    #[inline(always)]
    fn mantissas(a: Number<R>) -> Number<R> {
        let a = Self::unsigned(a);
        limbs!(i => a[i].fadd(R::double(Self::OFFSET)).xor(R::double(Self::OFFSET)))
    }
}

impl<F: Coordinate, R: Register> Form<F, R> for Fma<F, R> {
    const BITS: usize = limb_bits::<F>();

    const FOR_INTEGERS: Option<[Number<u64>; 2]> = None;
    const FOR_LIBRARY: [Number<u64>; 2] = [
        Self::constant(Self::LIBRARY_INVERSE),
        Self::constant(power_of_two(Self::LIBRARY_BITS, F::ORDER)),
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
        let times = a[Self::LAST]
            .fma(R::double(1.0 / Self::PRIME[Self::LAST]), large)
            .fsub(large);
        Self::carried(Self::less_primes(*a, times))
    }

    /// A wide product has room for one operand with limbs of twice the size.
    #[inline(always)]
    fn factor(a: &Number<R>) -> Number<R> {
        if const { is_wide::<F>() } {
            *a
        } else {
            Self::carried(*a)
        }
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
        if const { is_wide::<F>() } {
            Self::wide_product::<SQUARE, PAIR>([a, b, c, d])
        } else if const { SQUARE } {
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
        limbs!(i => digits[i].or(R::double(Self::OFFSET)).fsub(R::double(Self::OFFSET + 0.5)))
    }

    #[inline(always)]
    fn digits(a: &Number<R>) -> Number<R> {
        let a = Self::unsigned(*a);
        Self::mantissas(Self::less_primes(a, a[Self::LAST].floor()))
    }

    #[inline(always)]
    fn from_digits(digits: &Number<R>) -> Number<R> {
        Self::reduced(
            &limbs!(i => digits[i].or(R::double(Self::OFFSET)).fsub(R::double(Self::OFFSET))),
        )
    }
}
