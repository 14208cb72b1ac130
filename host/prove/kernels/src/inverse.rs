//! Inversion modulo a prime of up to 255 bits, in variable time.
//!
//! This is the algorithm "safegcd" of Bernstein and Yang. It begins with f = p and g = x, and makes *division steps*
//! until g is zero. Then f is 1 or -1. The same steps are applied to d and e, modulo p. So d x / f stays the first e.

use std::hint::black_box;

use crate::{
    Field, Integer,
    field::{bits_from, power_of_two, word_inverse},
};

/// The bits of a limb, and the division steps of one round.
const BITS: u32 = 62;
const MASK: i64 = (1 << BITS) - 1;

/// A signed number, least significant limb first. Only the last limb has a sign.
type Limbs = [i64; 5];

/// The inverse, unless the element is zero.
pub(crate) fn inverse<F: Field>(element: F) -> Option<F> {
    if element.montgomery() == [0; 4] {
        return None;
    }
    let prime = const { split(F::PRIME) };
    let (mut f, mut g, mut delta) = black_box((prime, split(element.montgomery()), 1));
    // With 2^512 as the first e, the result is in Montgomery form.
    let (mut d, mut e) = ([0; 5], const { split(power_of_two(512, F::PRIME)) });
    while g.iter().fold(0, |any, limb| any | limb) != 0 {
        let rows = division_steps(&mut delta, f[0], g[0]);
        let exact = |row| combination(row, &f, &g, 0, &prime);
        (f, g) = (exact(rows[0]), exact(rows[1]));
        let modular = |[u, v]: [i64; 2]| {
            // This multiple of p makes the sum divisible. It adds at most p / 2 to the size of the result.
            let low = u.wrapping_mul(d[0]).wrapping_add(v.wrapping_mul(e[0]));
            let multiple =
                low.wrapping_mul(const { word_inverse(F::PRIME[0]).wrapping_neg() as i64 });
            combination([u, v], &d, &e, multiple << 2 >> 2, &prime)
        };
        (d, e) = (modular(rows[0]), modular(rows[1]));
    }
    d = plus(&[0; 5], if f[4] < 0 { -1 } else { 1 }, &d);
    while d[4] >= 0 {
        d = plus(&d, -1, &prime);
    }
    while d[4] < 0 {
        d = plus(&d, 1, &prime);
    }
    let word = |i: usize| (d[i] >> (2 * i) | d[i + 1] << (BITS as usize - 2 * i)) as u64;
    Some(F::from_montgomery([word(0), word(1), word(2), word(3)]))
}

const fn split(integer: Integer) -> Limbs {
    let (mut limbs, mut i) = ([0; 5], 0);
    while i < 5 {
        limbs[i] = bits_from(&integer, BITS as usize * i) as i64 & MASK;
        i += 1;
    }
    limbs
}

/// One round of steps, which depend only on the lowest limbs. Returns the matrix that takes f and g to 2^62 times
/// their new values. The sizes of a row's two entries add up to at most 2^62.
#[inline]
fn division_steps(delta: &mut i64, mut f: i64, mut g: i64) -> [[i64; 2]; 2] {
    let ([mut u, mut v, mut q, mut r], mut left) = ([1_i64, 0, 0, 1], BITS);
    loop {
        // A step halves an even g.
        let zeros = (g | -1 << left).trailing_zeros();
        (g, u, v) = (g >> zeros, u << zeros, v << zeros);
        *delta += i64::from(zeros);
        left -= zeros;
        if left == 0 {
            return [[u, v], [q, r]];
        }
        if *delta > 0 {
            (*delta, f, g) = (-*delta, g, f.wrapping_neg());
            (u, v, q, r) = (q, r, -u, -v);
        }
        // The next `1 - delta` steps exchange nothing, so one multiple of f can clear up to five bits of g for them.
        // `3 f ^ 28` is -1 / f modulo 32.
        let mask = ((1 << (1 - *delta).min(left.into())) - 1) & 31;
        let multiple = g.wrapping_mul(f.wrapping_mul(3) ^ 28) & mask;
        g = g.wrapping_add(f.wrapping_mul(multiple));
        (q, r) = (q + u * multiple, r + v * multiple);
    }
}

/// `(u a + v b + multiple p) / 2^62`. The sum must be divisible.
#[inline(always)]
fn combination([u, v]: [i64; 2], a: &Limbs, b: &Limbs, multiple: i64, prime: &Limbs) -> Limbs {
    let product = |a: i64, b: i64| i128::from(a) * i128::from(b);
    let column = |i: usize| product(u, a[i]) + product(v, b[i]) + product(multiple, prime[i]);
    let (mut limbs, mut carry) = ([0; 5], column(0) >> BITS);
    for i in 1..5 {
        carry += column(i);
        limbs[i - 1] = carry as i64 & MASK;
        carry >>= BITS;
    }
    limbs[4] = carry as i64;
    // If the compiler knows that a limb is positive, it spends three multiplications on each signed product.
    black_box(limbs)
}

/// `a + sign b`.
#[inline]
fn plus(a: &Limbs, sign: i64, b: &Limbs) -> Limbs {
    let (mut sum, mut carry) = ([0; 5], 0);
    for i in 0..5 {
        carry = (carry >> BITS) + a[i] + sign * b[i];
        sum[i] = if i < 4 { carry & MASK } else { carry };
    }
    sum
}

#[cfg(test)]
mod tests {
    use std::iter::successors;

    use crate::{Field, powers};

    /// Powers of two and their neighbours make the longest runs of equal steps.
    fn agrees<F: Field>(library: impl Fn(&F) -> Option<F>) {
        let lowest = F::from_montgomery([1, 0, 0, 0]);
        let edges = powers(F::from(2)).take(600).map(|power| power * lowest);
        let edges = edges.flat_map(|edge| [edge, edge - lowest, edge + lowest]);
        let ordinary = successors(Some(lowest), |last| Some(last.squared() + F::ONE));
        for element in edges.chain(ordinary.take(10_000)).flat_map(|it| [it, -it]) {
            assert_eq!(element.inverse(), library(&element), "{element:?}");
        }
        assert_eq!(F::ZERO.inverse(), None);
    }

    #[test]
    fn inverses_are_those_of_pasta() {
        use pasta_curves::{Fp, Fq, group::ff};

        agrees::<Fp>(|element| ff::Field::invert(element).into());
        agrees::<Fq>(|element| ff::Field::invert(element).into());
    }

    #[cfg(feature = "bn254")]
    #[test]
    fn inverses_are_those_of_bn254() {
        use halo2curves_axiom::{bn256, ff};

        agrees::<bn256::Fr>(|element| ff::Field::invert(element).into());
        agrees::<bn256::Fq>(|element| ff::Field::invert(element).into());
    }

    #[cfg(feature = "bls12-381")]
    #[test]
    fn inverses_are_those_of_blst() {
        agrees::<midnight_curves::Fq>(|element| ff_013::Field::invert(element).into());
    }
}
