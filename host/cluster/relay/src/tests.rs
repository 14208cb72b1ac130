//! Tests of a standalone gateway whose leaders stop responding: clients get an answer in time, and
//! no request is repeated needlessly. The leaders are mocks that count calls, behind links that can
//! be cut.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    reason = "a test that cannot go on fails"
)]

use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use aureole_api::rest::{Health, TaskState, TenantRequest};
use aureole_api::{Problem, codes};
use aureole_authority::Transport;
use aureole_coordinator::blobs::{KeyRing, Links, Upkeep};
use aureole_coordinator::receipts::{CheckpointSigner, CopyCheck};
use aureole_coordinator::{Coordinator, NoDialer, SystemClock};
use aureole_desk::check::Checker;
use aureole_desk::history::History;
use aureole_desk::secret::Secret;
use aureole_desk::signers::Signers;
use aureole_desk::verdicts::Verifications;
use aureole_desk::verifier::ChildVerifier;
use aureole_desk::{Desk, Stores};
use aureole_gateway::Platform as _;
use aureole_ledger::commands;
use aureole_ledger::{Digest, KeyId, KeyRecord, Outcome, Role, TaskId, TenantId};
use aureole_protocol::internal::v1::desk_server::{self, DeskServer};
use aureole_protocol::internal::v1::{self, verb_reply};
use aureole_receipts::SignerKey;
use aureole_store::{
    ArchivePlace, ArchivedTask, Depot, InputVault, Retention, SharedBlobs, open_archive,
};
use aureole_verbs::{
    Caller, CancelTask, Condition, Credential, GetTask, KeyHash, Perform as _, PutTenant,
    entity_tag,
};
use aureole_worker_engine::{ChildCommand, Provers, ProversConfig, Sandboxes, SandboxesConfig};
use futures::Stream;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status, Streaming};

use super::retries::ANSWER_WITHIN;
use super::{AuthCache, Coordinators, Local, Relay};

/// The promised response time of a verb that does not wait.
const PROMISED: Duration = Duration::from_secs(8);

/// A mock leader that counts calls. It accepts one API key and answers health checks. Every other
/// verb gets "no such task".
#[derive(Clone)]
struct Leader {
    asked: Arc<AtomicUsize>,
    /// The number of verbs in progress.
    at_work: watch::Sender<usize>,
    takes: Duration,
}

/// Counts as a verb in progress until it is dropped.
struct AtWork(watch::Sender<usize>);

/// A TCP proxy. Once it is cut, it drops the server's bytes on both old and new connections.
struct Link {
    address: SocketAddr,
    cut: Arc<AtomicBool>,
}

// === impl Leader ===

impl Leader {
    /// Starts a leader whose verbs last `takes`, and returns it with its address.
    async fn start(takes: Duration) -> (Self, SocketAddr) {
        let leader = Self {
            asked: Arc::default(),
            at_work: watch::Sender::new(0),
            takes,
        };
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let service = DeskServer::new(leader.clone());
        tokio::spawn(async move {
            let incoming = TcpListenerStream::new(listener);
            let router = tonic::transport::Server::builder().add_service(service);
            router.serve_with_incoming(incoming).await.unwrap();
        });
        (leader, address)
    }

    fn asked(&self) -> usize {
        self.asked.load(Ordering::SeqCst)
    }
}

impl Drop for AtWork {
    fn drop(&mut self) {
        self.0.send_modify(|count| *count -= 1);
    }
}

type Parts = Pin<Box<dyn Stream<Item = Result<v1::BlobPart, Status>> + Send>>;

#[async_trait]
impl desk_server::Desk for Leader {
    async fn call(
        &self,
        request: Request<v1::VerbCall>,
    ) -> Result<Response<v1::VerbReply>, Status> {
        let reply = match request.get_ref().verb.as_str() {
            "checks" => verb_reply::Reply::Answer(b"[]".to_vec()),
            "authenticate" => {
                self.asked.fetch_add(1, Ordering::SeqCst);
                let asked = String::from_utf8_lossy(&request.get_ref().arguments);
                let holder = asked.contains(&good().id.to_string()).then(caller);
                verb_reply::Reply::Answer(serde_json::to_vec(&holder).unwrap())
            }
            _ => {
                self.asked.fetch_add(1, Ordering::SeqCst);
                self.at_work.send_modify(|count| *count += 1);
                let at_work = AtWork(self.at_work.clone());
                tokio::time::sleep(self.takes).await;
                drop(at_work);
                let problem = Problem::new(codes::task::UNKNOWN, "no such task");
                verb_reply::Reply::Problem(serde_json::to_vec(&problem).unwrap())
            }
        };
        Ok(Response::new(v1::VerbReply { reply: Some(reply) }))
    }

