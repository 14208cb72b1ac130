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

use std::{cell::Cell, marker::PhantomData, ops::Range};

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
    limited,
};

/// Is shown a witness's values, piece by piece in the plugin's memory, and says whether it took them.
pub type Taker = Box<dyn FnOnce(&[&[u8]]) -> bool>;

thread_local! {
    /// Who is to be shown the values of the call that this thread makes: wasmtime tells a type that reads
    /// itself nothing of its caller.
    static TAKER: Cell<Option<Taker>> = const { Cell::new(None) };
}

/// A list of challenges for each phase before the one that is asked for.
pub(super) type Challenges = [Vec<(u64, u64, u64, u64)>];

/// What `witness` answers.
pub(super) type WitnessResult<L> = Result<Answer<Values<L>>, PluginError>;

/// The contract's `witness`, field by field.
#[derive(ComponentType, Lift)]
#[component(record)]
pub(super) struct Answer<V> {
    #[component(name = "advice-rows")]
    advice_rows: Vec<u32>,
    #[component(name = "advice-values")]
    advice_values: V,
    denominators: Copied,
    #[component(name = "public-inputs")]
    public_inputs: Vec<u8>,
}

/// A witness's values, which the contract has as an `L`.
pub(super) struct Values<L> {
    copied: Vec<u8>,
    /// So many bytes.
    taken: Option<usize>,
    list: PhantomData<L>,
}

/// Where a `list<u8>` is in the plugin's memory.
pub(crate) struct Piece(Range<usize>);

/// A `list<u8>` that was copied at once. wasmtime fills a `Vec<u8>` byte by byte unless it is optimised.
pub(crate) struct Copied(pub(crate) Vec<u8>);

/// A `list<list<u8>>`.
pub(super) type Pieces = Vec<Piece>;

/// Calls the plugin's `witness`. Returns the witness, and how many bytes of values were taken out of it.
pub(super) fn call(
    functions: &Functions,
    instance: &Instance,
    store: &mut Store<Host>,
    (params, input, challenges): (&str, &str, &Challenges),
    taker: Option<Taker>,
) -> Result<Result<(Witness, Option<usize>), PluginError>> {
    let plugin = match functions {
        Functions::V0_1(_) => PLUGIN_V0_1,
        Functions::V0_2(..) => PLUGIN_V0_2,
    };
    let plugin = instance.get_export_index(&mut *store, None, plugin);
    let witness = plugin
        .and_then(|plugin| instance.get_export_index(&mut *store, Some(&plugin), "witness"))
        .and_then(|index| instance.get_func(&mut *store, index))
        .ok_or_else(|| Error::msg("the plugin has no function for its witness"))?;
    let arguments = (
        store.data().limiter.prefault.locator(params),
        input,
        challenges,
    );
    TAKER.set(taker);
    let answer = match functions {
        // Its circuits have one phase.
        Functions::V0_1(_) => {
            limited::call(&witness, store, (arguments.0, arguments.1)).map(parts::<Piece>)
        }
        Functions::V0_2(_, None) => limited::call(&witness, store, arguments).map(parts::<Piece>),
        Functions::V0_2(_, Some(pieces)) => {
            limited::call(&pieces.witness, store, arguments).map(parts::<Pieces>)
        }
    };
    // Still there if the plugin gave no witness.
    drop(TAKER.take());
    // Its thread must end before the memory goes back to the pool.
    drop(std::mem::take(&mut store.data_mut().limiter.prefault));
    answer
}

fn parts<L>(answered: WitnessResult<L>) -> Result<(Witness, Option<usize>), PluginError> {
    let answer = answered?;
    let witness = Witness {
        advice_rows: answer.advice_rows,
        advice_values: answer.advice_values.copied,
        denominators: answer.denominators.0,
        public_inputs: answer.public_inputs,
    };
    Ok((witness, answer.advice_values.taken))
}

// === impl Piece ===

impl AsRef<[Self]> for Piece {
    fn as_ref(&self) -> &[Self] {
        std::slice::from_ref(self)
    }
}

// SAFETY: in the plugin's memory it is what `WasmList<u8>` is, which says all of this.
unsafe impl ComponentType for Piece {
    type Lower = <WasmList<u8> as ComponentType>::Lower;

    const ABI: CanonicalAbiInfo = <WasmList<u8> as ComponentType>::ABI;

    fn typecheck(ty: &InterfaceType, types: &InstanceType<'_>) -> Result<()> {
        <WasmList<u8> as ComponentType>::typecheck(ty, types)
    }
}

