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
pub(crate) use self::evidence::CallerKind;
pub(crate) use self::limits::{ROOM_TO_LEAD_BYTES, ROOM_TO_LEAD_INODES, SLOW_STORE};
pub use self::reason::{HandOverReason, HealthFault, LeaderVerdict, Obstacle, Trouble};
pub(crate) use self::report::Report;
pub use self::report::TimedPart;
pub(crate) use self::sensors::MemberHealth;
pub use self::sensors::{SlowPart, Speeds, Work};
