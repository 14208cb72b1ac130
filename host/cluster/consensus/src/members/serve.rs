//! The gRPC service for members and operators.

use std::sync::Arc;

use aureole_ledger::{Command, LEVEL};
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::members_server::Members as MembersRpc;
use tonic::{Request, Response, Status};

use super::forward::{Origin, SelfReport, Verb};
use super::trail::{AuditFailure, AuditRecorder, is_passed_on};
use super::{ClusterStatus, MemberError, MemberStatus, Requester};
use crate::group::Group;
use crate::runtime::apart;

/// The service for operators and members.
#[derive(Clone, Debug)]
pub struct MembersService {
    group: Arc<Group>,
    audit: AuditRecorder,
}

type Reply = Result<Response<v1::ClusterStatus>, Status>;

// === impl MembersService ===

impl MembersService {
    pub(crate) fn new(group: Arc<Group>, audit: AuditRecorder) -> Self {
        Self { group, audit }
    }

    /// Adds the digest of this member's state. That reads the whole state, so it runs on another
    /// thread.
    async fn stamp(&self, status: &mut ClusterStatus) {
        let facts = Arc::clone(&self.group.facts);
        let stamp = apart(move || facts.stamp()).await;
        if let Ok((applied, Ok(digest))) = stamp {
            status.applied = applied;
            status.state_digest = Some(digest.as_bytes().to_vec());
        }
    }

    /// Adds each member's number of missing blobs and the level of its build. Only the member
    /// itself knows these, so all are asked concurrently, unless another member forwarded the
    /// request.
    async fn ask_members(&self, status: &mut ClusterStatus, forwarded: bool) {
        let me = self.group.identity.member;
        let storage = self.group.fitness.storage();
        let own = SelfReport {
            missing: storage.lacks,
            lost: storage.lost,
            level: LEVEL,
        };
        let asked = status.members.iter().map(|member| async move {
            match member.id == me {
                true => Some(own),
                false if forwarded => None,
                false => self.group.ask_itself(member.id, &member.address).await,
            }
        });
        let told = futures::future::join_all(asked).await;
        for (member, told) in status.members.iter_mut().zip(told) {
            member.missing_blobs = told.and_then(|told| told.missing);
            member.lost_blobs = told.and_then(|told| told.lost);
            member.level = told.map(|told| told.level);
        }
    }

    /// Carries out a change, or forwards it. The change is completed and recorded even if the
    /// caller disconnects.
    async fn carry_out(&self, verb: Verb, asked: Origin) -> Reply {
        let (group, audit) = (Arc::clone(&self.group), self.audit.clone());
        let done = tokio::spawn(async move {
            let (status, act) = group.carry_out(verb, &asked).await;
            if let (Some(act), Some(actor)) = (act, &asked.actor) {
                let _logged = audit.record(act, actor).await;
            }
            status
        });
        let done = done.await;
        let status = done.map_err(|error| Status::unavailable(error.to_string()))?;
        let status = status.map_err(|error| refuse(&error))?;
        Ok(Response::new(status.into()))
    }
}

fn refuse(error: &MemberError) -> Status {
    Status::new(error.code(), error.to_string())
}

#[tonic::async_trait]
impl MembersRpc for MembersService {
    async fn status(&self, request: Request<v1::MembersRequest>) -> Reply {
        let v1::MembersRequest {
            forwarded,
            brief,
            recount,
        } = request.into_inner();
        let mut status = self.group.status(forwarded).await;
        if status.member == self.group.identity.member && !brief {
            self.stamp(&mut status).await;
        }
        self.ask_members(&mut status, forwarded).await;
        let mut status = v1::ClusterStatus::from(status);
        if let Some(recount) = recount {
            let holdings = self.group.holdings(recount).await;
            status.holdings = Some(v1::Holdings {
                lacking: holdings.lacking,
                fetched_tasks: holdings.fetched_tasks,
            });
        }
        Ok(Response::new(status))
    }

