//! The quotient of all constraints by the polynomial that vanishes on the domain.
//!
//! For a circuit of degree d it has d - 1 pieces of n coefficients, so its values on d - 1 cosets determine it.
//! halo2 takes the next power of two, and all cosets at once. Here only one coset is in memory at a time.

use aureole_ir::Shape;
use aureole_kernels::{Column, Field, ScalarField, powers};
use rayon::prelude::*;

use crate::{Error, Polynomial, ProvingKey, Scalar, Scheme, constraints::Y};

/// The shifts of the cosets. Delta has a large odd order, so the cosets differ from each other and from the domain.
pub(crate) fn shifts<F: ScalarField>(shape: &Shape) -> Vec<F> {
    powers(F::DELTA)
        .skip(1)
        .take(shape.degree as usize - 1)
        .collect()
}

/// The coefficients of the pieces, the lowest first.
pub(crate) fn pieces<S: Scheme>(
    key: &ProvingKey<S>,
    witnesses: &[Vec<Polynomial<Scalar<S>>>],
    challenges: &[Scalar<S>],
) -> Result<Vec<Column<Scalar<S>>>, Error> {
    let shifts = shifts(&key.shape);
    let on_coset =
        |(index, shift): (usize, &Scalar<S>)| remainder(key, witnesses, challenges, index, *shift);
    let remainders: Vec<_> = shifts.iter().enumerate().map(on_coset).collect();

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
    Ok((0..shifts.len()).into_par_iter().map(piece).collect())
}

/// The polynomial of n coefficients that equals the combined constraints on one coset.
fn remainder<S: Scheme>(
    key: &ProvingKey<S>,
    witnesses: &[Vec<Polynomial<Scalar<S>>>],
    challenges: &[Scalar<S>],
    index: usize,
    shift: Scalar<S>,
) -> Column<Scalar<S>> {
    let (coset, program, kept) = (
        key.domain.coset(shift),
        &key.programs.constraints,
        key.kept_on_coset(index),
    );
    let evaluate =
        |slot: usize, coefficients: &Column<_>| match program.columns().binary_search(&slot) {
            Ok(_) if slot >= kept.len() => coset.evaluate(coefficients),
            _ => Column::zeros(key.arithmetic(), 0),
        };
    let mut of_key: Vec<_> = key
        .coefficients
        .par_iter()
        .enumerate()
        .map(|(slot, column)| evaluate(slot, column))
        .collect();
    of_key.push(coset.points());

    let next_witness = challenges[Y].power(key.programs.constraint_count);
    let of_witness = |witness: &Vec<Polynomial<_>>| {
        let own = witness.par_iter().enumerate();
        let own: Vec<_> = own
            .map(|(index, own)| evaluate(of_key.len() + index, &own.coefficients))
            .collect();
        let column = |slot: usize| {
            kept.get(slot)
                .or(of_key.get(slot))
                .unwrap_or_else(|| &own[slot - of_key.len()])
        };
        program
            .run(&of_key[key.slots.x], challenges, column)
            .swap_remove(0)
    };
    let values = witnesses.iter().map(of_witness);
    let sum = values
        .reduce(|sum, values| Column::combination(&[(next_witness, &sum), (Field::ONE, &values)]));
    coset.interpolate(&sum.unwrap_or_else(|| Column::zeros(key.arithmetic(), key.domain.rows())))
}
