//! The points of a parameter file: how they are made, and how the prover reads them.
//!
//! The file has k, the generators for coefficients, those for values, W and U, as `Params::write` writes them.

use aureole_kernels::{Affine, Arithmetic, Field, ScalarField as _, Vesta, powers};
use aureole_plonk::Generators;
use ff::PrimeField as _;
use group::{Group as _, GroupEncoding as _};
use pasta_curves::{
    Eq, EqAffine, Fp, Fq,
    arithmetic::{CurveAffine as _, CurveExt as _},
};
use rayon::prelude::*;

/// Points that one thread takes at a time.
const JOB: usize = 256;

/// The file that `Params::new` would write. Multiplying many points by one twiddle makes it several times faster.
pub(super) fn file(k: u32) -> Vec<u8> {
    let rows = 1_usize << k;
    let hasher = || Eq::hash_to_curve("Halo2-Parameters");
    let generators = (0..1_u32 << k)
        .into_par_iter()
        .map_init(hasher, |hash, index| {
            let [a, b, c, d] = index.to_le_bytes();
            hash(&[0, a, b, c, d])
        });
    let generators: Vec<Eq> = generators.collect();

    // The inverse FFT of the generators, by Cooley and Tukey. Its result is in bit-reversed order.
    let reversed = |index: usize, bits: u32| index.reverse_bits().unbounded_shr(usize::BITS - bits);
    let twiddles: Vec<Fp> = powers(Fp::root_of_unity(k).power(rows - 1))
        .take(rows / 2)
        .collect();
    let mut points = times(&generators, Fp::TWO_INV.power(k as usize));
    for level in 0..k {
        points
            .par_chunks_mut(rows >> level)
            .enumerate()
            .for_each(|(block, points)| {
                let (low, high) = points.split_at_mut(points.len() / 2);
                let twiddled = if block == 0 {
                    high.to_vec()
                } else {
                    times(high, twiddles[reversed(block, k - 1)])
                };
                for ((low, high), twiddled) in low.iter_mut().zip(high).zip(twiddled) {
                    (*low, *high) = (*low + twiddled, *low - twiddled);
                }
            });
    }
    let for_values = (0..rows).map(|row| points[reversed(row, k)]);
    let all: Vec<Eq> = generators
        .into_iter()
        .chain(for_values)
        .chain([1, 2].map(|tag| hasher()(&[tag])))
        .collect();
    let encoded = affine(&all).into_iter().flat_map(|point| point.to_bytes());
    k.to_le_bytes().into_iter().chain(encoded).collect()
}

fn affine(points: &[Eq]) -> Vec<EqAffine> {
    let mut affine = vec![EqAffine::default(); points.len()];
    Eq::batch_normalize_vartime(points, &mut affine);
    affine
}

fn times(points: &[Eq], scalar: Fp) -> Vec<Eq> {
    let mut products = vec![Eq::identity(); points.len()];
    let jobs = products.par_chunks_mut(JOB).zip(points.par_chunks(JOB));
    jobs.for_each(|(products, points)| {
        Eq::batch_mul_same_scalar_vartime(&affine(points), &scalar, products)
    });
    products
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
            known.or_else(|| {
                let point = EqAffine::from_bytes(encoded)
                    .into_option()?
                    .coordinates()
                    .into_option()?;
                Some(Affine {
                    x: *point.x(),
                    y: *point.y(),
                })
            })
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
