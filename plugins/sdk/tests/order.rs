//! A circuit whose layout follows the iteration order of a `HashMap`, and so differs each time.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::collections::HashMap;

use aureole_sdk::halo2_proofs::circuit::{Layouter, SimpleFloorPlanner, Value};
use aureole_sdk::halo2_proofs::plonk::{Circuit, Column, ConstraintSystem, Error, Fixed};
use aureole_sdk::native;
use aureole_sdk::schemars::JsonSchema;
use aureole_sdk::serde::{Deserialize, Serialize};
use aureole_sdk::{Fp, Plugin, Problem, PublicInput};

#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(crate = "aureole_sdk::serde", deny_unknown_fields)]
#[schemars(crate = "aureole_sdk::schemars")]
struct Params {
    parts: usize,
}

/// Numbers by name, laid out in whatever order the map has.
struct Named(HashMap<usize, Fp>);

impl Circuit<Fp> for Named {
    type Config = Column<Fixed>;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self(self.0.clone())
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Self::Config {
        meta.fixed_column()
    }

    fn synthesize(
        &self,
        column: Self::Config,
        mut layouter: impl Layouter<Fp>,
    ) -> Result<(), Error> {
        layouter.assign_region(
            || "numbers",
            |mut region| {
                for (row, number) in self.0.values().enumerate() {
                    region.assign_fixed(|| "number", column, row, || Value::known(*number))?;
                }
                Ok(())
            },
        )
    }
}

struct NamedPlugin;

impl Plugin for NamedPlugin {
    const NAME: &'static str = "named";
    const VERSION: &'static str = "0.1.0";
    const SUMMARY: &'static str = "Numbers in no order.";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[];
    type Params = Params;
    type Input = ();
    type Circuit = Named;

    fn public_inputs(_: &Params) -> Vec<PublicInput> {
        Vec::new()
    }

    fn shape(params: &Params) -> Named {
        Named(
            (0..params.parts)
                .map(|part| (part, Fp::from(part as u64)))
                .collect(),
        )
    }

    fn assign(params: &Params, (): ()) -> Result<(Named, Vec<Fp>), Problem> {
        Ok((Self::shape(params), Vec::new()))
    }
}

#[test]
fn a_layout_in_the_order_of_a_hash_map_is_refused_with_its_cause() {
    // 64 numbers stand twice in one order once in 10^89 tries.
    let error = native::circuit::<NamedPlugin>(r#"{"parts":64}"#).unwrap_err();
    assert!(matches!(error, native::Error::ChangingCircuit), "{error}");
    assert!(error.to_string().contains("HashMap"), "{error}");
    native::circuit::<NamedPlugin>(r#"{"parts":1}"#).unwrap();
}
