//! Tests calls to another member, and the results that openraft gets.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use aureole_channels::{Dial, DialError};
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::raft_server::{self, RaftServer};
use openraft::EntryPayload;
use openraft::errors::{RPCError, StreamingError};
use openraft::network::{RPCOption, RaftNetworkV2 as _};
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult};
use parking_lot::Mutex;
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio_stream::wrappers::TcpListenerStream;
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Request, Response, Status, Streaming};

use super::message::encode;
use super::{Network, Peer, RpcError};
use crate::encoding::{AppendReply, Stop};
use crate::identity::Identity;
use crate::limits::APPEND_BYTES_MIN;
use crate::log::LogStore;
use crate::raft::{Entry, LogId, Member, Snapshot, SnapshotMeta, Types, Vote};
use crate::runtime::RaftRuntime;
use crate::snapshot::{SnapshotFile, SnapshotState};

/// The timeout for an answer: short enough for a test to wait for it.
const PATIENCE: Duration = Duration::from_secs(2);

/// Connects without TLS.
#[derive(Debug)]
struct Plain;

impl Dial for Plain {
    fn channel(&self, address: &str) -> Result<Channel, DialError> {
        let endpoint = Endpoint::from_shared(format!("http://{address}"));
        Ok(endpoint.unwrap().connect_lazy())
    }
}

/// Connects without TLS, and records whether it ran on a multi-threaded runtime like Raft's. A
/// test's own runtime has one thread.
#[derive(Debug, Default)]
struct RecordingDial {
    on_rafts: AtomicBool,
}

impl Dial for RecordingDial {
    fn channel(&self, address: &str) -> Result<Channel, DialError> {
        let flavor = Handle::current().runtime_flavor();
        let on_rafts = flavor == RuntimeFlavor::MultiThread;
        self.on_rafts.store(on_rafts, Ordering::SeqCst);
        Plain.channel(address)
    }
}

/// A member that answers appends from a list.
#[derive(Clone, Default)]
struct Scripted {
    /// `None` is no answer at all. An empty list means success.
    answers: Arc<Mutex<VecDeque<Option<Answer>>>>,
}

type Answer = Result<AppendReply, Stop>;

type Reply = Result<Response<v1::RaftReply>, Status>;

fn silent() -> Reply {
    Err(Status::unimplemented("it only takes appends"))
}

#[tonic::async_trait]
impl raft_server::Raft for Scripted {
    type AppendsStream = futures::stream::Empty<Result<v1::RaftReply, Status>>;

    async fn append(&self, _: Request<v1::RaftRequest>) -> Reply {
        let answer = self.answers.lock().pop_front();
        let Some(answer) = answer.unwrap_or(Some(Ok(AppendReply::Success))) else {
            return std::future::pending().await;
        };
        let payload = encode(&answer).unwrap();
        Ok(Response::new(v1::RaftReply { payload }))
    }

    async fn appends(
        &self,
        _: Request<Streaming<v1::RaftRequest>>,
    ) -> Result<Response<Self::AppendsStream>, Status> {
        Err(Status::unimplemented("it only takes single appends"))
    }

    async fn vote(&self, _: Request<v1::RaftRequest>) -> Reply {
        silent()
    }

    async fn install(&self, _: Request<Streaming<v1::SnapshotPart>>) -> Reply {
        silent()
    }

    async fn step_down(&self, _: Request<v1::RaftRequest>) -> Reply {
        silent()
    }

    async fn elect(&self, _: Request<v1::RaftRequest>) -> Reply {
        silent()
    }

    async fn read_index(&self, _: Request<v1::RaftRequest>) -> Reply {
        silent()
    }

    async fn hello(
        &self,
        _: Request<v1::HelloRequest>,
    ) -> Result<Response<v1::HelloReply>, Status> {
        Err(Status::unimplemented("it only takes appends"))
    }
}

/// A leader's connection to a scripted member.
struct Connection {
    peer: Peer,
    scripted: Scripted,
    dir: TempDir,
}

impl Connection {
    async fn new() -> Self {
        let scripted = Scripted::default();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let member = Member {
            address: listener.local_addr().unwrap().to_string(),
            incarnation: 2,
        };
        let service = RaftServer::new(scripted.clone());
        tokio::spawn(async move {
            let incoming = TcpListenerStream::new(listener);
            let served = Server::builder().add_service(service);
            served.serve_with_incoming(incoming).await.unwrap();
        });
        let dir = tempfile::tempdir().unwrap();
        let log = LogStore::open(dir.path()).unwrap();
        let identity = Identity::draw("tests", 1).unwrap();
        let snapshots = SnapshotFile::open(dir.path()).unwrap();
        let network = Network::new(
            identity.into(),
            Arc::new(Plain),
            log.newest(),
            snapshots,
            crate::timeouts::Timeouts::DEFAULT,
        );
        Self {
            peer: network.peer(2, &member),
            scripted,
            dir,
        }
    }

    /// Sends an append, with or without the entry that follows `previous`.
    async fn append(
        &mut self,
        previous: Option<u64>,
        committed: Option<u64>,
        has_entry: bool,
    ) -> Result<AppendResult<Types>, RpcError> {
        let next = previous.map_or(0, |index| index + 1);
        let append = AppendEntriesRequest::<Types> {
            vote: Vote::new_committed(1, 1),
            prev_log_id: previous.map(position),
            entries: has_entry.then(|| blank(next)).into_iter().collect(),
            leader_commit: committed.map(position),
        };
        let option = RPCOption::new(PATIENCE);
        self.peer.append_entries(append, option).await
    }

