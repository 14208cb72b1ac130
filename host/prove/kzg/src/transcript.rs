//! The transcripts of halo2-axiom and snark-verifier behind one interface, so that each prover is compiled once.

use std::{io, marker::PhantomData, sync::LazyLock};

use aureole_kernels::{Affine, Bn254};
use halo2_axiom::{
    halo2curves::bn256::{Fq, Fr, G1Affine},
    transcript::{
        Blake2bWrite, Challenge255, EncodedChallenge, TranscriptWrite, TranscriptWriterBuffer,
    },
};
use snark_verifier::{
    halo2_base::poseidon::hasher::spec::OptimizedPoseidonSpec,
    loader::native::NativeLoader,
    system::halo2::transcript::{evm::EvmTranscript, halo2::PoseidonTranscript},
};

use crate::{Error, ProofFormat};

/// Any transcript that is being written.
pub(crate) type Writer<'a> = &'a mut dyn aureole_plonk::Transcript<Bn254>;

/// The transcript of snark-verifier-sdk: width 3, rate 2, 8 full and 57 partial rounds.
pub(crate) fn poseidon<S>(stream: S) -> PoseidonTranscript<G1Affine, NativeLoader, S, 3, 2, 8, 57> {
    // The constants take longer to derive than a proof takes to verify.
    static SPEC: LazyLock<OptimizedPoseidonSpec<Fr, 3, 2>> =
        LazyLock::new(OptimizedPoseidonSpec::new::<8, 57, 0>);
    PoseidonTranscript::<_, NativeLoader, _, 3, 2, 8, 57>::from_spec(stream, SPEC.clone())
}

/// The proof that `prove` writes in this format.
pub(crate) fn written(
    format: ProofFormat,
    prove: impl FnOnce(Writer<'_>) -> Result<(), Error>,
) -> Result<Vec<u8>, Error> {
    let mut proof = Vec::new();
    prove(&mut *writer(format, &mut proof))?;
    Ok(proof)
}

fn writer(
    format: ProofFormat,
    proof: &mut Vec<u8>,
) -> Box<dyn aureole_plonk::Transcript<Bn254> + '_> {
    match format {
        ProofFormat::Halo2 => Box::new(Transcript(
            Blake2bWrite::<_, G1Affine, Challenge255<_>>::init(proof),
            PhantomData,
        )),
        ProofFormat::Evm => Box::new(Transcript(
            EvmTranscript::<G1Affine, NativeLoader, _, Vec<u8>>::init(proof),
            PhantomData,
        )),
        ProofFormat::Poseidon => Box::new(Transcript(poseidon(proof), PhantomData)),
    }
}

/// A transcript of halo2-axiom or snark-verifier, for our prover.
struct Transcript<T, E>(T, PhantomData<E>);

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
