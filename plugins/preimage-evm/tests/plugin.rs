//! The plugin as the platform calls it, and what its circuit accepts.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a test that cannot set up should stop at once"
)]

use aureole_audit::{audit_examples, freedom};
use aureole_preimage_evm::Preimage;
use aureole_sdk::{
    Over,
    bn254::Fr,
    native::{self, Error},
};
use ff::PrimeField;
use serde_json::json;

type Plugin = Over<Preimage, Fr>;

/// What `poseidon2([1, 2])` of the npm package `poseidon-lite` 0.3.0 gives.
const HASH: &str = "0x115cc0f5e7d690413df64c6b9662e9cf2a3617f2743245519e19607a4417189a";

fn input() -> String {
    let element = |value: u64| format!("0x{value:064x}");
    json!({ "message": [element(1), element(2)] }).to_string()
}

#[test]
fn the_public_input_is_the_hash_that_contracts_compute() {
    let witness = native::witness::<Plugin>("{}", &input()).unwrap();
    let hash = Fr::from_repr(witness.public_inputs.try_into().unwrap()).unwrap();
    assert_eq!(format!("{hash:?}"), HASH);
    assert_eq!(native::mock::<Plugin>("{}", &input()), Ok(()));
}

#[test]
fn the_circuit_has_128_rows_and_passes_the_platforms_rules() {
    let circuit = native::check::<Plugin>("{}").unwrap();
    assert_eq!(circuit.circuit().k, 7);
    assert_eq!(circuit.lints(), []);
}

#[test]
fn the_message_is_all_that_a_prover_can_choose() {
    audit_examples::<Plugin>().unwrap();

    let circuit = native::circuit::<Plugin>("{}").unwrap();
    let witness = native::witness::<Plugin>("{}", &input()).unwrap();
    assert_eq!(freedom(&circuit, &witness).unwrap().directions, 2);
}

#[test]
fn a_value_beyond_the_field_is_refused_at_its_place() {
    let beyond = json!({ "message": [HASH, Fr::MODULUS] }).to_string();
    let Err(Error::Input(problem)) = native::witness::<Plugin>("{}", &beyond) else {
        panic!("the input was accepted");
    };
    assert_eq!(problem.path, "/message/1");
    let expected = format!("must be below the modulus {}", Fr::MODULUS);
    assert_eq!(problem.message, expected);
}

#[test]
fn the_example_satisfies_the_default_circuit() {
    assert_eq!(native::mock_examples::<Over<Preimage, Fr>>(), Ok(()));
}
