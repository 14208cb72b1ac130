//! Decides when this member starts an election: if it has lost the leader, and most of the others
//! have lost it too (Ongaro, *Consensus: bridging theory and practice*, section 9.6).
//!
//! Otherwise this member would increase its term, and the leader would step down at that, even if only this member was
//! disconnected. openraft can ask the others too, but knows none of the rules below.
//!
//! openraft repeats an election after a fixed time. If disks or links are slower than that, each election would
//! cancel the one before. So a member waits after a slow write, and twice as long after each election without a winner.
//!
//! A member that most others did not answer in time was cut off, and the leader may be well. So when they answer again,
//! it gives the leader time to reconnect. Otherwise each stall of the whole network would bring a new leader.
//!
//! During a transfer of leadership on slow disks, the others' usual wait would end just before the successor's first
//! append, and they would cancel its election with their own. So they wait longer for a successor.
//!
//! The same requests detect two kinds of members that must stop: one that was removed from the
//! group, and one that was started from a copy of another member's folder. Two processes with the
//! same vote could elect two leaders.

use std::sync::Arc;
use std::time::Duration;

use aureole_protocol::internal::v1;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use openraft::ServerState;
use openraft::rt::WatchReceiver as _;
use tokio::time::{Instant, sleep};

use super::Group;
use crate::limits::RECORD_PATIENCE;
use crate::network::PeerError;
use crate::network::message::HandOver;
use crate::raft::{StoredMembership, Vote};

/// Why a member must stop.
type Reason = String;

/// The elections that this member has seen since it last had a leader.
struct Elections {
    count: u32,
    term: u64,
    /// Until when the newest one may still bring a leader.
    open_until: Instant,
    /// When the others' silence last kept this member from a majority.
    cut_off_at: Option<Instant>,
}

/// A successor whose election this member must not disturb.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AwaitedSuccessor {
    /// The vote that it asks for.
    vote: Vote,
    /// The vote of the leader that has named it.
    predecessor: Vote,
    since: Instant,
}

impl AwaitedSuccessor {
    /// The term in which it stands.
    pub(super) const fn term(self) -> u64 {
        self.vote.leader_id.term
    }
}

/// What the others say when this member asks whether it may stand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PreVote {
    Granted,
    Refused,
    /// Half of the voters or more did not answer in time.
    Unanswered,
}

/// Enables elections whenever this member may stand, until the member stops.
pub(crate) async fn stand_when_leaderless(group: Arc<Group>) {
    let (mut was_member, mut led) = (false, None);
    let metrics = group.raft.metrics();
    let mut elections = Elections {
        count: 0,
        term: metrics.borrow_watched().current_term,
        open_until: Instant::now(),
        cut_off_at: None,
    };
    while metrics.borrow_watched().running_state.is_ok() && group.halt.reason().is_none() {
        if metrics.borrow_watched().state == ServerState::Leader {
            led = Some(Instant::now());
        }
        group.note_silence(led);
        group.forget_late_successor();
        group.step_down_if_removed().await;
        let stands = match elections.must_wait(&group) {
            true => Ok(false),
            false => group
                .pre_vote(was_member)
                .await
                .map(|it| elections.may_stand(it, &group)),
        };
        was_member |= group.facts.members(|members| group.is_in(members));
        match stands {
            // An election may have begun while the others answered.
            Ok(stands) => group
                .raft
                .runtime_config()
                .elect(stands && !elections.must_wait(&group)),
            // A leader that removed itself keeps running long enough to record that act.
            Err(_) if led.is_some_and(|led| led.elapsed() < RECORD_PATIENCE) => {}
            Err(reason) => return group.halt.stop(&group.raft, reason),
        }
        sleep(group.timeouts.candidacy_pause()).await;
    }
}

// === impl Elections ===

