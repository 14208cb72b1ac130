//! The plugin around a circuit of the crate `__crate__`. Edit the five numbered places.

use aureole_sdk::{Element, Fp, K, Plugin, Problem, PublicInput};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

// 1. Your circuit.
use __crate__::MyCircuit;

/// Chooses the circuit: each set of parameters has its own circuit and key.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Params {}

/// The private input of one proof.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Input {
    // 2. The values that change from proof to proof. Put good ones into examples/proves.json.
    // A serde type of your own needs `#[schemars(with = "aureole_sdk::serde_json::Value")]`.
    secret: Element<Fp>,
    result: Element<Fp>,
}

/// The plugin; it has no values, only functions.
pub struct Port;

impl Plugin for Port {
    const NAME: &'static str = "__name__";
    const VERSION: &'static str = env!("CARGO_PKG_VERSION");
    const SUMMARY: &'static str = "Proves a circuit of __crate__.";
    // 3. The instance cells, here and in `public_inputs`.
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[("result", "the result")];

    type Params = Params;
    type Input = Input;
    type Circuit = MyCircuit;

    fn default_params() -> Option<Params> {
        Some(Params {})
    }

    // Name, column and number of rows.
    fn public_inputs(_: &Params) -> Vec<PublicInput> {
        vec![PublicInput::new("result", 0, 1)]
    }

    // 4. What you give to `keygen_vk`. The key depends on k, so return yours as `K::Fixed(k)`.
    fn k(_: &Params) -> K {
        K::Auto
    }

    fn shape(_: &Params) -> Self::Circuit {
        MyCircuit::default()
    }

    // 5. What you give to `create_proof`.
    fn assign(_: &Params, input: Input) -> Result<(Self::Circuit, Vec<Fp>), Problem> {
        let circuit = MyCircuit::new(input.secret.get());
        Ok((circuit, vec![input.result.get()]))
    }
}

aureole_sdk::export!(Port);

#[cfg(test)]
mod tests {
    use aureole_sdk::native;
    use aureole_sdk::serde_json::{Value, from_str};

    type Tested = super::Port;

    #[test]
    fn the_good_examples_satisfy_the_circuit_and_show_no_missing_constraint() {
        let examples: Vec<Value> = from_str(include_str!("../examples/proves.json")).unwrap();
        let defaults = native::describe::<Tested>().unwrap().default_params;
        for example in examples {
            let params = example.get("params").map(Value::to_string);
            let params = params.or(defaults.clone()).unwrap();
            let input = example["input"].to_string();
            native::check::<Tested>(&params).unwrap();
            native::mock::<Tested>(&params, &input).unwrap();
            aureole_audit::audit::<Tested>(&params, &input).unwrap();
        }
    }
}
