//! The verifier that the manual's page on Ethereum shows.

use halo2_axiom::halo2curves::bn256::{Bn256, Fr, G1Affine};
use halo2_axiom::plonk::{VerifyingKey, verify_proof};
use halo2_axiom::poly::kzg::{
    commitment::ParamsKZG, multiopen::VerifierSHPLONK, strategy::SingleStrategy,
};
use halo2_axiom::transcript::{Blake2bRead, TranscriptReadBuffer as _};
use snark_verifier::loader::native::NativeLoader;
use snark_verifier::system::halo2::transcript::{evm::EvmTranscript, halo2::PoseidonTranscript};

pub(crate) fn verify(
    params: &ParamsKZG<Bn256>,
    key: &VerifyingKey<G1Affine>,
    instance_columns: &[&[Fr]],
    mut proof: &[u8],
    hash: &str,
) -> bool {
    let (one, public) = (SingleStrategy::new(params), &[instance_columns]);
    let verified = match hash {
        "keccak" => {
            let read = &mut EvmTranscript::<_, NativeLoader, _, _>::init(&mut proof);
            verify_proof::<_, VerifierSHPLONK<_>, _, _, _>(params, key, one, public, read)
        }
        "poseidon" => {
            let read = &mut PoseidonTranscript::<_, NativeLoader, _, 3, 2, 8, 57>::init(&mut proof);
            verify_proof::<_, VerifierSHPLONK<_>, _, _, _>(params, key, one, public, read)
        }
        _ => {
            let read = &mut Blake2bRead::init(&mut proof);
            verify_proof::<_, VerifierSHPLONK<_>, _, _, _>(params, key, one, public, read)
        }
    };
    verified.is_ok() && proof.is_empty()
}
