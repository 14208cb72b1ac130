//! Circuits on the wire: a plugin with parameters, and the result of its preparation.

use serde::{Deserialize, Serialize};
use serde_json::Value;

#[cfg(feature = "schema")]
use super::form;
use super::{PluginRef, Timestamp};
use crate::Problem;

/// A request for a plugin's circuit.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct CircuitRequest {
    /// The plugin.
    pub plugin: PluginRef,
    /// Its parameters. Default: the plugin's own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub params: Option<Value>,
}

/// The state of a circuit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum CircuitState {
    /// A worker is building the circuit and its keys.
    Preparing,
    /// The circuit can be used.
    Ready,
    /// The circuit was rejected; `problem` has the reason.
    Rejected,
}

/// A circuit. Its shape and digests are available when it is ready.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Circuit {
    /// Its id, computed from the component and the parameters.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::CIRCUIT)))]
    pub id: String,
    /// Its state.
    pub state: CircuitState,
    /// Digest of its plugin's component.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::DIGEST)))]
    pub component: String,
    /// `name@version` of the plugin.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plugin: Option<String>,
    /// The complete parameters.
    pub params: Value,
    /// The number of inputs that each proof covers, if they are proved together. Shape, public
    /// inputs and key are those of one input.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inputs: Option<u32>,
    /// When it was registered.
    pub registered_at: Timestamp,
    /// SHA-256 of the circuit's canonical bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::DIGEST)))]
    pub circuit_digest: Option<String>,
    /// Digest of its verifying key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::DIGEST)))]
    pub key_digest: Option<String>,
    /// A large circuit's verifying key in hex, if workers have stored it. `key_digest` covers it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verifying_key: Option<String>,
    /// The field of its public inputs: `pallas-base`, `bn254-scalar` or `bls12-381-scalar`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
    /// The exact size of its proofs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proof_bytes: Option<u64>,
    /// k, columns, degree, rows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shape: Option<Shape>,
    /// The names of its gates.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gates: Vec<String>,
    /// Its public inputs in the plugin's order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub public_inputs: Vec<PublicInput>,
    /// Its named regions in the order of their rows: the 64 names with the most rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub regions: Vec<NamedRegions>,
    /// Warnings about the circuit.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lints: Vec<Lint>,
    /// The estimated memory for its keys and a proof.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub estimate: Option<Value>,
    /// The cost of the Ethereum contract that verifies its proofs. Missing if no contract can.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contract: Option<ContractCost>,
    /// Its ceremony's parameters, if it needs any and has no contract.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub setup: Option<CircuitSetup>,
    /// Why it was rejected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<Problem>,
}

impl Circuit {
    /// SHA-256 of its ceremony's parameters, if it needs any.
    #[must_use]
    pub fn params_digest(&self) -> Option<&str> {
        let of_contract = self.contract.as_ref().map(|it| &*it.params_digest);
        of_contract.or(self.setup.as_ref().map(|it| &*it.params_digest))
    }

    /// Whether its keys were made with the parameters of `--unsafe-setup`.
    #[must_use]
    pub fn is_forgeable(&self) -> bool {
        self.contract.as_ref().is_some_and(|it| it.forgeable)
            || self.setup.as_ref().is_some_and(|it| it.forgeable)
    }
}

/// The parameters that a circuit's proofs depend on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct CircuitSetup {
    /// The proof system, such as `halo2-kzg-poseidon`.
    pub backend: String,
    /// SHA-256 of the ceremony's parameters.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::DIGEST)))]
    pub params_digest: String,
    /// Whether the parameters are those of `--unsafe-setup`: then anybody can forge proofs.
    pub forgeable: bool,
}

