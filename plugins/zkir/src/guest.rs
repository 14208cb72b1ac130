//! The plugin's exports, in version 0.4.0 of the contract.

use aureole::{circuit0_1_0::types, circuit0_2_0::types as types_v2};
use exports::aureole::{circuit0_2_0::plugin, circuit0_4_0::encoded};

use crate::{
    Problem,
    request::{KEY, ZKIR},
};

wit_bindgen::generate!({
    path: ["../../wit", "../../wit/0.2.0", "../../wit/0.4.0"],
    world: "aureole:circuit/encoded-circuit@0.4.0",
    generate_all,
});

struct Zkir;

export!(Zkir);

impl encoded::Guest for Zkir {
    fn circuit(params: String) -> Result<Vec<u8>, types::Error> {
        Ok(crate::circuit(&params)?.encode())
    }
}

impl plugin::Guest for Zkir {
    fn describe() -> types_v2::Description {
        types_v2::Description {
            name: "zkir".into(),
            version: env!("CARGO_PKG_VERSION").into(),
            summary: "A preimage satisfies a program in Midnight's ZKIR 2.".into(),
            backend: "midnight".into(),
            field: aureole_ir::Field::Bls12381Scalar.name().into(),
            params_schema: include_str!("params.schema.json").into(),
            input_schema: include_str!("input.schema.json").into(),
            default_params: None,
            public_inputs: vec![types::PublicInputDescription {
                name: "statement".into(),
                summary: "The binding input, any communications commitment, and the declared public inputs.".into(),
            }],
        }
    }

    fn circuit(_: String) -> Result<types_v2::Circuit, types::Error> {
        Err(types::Error::Internal(
            "this plugin needs version 0.4.0 of the contract: upgrade the node".into(),
        ))
    }

    /// The interpreter names the instruction that fails, so no region is needed to explain a failure.
    fn annotate(_: String) -> Result<types::Annotations, types::Error> {
        Ok(types::Annotations {
            regions: Vec::new(),
        })
    }

    fn witness(
        params: String,
        input: String,
        _: Vec<Vec<types::FieldElement>>,
    ) -> Result<types::Witness, types::Error> {
        let witness = crate::witness(&params, &input)?;
        Ok(types::Witness {
            denominators: aureole_ir::flat::denominators_bytes(&witness.denominators),
            advice_rows: witness.advice_rows,
            advice_values: witness.advice_values,
            public_inputs: witness.public_inputs,
        })
    }
}

impl From<Problem> for types::Error {
    fn from(Problem { member, message }: Problem) -> Self {
        let problem = types::Problem {
            path: format!("/{member}"),
            message,
        };
        match member {
            ZKIR | KEY => Self::Params(problem),
            _ => Self::Input(problem),
        }
    }
}
