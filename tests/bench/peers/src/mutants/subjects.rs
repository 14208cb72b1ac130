//! The circuits that lose a constraint, each with its regions, an honest witness and the numbers of its input.

#[path = "../../../../library/voting/note.rs"]
mod note;

use anyhow::Context as _;
use aureole_audit::numbers_in;
use aureole_axiom::Axiom;
use aureole_base::Work;
use aureole_ir::{Annotations, Circuit, PublicInput, Witness};
use aureole_merkle::Merkle;
use aureole_peer_sha256 as sha256;
use aureole_sdk::{AnyPlugin, Fp, K, Over, Plugin as _, bn254::Fr, native, record};
use halo2_base::gates::circuit::CircuitBuilderStage;
use orchard::circuit::OrchardCircuitVersion;
use serde_json::{Value, json};

use super::drop::Subject;
use crate::cases;

fn subject(
    (circuit, witness): (Circuit, Witness),
    regions: Annotations,
    input: &Value,
) -> anyhow::Result<Subject> {
    Ok(Subject {
        circuit: cases::checked(circuit)?,
        regions,
        witness,
        input: numbers_in(input),
    })
}

fn plugin<P: AnyPlugin>(params: &str, input: &str) -> anyhow::Result<Subject> {
    let recorded = (
        native::circuit::<P>(params)?,
        native::witness::<P>(params, input)?,
    );
    subject(recorded, native::annotate::<P>(params)?, &input.parse()?)
}

/// A circuit that is no plugin, so the search knows nothing of its input.
fn plain(
    circuit: &impl halo2_proofs::plonk::Circuit<Fp>,
    k: u32,
    public: Vec<Fp>,
) -> anyhow::Result<Subject> {
    let recorded = record::circuit(
        circuit,
        K::Fixed(k),
        vec![PublicInput::new("instance", 0, public.len() as u32)],
    )?;
    let witness = record::witness(circuit, &recorded, &[public])?;
    subject(
        (recorded, witness),
        record::annotations(circuit)?,
        &Value::Null,
    )
}

pub fn bundled() -> anyhow::Result<[Subject; 8]> {
    fn example<P: AnyPlugin>() -> anyhow::Result<Subject> {
        plugin::<P>("{}", P::Plugin::EXAMPLES[0])
    }
    Ok([
        example::<Merkle>()?,
        example::<aureole_range::Range>()?,
        example::<aureole_preimage::Preimage>()?,
        example::<aureole_liabilities::Liabilities>()?,
        example::<aureole_member::Member>()?,
        example::<Over<aureole_member::Member, Fr>>()?,
        example::<Over<aureole_lean_imt::LeanImt, Fr>>()?,
        example::<Over<aureole_preimage_evm::Preimage, Fr>>()?,
    ])
}

pub fn merkle() -> anyhow::Result<Subject> {
    let half = |number: u128| number.wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
    let leaves =
        Vec::from_iter((1..=256).map(|it| format!("0x{:032x}{:032x}", half(it), half(it + 999))));
    plugin::<Merkle>(
        r#"{"depth": 8}"#,
        &json!({"leaves": leaves, "leaf_index": 90}).to_string(),
    )
}

pub fn action(seed: u8, version: OrchardCircuitVersion) -> anyhow::Result<Subject> {
    let (circuit, _, public) =
        crate::action::action(seed, version).context("the seed gives no Action")?;
    plain(&circuit, 11, public)
}

pub fn base(work: Work, k: u32, hashes: usize) -> anyhow::Result<Subject> {
    let shape = Axiom::new(work.sized(CircuitBuilderStage::Keygen, cases::SECRET, k, hashes));
    subject(
        cases::base(work, k, hashes)?,
        record::annotations_over(&shape)?,
        &cases::SECRET.into(),
    )
}

pub fn delegation() -> anyhow::Result<Subject> {
    let bundle = note::delegation();
    plain(
        &bundle.circuit,
        voting_circuits::delegation::K,
        bundle.instance.to_halo2_instance(),
    )
}

pub fn sha256() -> anyhow::Result<Subject> {
    subject(
        sha256::recorded(1)?,
        sha256::regions(1)?,
        &sha256::message(1).collect(),
    )
}