impl Elections {
    /// Returns whether this member has a leader, or should wait for the result of an election.
    fn must_wait(&mut self, group: &Group) -> bool {
        let (now, term) = (
            Instant::now(),
            group.raft.metrics().borrow_watched().current_term,
        );
        let is_new = std::mem::replace(&mut self.term, term) != term;
        if group.hears_leader() {
            (self.count, self.open_until, self.cut_off_at) = (0, now, None);
            return true;
        }
        if is_new {
            self.count = self.count.saturating_add(1);
            self.open_until = now + group.timeouts.election_backoff(self.count);
        }
        let has_just_written = group.network.last_write().is_some_and(|write| {
            let pause = |ended| group.timeouts.pause_after_write(ended - write.began);
            write.ended.is_none_or(|ended| now < ended + pause(ended))
        });
        has_just_written || now < self.open_until || group.awaits_successor()
    }

    fn may_stand(&mut self, answer: PreVote, group: &Group) -> bool {
        if answer == PreVote::Unanswered {
            self.cut_off_at = Some(Instant::now());
        }
        // The leader replaces a connection only after an append on it has timed out.
        let reconnect = group.timeouts.member_silence() + group.timeouts.leaders_lease();
        answer == PreVote::Granted && self.cut_off_at.is_none_or(|at| at.elapsed() >= reconnect)
    }
}

// === impl Group ===

impl Group {
    /// Notes that this member has just accepted entries or a heartbeat from a leader.
    pub(crate) fn heard_leader(&self) {
        self.heard.send_replace(Some(Instant::now()));
        self.misses(false);
    }

    /// Keeps this member from standing while a successor is being elected.
    pub(crate) fn await_successor(&self, hand_over: &HandOver) {
        self.awaited.send_replace(Some(AwaitedSuccessor {
            vote: hand_over.successors_vote(),
            predecessor: hand_over.vote.into(),
            since: Instant::now(),
        }));
    }

    /// Returns the vote of the leader that has named this candidate its successor. openraft then lets that leader's
    /// lease block no vote. Its own messages for this are unknown to members of 0.2.0.
    pub(crate) fn predecessor_of(&self, candidate: Vote) -> Option<Vote> {
        let awaited = (*self.awaited.borrow())?;
        (awaited.vote == candidate).then_some(awaited.predecessor)
    }

    /// A leader whose successor never stood for election goes on.
    fn forget_late_successor(&self) {
        let patience = self.timeouts.succession(self.last_sync());
        let is_late = |awaited: &mut AwaitedSuccessor| awaited.since.elapsed() >= patience;
        (self.awaited).send_if_modified(|awaited| awaited.take_if(is_late).is_some());
    }

    fn awaits_successor(&self) -> bool {
        let Some(awaited) = *self.awaited.borrow() else {
            return false;
        };
        // Its victory and any later election both bring a higher vote.
        self.raft.metrics().borrow_watched().vote <= awaited.vote
    }

    /// Returns how long the newest write to the log took, or has taken so far.
    pub(crate) fn last_sync(&self) -> Duration {
        let write = self.network.last_write();
        write.map_or(Duration::ZERO, |write| {
            write.ended.unwrap_or_else(Instant::now) - write.began
        })
    }

    /// Notes whether this member has heard no leader for so long that the others may have elected
    /// another. Its own time as the leader does not count as silence.
    fn note_silence(&self, led: Option<Instant>) {
        // The leader's messages wait behind a write.
        if self.writing_since().is_some() {
            return;
        }
        let heard = (*self.heard.borrow()).max(led);
        let is_silent = heard.is_none_or(|heard| heard.elapsed() > self.timeouts.quorum_silence());
        self.misses(is_silent && !self.leads());
    }

    fn misses(&self, now: bool) {
        let differs = |misses: &mut bool| std::mem::replace(misses, now) != now;
        self.misses_leader.send_if_modified(differs);
    }

    /// Returns whether this member leads with a majority, or has just heard from a leader.
    pub(crate) fn hears_leader(&self) -> bool {
        let heard = *self.heard.borrow();
        self.leads() || heard.is_some_and(|heard| heard.elapsed() < self.timeouts.leaders_lease())
    }

