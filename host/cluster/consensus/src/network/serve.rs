//! Serves the requests of other members.
//!
//! A message for another cluster, another member or another incarnation is refused before its
//! payload is read. An entry with an unknown command stops this member, because skipping it would
//! make its state differ from the others'. The same applies to a snapshot from a newer version.

use std::sync::Arc;

use aureole_ledger::{LEVEL, State, StateError};
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::raft_server::Raft as RaftRpc;
use futures::stream::Empty;
use openraft::errors::{Fatal, RaftError};
use openraft::raft::{AppendError, AppendResult};
use openraft::rt::WatchReceiver as _;
use serde::Serialize;
use tokio::sync::Semaphore;
use tonic::{Request, Response, Status, Streaming};

use super::message::{HandOver, MessageError, SnapshotHeader, decode, decode_append, encode};
use crate::encoding::{self, AppendReply, Stop, VoteReply, VoteRequest};
use crate::group::Group;
use crate::limits::{
    APPENDS_AT_ONCE, SNAPSHOT_BYTES_MAX, SNAPSHOT_PART_BYTES, SNAPSHOT_SILENCE_MAX,
};
use crate::log::LogError;
use crate::raft::{Snapshot, Types, Vote};
use crate::runtime::apart;
use crate::snapshot::{SnapshotState, Stored};

/// The service for members. Only members may reach it, because its callers can rewrite the state.
#[derive(Clone, Debug)]
pub struct RaftService {
    group: Arc<Group>,
    /// One permit for each append that Raft has not answered.
    appending: Arc<Semaphore>,
}

type Reply = Result<Response<v1::RaftReply>, Status>;

// === impl RaftService ===

impl RaftService {
    pub(crate) fn new(group: Arc<Group>) -> Self {
        Self {
            group,
            appending: Arc::new(Semaphore::new(APPENDS_AT_ONCE)),
        }
    }

    /// Takes all permits for appends, as a stalled disk would.
    #[cfg(test)]
    pub(crate) fn stand_still(&self) -> tokio::sync::OwnedSemaphorePermit {
        let all = u32::try_from(APPENDS_AT_ONCE).unwrap_or(u32::MAX);
        Arc::clone(&self.appending)
            .try_acquire_many_owned(all)
            .unwrap_or_else(|error| unreachable!("{error}"))
    }

    /// Refuses a request that is not addressed to this member.
    fn check(&self, envelope: Option<&v1::Envelope>) -> Result<(), Status> {
        let me = &self.group.identity;
        let envelope = envelope
            .ok_or_else(|| Status::invalid_argument("a request without an envelope is invalid"))?;
        if envelope.cluster != me.cluster {
            return Err(Status::failed_precondition(format!(
                "this is a member of cluster {:?}, not of {:?}",
                me.cluster, envelope.cluster
            )));
        }
        if envelope.to != me.member {
            return Err(Status::failed_precondition(format!(
                "this is member {}, not {}",
                me.member, envelope.to
            )));
        }
        if envelope.incarnation != me.incarnation {
            if self
                .group
                .facts
                .members(|members| self.group.is_in(members))
            {
                // The sender still refers to the disk that this member lost before it joined again.
                return Err(Status::failed_precondition(format!(
                    "member {} still refers to the earlier disk of member {}, and has not caught \
                     up with the group",
                    envelope.from, me.member
                )));
            }
            let message = format!(
                "member {0} has lost its disk: it is not the one the group knows. Remove member {0} \
                 and add it again, or add it under a new id",
                me.member
            );
            tracing::error!(from = envelope.from, "{message}");
            return Err(Status::failed_precondition(message));
        }
        Ok(())
    }

    /// Converts the error of an unusable payload to a status. An unknown command stops the member.
    fn unusable(&self, error: &MessageError) -> Status {
        match error {
            MessageError::Entry(unknown @ LogError::Unknown { .. }) => {
                let reason = unknown.to_string();
                self.group.halt.stop(&self.group.raft, reason.clone());
                Status::failed_precondition(reason)
            }
            MessageError::Version { .. } => Status::failed_precondition(error.to_string()),
            MessageError::Entry(damaged) => Status::data_loss(damaged.to_string()),
            MessageError::Malformed { .. } => Status::data_loss(error.to_string()),
        }
    }

    /// Converts the error of an undecodable snapshot to a status. A snapshot from a newer build
    /// will never decode, so it stops the member, like an unknown command.
    fn unreadable(&self, error: &StateError) -> Status {
        if !error.is_newer() {
            return Status::data_loss(error.to_string());
        }
        let reason = format!(
            "the leader's snapshot was written by a newer build and is unknown to this one ({error}): \
             start this member with the newer build"
        );
        self.group.halt.stop(&self.group.raft, reason.clone());
        Status::failed_precondition(reason)
    }

    fn payload(&self, request: Request<v1::RaftRequest>) -> Result<Vec<u8>, Status> {
        let request = request.into_inner();
        self.check(request.envelope.as_ref())?;
        Ok(request.payload)
    }

