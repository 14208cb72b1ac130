//! Has stock halo2-axiom confirm a verifying key of our prover, with one MSM.
//!
//! Stock `keygen_vk` spends nearly all its time on a commitment to each column. Here it computes the same columns,
//! but commits only to their sum under random weights. Commitments are linear, so ours must have the same weighted
//! sum. A wrong key passes with a probability below 2^-253. No arithmetic of our prover takes part.

use std::{
    io,
    sync::{Mutex, PoisonError},
};

use aureole_ir::CheckedCircuit;
use halo2_axiom::{
    halo2curves::{
        bn256::{Bn256, Fr, G1, G1Affine},
        ff::Field as _,
        serde::SerdeObject as _,
    },
    plonk::keygen_vk_custom,
    poly::{
        LagrangeCoeff, Polynomial,
        commitment::{Blind, Params},
        kzg::{commitment::ParamsKZG, msm::MSMKZG},
    },
};
use rand_core::OsRng;
use rayon::prelude::*;

use crate::{Curve, Error, halo2, rebuild::run, stock::system_sha256};

const G1_BYTES: usize = Curve::Bn254.facts().point_bytes;

/// Rows of the sum under one lock: about 0.1 ms of work.
const PART_ROWS: usize = 4096;

/// A verifying key of stock halo2-axiom, with its commitments folded into one.
pub(crate) struct FoldedKey {
    system_sha256: [u8; 32],
    /// For the fixed columns, then for the permutation's.
    weights: Vec<Fr>,
    commitment: G1,
}

/// Parameters that add each column to a sum instead of committing to it.
#[derive(Clone)]
struct Folding<'a> {
    k: u32,
    sum: &'a [Mutex<&'a mut [Fr]>],
    /// Columns arrive in any order. So each gets a point of its own for a commitment, which finds its weight later.
    weights: &'a Mutex<Vec<(G1Affine, Fr)>>,
}

// === impl FoldedKey ===

impl FoldedKey {
    pub(crate) fn new(circuit: &CheckedCircuit, params: &ParamsKZG<Bn256>) -> Result<Self, Error> {
        let (rebuilt, compress) = halo2::rebuilt(circuit)?;
        run("keygen_vk", || {
            let (mut sum, weights) = (
                vec![Fr::ZERO; circuit.shape().rows as usize],
                Mutex::default(),
            );
            let key = {
                let parts: Vec<_> = sum.chunks_mut(PART_ROWS).map(Mutex::new).collect();
                let folding = Folding {
                    k: params.k(),
                    sum: &parts,
                    weights: &weights,
                };
                keygen_vk_custom(&folding, &rebuilt, compress)?
            };
            let weights = weights.into_inner().unwrap_or_else(PoisonError::into_inner);
            let weight = |point: &G1Affine| Some(weights.iter().find(|it| it.0 == *point)?.1);
            let points = key
                .fixed_commitments()
                .iter()
                .chain(key.permutation().commitments());
            let sum = key.get_domain().lagrange_from_vec(sum);
            Ok::<_, halo2_axiom::plonk::Error>(Self {
                system_sha256: system_sha256(&key),
                weights: points.filter_map(weight).collect(),
                commitment: params.commit_lagrange(&sum, Blind::default()),
            })
        })
    }

    /// Whether a key with this constraint system and these commitments is the one that stock `keygen_vk` makes.
    pub(crate) fn confirms(&self, system_sha256: &[u8; 32], commitments: &[u8]) -> bool {
        let terms = commitments.chunks(G1_BYTES).zip(&self.weights);
        let terms = terms.map(|(point, weight)| Some(G1Affine::from_raw_bytes(point)? * weight));
        self.system_sha256 == *system_sha256
            && commitments.len() == G1_BYTES * self.weights.len()
            && terms.sum::<Option<G1>>() == Some(self.commitment)
    }
}

// === impl Folding ===

impl<'p> Params<'p, G1Affine> for Folding<'_> {
    type MSM = MSMKZG<Bn256>;

    fn k(&self) -> u32 {
        self.k
    }

    fn n(&self) -> u64 {
        1 << self.k
    }

    fn commit_lagrange(&self, column: &Polynomial<Fr, LagrangeCoeff>, _: Blind<Fr>) -> G1 {
        let weight = Fr::random(OsRng);
        column
            .par_chunks(PART_ROWS)
            .zip(self.sum)
            .for_each(|(values, sums)| {
                let mut sums = sums.lock().unwrap_or_else(PoisonError::into_inner);
                for (sum, value) in sums.iter_mut().zip(values) {
                    *sum += weight * value;
                }
            });
        let point = G1::generator() * weight;
        let mut weights = self.weights.lock().unwrap_or_else(PoisonError::into_inner);
        weights.push((point.into(), weight));
        point
    }

    // `keygen_vk` calls none of the other methods.

    fn downsize(&mut self, k: u32) {
        self.k = k;
    }

    fn empty_msm(&'p self) -> Self::MSM {
        MSMKZG::new()
    }

    fn write<W: io::Write>(&self, _: &mut W) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    fn read<R: io::Read>(_: &mut R) -> io::Result<Self> {
        Err(io::ErrorKind::Unsupported.into())
    }
}
