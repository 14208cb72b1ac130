//! The parameters of a secret that everybody knows: those that `ParamsKZG::setup` makes of fixed random bytes.
//!
//! Every point is a multiple of the generator, so a table replaces the doublings.

use aureole_kernels::{Field, ScalarField as _, powers};
use halo2_axiom::{
    halo2curves::{
        bn256::{Bn256, Fr, G1, G1Affine, G2Affine},
        ff::{self, BatchInvert as _},
        group::{Curve as _, Group as _},
        serde::SerdeObject as _,
    },
    poly::kzg::commitment::ParamsKZG,
};
use rayon::prelude::*;
use sha2::{Digest as _, Sha256};

use super::{CeremonyName, FixedRng, Powers, from_parts};

/// Points that share the inversion which makes them affine.
const JOB: usize = 1024;

const SCALAR_BITS: usize = 254;

/// Seventeen such windows cover a scalar, with a table of 34 MiB.
const WINDOW_BITS_MAX: u32 = 15;

/// The secret's fingerprint.
pub(super) fn fingerprint() -> CeremonyName {
    let point: G2Affine = (G2Affine::generator() * <Fr as ff::Field>::random(FixedRng)).into();
    CeremonyName(Sha256::digest(point.to_raw_bytes()).into())
}

pub(super) fn params(k: u32) -> ParamsKZG<Bn256> {
    let (rows, secret) = (1 << k, <Fr as ff::Field>::random(FixedRng));
    // Lagrange's polynomial of a root w is w (X^n - 1) / (n (X - w)).
    let roots = || powers(Fr::root_of_unity(k)).take(rows);
    let mut lagrange: Vec<Fr> = roots()
        .map(|root| (secret - root) * Fr::from(rows as u64))
        .collect();
    lagrange.iter_mut().batch_invert();
    let vanishing = secret.power(rows) - Fr::ONE;
    lagrange
        .iter_mut()
        .zip(roots())
        .for_each(|(value, root)| *value *= root * vanishing);

    // Each window of a scalar picks one point of its row. More points repay a larger table.
    let bits = k.saturating_sub(2).clamp(1, WINDOW_BITS_MAX) as usize;
    let (mut table, mut unit) = (Vec::new(), G1::generator());
    for _ in 0..SCALAR_BITS.div_ceil(bits) {
        let row: Vec<G1> = std::iter::successors(Some(G1::identity()), |point| Some(point + unit))
            .take((1 << bits) + 1)
            .collect();
        unit = row[1 << bits];
        table.push(affine(&row));
    }
    let multiple = |scalar: &Fr| {
        let bytes = scalar.to_bytes();
        let windows = table.iter().zip((0_usize..).step_by(bits));
        windows.fold(G1::identity(), |sum, (row, first)| {
            let around = bytes[first / 8..].iter().take(3);
            let word = around.rfold(0_usize, |word, byte| word << 8 | usize::from(*byte));
            sum + row[(word >> (first % 8)) & ((1_usize << bits) - 1)]
        })
    };
    let multiples = |scalars: &[Fr]| -> Vec<G1Affine> {
        scalars
            .par_chunks(JOB)
            .flat_map_iter(|scalars| affine(&scalars.iter().map(multiple).collect::<Vec<_>>()))
            .collect()
    };
    let g1 = multiples(&powers(secret).take(rows).collect::<Vec<_>>());
    let g2 = [
        G2Affine::generator(),
        (G2Affine::generator() * secret).into(),
    ];
    from_parts(Powers { g1, g2 }, Some(multiples(&lagrange)))
}

fn affine(points: &[G1]) -> Vec<G1Affine> {
    let mut affine = vec![G1Affine::default(); points.len()];
    G1::batch_normalize(points, &mut affine);
    affine
}

impl super::Params<super::Forgeable> {
    /// Writes them in halo2's own form, for a test with another halo2. Anyone can forge proofs for that file.
    ///
    /// # Errors
    /// Those of the writer.
    pub fn write_forgeable(&self, to: &mut impl std::io::Write) -> std::io::Result<()> {
        halo2_axiom::poly::commitment::Params::write(self.halo2(), to)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Forgeable, Params};

    #[test]
    fn they_are_the_parameters_that_stock_halo2_axiom_makes_of_the_same_secret() {
        for k in [1, 2, 7] {
            let digest = |params| Params::new(params, Forgeable).digest();
            assert_eq!(
                digest(params(k)),
                digest(ParamsKZG::setup(k, FixedRng)),
                "k = {k}"
            );
        }
    }
}
