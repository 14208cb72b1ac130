//! What a plugin's SDK says about the running call, in `plugins/sdk/src/stage.rs`. Other programs record everything.

#[cfg(aureole_plugin)]
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};

const ASSIGNING: u8 = 1;
const RECORDING_WITNESS: u8 = 2;
const NEEDS_CONSTRAINTS: u8 = 3;

// SAFETY: the SDK defines it with this type, and the build sets the flag only for such an SDK.
#[cfg(aureole_plugin)]
unsafe extern "Rust" {
    safe static AUREOLE_STAGE: AtomicU8;
}

#[inline(always)]
fn stage() -> u8 {
    #[cfg(aureole_plugin)]
    return AUREOLE_STAGE.load(Relaxed);
    0
}

/// Whether the call makes only a witness, so that nothing will read a copy constraint.
#[inline(always)]
pub(crate) fn is_witness_call() -> bool {
    matches!(stage(), ASSIGNING | RECORDING_WITNESS)
}

/// Whether the layouter keeps nothing but advice values.
#[inline(always)]
pub(crate) fn keeps_only_advice() -> bool {
    stage() == RECORDING_WITNESS
}

/// Has the SDK repeat the plugin's `assign` with all constraints, if some were left out.
pub(crate) fn require_constraints() {
    #[cfg(aureole_plugin)]
    if stage() == ASSIGNING {
        AUREOLE_STAGE.store(NEEDS_CONSTRAINTS, Relaxed);
    }
}
