//! Decides when a leader hands over, and to which member.
//!
//! Raft notices only a leader that is silent. One whose disk is slow, or whose verifier does not start, still sends
//! heartbeats. So [`sensors`] measure each member, and the members exchange [`report`]s. Once a second the [`driver`]
//! gives all that to the [`policy`], and carries out its decision. No other code moves the leader, except a shutdown
//! and an operator's command.
//!
//! The policy and its parts ([`evidence`], [`successor`], [`trials`]) have no clock, lock or call, so the tests can run
//! them for hours of model time.

mod driver;
mod evidence;
mod limits;
mod policy;
mod reason;
mod report;
mod sensors;
#[cfg(test)]
mod simulation;
mod successor;
mod trials;

pub(crate) use self::driver::drive;
pub use self::evidence::CallerKind;
pub use self::reason::{
    HandOverReason, HealthFault, LeaderVerdict, Obstacle, StorageFault, Trouble,
};
pub(crate) use self::report::Report;
pub use self::report::TimedPart;
pub use self::sensors::{LeaderParts, MemberHealth, SlowPart, Speeds, StorageReport, Work};
