//! Points from a file: each on its curve, and all of them powers of one secret.

use std::io::Read;

use halo2_axiom::{
    arithmetic::best_multiexp,
    halo2curves::{
        bn256::{Bn256, Fr, G1Affine, G2Affine},
        ff::Field as _,
        group::{Curve as _, cofactor::CofactorGroup as _, prime::PrimeCurveAffine as _},
        pairing::Engine as _,
        serde::SerdeObject,
    },
    poly::EvaluationDomain,
};
use rand_core::OsRng;
use rayon::prelude::*;

use super::{Powers, at};
use crate::{ParamsFault, limits::READ_POINTS};

/// Bytes of a point of the first group: both coordinates as the processor holds them.
pub(super) const G1_BYTES: u64 = 64;
/// Bytes of a point of the second group.
pub(super) const G2_BYTES: u64 = 128;

/// Reads points of the first group. The caller has checked that the file has so many.
pub(super) fn read_g1(from: &mut impl Read, count: usize) -> Result<Vec<G1Affine>, ParamsFault> {
    read::<_, { G1_BYTES as usize }>(from, count)
}

/// Reads points of the second group.
pub(super) fn read_g2(from: &mut impl Read) -> Result<[G2Affine; 2], ParamsFault> {
    let points = read::<_, { G2_BYTES as usize }>(from, 2)?;
    <[G2Affine; 2]>::try_from(points).map_err(|_| ParamsFault::Powers)
}

fn read<P, const BYTES: usize>(from: &mut impl Read, count: usize) -> Result<Vec<P>, ParamsFault>
where
    P: SerdeObject + Send,
{
    let mut points = Vec::with_capacity(count);
    let mut bytes = Vec::new();
    for first in (0..count).step_by(READ_POINTS) {
        bytes.resize(READ_POINTS.min(count - first) * BYTES, 0);
        from.read_exact(&mut bytes).map_err(at("read"))?;
        let part = bytes.as_chunks::<BYTES>().0.par_iter().enumerate();
        let part: Result<Vec<P>, _> = part
            .map(|(index, point)| {
                P::from_raw_bytes(point).ok_or(ParamsFault::Point {
                    index: first + index,
                })
            })
            .collect();
        points.append(&mut part?);
    }
    Ok(points)
}

/// Checks that the points are 1, s, s^2 and so on times the generator, for the s of the second group.
///
/// One pairing on each side, over a random combination of neighbours: points that are no such powers
/// pass with a probability below 2^-220.
pub(super) fn check_powers(powers: &Powers) -> Result<(), ParamsFault> {
    let [generator, secret] = &powers.g2;
    let generators = powers.g1.first() == Some(&G1Affine::generator())
        && *generator == G2Affine::generator()
        && bool::from(secret.to_curve().is_torsion_free())
        && !bool::from(secret.is_identity());
    let (Some((_, higher)), Some((_, lower)), true) =
        (powers.g1.split_first(), powers.g1.split_last(), generators)
    else {
        return Err(ParamsFault::Powers);
    };
    if secret == generator {
        return Err(ParamsFault::NoContribution);
    }
    let weights = random(lower.len());
    let combined = |points: &[G1Affine]| best_multiexp(&weights, points).to_affine();
    let (higher, lower) = (combined(higher), combined(lower));
    match Bn256::pairing(&higher, generator) == Bn256::pairing(&lower, secret) {
        true => Ok(()),
        false => Err(ParamsFault::Powers),
    }
}

/// Checks the points by which a polynomial is committed to from its values: a random polynomial must
/// get the same commitment from them as from the powers.
pub(super) fn check_evaluations(
    k: u32,
    powers: &[G1Affine],
    evaluations: &[G1Affine],
) -> Result<(), ParamsFault> {
    let domain = EvaluationDomain::<Fr>::new(1, k);
    let values = domain.lagrange_from_vec(random(powers.len()));
    let from_values = best_multiexp(&values, evaluations);
    let coefficients = domain.lagrange_to_coeff(values);
    match from_values == best_multiexp(&coefficients, powers) {
        true => Ok(()),
        false => Err(ParamsFault::Evaluations),
    }
}

/// The powers of a random number: one draw serves millions of points.
fn random(count: usize) -> Vec<Fr> {
    aureole_kernels::powers(Fr::random(OsRng))
        .take(count)
        .collect()
}
