//! The interface `encoded` of version 0.4.0: a circuit of Midnight as its canonical bytes.

use aureole_ir as ir;
use wasmtime::{Store, component::Instance};

use super::{Host, bindings::PluginError, contract::optional, handover::Copied};
use crate::{
    answer::{self, said},
    error::Error,
};

const INTERFACE: &str = "aureole:circuit/encoded@0.4.0";

/// `None` if the plugin lacks the function.
type Answer = Option<Result<Copied, PluginError>>;

pub(super) fn call(
    instance: &Instance,
    store: &mut Store<Host>,
    params: &str,
) -> wasmtime::Result<Answer> {
    optional(instance, store, (INTERFACE, "circuit"), (params,))
}

pub(super) fn circuit(answer: Answer) -> Result<ir::Circuit, Error> {
    let answer = answer.ok_or_else(|| Error::World {
        detail: format!("a plugin for `midnight` must export {INTERFACE}"),
    })?;
    answer::encoded(&answer.map_err(said)?.0)
}
