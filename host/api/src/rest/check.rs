//! Checks of an input against a circuit: the failed constraints by name, region, row and cell.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::PublicInputs;

/// A request to check whether an input satisfies a circuit, without a proof.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct CheckRequest {
    /// The input.
    pub input: Value,
    /// Whether the report contains the values of cells. They are calculated from the input, and are
    /// neither logged nor stored.
    #[serde(default)]
    pub reveal: bool,
}

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct CheckReport {
    /// Whether the input satisfies the circuit.
    pub satisfied: bool,
    /// Stable code of the first failure: `witness.unsatisfied`, `witness.lookup`,
    /// `witness.shape`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    /// The first sixteen failures.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failures: Vec<Failure>,
    /// The number of further failures.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub more: u64,
    /// The public inputs by name, as a task shows them. Only an input that satisfies the circuit has
    /// them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub public_inputs: Option<PublicInputs>,
}

impl CheckReport {
    /// The report on an input that satisfies the circuit.
    #[must_use]
    pub const fn of_satisfied(public_inputs: PublicInputs) -> Self {
        Self {
            satisfied: true,
            code: None,
            failures: Vec::new(),
            more: 0,
            public_inputs: Some(public_inputs),
        }
    }

    /// The report on an input that meets every constraint, but whose accumulator is invalid.
    #[must_use]
    pub fn of_accumulator(message: String) -> Self {
        let failure = Failure {
            fault: "accumulator".to_owned(),
            message,
            gate: None,
            gate_name: None,
            constraint: None,
            constraint_name: None,
            lookup: None,
            row: 0,
            rows: 1,
            region: None,
            cells: Vec::new(),
        };
        Self {
            satisfied: false,
            code: Some("witness.unsatisfied".to_owned()),
            failures: vec![failure],
            more: 0,
            public_inputs: None,
        }
    }
}

/// A constraint, lookup or copy that fails on one or more rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Failure {
    /// `constraint`, `unusable_row`, `lookup`, `copy`, `accumulator` or `malformed`.
    pub fault: String,
    /// The failure in one sentence, without values.
    pub message: String,
    /// Index of the gate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gate: Option<u32>,
    /// The author's name for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gate_name: Option<String>,
    /// Index of the constraint within its gate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub constraint: Option<u32>,
    /// The author's name for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub constraint_name: Option<String>,
    /// Index of the lookup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lookup: Option<u32>,
    /// The first row on which it fails.
    pub row: u32,
    /// The number of rows on which it fails.
    pub rows: u32,
    /// The region of that row.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<Region>,
    /// The cells that it reads.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cells: Vec<Cell>,
}

/// A row of a region.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Region {
    /// Namespaces and name, joined by `/`.
    pub name: String,
    /// The offset from the region's first row.
    pub offset: u32,
}

/// A cell of a failure. Its `Debug` form hides the value.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Cell {
    /// The cell as in formulas: `a0`, `f1[+1]`.
    pub name: String,
    /// `advice`, `fixed` or `instance`.
    pub kind: String,
    /// Index among the columns of the kind.
    pub column: u32,
    /// Row.
    pub row: u32,
    /// The public input in this cell.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub public_input: Option<String>,
    /// Its value, if requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
}

const fn is_zero(number: &u64) -> bool {
    *number == 0
}

impl fmt::Debug for CheckRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CheckRequest")
            .field("reveal", &self.reveal)
            .finish_non_exhaustive()
    }
}

impl fmt::Debug for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cell")
            .field("name", &self.name)
            .field("row", &self.row)
            .finish_non_exhaustive()
    }
}
