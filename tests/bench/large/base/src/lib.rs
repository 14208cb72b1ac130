//! Plugin `large-base`: large circuits as people build them with halo2-base and halo2-ecc.

mod circuits;

use aureole_axiom::{Axiom, allow_predictable_randomness, from_axiom};
use aureole_sdk::{K, Plugin, Problem, PublicInput, bn254, serde_json::Value};
use halo2_base::{
    gates::circuit::{BaseCircuitParams, CircuitBuilderStage, builder::BaseCircuitBuilder},
    halo2_proofs::halo2curves::bn256::Fr,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What is proved.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Work {
    /// Multiplications and range checks that fill so many gate columns.
    Chain(usize),
    /// So many ECDSA signatures on secp256k1.
    Ecdsa(u64),
    /// A pairing on BN254.
    Pairing,
    /// A multiexponentiation of so many points of BN254.
    Msm(usize),
}

/// Chooses the circuit.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Params {
    /// What is proved.
    pub work: Work,
    /// The circuit has 2^k rows.
    #[schemars(range(min = 8, max = 24))]
    pub k: u32,
    /// halo2-base's columns and break points from key generation. They make witnesses faster.
    #[schemars(with = "Option<Value>")]
    pub pinning: Option<(BaseCircuitParams, Vec<Vec<usize>>)>,
}

/// What one proof is made from.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Input {
    /// All private values follow from it.
    #[schemars(range(min = 2))]
    pub secret: u32,
}

impl Params {
    /// The circuit with the witness of a secret, or else for key generation.
    pub fn circuit(&self, secret: Option<u32>) -> BaseCircuitBuilder<Fr> {
        allow_predictable_randomness();
        let builder = match (secret, self.pinning.clone()) {
            (None, _) => BaseCircuitBuilder::from_stage(CircuitBuilderStage::Keygen),
            (_, None) => BaseCircuitBuilder::from_stage(CircuitBuilderStage::Mock),
            (_, Some((columns, break_points))) => BaseCircuitBuilder::prover(columns, break_points),
        };
        let (k, secret) = (self.k as usize, secret.unwrap_or(7).into());
        let mut builder = builder
            .use_k(k)
            .use_lookup_bits(k - 1)
            .use_instance_columns(1);
        let range = builder.range_chip();
        let result = match self.work {
            Work::Chain(columns) => {
                circuits::chain(builder.main(0), &range, secret, columns * ((1 << k) - 64))
            }
            Work::Ecdsa(count) => circuits::ecdsa(builder.main(0), &range, secret, count),
            Work::Pairing => circuits::pairing(builder.main(0), &range, secret),
            Work::Msm(count) => circuits::msm(builder.pool(0), &range, secret, count),
        };
        builder.assigned_instances[0] = vec![result];
        if !builder.witness_gen_only() {
            builder.calculate_params(Some(20));
        }
        builder
    }
}

impl Plugin<bn254::Fr> for Work {
    const NAME: &'static str = "large-base";
    const VERSION: &'static str = env!("CARGO_PKG_VERSION");
    const SUMMARY: &'static str = env!("CARGO_PKG_DESCRIPTION");
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[("result", "the result")];
    const COMBINE_SELECTORS: bool = false;

    type Params = Params;
    type Input = Input;
    type Circuit = Axiom<BaseCircuitBuilder<Fr>>;

    fn k(params: &Params) -> K {
        K::Fixed(params.k)
    }

    fn public_inputs(_: &Params) -> Vec<PublicInput> {
        vec![PublicInput::new("result", 0, 1)]
    }

    fn shape(params: &Params) -> Self::Circuit {
        Axiom::new(params.circuit(None))
    }

    fn assign(params: &Params, input: Input) -> Result<(Self::Circuit, Vec<bn254::Fr>), Problem> {
        let circuit = params.circuit(Some(input.secret));
        let result = from_axiom(*circuit.assigned_instances[0][0].value());
        Ok((Axiom::new(circuit), vec![result]))
    }
}

aureole_sdk::export!(Over<Work, bn254::Fr>);
