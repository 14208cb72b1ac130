//! Accepts changes on any member: the leader carries them out, the others forward them.

use std::time::Duration;

use aureole_channels::Channel;
use aureole_ledger::AuditAction;
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::members_client::MembersClient;
use openraft::rt::WatchReceiver as _;
use tonic::{Code, Response, Status};

use super::{ClusterStatus, MemberError, UnsafeChange};
use crate::group::{Group, Leader};
use crate::limits::{FORWARD_PATIENCE, HELLO_PATIENCE};

/// A change of the members.
#[derive(Clone, Debug)]
pub(crate) enum Verb {
    Add {
        id: u64,
        address: String,
        accept_loss: bool,
    },
    Remove {
        id: u64,
        accept_loss: bool,
    },
    Transfer {
        id: u64,
    },
}

/// Where a change comes from.
#[derive(Clone, Debug, Default)]
pub(crate) struct Origin {
    /// Whether another member forwarded it. It is forwarded only once.
    pub(crate) forwarded: bool,
    /// The person or service that requested it. `None` if a member acts on its own.
    pub(crate) actor: Option<String>,
}

type Answer = Result<Response<v1::ClusterStatus>, Status>;

/// What only a member itself knows.
#[derive(Clone, Copy, Debug)]
pub(super) struct SelfReport {
    /// The blobs that its disk lacks, if it has checked.
    pub(super) missing: Option<u64>,
    /// Those of them that no member has.
    pub(super) lost: Option<u64>,
    /// The level of its build.
    pub(super) level: u32,
}

// === impl Group ===

impl Group {
    /// Returns the state of the group as the leader sees it, or this member's view if no leader
    /// answers.
    pub(crate) async fn status(&self, forwarded: bool) -> ClusterStatus {
        if let Some(leader) = self.other_leader().filter(|_| !forwarded) {
            let request = v1::MembersRequest {
                forwarded: true,
                brief: false,
                recount: None,
            };
            let send =
                |mut client: MembersClient<Channel>| async move { client.status(request).await };
            match self.pass_on(&leader, HELLO_PATIENCE, send).await {
                Ok(status) => return status,
                Err(error) => tracing::debug!(%error, "the leader did not return its status"),
            }
        }
        ClusterStatus::of(self)
    }

    /// Asks a member about itself. `None` if it does not answer.
    pub(super) async fn ask_itself(&self, id: u64, address: &str) -> Option<SelfReport> {
        let mut client = MembersClient::new(self.network.channel(id, address).ok()?);
        let request = v1::MembersRequest {
            forwarded: true,
            brief: true,
            recount: None,
        };
        let answer = tokio::time::timeout(HELLO_PATIENCE, client.status(request)).await;
        let members = answer.ok()?.ok()?.into_inner().members;
        let member = members.into_iter().find(|member| member.id == id)?;
        Some(SelfReport {
            missing: member.missing_blobs,
            lost: member.lost_blobs,
            level: member.level?,
        })
    }

    /// Carries out a change, or forwards it to the leader. Also returns the act to record if the
    /// change happened here. The leader records forwarded changes itself.
    pub(crate) async fn carry_out(
        &self,
        verb: Verb,
        asked: &Origin,
    ) -> (Result<ClusterStatus, MemberError>, Option<AuditAction>) {
        if let Some(leader) = self.other_leader().filter(|_| !asked.forwarded) {
            let actor = asked.actor.clone();
            let passed = self.pass_on(&leader, FORWARD_PATIENCE, |client| {
                send(client, verb, actor)
            });
            return (passed.await, None);
        }
        // One change at a time, so that any difference afterwards was caused by this one.
        let _one = self.changing.lock().await;
        if let Err(error) = self.must_lead() {
            return (Err(error), None);
        }
        let (before, act) = (self.membership(), verb.act());
        let done = match verb {
            Verb::Add {
                id,
                address,
                accept_loss,
            } => self.add(id, &address, accept_loss).await,
            Verb::Remove { id, accept_loss } => self.remove(id, accept_loss).await,
            // The policy has its own checks, and at a shutdown any successor is better than none.
            Verb::Transfer { id } if asked.actor.is_some() && self.lacks_history(id).await => {
                Err(MemberError::LacksHistory { id })
            }
            Verb::Transfer { id } => self.transfer(id).await.map(|()| None),
        };
        let is_done = match act {
            AuditAction::LeaderMoved { member } => done.is_ok() && member != self.identity.member,
            // A half-finished change counts too, because a learner gets the whole state.
            _ => self.membership() != before,
        };
        let status = done.map(|accepted_loss| ClusterStatus {
            accepted_loss,
            ..ClusterStatus::of(self)
        });
        (status, is_done.then_some(act))
    }

