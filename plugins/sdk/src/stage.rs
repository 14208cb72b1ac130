//! Tells our edits of halo2-base that the running call only needs a witness, so that they record no constraints.
//!
//! That crate cannot depend on this one, so `host/prove/patcher/halo2-base/stage.rs` finds the stage by its symbol.
//! `aureole plugin build` turns that on if the plugin's SDK has this file. Outside the sandbox nothing reads the stage.

use std::sync::atomic::{AtomicU8, Ordering::Relaxed};

/// The plugin's `assign` runs. The stage begins as 0, in which everything is recorded.
const ASSIGNING: u8 = 1;
/// The recorder of the witness lays the circuit out.
const RECORDING_WITNESS: u8 = 2;
/// The edits set this if `assign` lays a circuit out itself, as for a key or for `MockProver`.
const NEEDS_CONSTRAINTS: u8 = 3;

#[allow(unsafe_code, reason = "no other symbol has this name")]
#[cfg_attr(target_arch = "wasm32", unsafe(no_mangle))]
static AUREOLE_STAGE: AtomicU8 = AtomicU8::new(0);

/// Until this is dropped, only a witness may be recorded.
pub(crate) struct OnlyWitness;

impl Drop for OnlyWitness {
    fn drop(&mut self) {
        AUREOLE_STAGE.store(0, Relaxed);
    }
}

/// Runs a plugin's `assign` without constraints, and once more with them if it turns out to use them.
pub(crate) fn assign_for_witness<T>(assign: impl Fn() -> T) -> (T, OnlyWitness) {
    AUREOLE_STAGE.store(ASSIGNING, Relaxed);
    let assigned = loop {
        let assigned = assign();
        if AUREOLE_STAGE.swap(0, Relaxed) != NEEDS_CONSTRAINTS {
            break assigned;
        }
    };
    AUREOLE_STAGE.store(RECORDING_WITNESS, Relaxed);
    (assigned, OnlyWitness)
}