    /// Lets Raft handle an append, and completes it even if the caller no longer waits. Otherwise a
    /// blocked disk would fill the queue with repeated requests of an impatient leader.
    async fn appended(
        &self,
        request: v1::RaftRequest,
    ) -> Result<Result<AppendResult<Types>, Fatal<Types>>, Status> {
        self.check(request.envelope.as_ref())?;
        let append = decode_append(&request.payload).map_err(|error| self.unusable(&error))?;
        let permit = Arc::clone(&self.appending).try_acquire_owned();
        let permit = permit.map_err(|_| {
            Status::resource_exhausted(format!(
                "{APPENDS_AT_ONCE} appends wait for this member's disk already"
            ))
        })?;
        let group = Arc::clone(&self.group);
        let answered = tokio::spawn(async move {
            let answer = fatal(group.raft.append_entries(append).await);
            if !matches!(answer, Err(_) | Ok(Err(AppendError::HigherVote(_)))) {
                group.heard_leader();
            }
            drop(permit);
            answer
        });
        answered
            .await
            .map_err(|error| Status::unavailable(error.to_string()))
    }

    /// Checks that a hand-over comes from the leader this member follows now.
    async fn hand_over(&self, request: Request<v1::RaftRequest>) -> Result<HandOver, Status> {
        let payload = self.payload(request)?;
        let hand_over: HandOver = decode(&payload).map_err(|error| self.unusable(&error))?;
        let vote = self.group.raft.metrics().borrow_watched().vote;
        let senders = Vote::from(hand_over.vote);
        if vote != senders || !vote.is_committed() {
            return Err(Status::failed_precondition(format!(
                "member {} follows {vote}, not {senders}",
                self.group.identity.member
            )));
        }
        Ok(hand_over)
    }

    /// Receives a snapshot and checks that it decodes. Raft would stop at an invalid snapshot, and
    /// a damaged transfer must not cause that.
    async fn receive(
        &self,
        mut parts: Streaming<v1::SnapshotPart>,
    ) -> Result<(SnapshotHeader, Vec<u8>), Status> {
        let first = next_part(&mut parts).await?;
        let first = first
            .ok_or_else(|| Status::invalid_argument("a snapshot without a header is invalid"))?;
        self.check(first.envelope.as_ref())?;
        let header: SnapshotHeader =
            decode(&first.header).map_err(|error| self.unusable(&error))?;
        if header.bytes > SNAPSHOT_BYTES_MAX {
            return Err(Status::resource_exhausted(format!(
                "the snapshot has {} bytes, the limit is {SNAPSHOT_BYTES_MAX}",
                header.bytes
            )));
        }
        let mut data = Vec::new();
        while let Some(part) = next_part(&mut parts).await? {
            data.extend_from_slice(&part.data);
            if length(&data) > header.bytes || part.data.len() > SNAPSHOT_PART_BYTES {
                return Err(Status::data_loss(
                    "the snapshot is longer than its header says",
                ));
            }
        }
        if length(&data) != header.bytes {
            return Err(Status::data_loss(format!(
                "received only {} bytes of a snapshot of {}",
                data.len(),
                header.bytes
            )));
        }
        let check = move || State::decode(&data).map(|_| data);
        let checked = apart(check).await;
        let data = checked
            .map_err(|error| Status::internal(error.to_string()))?
            .map_err(|error| self.unreadable(&error))?;
        Ok((header, data))
    }
}

fn length(bytes: &[u8]) -> u64 {
    u64::try_from(bytes.len()).unwrap_or(u64::MAX)
}

async fn next_part(
    parts: &mut Streaming<v1::SnapshotPart>,
) -> Result<Option<v1::SnapshotPart>, Status> {
    tokio::time::timeout(SNAPSHOT_SILENCE_MAX, parts.message())
        .await
        .map_err(|_| Status::deadline_exceeded("the snapshot stopped arriving"))?
}

/// Encodes Raft's answer, which may be the error that Raft has stopped.
fn reply<T: Serialize>(answer: Result<T, Fatal<Types>>) -> Reply {
    let payload = encode(&answer.map_err(Stop::from));
    let payload = payload.map_err(|error| Status::internal(error.to_string()))?;
    Ok(Response::new(v1::RaftReply { payload }))
}

#[allow(clippy::result_large_err, reason = "it is openraft's error")]
fn fatal<T>(answer: Result<T, RaftError<Types>>) -> Result<T, Fatal<Types>> {
    answer.map_err(|error| match error {
        RaftError::Fatal(fatal) => fatal,
        RaftError::APIError(never) => match never {},
    })
}

#[tonic::async_trait]
impl RaftRpc for RaftService {
    type AppendsStream = Empty<Result<v1::RaftReply, Status>>;

    async fn append(&self, request: Request<v1::RaftRequest>) -> Reply {
        let answer = self.appended(request.into_inner()).await?;
        reply(answer.map(AppendReply::from))
    }

    /// Leaders of release 646502ce try such a stream first. They send single appends after this answer.
    async fn appends(
        &self,
        _: Request<Streaming<v1::RaftRequest>>,
    ) -> Result<Response<Self::AppendsStream>, Status> {
        Err(Status::unimplemented(
            "streams are not supported; call Append for each message",
        ))
    }