    type CallsStream = futures::stream::Empty<Result<v1::Answers, Status>>;

    async fn calls(
        &self,
        _: Request<Streaming<v1::Ask>>,
    ) -> Result<Response<Self::CallsStream>, Status> {
        Err(Status::unimplemented("single calls are answered here"))
    }

    async fn upload(
        &self,
        _: Request<Streaming<v1::UploadPart>>,
    ) -> Result<Response<v1::VerbReply>, Status> {
        Err(Status::unimplemented("this mock has no uploads"))
    }

    type FetchStream = Parts;

    async fn fetch(&self, _: Request<v1::VerbCall>) -> Result<Response<Parts>, Status> {
        Err(Status::unimplemented("this mock has no downloads"))
    }
}

// === impl Link ===

impl Link {
    async fn to(far: SocketAddr) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let cut = Arc::new(AtomicBool::new(false));
        let is_cut = Arc::clone(&cut);
        tokio::spawn(async move {
            while let Ok((near, _)) = listener.accept().await {
                tokio::spawn(carry(near, far, Arc::clone(&is_cut)));
            }
        });
        Self { address, cut }
    }

    fn cut(&self) {
        self.cut.store(true, Ordering::SeqCst);
    }
}

async fn carry(near: TcpStream, far: SocketAddr, cut: Arc<AtomicBool>) -> std::io::Result<()> {
    let far = TcpStream::connect(far).await?;
    let (mut from_near, mut to_near) = near.into_split();
    let (mut from_far, mut to_far) = far.into_split();
    let there = async { tokio::io::copy(&mut from_near, &mut to_far).await.map(drop) };
    let back = async {
        let mut bytes = vec![0; 4096];
        loop {
            let count = from_far.read(&mut bytes).await?;
            if count == 0 {
                return Ok(());
            }
            if !cut.load(Ordering::SeqCst) {
                to_near.write_all(&bytes[..count]).await?;
            }
        }
    };
    // When one end closes, close both.
    tokio::select! {
        ended = there => ended,
        ended = back => ended,
    }
}

fn caller() -> Caller {
    Caller {
        tenant: TenantId::default(),
        role: Role::Submitter,
        credential: Credential::Token("somebody".to_owned()),
    }
}

/// A key whose id repeats this byte.
fn key(number: u8) -> KeyHash {
    KeyHash {
        id: KeyId::from_bytes([number; 8]),
        secret: Digest::of(&[number]),
    }
}

/// The key that the mock leader accepts.
fn good() -> KeyHash {
    key(7)
}

fn relay(coordinators: &[SocketAddr]) -> Relay {
    let coordinators = coordinators.iter().map(SocketAddr::to_string).collect();
    relay_to(Coordinators::Remote(coordinators))
}

fn relay_to(coordinators: Coordinators) -> Relay {
    let no_warnings = Box::new(|_: &mut Vec<_>| {});
    Relay::new(
        coordinators,
        Transport::Plain,
        AuthCache::default(),
        None,
        None,
        no_warnings,
    )
}

/// Requests a task, and returns the error and the elapsed time.
async fn ask(relay: &Relay) -> (Problem, Duration) {
    let began = Instant::now();
    let task = relay
        .perform(&caller(), GetTask::now(TaskId::from_bytes([7; 16])))
        .await;
    (task.unwrap_err(), began.elapsed())
}

#[tokio::test]
async fn a_request_fails_in_time_when_the_link_to_the_leader_is_cut() {
    let (_, address) = Leader::start(Duration::ZERO).await;
    let link = Link::to(address).await;
    let relay = relay(&[link.address]);
    let (problem, _) = ask(&relay).await;
    assert!(problem.is(codes::task::UNKNOWN), "{problem}");
    link.cut();
    let (problem, took) = ask(&relay).await;
    assert!(problem.is(codes::node::NO_LEADER), "{problem}");
    assert!(took < PROMISED, "{took:?}");
}

