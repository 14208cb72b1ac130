//! The interface `pieces` of version 0.3.0, which a plugin of version 0.2.0 may export as well.
//!
//! Its types are written by hand, because a witness's values [read themselves](super::handover). wasmtime compares
//! them with the component's.
#![allow(
    unreachable_pub,
    reason = "the derived implementations have types of their own"
)]

use wasmtime::{
    Error, Result, Store,
    component::{ComponentType, Func, Instance, Lift, TypedFunc},
};

use super::{
    Host,
    bindings::{Fill, PIECES_V0_3, PluginError, PublicInput, v0_2},
    handover::{Challenges, Copied, Pieces, WitnessResult},
    prefault::Locator,
};

/// The contract's `recorded-circuit`.
#[derive(ComponentType, Lift)]
#[component(record)]
pub(crate) struct Circuit {
    pub(crate) k: u32,
    #[component(name = "constraint-system")]
    pub(crate) constraint_system: v0_2::ConstraintSystem,
    #[component(name = "public-inputs")]
    pub(crate) public_inputs: Vec<PublicInput>,
    pub(crate) accumulator: Option<Vec<(u32, u32)>>,
    #[component(name = "fixed-fills")]
    pub(crate) fixed_fills: Vec<Fill>,
    #[component(name = "fixed-cells")]
    pub(crate) fixed_cells: Vec<Copied>,
    #[component(name = "selector-rows")]
    pub(crate) selector_rows: Vec<Copied>,
    pub(crate) copies: Vec<Copied>,
}

#[derive(ComponentType, Lift)]
#[component(variant)]
pub(crate) enum CircuitError {
    #[component(name = "failed")]
    Failed(PluginError),
    #[component(name = "unsupported")]
    Unsupported(String),
}

type CircuitFunc<'a> = TypedFunc<(&'a str,), (Result<Circuit, CircuitError>,)>;
type WitnessFunc<'a> = TypedFunc<(Locator<'a>, &'a str, &'a Challenges), (WitnessResult<Pieces>,)>;

/// The interface's functions in an instance.
pub(super) struct InPieces {
    pub(super) circuit: Func,
    pub(super) witness: Func,
}

impl InPieces {
    /// Finds the functions and checks their types, if the instance exports the interface.
    pub(super) fn find(store: &mut Store<Host>, instance: &Instance) -> Result<Option<Self>> {
        let Some(interface) = instance.get_export_index(&mut *store, None, PIECES_V0_3) else {
            return Ok(None);
        };
        let mut function = |name| {
            let index = instance.get_export_index(&mut *store, Some(&interface), name);
            index
                .and_then(|index| instance.get_func(&mut *store, index))
                .ok_or_else(|| Error::msg(format!("{PIECES_V0_3} has no function `{name}`")))
        };
        let found = Self {
            circuit: function("circuit")?,
            witness: function("witness")?,
        };
        let _: CircuitFunc<'_> = found.circuit.typed(&*store)?;
        let _: WitnessFunc<'_> = found.witness.typed(&*store)?;
        Ok(Some(found))
    }
}