    async fn add(&self, request: Request<v1::AddMemberRequest>) -> Reply {
        let requester = Requester::of(&request);
        let v1::AddMemberRequest {
            id,
            address,
            forwarded,
            actor,
            accept_loss,
        } = request.into_inner();
        let verb = Verb::Add {
            id,
            address,
            accept_loss,
        };
        self.carry_out(verb, requester.into_origin(forwarded, actor))
            .await
    }

    async fn remove(&self, request: Request<v1::RemoveMemberRequest>) -> Reply {
        let requester = Requester::of(&request);
        let v1::RemoveMemberRequest {
            id,
            forwarded,
            actor,
            accept_loss,
        } = request.into_inner();
        let verb = Verb::Remove { id, accept_loss };
        self.carry_out(verb, requester.into_origin(forwarded, actor))
            .await
    }

    async fn transfer(&self, request: Request<v1::TransferLeaderRequest>) -> Reply {
        let requester = Requester::of(&request);
        let v1::TransferLeaderRequest {
            id,
            forwarded,
            actor,
        } = request.into_inner();
        let verb = Verb::Transfer { id };
        self.carry_out(verb, requester.into_origin(forwarded, actor))
            .await
    }

    async fn record(
        &self,
        request: Request<v1::RecordActRequest>,
    ) -> Result<Response<v1::RecordActReply>, Status> {
        if !Requester::of(&request).is_member {
            let why = "only a coordinator may record administrative acts";
            return Err(Status::permission_denied(why));
        }
        let command = Command::decode(&request.into_inner().command);
        let command = command.map_err(|error| Status::invalid_argument(error.to_string()))?;
        if !is_passed_on(&command) {
            let why = format!("{} is not an administrative act", command.name());
            return Err(Status::invalid_argument(why));
        }
        match self.audit.put(command).await {
            Ok(()) => Ok(Response::new(v1::RecordActReply {})),
            Err(AuditFailure::Missed(why)) => Err(Status::unavailable(why)),
            Err(AuditFailure::Refused(why)) => Err(Status::invalid_argument(why)),
        }
    }
}

// === impl ClusterStatus ===

impl From<ClusterStatus> for v1::ClusterStatus {
    fn from(status: ClusterStatus) -> Self {
        let members = status.members.into_iter().map(|member| v1::MemberStatus {
            id: member.id,
            address: member.address,
            voter: member.voter,
            will_vote: member.will_vote,
            leader: member.leader,
            matched: member.matched,
            lag: member.lag,
            missing_blobs: member.missing_blobs,
            lost_blobs: member.lost_blobs,
            level: member.level,
        });
        Self {
            cluster: status.cluster,
            member: status.member,
            leader: status.leader,
            term: status.term,
            last_log: status.last_log,
            applied: status.applied,
            snapshot: status.snapshot,
            members: members.collect(),
            state_digest: status.state_digest,
            level: status.level,
            accepted_loss: status.accepted_loss,
            holdings: None,
        }
    }
}

impl From<v1::ClusterStatus> for ClusterStatus {
    fn from(status: v1::ClusterStatus) -> Self {
        let members = status.members.into_iter().map(|member| MemberStatus {
            id: member.id,
            address: member.address,
            voter: member.voter,
            will_vote: member.will_vote,
            leader: member.leader,
            matched: member.matched,
            lag: member.lag,
            answers: None,
            missing_blobs: member.missing_blobs,
            lost_blobs: member.lost_blobs,
            level: member.level,
        });
        Self {
            cluster: status.cluster,
            member: status.member,
            leader: status.leader,
            term: status.term,
            last_log: status.last_log,
            applied: status.applied,
            snapshot: status.snapshot,
            members: members.collect(),
            state_digest: status.state_digest,
            level: status.level,
            accepted_loss: status.accepted_loss,
        }
    }
}
