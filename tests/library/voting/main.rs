//! Prints a proof of the delegation of one note, the largest circuit of `voting-circuits`.

mod note;

use halo2_proofs::{plonk::create_proof, transcript::Blake2bWrite};
use rand::{SeedableRng as _, rngs::StdRng};
use voting_circuits::delegation::{delegation_cached_keys, verify_delegation_proof};

fn main() {
    let (bundle, rng) = (note::delegation(), StdRng::seed_from_u64(8));
    let (public, mut proof) = (
        bundle.instance.to_halo2_instance(),
        Blake2bWrite::init(Vec::new()),
    );
    measure::call("key and first proof", 1, || {
        let (params, key, _) = measure::call("key", 0, delegation_cached_keys).unwrap();
        // The crate makes this call with the system's randomness, whose proofs cannot be compared.
        measure::call("delegation, first proof", 1, || {
            create_proof(
                params,
                key,
                &[bundle.circuit],
                &[&[&public]],
                rng,
                &mut proof,
            )
            .unwrap();
        });
    });
    let proof = proof.finalize();
    verify_delegation_proof(&proof, &bundle.instance).unwrap();
    println!("same: {proof:x?}");
}
