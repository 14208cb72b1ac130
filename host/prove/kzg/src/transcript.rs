//! The transcripts of halo2-axiom and snark-verifier, for our prover.

use std::{io, marker::PhantomData};

use aureole_kernels::{Affine, Bn254};
use halo2_axiom::{
    halo2curves::bn256::{Fq, Fr, G1Affine},
    transcript::{EncodedChallenge, TranscriptWrite},
};

/// A transcript of halo2-axiom or snark-verifier, for our prover.
pub(crate) struct Transcript<T, E>(pub(crate) T, pub(crate) PhantomData<E>);

impl<T, E> aureole_plonk::Transcript<Bn254> for Transcript<T, E>
where
    T: TranscriptWrite<G1Affine, E>,
    E: EncodedChallenge<G1Affine>,
{
    fn common_point(&mut self, Affine { x, y }: Affine<Fq>) -> io::Result<()> {
        self.0.common_point(G1Affine { x, y })
    }

    fn common_scalar(&mut self, scalar: Fr) -> io::Result<()> {
        self.0.common_scalar(scalar)
    }

    fn write_point(&mut self, Affine { x, y }: Affine<Fq>) -> io::Result<()> {
        self.0.write_point(G1Affine { x, y })
    }

    fn write_scalar(&mut self, scalar: Fr) -> io::Result<()> {
        self.0.write_scalar(scalar)
    }

    fn challenge(&mut self) -> Fr {
        *self.0.squeeze_challenge_scalar::<()>()
    }
}
