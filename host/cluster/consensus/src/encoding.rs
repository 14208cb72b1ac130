//! Raft's values as members send and store them.
//!
//! Postcard writes fields and variants by position, and openraft changes its types between versions. So only these
//! types are encoded, never openraft's. They have the bytes that openraft 0.9 gave every release up to 0.1.4, and the
//! tests pin those bytes.

mod stop;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use openraft::impls::leader_id_adv::LeaderId;
use openraft::raft::{AppendError, AppendResult, VoteResponse};
use serde::{Deserialize, Serialize};

pub(crate) use self::stop::Stop;
use crate::raft::{self, Member, Types};

/// A position in the log.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct LogId {
    term: u64,
    /// The member that wrote the entry.
    leader: u64,
    index: u64,
}

/// A vote for a leader.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Vote {
    term: u64,
    candidate: u64,
    /// Whether a majority has granted it.
    is_committed: bool,
}

/// The members of the group.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Membership {
    /// Two sets while the voters change, otherwise one.
    voters: Vec<BTreeSet<u64>>,
    members: BTreeMap<u64, Member>,
}

/// What a snapshot covers.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SnapshotMeta {
    last: Option<LogId>,
    /// The entry that has the membership.
    membership_at: Option<LogId>,
    membership: Membership,
    /// Releases up to 0.2.0 read it, and only show it.
    id: String,
}

/// A candidate's request for a vote.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct VoteRequest {
    vote: Vote,
    /// The candidate's newest entry.
    newest: Option<LogId>,
}

/// A member's answer to a candidate.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct VoteReply {
    vote: Vote,
    is_granted: bool,
    /// The member's newest entry.
    newest: Option<LogId>,
}

/// A member's answer to an append.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum AppendReply {
    Success,
    /// No release sends this. It holds the number of the later answers.
    PartialSuccess(Option<LogId>),
    /// It lacks the entry before the first one.
    Conflict,
    /// It follows a newer leader.
    HigherVote(Vote),
}

impl From<raft::LogId> for LogId {
    fn from(id: raft::LogId) -> Self {
        Self {
            term: id.leader_id.term,
            leader: id.leader_id.node_id,
            index: id.index,
        }
    }
}

impl From<LogId> for raft::LogId {
    fn from(id: LogId) -> Self {
        let (term, node_id) = (id.term, id.leader);
        Self::new(LeaderId { term, node_id }, id.index)
    }
}

impl From<raft::Vote> for Vote {
    fn from(vote: raft::Vote) -> Self {
        Self {
            term: vote.leader_id.term,
            candidate: vote.leader_id.node_id,
            is_committed: vote.committed,
        }
    }
}

impl From<Vote> for raft::Vote {
    fn from(vote: Vote) -> Self {
        Self {
            leader_id: LeaderId {
                term: vote.term,
                node_id: vote.candidate,
            },
            committed: vote.is_committed,
        }
    }
}

impl From<&openraft::Membership<u64, Member>> for Membership {
    fn from(membership: &openraft::Membership<u64, Member>) -> Self {
        let members = membership.nodes().map(|(id, member)| (*id, member.clone()));
        Self {
            voters: membership.get_joint_config().clone(),
            members: members.collect(),
        }
    }
}

impl From<Membership> for openraft::Membership<u64, Member> {
    fn from(membership: Membership) -> Self {
        // openraft has never written a voter without its address.
        let known = membership.members;
        Self::new(membership.voters.clone(), known.clone())
            .unwrap_or_else(|_| Self::new_with_defaults(membership.voters, known.into_keys()))
    }
}

impl From<raft::SnapshotMeta> for SnapshotMeta {
    fn from(meta: raft::SnapshotMeta) -> Self {
        Self {
            last: meta.last_log_id.map(LogId::from),
            membership_at: meta.last_membership.log_id().map(LogId::from),
            membership: meta.last_membership.membership().into(),
            id: String::new(),
        }
    }
}

impl From<SnapshotMeta> for raft::SnapshotMeta {
    fn from(meta: SnapshotMeta) -> Self {
        let membership_at = meta.membership_at.map(LogId::into);
        Self {
            last_log_id: meta.last.map(LogId::into),
            last_membership: raft::StoredMembership::new(membership_at, meta.membership.into()),
        }
    }
}

impl From<openraft::raft::VoteRequest<Types>> for VoteRequest {
    fn from(request: openraft::raft::VoteRequest<Types>) -> Self {
        Self {
            vote: request.vote.into(),
            newest: request.last_log_id.map(LogId::from),
        }
    }
}

impl From<VoteRequest> for openraft::raft::VoteRequest<Types> {
    fn from(request: VoteRequest) -> Self {
        Self::new(request.vote.into(), request.newest.map(LogId::into))
    }
}

impl From<VoteResponse<Types>> for VoteReply {
    fn from(reply: VoteResponse<Types>) -> Self {
        Self {
            vote: reply.vote.into(),
            is_granted: reply.vote_granted,
            newest: reply.last_log_id.map(LogId::from),
        }
    }
}

impl From<VoteReply> for VoteResponse<Types> {
    fn from(reply: VoteReply) -> Self {
        Self {
            vote: reply.vote.into(),
            vote_granted: reply.is_granted,
            last_log_id: reply.newest.map(LogId::into),
        }
    }
}

impl From<AppendResult<Types>> for AppendReply {
    fn from(result: AppendResult<Types>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict { .. }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote.into()),
        }
    }
}

impl AppendReply {
    /// What this answer says of an append of the entries after `previous` and up to `last`. `None` if no member would
    /// give it.
    pub(crate) fn result(
        self,
        previous: Option<raft::LogId>,
        last: Option<raft::LogId>,
    ) -> Option<AppendResult<Types>> {
        match self {
            Self::Success => Some(Ok(last)),
            Self::PartialSuccess(_) => None,
            Self::Conflict => {
                previous.map(|log_id| Err(AppendError::Conflict { log_id, hint: None }))
            }
            Self::HigherVote(vote) => Some(Err(AppendError::HigherVote(vote.into()))),
        }
    }
}
