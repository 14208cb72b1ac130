//! The points of a parameter file: how they are made, and how the prover reads them.
//!
//! The file has k, the generators for coefficients, those for values, W and U, as `Params::write` writes them.

use aureole_kernels::{Affine, Arithmetic, Field, Vesta, lagrange_basis};
use aureole_plonk::Generators;
use ff::PrimeField as _;
use group::GroupEncoding as _;
use pasta_curves::{
    Eq, EqAffine, Fq,
    arithmetic::{CurveAffine as _, CurveExt as _},
};
use rayon::prelude::*;

/// Points that one thread takes at a time.
const JOB: usize = 256;

/// The file that `Params::new` would write, and the y coordinates of its points.
///
/// Returns `None` only if the machine computes wrongly: hashes have no relation.
pub(super) fn generate(arithmetic: Arithmetic, k: u32) -> Option<(Vec<u8>, Vec<u8>)> {
    let hasher = || Eq::hash_to_curve("Halo2-Parameters");
    let mut for_coefficients = vec![Affine::default(); 1 << k];
    let jobs = for_coefficients.par_chunks_mut(JOB).enumerate();
    jobs.try_for_each(|(job, out)| {
        let hash = hasher();
        let hashes = (job * JOB..).take(out.len()).map(|index| {
            let [a, b, c, d] = (index as u32).to_le_bytes();
            hash(&[0, a, b, c, d])
        });
        out.copy_from_slice(&affine(&hashes.collect::<Vec<_>>())?);
        Some(())
    })?;
    let for_values = lagrange_basis::<Vesta>(arithmetic, &for_coefficients)?;
    let further = affine(&[1, 2].map(|tag| hasher()(&[tag])))?;

    let bytes = 32 * ((2 << k) + further.len());
    let (mut file, mut ordinates) = (Vec::with_capacity(4 + bytes), Vec::with_capacity(bytes));
    file.extend(k.to_le_bytes());
    for point in [for_coefficients, for_values, further]
        .into_iter()
        .flatten()
    {
        file.extend(
            EqAffine::from_xy(point.x, point.y)
                .into_option()?
                .to_bytes(),
        );
        ordinates.extend(point.y.to_repr());
    }
    Some((file, ordinates))
}

fn affine(points: &[Eq]) -> Option<Vec<Affine<Fq>>> {
    let mut affine = vec![EqAffine::default(); points.len()];
    Eq::batch_normalize_vartime(points, &mut affine);
    affine.iter().map(coordinates).collect()
}

fn coordinates(point: &EqAffine) -> Option<Affine<Fq>> {
    let point = point.coordinates().into_option()?;
    Some(Affine {
        x: *point.x(),
        y: *point.y(),
    })
}

/// Reads a file's points, and returns them with all their y coordinates, 32 bytes each.
///
/// A compressed point costs a square root, unless `ordinates` has its y coordinate. A wrong one is noticed.
pub(super) fn read(
    arithmetic: Arithmetic,
    file: &[u8],
    ordinates: &[u8],
) -> Option<(Generators<Vesta>, Vec<u8>)> {
    let (encoded, ordinates) = (file.get(4..)?.as_chunks().0, ordinates.as_chunks().0);
    let points = encoded
        .par_iter()
        .with_min_len(JOB)
        .enumerate()
        .map(|(index, encoded)| {
            let known = ordinates
                .get(index)
                .and_then(|ordinate| with_ordinate(*encoded, ordinate));
            known.or_else(|| coordinates(&EqAffine::from_bytes(encoded).into_option()?))
        });
    let points: Vec<Affine<Fq>> = points.collect::<Option<_>>()?;
    let (rows, further) = points.split_last_chunk::<2>()?;
    let (for_coefficients, for_values) = rows.split_at(rows.len() / 2);
    let generators = Generators::new(
        arithmetic,
        &[for_coefficients, further].concat(),
        &[for_values, further].concat(),
    );
    Some((
        generators,
        points.iter().flat_map(|point| point.y.to_repr()).collect(),
    ))
}

/// The point of an encoding, if this is its y coordinate: on the curve, and of the parity in the highest bit.
fn with_ordinate(mut encoded: [u8; 32], ordinate: &[u8; 32]) -> Option<Affine<Fq>> {
    let is_odd = encoded[31] >> 7;
    encoded[31] &= 0x7f;
    let (x, y) = (
        Fq::from_repr(encoded).into_option()?,
        Fq::from_repr(*ordinate).into_option()?,
    );
    (ordinate[0] & 1 == is_odd && y.squared() == x.squared() * x + EqAffine::b())
        .then_some(Affine { x, y })
}
