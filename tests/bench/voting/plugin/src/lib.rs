//! Plugin `delegation`: the circuit of the unchanged crate, with the one note that the bench proves.

#[path = "../../../../library/voting/note.rs"]
mod note;

use aureole_sdk::{Fp, K, Plugin, Problem, PublicInput};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use voting_circuits::delegation::{self, Circuit, Instance};
use voting_crypto_deps::{halo2_proofs, orchard};

/// The parameters and the input.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Empty {}

/// The plugin.
pub struct Delegation;

impl Plugin for Delegation {
    const NAME: &'static str = "delegation";
    const VERSION: &'static str = env!("CARGO_PKG_VERSION");
    const SUMMARY: &'static str = env!("CARGO_PKG_DESCRIPTION");
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] =
        &[("instance", "the crate's `Instance`")];

    type Params = Empty;
    type Input = Empty;
    type Circuit = Circuit;

    fn k(_: &Empty) -> K {
        K::Fixed(delegation::K)
    }

    fn public_inputs(_: &Empty) -> Vec<PublicInput> {
        let rows = Instance::NUM_PUBLIC_INPUTS as u32;
        vec![PublicInput::new("instance", 0, rows)]
    }

    fn shape(_: &Empty) -> Circuit {
        Circuit::default()
    }

    fn assign(_: &Empty, _: Empty) -> Result<(Circuit, Vec<Fp>), Problem> {
        let bundle = note::delegation();
        Ok((bundle.circuit, bundle.instance.to_halo2_instance()))
    }
}

aureole_sdk::export!(Delegation);
