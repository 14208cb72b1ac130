//! Points from a file: each on its curve and in its group, and all of them powers of one secret.

use std::{io::Read, iter::successors};

use halo2_axiom::halo2curves::{
    ff::{BatchInvert as _, Field, PrimeField as _},
    group::{Curve as _, prime::PrimeCurveAffine as _},
};
use rand_core::OsRng;
use rayon::prelude::*;

use super::{
    at,
    file::Form,
    pairing::{Pairing, Powers},
};
use crate::{ParamsFault, limits::READ_POINTS};

/// Reads points of the first group. The caller has checked that the file has so many.
pub(super) fn read_g1<E: Pairing>(
    from: &mut dyn Read,
    form: Form,
    count: usize,
) -> Result<Vec<E::G1Affine>, ParamsFault> {
    let (mut points, mut bytes) = (Vec::with_capacity(count), Vec::new());
    let each = E::CURVE.facts().point_bytes;
    for first in (0..count).step_by(READ_POINTS) {
        bytes.resize(READ_POINTS.min(count - first) * each, 0);
        from.read_exact(&mut bytes).map_err(at("read"))?;
        let part = bytes
            .par_chunks_mut(each)
            .enumerate()
            .map(|(index, point)| {
                if form != Form::Halo2 {
                    E::translate_ptau(point);
                }
                let index = first + index;
                E::read_g1(point).ok_or(ParamsFault::Point { index })
            });
        points.append(&mut part.collect::<Result<_, _>>()?);
    }
    Ok(points)
}

/// Reads the generator and the secret's point of the second group, as halo2's own form has them.
pub(super) fn read_g2_bytes<E: Pairing>(
    from: &mut dyn Read,
    form: Form,
) -> Result<[Vec<u8>; 2], ParamsFault> {
    let mut points = [(); 2].map(|()| vec![0; 2 * E::CURVE.facts().point_bytes]);
    for point in &mut points {
        from.read_exact(point).map_err(at("read"))?;
        if form != Form::Halo2 {
            E::translate_ptau(point);
        }
    }
    Ok(points)
}

/// A pairing does not see a part of small order in a point, and such a part of a commitment could leak the witness.
pub(super) fn check_group<E: Pairing>(points: &[E::G1Affine]) -> Result<(), ParamsFault> {
    let outside = points.par_iter().position_first(|it| !E::is_in_group(it));
    outside.map_or(Ok(()), |index| Err(ParamsFault::Subgroup { index }))
}

/// Checks that the points are 1, s, s^2 and so on times the generator, for the s of the second group.
///
/// One pairing on each side, over a random combination of neighbours: points that are no such powers
/// pass with a probability below 2^-220.
pub(super) fn check_powers<E: Pairing>(powers: &Powers<E>) -> Result<(), ParamsFault> {
    let [generator, secret] = &powers.g2;
    let generators = powers.g1.first() == Some(&E::G1Affine::generator())
        && *generator == E::G2Affine::generator()
        && !bool::from(secret.is_identity());
    let (Some((_, higher)), Some((_, lower)), true) =
        (powers.g1.split_first(), powers.g1.split_last(), generators)
    else {
        return Err(ParamsFault::Powers);
    };
    if secret == generator {
        return Err(ParamsFault::NoContribution);
    }
    // One draw serves millions of points.
    let weights = geometric(E::Fr::ONE, E::Fr::random(OsRng), lower.len());
    let combined = |points: &[E::G1Affine]| E::multiexp(&weights, points).to_affine();
    let (higher, lower) = (combined(higher), combined(lower));
    match E::pairing(&higher, generator) == E::pairing(&lower, secret) {
        true => Ok(()),
        false => Err(ParamsFault::Powers),
    }
}

/// Checks the points by which a polynomial is committed to from its values: a random polynomial must get the same
/// commitment from them as from the powers. Its coefficients are the powers of a random r, so at a root of unity w it
/// has the value `(r^n - 1) / (r w - 1)`.
pub(super) fn check_evaluations<E: Pairing>(
    k: u32,
    powers: &[E::G1Affine],
    evaluations: &[E::G1Affine],
) -> Result<(), ParamsFault> {
    let (r, one) = (E::Fr::random(OsRng), E::Fr::ONE);
    let omega = E::Fr::ROOT_OF_UNITY.pow_vartime([1_u64 << (E::Fr::S - k)]);
    let mut divisors = geometric(r, omega, powers.len());
    divisors.iter_mut().for_each(|it| *it -= one);
    divisors.iter_mut().batch_invert();
    let from_values = E::multiexp(&divisors, evaluations) * (r.pow_vartime([1_u64 << k]) - one);
    drop(divisors);
    match from_values == E::multiexp(&geometric(one, r, powers.len()), powers) {
        true => Ok(()),
        false => Err(ParamsFault::Evaluations),
    }
}

fn geometric<F: Field>(first: F, ratio: F, count: usize) -> Vec<F> {
    let all = successors(Some(first), |last| Some(*last * ratio));
    all.take(count).collect()
}
