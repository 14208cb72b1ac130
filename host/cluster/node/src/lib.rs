//! Assembles one process: telemetry, wiring, health and shutdown.
//!
//! ```text
//!  gateway ── Platform ──▸ relay ──▸ desk of the leader ──┬──▸ coordinator ◂── gRPC ──▸ worker
//!                            │                            ├──▸ blobs, keys, archive       │
//!                            └── gRPC to another leader   └──▸ verifier children    sandbox, prover
//!                                                                                     children
//! ```
//!
//! The node connects the other crates and leaves the decisions to them.

mod descriptors;
mod first_party;
mod link;
mod memory;
mod metrics;
pub mod midnight;
mod node;
mod open_history;
mod rates;
#[cfg(test)]
#[path = "../../desk/src/single.rs"]
mod single;
pub mod telemetry;

// `single` names it so.
#[cfg(test)]
use aureole_desk::verifier;

pub use descriptors::raise_open_file_limit;
pub use first_party::{first_party_component, mark_for_first_party};
pub use node::{Node, StartError};
