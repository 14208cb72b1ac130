//! Plugin `large-aggregation`: snark-verifier-sdk's circuit that verifies two proofs of another circuit.

use aureole_axiom::{Axiom, allow_predictable_randomness, from_axiom};
use aureole_sdk::{Accumulator, K, Plugin, Problem, PublicInput, bn254, serde_json::Value};
use halo2_base::{
    gates::circuit::CircuitBuilderStage,
    halo2_proofs::{halo2curves::bn256::Fr, poly::kzg::commitment::ParamsKZG},
};
use rand_core::OsRng;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use snark_verifier_sdk::{
    CircuitExt as _, SHPLONK, Snark,
    halo2::aggregation::{AggregationCircuit, AggregationConfigParams, VerifierUniversality},
};

/// The plugin.
pub struct Aggregation;

/// Chooses the circuit.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Params {
    /// The circuit has 2^k rows.
    #[schemars(range(min = 14, max = 24))]
    pub k: u32,
    /// Any proof of the inner circuit. Its verifying key becomes part of this circuit.
    #[schemars(with = "Value")]
    pub sample: Snark,
    /// Columns and break points from key generation. They make witnesses faster.
    #[schemars(with = "Option<Value>")]
    pub pinning: Option<(AggregationConfigParams, Vec<Vec<usize>>)>,
}

/// What one proof is made from.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Input {
    /// The proofs to aggregate.
    pub proofs: [InnerProof; 2],
}

/// A proof with SHPLONK and the Poseidon transcript, as `gen_snark_shplonk` makes it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InnerProof {
    /// Its instance columns.
    #[schemars(with = "Vec<Vec<Value>>")]
    pub instances: Vec<Vec<Fr>>,
    /// Its bytes.
    pub proof: Vec<u8>,
}

impl Params {
    /// The circuit with the witness of an input, or else for key generation.
    pub fn circuit(&self, input: Option<Input>) -> AggregationCircuit {
        allow_predictable_randomness();
        let open = AggregationConfigParams {
            degree: self.k,
            lookup_bits: self.k as usize - 1,
            ..Default::default()
        };
        let (stage, (columns, break_points)) = match (&input, self.pinning.clone()) {
            (None, _) => (CircuitBuilderStage::Keygen, (open, Vec::new())),
            (_, None) => (CircuitBuilderStage::Mock, (open, Vec::new())),
            (_, Some(pinning)) => (CircuitBuilderStage::Prover, pinning),
        };
        let snarks = match input {
            Some(input) => input.proofs.map(|inner| {
                Snark::new(self.sample.protocol.clone(), inner.instances, inner.proof)
            }),
            None => [self.sample.clone(), self.sample.clone()],
        };
        // The circuit reads only the generator, which all parameters share.
        let generator = ParamsKZG::setup(0, OsRng);
        let mut circuit = AggregationCircuit::new::<SHPLONK>(
            stage,
            columns,
            &generator,
            snarks,
            VerifierUniversality::None,
        );
        circuit.expose_previous_instances(false);
        if !stage.witness_gen_only() {
            circuit.calculate_params(Some(20));
        }
        circuit.use_break_points(break_points)
    }
}

impl Plugin<bn254::Fr> for Aggregation {
    const NAME: &'static str = "large-aggregation";
    const VERSION: &'static str = env!("CARGO_PKG_VERSION");
    const SUMMARY: &'static str = env!("CARGO_PKG_DESCRIPTION");
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[
        ("accumulator", "the pairing check of both proofs"),
        ("inner", "the public inputs of both proofs"),
    ];
    const COMBINE_SELECTORS: bool = false;

    type Params = Params;
    type Input = Input;
    type Circuit = Axiom<AggregationCircuit>;

    fn k(params: &Params) -> K {
        K::Fixed(params.k)
    }

    fn public_inputs(params: &Params) -> Vec<PublicInput> {
        let each = params.sample.instances.concat().len() as u32;
        vec![
            PublicInput::new("accumulator", 0, 12),
            PublicInput::new("inner", 0, 2 * each),
        ]
    }

    fn accumulator(_: &Params) -> Option<Accumulator> {
        Some(Accumulator::at(0, 0))
    }

    fn shape(params: &Params) -> Self::Circuit {
        Axiom::new(params.circuit(None))
    }

    fn assign(params: &Params, input: Input) -> Result<(Self::Circuit, Vec<bn254::Fr>), Problem> {
        for (index, inner) in input.proofs.iter().enumerate() {
            let [rows, expected] = [&inner.instances, &params.sample.instances]
                .map(|columns| columns.iter().map(Vec::len));
            if !rows.eq(expected) || inner.proof.len() != params.sample.proof.len() {
                return Err(Problem::new(
                    format!("/proofs/{index}"),
                    "must have as many bytes and public inputs as the sample",
                ));
            }
        }
        let circuit = params.circuit(Some(input));
        let public = circuit
            .instances()
            .concat()
            .into_iter()
            .map(from_axiom)
            .collect();
        Ok((Axiom::new(circuit), public))
    }
}

aureole_sdk::export!(Over<Aggregation, bn254::Fr>);
