//! The delegation of one note, which is the same in every call.

use halo2_proofs::pasta::{Fp, group::ff::PrimeField as _};
use orchard::{
    keys::{FullViewingKey, Scope, SpendingKey},
    note::{Note, NoteVersion, RandomSeed, Rho},
    tree::{MerkleHashOrchard, MerklePath},
    value::NoteValue,
};
use rand::{SeedableRng as _, rngs::StdRng};
use voting_circuits::delegation::{
    DelegationBundle, ImtProvider as _, RealNoteInput, SpacedLeafImtProvider,
    build_delegation_bundle,
};

pub fn delegation() -> DelegationBundle {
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
    let rng = &mut StdRng::seed_from_u64(7);
    build_delegation_bundle(
        notes, &wallet, alpha, to, round, root, blind, &spent, rng, None,
    )
    .unwrap()
}
