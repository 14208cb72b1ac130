//! The circuit of an Orchard Action, from the crate `orchard`.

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

const VERSION: OrchardCircuitVersion = OrchardCircuitVersion::FixedPostNu6_2;

/// An Action that spends one note into another: its circuit, and its public inputs in both forms.
fn action(seed: u8) -> Option<(circuit::Circuit, Instance, Vec<Fp>)> {
    let key = FullViewingKey::from(&SpendingKey::from_bytes([seed; 32]).into_option()?);
    let note = |value, rho: [u8; 32]| {
        let rho = Rho::from_bytes(&rho).into_option()?;
        let seed = RandomSeed::from_bytes([seed; 32], &rho).into_option()?;
        let recipient = key.address_at(0_u32, Scope::External);
        Note::from_parts(
            recipient,
            NoteValue::from_raw(value),
            rho,
            seed,
            NoteVersion::V2,
        )
        .into_option()
    };
    let spent = note(1000, [seed; 32])?;
    let nullifier = spent.nullifier(&key);
    let output = note(900, nullifier.to_bytes())?;
    let [spent_commitment, commitment] =
        [spent, output].map(|note| ExtractedNoteCommitment::from(note.commitment()));
    let path = MerklePath::from_parts(0x5a5a_5a5a, [MerkleHashOrchard::from_cmx(&commitment); 32]);
    let anchor = path.root(spent_commitment);
    let (alpha, trapdoor) = (
        pallas::Scalar::from_repr([seed; 32]),
        ValueCommitTrapdoor::from_bytes([seed; 32]),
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
            VERSION,
        )?,
        Instance::from_parts(anchor, value, nullifier, randomised, commitment, flags)?,
        values,
    ))
}

/// The circuit, and the witness that follows from a seed below 64.
pub fn recorded(seed: u8) -> anyhow::Result<(Circuit, Witness)> {
    let (action, _, values) = action(seed).context("the seed gives no Action")?;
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
        .filter_map(action)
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
