//! Prints a proof of the delegation of one note, the largest circuit of `voting-circuits`.

use halo2_proofs::{
    pasta::{Fp, group::ff::PrimeField as _},
    plonk::create_proof,
    transcript::Blake2bWrite,
};
use orchard::{
    keys::{FullViewingKey, Scope, SpendingKey},
    note::{Note, NoteVersion, RandomSeed, Rho},
    tree::{MerkleHashOrchard, MerklePath},
    value::NoteValue,
};
use rand::{SeedableRng as _, rngs::StdRng};
use voting_circuits::delegation::{
    DelegationBundle, ImtProvider as _, RealNoteInput, SpacedLeafImtProvider,
    build_delegation_bundle, delegation_cached_keys, verify_delegation_proof,
};

fn delegation(rng: &mut StdRng) -> DelegationBundle {
    let wallet = FullViewingKey::from(&SpendingKey::from_bytes([1; 32]).unwrap());
    let (to, rho) = (
        wallet.address_at(0_u32, Scope::External),
        Rho::from_bytes(&[2; 32]).unwrap(),
    );
    let (value, seed) = (
        NoteValue::from_raw(50_000_000),
        RandomSeed::from_bytes([3; 32], &rho).unwrap(),
    );
    let note = Note::from_parts(to, value, rho, seed, NoteVersion::V3).unwrap();
    let merkle_path =
        MerklePath::from_parts(0, [MerkleHashOrchard::from_bytes(&[4; 32]).unwrap(); 32]);
    let root = Fp::from_repr(merkle_path.root(note.commitment().into()).to_bytes()).unwrap();
    let nullifier = Fp::from_repr(note.nullifier(&wallet).to_bytes()).unwrap();
    let spent = SpacedLeafImtProvider::new();
    let notes = vec![RealNoteInput {
        note,
        fvk: wallet.clone(),
        merkle_path,
        imt_proof: spent.non_membership_proof(nullifier).unwrap(),
        scope: Scope::External,
    }];
    let (alpha, round, blind) = (5.into(), 6.into(), 7.into());
    build_delegation_bundle(
        notes, &wallet, alpha, to, round, root, blind, &spent, rng, None,
    )
    .unwrap()
}

fn main() {
    let mut rng = StdRng::seed_from_u64(7);
    let bundle = delegation(&mut rng);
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
