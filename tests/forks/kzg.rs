//! Verifies `proof/proof.bin` with the fork's own key and verifier. With an argument, it writes its parameters there instead.

use halo2_proofs::halo2curves::bn256::{Bn256, Fr};
use halo2_proofs::plonk::{keygen_vk, verify_proof};
use halo2_proofs::poly::commitment::Params as _;
use halo2_proofs::poly::kzg::{
    commitment::ParamsKZG, multiopen::VerifierSHPLONK, strategy::SingleStrategy,
};
use halo2_proofs::transcript::{Blake2bRead, Challenge255, TranscriptReadBuffer as _};
use rand_chacha::{ChaCha20Rng, rand_core::SeedableRng as _};

fn main() {
    let params = ParamsKZG::<Bn256>::setup(5, ChaCha20Rng::seed_from_u64(1));
    if let Some(file) = std::env::args().nth(1) {
        return params
            .write(&mut std::fs::File::create(file).unwrap())
            .unwrap();
    }
    let key = keygen_vk(&params, &theirs::MyCircuit::default()).unwrap();
    let proof = std::fs::read("proof/proof.bin").unwrap();
    let verify = |result: u64| {
        let mut transcript = Blake2bRead::<_, _, Challenge255<_>>::init(&proof[..]);
        let one = SingleStrategy::new(&params);
        verify_proof::<_, VerifierSHPLONK<_>, _, _, _>(
            &params,
            &key,
            one,
            &[&[&[Fr::from(result)]]],
            &mut transcript,
        )
    };
    verify(54).unwrap();
    verify(55).unwrap_err();
}