#[tokio::test]
async fn another_leader_answers_in_time_when_the_first_falls_silent() {
    let (first, address) = Leader::start(Duration::ZERO).await;
    let (second, other) = Leader::start(Duration::ZERO).await;
    let link = Link::to(address).await;
    let relay = relay(&[link.address, other]);
    ask(&relay).await;
    assert_eq!((first.asked(), second.asked()), (1, 0));
    link.cut();
    let (problem, took) = ask(&relay).await;
    assert!(problem.is(codes::task::UNKNOWN), "{problem}");
    assert!(took < PROMISED, "{took:?}");
    assert_eq!((first.asked(), second.asked()), (2, 1), "work was doubled");
}

#[tokio::test]
async fn a_leader_that_takes_its_time_is_asked_once() {
    let takes = ANSWER_WITHIN - Duration::from_secs(2);
    let (leader, address) = Leader::start(takes).await;
    let (problem, took) = ask(&relay(&[address])).await;
    assert!(problem.is(codes::task::UNKNOWN), "{problem}");
    assert!(took >= takes && took < PROMISED, "{took:?}");
    assert_eq!(leader.asked(), 1);
}

#[tokio::test]
async fn a_timed_out_request_is_cancelled_at_the_leader() {
    let (leader, address) = Leader::start(Duration::from_secs(3_600)).await;
    let (problem, took) = ask(&relay(&[address])).await;
    assert!(problem.is(codes::node::SLOW), "{problem}");
    assert!(took < PROMISED, "{took:?}");
    assert_eq!(leader.asked(), 1);
    let mut at_work = leader.at_work.subscribe();
    let idle = at_work.wait_for(|count| *count == 0);
    tokio::time::timeout(PROMISED, idle).await.unwrap().unwrap();
}

#[tokio::test]
async fn a_wait_lasts_as_long_as_it_was_asked_for() {
    let takes = ANSWER_WITHIN + Duration::from_secs(1);
    let (leader, address) = Leader::start(takes).await;
    let relay = relay(&[address]);
    let (task, wait) = (TaskId::from_bytes([7; 16]), takes);
    let task = relay.perform(&caller(), GetTask { task, wait }).await;
    assert!(task.unwrap_err().is(codes::task::UNKNOWN));
    assert_eq!(leader.asked(), 1);
}

#[tokio::test]
async fn unknown_keys_of_one_address_stop_reaching_the_leader_and_good_ones_go_on() {
    let (leader, address) = Leader::start(Duration::ZERO).await;
    let relay = relay(&[address]);
    let [loud, quiet] = [[203, 0, 113, 9], [203, 0, 113, 10]].map(IpAddr::from);
    let mut refused = 0;
    for round in 0..1_000_u64 {
        let another = KeyHash {
            id: KeyId::from_bytes(round.to_be_bytes()),
            secret: Digest::of(b"guessed"),
        };
        match relay.authenticate(&another, loud).await {
            Ok(holder) => assert_eq!(holder, None),
            Err(problem) => {
                assert!(problem.is(codes::access::UNKNOWN_KEYS), "{problem}");
                refused += 1;
            }
        }
        // Meanwhile a caller with a valid key uses the same address.
        if round == 0 || refused > 0 {
            assert_eq!(relay.authenticate(&good(), loud).await, Ok(Some(caller())));
        }
    }
    assert!(refused > 0 && leader.asked() < 500, "{}", leader.asked());
    assert_eq!(relay.authenticate(&key(2), quiet).await, Ok(None));
}

#[tokio::test]
async fn a_repeated_bad_key_does_not_block_good_keys_from_the_same_address() {
    let (leader, address) = Leader::start(Duration::ZERO).await;
    let relay = relay(&[address]);
    let client = IpAddr::from([203, 0, 113, 9]);
    for _ in 0..1_000 {
        assert_eq!(relay.authenticate(&key(1), client).await, Ok(None));
    }
    assert!(leader.asked() < 100, "{}", leader.asked());
    // This gateway has not cached the valid key yet.
    assert_eq!(
        relay.authenticate(&good(), client).await,
        Ok(Some(caller()))
    );
}

