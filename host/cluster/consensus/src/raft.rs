//! The types for openraft: an entry is a batch of commands, its response a batch of outcomes, and a
//! node is an address with an incarnation.

use aureole_ledger::Outcome;
use serde::{Deserialize, Serialize};

pub(crate) use crate::batch::Batch;

use crate::rng::Tokio;
use crate::snapshot::SnapshotState;

/// One outcome for each command, in the same order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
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

/// A disk error, which stops openraft.
pub(crate) type StorageError = openraft::StorageError<u64>;

/// A snapshot's metadata.
pub(crate) type SnapshotMeta = openraft::SnapshotMeta<u64, Member>;

/// The members as of a log entry.
pub(crate) type StoredMembership = openraft::StoredMembership<u64, Member>;

/// A vote for a leader.
pub(crate) type Vote = openraft::Vote<u64>;

/// What this member knows of the group.
pub(crate) type Metrics = openraft::RaftMetrics<u64, Member>;
