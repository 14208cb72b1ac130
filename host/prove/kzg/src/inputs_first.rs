//! Lets stock halo2-axiom prove several witnesses.
//!
//! Its prover hashes each witness's public inputs just before that witness's commitments. Its verifier hashes all
//! public inputs first, and so refuses such a proof. This transcript has the verifier's order.

use std::io;

use halo2_axiom::{
    halo2curves::bn256::{Fr, G1Affine},
    transcript::{EncodedChallenge, Transcript, TranscriptWrite},
};

pub(crate) struct InputsFirst<'a, T> {
    pub(crate) transcript: &'a mut T,
    /// The public inputs of all witnesses, until they are hashed.
    pub(crate) inputs: Option<Vec<Fr>>,
}

impl<E: EncodedChallenge<G1Affine>, T: Transcript<G1Affine, E>> Transcript<G1Affine, E>
    for InputsFirst<'_, T>
{
    fn squeeze_challenge(&mut self) -> E {
        self.transcript.squeeze_challenge()
    }

    fn common_point(&mut self, point: G1Affine) -> io::Result<()> {
        self.transcript.common_point(point)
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

impl<E: EncodedChallenge<G1Affine>, T: TranscriptWrite<G1Affine, E>> TranscriptWrite<G1Affine, E>
    for InputsFirst<'_, T>
{
    fn write_point(&mut self, point: G1Affine) -> io::Result<()> {
        self.transcript.write_point(point)
    }

    fn write_scalar(&mut self, scalar: Fr) -> io::Result<()> {
        self.transcript.write_scalar(scalar)
    }
}
