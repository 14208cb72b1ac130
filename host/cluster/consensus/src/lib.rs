//! Replicates the ledger with Raft. This is the only crate that uses openraft.
//!
//! A [`Consensus`] is one member of the group. [`Consensus::propose`] returns when a command is committed, on disk
//! and applied, and [`Consensus::read`] reads the state. Members call each other's [`Consensus::raft_service`] over
//! channels from an [`aureole_channels::Dial`]. The crate also changes the group's members, and moves the leader when
//! the crate `aureole-leadership` decides so. It knows nothing of workers, blobs or verifiers.

mod batch;
mod clock;
mod config;
#[cfg(test)]
mod conformance;
mod encoding;
mod events;
mod group;
mod handle;
mod identity;
mod leadership;
mod limits;
mod log;
#[cfg(test)]
mod log_damage;
mod machine;
mod members;
mod network;
mod proposer;
mod raft;
#[cfg(test)]
mod refusals;
#[cfg(test)]
mod released;
mod rng;
mod runtime;
mod snapshot;
mod start;
mod timeouts;

pub use config::{Clock, Config, Founding, Simulation, SystemClock};
pub use events::Event;
pub use group::{CoordinatorStopped, Leader, LeaderWatch, MayBeStale};
pub use handle::{Consensus, DiskUse, LedgerReader, Members, MembersWatch};
pub use limits::RECOUNT_PATIENCE;
pub use log::LogError;
pub use members::{
    ClusterStatus, Holdings, Inventory, MemberError, MemberStatus, MemberTls, MembersService,
    Requester, UnsafeChange, judge_change,
};
pub use network::RaftService;
pub use proposer::ProposeError;
pub use runtime::apart;
pub use snapshot::SnapshotError;
pub use start::StartError;
