//! The worker of a node: takes leases from the coordinators, has the engine prove them, and reports the results.
//!
//! ```text
//!  coordinators ══ leases, results, blobs ══ Worker ── the engine's sandboxes and provers
//! ```
//!
//! A worker is built from the engine's types, so this crate exports them too.

mod limits;
mod remote;
mod worker;

pub use aureole_channels::{Dial, DialError};
pub use aureole_worker_engine::*;
pub use remote::{RemoteBlobs, RemoteConfig};
pub use worker::{FALLBACK_MESSAGE, Worker, WorkerConfig, WorkerMonitor};
