//! halo2's multipoint opening and its inner product argument.
//!
//! halo2 folds the generators after every round, with one scalar multiplication for each. Here a round multiplies
//! its scalars instead, and takes the generators as they are. They are folded once for several rounds.

use aureole_kernels::{Bases, Column, Curve, Field, Vesta, jobs, powers};
use aureole_plonk::{Error, PointSet, Polynomial, Prover, Scheme};

type Fp = <Vesta as Curve>::Scalar;

/// Rounds between two folds. A fold takes about as long as two rounds, and makes the later ones eight times cheaper.
const ROUNDS_PER_FOLD: usize = 3;

/// The fewest points that a fold leaves, from generators with a table. With fewer, inversions dominate.
const FOLDED_MIN: usize = 64;

/// The same without a table: for each thread, and for all. Such a fold has a longer chain, which every thread follows.
const PLAIN_FOLDED_MIN: [usize; 2] = [32, 256];

/// Coefficients that a job evaluates or folds.
const JOB_ELEMENTS: usize = 2048;

/// Pedersen commitments over Vesta. After the rows' generators come W, for blinds, and U.
#[derive(Debug)]
pub struct Ipa;

impl Scheme for Ipa {
    type Curve = Vesta;

    const BLINDS_COMMITMENTS: bool = true;
    const OPENS_INSTANCE: bool = true;
    const OPENING_MASKS: usize = 1;

    /// "Multipoint opening argument" in the halo2 book. x1 folds the polynomials of set i to q_i. With r_i through
    /// their claimed values and Z_i zero on the set's points, the claims hold if this is a polynomial:
    ///
    /// ```text
    /// f(X) = sum_i x2^(sets - 1 - i) (q_i(X) - r_i(X)) / Z_i(X)
    /// ```
    ///
    /// r_i is the remainder of q_i by Z_i, so the division just drops it. The verifier computes f(x3) from the
    /// q_i(x3), and x4 folds f and all q_i to one claim at x3.
    fn open(prover: &mut Prover<'_, Self>, sets: &[PointSet<'_, Fp>]) -> Result<(), Error> {
        let (x1, x2) = (prover.transcript.challenge(), prover.transcript.challenge());
        let of_set = |set: &PointSet<'_, Fp>| {
            let mut weights = Vec::from_iter(powers(x1).take(set.polynomials.len()));
            weights.reverse();
            let sum = set.combination(&weights);
            (sum.coefficients.without_roots(&set.points), sum)
        };
        let (quotients, sums): (Vec<_>, Vec<_>) = jobs::map(sets, of_set);
        let mut quotient = horner(x2, quotients.iter().map(|quotient| (quotient, Fp::ZERO)));
        jobs::each(quotients, drop);
        quotient.blind = prover.blind()?;
        prover.write(
            prover
                .committer
                .coefficients(&quotient.coefficients, quotient.blind),
        )?;

        let x3 = prover.transcript.challenge();
        for sum in &sums {
            prover
                .transcript
                .write_scalar(sum.coefficients.evaluate(x3))?;
        }
        let x4 = prover.transcript.challenge();
        let all = horner(
            x4,
            [&quotient].into_iter().chain(&sums).map(Polynomial::parts),
        );
        jobs::each(sums.into_iter().chain([quotient]), drop);
        inner_product(prover, &all, x3)
    }
}

/// Combines polynomials by Horner's rule: the last has the weight one.
fn horner<'a>(
    x: Fp,
    polynomials: impl DoubleEndedIterator<Item = (&'a Column<Fp>, Fp)>,
) -> Polynomial<Fp> {
    Polynomial::combination(powers(x).zip(polynomials.rev()))
}

/// The value at `x` of the polynomial with these coefficients.
fn evaluate(coefficients: &[Fp], x: Fp) -> Fp {
    let at = |x: Fp, part: &[Fp]| part.iter().rfold(Fp::ZERO, |value, next| value * x + next);
    let parts: Vec<_> = jobs::map(coefficients.chunks(JOB_ELEMENTS), |part| at(x, part));
    at(x.power(JOB_ELEMENTS), &parts)
}

