//! A ported circuit of halo2-base has the same key and witnesses with our edits as with the published crate.

use aureole_store::{Depot, Secret};
use aureole_worker::{ChildCommand, Sandboxes, SandboxesConfig};

use crate::author::Author;
use crate::ports::{CARGO_TEST, begin, run, team};

const CIRCUITS: &str = include_str!("../../../host/prove/patcher/tests/command/base/circuit.rs");

const BASE: &str = "halo2-base = { version = \"0.5.5\", default-features = false }\n";

const PLUGIN: &str = r#"
use acme::halo2_base::gates::circuit::{CircuitBuilderStage::*, builder::BaseCircuitBuilder};
use aureole_axiom::{Axiom, from_axiom, halo2_axiom::halo2curves::bn256};
use aureole_sdk::{K, Plugin, Problem, PublicInput, bn254::Fr};

struct Random;

impl Plugin<Fr> for Random {
    const NAME: &'static str = "random";
    const VERSION: &'static str = "1.0.0";
    const SUMMARY: &'static str = "Random gates.";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[("last", "the last cell")];
    type Params = [u64; 1];
    type Input = [bool; 1];
    type Circuit = Axiom<BaseCircuitBuilder<bn256::Fr>>;

    fn k(_: &[u64; 1]) -> K { K::Fixed(acme::K) }
    fn public_inputs(_: &[u64; 1]) -> Vec<PublicInput> { vec![PublicInput::new("last", 0, 1)] }
    fn shape(&[seed]: &[u64; 1]) -> Self::Circuit { Axiom::new(acme::circuit(Keygen, seed)) }

    fn assign(&[seed]: &[u64; 1], [lays_out]: [bool; 1]) -> Result<(Self::Circuit, Vec<Fr>), Problem> {
        let circuit = acme::circuit(Mock, seed);
        // The public value shows what `assign` could see of the constraints.
        let mut seen = Fr::from(circuit.statistics().gate.total_fixed as u64);
        if lays_out {
            seen = acme::layout(&circuit).bytes().fold(seen, |sum, it| sum + sum + Fr::from(u64::from(it)));
        }
        let last = from_axiom(*circuit.assigned_instances[0][0].value());
        Ok((Axiom::new(circuit), vec![last + seen]))
    }
}

aureole_sdk::export!(Over<Random, Fr>);

#[test]
fn the_circuit_is_recorded_natively() {
    aureole_sdk::native::check::<aureole_sdk::Over<Random, Fr>>("[1]").unwrap();
}
"#;

/// Builds the port. Returns whether it has the edits, and the bytes of some circuits and witnesses.
async fn answers(author: &Author) -> anyhow::Result<(bool, Vec<Vec<u8>>)> {
    let built = author.run(&["plugin", "build", "port", "-o", "port.wasm"])?;
    assert_eq!(built.code, Some(0), "{}", built.stderr);
    let component = std::fs::read(author.path().join("port.wasm"))?;
    let is_edited = component.windows(18).any(|it| it == b"/edited/halo2-base");
    assert_eq!(built.stderr.contains("gets Aureole's edits"), is_edited);

    let folder = tempfile::tempdir()?;
    let depot = Depot::open(&folder.path().join("depot"))?;
    let component = depot.put(component).await?;
    let command = ChildCommand {
        program: aureole_tests::binary()?,
        args: vec!["child".to_owned()],
    };
    let sandboxes = Sandboxes::new(
        SandboxesConfig::new(command, folder.path().join("code")),
        depot.into(),
    )?;
    let mut answers = Vec::new();
    for seed in ["[3]", "[13]", "[100]", "[101]", "[600]", "[2000]"].map(str::as_bytes) {
        answers.push(sandboxes.circuit(&component, seed).await?.value);
        for input in ["[false]", "[true]"] {
            let input = Secret::new(input.as_bytes().to_vec());
            let witness = sandboxes.witness(&component, seed, &input).await?;
            answers.push(witness.value.expose().to_vec());
        }
    }
    Ok((is_edited, answers))
}

#[tokio::test]
async fn the_edits_and_the_sdks_allocator_change_no_circuit_and_no_witness() -> anyhow::Result<()> {
    let author = team(BASE)?;
    author.write(
        "team/acme/src/lib.rs",
        &format!("{CIRCUITS}pub use halo2_base;"),
    )?;
    begin(&author)?;
    author.write("port/src/lib.rs", PLUGIN)?;
    let (is_edited, ours) = answers(&author).await?;
    assert!(is_edited);
    let tested = run(&author, "port", CARGO_TEST)?;
    assert!(tested.contains(" 1 passed"), "{tested}");

    author.edit(
        "port/Cargo.toml",
        "system =",
        "edit-halo2-base = false\nsystem =",
    )?;
    author.append(
        "port/src/lib.rs",
        "#[global_allocator]\nstatic OWN: std::alloc::System = std::alloc::System;",
    )?;
    let (is_edited, published) = answers(&author).await?;
    assert!(!is_edited);
    assert_eq!(ours.iter().zip(&published).position(|(a, b)| a != b), None);
    Ok(())
}
