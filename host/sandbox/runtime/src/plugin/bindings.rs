//! What wasmtime generates from the versions of the contract in `wit/`.

#[allow(
    clippy::all,
    clippy::pedantic,
    unreachable_pub,
    reason = "generated code, which differs between versions of the generator"
)]
mod generated {
    pub(super) mod v0_1 {
        wasmtime::component::bindgen!({
            path: "../../../wit",
            world: "circuit-plugin",
        });
    }

    pub(super) mod v0_2 {
        wasmtime::component::bindgen!({
            path: ["../../../wit", "../../../wit/0.2.0"],
            world: "aureole:circuit/circuit-component@0.2.0",
            // Of an earlier version a later one uses what it did not change.
            with: {
                "aureole:circuit/log@0.1.0": super::v0_1::aureole::circuit::log,
                "aureole:circuit/types@0.1.0": super::v0_1::aureole::circuit::types,
            },
        });
    }
}

pub(crate) use generated::v0_1::aureole::circuit::log::Level;
#[allow(
    unused_imports,
    reason = "only the feature `portable` names every type"
)]
pub(crate) use generated::v0_1::{
    CircuitPlugin, CircuitPluginIndices,
    aureole::circuit::types::{
        Annotations, Backend, Circuit, Column, ColumnKind, Constraint, ConstraintSystem,
        Description, Error as PluginError, Expression, Field, Fill, Gate, Layout, Lookup,
        Problem as WitProblem, PublicInput, PublicInputDescription, Query, Region, Witness,
    },
};

/// The interface of each version, as components export it.
pub(super) const PLUGIN_V0_1: &str = "aureole:circuit/plugin@0.1.0";
pub(super) const PLUGIN_V0_2: &str = "aureole:circuit/plugin@0.2.0";
pub(super) const PIECES_V0_3: &str = "aureole:circuit/pieces@0.3.0";

/// Version 0.2.0: what differs.
pub(crate) mod v0_2 {
    pub(crate) use super::generated::v0_2::{
        CircuitComponent, CircuitComponentIndices,
        aureole::circuit0_2_0::types::{
            Circuit, ConstraintSystem, Description, Expression, Lookup,
        },
    };
}

/// Version 0.3.0: what differs.
pub(crate) mod v0_3 {
    #[cfg(feature = "portable")]
    pub(crate) use crate::plugin::handover::Copied;
    pub(crate) use crate::plugin::pieces::{Circuit, CircuitError};
}
