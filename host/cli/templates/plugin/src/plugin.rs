//! The plugin: JSON in, circuit out.
//!
//! Doc comments and attributes of [`Params`] and [`Input`] become the JSON Schemas that callers
//! read and that the platform checks inputs against before it runs any of this code.

use aureole_sdk::{Element, Fp, K, Plugin, Problem, PublicInput, Reading};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::circuit::ProductCircuit;

/// The plugin; it has no values, only functions.
#[derive(Clone, Copy, Debug)]
pub struct ProductPlugin;

/// Chooses the circuit: each set of parameters has its own circuit and key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Params {
    /// How many factors there are.
    #[schemars(range(min = 2, max = 1000))]
    pub factors: u32,
}

/// The private input of one proof. It leaves the sandbox only as a witness.
#[derive(Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Input {
    /// The private factors, as many as the parameters say.
    pub factors: Vec<Element<Fp>>,
}

impl Plugin for ProductPlugin {
    const NAME: &'static str = "__name__";
    // Bytes published under a version never change: raise it in Cargo.toml before you publish.
    const VERSION: &'static str = env!("CARGO_PKG_VERSION");
    const SUMMARY: &'static str = "Proves knowledge of numbers with a given product.";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] =
        &[("product", "the product of the private factors")];
    // What verifiers tell people: the statement, and how each public input reads.
    const CLAIM: Option<&'static str> = Some("The prover knows factors of {product}.");
    const READINGS: &'static [(&'static str, Reading)] = &[("product", Reading::Number)];
    // Inputs for the default parameters, which callers can try.
    const EXAMPLES: &'static [&'static str] = &[r#"{"factors": ["3", "5", "7"]}"#];

    type Params = Params;
    type Input = Input;
    type Circuit = ProductCircuit;

    // Used when a caller gives no parameters; without it every caller has to.
    fn default_params() -> Option<Params> {
        Some(Params { factors: 3 })
    }

    // 2^k rows: the smallest k that fits. `K::Fixed(k)` pins it.
    fn k(_params: &Params) -> K {
        K::Auto
    }

    fn validate(params: &Params) -> Result<(), Problem> {
        match params.factors {
            2..=1000 => Ok(()),
            _ => Err(Problem::new("/factors", "must be from 2 to 1000")),
        }
    }

    // Which instance cells have which name: one row of column 0.
    fn public_inputs(_params: &Params) -> Vec<PublicInput> {
        vec![PublicInput {
            name: "product".to_owned(),
            column: 0,
            rows: 1,
        }]
    }

    fn shape(params: &Params) -> ProductCircuit {
        ProductCircuit::shape(params.factors as usize)
    }

    fn assign(params: &Params, input: Input) -> Result<(ProductCircuit, Vec<Fp>), Problem> {
        // A check here is not a constraint: a prover that computes its witness another way skips
        // it. Everything a proof must guarantee belongs in the circuit, as this number does.
        let wanted = params.factors as usize;
        if input.factors.len() != wanted {
            let message = format!("must have {wanted} numbers");
            return Err(Problem::new("/factors", message));
        }
        let factors: Vec<Fp> = input.factors.into_iter().map(Element::get).collect();
        let product = factors.iter().product();
        Ok((ProductCircuit::new(&factors), vec![product]))
    }
}

// The component's exports; on other targets this emits nothing, and the crate is a plain library.
aureole_sdk::export!(ProductPlugin);
