//! Moves a ceremony's name from a circuit's parameters into the recorded circuit, past the plugin.

use aureole_api::ceremony::{MEMBER, default_over, for_plugin, is_name};
use aureole_ir::{Backend, Circuit};
use aureole_ledger::codes;
use serde_json::Value;

use crate::problem::{Problem, clean_problem_at};

/// Removes the name from parameters. Parameters without one keep their bytes.
pub(super) fn take(params: &mut Vec<u8>) -> Option<Value> {
    let all: Value = serde_json::from_slice(params).ok()?;
    let name = all.get(MEMBER)?.clone();
    *params = for_plugin(&all).to_string().into_bytes();
    Some(name)
}

/// Writes the name into the circuit. The default ceremony is left out, so that naming it changes no key.
pub(super) fn put(circuit: &mut Circuit, name: Option<Value>) -> Result<(), Problem> {
    let is_free = !matches!(circuit.backend, Backend::Midnight(_));
    let default = default_over(circuit.field.name()).filter(|_| is_free);
    let detail = match (name, default) {
        (None, _) => return Ok(()),
        (Some(Value::String(name)), Some(default)) if is_name(&name) => {
            circuit.ceremony = (name != default).then_some(name);
            return Ok(());
        }
        (_, Some(_)) => "must be a name of `aureole params ceremonies`, or a fingerprint",
        (_, None) => "is only for circuits over BN254, and for circom's: leave it out",
    };
    Err(clean_problem_at(
        codes::circuit::PARAMS_INVALID,
        detail,
        Some(&format!("/{MEMBER}")),
    ))
}
