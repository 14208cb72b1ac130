//! Runs a plugin's component within hard limits, to get its circuit and witnesses.
//!
//! ```text
//! bytes ── scan ──▸ compile ──▸ CodeCache::put ──▸ Trusted ── Sandbox::load ──▸ Plugin
//!          refuse    Cranelift    sign              CodeCache::get              describe, circuit,
//!          early     (a child     with a            (checked)                   annotate, witness:
//!                    process)     local secret                                  a fresh instance each
//! ```
//!
//! A plugin can neither read, reach, stall nor crash anything: it has no imports but our log,
//! every resource is capped, and traps and timeouts are typed. The result of a call is only
//! converted and stays untrusted: `aureole_ir` checks it.
//!
//! [`compile`] and [`Plugin`]'s calls block; they belong in a child process with CPU and memory
//! limits of its own, because no limit in here covers the compiler.
//!
//! Without the feature `sandbox` there is [`scan`] only, and no engine is built. The feature `portable` runs
//! a plugin on an engine that the caller brings, such as a browser's.
#![cfg_attr(
    not(feature = "sandbox"),
    expect(
        dead_code,
        reason = "the numbers and texts of the sandbox have no other users"
    )
)]

#[cfg(any(feature = "sandbox", feature = "portable"))]
mod answer;
#[cfg(feature = "sandbox")]
mod cache;
#[cfg(feature = "sandbox")]
mod clock;
#[cfg(feature = "sandbox")]
mod engine;
#[cfg(any(feature = "sandbox", feature = "portable"))]
mod error;
#[cfg(feature = "sandbox")]
mod growth;
mod limits;
#[cfg(feature = "sandbox")]
mod plugin;
#[cfg(feature = "portable")]
pub mod portable;
#[cfg(feature = "sandbox")]
mod sandbox;
mod scan;
mod text;

#[cfg(any(feature = "sandbox", feature = "portable"))]
pub use answer::{Description, PublicInputDescription};
#[cfg(feature = "sandbox")]
pub use cache::{CacheError, CodeCache, Trusted};
#[cfg(feature = "sandbox")]
pub use engine::compile;
#[cfg(any(feature = "sandbox", feature = "portable"))]
pub use error::{Error, Problem, TrapKind};
pub use limits::{EPOCH_TICK, Limits, MEMORY_GUARD, MEMORY_RESERVATION, TEXT_BYTES, WASM_STACK};
#[cfg(feature = "sandbox")]
pub use plugin::{Call, Failure, Handed, Log, LogLevel, LogLine, Plugin, Taker};
#[cfg(feature = "sandbox")]
pub use sandbox::Sandbox;
pub use scan::{ScanError, ScanReport, scan};
