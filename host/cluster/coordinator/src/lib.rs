//! Gives tasks to workers, accepts their results, and replicates blobs and the log of proofs.
//!
//! A [`Coordinator`] is one member of the group, on top of the crate `aureole-consensus`. The leader plans whenever
//! the state or the workers change, or a deadline comes. Workers use [`Coordinator::workers_service`]. A [`Verifier`]
//! must accept a proof before its completion is proposed.

pub mod blobs;
mod command_metrics;
mod config;
mod coordinator;
mod dispatch;
mod failures;
mod fallbacks;
mod hub;
mod inner;
mod limits;
mod parts;
mod placement;
mod planner;
mod proof_locks;
pub mod receipts;
mod stalls;
mod traces;
mod verify;
mod wire;
mod workers;

// The types that a coordinator and its services take and return.
pub use aureole_channels::{Dial, DialError, NoDialer};
pub use aureole_consensus::{
    Clock, ClusterStatus, DiskUse, Event, Founding, LeaderWatch, LogError, MayBeStale, MemberError,
    MemberStatus, MembersService, ProposeError, RaftService, Requester, Simulation, StartError,
    SystemClock, UnsafeChange,
};
pub use aureole_leadership::{LeaderVerdict, SlowPart, Speeds, TimedPart, Trouble, Work};
pub use config::Config;
pub use coordinator::{ClaimError, Coordinator, TaskView};
pub use hub::WorkerStatus;
pub use verify::{
    CircuitKey, Claim, InputKeys, KeyError, SharedVerifier, Verdict, Verifier, VerifyError,
};
pub use workers::WorkersService;
