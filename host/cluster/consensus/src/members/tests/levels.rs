//! Tests a rolling upgrade without a second build: two real members report the level that the test
//! sets.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use aureole_ledger::commands::{ArchiveEntries, MarkArchive, RaiseLevel};
use aureole_ledger::{ArchiveId, ArchiveMark, Command, LEVEL, Outcome, State};
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::raft_server::{self, RaftServer};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::transport::Server;
use tonic::{Request, Response, Status, Streaming};

use super::{Plain, Reply};
use crate::Consensus;
use crate::config::{Config, Founding, SystemClock};
use crate::network::RaftService;
use crate::proposer::ProposeError;

/// A member that reports the level that the test sets.
struct Upgraded {
    member: RaftService,
    level: Arc<AtomicU32>,
}

#[tonic::async_trait]
impl raft_server::Raft for Upgraded {
    type AppendsStream = <RaftService as raft_server::Raft>::AppendsStream;

    async fn append(&self, request: Request<v1::RaftRequest>) -> Reply {
        self.member.append(request).await
    }

    async fn appends(
        &self,
        request: Request<Streaming<v1::RaftRequest>>,
    ) -> Result<Response<Self::AppendsStream>, Status> {
        self.member.appends(request).await
    }

    async fn vote(&self, request: Request<v1::RaftRequest>) -> Reply {
        self.member.vote(request).await
    }

    async fn install(&self, request: Request<Streaming<v1::SnapshotPart>>) -> Reply {
        self.member.install(request).await
    }

    async fn step_down(&self, request: Request<v1::RaftRequest>) -> Reply {
        self.member.step_down(request).await
    }

    async fn elect(&self, request: Request<v1::RaftRequest>) -> Reply {
        self.member.elect(request).await
    }

    async fn read_index(&self, request: Request<v1::RaftRequest>) -> Reply {
        self.member.read_index(request).await
    }

    async fn hello(
        &self,
        request: Request<v1::HelloRequest>,
    ) -> Result<Response<v1::HelloReply>, Status> {
        let mut reply = self.member.hello(request).await?;
        reply.get_mut().level = self.level.load(Ordering::SeqCst);
        Ok(reply)
    }
}

/// Founds a group of two.
async fn pair(level: &Arc<AtomicU32>) -> (Consensus, Consensus, TempDir) {
    let dir = tempfile::tempdir().unwrap();
    let first = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let second = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let founders = BTreeMap::from([
        (1, first.local_addr().unwrap().to_string()),
        (2, second.local_addr().unwrap().to_string()),
    ]);
    let start = async |id: u64, listener: TcpListener| {
        let mut config = Config::new(id, dir.path().join(id.to_string()));
        config.cluster = "tests".to_owned();
        config.address = listener.local_addr().unwrap().to_string();
        config.founding = Founding::Founders(founders.clone());
        let started = Consensus::start(&config, Arc::new(SystemClock::default()), Arc::new(Plain))
            .await
            .unwrap();
        let service = RaftServer::new(Upgraded {
            member: RaftService::new(Arc::clone(&started.group)),
            level: Arc::clone(level),
        });
        tokio::spawn(async move {
            let incoming = TcpListenerStream::new(listener);
            let served = Server::builder().add_service(service);
            served.serve_with_incoming(incoming).await.unwrap();
        });
        started
    };
    let members = (start(1, first).await, start(2, second).await);
    (members.0, members.1, dir)
}

/// Waits until `is_it` accepts a member's reason why the cluster's level is too low.
async fn held_back(member: &Consensus, is_it: impl Fn(&str) -> bool) {
    let mut why = member.group.held_back.subscribe();
    let seen = why.wait_for(|why| is_it(why)).await;
    assert!(seen.is_ok());
}

/// Proposes a command on the member that leads.
async fn propose(members: [&Consensus; 2], command: &Command) -> Result<Outcome, ProposeError> {
    loop {
        for member in members {
            match member.proposer.propose(command.clone()).await {
                Err(ProposeError::NotLeader { .. }) => tokio::task::yield_now().await,
                decided => return decided,
            }
        }
    }
}

#[tokio::test]
async fn a_newer_command_is_refused_until_every_member_is_upgraded() {
    let level = Arc::new(AtomicU32::new(0));
    let (first, second, _dir) = pair(&level).await;
    let members = [&first, &second];
    let named = |why: &str| why.contains("runs a build of level 0");
    tokio::select! {
        () = held_back(&first, named) => {}
        () = held_back(&second, named) => {}
    }
    let mark = Command::from(MarkArchive {
        mark: ArchiveMark {
            archive: ArchiveId::from_bytes([1; 16]),
            through: 1,
        },
    });
    let refused = propose(members, &mark).await.unwrap_err();
    assert!(
        matches!(
            refused,
            ProposeError::Level {
                needed: 1,
                level: 0,
                ..
            }
        ),
        "{refused}"
    );
    // Commands that both builds know still work.
    let known = Command::from(ArchiveEntries { through: 0 });
    assert_eq!(
        propose(members, &known).await.unwrap(),
        Outcome::EntriesArchived
    );

    // The last member comes back with the newer build.
    level.store(LEVEL, Ordering::SeqCst);
    for member in members {
        held_back(member, str::is_empty).await;
        assert_eq!(member.group.facts.read(State::level), LEVEL);
    }
    let noted = propose(members, &mark).await.unwrap();
    assert_eq!(noted, Outcome::ArchiveMarked { noted: true });
}

#[tokio::test]
async fn a_non_leader_returns_not_leader_before_it_checks_the_level() {
    let (joining, _address, _dir) = super::second().await;
    assert_eq!(joining.group.facts.read(State::level), 0);
    let raise = Command::from(RaiseLevel { level: LEVEL });
    let error = joining.proposer.propose(raise).await.unwrap_err();
    assert!(matches!(error, ProposeError::NotLeader { .. }), "{error}");
}
