//! A plugin's claim, readings and examples are in its schemas, and mistakes in them are named.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use aureole_sdk::halo2_proofs::circuit::{Layouter, SimpleFloorPlanner};
use aureole_sdk::halo2_proofs::plonk::{Circuit, ConstraintSystem, Error};
use aureole_sdk::{Fp, Plugin, Problem, PublicInput, Reading, native};
use serde_json::{Value, json};

const SILENT: usize = 0;
const GOOD: usize = 1;
const WRONG_CLAIM: usize = 2;
const WRONG_READING: usize = 3;
const MALFORMED_EXAMPLE: usize = 4;

/// A plugin that refuses every input.
struct Lease<const CASE: usize>;

impl<const CASE: usize> Circuit<Fp> for Lease<CASE> {
    type Config = ();
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self
    }

    fn configure(_: &mut ConstraintSystem<Fp>) {}

    fn synthesize(&self, (): (), _: impl Layouter<Fp>) -> Result<(), Error> {
        Ok(())
    }
}

impl<const CASE: usize> Plugin for Lease<CASE> {
    const NAME: &'static str = "lease";
    const VERSION: &'static str = "1.0.0";
    const SUMMARY: &'static str = "A lease.";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[("who", ""), ("at", "")];
    const CLAIM: Option<&'static str> = match CASE {
        GOOD => Some("{who} paid at {at}."),
        WRONG_CLAIM => Some("{who} paid {rent}."),
        _ => None,
    };
    const READINGS: &'static [(&'static str, Reading)] = match CASE {
        GOOD => &[("who", Reading::Address), ("at", Reading::Time)],
        WRONG_READING => &[("rent", Reading::Number)],
        _ => &[],
    };
    const EXAMPLES: &'static [&'static str] = match CASE {
        GOOD => &["7"],
        MALFORMED_EXAMPLE => &["7", "{"],
        _ => &[],
    };

    type Params = u8;
    type Input = u8;
    type Circuit = Self;

    fn default_params() -> Option<u8> {
        Some(1)
    }

    fn public_inputs(_: &u8) -> Vec<PublicInput> {
        Vec::new()
    }

    fn shape(_: &u8) -> Self {
        Self
    }

    fn assign(_: &u8, _: u8) -> Result<(Self, Vec<Fp>), Problem> {
        Err(Problem::new("", "is refused"))
    }
}

fn schemas<const CASE: usize>() -> [Value; 2] {
    let description = native::describe::<Lease<CASE>>().unwrap();
    [description.params_schema, description.input_schema]
        .map(|schema| serde_json::from_str(&schema).unwrap())
}

fn mistake<const CASE: usize>() -> String {
    native::describe::<Lease<CASE>>().unwrap_err().to_string()
}

#[test]
fn claim_and_readings_are_in_the_parameters_schema_and_examples_in_the_inputs() {
    let [params, input] = schemas::<GOOD>();
    let readings = json!({"who": "address", "at": "time"});
    let meaning = json!({"claim": "{who} paid at {at}.", "public_inputs": readings});
    assert_eq!(params["x-aureole"], meaning);
    assert_eq!(input["examples"], json!([7]));
}

#[test]
fn a_plugin_without_them_has_plain_schemas() {
    let [params, input] = schemas::<SILENT>();
    assert_eq!(params.get("x-aureole"), None);
    assert_eq!(input.get("examples"), None);
}

#[test]
fn an_unknown_public_input_and_a_malformed_example_are_named() {
    assert!(mistake::<WRONG_CLAIM>().contains("`rent`"));
    assert!(mistake::<WRONG_READING>().contains("`rent`"));
    assert!(mistake::<MALFORMED_EXAMPLE>().contains("`EXAMPLES[1]`"));
}

#[test]
fn an_example_that_the_plugin_refuses_is_named() {
    let lines = native::mock_examples::<Lease<GOOD>>().unwrap_err();
    assert_eq!(lines, ["`EXAMPLES[0]`: input: is refused"]);
}
