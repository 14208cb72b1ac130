//! Calls to the other members. Appends and votes share one channel for each member. Snapshots have
//! a separate one, so that heartbeats never wait for them. All channels are created on Raft's
//! runtime, because a channel works only on the runtime that created it.
//!
//! Each call is one request and its answer. An `Ok` is always an answer that the member gave.
//!
//! openraft decides by the kind of error what it does next:
//! - *unreachable*: it waits `BACKOFF`. There is no answer, another member answers at that address, or the
//!   member's Raft has stopped.
//! - *timeout*: it tries again at the next heartbeat.
//! - *network*: it tries again at once. The message was damaged on its way.

pub(crate) mod message;
mod serve;
mod snapshots;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use aureole_channels::{Channel, Channels, Dial, DialError};
use aureole_leadership::Report;
use aureole_ledger::CertificateId;
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::raft_client::RaftClient;
use openraft::OptionalSend;
use openraft::errors::{
    NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::{Backoff, RPCOption, RPCTypes, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse,
};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use thiserror::Error;
use tokio::time::Instant;
use tonic::{Code, Status};

use self::message::{HandOver, MessageError, ReadIndex, decode, encode, encode_append};
pub use self::serve::RaftService;
use crate::encoding::{self, AppendReply, Stop, VoteReply};
use crate::identity::Identity;
use crate::limits::{
    APPEND_BYTES_MAX, APPEND_BYTES_MIN, BACKOFF, HELLO_PATIENCE, MESSAGE_BYTES_MAX,
};
use crate::log::{LogTail, WriteTime};
use crate::raft::{LogId, Member, Snapshot, Types, Vote};
use crate::snapshot::{SnapshotError, SnapshotFile, SnapshotState};
use crate::timeouts::Timeouts;

/// Why a member gave no answer.
#[derive(Debug, Error)]
pub(crate) enum PeerError {
    /// The member's address is invalid.
    #[error(transparent)]
    Dial(#[from] DialError),
    /// The member cannot be reached, or another member answered.
    #[error("member {target} at {address}: {message}")]
    Refused {
        target: u64,
        address: String,
        code: Code,
        message: String,
    },
    /// The member did not answer in time.
    #[error("member {target} at {address} did not answer within {} ms", waited.as_millis())]
    Silent {
        target: u64,
        address: String,
        waited: Duration,
    },
    /// The member answers, but its Raft has stopped.
    #[error("member {target} has stopped: {stop}")]
    Stopped { target: u64, stop: Stop },
    /// The snapshot for the member cannot be read here.
    #[error("the snapshot for member {target} cannot be read")]
    Snapshot {
        target: u64,
        #[source]
        source: SnapshotError,
    },
    /// A message could not be encoded or decoded.
    #[error("a message to or from member {target} is malformed")]
    Message {
        target: u64,
        #[source]
        source: MessageError,
    },
}

/// Makes connections to members. Cheap to clone; all clones share their channels.
#[derive(Clone, Debug)]
pub(crate) struct Network {
    identity: Arc<Identity>,
    channels: Channels,
    newest: LogTail,
    /// The snapshot for members that are far behind.
    snapshots: SnapshotFile,
    pub(crate) timeouts: Timeouts,
    /// When each member last answered an append.
    answers: Arc<Mutex<BTreeMap<u64, Instant>>>,
}

/// A connection to one member.
#[derive(Debug)]
pub(crate) struct Peer {
    target: u64,
    member: Member,
    network: Network,
    /// The current estimate of how many bytes of entries reach the member in time.
    append_bytes: usize,
}

type RpcError = RPCError<Types>;

// === impl Network ===

impl Network {
    /// Creates the network of a member whose Raft runs on the current runtime.
    pub(crate) fn new(
        identity: Arc<Identity>,
        dial: Arc<dyn Dial>,
        newest: LogTail,
        snapshots: SnapshotFile,
        timeouts: Timeouts,
    ) -> Self {
        Self {
            identity,
            channels: Channels::new(dial),
            newest,
            snapshots,
            timeouts,
            answers: Arc::default(),
        }
    }

    /// Returns the position of the newest entry in this member's log.
    pub(crate) fn newest(&self) -> Option<LogId> {
        self.newest.position()
    }

    /// Returns the time of the newest write to this member's log.
    pub(crate) fn last_write(&self) -> Option<WriteTime> {
        self.newest.write()
    }

    /// Returns whether a member has recently answered an append from this one.
    pub(crate) fn hears(&self, member: u64) -> bool {
        let answers = self.answers.lock();
        let answered = answers.get(&member);
        answered.is_some_and(|at| at.elapsed() < self.timeouts.member_silence())
    }

    pub(crate) fn peer(&self, target: u64, member: &Member) -> Peer {
        Peer {
            target,
            member: member.clone(),
            network: self.clone(),
            append_bytes: APPEND_BYTES_MAX,
        }
    }

    /// Returns the shared channel to a member.
    pub(crate) fn channel(&self, member: u64, address: &str) -> Result<Channel, DialError> {
        self.channels.to_member(member, address)
    }

    /// Waits until the host's IP address is known.
    pub(crate) async fn resolve(&self, address: &str) {
        self.channels.resolve(address).await;
    }

    /// Asks the process at an address for its identity.
    pub(crate) async fn hello(&self, address: &str) -> Result<v1::HelloReply, PeerError> {
        Ok(self.hello_by(None, address).await?.0)
    }

    /// As [`Self::hello`], with the process's certificate. `dial` replaces the usual way to connect.
    pub(crate) async fn hello_by(
        &self,
        dial: Option<Arc<dyn Dial>>,
        address: &str,
    ) -> Result<(v1::HelloReply, Option<CertificateId>), PeerError> {
        // Use a separate channel, because the address may not belong to a member yet.
        let channels = dial.map_or_else(|| self.channels.separate(), Channels::new);
        let mut client = RaftClient::new(channels.to(address)?);
        let request = v1::HelloRequest {
            cluster: self.identity.cluster.clone(),
            caller: None,
        };
        let silent = |_| PeerError::Silent {
            target: 0,
            address: address.to_owned(),
            waited: HELLO_PATIENCE,
        };
        let answer = tokio::time::timeout(HELLO_PATIENCE, client.hello(request)).await;
        let reply = answer.map_err(silent)?;
        let reply = reply.map_err(|status| refused(0, address, &status))?;
        let hello = v1::HelloReply::of(reply);
        let certificate = field(hello.certificate.as_deref());
        Ok((hello, certificate))
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, target: u64, node: &Member) -> Peer {
        self.peer(target, node)
    }
}

// === impl Peer ===

impl Peer {
    fn envelope(&self) -> v1::Envelope {
        let me = &self.network.identity;
        v1::Envelope {
            cluster: me.cluster.clone(),
            from: me.member,
            to: self.target,
            incarnation: self.member.incarnation,
        }
    }

    fn request(&self, payload: Vec<u8>) -> v1::RaftRequest {
        v1::RaftRequest {
            envelope: Some(self.envelope()),
            payload,
        }
    }

    fn failed(&self, source: MessageError) -> PeerError {
        PeerError::Message {
            target: self.target,
            source,
        }
    }

    /// Runs a call over the shared channel, with a timeout.
    async fn within<T, F>(
        &self,
        patience: Duration,
        send: impl FnOnce(RaftClient<Channel>) -> F + Send,
    ) -> Result<T, PeerError>
    where
        F: Future<Output = T> + Send,
    {
        let address = &self.member.address;
        let client = sized(self.network.channel(self.target, address)?);
        let answer = tokio::time::timeout(patience, send(client)).await;
        answer.map_err(|_| PeerError::Silent {
            target: self.target,
            address: address.clone(),
            waited: patience,
        })
    }

    /// Sends a request over the shared channel and decodes the answer.
    async fn call<T, F>(
        &self,
        patience: Duration,
        send: impl FnOnce(RaftClient<Channel>) -> F + Send,
    ) -> Result<T, PeerError>
    where
        T: DeserializeOwned,
        F: Future<Output = Result<tonic::Response<v1::RaftReply>, Status>> + Send,
    {
        let answer = self.within(patience, send).await?;
        let reply = answer.map_err(|status| self.refused(&status))?;
        decode(&reply.into_inner().payload).map_err(|source| self.failed(source))
    }

    fn refused(&self, status: &Status) -> PeerError {
        refused(self.target, &self.member.address, status)
    }

    fn stopped(&self, stop: Stop) -> PeerError {
        let target = self.target;
        PeerError::Stopped { target, stop }
    }

    /// Sends as many entries as reach the member in time. openraft sends the rest with its next call.
    async fn append(
        &mut self,
        append: &AppendEntriesRequest<Types>,
    ) -> Result<AppendResult<Types>, PeerError> {
        let encoded = encode_append(append, self.append_bytes);
        let (payload, last) = encoded.map_err(|source| self.failed(source))?;
        let (bytes, asked) = (payload.len(), Instant::now());
        let request = self.request(payload);
        let send = |mut client: RaftClient<Channel>| async move { client.append(request).await };
        let timeouts = self.network.timeouts;
        let answer: Result<Result<AppendReply, Stop>, _> =
            self.call(timeouts.member_silence(), send).await;
        let was_slow = asked.elapsed() > timeouts.slow_append();
        self.append_bytes = match &answer {
            Ok(_) | Err(PeerError::Silent { .. }) if was_slow && !append.entries.is_empty() => {
                (bytes / 2).max(APPEND_BYTES_MIN).min(self.append_bytes)
            }
            Ok(_) if bytes > self.append_bytes / 2 => (2 * self.append_bytes).min(APPEND_BYTES_MAX),
            _ => self.append_bytes,
        };
        let reply = answer?.map_err(|stop| self.stopped(stop))?;
        (self.network.answers.lock()).insert(self.target, Instant::now());
        let result = reply.result(append.prev_log_id, last);
        result.ok_or_else(|| self.refused(&Status::internal("its answer does not fit the append")))
    }

    /// Asks the member for its identity, and whether it hears a leader.
    pub(crate) async fn hello(&self) -> Result<v1::HelloReply, PeerError> {
        let patience = self.network.timeouts.candidacy_answer();
        self.greet(None, patience).await
    }

    /// As [`Self::hello`], with the position of the member's newest entry.
    pub(crate) async fn pre_vote(
        &self,
        caller: v1::KnownMember,
    ) -> Result<(v1::HelloReply, Option<LogId>), PeerError> {
        let patience = self.network.timeouts.candidacy_answer();
        let answer = self.greet(Some(caller), patience).await?;
        let newest = field::<encoding::LogId>(answer.newest.as_deref()).map(LogId::from);
        Ok((answer, newest))
    }

    /// Returns whether the member could work as the leader, and how fast it is.
    pub(crate) async fn report(&self, patience: Duration) -> Result<Report, PeerError> {
        let answer = self.greet(None, patience).await?;
        Ok(Report {
            is_unfit: answer.is_unfit,
            speed: field(answer.speed.as_deref()).unwrap_or_default(),
            standing: field(answer.standing.as_deref()).unwrap_or_default(),
            condition: field(answer.condition.as_deref()).unwrap_or_default(),
        })
    }

    /// Returns the id of the member's certificate, if the member answers and has one.
    pub(crate) async fn certificate(&self) -> Option<CertificateId> {
        let answer = self.greet(None, HELLO_PATIENCE).await.ok()?;
        field(answer.certificate.as_deref())
    }

    async fn greet(
        &self,
        caller: Option<v1::KnownMember>,
        patience: Duration,
    ) -> Result<v1::HelloReply, PeerError> {
        let request = v1::HelloRequest {
            cluster: self.network.identity.cluster.clone(),
            caller,
        };
        let send = |mut client: RaftClient<Channel>| async move { client.hello(request).await };
        let answer = self.within(patience, send).await?;
        let hello = v1::HelloReply::of(answer.map_err(|status| self.refused(&status))?);
        if (hello.member, hello.incarnation) != (self.target, self.member.incarnation) {
            let message = "another member answers at this address, or the member has lost its disk";
            return Err(self.refused(&Status::failed_precondition(message)));
        }
        Ok(hello)
    }

    /// Tells a member that this leader's lease must not block its successor.
    pub(crate) async fn step_down(&self, hand_over: &HandOver) -> Result<(), PeerError> {
        let payload = encode(hand_over).map_err(|source| self.failed(source))?;
        let request = self.request(payload);
        let send = |mut client: RaftClient<Channel>| async move { client.step_down(request).await };
        self.call(HELLO_PATIENCE, send).await
    }

    /// Asks the leader for its read index and its time.
    pub(crate) async fn read_index(&self) -> Result<ReadIndex, PeerError> {
        let request = self.request(Vec::new());
        let send =
            |mut client: RaftClient<Channel>| async move { client.read_index(request).await };
        self.call(HELLO_PATIENCE, send).await
    }

    /// Tells a member to stand for election.
    pub(crate) async fn elect(&self, vote: Vote) -> Result<(), PeerError> {
        let hand_over = HandOver {
            vote: vote.into(),
            successor: self.target,
        };
        let payload = encode(&hand_over).map_err(|source| self.failed(source))?;
        let request = self.request(payload);
        let send = |mut client: RaftClient<Channel>| async move { client.elect(request).await };
        self.call(HELLO_PATIENCE, send).await
    }

    /// Converts an error for openraft.
    fn rpc_error(&self, action: RPCTypes, error: &PeerError) -> RpcError {
        match error {
            PeerError::Silent { waited, .. } => RPCError::Timeout(Timeout {
                action,
                id: self.network.identity.member,
                target: self.target,
                timeout: *waited,
            }),
            PeerError::Dial(_) | PeerError::Stopped { .. } | PeerError::Snapshot { .. } => {
                RPCError::Unreachable(Unreachable::new(error))
            }
            PeerError::Refused { code, .. } if *code != Code::DataLoss => {
                RPCError::Unreachable(Unreachable::new(error))
            }
            PeerError::Refused { .. } | PeerError::Message { .. } => {
                RPCError::Network(NetworkError::new(error))
            }
        }
    }
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = SnapshotState;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        _option: RPCOption,
    ) -> Result<AppendResult<Types>, RpcError> {
        let answer = self.append(&rpc).await;
        answer.map_err(|error| self.rpc_error(RPCTypes::AppendEntries, &error))
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<Types>,
        _option: RPCOption,
    ) -> Result<VoteResponse<Types>, RpcError> {
        let action = RPCTypes::Vote;
        let rpc = encoding::VoteRequest::from(rpc);
        let payload =
            encode(&rpc).map_err(|source| self.rpc_error(action, &self.failed(source)))?;
        let request = self.request(payload);
        let send = |mut client: RaftClient<Channel>| async move { client.vote(request).await };
        let answer = self
            .call(self.network.timeouts.member_silence(), send)
            .await;
        let answer = answer.and_then(|it: Result<_, Stop>| it.map_err(|stop| self.stopped(stop)));
        answer
            .map(VoteReply::into)
            .map_err(|error| self.rpc_error(action, &error))
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        _snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let sent = tokio::select! {
            closed = cancel => return Err(StreamingError::Closed(closed)),
            sent = self.send_snapshot(vote) => sent,
        };
        match sent {
            Ok(vote) => Ok(SnapshotResponse::new(vote.into())),
            // Back off after damage too: a snapshot is large, and may be damaged at its source.
            Err(error) => Err(StreamingError::Unreachable(Unreachable::new(&error))),
        }
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(BACKOFF)))
    }
}

/// Decodes a field of an answer to `Hello`. One that this build cannot read counts as absent.
fn field<T: DeserializeOwned>(bytes: Option<&[u8]>) -> Option<T> {
    decode(bytes?).ok()
}

fn sized(channel: Channel) -> RaftClient<Channel> {
    RaftClient::new(channel)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX)
}

fn refused(target: u64, address: &str, status: &Status) -> PeerError {
    PeerError::Refused {
        target,
        address: address.to_owned(),
        code: status.code(),
        message: status.message().to_owned(),
    }
}