/// A contract's cost on Ethereum, and the parameters that its proofs depend on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct ContractCost {
    /// The size of its code in bytes, within 2%.
    pub code_bytes: u64,
    /// The most bytes of code that Ethereum accepts.
    pub code_bytes_max: u64,
    /// The size in bytes of the calldata with public inputs and a proof.
    pub calldata_bytes: u64,
    /// The gas of a verifying transaction, within 2%. Each zero byte of calldata saves 12.
    pub gas: u64,
    /// SHA-256 of the ceremony's parameters.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::DIGEST)))]
    pub params_digest: String,
    /// Whether the parameters are those of `--unsafe-setup`: then anybody can forge proofs.
    pub forgeable: bool,
}

/// The contract that verifies a circuit's proofs on Ethereum.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Contract {
    /// Its source in Solidity. A call with a task's `calldata` reverts unless the proof is valid.
    pub solidity: String,
    /// Its ABI.
    pub abi: Value,
    /// The version of solc to compile it with.
    pub solc_version: String,
    /// The `settings` for solc's JSON input.
    pub solc_settings: Value,
    /// Digest of the verifying key that it contains.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::DIGEST)))]
    pub key_digest: String,
    /// Its cost on Ethereum.
    pub cost: ContractCost,
}

/// A circuit for people: a picture of its layout, and its constraints as formulas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Drawing {
    /// The picture as an SVG document without scripts. Absent if it would have more than 3 MiB.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub svg: Option<String>,
    /// The first constraints of its gates.
    pub constraints: Vec<ConstraintFormula>,
    /// Its first lookups.
    pub lookups: Vec<LookupFormula>,
    /// The number of further constraints and lookups.
    pub more: u64,
}

/// A polynomial that is zero on every row on which its selectors are on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct ConstraintFormula {
    /// The author's name for its gate.
    pub gate: String,
    /// The author's name for it. It may be empty.
    pub name: String,
    /// Its selectors.
    pub selectors: Vec<String>,
    /// The polynomial without them. A very long part is written as `(...)`.
    pub polynomial: String,
}

/// A lookup: on each row, the inputs are a row of the table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct LookupFormula {
    /// The inputs' expressions.
    pub inputs: Vec<String>,
    /// The table's columns or expressions.
    pub table: Vec<String>,
}

/// All regions with the same name, except for numbers in it: the rounds of a loop are one entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct NamedRegions {
    /// Namespaces and name, joined by `/`. `#` replaces numbers.
    pub name: String,
    /// The number of regions.
    pub regions: u64,
    /// The sum of their rows. Regions may be side by side.
    pub rows: u64,
    /// The sum of their cells: rows times columns.
    pub cells: u64,
    /// The first row of the first region.
    pub first_row: u32,
    /// The row after the last region.
    pub end_row: u32,
}

/// A warning about a valid circuit: a possible mistake of its author.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Lint {
    /// A stable code, such as `lint.gate_never_on`. These are not error codes.
    pub code: String,
    /// The affected item: a gate, a column or a public input.
    pub item: String,
    /// The warning.
    pub detail: String,
}

/// A public input: consecutive cells of an instance column.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct PublicInput {
    /// Its name.
    pub name: String,
    /// The instance column.
    pub column: u32,
    /// The number of field elements, after those of earlier public inputs in the same column.
    pub rows: u32,
}

/// The numbers of a circuit. `more` contains further ones.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Shape {
    /// The circuit has 2^k rows.
    pub k: u32,
    /// Advice columns.
    pub advice_columns: u32,
    /// Fixed columns.
    pub fixed_columns: u32,
    /// Instance columns.
    pub instance_columns: u32,
    /// The highest degree of gates and lookups.
    pub degree: u32,
    /// The number of used rows.
    pub rows_used: u64,
    /// Further numbers, such as selectors, gates, lookups and copies.
    #[serde(flatten)]
    pub more: serde_json::Map<String, Value>,
}

// === impl Circuit ===

impl Circuit {
    /// Whether the preparation has ended.
    pub fn is_settled(&self) -> bool {
        self.state != CircuitState::Preparing
    }
}
