//! Chooses a circuit's ceremony where the user has only one that can serve it.
//!
//! The choice is made only where the command would fail with `ceremony.missing`, so it changes no key that exists. It
//! enters the circuit's parameters as `$ceremony`, so every proof names it.

use std::collections::BTreeSet;
use std::time::Duration;

use aureole_client::{
    Client, Problem, ceremony, codes,
    rest::{Plugin, PluginState},
};
use serde_json::Value;

use crate::print;

/// Returns other parameters for a circuit on this machine, if only another ceremony than the default one serves it.
#[cfg(feature = "evm")]
pub(crate) fn here(circuit: &aureole_ir::CheckedCircuit, params: &Value) -> Option<Value> {
    let k = circuit.shape().k;
    let curve = aureole_kzg::Curve::of(circuit.circuit())
        .ok()
        .filter(|_| k > aureole_kzg::K_BUILT_IN)?;
    let folder = crate::cache::usable(crate::cache::imported_dir())?;
    let files = aureole_kzg::ParamsDir::open(folder).ok()?.list().ok()?;
    let large_enough = files
        .iter()
        .filter(|file| file.curve == curve && file.k >= k);
    let names = BTreeSet::from_iter(large_enough.map(|file| file.ceremony.to_string()));
    match names.contains(ceremony::default_over(circuit.circuit().field.name())?) {
        true => None,
        false => choose(&names, params.clone()),
    }
}

/// Returns a plugin's default parameters with the node's only ceremony, if the node is sure to refuse them without it.
/// That refusal takes seconds, and leaves a failed task.
pub(crate) async fn before_request(client: &Client, plugin: &str) -> Option<Value> {
    let names = names_on_node(client).await?;
    let defaults = [aureole_ledger::CeremonyParams::DEFAULT, ceremony::MIDNIGHT];
    if names.iter().all(|name| defaults.contains(&name.as_str())) {
        return None;
    }
    let plugin = client.plugin(plugin, Duration::ZERO).await.ok()?;
    let (default, names) = serving(&plugin, names)?;
    if names.contains(default) {
        return None;
    }
    // A node leaves the default circuit out only if the parameters in its program are too small for it.
    let is_deferred = plugin.state == PluginState::Ready && plugin.default_circuit.is_none();
    choose(&names, plugin.default_params.filter(|_| is_deferred)?)
}

/// Returns other parameters for a plugin that the node has refused for want of the default ceremony.
pub(crate) async fn after_refusal(
    client: &Client,
    problem: Option<&Problem>,
    plugin: &str,
    params: Option<&Value>,
) -> Option<Value> {
    problem.filter(|problem| problem.is(codes::circuit::CEREMONY_MISSING))?;
    let plugin = client.plugin(plugin, Duration::ZERO).await.ok()?;
    let (default, mut names) = serving(&plugin, names_on_node(client).await?)?;
    names.remove(default);
    choose(&names, params.cloned().or(plugin.default_params)?)
}

/// The node's ceremonies. If the call fails, the command goes on and reports its own error.
async fn names_on_node(client: &Client) -> Option<BTreeSet<String>> {
    let files = client.ceremonies().await.ok()?.ceremonies;
    Some(files.into_iter().map(|file| file.name).collect())
}

/// The default ceremony of a plugin's circuits, and those of the names that can serve them.
fn serving(
    plugin: &Plugin,
    mut names: BTreeSet<String>,
) -> Option<(&'static str, BTreeSet<String>)> {
    let field = plugin
        .field
        .as_deref()
        .filter(|_| plugin.backend.as_deref() != Some(ceremony::MIDNIGHT))?;
    names.retain(|name| ceremony::can_be_over(name, field));
    Some((ceremony::default_over(field)?, names))
}

fn choose(names: &BTreeSet<String>, mut params: Value) -> Option<Value> {
    let members = params.as_object_mut()?;
    if members.contains_key(ceremony::MEMBER) {
        return None;
    }
    let [name] = Vec::from_iter(names)[..] else {
        return None;
    };
    members.insert(ceremony::MEMBER.to_owned(), name.as_str().into());
    print::remark(print::foreign(format!(
        "note: using the ceremony {name}, because no other is imported for this circuit. To keep this key after \
         further imports, give --params a file with {params}"
    )));
    Some(params)
}
