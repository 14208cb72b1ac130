//! Circuits.

use std::fmt;
use std::time::Duration;

use aureole_api::rest::{CheckReport, Circuit, Contract, Drawing, PluginRef};
use aureole_api::{Problem, codes};
use aureole_ledger::CircuitId;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    Blob, Input, LONG, Roles, Verb,
    caller::{READERS, USERS},
    wire::millis,
};

/// Parameters are a few numbers and choices.
const PARAMS_BYTES_MAX: usize = 64 << 10;

/// Further bytes for the strings at their top level, such as a program that the plugin interprets. Unlike lists and
/// objects, a string does not grow when it is parsed.
const PARAMS_TEXT_BYTES_MAX: usize = 800 << 10;

/// Writes parameters as they are stored.
///
/// # Errors
/// When they are too large.
pub fn canonical_params(params: &Value) -> Result<String, Problem> {
    let canonical = params.to_string();
    let members = params.as_object().into_iter().flatten();
    let texts: usize = members.filter_map(|(_, it)| Some(it.as_str()?.len())).sum();
    let limit = PARAMS_BYTES_MAX + texts.min(PARAMS_TEXT_BYTES_MAX);
    if canonical.len() > limit {
        return Err(Problem::new(
            codes::circuit::PARAMS_TOO_LARGE,
            format!(
                "params have {} bytes, the limit is {limit}",
                canonical.len()
            ),
        )
        .at("/params"));
    }
    Ok(canonical)
}

/// Registers a plugin's circuit. Answers as soon as the registration is durable, so the circuit may
/// still be [`Preparing`](aureole_api::rest::CircuitState::Preparing).
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PutCircuit {
    /// The plugin.
    pub plugin: PluginRef,
    /// The circuit's parameters; the plugin's defaults when absent.
    pub params: Option<Value>,
}

/// Returns a circuit. Waits while the circuit is being prepared.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetCircuit {
    /// The circuit.
    pub circuit: CircuitId,
    /// The longest time to wait.
    #[serde(rename = "wait_ms", with = "millis")]
    pub wait: Duration,
}

/// Returns one part of a ready circuit's canonical bytes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DownloadCircuit {
    /// The circuit.
    pub circuit: CircuitId,
    /// The part's index.
    pub part: u32,
}

impl DownloadCircuit {
    /// The length of every part but the last, which is shorter and may be empty. It must never change, because a
    /// cluster runs two builds during an upgrade.
    pub const PART_BYTES: u64 = 4 << 20;
}

/// Draws a ready circuit's layout, and writes its constraints as formulas.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DrawCircuit {
    /// The circuit.
    pub circuit: CircuitId,
}

/// Returns the contract that verifies a ready circuit's proofs on Ethereum.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetContract {
    /// The circuit.
    pub circuit: CircuitId,
}

/// Checks an input against a ready circuit, without a task. The input and the cells' values are not
/// stored, and the `Debug` form leaves the input out.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct CheckInput {
    /// The circuit.
    pub circuit: CircuitId,
    /// The input.
    pub input: Input,
    /// Whether the report shows the values of cells.
    pub reveal: bool,
}

impl Verb for PutCircuit {
    /// The circuit, and whether it is new.
    type Answer = (Circuit, bool);
    const NAME: &'static str = "put_circuit";
    const ROLES: Roles = USERS;

    fn plugin(&self) -> Option<&PluginRef> {
        Some(&self.plugin)
    }
}

impl Verb for GetCircuit {
    type Answer = Circuit;
    const NAME: &'static str = "circuit";
    const ROLES: Roles = READERS;

    fn wait(&mut self) -> Option<&mut Duration> {
        Some(&mut self.wait)
    }
}

impl Verb for DownloadCircuit {
    type Answer = Blob;
    const NAME: &'static str = "circuit_ir";
    const ROLES: Roles = READERS;
    const TAKES: Duration = LONG;
}

impl Verb for DrawCircuit {
    type Answer = Drawing;
    const NAME: &'static str = "draw_circuit";
    const ROLES: Roles = READERS;
    const TAKES: Duration = LONG;
}

impl Verb for GetContract {
    type Answer = Contract;
    const NAME: &'static str = "contract";
    const ROLES: Roles = READERS;
    const TAKES: Duration = LONG;
}

impl Verb for CheckInput {
    type Answer = CheckReport;
    const NAME: &'static str = "check_input";
    const ROLES: Roles = USERS;
    const TAKES: Duration = LONG;
}

impl fmt::Debug for CheckInput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CheckInput")
            .field("circuit", &self.circuit)
            .field("reveal", &self.reveal)
            .finish_non_exhaustive()
    }
}
