//! What the proof server for Midnight gets from outside: its built-in circuits and parameters, and a fallback server.

mod circuits;
pub(crate) mod downloads;
pub(crate) mod fallback;
mod mirror;

pub(crate) use circuits::has_ledger_8;
pub use circuits::{BUILT_IN, BuiltIn, CircuitFiles, RELEASE};
pub use mirror::Mirror;

/// The plugin that interprets Midnight's circuits.
#[cfg(feature = "midnight")]
pub static ZKIR: &[u8] = include_bytes!(concat!(env!("MODULES"), "/zkir.wasm"));
/// Never used: such a build refuses the configuration.
#[cfg(not(feature = "midnight"))]
pub static ZKIR: &[u8] = &[];
