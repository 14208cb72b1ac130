//! The state of the group, as seen by one member.

use aureole_ledger::State;

use crate::group::{Group, leads};
use crate::network::Network;
use crate::raft::Metrics;
use openraft::rt::WatchReceiver as _;

/// The state of the group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterStatus {
    /// Name of the cluster.
    pub cluster: String,
    /// The member that answered.
    pub member: u64,
    /// The leader, as far as that member knows.
    pub leader: Option<u64>,
    /// The term.
    pub term: u64,
    /// Index of the last entry of its log.
    pub last_log: Option<u64>,
    /// Index of the last entry it applied.
    pub applied: Option<u64>,
    /// Index of the last entry in its snapshot.
    pub snapshot: Option<u64>,
    /// Every member, by id.
    pub members: Vec<MemberStatus>,
    /// Digest of the state after the entry `applied`, equal on members that applied the same
    /// entries. Set only in answers of the members' service.
    pub state_digest: Option<Vec<u8>>,
    /// The cluster's level, which every member's build has.
    pub level: u32,
    /// After a change that accepted a loss: what the voters lacked.
    pub accepted_loss: Option<String>,
}

/// One member of the group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberStatus {
    /// Its id.
    pub id: u64,
    /// host:port of its internal address.
    pub address: String,
    /// Whether it votes now. If not, it is a learner.
    pub voter: bool,
    /// Whether it will be a voter when the running change is complete. `None` if there is no
    /// change. A change takes milliseconds; one that remains was interrupted.
    pub will_vote: Option<bool>,
    /// Whether it leads.
    pub leader: bool,
    /// Index of the last entry it is known to have; only the leader knows.
    pub matched: Option<u64>,
    /// How many of the leader's entries it lacks. Only the leader knows, once the member has answered it.
    pub lag: Option<u64>,
    /// Whether it has answered the leader within ten heartbeats. Set only locally on the
    /// leader.
    pub answers: Option<bool>,
    /// How many referenced blobs its disk lacks, if it has checked and answered. Set only in
    /// answers of the members' service.
    pub missing_blobs: Option<u64>,
    /// How many of those no member has. Set only in answers of the members' service.
    pub lost_blobs: Option<u64>,
    /// The level of its build, if it answered. Set only in answers of the members' service.
    pub level: Option<u32>,
}

// === impl ClusterStatus ===

impl ClusterStatus {
    /// Builds the status from this member's own view.
    pub(crate) fn of(group: &Group) -> Self {
        let metrics = group.raft.metrics().borrow_watched().clone();
        let leader = group.leader_in(&metrics).map(|leader| leader.id);
        let membership = metrics.membership_config.membership();
        let voters: Vec<u64> = membership.voter_ids().collect();
        let will_vote = |id: u64| match membership.get_joint_config().as_slice() {
            [before, .., after] if before.contains(&id) != after.contains(&id) => {
                Some(after.contains(&id))
            }
            _ => None,
        };
        let members = membership.nodes().map(|(&id, member)| {
            let matched = leader.and(matched(&metrics, id, &group.network));
            let answers = matched.map(|_| id == metrics.id || group.network.hears(id));
            // A member that has been silent since the election may have any part of the log.
            let known = matched.filter(|matched| matched.is_some() || answers == Some(true));
            MemberStatus {
                id,
                address: member.address.clone(),
                voter: voters.contains(&id),
                will_vote: will_vote(id),
                leader: leader == Some(id),
                matched: matched.flatten(),
                lag: known.map(|matched| lag(&metrics, matched)),
                answers,
                missing_blobs: None,
                lost_blobs: None,
                level: None,
            }
        });
        Self {
            cluster: group.identity.cluster.clone(),
            member: group.identity.member,
            leader,
            term: metrics.current_term,
            last_log: metrics.last_log_index,
            applied: metrics.last_applied.map(|id| id.index),
            snapshot: metrics.snapshot.map(|id| id.index),
            members: members.collect(),
            state_digest: None,
            accepted_loss: None,
            level: group.facts.read(State::level),
        }
    }
}

/// Returns the last entry that a member has, if this member leads and replicates to it.
pub(super) fn matched(metrics: &Metrics, id: u64, network: &Network) -> Option<Option<u64>> {
    if !leads(metrics, network) {
        return None;
    }
    if id == metrics.id {
        return Some(metrics.last_log_index);
    }
    let replication = metrics.replication.as_ref()?;
    Some(replication.get(&id)?.map(|matched| matched.index))
}

/// Returns how many of the leader's entries follow `matched`.
pub(super) fn lag(metrics: &Metrics, matched: Option<u64>) -> u64 {
    let next = |index: Option<u64>| index.map_or(0, |index| index + 1);
    next(metrics.last_log_index).saturating_sub(next(matched))
}
