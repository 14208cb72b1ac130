//! Verifies `proof/proof.bin` with the fork's own key and verifier. The transcript binds the whole key.

use halo2_proofs::pasta::{EqAffine, Fp};
use halo2_proofs::plonk::{SingleVerifier, keygen_vk, verify_proof};
use halo2_proofs::poly::commitment::Params;
use halo2_proofs::transcript::{Blake2bRead, Challenge255};

fn main() {
    let params = Params::<EqAffine>::new(5);
    let key = keygen_vk(&params, &theirs::MyCircuit::default()).unwrap();
    let proof = std::fs::read("proof/proof.bin").unwrap();
    let verify = |result: u64| {
        let mut transcript = Blake2bRead::<_, _, Challenge255<_>>::init(&proof[..]);
        verify_proof(
            &params,
            &key,
            SingleVerifier::new(&params),
            &[&[&[Fp::from(result)]]],
            &mut transcript,
        )
    };
    verify(54).unwrap();
    verify(55).unwrap_err();
}
