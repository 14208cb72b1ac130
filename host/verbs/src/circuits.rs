//! Circuits.

use std::fmt;
use std::time::Duration;

use aureole_api::rest::{CheckReport, Circuit, Contract, PluginRef};
use aureole_ledger::CircuitId;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    Blob, LONG, Roles, Verb,
    caller::{READERS, USERS},
    wire::millis,
};

/// Registers a plugin's circuit. It answers as soon as that is durable: the circuit may still be
/// [`Preparing`](aureole_api::rest::CircuitState::Preparing).
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PutCircuit {
    /// Whose circuit.
    pub plugin: PluginRef,
    /// Its parameters; the plugin's defaults when absent.
    pub params: Option<Value>,
}

/// One circuit; while it is being prepared, waits for the end of that.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetCircuit {
    /// Which.
    pub circuit: CircuitId,
    /// How long to wait at most.
    #[serde(rename = "wait_ms", with = "millis")]
    pub wait: Duration,
}

/// A ready circuit's canonical bytes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DownloadCircuit {
    /// Which.
    pub circuit: CircuitId,
}

/// The contract that verifies a ready circuit's proofs on Ethereum.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetContract {
    /// Which circuit.
    pub circuit: CircuitId,
}

/// Checks an input against a ready circuit, without a task: neither the input nor what its cells hold is kept. Its
/// `Debug` form leaves the input out.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct CheckInput {
    /// The circuit.
    pub circuit: CircuitId,
    /// The input.
    pub input: Value,
    /// Whether the report shows what cells hold.
    pub reveal: bool,
}

impl Verb for PutCircuit {
    /// With whether the circuit is new.
    type Answer = (Circuit, bool);
    const NAME: &'static str = "put_circuit";
    const ROLES: Roles = USERS;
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
