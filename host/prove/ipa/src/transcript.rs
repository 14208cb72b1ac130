//! Stock halo2's BLAKE2b transcript, for our prover.

use std::io;

use aureole_kernels::{Affine, Vesta};
use halo2_proofs::transcript::{Blake2bWrite, Challenge255, Transcript as _, TranscriptWrite as _};
use pasta_curves::{EqAffine, Fp, Fq};

/// A proof that is being written.
pub(crate) struct Transcript(pub(crate) Blake2bWrite<Vec<u8>, EqAffine, Challenge255<EqAffine>>);

impl Transcript {
    pub(crate) fn new() -> Self {
        Self(Blake2bWrite::init(Vec::new()))
    }
}

impl aureole_plonk::Transcript<Vesta> for Transcript {
    fn common_point(&mut self, point: Affine<Fq>) -> io::Result<()> {
        self.0
            .common_point(EqAffine::from_xy_unchecked(point.x, point.y))
    }

    fn common_scalar(&mut self, scalar: Fp) -> io::Result<()> {
        self.0.common_scalar(scalar)
    }

    fn write_point(&mut self, point: Affine<Fq>) -> io::Result<()> {
        self.0
            .write_point(EqAffine::from_xy_unchecked(point.x, point.y))
    }

    fn write_scalar(&mut self, scalar: Fp) -> io::Result<()> {
        self.0.write_scalar(scalar)
    }

    fn challenge(&mut self) -> Fp {
        *self.0.squeeze_challenge_scalar::<()>()
    }
}
