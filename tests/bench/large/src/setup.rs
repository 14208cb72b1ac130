//! The parameters of `aureole dev --unsafe-setup`, made again from their known secret.
//!
//! A table of the generator's multiples makes this much faster than `ParamsKZG::setup`.

use std::{
    fs::{self, File},
    io::{self, BufReader},
    iter::successors,
    path::Path,
};

use halo2_base::halo2_proofs::{
    SerdeFormat::RawBytesUnchecked,
    arithmetic::parallelize,
    halo2curves::{
        bn256::{Bn256, Fr, G1, G1Affine, G2Affine},
        ff::{BatchInvert, Field, FromUniformBytes, PrimeField},
        group::{Curve, Group},
    },
    poly::kzg::commitment::ParamsKZG,
};

pub type Params = ParamsKZG<Bn256>;

/// Bits of a scalar that one row of the table covers.
const BITS: usize = 12;

/// The parameters for 2^k rows. They are kept in the folder.
pub fn forgeable(folder: &Path, k: u32) -> io::Result<Params> {
    let path = folder.join(format!("stock-bn254-k{k}"));
    if !path.exists() {
        let (mut bytes, partial) = (Vec::new(), path.with_extension("partial"));
        make(k).write_custom(&mut bytes, RawBytesUnchecked)?;
        fs::write(&partial, bytes)?;
        fs::rename(partial, &path)?;
    }
    Params::read_custom(&mut BufReader::new(File::open(path)?), RawBytesUnchecked)
}

fn make(k: u32) -> Params {
    let (secret, rows) = (
        Fr::from_uniform_bytes(&std::array::from_fn(|at| if at % 8 == 0 { 7 } else { 0 })),
        1_usize << k,
    );
    let powers = |of: Fr| successors(Some(Fr::ONE), move |last| Some(*last * of)).take(rows);
    let root = Fr::ROOT_OF_UNITY.pow([1 << (Fr::S - k)]);
    let scale = (secret.pow([rows as u64]) - Fr::ONE) * Fr::from(rows as u64).invert().unwrap();
    let mut inverses: Vec<Fr> = powers(root).map(|point| secret - point).collect();
    inverses.iter_mut().batch_invert();
    let lagrange = powers(root)
        .zip(inverses)
        .map(|(point, inverse)| scale * point * inverse);

    let table = table();
    let (g, lagrange) = (
        multiples(&table, powers(secret)),
        multiples(&table, lagrange),
    );
    let g2 = G2Affine::generator();
    // `from_parts` wants a receiver that it does not use.
    Params::setup(1, rand_core::OsRng).from_parts(
        k,
        g,
        Some(lagrange),
        g2,
        (g2 * secret).to_affine(),
    )
}

fn table() -> Vec<Vec<G1Affine>> {
    let bases = successors(Some(G1::generator()), |base| {
        Some(base * Fr::from(1 << BITS))
    });
    let row = |base: G1| {
        affine(successors(Some(G1::identity()), |last| Some(last + base)).take(1 << BITS))
    };
    bases.take(254_usize.div_ceil(BITS)).map(row).collect()
}

fn multiples(table: &[Vec<G1Affine>], scalars: impl Iterator<Item = Fr>) -> Vec<G1Affine> {
    let multiple = |scalar: &Fr| {
        let bytes = scalar.to_repr();
        table
            .iter()
            .enumerate()
            .fold(G1::identity(), |sum, (window, row)| {
                let bit = window * BITS;
                let word = bytes
                    .iter()
                    .skip(bit / 8)
                    .take(3)
                    .rfold(0, |word, byte| word << 8 | usize::from(*byte));
                sum + row[(word >> (bit % 8)) % (1 << BITS)]
            })
    };
    let scalars = Vec::from_iter(scalars);
    let mut points = vec![G1Affine::default(); scalars.len()];
    parallelize(&mut points, |part, start| {
        part.copy_from_slice(&affine(scalars[start..][..part.len()].iter().map(multiple)))
    });
    points
}

fn affine(points: impl Iterator<Item = G1>) -> Vec<G1Affine> {
    let points: Vec<G1> = points.collect();
    let mut affine = vec![G1Affine::default(); points.len()];
    G1::batch_normalize(&points, &mut affine);
    affine
}