    fn script(&self, answer: Option<Answer>) {
        self.scripted.answers.lock().push_back(answer);
    }
}

fn position(index: u64) -> LogId {
    openraft::testing::log_id::<Types>(1, 1, index)
}

fn blank(index: u64) -> Entry {
    Entry {
        log_id: position(index),
        payload: EntryPayload::Blank,
    }
}

#[tokio::test]
async fn append_responses_reach_raft_unchanged() {
    let mut way = Connection::new().await;
    let higher = Vote::new_committed(7, 3);
    for has_entry in [true, false] {
        let answer = way.append(Some(1), Some(1), has_entry).await.unwrap();
        assert_eq!(answer, Ok(Some(position(1 + u64::from(has_entry)))));
        way.script(Some(Ok(AppendReply::Conflict)));
        let answer = way.append(Some(1), Some(1), has_entry).await.unwrap();
        assert!(
            matches!(answer, Err(AppendError::Conflict { log_id, .. }) if log_id == position(1))
        );
        way.script(Some(Ok(AppendReply::HigherVote(higher.into()))));
        let answer = way.append(Some(1), Some(1), has_entry).await.unwrap();
        assert_eq!(answer, Err(AppendError::HigherVote(higher)));
    }
}

#[tokio::test]
async fn an_append_without_an_answer_is_an_error_also_where_it_only_reports_a_commit() {
    let mut way = Connection::new().await;
    way.append(Some(0), None, true).await.unwrap().unwrap();
    way.script(None);
    let late = way.append(Some(1), Some(1), false).await.unwrap_err();
    assert!(matches!(late, RPCError::Timeout(_)), "{late}");
    way.script(Some(Ok(AppendReply::Conflict)));
    let answer = way.append(Some(1), Some(2), false).await.unwrap();
    assert!(matches!(answer, Err(AppendError::Conflict { log_id, .. }) if log_id == position(1)));
}

#[tokio::test]
async fn a_member_whose_raft_has_stopped_says_so() {
    let mut way = Connection::new().await;
    way.script(Some(Err(Stop::ShutDown)));
    let stopped = way.append(Some(1), None, true).await.unwrap_err();
    assert!(
        stopped.to_string().contains("member 2 has stopped"),
        "{stopped}"
    );
    way.append(Some(1), None, true).await.unwrap().unwrap();
}

#[tokio::test]
async fn entries_that_do_not_pass_a_slow_link_in_time_are_sent_in_smaller_appends() {
    let mut way = Connection::new().await;
    way.append(None, None, true).await.unwrap().unwrap();
    way.script(None);
    way.append(Some(0), None, true).await.unwrap_err();
    assert_eq!(way.peer.append_bytes, APPEND_BYTES_MIN);

    way.peer.append_bytes = 1;
    let two = AppendEntriesRequest::<Types> {
        vote: Vote::new_committed(1, 1),
        prev_log_id: Some(position(0)),
        entries: [1, 2].map(blank).into(),
        leader_commit: None,
    };
    let sent = way.peer.append_entries(two, RPCOption::new(PATIENCE)).await;
    // A single entry is sent whatever its size, only it counts as arrived, and a success raises the limit.
    assert_eq!(sent.unwrap(), Ok(Some(position(1))));
    assert_eq!(way.peer.append_bytes, 2);
}

#[tokio::test]
async fn no_snapshot_is_read_for_a_member_that_fails_the_handshake() {
    let mut way = Connection::new().await;
    let file = SnapshotFile::open(way.dir.path()).unwrap();
    let snapshot = Snapshot {
        meta: SnapshotMeta::default(),
        snapshot: SnapshotState::InFile(file),
    };
    let (vote, option) = (Vote::new_committed(1, 1), RPCOption::new(PATIENCE));
    let cancel = std::future::pending();
    let sent = way.peer.full_snapshot(vote, snapshot, cancel, option).await;
    let error = sent.unwrap_err();
    assert!(matches!(error, StreamingError::Unreachable(_)), "{error}");
    assert!(
        error.to_string().contains("it only takes appends"),
        "{error}"
    );
}

#[tokio::test]
async fn a_conflict_with_an_append_that_names_no_position_is_an_error() {
    let mut way = Connection::new().await;
    way.script(Some(Ok(AppendReply::Conflict)));
    let error = way.append(None, None, false).await.unwrap_err();
    assert!(error.to_string().contains("does not fit"), "{error}");
}

#[tokio::test]
async fn a_connection_to_a_member_is_always_opened_on_the_raft_runtime() {
    let dir = tempfile::tempdir().unwrap();
    let log = LogStore::open(dir.path()).unwrap();
    let identity = Identity::draw("tests", 1).unwrap();
    let dial = Arc::new(RecordingDial::default());
    let runtime = RaftRuntime::start().unwrap();
    let network = {
        let _on_raft = runtime.handle().enter();
        let snapshots = SnapshotFile::open(dir.path()).unwrap();
        Network::new(
            identity.into(),
            dial.clone(),
            log.newest(),
            snapshots,
            crate::timeouts::Timeouts::DEFAULT,
        )
    };
    // A follower's upkeep does this: it calls the leader before Raft needs the channel.
    let _channel = network.channel(2, "127.0.0.1:1").unwrap();
    assert!(dial.on_rafts.load(Ordering::SeqCst));
}
