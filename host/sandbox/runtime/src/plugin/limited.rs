//! Calls a plugin's function, and holds its result to the limit that applies when it returns.
//!
//! A [small call's](crate::growth) limit grows with the plugin's memory, but nothing can change a store's limit during
//! a call. So the store has the large one, and the result spends the difference before it is read. It implements the
//! same hidden traits as [a witness's values](super::handover).
#![expect(unsafe_code, reason = "a type of the contract that reads itself")]

use std::{cell::Cell, sync::Arc};

use wasmtime::{
    Result, Store,
    component::{
        __internal::{CanonicalAbiInfo, InstanceType, InterfaceType, LiftContext},
        ComponentNamedList, ComponentType, Func, Lift, Lower,
    },
};

use super::Host;
use crate::growth::Growth;

thread_local! {
    /// The growth of the call that this thread makes: wasmtime tells a type that reads itself nothing of its caller.
    static GROWTH: Cell<Option<Arc<Growth>>> = const { Cell::new(None) };
}

struct Limited<R>(R);

/// Every call of a plugin goes through here.
pub(super) fn call<R: Lift>(
    function: &Func,
    store: &mut Store<Host>,
    arguments: impl ComponentNamedList + Lower,
) -> Result<R> {
    let function = function.typed(&*store)?;
    GROWTH.set(store.data().limiter.growth.clone());
    let answer = function.call(store, arguments);
    // Still there if the plugin gave no result.
    GROWTH.set(None);
    answer.map(|(Limited(answer),)| answer)
}

fn withhold(cx: &mut LiftContext<'_>) -> Result<()> {
    let bytes = GROWTH.take().map_or(0, |growth| growth.withheld_bytes());
    cx.consume_fuel(usize::try_from(bytes).unwrap_or(usize::MAX))
}

// SAFETY: in the plugin's memory it is what `R` is, which says all of this.
unsafe impl<R: ComponentType> ComponentType for Limited<R> {
    type Lower = R::Lower;

    const ABI: CanonicalAbiInfo = R::ABI;

    fn typecheck(ty: &InterfaceType, types: &InstanceType<'_>) -> Result<()> {
        R::typecheck(ty, types)
    }
}

// SAFETY: `R` does the reading.
unsafe impl<R: Lift> Lift for Limited<R> {
    fn linear_lift_from_flat(
        cx: &mut LiftContext<'_>,
        ty: InterfaceType,
        src: &Self::Lower,
    ) -> Result<Self> {
        withhold(cx)?;
        R::linear_lift_from_flat(cx, ty, src).map(Self)
    }

    fn linear_lift_from_memory(
        cx: &mut LiftContext<'_>,
        ty: InterfaceType,
        bytes: &[u8],
    ) -> Result<Self> {
        withhold(cx)?;
        R::linear_lift_from_memory(cx, ty, bytes).map(Self)
    }
}
