//! The plugin: JSON in, circuit out.

use std::fmt;

use aureole_sdk::{
    ELEMENT_PATTERN, Plugin, Problem, PublicInput, Reading,
    bn254::{Fr, poseidon},
    field_element,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::circuit::PreimageCircuit;

/// The plugin.
#[derive(Clone, Copy, Debug)]
pub struct Preimage;

/// There is one circuit only, so there is nothing to choose.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "Preimage parameters")]
pub struct Params {}

/// What one proof is made from.
#[derive(Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "Preimage input")]
pub struct Input {
    /// The private message: two field elements, each a string of decimal digits, or `0x` and up to
    /// 64 hex digits, below
    /// 0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001.
    #[schemars(inner(regex(pattern = ELEMENT_PATTERN)))]
    pub message: [String; 2],
}

// `Fr` is the field that Ethereum's contracts compute with. Without it this would be a plugin over `Fp`.
impl Plugin<Fr> for Preimage {
    const NAME: &'static str = "preimage-evm";
    const VERSION: &'static str = env!("CARGO_PKG_VERSION");
    const SUMMARY: &'static str =
        "Proves knowledge of a preimage of the Poseidon hash that Ethereum contracts compute.";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] =
        &[("hash", "Poseidon hash of the two-element message")];
    const CLAIM: Option<&'static str> =
        Some("The prover knows a message with the Poseidon hash {hash}.");
    const READINGS: &'static [(&'static str, Reading)] = &[("hash", Reading::Bytes)];
    const EXAMPLES: &'static [&'static str] = &[include_str!("example.json")];

    type Params = Params;
    type Input = Input;
    type Circuit = PreimageCircuit;

    fn default_params() -> Option<Params> {
        Some(Params {})
    }

    fn public_inputs(_params: &Params) -> Vec<PublicInput> {
        vec![PublicInput::new("hash", 0, 1)]
    }

    fn shape(_params: &Params) -> PreimageCircuit {
        PreimageCircuit::default()
    }

    fn assign(_params: &Params, input: Input) -> Result<(PreimageCircuit, Vec<Fr>), Problem> {
        let [first, second] = input.message;
        let message = [
            field_element("/message/0", &first)?,
            field_element("/message/1", &second)?,
        ];
        Ok((PreimageCircuit::new(message), vec![poseidon(message)]))
    }
}

aureole_sdk::export!(Over<Preimage, Fr>);

// An input is private: its debug form shows none of it.
impl fmt::Debug for Input {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Input").finish_non_exhaustive()
    }
}
