//! The report on a circuit whose keys were made. Nodes store it as JSON and show it to users.

use aureole_ir::{CheckedCircuit, Shape};
use serde::{Deserialize, Serialize};

use crate::{ContractCost, Estimate, KeyDigest, KeyFacts};

/// What users are told about a circuit. Stored reports have these names, so fields are only added.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CircuitReport {
    /// SHA-256 of the circuit's canonical bytes, in hex.
    pub circuit_digest: String,
    /// Identity of the verifying key.
    pub key_digest: KeyDigest,
    /// The name of its field. The reports of 0.2.0 have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
    /// Rows, columns and degree.
    pub shape: Shape,
    /// The names of the gates.
    pub gates: Vec<String>,
    /// The public inputs, in the order of their values.
    pub public_inputs: Vec<ReportedInput>,
    /// Oddities that do not stop a proof.
    pub lints: Vec<ReportedLint>,
    /// Length of every proof.
    pub proof_bytes: u64,
    /// The memory that its backend predicts.
    pub estimate: Estimate,
    /// The cost of its contract, if a chain can verify its proofs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contract: Option<ContractCost>,
    /// Its ceremony's parameters, if it needs any and has no contract.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub setup: Option<CircuitSetup>,
    /// The verifying key of a large circuit in hex, if its backend can read one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verifying_key: Option<String>,
}

/// A named public input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedInput {
    /// Its name.
    pub name: String,
    /// Its instance column.
    pub column: u32,
    /// How many field elements it has.
    pub rows: u32,
}

/// An [`aureole_ir::Lint`] that can be read back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedLint {
    /// Its stable code.
    pub code: String,
    /// The gate, column or public input.
    pub item: String,
    /// What is odd about it.
    pub detail: String,
}

/// The parameters that a circuit's proofs depend on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CircuitSetup {
    /// The proof system, such as `halo2-kzg-poseidon`.
    pub backend: String,
    /// SHA-256 of the ceremony's parameters.
    pub params_digest: String,
    /// Whether the parameters are those of `--unsafe-setup`: then anybody can forge proofs.
    pub forgeable: bool,
}

// === impl CircuitReport ===

impl CircuitReport {
    /// The report on a circuit, without a contract.
    #[must_use]
    pub fn new(circuit: &CheckedCircuit, facts: &KeyFacts, estimate: Estimate) -> Self {
        Self {
            lints: Self::lints_of(circuit),
            ..Self::without_lints(circuit, facts, estimate)
        }
    }

    /// The circuit's lints. They take seconds for millions of copies.
    #[must_use]
    pub fn lints_of(circuit: &CheckedCircuit) -> Vec<ReportedLint> {
        let lints = circuit.lints().into_iter().map(|lint| ReportedLint {
            code: lint.code.to_owned(),
            item: lint.item,
            detail: lint.detail,
        });
        lints.collect()
    }

    /// As [`CircuitReport::new`], with an empty list of lints.
    #[must_use]
    pub fn without_lints(circuit: &CheckedCircuit, facts: &KeyFacts, estimate: Estimate) -> Self {
        let gates = circuit.circuit().constraint_system.gates.iter();
        let inputs = circuit
            .circuit()
            .public_inputs
            .iter()
            .map(|input| ReportedInput {
                name: input.name.clone(),
                column: input.column,
                rows: input.rows,
            });
        Self {
            circuit_digest: circuit.digest().to_string(),
            key_digest: facts.key_digest,
            field: Some(circuit.circuit().field.name().to_owned()),
            shape: circuit.shape().clone(),
            gates: gates.map(|gate| gate.name.clone()).collect(),
            public_inputs: inputs.collect(),
            lints: Vec::new(),
            proof_bytes: facts.proof_bytes,
            estimate,
            contract: None,
            setup: None,
            verifying_key: None,
        }
    }
}