    async fn vote(&self, request: Request<v1::RaftRequest>) -> Reply {
        let payload = self.payload(request)?;
        let request: VoteRequest = decode(&payload).map_err(|error| self.unusable(&error))?;
        let mut request = openraft::raft::VoteRequest::from(request);
        request.leadership_transfer_from = self.group.predecessor_of(request.vote);
        let answer = fatal(self.group.raft.vote(request).await);
        reply(answer.map(VoteReply::from))
    }

    async fn install(&self, request: Request<Streaming<v1::SnapshotPart>>) -> Reply {
        let (header, state) = self.receive(request.into_inner()).await?;
        let group = Arc::clone(&self.group);
        // Run in a separate task, so that it finishes even if the leader disconnects.
        let installed = tokio::spawn(async move { install(&group, header, state).await });
        installed
            .await
            .map_err(|error| Status::internal(error.to_string()))?
    }

    async fn step_down(&self, request: Request<v1::RaftRequest>) -> Reply {
        let hand_over = self.hand_over(request).await?;
        self.group.await_successor(&hand_over);
        answered()
    }

    async fn elect(&self, request: Request<v1::RaftRequest>) -> Reply {
        let hand_over = self.hand_over(request).await?;
        self.group.await_successor(&hand_over);
        let elected = self.group.raft.trigger().elect(false).await;
        elected.map_err(|fatal| Status::unavailable(fatal.to_string()))?;
        answered()
    }

    async fn read_index(&self, request: Request<v1::RaftRequest>) -> Reply {
        self.payload(request)?;
        let index = self.group.read_index().await;
        let index = index.map_err(|error| Status::unavailable(error.to_string()))?;
        let payload = encode(&index).map_err(|error| Status::internal(error.to_string()))?;
        Ok(Response::new(v1::RaftReply { payload }))
    }

    async fn hello(
        &self,
        request: Request<v1::HelloRequest>,
    ) -> Result<Response<v1::HelloReply>, Status> {
        let me = &self.group.identity;
        let v1::HelloRequest { cluster, caller } = request.into_inner();
        if cluster != me.cluster {
            return Err(Status::failed_precondition(format!(
                "this is a member of cluster {:?}, not of {cluster:?}",
                me.cluster
            )));
        }
        if *self.group.is_stalled.borrow() {
            return Err(Status::unavailable("the disk of this member's log hangs"));
        }
        let newest = self.group.network.newest();
        let running = self
            .group
            .raft
            .metrics()
            .borrow_watched()
            .running_state
            .clone();
        // Raft answers nothing during a sync, so it is asked only if the log is empty.
        let has_data = match newest {
            Some(_) => running.map(|()| true),
            None => self.group.raft.is_initialized().await,
        };
        let newest = newest.map(|newest| encode(&encoding::LogId::from(newest)));
        let own = self.group.fitness.report();
        let hello = v1::HelloReply {
            member: me.member,
            incarnation: me.incarnation,
            has_data: has_data.map_err(|fatal| Status::unavailable(fatal.to_string()))?,
            level: LEVEL,
            process: Some(self.group.process),
            hears_leader: Some(self.group.hears_leader()),
            removed: caller.map(|caller| self.group.has_removed(&caller)),
            settings: self.group.settings.clone().into_iter().collect(),
            is_unfit: own.is_unfit,
            newest: newest
                .transpose()
                .map_err(|error| Status::internal(error.to_string()))?,
            certificate: self
                .group
                .tls
                .as_ref()
                .and_then(|tls| encode(&tls.certificate()).ok()),
            speed: encode(&own.speed).ok(),
            standing: encode(&own.standing).ok(),
            condition: encode(&own.condition).ok(),
        };
        Ok(hello.with_headers())
    }
}

/// Stores a snapshot on disk and passes it to Raft. The file is removed if Raft does not install
/// it.
async fn install(group: &Group, header: SnapshotHeader, state: Vec<u8>) -> Reply {
    let meta = header.meta.into();
    let (file, stored) = (group.snapshots.clone(), Stored { meta, state });
    let kept = apart(move || file.receive(&stored).map(|()| stored)).await;
    let kept = kept.map_err(|error| Status::internal(error.to_string()))?;
    // After a disk error the leader tries again.
    let Stored { meta, state } = kept.map_err(|error| Status::internal(error.to_string()))?;
    let snapshot = Snapshot {
        meta,
        snapshot: SnapshotState::Read(state),
    };
    let answer = group
        .raft
        .install_full_snapshot(header.vote.into(), snapshot)
        .await;
    // A Raft that has stopped may have purged its log: the next start needs the file.
    if answer.is_ok() {
        let file = group.snapshots.clone();
        if let Ok(Err(error)) = apart(move || file.decided()).await {
            tracing::warn!(%error,
                "an unused snapshot file could not be removed; the next start removes it");
        }
    }
    reply(answer.map(|installed| encoding::Vote::from(installed.vote)))
}

/// An answer without content.
fn answered() -> Reply {
    let payload = encode(&()).map_err(|error| Status::internal(error.to_string()))?;
    Ok(Response::new(v1::RaftReply { payload }))
}
