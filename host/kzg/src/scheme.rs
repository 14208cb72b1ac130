//! halo2-axiom's KZG with SHPLONK, but with our [`multiexp`] for the prover's commitments.
//!
//! The commitments are the same points, so the proofs are the same too. Keys, openings and verification are stock.

use std::{io, sync::OnceLock};

use halo2_axiom::{
    SerdeFormat,
    halo2curves::{
        bn256::{Bn256, Fr, G1, G1Affine},
        serde::SerdeObject as _,
    },
    poly::{
        Coeff, LagrangeCoeff, Polynomial, ProverQuery,
        commitment::{Blind, CommitmentScheme, Params, ParamsProver, Prover},
        kzg::{commitment::ParamsKZG, msm::MSMKZG, multiopen::ProverSHPLONK},
    },
    transcript::{EncodedChallenge, TranscriptWrite},
};
use rand_core::RngCore;

use crate::multiexp::multiexp;

/// Bytes of k, and of a point, where halo2-axiom writes parameters.
const K_BYTES: usize = 4;
const POINT_BYTES: usize = 64;

/// The commitment scheme for `create_proof`.
pub(crate) struct Scheme;

/// Stock parameters, which commit with [`multiexp`].
#[derive(Clone)]
pub(crate) struct Committer {
    pub(crate) stock: ParamsKZG<Bn256>,
    /// The points for columns. halo2-axiom keeps its own private, so a prover copies them at its first proof.
    lagrange: OnceLock<Vec<G1Affine>>,
}

/// Stock SHPLONK.
pub(crate) struct Opener<'a>(ProverSHPLONK<'a, Bn256>);

impl CommitmentScheme for Scheme {
    type Scalar = Fr;
    type Curve = G1Affine;
    type ParamsProver = Committer;
    type ParamsVerifier = ParamsKZG<Bn256>;

    fn new_params(k: u32) -> Committer {
        Committer::new(k)
    }

    fn read_params<R: io::Read>(reader: &mut R) -> io::Result<Committer> {
        Committer::read(reader)
    }
}

// === impl Committer ===

impl Committer {
    fn lagrange(&self) -> &[G1Affine] {
        self.lagrange.get_or_init(|| {
            let mut written = Vec::new();
            // Writing to memory cannot fail. The powers come first, then these points.
            let _ = self
                .stock
                .write_custom(&mut written, SerdeFormat::RawBytesUnchecked);
            let points = written[K_BYTES..].chunks(POINT_BYTES);
            let count = self.stock.get_g().len();
            points
                .skip(count)
                .take(count)
                .map(G1Affine::from_raw_bytes_unchecked)
                .collect()
        })
    }
}

impl From<ParamsKZG<Bn256>> for Committer {
    fn from(stock: ParamsKZG<Bn256>) -> Self {
        let lagrange = OnceLock::new();
        Self { stock, lagrange }
    }
}

impl<'a> Params<'a, G1Affine> for Committer {
    type MSM = MSMKZG<Bn256>;

    fn k(&self) -> u32 {
        self.stock.k()
    }

    fn n(&self) -> u64 {
        self.stock.n()
    }

    fn downsize(&mut self, k: u32) {
        self.stock.downsize(k);
        self.lagrange.take();
    }

    fn empty_msm(&'a self) -> Self::MSM {
        self.stock.empty_msm()
    }

    fn commit_lagrange(&self, column: &Polynomial<Fr, LagrangeCoeff>, _: Blind<Fr>) -> G1 {
        multiexp(column, self.lagrange())
    }

    fn write<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        self.stock.write(writer)
    }

    fn read<R: io::Read>(reader: &mut R) -> io::Result<Self> {
        ParamsKZG::read(reader).map(Self::from)
    }
}

impl<'a> ParamsProver<'a, G1Affine> for Committer {
    type ParamsVerifier = ParamsKZG<Bn256>;

    fn new(k: u32) -> Self {
        ParamsKZG::new(k).into()
    }

    fn commit(&self, polynomial: &Polynomial<Fr, Coeff>, _: Blind<Fr>) -> G1 {
        multiexp(polynomial, self.get_g())
    }

    fn get_g(&self) -> &[G1Affine] {
        self.stock.get_g()
    }

    fn verifier_params(&'a self) -> &'a ParamsKZG<Bn256> {
        &self.stock
    }
}

// === impl Opener ===

impl<'a> Prover<'a, Scheme> for Opener<'a> {
    const QUERY_INSTANCE: bool = <ProverSHPLONK<'a, Bn256> as Prover<'a, _>>::QUERY_INSTANCE;

    fn new(params: &'a Committer) -> Self {
        Self(ProverSHPLONK::new(&params.stock))
    }

    fn create_proof<'com, E, T, R, I>(
        &self,
        rng: R,
        transcript: &mut T,
        queries: I,
    ) -> io::Result<()>
    where
        E: EncodedChallenge<G1Affine>,
        T: TranscriptWrite<G1Affine, E>,
        R: RngCore,
        I: IntoIterator<Item = ProverQuery<'com, G1Affine>> + Clone,
    {
        self.0.create_proof(rng, transcript, queries)
    }
}
