//! Lets stock halo2-axiom prove several witnesses.
//!
//! Its prover hashes each witness's public inputs just before that witness's commitments. Its verifier hashes all
//! public inputs first, and so refuses such a proof. This transcript has the verifier's order.

use std::io;

use aureole_kernels::Affine;
use halo2_axiom::{
    halo2curves::bn256::{Fr, G1Affine},
    transcript::{EncodedChallenge, Transcript, TranscriptWrite},
};
use snark_verifier::system::halo2::transcript::halo2::ChallengeScalar;

use crate::transcript::Writer;

pub(crate) struct InputsFirst<'a> {
    pub(crate) transcript: Writer<'a>,
    /// The public inputs of all witnesses, until they are hashed.
    pub(crate) inputs: Option<Vec<Fr>>,
}

impl Transcript<G1Affine, ChallengeScalar<G1Affine>> for InputsFirst<'_> {
    fn squeeze_challenge(&mut self) -> ChallengeScalar<G1Affine> {
        ChallengeScalar::new(&self.transcript.challenge())
    }

    fn common_point(&mut self, G1Affine { x, y }: G1Affine) -> io::Result<()> {
        self.transcript.common_point(Affine { x, y })
    }

    /// The prover calls this with the key's hash, and after that only with public inputs.
    fn common_scalar(&mut self, scalar: Fr) -> io::Result<()> {
        let Some(inputs) = self.inputs.take() else {
            return Ok(());
        };
        let mut all = std::iter::once(scalar).chain(inputs);
        all.try_for_each(|scalar| self.transcript.common_scalar(scalar))
    }
}

impl TranscriptWrite<G1Affine, ChallengeScalar<G1Affine>> for InputsFirst<'_> {
    fn write_point(&mut self, G1Affine { x, y }: G1Affine) -> io::Result<()> {
        self.transcript.write_point(Affine { x, y })
    }

    fn write_scalar(&mut self, scalar: Fr) -> io::Result<()> {
        self.transcript.write_scalar(scalar)
    }
}