    /// Returns whether the caller was removed by a membership change that it does not know yet.
    pub(crate) fn has_removed(&self, caller: &v1::KnownMember) -> bool {
        self.facts.members(|members| {
            let at = members.log_id().map_or(0, |at| at.index);
            at > caller.since && !is_in(members, caller.member, caller.incarnation)
        })
    }

    /// Returns whether this member, with its current incarnation, is among `members`.
    pub(crate) fn is_in(&self, members: &StoredMembership) -> bool {
        is_in(members, self.identity.member, self.identity.incarnation)
    }

    /// Asks every member whether this one may stand for election, and also its own address. An
    /// error is the reason why this member must stop.
    async fn pre_vote(&self, was_member: bool) -> Result<PreVote, Reason> {
        let members = self
            .raft
            .metrics()
            .borrow_watched()
            .membership_config
            .clone();
        if !self.is_in(&members) {
            let removed = was_member && self.facts.members(|members| !self.is_in(members));
            return if removed {
                Err(self.removed())
            } else {
                Ok(PreVote::Granted)
            };
        }
        let me = self.identity.member;
        let caller = v1::KnownMember {
            member: me,
            incarnation: self.identity.incarnation,
            since: members.log_id().map_or(0, |at| at.index),
        };
        let voters = members.voter_ids().count();
        let asked = members.nodes().map(|(&id, member)| async move {
            let answer = match id == me {
                true => self
                    .network
                    .hello(&member.address)
                    .await
                    .map(|hello| (hello, None)),
                false => self.network.peer(id, member).pre_vote(caller).await,
            };
            (id, answer)
        });
        let mut answers: FuturesUnordered<_> = asked.collect();
        let (mut votes, mut silent, mut is_alone) = (1, 0, false);
        let is_voter = |id| members.membership().voter_ids().any(|voter| voter == id);
        while let Some((id, answer)) = answers.next().await {
            match answer {
                Ok((hello, _)) if id == me => {
                    self.is_itself(&hello)?;
                    is_alone = true;
                }
                Ok((hello, _)) if hello.removed() => return Err(self.removed()),
                Ok((hello, newest)) if is_voter(id) => {
                    // A member with a newer log would refuse its vote, and is about to stand itself.
                    votes += usize::from(!hello.hears_leader() && newest <= self.network.newest());
                }
                Ok(_) => {}
                Err(error) => {
                    tracing::debug!(%error, "a member does not say whether it hears a leader");
                    is_alone |= id == me;
                    silent += usize::from(
                        id != me && is_voter(id) && matches!(error, PeerError::Silent { .. }),
                    );
                }
            }
            if is_alone && votes > voters / 2 {
                return Ok(PreVote::Granted);
            }
        }
        Ok(match votes > voters / 2 {
            true => PreVote::Granted,
            false if 2 * silent >= voters => PreVote::Unanswered,
            false => PreVote::Refused,
        })
    }

    /// Returns an error if another process answers as this member.
    fn is_itself(&self, hello: &v1::HelloReply) -> Result<(), Reason> {
        let me = self.identity.member;
        if hello.member != me || hello.process == Some(self.process) {
            return Ok(());
        }
        Err(format!(
            "another process runs as member {me} at its address: this process was started from a \
             copy of its folder, and must stay stopped. To have another coordinator, start it with a \
             new folder and its own id, and add it to the group"
        ))
    }

    fn removed(&self) -> Reason {
        format!(
            "member {} was removed from the group. Keep its folder until the cluster has all its data. To bring \
             the member back, start it to join on a new folder, and add it again",
            self.identity.member
        )
    }
}

fn is_in(members: &StoredMembership, id: u64, incarnation: u64) -> bool {
    let known = members.membership().get_node(&id);
    known.is_some_and(|member| member.incarnation == incarnation)
}
