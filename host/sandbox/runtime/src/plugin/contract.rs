//! The versions of the contract that a plugin may be written for, behind one set of calls.

use wasmtime::{
    Result, Store,
    component::{ComponentNamedList, Instance, InstancePre, Lift, Lower, TypedFunc},
};

use super::{
    Host,
    bindings::{self as wit, CircuitPlugin, CircuitPluginIndices, PluginError, v0_2},
    limited::call,
    pieces::{CircuitError, InPieces},
};
use crate::answer::{self, Recorded};

/// Where a component has the functions of its version.
pub(super) enum Exports {
    V0_1(CircuitPluginIndices),
    V0_2(v0_2::CircuitComponentIndices),
}

/// The functions of an instance.
pub(super) enum Functions {
    V0_1(CircuitPlugin),
    V0_2(v0_2::CircuitComponent, Option<InPieces>),
}

/// Calls a function of an optional interface. `None` if the plugin has no function of this name and type.
pub(super) fn optional<A: ComponentNamedList + Lower, R: Lift>(
    instance: &Instance,
    store: &mut Store<Host>,
    (interface, name): (&str, &str),
    arguments: A,
) -> Result<Option<R>> {
    let function: Option<TypedFunc<A, (R,)>> = instance
        .get_export_index(&mut *store, None, interface)
        .and_then(|interface| instance.get_export_index(&mut *store, Some(&interface), name))
        .and_then(|index| instance.get_typed_func(&mut *store, index).ok());
    let answer = function.map(|function| call(function.func(), store, arguments));
    answer.transpose()
}

// === impl Exports ===

impl Exports {
    /// Finds the functions by name.
    pub(super) fn new(component: &InstancePre<Host>) -> Result<Self> {
        let exported = component.component();
        if exported.get_export_index(None, wit::PLUGIN_V0_2).is_some() {
            return v0_2::CircuitComponentIndices::new(component).map(Self::V0_2);
        }
        CircuitPluginIndices::new(component).map(Self::V0_1)
    }

    /// Compares the types of all functions with the contract's; no plugin code runs.
    pub(super) fn load(&self, store: &mut Store<Host>, instance: &Instance) -> Result<Functions> {
        match self {
            Self::V0_1(exports) => exports.load(store, instance).map(Functions::V0_1),
            Self::V0_2(exports) => Ok(Functions::V0_2(
                exports.load(&mut *store, instance)?,
                InPieces::find(store, instance)?,
            )),
        }
    }
}

// === impl Functions ===

impl Functions {
    /// What the plugin says of itself, in the words of version 0.2.0.
    pub(super) fn describe(&self, store: &mut Store<Host>) -> Result<v0_2::Description> {
        match self {
            Self::V0_1(plugin) => {
                let function = plugin.aureole_circuit_plugin().func_describe();
                call(function.func(), store, ()).map(answer::described)
            }
            Self::V0_2(plugin, _) => {
                let function = plugin.aureole_circuit0_2_0_plugin().func_describe();
                call(function.func(), store, ())
            }
        }
    }

    pub(super) fn circuit(
        &self,
        store: &mut Store<Host>,
        params: &str,
    ) -> Result<Result<Recorded, CircuitError>> {
        Ok(match self {
            Self::V0_1(plugin) => {
                let function = plugin.aureole_circuit_plugin().func_circuit();
                let said: Result<_, _> = call(function.func(), store, (params,))?;
                said.map(Recorded::V0_1).map_err(CircuitError::Failed)
            }
            Self::V0_2(plugin, None) => {
                let function = plugin.aureole_circuit0_2_0_plugin().func_circuit();
                let said: Result<_, _> = call(function.func(), store, (params,))?;
                said.map(Recorded::V0_2).map_err(CircuitError::Failed)
            }
            Self::V0_2(_, Some(pieces)) => {
                let said: Result<_, _> = call(&pieces.circuit, store, (params,))?;
                said.map(Recorded::V0_3)
            }
        })
    }

    pub(super) fn annotate(
        &self,
        store: &mut Store<Host>,
        params: &str,
    ) -> Result<Result<wit::Annotations, PluginError>> {
        let function = match self {
            Self::V0_1(plugin) => plugin.aureole_circuit_plugin().func_annotate(),
            Self::V0_2(plugin, _) => plugin.aureole_circuit0_2_0_plugin().func_annotate(),
        };
        call(function.func(), store, (params,))
    }
}