/// Starts a member whose ledger lags and that knows the leader's address.
async fn behind(leader: SocketAddr) -> (Local, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let place = |name: &str| folder.path().join(name);
    let disk = Depot::open(&place("depot")).unwrap();
    let depot: SharedBlobs = disk.clone().into();
    let links = Arc::new(Links::new(Arc::new(NoDialer)));
    let keys = KeyRing::new(InputVault::open(&place("vault")).unwrap(), links);
    // No child is started: nothing is proved, verified or inspected.
    let command = ChildCommand::current().unwrap();
    let provers = ProversConfig::new(command.clone(), place("params"), 1);
    let provers = Provers::new(provers, depot.clone());
    let verifier = ChildVerifier::new(provers.clone());
    let mut member = aureole_coordinator::Config::new(1, place("raft"));
    member.consensus.address = leader.to_string();
    let coordinator = Coordinator::start(
        member,
        depot.clone(),
        Arc::new(ChildVerifier::new(provers.clone())),
        Arc::new(keys.clone()),
        Arc::new(SystemClock::default()),
        Arc::new(NoDialer),
    );
    let coordinator = coordinator.await.unwrap();
    let archive = ArchivePlace::File(place("archive.sqlite"));
    let archive = open_archive(&archive).await.unwrap();
    let file = archive.as_file().cloned();
    let stores = Stores {
        depot: depot.clone(),
        disk,
        upkeep: watch::channel(Upkeep::default()).1,
        keys,
        history: History::new(archive, file, Retention::default(), 10, 100, None),
    };
    let signer = SignerKey::from_seed("tests", &[7; 32]).unwrap();
    let sandboxes = SandboxesConfig::new(command, place("code"));
    let sandboxes = Sandboxes::new(sandboxes, depot).unwrap();
    let desk = Desk::new(
        stores,
        coordinator.clone(),
        Verifications::new(
            verifier,
            provers.clone(),
            aureole_telemetry::VerifyMeters::default(),
        ),
        CheckpointSigner::new(
            coordinator.clone(),
            signer,
            CopyCheck::open(place("log.birth")),
        ),
        Secret::open(&place("secret")).unwrap(),
        Signers::new(&[], false).unwrap(),
        Checker::new(sandboxes, provers),
    );
    let local = Local {
        desk,
        coordinator,
        // The leader is member 1, so this one counts as a follower.
        member: 2,
    };
    (local, folder)
}

#[tokio::test]
async fn a_member_that_is_behind_asks_the_leader_before_it_refuses_a_key() {
    let (leader, address) = Leader::start(Duration::ZERO).await;
    let (local, _folder) = behind(address).await;
    let tenant = TenantId::new("acme").unwrap();
    let suspend = commands::PutTenant {
        tenant: tenant.clone(),
        weight: None,
        quotas: None,
        suspended: Some(true),
        actor: "operator".to_owned(),
        now: 1_000_000,
    };
    let suspended = local.coordinator.propose(suspend).await.unwrap();
    assert_eq!(suspended, Outcome::TenantPut { created: true });
    // Both keys are in the local ledger, under a suspended tenant. The leader accepts the first
    // again.
    for KeyHash { id, secret } in [good(), key(1)] {
        let record = KeyRecord {
            id,
            secret,
            tenant: tenant.clone(),
            role: Role::Submitter,
            label: String::new(),
            created_at: 1_000_000,
            expires_at: None,
            revoked_at: None,
        };
        let create = commands::CreateKey {
            key: record,
            actor: "operator".to_owned(),
        };
        let created = local.coordinator.propose(create).await.unwrap();
        assert!(!matches!(created, Outcome::Refused(_)), "{created:?}");
    }
    let coordinator = local.coordinator.clone();
    let relay = relay_to(Coordinators::Local(local));
    let client = IpAddr::from([203, 0, 113, 9]);
    let let_in = relay.authenticate(&good(), client).await;
    assert_eq!(let_in, Ok(Some(caller())));
    for _ in 0..1_000 {
        assert_eq!(relay.authenticate(&key(1), client).await, Ok(None));
    }
    assert!(leader.asked() < 100, "{}", leader.asked());
    coordinator.shutdown().await;
}

