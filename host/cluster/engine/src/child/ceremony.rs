//! Moves a ceremony's name from a circuit's parameters into the recorded circuit, past the plugin.

use aureole_api::ceremony::{MEMBER, for_plugin, is_name};
use aureole_ir::{Backend, Circuit};
use aureole_ledger::CeremonyParams;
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
    let detail = match (name, circuit.backend.base()) {
        (None, _) => return Ok(()),
        (Some(Value::String(name)), Backend::Halo2Kzg { .. }) if is_name(&name) => {
            circuit.ceremony = (name != CeremonyParams::DEFAULT).then_some(name);
            return Ok(());
        }
        (_, Backend::Halo2Kzg { .. }) => {
            "must be a name of `aureole params ceremonies`, or a fingerprint"
        }
        _ => "is only for circuits over BN254: leave it out",
    };
    Err(clean_problem_at(
        "params.invalid",
        detail,
        Some(&format!("/{MEMBER}")),
    ))
}
