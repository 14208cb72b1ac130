//! The quotient of all constraints by the polynomial that vanishes on the domain.
//!
//! For a circuit of degree d it has d - 1 pieces of n coefficients, so its values on d - 1 cosets determine it.
//! halo2 takes the next power of two, and all cosets at once. Here only one coset is in memory at a time, unless
//! one is too little work for the threads.

use std::collections::BTreeMap;

use aureole_ir::Shape;
use aureole_kernels::{Column, Field, ScalarField, Wiped, jobs, powers};

use crate::{Error, Polynomial, Scalar, Scheme, constraints::Y, key::KeyColumns};

/// Rows of a coset that keep one thread busy.
const ROWS_OF_THREAD: usize = 1024;

/// The shifts of the cosets. Delta has a large odd order, so the cosets differ from each other and from the domain.
pub(crate) fn shifts<F: ScalarField>(shape: &Shape) -> Vec<F> {
    powers(F::DELTA)
        .skip(1)
        .take(shape.degree as usize - 1)
        .collect()
}

/// The coefficients of the pieces, the lowest first.
pub(crate) fn pieces<S: Scheme>(
    of_key: &KeyColumns<'_, S>,
    witnesses: &[Vec<Polynomial<Scalar<S>>>],
    challenges: &[Scalar<S>],
) -> Result<Vec<Column<Scalar<S>>>, Error> {
    let key = of_key.key;
    let shifts = shifts(&key.shape);
    let at_once = (ROWS_OF_THREAD * jobs::threads()).div_ceil(key.domain.rows());
    let (mut remainders, mut spare) = (Vec::new(), vec![Vec::new(); at_once.min(shifts.len())]);
    for first in (0..shifts.len()).step_by(at_once) {
        remainders.append(&mut jobs::map(
            (first..shifts.len()).zip(&mut spare),
            |(index, spare)| {
                remainder(of_key, witnesses, challenges, (index, shifts[index]), spare)
            },
        ));
    }
    jobs::each(spare.into_iter().flatten(), Column::wipe);

    // On a coset X^n is a constant t. So its remainder is (t - 1) times the sum of t^i * piece i, and each piece is
    // the combination of the remainders that interpolation over the constants gives.
    let constants: Vec<_> = shifts
        .iter()
        .map(|shift| shift.power(key.domain.rows()))
        .collect();
    let weights = constants.iter().map(|own| {
        let (mut basis, mut denominator) = (vec![Scalar::<S>::ONE], *own - Field::ONE);
        for other in constants.iter().filter(|other| *other != own) {
            basis.insert(0, Field::ZERO);
            for index in 1..basis.len() {
                basis[index - 1] = basis[index - 1] - *other * basis[index];
            }
            denominator *= *own - *other;
        }
        let scale = denominator.inverse()?;
        Some(
            basis
                .into_iter()
                .map(|coefficient| coefficient * scale)
                .collect::<Vec<_>>(),
        )
    });
    let weights: Vec<_> = weights
        .collect::<Option<_>>()
        .ok_or(Error::ZeroDenominator)?;
    let piece = |piece: usize| {
        let terms: Vec<_> = weights
            .iter()
            .map(|weights| weights[piece])
            .zip(&remainders)
            .collect();
        Column::combination(&terms)
    };
    let pieces = jobs::map(0..shifts.len(), piece);
    jobs::each(remainders, drop);
    Ok(pieces)
}

/// Cuts the quotient anew, into pieces h_i of n - 1 coefficients, and hides them with a random t_i for each but the
/// last, as round 3 of the PLONK paper does:
///
/// ```text
/// h(X) = sum_i X^((n - 1) i) (h_i(X) + t_i X^(n - 1) - t_(i - 1))
/// ```
///
/// Nothing is cut off: the constraints have a degree of at most d (n - 1), so h has (d - 1) (n - 1) coefficients.
pub(crate) fn blinded<F: Field>(pieces: &[Column<F>], random: &[F]) -> Vec<Column<F>> {
    let (arithmetic, rows) = (pieces[0].arithmetic(), pieces[0].rows());
    let old: Vec<_> = jobs::map(pieces, Column::elements);
    jobs::map(0..pieces.len(), |piece| {
        let powers = piece * (rows - 1)..(piece + 1) * (rows - 1);
        let own = powers.map(|power| old[power / rows][power % rows]);
        let mut own = Wiped(own.chain(random.get(piece).copied()).collect());
        if piece > 0 {
            own[0] += -random[piece - 1];
        }
        Column::from_elements(arithmetic, rows, &own)
    })
}

/// The polynomial of n coefficients that equals the combined constraints on one coset.
///
/// A column that no later part reads goes to `spare`, and the next transform overwrites it. So it is neither wiped nor
/// cleared in between.
fn remainder<S: Scheme>(
    of_key: &KeyColumns<'_, S>,
    witnesses: &[Vec<Polynomial<Scalar<S>>>],
    challenges: &[Scalar<S>],
    (index, shift): (usize, Scalar<S>),
    spare: &mut Vec<Column<Scalar<S>>>,
) -> Column<Scalar<S>> {
    let key = of_key.key;
    let (coset, parts) = (key.domain.coset(shift), &key.programs.constraints);
    let (kept, first_own) = (key.kept_on_coset(index), key.slots.witness());
    let mut last_part = vec![0; key.slots.trash.end];
    for (part, program) in parts.iter().enumerate() {
        program
            .columns()
            .iter()
            .for_each(|slot| last_part[*slot] = part);
    }
    let (points, mut values) = (coset.points(), BTreeMap::new());
    let zeros = || Column::zeros(key.arithmetic(), key.domain.rows());
    let mut sum = zeros();
    let next_witness = challenges[Y].power(key.programs.constraint_count);

    for (number, witness) in (1..).zip(witnesses) {
        let evaluate = |(slot, spare): (usize, Option<_>)| {
            let mut column = spare.unwrap_or_else(zeros);
            match slot.checked_sub(first_own) {
                Some(own) => coset.evaluate_into(&witness[own].coefficients, &mut column),
                None => coset.evaluate_into(&of_key.coefficients(slot), &mut column),
            }
            (slot, column)
        };
        if number > 1 {
            sum.scale(next_witness, Field::ONE);
        }
        for (part, program) in parts.iter().enumerate() {
            let known = |slot: &usize| {
                kept.get(*slot)
                    .or((*slot == key.slots.x).then_some(&points))
            };
            let missing = program
                .columns()
                .iter()
                .filter(|slot| known(slot).is_none() && !values.contains_key(*slot));
            let made: Vec<_> = jobs::map(missing.map(|slot| (*slot, spare.pop())), evaluate);
            values.extend(made);

            let column = |slot: usize| known(&slot).unwrap_or_else(|| &values[&slot]);
            program.add_to(&mut sum, challenges, column);
            // The key's columns stay for the next witness.
            let done: BTreeMap<_, _>;
            (values, done) = values.into_iter().partition(|(slot, _)| {
                last_part[*slot] > part || (*slot < first_own && number < witnesses.len())
            });
            spare.extend(done.into_values());
        }
    }
    let remainder = coset.interpolate(&sum);
    jobs::each([sum, points], Column::wipe);
    remainder
}