/// Proves the polynomial's value at `x`: "Inner product argument" in the halo2 book.
///
/// With a random s that is zero at x, the coefficients p of `polynomial + xi s - value` satisfy `<p, b> = 0` for the
/// powers b of x. Each round writes L and R with fresh blinds l and r, draws u, and halves the vectors:
///
/// ```text
/// L = <p_hi, G_lo> + z <p_hi, b_lo> U + l W        R = <p_lo, G_hi> + z <p_lo, b_hi> U + r W
/// p = p_lo + p_hi / u        b = b_lo + u b_hi        G = G_lo + u G_hi
/// ```
///
/// The proof ends with the last coefficient, which s hides, and the sum of the blinds.
fn inner_product(
    prover: &mut Prover<'_, Ipa>,
    polynomial: &Polynomial<Fp>,
    x: Fp,
) -> Result<(), Error> {
    // The mask gets a root at x.
    let (mut mask, blind) = (prover.mask()?, prover.blind()?);
    let value = mask.coefficients.evaluate(x);
    mask.coefficients
        .write(0, &[mask.coefficients.get(0) - value]);
    prover.write(mask.commitment + prover.committer.monomial(0, -value, blind))?;
    let (xi, z) = (prover.transcript.challenge(), prover.transcript.challenge());

    let masked = Polynomial::combination([
        (xi, (&mask.coefficients, blind)),
        (Fp::ONE, polynomial.parts()),
    ]);
    let (mut p, mut blind) = (masked.coefficients.elements(), masked.blind);
    p[0] -= masked.coefficients.evaluate(x);
    jobs::each([mask.coefficients, masked.coefficients], Column::wipe);

    // halo2's vector b is `scale` times the powers of x. Its generator i is the sum over t of
    // `weights[t] * generators[t * length + i]`.
    let (mut scale, mut weights, mut folded) = (z, vec![Fp::ONE], None::<Bases<Vesta>>);
    let mut length = p.len();
    while length > 1 {
        let (generators, half) = (
            folded.as_ref().unwrap_or(prover.committer.generators()),
            length / 2,
        );
        let (blinds, x_to_half) = ([prover.blind()?, prover.blind()?], x.power(half));
        let (low, high) = p[..length].split_at_mut(half);
        // With a weight as an integer in Montgomery's place, a product's words are an integer too.
        let factors = weights
            .iter()
            .map(|weight| Fp::from_montgomery(weight.integer()));
        let factors: Vec<_> = factors.collect();
        let side = |(coefficients, offset, scale, blind): (&[Fp], usize, Fp, Fp)| {
            let value = evaluate(coefficients, x);
            let (terms, further) = (weights.len() * half, [blind, value * scale]);
            generators.multiexp_of(terms + 2, &|term| match term.checked_sub(terms) {
                Some(index) => (2 * terms + index, further[index].integer()),
                None => {
                    let (part, index) = (term >> half.ilog2(), term & (half - 1));
                    let product = factors[part] * coefficients[index];
                    (part * length + offset + index, product.montgomery())
                }
            })
        };
        let sides = [
            (&*high, 0, scale, blinds[0]),
            (&*low, half, scale * x_to_half, blinds[1]),
        ];
        for commitment in jobs::map::<_, _, Vec<_>>(sides, side) {
            prover.write(commitment)?;
        }

        let u = prover.transcript.challenge();
        let u_inverse = u.inverse().ok_or(Error::ZeroDenominator)?;
        jobs::each(
            low.chunks_mut(JOB_ELEMENTS).zip(high.chunks(JOB_ELEMENTS)),
            |(low, high)| {
                for (low, high) in low.iter_mut().zip(high) {
                    *low += *high * u_inverse;
                }
            },
        );
        blind += blinds[0] * u_inverse + blinds[1] * u;
        scale *= Fp::ONE + u * x_to_half;
        weights = weights
            .iter()
            .flat_map(|weight| [*weight, *weight * u])
            .collect();
        length = half;

        let folded_min = match generators.has_table() {
            true => FOLDED_MIN,
            false => (PLAIN_FOLDED_MIN[0] * jobs::threads()).min(PLAIN_FOLDED_MIN[1]),
        };
        if weights.len() >= 1 << ROUNDS_PER_FOLD
            && length >= folded_min
            && let Some(fewer) = generators.folded(&weights, length)
        {
            (folded, weights) = (Some(fewer), vec![Fp::ONE]);
        }
    }
    prover.transcript.write_scalar(p[0])?;
    Ok(prover.transcript.write_scalar(blind)?)
}
