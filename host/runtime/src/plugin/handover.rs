//! Passes a witness's values to the caller directly from the plugin's memory.
//!
//! wasmtime copies a list into a `Vec`, and has the plugin free its own copy before the caller sees
//! either. For a large witness that doubles the memory, all of it in new pages. Here the values are
//! offered while the result is read and they are still in the plugin's memory. The receiver writes
//! them straight to their destination.
//!
//! wasmtime has no public API for that. A `WasmList` borrows a list, but every call has the plugin
//! free its result before it returns, and an allocator writes into freed memory. The two traits
//! below are the ones that wasmtime's derive macros implement. If they change in a new version,
//! this file fails to compile.
#![expect(unsafe_code, reason = "a type of the contract that reads itself")]
#![allow(
    unreachable_pub,
    reason = "the derived implementations have types of their own"
)]

use std::cell::Cell;

use wasmtime::{
    Error, Result, Store,
    component::{
        __internal::{CanonicalAbiInfo, InstanceType, InterfaceType, LiftContext},
        ComponentType, Instance, Lift, WasmList,
    },
};

use super::{
    Host,
    bindings::{PLUGIN_V0_1, PLUGIN_V0_2, PluginError, Witness},
    contract::Functions,
};

/// Is shown a witness's values in the plugin's memory, and says whether it took them.
pub type Taker = Box<dyn FnOnce(&[u8]) -> bool>;

thread_local! {
    /// Who is to be shown the values of the call that this thread makes: wasmtime tells a type that reads
    /// itself nothing of its caller.
    static TAKER: Cell<Option<Taker>> = const { Cell::new(None) };
}

/// A list of challenges for each phase before the one that is asked for.
type Challenges = [Vec<(u64, u64, u64, u64)>];

/// What `witness` answers.
type Answered = Result<Answer, PluginError>;

/// The contract's `witness`, field by field.
#[derive(ComponentType, Lift)]
#[component(record)]
pub(super) struct Answer {
    #[component(name = "advice-rows")]
    advice_rows: Vec<u32>,
    #[component(name = "advice-values")]
    advice_values: Values,
    denominators: Vec<u8>,
    #[component(name = "public-inputs")]
    public_inputs: Vec<u8>,
}

pub(super) enum Values {
    Copied(Vec<u8>),
    /// So many bytes.
    Taken(usize),
}

/// Calls the plugin's `witness`.
pub(super) fn call(
    functions: &Functions,
    instance: &Instance,
    store: &mut Store<Host>,
    (params, input): (&str, &str),
    taker: Taker,
) -> Result<Answered> {
    let plugin = match functions {
        Functions::V0_1(_) => PLUGIN_V0_1,
        Functions::V0_2(_) => PLUGIN_V0_2,
    };
    let plugin = instance.get_export_index(&mut *store, None, plugin);
    let witness = plugin
        .and_then(|plugin| instance.get_export_index(&mut *store, Some(&plugin), "witness"))
        .ok_or_else(|| Error::msg("the plugin has no function for its witness"))?;
    TAKER.set(Some(taker));
    let answer = match functions {
        Functions::V0_1(_) => instance
            .get_typed_func::<(&str, &str), (Answered,)>(&mut *store, &witness)
            .and_then(|witness| witness.call(&mut *store, (params, input))),
        // The first phase: no challenges were drawn before it.
        Functions::V0_2(_) => instance
            .get_typed_func::<(&str, &str, &Challenges), (Answered,)>(&mut *store, &witness)
            .and_then(|witness| witness.call(&mut *store, (params, input, &[]))),
    };
    // Still there if the plugin gave no witness.
    drop(TAKER.take());
    Ok(answer?.0)
}

// === impl Answer ===

impl Answer {
    /// The witness, and how many bytes of values were taken out of it, if they were.
    pub(super) fn into_parts(self) -> (Witness, Option<usize>) {
        let (advice_values, taken) = match self.advice_values {
            Values::Copied(values) => (values, None),
            Values::Taken(bytes) => (Vec::new(), Some(bytes)),
        };
        let witness = Witness {
            advice_rows: self.advice_rows,
            advice_values,
            denominators: self.denominators,
            public_inputs: self.public_inputs,
        };
        (witness, taken)
    }
}

// === impl Values ===

// SAFETY: in the plugin's memory it is what `WasmList<u8>` is, which says all of this.
unsafe impl ComponentType for Values {
    type Lower = <WasmList<u8> as ComponentType>::Lower;

    const ABI: CanonicalAbiInfo = <WasmList<u8> as ComponentType>::ABI;

    fn typecheck(ty: &InterfaceType, types: &InstanceType<'_>) -> Result<()> {
        <WasmList<u8> as ComponentType>::typecheck(ty, types)
    }
}

// SAFETY: wasmtime's own types do the reading; what is added is a slice with its bounds checked.
unsafe impl Lift for Values {
    fn linear_lift_from_flat(
        cx: &mut LiftContext<'_>,
        ty: InterfaceType,
        src: &Self::Lower,
    ) -> Result<Self> {
        <Vec<u8> as Lift>::linear_lift_from_flat(cx, ty, src).map(Self::Copied)
    }

    fn linear_lift_from_memory(
        cx: &mut LiftContext<'_>,
        ty: InterfaceType,
        bytes: &[u8],
    ) -> Result<Self> {
        // Refuses what is beyond the memory or the call's limit of bytes.
        let list = <WasmList<u8> as Lift>::linear_lift_from_memory(cx, ty, bytes)?;
        let values = bytes
            .first_chunk()
            .and_then(|start| usize::try_from(u32::from_le_bytes(*start)).ok())
            .and_then(|start| cx.memory().get(start..)?.get(..list.len()))
            .ok_or_else(|| Error::msg("list pointer/length out of bounds of memory"))?;
        // What is no whole number of values is refused later, with a word of what is wrong.
        let taken =
            values.len().is_multiple_of(32) && TAKER.take().is_some_and(|taker| taker(values));
        Ok(match taken {
            true => Self::Taken(values.len()),
            false => Self::Copied(values.to_vec()),
        })
    }
}
