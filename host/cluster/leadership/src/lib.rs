//! Decides when a leader hands over, and to which member.
//!
//! Raft notices only a leader that is silent. One whose disk is slow, or whose verifier does not start, still sends
//! heartbeats. So the sensors in [`MemberHealth`] measure each member, and the members exchange [`Report`]s. Once a
//! second a [`Judge`] gives all that to the policy, and the crate `aureole-consensus` carries out its [`Decision`]. No
//! other code moves the leader, except a shutdown and an operator's command.
//!
//! The policy and its parts (`evidence`, `successor`, `trials`) have no clock, lock or call, so the tests can run them
//! for hours of model time.

mod evidence;
mod judge;
mod limits;
mod policy;
mod reason;
mod report;
mod sensors;
#[cfg(test)]
mod simulation;
mod successor;
mod trials;

pub use evidence::CallerKind;
pub use judge::{Judge, rank_at_shutdown};
pub use limits::{HANG_TIMEOUT, ROUND, TRANSFER_PATIENCE};
pub use policy::{Decision, Role};
pub use reason::{HandOverReason, HealthFault, LeaderVerdict, Obstacle, StorageFault, Trouble};
pub use report::{Condition, Report, SpeedReport, Standing, TimedPart};
pub use sensors::{LeaderParts, MemberHealth, SlowPart, Speeds, StorageReport, Work};
