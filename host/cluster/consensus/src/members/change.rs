//! Changes the members on the leader, one change at a time: `carry_out` holds the lock `changing`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use aureole_ledger::{CertificateId, State};
use openraft::errors::{ClientWriteError, RaftError};
use openraft::rt::WatchReceiver as _;
use openraft::{ChangeMembers, Membership};

use super::MemberError;
use super::status::{lag, matched};
use crate::group::Group;
use crate::limits::{CATCH_UP_LAG_MAX, CATCH_UP_PATIENCE, MEMBERS_MAX, PROPOSE_PATIENCE};
use crate::proposer::{ProposeError, ask_for_lease, is_early, write_nothing};
use crate::raft::{Member, Metrics};

// === impl Group ===

impl Group {
    /// Adds a member, or updates its address. Returns when it is a voter and the change of the
    /// voters is complete, with the loss that was accepted.
    pub(crate) async fn add(
        &self,
        id: u64,
        address: &str,
        accepts_loss: bool,
    ) -> Result<Option<String>, MemberError> {
        if self.address.is_empty() {
            return Err(MemberError::NoAddress);
        }
        let known = self.members();
        if !known.contains_key(&id) && known.len() >= MEMBERS_MAX {
            return Err(MemberError::Full {
                members: known.len(),
                max: MEMBERS_MAX,
            });
        }
        // Afterwards the state has any level that the previous leader raised.
        write_nothing(self).await.map_err(unwritten)?;
        let (member, certificate) = self.ask(id, address, known.get(&id)).await?;
        let nodes = BTreeMap::from([(id, member.clone())]);
        match known.get(&id) {
            // `ask` has confirmed that the same member answers at the new address.
            Some(stands) if *stands != member => {
                self.change(ChangeMembers::SetNodes(nodes)).await?;
            }
            Some(_) => {}
            None => self.change(ChangeMembers::AddNodes(nodes)).await?,
        }
        let admitted = self.admit((id, member.incarnation), certificate);
        admitted.await.map_err(unwritten)?;
        let (mut voters, mut loss) = (self.next_voters(), None);
        if voters.insert(id) {
            self.catch_up(id).await?;
            loss = self.check_voters(&voters, accepts_loss).await?;
        }
        // Do this even for a voter, to finish a change that was interrupted between its two
        // entries. Otherwise it changes nothing.
        self.change(ChangeMembers::AddVoterIds(BTreeSet::from([id])))
            .await?;
        Ok(loss)
    }

    /// Asks for the identity and the certificate of the member at an address, and refuses a member that must not be
    /// added.
    async fn ask(
        &self,
        id: u64,
        address: &str,
        stands: Option<&Member>,
    ) -> Result<(Member, Option<CertificateId>), MemberError> {
        let tls = self.tls.as_ref();
        if id == self.identity.member {
            let mut me = self.me();
            me.address = address.to_owned();
            return Ok((me, tls.map(|tls| tls.certificate())));
        }
        self.network.resolve(address).await;
        let hello = self
            .network
            .hello_by(tls.map(|tls| tls.dial_newcomer()), address)
            .await;
        let (hello, certificate) =
            hello.map_err(|error| MemberError::unreachable(id, address, &error))?;
        if hello.member != id {
            return Err(MemberError::Another {
                id,
                address: address.to_owned(),
                found: hello.member,
            });
        }
        match stands {
            Some(stands) if stands.incarnation != hello.incarnation => {
                return Err(MemberError::LostDisk { id });
            }
            None if hello.has_data => {
                return Err(MemberError::NotEmpty {
                    id,
                    address: address.to_owned(),
                });
            }
            _ => {}
        }
        let cluster = self.facts.read(State::level);
        if hello.level < cluster {
            return Err(MemberError::Earlier {
                id,
                address: address.to_owned(),
                level: hello.level,
                cluster,
            });
        }
        // Another build may report other settings, or none.
        let mut differing = self.settings.clone();
        differing.retain(|name, ours| {
            hello
                .settings
                .get(name)
                .is_some_and(|theirs| theirs != ours)
        });
        if !differing.is_empty() && !self.voters().contains(&id) {
            return Err(MemberError::OtherSettings {
                id,
                address: address.to_owned(),
                settings: differing.into_keys().collect(),
            });
        }
        let member = Member {
            address: address.to_owned(),
            incarnation: hello.incarnation,
        };
        Ok((member, certificate))
    }

