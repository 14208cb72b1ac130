//! The circuit of an Orchard Action, from the crate `orchard`.

use std::cell::Cell;

use anyhow::{Context as _, anyhow};
use aureole_ir::{Circuit, PublicInput, Witness};
use aureole_prover::{Backend, JobWitness, ProofJob};
use aureole_sdk::{K, record};
use ff::PrimeField as _;
use group::GroupEncoding as _;
use orchard::{
    Note, Proof,
    builder::SpendInfo,
    bundle::BundleVersion,
    circuit::{self, Instance, OrchardCircuitVersion, VerifyingKey},
    keys::{FullViewingKey, Scope, SpendValidatingKey, SpendingKey},
    note::{ExtractedNoteCommitment, NoteVersion, RandomSeed, Rho},
    tree::{MerkleHashOrchard, MerklePath},
    value::{NoteValue, ValueCommitTrapdoor, ValueCommitment},
};
use pasta_curves::{Fp, arithmetic::CurveAffine as _, pallas};

use crate::cases::checked;

pub const VERSION: OrchardCircuitVersion = OrchardCircuitVersion::FixedPostNu6_2;

/// An Action that spends one note into another: its circuit, and its public inputs in both forms.
pub fn action(
    seed: u8,
    version: OrchardCircuitVersion,
) -> Option<(circuit::Circuit, Instance, Vec<Fp>)> {
    // As in a wallet, no two secrets are equal.
    let state = Cell::new(Fp::from(u64::from(seed) + 2));
    let fresh = || {
        state.update(|state| (0..9).fold(state, |it, _| it * it + Fp::from(7)));
        state.get().to_repr()
    };
    let key = FullViewingKey::from(&SpendingKey::from_bytes(fresh()).into_option()?);
    let note = |value, rho: [u8; 32]| {
        let rho = Rho::from_bytes(&rho).into_option()?;
        let seed = RandomSeed::from_bytes(fresh(), &rho).into_option()?;
        let recipient = key.address_at(value as u32, Scope::External);
        Note::from_parts(
            recipient,
            NoteValue::from_raw(value),
            rho,
            seed,
            NoteVersion::V2,
        )
        .into_option()
    };
    let spent = note(1000, fresh())?;
    let nullifier = spent.nullifier(&key);
    let output = note(900, nullifier.to_bytes())?;
    let [spent_commitment, commitment] =
        [spent, output].map(|note| ExtractedNoteCommitment::from(note.commitment()));
    let siblings = (0..32).flat_map(|_| MerkleHashOrchard::from_bytes(&fresh()).into_option());
    let path = MerklePath::from_parts(0x5a5a_5a5a, Vec::from_iter(siblings).try_into().ok()?);
    let anchor = path.root(spent_commitment);
    let (alpha, trapdoor) = (
        pallas::Scalar::from_repr(fresh()),
        ValueCommitTrapdoor::from_bytes(fresh()),
    );
    let (alpha, trapdoor) = (alpha.into_option()?, trapdoor.into_option()?);
    let value = ValueCommitment::derive(spent.value() - output.value(), trapdoor.clone());
    let randomised = SpendValidatingKey::from(key.clone()).randomize(&alpha);

    let element = |bytes| Fp::from_repr(bytes).into_option();
    let point = |bytes| {
        let point = pallas::Affine::from_bytes(&bytes)
            .into_option()?
            .coordinates()
            .into_option()?;
        Some([*point.x(), *point.y()])
    };
    let flags = BundleVersion::orchard_v2().default_flags();
    let mut values = vec![element(anchor.to_bytes())?];
    values.extend(
        point(value.to_bytes())?
            .into_iter()
            .chain(element(nullifier.to_bytes())),
    );
    values.extend(
        point(randomised.clone().into())?
            .into_iter()
            .chain(element(commitment.to_bytes())),
    );
    values.extend(
        [
            flags.spends_enabled(),
            flags.outputs_enabled(),
            !flags.cross_address_enabled(),
        ]
        .map(Fp::from),
    );
    Some((
        circuit::Circuit::from_action_context(
            SpendInfo::new(key, spent, path)?,
            output,
            alpha,
            trapdoor,
            version,
        )?,
        Instance::from_parts(anchor, value, nullifier, randomised, commitment, flags)?,
        values,
    ))
}

/// The circuit, and the witness that follows from a seed.
pub fn recorded(seed: u8) -> anyhow::Result<(Circuit, Witness)> {
    let (action, _, values) = action(seed, VERSION).context("the seed gives no Action")?;
    let circuit = record::circuit(
        &action,
        K::Fixed(11),
        vec![PublicInput::new("action", 0, values.len() as u32)],
    )?;
    let witness = record::witness(&action, &circuit, &[values])?;
    Ok((circuit, witness))
}

/// Makes one proof of two Actions, and has the crate `orchard` verify it with its own key.
pub fn check_bundle(backend: &dyn Backend) -> anyhow::Result<()> {
    let ((circuit, first), (_, second)) = (recorded(1)?, recorded(2)?);
    let job = ProofJob::new([first, second].map(JobWitness::owned));
    let proof = Proof::new(backend.create_proof(&checked(circuit)?, job)?.bytes);
    let mut instances: Vec<_> = [1, 2]
        .into_iter()
        .filter_map(|seed| action(seed, VERSION))
        .map(|(_, instance, _)| instance)
        .collect();
    let key = VerifyingKey::build(VERSION);
    proof
        .verify(&key, &instances)
        .map_err(|error| anyhow!("orchard refuses our bundle: {error}"))?;
    instances.reverse();
    anyhow::ensure!(
        proof.verify(&key, &instances).is_err(),
        "orchard accepts our bundle for other Actions"
    );
    Ok(())
}
