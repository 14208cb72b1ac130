//! The types for openraft: an entry is a batch of commands, its response a batch of outcomes, and a
//! node is an address with an incarnation.

use aureole_ledger::Outcome;
use serde::{Deserialize, Serialize};

pub(crate) use crate::batch::Batch;

use crate::chance::Tokio;
use crate::snapshot::SnapshotState;

/// One outcome for each command, in the same order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Answers(pub(crate) Vec<Outcome>);

/// Where a member is, and which one it is. Stands in the log's membership entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Member {
    /// The internal address (host:port). Empty in a group of one.
    pub(crate) address: String,
    /// Drawn when its folder was made. A member that lost its disk draws another, and is refused by
    /// the group under its old id: it no longer knows what it voted for.
    pub(crate) incarnation: u64,
}

openraft::declare_raft_types!(
    /// The types of this group.
    pub(crate) Types:
        D = Batch,
        R = Answers,
        NodeId = u64,
        Node = Member,
        Entry = openraft::Entry<Types>,
        SnapshotData = SnapshotState,
        AsyncRuntime = Tokio,
);

/// A member of this group.
pub(crate) type Raft = openraft::Raft<Types>;

/// A log entry.
pub(crate) type Entry = openraft::Entry<Types>;

/// A position in the log.
pub(crate) type LogId = openraft::LogId<u64>;

/// What openraft makes of a failing disk: it stops.
pub(crate) type StorageError = openraft::StorageError<u64>;

/// What a snapshot says of itself.
pub(crate) type SnapshotMeta = openraft::SnapshotMeta<u64, Member>;

/// The members as of a log entry.
pub(crate) type StoredMembership = openraft::StoredMembership<u64, Member>;

/// A vote for a leader.
pub(crate) type Vote = openraft::Vote<u64>;

/// What this member knows of the group.
pub(crate) type Metrics = openraft::RaftMetrics<u64, Member>;