#[tokio::test]
async fn a_cancel_is_answered_as_before_when_only_history_has_the_task() {
    let (Local { desk, .. }, _folder) = behind("127.0.0.1:1".parse().unwrap()).await;
    let ended = |number: u8, state: &str| {
        let id = TaskId::from_bytes([number; 16]);
        let document = serde_json::json!({
            "id": id.to_string(), "kind": "prove", "state": state, "priority": 5,
            "submitted_at": "2026-01-31T12:00:00.000Z", "finished_at": "2026-01-31T12:00:01.000Z",
        });
        ArchivedTask {
            id,
            tenant: TenantId::default().to_string(),
            kind: "prove".to_owned(),
            plugin: String::new(),
            circuit: None,
            state: state.to_owned(),
            code: None,
            submitted_at_ms: 1,
            finished_at_ms: 2,
            document,
        }
    };
    let (cancelled, done) = (ended(1, "cancelled"), ended(2, "done"));
    let archive = desk.history.archive();
    let both = [cancelled.clone(), done.clone()];
    archive.put_tasks(&both).await.unwrap();
    let caller = caller();
    let cancel = |task| {
        let only_if = Condition::default();
        desk.perform(&caller, CancelTask { task, only_if })
    };
    let again = cancel(cancelled.id).await.unwrap();
    assert_eq!(again.state, TaskState::Cancelled);
    let late = cancel(done.id).await.unwrap_err();
    assert!(late.is(codes::task::FINISHED), "{late}");
    desk.coordinator.shutdown().await;
    desk.history.close().await;
}

#[tokio::test]
async fn only_one_of_several_concurrent_changes_with_the_same_etag_succeeds() {
    let (Local { desk, .. }, _folder) = behind("127.0.0.1:1".parse().unwrap()).await;
    let caller = caller();
    let put = |weight: u32, only_if: Condition| {
        let change = TenantRequest {
            weight: Some(weight),
            quotas: None,
            suspended: None,
        };
        let tenant = TenantId::new("acme").unwrap();
        let put = PutTenant {
            tenant,
            change,
            only_if,
        };
        desk.perform(&caller, put)
    };
    let seen = put(1, Condition::default()).await.unwrap();
    let seen = entity_tag(&Digest::of(&serde_json::to_vec(&seen).unwrap()));
    let only_if = Condition {
        is: Some(vec![seen]),
        is_not: None,
    };
    let changes = (2..12).map(|weight| put(weight, only_if.clone()));
    let mut made = 0;
    for change in futures::future::join_all(changes).await {
        match change {
            Ok(_) => made += 1,
            Err(problem) => assert!(problem.is(codes::request::PRECONDITION), "{problem}"),
        }
    }
    assert_eq!(made, 1);
    desk.coordinator.shutdown().await;
    desk.history.close().await;
}

/// Polls health until `wanted` holds.
async fn eventually(relay: &Relay, wanted: impl Fn(&Health) -> bool) -> Health {
    let mut beat = tokio::time::interval(Duration::from_millis(50));
    let asked = async {
        loop {
            beat.tick().await;
            let health = relay.health().await;
            if wanted(&health) {
                return health;
            }
        }
    };
    tokio::time::timeout(Duration::from_secs(20), asked)
        .await
        .unwrap()
}

#[tokio::test]
async fn a_gateway_is_ready_only_while_it_hears_a_leader() {
    let (_, address) = Leader::start(Duration::ZERO).await;
    let link = Link::to(address).await;
    let nobody = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let alone = relay(&[nobody.local_addr().unwrap()]).health().await;
    assert!(!alone.ready, "{alone:?}");
    let why = alone.checks[0].detail.as_deref();
    assert_eq!(why, Some("no leader has answered yet"));

    let relay = relay(&[link.address]);
    assert!(relay.health().await.ready);
    link.cut();
    let health = eventually(&relay, |health| !health.ready).await;
    let why = health.checks[0].detail.clone().unwrap_or_default();
    assert!(why.starts_with("no leader has answered for"), "{why}");
}