    /// Waits until a learner has nearly the whole log.
    async fn catch_up(&self, id: u64) -> Result<(), MemberError> {
        let near = |metrics: &Metrics| {
            matched(metrics, id, &self.network)
                .is_some_and(|at| at.is_some() && lag(metrics, at) <= CATCH_UP_LAG_MAX)
        };
        let waited = self
            .raft
            .wait(Some(CATCH_UP_PATIENCE))
            .metrics(near, "a new member that has caught up")
            .await;
        let metrics = self.raft.metrics().borrow_watched().clone();
        waited.map(|_| ()).map_err(|_| MemberError::Behind {
            id,
            lag: lag(&metrics, matched(&metrics, id, &self.network).flatten()),
            waited: CATCH_UP_PATIENCE,
        })
    }

    /// Removes a member, and returns the loss that was accepted. It may be dead; it may be this one.
    pub(crate) async fn remove(
        &self,
        id: u64,
        accepts_loss: bool,
    ) -> Result<Option<String>, MemberError> {
        if !self.members().contains_key(&id) {
            return Err(MemberError::Unknown { id });
        }
        self.note_certificates().await;
        let (leaving, mut voters) = (BTreeSet::from([id]), self.next_voters());
        if !self.voters().contains(&id) {
            self.change(ChangeMembers::RemoveNodes(leaving)).await?;
            return Ok(None);
        }
        let loss = match voters.remove(&id) {
            _ if voters.is_empty() => return Err(MemberError::LastVoter { id }),
            true => self.check_voters(&voters, accepts_loss).await?,
            // An interrupted removal was checked when it began.
            false => None,
        };
        // The member is not kept as a learner: it is gone once the second entry is committed.
        self.change(ChangeMembers::RemoveVoters(leaving)).await?;
        Ok(loss)
    }

    /// Commits a change of the members.
    async fn change(&self, change: ChangeMembers<u64, Member>) -> Result<(), MemberError> {
        let began = tokio::time::Instant::now();
        let changed = async {
            loop {
                match self.raft.change_membership(change.clone(), false).await {
                    // A repeated change also finishes one that was refused between its two entries.
                    Err(RaftError::APIError(error)) if is_early(&error) && self.leads() => {
                        ask_for_lease(self).await;
                    }
                    decided => break decided,
                }
            }
        };
        let decided = tokio::time::timeout(PROPOSE_PATIENCE, changed).await;
        let decided = decided.map_err(|_| undecided(PROPOSE_PATIENCE))?;
        match decided {
            Ok(_) => {
                self.step_down_if_removed().await;
                Ok(())
            }
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_))) => {
                Err(MemberError::NoLeader)
            }
            Err(RaftError::APIError(ClientWriteError::LogEntryDiscarded(_))) => {
                Err(undecided(began.elapsed()))
            }
            Err(RaftError::APIError(refused)) => Err(MemberError::Refused {
                reason: refused.to_string(),
            }),
            Err(RaftError::Fatal(fatal)) => Err(MemberError::Stopped {
                reason: fatal.to_string(),
            }),
        }
    }

    pub(super) fn must_lead(&self) -> Result<(), MemberError> {
        if self.leads() {
            Ok(())
        } else {
            Err(MemberError::NoLeader)
        }
    }

    /// The members and voters, as this member knows them.
    pub(super) fn membership(&self) -> Membership<u64, Member> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.membership().clone()
    }

    pub(crate) fn members(&self) -> BTreeMap<u64, Member> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let nodes = metrics.membership_config.membership().nodes();
        nodes.map(|(&id, member)| (id, member.clone())).collect()
    }

    /// The voters once an unfinished change is complete.
    fn next_voters(&self) -> BTreeSet<u64> {
        let membership = self.membership();
        membership
            .get_joint_config()
            .last()
            .cloned()
            .unwrap_or_default()
    }

    /// All voters. During a change, both the old and the new ones.
    pub(crate) fn voters(&self) -> BTreeSet<u64> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.membership().voter_ids().collect()
    }

    pub(crate) fn member(&self, id: u64) -> Option<Member> {
        self.members().remove(&id)
    }
}

/// Converts the error of an unwritten entry for the caller that changes the members.
pub(super) fn unwritten(error: ProposeError) -> MemberError {
    match error {
        ProposeError::NotLeader { .. } => MemberError::NoLeader,
        ProposeError::Undecided { waited } => undecided(waited),
        other => MemberError::Stopped {
            reason: other.to_string(),
        },
    }
}

fn undecided(waited: Duration) -> MemberError {
    MemberError::Undecided { waited }
}
