//! One proof for many inputs.

use aureole_api::rest::{Circuit, Task};
use aureole_ledger::CircuitId;
use serde::{Deserialize, Serialize};

use crate::{Input, Roles, SubmitTask, Verb, caller::USERS};

/// As [`SubmitTask`], whose `input` is a list here: one proof covers all its inputs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SubmitTogether(pub SubmitTask);

/// Registers the circuit whose proofs cover several inputs of another. Answers as
/// [`PutCircuit`](crate::PutCircuit) does.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PutTogetherCircuit {
    /// The circuit, for any number of inputs.
    pub circuit: CircuitId,
    /// The number of inputs of each proof.
    pub inputs: u32,
}

impl Verb for SubmitTogether {
    type Answer = Task;
    const NAME: &'static str = "submit_together";
    const ROLES: Roles = USERS;

    fn input(&self) -> Option<&Input> {
        self.0.input()
    }
}

impl Verb for PutTogetherCircuit {
    /// The circuit, and whether it is new.
    type Answer = (Circuit, bool);
    const NAME: &'static str = "put_together_circuit";
    const ROLES: Roles = USERS;
}
