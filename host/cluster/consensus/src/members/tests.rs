//! Tests changes that Raft refuses, and changes during which the member stops.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod levels;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use aureole_channels::{Dial, DialError};
use aureole_ledger::LEVEL;
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::raft_server::{self, RaftServer};
use openraft::{ChangeMembers, EntryPayload, Membership};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::sync::Notify;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Request, Response, Status, Streaming};

use super::{ClusterStatus, MemberError};
use crate::Consensus;
use crate::config::{Config, Founding, SystemClock};
use crate::group::Group;
use crate::limits::START_PATIENCE;
use crate::network::RaftService;
use crate::raft::{Member, Metrics};

/// Connects without TLS.
#[derive(Debug)]
struct Plain;

impl Dial for Plain {
    fn channel(&self, address: &str) -> Result<Channel, DialError> {
        let endpoint = Endpoint::from_shared(format!("http://{address}"));
        Ok(endpoint.unwrap().connect_lazy())
    }
}

/// An empty member 2, which answers `Hello` only when the test allows it.
#[derive(Clone, Default)]
struct GatedMember {
    level: u32,
    asked: Arc<Notify>,
    answers: Arc<Notify>,
}

type Reply = Result<Response<v1::RaftReply>, Status>;

fn silent() -> Reply {
    Err(Status::unimplemented("it only says who it is"))
}

impl GatedMember {
    /// Starts the server and returns its address.
    async fn serve(&self) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let service = RaftServer::new(self.clone());
        tokio::spawn(async move {
            let incoming = TcpListenerStream::new(listener);
            let served = Server::builder().add_service(service);
            served.serve_with_incoming(incoming).await.unwrap();
        });
        address
    }
}

#[tonic::async_trait]
impl raft_server::Raft for GatedMember {
    type AppendsStream = futures::stream::Empty<Result<v1::RaftReply, Status>>;

    async fn append(&self, _: Request<v1::RaftRequest>) -> Reply {
        silent()
    }

    async fn appends(
        &self,
        _: Request<Streaming<v1::RaftRequest>>,
    ) -> Result<Response<Self::AppendsStream>, Status> {
        Err(Status::unimplemented("it only says who it is"))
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
        self.asked.notify_one();
        self.answers.notified().await;
        Ok(Response::new(v1::HelloReply {
            member: 2,
            incarnation: 2,
            has_data: false,
            level: self.level,
            ..v1::HelloReply::default()
        }))
    }
}

async fn alone() -> (Consensus, TempDir) {
    let dir = tempfile::tempdir().unwrap();
    let mut config = Config::new(1, dir.path().join("raft"));
    config.cluster = "tests".to_owned();
    config.address = "127.0.0.1:1".to_owned();
    (
        Consensus::start(&config, Arc::new(SystemClock::default()), Arc::new(Plain))
            .await
            .unwrap(),
        dir,
    )
}

#[tokio::test]
async fn a_change_while_another_is_undecided_is_refused() {
    let (started, _dir) = alone().await;
    let group = &started.group;
    let nobody = Member {
        address: "127.0.0.1:2".to_owned(),
        incarnation: 2,
    };
    let learners = ChangeMembers::AddNodes(BTreeMap::from([(2, nobody)]));
    group.raft.change_membership(learners, false).await.unwrap();
    // With a voter that never answers, the change stays undecided.
    let raft = group.raft.clone();
    let voters = ChangeMembers::AddVoterIds(BTreeSet::from([2]));
    let undecided = tokio::spawn(async move { raft.change_membership(voters, false).await });
    let both = |metrics: &Metrics| metrics.membership_config.membership().voter_ids().count() == 2;
    let seen = group.raft.wait(None).metrics(both, "two voters").await;
    seen.unwrap();
    let error = group.remove(2, false).await.unwrap_err();
    assert!(matches!(error, MemberError::NoLeader), "{error}");
    undecided.abort();
}

