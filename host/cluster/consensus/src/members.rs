//! Shows and changes the members of the group.
//!
//! The leader carries out every change; other members forward it once. A new member is a learner
//! until it has caught up. Then it becomes a voter. One voter comes or goes at a time, so there are never two
//! independent majorities. No voter comes or goes unless the rule in `safety` allows it.
//!
//! A leader of 0.2.0 takes two log entries for that, by joint consensus. If it is lost between them, or the majority is
//! slow, only the first is written. Then every decision needs a majority of both the old and the
//! new voters. `MemberStatus::will_vote` shows this state, and repeating the same change writes the
//! second entry.
//!
//! A member that lost its disk no longer knows what it voted for and acknowledged. So it must not
//! simply continue under its old id: the group knows its incarnation and refuses the new one. It
//! can return under a new id, or be removed and added again. In both cases it catches up before it
//! votes.
//!
//! Each change is recorded as an administrative act, with the name in the caller's certificate. A
//! member that forwards a request also sends that name.

mod certificates;
mod change;
mod forward;
mod holdings;
mod level;
mod requester;
mod safety;
mod serve;
mod status;
#[cfg(test)]
mod tests;
mod trail;
mod transfer;

use std::time::Duration;

use aureole_channels::DialError;
use thiserror::Error;

pub use self::certificates::MemberTls;
pub(crate) use self::certificates::keep_certificates;
pub(crate) use self::forward::{Origin, Verb};
pub use self::holdings::Inventory;
pub(crate) use self::level::keep_level;
pub use self::requester::Requester;
pub use self::safety::{Holdings, UnsafeChange, judge_change};
pub use self::serve::MembersService;
pub use self::status::{ClusterStatus, MemberStatus};
pub(crate) use self::trail::AuditRecorder;
use crate::network::PeerError;

/// Why a membership operation failed, or has an unknown result.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum MemberError {
    /// The cluster has no leader at the moment.
    #[error("the cluster has no leader at the moment; try again")]
    NoLeader,
    /// There is no such member.
    #[error("member {id} does not belong to the group")]
    Unknown {
        /// The member's id.
        id: u64,
    },
    /// The last voter cannot leave.
    #[error("member {id} is the only voter; add another before it is removed")]
    LastVoter {
        /// The member's id.
        id: u64,
    },
    /// The change could stop the cluster or lose data.
    #[error(transparent)]
    Unsafe(#[from] UnsafeChange),
    /// An operator wants a leader that could not read the history.
    #[error("member {id} cannot lead until its copy of the history is whole; try again")]
    LacksHistory {
        /// The member's id.
        id: u64,
    },
    /// The group is as large as it may be.
    #[error("the group has {members} members, the limit is {max}")]
    Full {
        /// The current number of members.
        members: usize,
        /// The maximum number of members.
        max: usize,
    },
    /// This member has no address at which others could reach it.
    #[error("this node was started without an internal address: no other member could reach it")]
    NoAddress,
    /// No member answers at the given address.
    #[error("member {id} does not answer at {address}: {reason}")]
    Unreachable {
        /// The member's id.
        id: u64,
        /// The address.
        address: String,
        /// The cause.
        reason: String,
    },
    /// Another member answers at the given address.
    #[error("member {found} answers at {address}, where member {id} should be")]
    Another {
        /// The expected member's id.
        id: u64,
        /// The address.
        address: String,
        /// The id of the member that answered.
        found: u64,
    },
    /// The member to be added has a log of its own.
    #[error(
        "member {id} at {address} already has data of a group, which may be the only copy: keep that folder, \
         and start the member on a new one before you add it"
    )]
    NotEmpty {
        /// The member's id.
        id: u64,
        /// The address.
        address: String,
    },
    /// The member to be added has an earlier build than the cluster needs.
    #[error(
        "member {id} at {address} runs a build of level {level}, and the cluster has level \
         {cluster}: start it with the build of the other members"
    )]
    Earlier {
        /// The member's id.
        id: u64,
        /// The address.
        address: String,
        /// The level of the member's build.
        level: u32,
        /// The cluster's level.
        cluster: u32,
    },
    /// The member to be added would behave differently as a leader.
    #[error(
        "member {id} at {address} differs from the leader in {}: copy that from the leader's \
         machine, restart member {id}, and add it again",
        settings.join(", ")
    )]
    OtherSettings {
        /// The member's id.
        id: u64,
        /// The address.
        address: String,
        /// The names of the settings that differ.
        settings: Vec<String>,
    },
    /// The id is that of a member with another disk.
    #[error(
        "member {id} belongs to the group with another disk: if that disk is lost, remove member \
         {id} first, then add it again"
    )]
    LostDisk {
        /// The id.
        id: u64,
    },
    /// A learner cannot lead.
    #[error("member {id} has no vote; only a voter can lead")]
    Learner {
        /// The learner's id.
        id: u64,
    },
    /// A member does not catch up.
    #[error(
        "member {id} still lacked {lag} entries after {} s; it remains a learner, try again",
        waited.as_secs()
    )]
    Behind {
        /// The member's id.
        id: u64,
        /// How many entries it lacks.
        lag: u64,
        /// The timeout.
        waited: Duration,
    },
    /// The successor did not become the leader.
    #[error("member {id} did not become the leader within {} s; try again", waited.as_secs())]
    NotTaken {
        /// The successor.
        id: u64,
        /// The timeout.
        waited: Duration,
    },
    /// Raft refuses the change.
    #[error("the group refuses the change: {reason}")]
    Refused {
        /// Raft's error.
        reason: String,
    },
    /// The change was proposed and may or may not be committed.
    #[error("no majority decided within {} s; look at the status before trying again", waited.as_secs())]
    Undecided {
        /// The timeout.
        waited: Duration,
    },
    /// The leader's address cannot be dialled.
    #[error("the leader's address cannot be used")]
    Dial(#[from] DialError),
    /// The leader answered with an error.
    #[error("the leader, member {leader}, answered: {message}")]
    Leader {
        /// The leader's id.
        leader: u64,
        /// The gRPC code.
        code: tonic::Code,
        /// The leader's message.
        message: String,
    },
    /// This member stopped.
    #[error("the coordinator has stopped: {reason}")]
    Stopped {
        /// The reason why the member stopped.
        reason: String,
    },
}

// === impl MemberError ===

impl MemberError {
    fn unreachable(id: u64, address: &str, error: &PeerError) -> Self {
        Self::Unreachable {
            id,
            address: address.to_owned(),
            reason: error.to_string(),
        }
    }
}
