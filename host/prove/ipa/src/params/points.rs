//! The points of a parameter file: how they are made, and how the prover reads them.
//!
//! The file has k, the generators for coefficients, those for values, W and U, as `Params::write` writes them.

use aureole_kernels::{Affine, Arithmetic, Field, Vesta, lagrange_basis};
use aureole_openings::Ipa;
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
pub(super) fn read(
    arithmetic: Arithmetic,
    file: &[u8],
    ordinates: &[u8],
) -> Option<(Generators<Vesta>, Vec<u8>)> {
    let points = decode(file, ordinates)?;
    let ordinates = points.iter().flat_map(|point| point.y.to_repr());
    Some((generators(arithmetic, &points)?, ordinates.collect()))
}

/// A file's points, in its order.
///
/// A compressed point costs a square root, unless `ordinates` has its y coordinate. A wrong one is noticed.
pub(super) fn decode(file: &[u8], ordinates: &[u8]) -> Option<Vec<Affine<Fq>>> {
    let (encoded, ordinates) = (file.get(4..)?.as_chunks().0, ordinates.as_chunks().0);
    let mut points = vec![Affine::default(); encoded.len()];
    let jobs = points.par_chunks_mut(JOB).zip(encoded.par_chunks(JOB));
    jobs.enumerate().try_for_each(|(job, (points, encoded))| {
        let given = ordinates.iter().skip(job * JOB);
        let known = given.zip(encoded).map(|(y, it)| with_ordinate(*it, y));
        let known = known.collect::<Option<Vec<_>>>();
        let all = known.filter(|it| it.len() == points.len());
        points.copy_from_slice(&all.or_else(|| decompress(encoded))?);
        Some(())
    })?;
    Some(points)
}

/// The points of a file, as the prover takes them.
pub(super) fn generators(
    arithmetic: Arithmetic,
    points: &[Affine<Fq>],
) -> Option<Generators<Vesta>> {
    let (rows, further) = points.split_last_chunk::<2>()?;
    let (for_coefficients, for_values) = rows.split_at(rows.len() / 2);
    Some(Generators::new(
        arithmetic,
        &[for_coefficients, further].concat(),
        &[for_values, further].concat(),
    ))
}

/// Takes eight square roots at a time, and checks each as a stored one.
fn decompress(encoded: &[[u8; 32]]) -> Option<Vec<Affine<Fq>>> {
    let xs: Option<Vec<_>> = encoded.iter().copied().map(abscissa).collect();
    let points = Ipa::points_at(&xs?).into_iter().zip(encoded);
    let with_sign = |(point, encoded): (Option<Affine<Fq>>, &[u8; 32])| {
        let both = [point?.y, -point?.y].map(|y| y.to_repr());
        both.iter().find_map(|y| with_ordinate(*encoded, y))
    };
    points.map(with_sign).collect()
}

/// The x coordinate of an encoding. The highest bit is the parity of y.
fn abscissa(mut encoded: [u8; 32]) -> Option<Fq> {
    encoded[31] &= 0x7f;
    Fq::from_repr(encoded).into_option()
}

/// The point of an encoding, if this is its y coordinate: on the curve, and of the parity in the highest bit.
fn with_ordinate(encoded: [u8; 32], ordinate: &[u8; 32]) -> Option<Affine<Fq>> {
    if ordinate[0] & 1 != encoded[31] >> 7 {
        return None;
    }
    let (x, y) = (abscissa(encoded)?, Fq::from_repr(*ordinate).into_option()?);
    (y.squared() == x.squared() * x + EqAffine::b()).then_some(Affine { x, y })
}
