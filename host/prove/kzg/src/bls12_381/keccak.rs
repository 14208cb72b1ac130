//! The transcript for contracts. A challenge is the Keccak-256 hash of the last such hash and of all bytes since,
//! modulo the prime. Scalars are big-endian, and [points](super::points) have both coordinates.

use std::io::{self, Read};

use aureole_kernels::Bls12381;
use halo2_axiom::halo2curves::{ff::FromUniformBytes as _, group::Curve as _};
use midnight_curves_03::{Bls12, Fq, G1Projective};
use midnight_proofs_08::transcript::{
    CircuitTranscript, Hashable, Sampleable, Transcript as _, TranscriptHash,
};
use snark_verifier::util::hash::{Digest as _, Keccak256};

use super::points::{
    KernelScalar, POINT_BYTES, read_point, scalar_for_kernels, scalar_of_kernels, write_point,
};
use crate::params::{Base, Pairing as _};

#[derive(Clone)]
pub(super) struct Keccak(Keccak256);

pub(super) type Transcript = CircuitTranscript<Keccak>;

/// The transcript as our prover writes it.
pub(super) struct Writer(Transcript);

impl TranscriptHash for Keccak {
    // With `Vec<u8>`, stock's own encoding of points would apply, which is compressed.
    type Input = Box<[u8]>;
    type Output = [u8; 32];

    fn init() -> Self {
        Self(Keccak256::new())
    }

    fn absorb(&mut self, input: &Box<[u8]>) {
        self.0.update(input);
    }

    fn squeeze(&mut self) -> [u8; 32] {
        let hash = self.0.finalize_reset();
        self.0.update(hash);
        hash.into()
    }
}

impl Sampleable<Keccak> for Fq {
    fn sample(hash: [u8; 32]) -> Self {
        let mut wide = [0; 64];
        wide[..32].copy_from_slice(&hash);
        wide[..32].reverse();
        Self::from_uniform_bytes(&wide)
    }
}

impl Hashable<Keccak> for Fq {
    fn to_input(&self) -> Box<[u8]> {
        self.to_bytes_be().into()
    }

    fn to_bytes(&self) -> Vec<u8> {
        self.to_bytes_be().into()
    }

    fn read(from: &mut impl Read) -> io::Result<Self> {
        let mut bytes = [0; 32];
        from.read_exact(&mut bytes)?;
        let scalar = Self::from_bytes_be(&bytes).into_option();
        scalar.ok_or_else(|| io::ErrorKind::InvalidData.into())
    }
}

impl Hashable<Keccak> for G1Projective {
    fn to_input(&self) -> Box<[u8]> {
        write_point(&self.to_affine()).into()
    }

    fn to_bytes(&self) -> Vec<u8> {
        write_point(&self.to_affine()).into()
    }

    fn read(from: &mut impl Read) -> io::Result<Self> {
        let mut bytes = [0; POINT_BYTES];
        from.read_exact(&mut bytes)?;
        let point = read_point(&bytes).map(Self::from);
        point.ok_or_else(|| io::ErrorKind::InvalidData.into())
    }
}

impl Writer {
    pub(super) fn new() -> Self {
        Self(Transcript::init())
    }

    pub(super) fn finish(self) -> Vec<u8> {
        self.0.finalize()
    }
}

impl aureole_plonk::Transcript<Bls12381> for Writer {
    fn common_point(&mut self, point: Base<Bls12>) -> io::Result<()> {
        self.0.common(&G1Projective::from(Bls12::of_kernels(point)))
    }

    fn common_scalar(&mut self, scalar: KernelScalar) -> io::Result<()> {
        self.0.common(&scalar_of_kernels(scalar))
    }

    fn write_point(&mut self, point: Base<Bls12>) -> io::Result<()> {
        self.0.write(&G1Projective::from(Bls12::of_kernels(point)))
    }

    fn write_scalar(&mut self, scalar: KernelScalar) -> io::Result<()> {
        self.0.write(&scalar_of_kernels(scalar))
    }

    fn challenge(&mut self) -> KernelScalar {
        scalar_for_kernels(self.0.squeeze_challenge())
    }
}
