//! The types for openraft: an entry is a batch of commands, its response a batch of outcomes, and a
//! node is an address with an incarnation.

use aureole_ledger::Outcome;
use openraft::alias;
use serde::{Deserialize, Serialize};

pub(crate) use crate::batch::Batch;

use crate::machine::Machine;
use crate::rng::Tokio;
use crate::snapshot::SnapshotState;

/// One outcome for each command, in the same order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Outcomes(pub(crate) Vec<Outcome>);

/// A member's address and incarnation, as stored in the log's membership entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Member {
    /// The internal address (host:port). Empty in a group of one.
    pub(crate) address: String,
    /// A random number, chosen when its folder was created. A member that lost its disk gets a new
    /// one. The group then refuses it under its old id, because it has forgotten its votes.
    pub(crate) incarnation: u64,
}

openraft::declare_raft_types!(
    /// The types of this group.
    pub(crate) Types:
        D = Batch,
        R = Outcomes,
        NodeId = u64,
        Node = Member,
        AsyncRuntime = Tokio,
);

/// A member of this group.
pub(crate) type Raft = openraft::Raft<Types, Machine>;

/// A log entry.
pub(crate) type Entry = alias::EntryOf<Types>;

/// A position in the log.
pub(crate) type LogId = alias::LogIdOf<Types>;

/// A snapshot with its metadata.
pub(crate) type Snapshot = alias::SnapshotOf<Types, SnapshotState>;

/// A snapshot's metadata.
pub(crate) type SnapshotMeta = alias::SnapshotMetaOf<Types>;

/// The members as of a log entry.
pub(crate) type StoredMembership = alias::StoredMembershipOf<Types>;

/// A vote for a leader.
pub(crate) type Vote = alias::VoteOf<Types>;

/// What this member knows of the group.
pub(crate) type Metrics = openraft::RaftMetrics<Types>;