    fn other_leader(&self) -> Option<Leader> {
        let leader = self.leader_in(&self.raft.metrics().borrow_watched());
        leader.filter(|leader| leader.id != self.identity.member)
    }

    async fn pass_on<F>(
        &self,
        leader: &Leader,
        patience: Duration,
        send: impl FnOnce(MembersClient<Channel>) -> F + Send,
    ) -> Result<ClusterStatus, MemberError>
    where
        F: Future<Output = Answer> + Send,
    {
        let client = MembersClient::new(self.network.channel(leader.id, &leader.address)?);
        let answer = tokio::time::timeout(patience, send(client)).await;
        let answer = answer.map_err(|_| MemberError::Undecided { waited: patience })?;
        let failed = |status: Status| MemberError::Leader {
            leader: leader.id,
            code: status.code(),
            message: status.message().to_owned(),
        };
        Ok(answer.map_err(failed)?.into_inner().into())
    }
}

async fn send(mut client: MembersClient<Channel>, verb: Verb, actor: Option<String>) -> Answer {
    let forwarded = true;
    match verb {
        Verb::Add {
            id,
            address,
            accept_loss,
        } => {
            let request = v1::AddMemberRequest {
                accept_loss,
                id,
                address,
                forwarded,
                actor,
            };
            client.add(request).await
        }
        Verb::Remove { id, accept_loss } => {
            let request = v1::RemoveMemberRequest {
                accept_loss,
                id,
                forwarded,
                actor,
            };
            client.remove(request).await
        }
        Verb::Transfer { id } => {
            let request = v1::TransferLeaderRequest {
                id,
                forwarded,
                actor,
            };
            client.transfer(request).await
        }
    }
}

// === impl Verb ===

impl Verb {
    /// The act that is recorded on the trail after the change.
    fn act(&self) -> AuditAction {
        match self {
            Self::Add { id, address, .. } => AuditAction::MemberAdded {
                member: *id,
                address: address.clone(),
            },
            Self::Remove { id, .. } => AuditAction::MemberRemoved { member: *id },
            Self::Transfer { id } => AuditAction::LeaderMoved { member: *id },
        }
    }
}

// === impl MemberError ===

impl MemberError {
    /// The error's gRPC code.
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::NoLeader
            | Self::Undecided { .. }
            | Self::Stopped { .. }
            | Self::NotTaken { .. }
            | Self::Unreachable { .. }
            | Self::LacksHistory { .. }
            | Self::Behind { .. } => Code::Unavailable,
            // The caller waits for the copies, and repeats the request.
            Self::Unsafe(UnsafeChange::Incomplete(_)) => Code::Aborted,
            Self::Unknown { .. } => Code::NotFound,
            Self::Full { .. } => Code::ResourceExhausted,
            Self::Dial(_) => Code::InvalidArgument,
            Self::Leader { code, .. } => *code,
            Self::LastVoter { .. }
            | Self::Unsafe(UnsafeChange::NoMajority { .. })
            | Self::NoAddress
            | Self::Another { .. }
            | Self::NotEmpty { .. }
            | Self::Earlier { .. }
            | Self::OtherSettings { .. }
            | Self::LostDisk { .. }
            | Self::Learner { .. }
            | Self::Refused { .. } => Code::FailedPrecondition,
        }
    }
}