/// Starts an empty member 2, and returns it with its address.
async fn second() -> (Consensus, String, TempDir) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let dir = tempfile::tempdir().unwrap();
    let mut config = Config::new(2, dir.path().join("raft"));
    config.cluster = "tests".to_owned();
    config.address = address.clone();
    config.founding = Founding::Join;
    let started = Consensus::start(&config, Arc::new(SystemClock::default()), Arc::new(Plain))
        .await
        .unwrap();
    let service = RaftServer::new(RaftService::new(Arc::clone(&started.group)));
    let members = started.members_service();
    tokio::spawn(async move {
        let incoming = TcpListenerStream::new(listener);
        let served = Server::builder().add_service(service).add_service(members);
        served.serve_with_incoming(incoming).await.unwrap();
    });
    (started, address, dir)
}

/// Commits only the first of a change's two entries, as a leader of 0.2.0 does that is lost between them.
async fn interrupt(group: &Group, voters: BTreeSet<u64>) {
    let both = Membership::new(vec![group.voters(), voters], group.members()).unwrap();
    crate::group::confirm(group).await.unwrap();
    group
        .raft
        .append_membership(both, EntryPayload::Blank, [])
        .await
        .unwrap();
    let half = |metrics: &Metrics| {
        let members = &metrics.membership_config;
        members.membership().get_joint_config().len() == 2
            && metrics.last_applied >= *members.log_id()
    };
    let waited = group.raft.wait(Some(START_PATIENCE));
    waited.metrics(half, "half a change").await.unwrap();
}

/// Returns each member's id and `will_vote`.
fn changing(group: &Group) -> Vec<(u64, Option<bool>)> {
    let members = ClusterStatus::of(group).members.into_iter();
    members
        .map(|member| (member.id, member.will_vote))
        .collect()
}

#[tokio::test]
async fn a_change_that_was_interrupted_is_shown_and_the_same_verb_finishes_it() {
    let (first, _dir) = alone().await;
    let (second, address, _other_dir) = second().await;
    let group = &first.group;
    let learners = ChangeMembers::AddNodes(BTreeMap::from([(2, second.group.me())]));
    group.raft.change_membership(learners, false).await.unwrap();

    interrupt(group, [1, 2].into()).await;
    assert_eq!(changing(group), [(1, None), (2, Some(true))]);
    group.add(2, &address, false).await.unwrap();
    assert_eq!(changing(group), [(1, None), (2, None)]);
    assert_eq!(group.voters(), [1, 2].into());

    interrupt(group, [1].into()).await;
    assert_eq!(changing(group), [(1, None), (2, Some(false))]);
    group.remove(2, false).await.unwrap();
    assert_eq!(changing(group), [(1, None)]);
}

#[tokio::test]
async fn a_member_that_stops_during_a_change_says_so() {
    let (started, _dir) = alone().await;
    let gated = GatedMember {
        level: LEVEL,
        ..GatedMember::default()
    };
    let address = gated.serve().await;
    let group = Arc::clone(&started.group);
    let added = tokio::spawn(async move { group.add(2, &address, false).await });
    gated.asked.notified().await;
    crate::group::shut_down(&started.group.raft).await;
    gated.answers.notify_one();
    let error = added.await.unwrap().unwrap_err();
    assert!(matches!(error, MemberError::Stopped { .. }), "{error}");
}

#[tokio::test]
async fn a_member_of_an_earlier_build_is_not_added() {
    let (started, _dir) = alone().await;
    let gated = GatedMember::default();
    let address = gated.serve().await;
    gated.answers.notify_one();
    let error = started.group.add(2, &address, false).await.unwrap_err();
    assert!(
        matches!(
            error,
            MemberError::Earlier {
                id: 2,
                level: 0,
                cluster: LEVEL,
                ..
            }
        ),
        "{error}"
    );
    assert_eq!(started.group.members().len(), 1);
}
