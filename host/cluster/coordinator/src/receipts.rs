//! The log of proofs on each member: completes its tiles and signs its checkpoints.
//!
//! ```text
//! apply ──▸ TileLog (memory) ── every second, and before each snapshot ──▸ disk
//!              ▲                                                            │
//!  LogService of another member ── a member that installed a snapshot ──────┘
//!
//! leader:   CheckpointSigner ── consistent with the newest checkpoint on disk? ──▸ signs, stores
//! others:   copy the leader's checkpoints, if they are consistent with their own tiles
//! ```

mod damage;
mod keeper;
mod restore;
mod service;
mod signer;

pub use keeper::{LogMaintainer, LogMaintainerConfig};
pub use restore::CopyCheck;
pub use service::LogService;
pub use signer::{CheckpointSigner, SignerError};
