//! The interface `encoded` of version 0.4.0: a circuit of Midnight as its canonical bytes.

use aureole_ir as ir;
use wasmtime::{Store, component::Instance};

use super::{Host, bindings::PluginError, handover::Copied};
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
    let function = instance
        .get_export_index(&mut *store, None, INTERFACE)
        .and_then(|interface| instance.get_export_index(&mut *store, Some(&interface), "circuit"))
        .and_then(|index| instance.get_typed_func(&mut *store, index).ok());
    let answer = function.map(|function| function.call(store, (params,)));
    Ok(answer.transpose()?.map(|(answer,)| answer))
}

pub(super) fn circuit(answer: Answer) -> Result<ir::Circuit, Error> {
    let answer = answer.ok_or_else(|| Error::World {
        detail: format!("a plugin for `midnight` must export {INTERFACE}"),
    })?;
    answer::encoded(&answer.map_err(said)?.0)
}