// SAFETY: wasmtime's own type does the reading, and refuses what is beyond the memory or the call's limit of bytes.
unsafe impl Lift for Piece {
    fn linear_lift_from_flat(
        cx: &mut LiftContext<'_>,
        ty: InterfaceType,
        src: &Self::Lower,
    ) -> Result<Self> {
        let list = <WasmList<u8> as Lift>::linear_lift_from_flat(cx, ty, src)?;
        let start = src[0].get_u32() as usize;
        Ok(Self(start..start + list.len()))
    }

    fn linear_lift_from_memory(
        cx: &mut LiftContext<'_>,
        ty: InterfaceType,
        bytes: &[u8],
    ) -> Result<Self> {
        let list = <WasmList<u8> as Lift>::linear_lift_from_memory(cx, ty, bytes)?;
        let start = u32::from_le_bytes(*bytes.first_chunk().ok_or_else(out_of_bounds)?) as usize;
        Ok(Self(start..start + list.len()))
    }
}

fn out_of_bounds() -> Error {
    Error::msg("list pointer/length out of bounds of memory")
}

// === impl Copied ===

impl Copied {
    fn new(piece: Piece, memory: &[u8]) -> Result<Self> {
        Ok(Self(
            memory.get(piece.0).ok_or_else(out_of_bounds)?.to_vec(),
        ))
    }
}

// SAFETY: in the plugin's memory it has the form of a `Piece`.
unsafe impl ComponentType for Copied {
    type Lower = <Piece as ComponentType>::Lower;

    const ABI: CanonicalAbiInfo = Piece::ABI;

    fn typecheck(ty: &InterfaceType, types: &InstanceType<'_>) -> Result<()> {
        Piece::typecheck(ty, types)
    }
}

// SAFETY: `Piece` does the reading, and the copy checks its bounds.
unsafe impl Lift for Copied {
    fn linear_lift_from_flat(
        cx: &mut LiftContext<'_>,
        ty: InterfaceType,
        src: &Self::Lower,
    ) -> Result<Self> {
        Self::new(Piece::linear_lift_from_flat(cx, ty, src)?, cx.memory())
    }

    fn linear_lift_from_memory(
        cx: &mut LiftContext<'_>,
        ty: InterfaceType,
        bytes: &[u8],
    ) -> Result<Self> {
        Self::new(Piece::linear_lift_from_memory(cx, ty, bytes)?, cx.memory())
    }
}

// === impl Values ===

impl<L: AsRef<[Piece]>> Values<L> {
    fn offer(list: &L, memory: &[u8]) -> Result<Self> {
        let pieces = list
            .as_ref()
            .iter()
            .map(|piece| memory.get(piece.0.clone()));
        let pieces: Vec<&[u8]> = pieces.collect::<Option<_>>().ok_or_else(out_of_bounds)?;
        let bytes: usize = pieces.iter().map(|piece| piece.len()).sum();
        // What is no whole number of values is refused later, with a word of what is wrong.
        let taken = pieces.iter().all(|piece| piece.len().is_multiple_of(32))
            && TAKER.take().is_some_and(|taker| taker(&pieces));
        Ok(Self {
            copied: if taken { Vec::new() } else { pieces.concat() },
            taken: taken.then_some(bytes),
            list: PhantomData,
        })
    }
}

// SAFETY: in the plugin's memory it is what `L` is, which says all of this.
unsafe impl<L: ComponentType> ComponentType for Values<L> {
    type Lower = L::Lower;

    const ABI: CanonicalAbiInfo = L::ABI;

    fn typecheck(ty: &InterfaceType, types: &InstanceType<'_>) -> Result<()> {
        L::typecheck(ty, types)
    }
}

// SAFETY: `L` does the reading; what is added are slices with their bounds checked.
unsafe impl<L: Lift + AsRef<[Piece]>> Lift for Values<L> {
    fn linear_lift_from_flat(
        cx: &mut LiftContext<'_>,
        ty: InterfaceType,
        src: &Self::Lower,
    ) -> Result<Self> {
        Self::offer(&L::linear_lift_from_flat(cx, ty, src)?, cx.memory())
    }

    fn linear_lift_from_memory(
        cx: &mut LiftContext<'_>,
        ty: InterfaceType,
        bytes: &[u8],
    ) -> Result<Self> {
        Self::offer(&L::linear_lift_from_memory(cx, ty, bytes)?, cx.memory())
    }
}
