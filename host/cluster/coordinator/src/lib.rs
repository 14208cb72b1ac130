//! Replicates the ledger with Raft and gives tasks to workers.
//!
//! A [`Coordinator`] is one member of the group. [`Coordinator::propose`] returns when a command is
//! committed, on disk and applied, and [`Coordinator::read`] reads the state. The leader plans
//! whenever the state or the workers change, or a deadline comes. Workers use
//! [`Coordinator::workers_service`]. Members call each other's [`Coordinator::raft_service`] over
//! channels from a [`Dial`]. A [`Verifier`] must accept a proof before its completion is proposed.

mod batch;
pub mod blobs;
mod clock;
mod command_metrics;
mod config;
#[cfg(test)]
mod conformance;
mod coordinator;
mod dispatch;
mod events;
mod failures;
mod fallbacks;
mod group;
mod hub;
mod identity;
mod inner;
mod leadership;
mod limits;
mod log;
#[cfg(test)]
mod log_damage;
mod machine;
mod members;
mod network;
mod placement;
mod planner;
mod proof_locks;
mod proposer;
mod raft;
pub mod receipts;
#[cfg(test)]
mod refusals;
mod rng;
mod runtime;
mod snapshot;
mod space;
mod stalls;
mod start;
mod timeouts;
mod traces;
mod verify;
mod wire;
mod workers;

pub use aureole_channels::{Dial, DialError, NoDialer};
pub use config::{Clock, Config, Founding, Simulation, SystemClock};
pub use coordinator::{ClaimError, Coordinator, DiskUse, TaskView};
pub use events::Event;
pub use group::{CoordinatorStopped, Leader, LeaderWatch, MayBeStale};
pub use hub::WorkerStatus;
pub use leadership::{
    HandOverReason, HealthFault, LeaderVerdict, Obstacle, SlowPart, Speeds, TimedPart, Trouble,
    Work,
};
pub use log::LogError;
pub use members::{ClusterStatus, MemberError, MemberStatus, MemberTls, MembersService, Requester};
pub use network::RaftService;
pub use proposer::ProposeError;
pub use snapshot::SnapshotError;
pub use start::StartError;
pub use verify::{
    CircuitKey, Claim, InputKeys, KeyError, SharedVerifier, Verdict, Verifier, VerifyError,
};
pub use workers::WorkersService;
