//! The parameters of a secret that everybody knows: those that `ParamsKZG::setup` makes of fixed random bytes.

use halo2_axiom::halo2curves::{
    ff::Field as _,
    group::{Curve as _, prime::PrimeCurveAffine as _},
};
use rand_core::RngCore;

use super::{
    CeremonyName,
    pairing::{Pairing, Points, Powers},
};

/// Returns the same bytes each time.
struct FixedRng;

fn second_group<E: Pairing>() -> [E::G2Affine; 2] {
    let generator = E::G2Affine::generator();
    [generator, (generator * E::Fr::random(FixedRng)).to_affine()]
}

/// The secret's fingerprint.
pub(super) fn fingerprint<E: Pairing>() -> CeremonyName {
    CeremonyName::of_secret(&E::write_g2(&second_group::<E>()[1]))
}

pub(super) fn points<E: Pairing>(k: u32) -> Points {
    let Some(both) = E::generators(k, E::Fr::random(FixedRng)) else {
        unreachable!("the fixed secret is no root of unity");
    };
    let [g1, evaluations] = both.map(|points| points.into_iter().map(E::of_kernels).collect());
    let g2 = second_group::<E>();
    E::assemble(Powers { g1, g2 }, Some(evaluations))
}

impl RngCore for FixedRng {
    fn next_u32(&mut self) -> u32 {
        7
    }

    fn next_u64(&mut self) -> u64 {
        7
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        bytes.fill(7);
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> {
        self.fill_bytes(bytes);
        Ok(())
    }
}

impl super::Params<super::Forgeable> {
    /// Writes them in halo2's own form, for a test with another halo2. Anyone can forge proofs for that file.
    ///
    /// # Errors
    /// Those of the writer.
    pub fn write_forgeable(&self, to: &mut impl std::io::Write) -> std::io::Result<()> {
        self.points.write(to)
    }
}

#[cfg(test)]
mod tests {
    use halo2_axiom::{halo2curves::bn256::Bn256, poly::kzg::commitment::ParamsKZG};

    use super::*;
    use crate::{Forgeable, Params};

    #[test]
    fn they_are_the_parameters_that_stock_halo2_axiom_makes_of_the_same_secret() {
        for k in [1, 2, 7] {
            let digest = |params| Params::new(params, Forgeable).digest();
            assert_eq!(
                digest(points::<Bn256>(k)),
                digest(Points::Bn254(
                    ParamsKZG::setup(k, FixedRng),
                    std::sync::OnceLock::new()
                )),
                "k = {k}"
            );
        }
    }
}
