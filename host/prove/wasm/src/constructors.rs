//! Two constructors that `cargo xtask modules` adds to a copy of `halo2_proofs`. This crate does not compile the file.
//!
//! Upstream can get its parameters and its verifying key only by computing them, which takes half of a page's first
//! proof. With these, it takes the points that our prover has already. No line of upstream's verifier changes.

use ff::FromUniformBytes;

use crate::{
    arithmetic::CurveAffine,
    plonk::{Circuit, VerifyingKey, keygen::create_domain, permutation},
    poly::commitment::Params,
};

impl<C: CurveAffine> Params<C> {
    /// What `read` returns for a file with these points, in the file's order.
    pub fn from_points(k: u32, points: &[C]) -> Self {
        let rows = 1 << k;
        Self {
            k,
            n: rows as u64,
            g: points[..rows].to_vec(),
            g_lagrange: points[rows..2 * rows].to_vec(),
            w: points[2 * rows],
            u: points[2 * rows + 1],
        }
    }
}

impl<C: CurveAffine> VerifyingKey<C>
where
    C::Scalar: FromUniformBytes<64>,
{
    /// What `keygen_vk` returns for a circuit whose layout has these selectors and commitments.
    pub fn from_commitments<W: Circuit<C::Scalar>>(
        params: &Params<C>,
        selectors: Vec<Vec<bool>>,
        fixed: Vec<C>,
        commitments: Vec<C>,
    ) -> Self {
        let (domain, system, _) = create_domain::<C, W>(params);
        let (system, _) = system.compress_selectors(selectors);
        let permutation = permutation::VerifyingKey { commitments };
        Self::from_parts(domain, fixed, permutation, system)
    }
}
