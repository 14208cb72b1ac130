//! Joining over real TLS, and every case that is refused.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use aureole_ledger::AuditAction;
use aureole_protocol::internal::v1::SignRequest;
use aureole_protocol::internal::v1::enrol_client::EnrolClient;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::service::interceptor::InterceptedService;
use tonic::{Code, Status};

use super::{EnrolError, EnrolService, Signer, enrol, needs_enrolment};
pub(crate) use crate::single::SingleCoordinator;
use aureole_authority::{
    Authority, Identity, Role, TokenError, Transport, enrolment_endpoint, explain, lazy_channel,
};
use aureole_config::{Config, NodeRole};

const HOUR: Duration = Duration::from_secs(3_600);

impl SingleCoordinator {
    /// A signer for an authority that records in this coordinator's trail.
    fn signs(&self, authority: &Authority) -> Option<Signer> {
        let (certificate, key) = (authority.certificate_pem(), authority.key_pem());
        Some(Signer {
            authority: watch::channel(Arc::new(Authority::from_pem(certificate, &key).unwrap())).1,
            guard: Transport::Plain.guard(&[]),
            coordinator: self.coordinator.clone(),
        })
    }
}

/// Starts the Enrol service, with or without a signer, and returns its address.
async fn start_server(authority: &Authority, signs: Option<Signer>) -> String {
    let identity = authority.issue(Role::Coordinator, "c1").unwrap();
    let transport = Transport::tls(identity);
    serve(
        &transport,
        Transport::server().add_service(EnrolService::server(signs)),
    )
    .await
}

async fn serve(transport: &Transport, router: tonic::transport::server::Router) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(router.serve_with_incoming(transport.accept(TcpListenerStream::new(listener))));
    address
}

fn process(folder: &Path, role: NodeRole) -> Config {
    Config {
        roles: [role].into(),
        data_dir: folder.to_owned(),
        ..Config::default()
    }
}

#[tokio::test]
async fn a_worker_and_a_gateway_join_with_a_token_and_keep_their_certificate() {
    let (authority, alone) = (Authority::new().unwrap(), SingleCoordinator::new().await);
    let address = start_server(&authority, alone.signs(&authority)).await;
    let mut signed = Vec::new();
    for (node, role) in [
        (NodeRole::Worker, Role::Worker),
        (NodeRole::Gateway, Role::Gateway),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let config = process(folder.path(), node);
        let token = authority.token(role, HOUR).unwrap();
        assert!(enrol(&config, &address, &token).await.unwrap());
        let identity = Identity::load(&config.tls_dir(), role).unwrap();
        assert_eq!(identity.name().cluster, authority.cluster());
        let key = std::fs::metadata(config.tls_dir().join("node.key")).unwrap();
        assert_eq!(key.permissions().mode() & 0o777, 0o600);
        // No second request: the coordinator may be gone by then, and the token expired.
        assert!(!enrol(&config, "127.0.0.1:1", &token).await.unwrap());
        let name = identity.name().to_string();
        let actor = format!("join-token:{}", token.id());
        signed.push((actor, AuditAction::CertificateSigned { name }));
    }
    let acts: Vec<_> = alone.coordinator.read(|state| {
        let acts = state.unarchived_entries();
        acts.map(|entry| (entry.actor.clone(), entry.act.clone()))
            .collect()
    });
    assert_eq!(acts, signed, "each is an act of its token");
}

#[tokio::test]
async fn a_certificate_is_given_also_where_no_leader_hears_of_it() {
    let (authority, alone) = (Authority::new().unwrap(), SingleCoordinator::new().await);
    let address = start_server(&authority, alone.signs(&authority)).await;
    alone.coordinator.shutdown().await;
    let folder = tempfile::tempdir().unwrap();
    let worker = process(folder.path(), NodeRole::Worker);
    let token = authority.token(Role::Worker, HOUR).unwrap();
    assert!(enrol(&worker, &address, &token).await.unwrap());
}

#[tokio::test]
async fn a_refused_join_says_why_and_what_to_do() {
    let (authority, other) = (Authority::new().unwrap(), Authority::new().unwrap());
    let folder = tempfile::tempdir().unwrap();
    let worker = process(folder.path(), NodeRole::Worker);
    let token = authority.token(Role::Worker, HOUR).unwrap();

    let coordinator = process(folder.path(), NodeRole::Coordinator);
    let refused = enrol(&coordinator, "127.0.0.1:1", &token)
        .await
        .unwrap_err();
    assert!(matches!(refused, EnrolError::Coordinator), "{refused:?}");

    let gateway = authority.token(Role::Gateway, HOUR).unwrap();
    let refused = enrol(&worker, "127.0.0.1:1", &gateway).await.unwrap_err();
    assert!(
        matches!(refused, EnrolError::Token(TokenError::OtherRole { .. })),
        "{refused:?}"
    );

    let refused = enrol(&worker, "nowhere", &token).await.unwrap_err();
    assert!(matches!(refused, EnrolError::Transport(_)), "{refused:?}");

    let silent = start_server(&authority, None).await;
    let refused = enrol(&worker, &silent, &token).await.unwrap_err();
    assert!(
        refused.to_string().contains("tls.enrol = true"),
        "{refused}"
    );

    // A server with another authority's certificate never receives the token.
    let alone = SingleCoordinator::new().await;
    let foreign = start_server(&other, alone.signs(&other)).await;
    let refused = enrol(&worker, &foreign, &token).await.unwrap_err();
    assert!(refused.to_string().contains("another cluster"), "{refused}");
    assert!(!worker.tls_dir().exists(), "somebody was let in");
}

#[tokio::test]
async fn an_invalid_request_and_an_invalid_name_are_refused() {
    let (authority, alone) = (Authority::new().unwrap(), SingleCoordinator::new().await);
    let address = start_server(&authority, alone.signs(&authority)).await;
    let token = authority.token(Role::Worker, HOUR).unwrap();
    let channel = lazy_channel(&enrolment_endpoint(&address, &token).unwrap());
    let ask = async |name: &str, text: &str| -> Status {
        let request = SignRequest {
            token: text.to_owned(),
            name: name.to_owned(),
            request: vec![1, 2, 3],
        };
        let mut client = EnrolClient::new(channel.clone());
        client.sign(request).await.unwrap_err()
    };
    let refused = ask("w1", token.text()).await;
    assert_eq!(refused.code(), Code::InvalidArgument, "{refused}");
    let refused = ask("../w1", token.text()).await;
    assert!(
        refused.message().contains("not a valid process name"),
        "{refused}"
    );
    let refused = ask("w1", "no token").await;
    assert_eq!(refused.code(), Code::Unauthenticated, "{refused}");
}

#[tokio::test]
async fn a_peer_that_never_begins_its_handshake_loses_its_connection() {
    let authority = Authority::new().unwrap();
    let address = start_server(&authority, None).await;
    let mut silent = TcpStream::connect(address.as_str()).await.unwrap();
    let mut bytes = Vec::new();
    let closed = timeout(Duration::from_secs(60), silent.read_to_end(&mut bytes)).await;
    assert!(closed.is_ok(), "it is still connected");
}

#[tokio::test]
async fn streams_and_stream_errors_of_a_peer_are_limited() {
    let mut server = Transport::server();
    let address = serve(
        &Transport::Plain,
        server.add_service(EnrolService::server(None)),
    )
    .await;
    let mut peer = TcpStream::connect(address.as_str()).await.unwrap();
    let mut frames = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0".to_vec();
    // A 17-byte request with a header that HTTP/2 forbids. Each is reset, and the last exceeds the
    // limit.
    let head = b"\x82\x86\x84\0\x0aconnection\x01x";
    for number in 0..=10_000_u32 {
        frames.extend([0, 0, 17, 1, 5]);
        frames.extend((2 * number + 1).to_be_bytes());
        frames.extend(head);
    }
    let (mut reader, mut writer) = peer.split();
    let mut told = Vec::new();
    let both = async { tokio::join!(writer.write_all(&frames), reader.read_to_end(&mut told)) };
    let ended = timeout(Duration::from_secs(60), both).await;
    assert!(ended.is_ok(), "it may go on for ever");
    let has = |part: &[u8]| told.windows(part.len()).any(|bytes| bytes == part);
    assert!(has(b"too_many_internal_resets"), "it was not told why");
    // Setting 3: 8,192 streams at a time.
    assert!(has(&[0, 3, 0, 0, 0x20, 0]), "it may open any number");
}

#[tokio::test]
async fn a_certificate_in_the_folder_is_never_replaced() {
    let authority = Authority::new().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let config = process(folder.path(), NodeRole::Worker);
    let other = authority.issue(Role::Gateway, "g1").unwrap();
    other.store(&config.tls_dir()).unwrap();
    let token = authority.token(Role::Worker, HOUR).unwrap();
    let refused = enrol(&config, "127.0.0.1:1", &token).await.unwrap_err();
    assert!(matches!(refused, EnrolError::Identity(_)), "{refused:?}");
}

#[tokio::test]
async fn a_certificate_that_has_expired_is_replaced_by_a_token_of_its_cluster() {
    let (authority, alone) = (Authority::new().unwrap(), SingleCoordinator::new().await);
    let address = start_server(&authority, alone.signs(&authority)).await;
    let folder = tempfile::tempdir().unwrap();
    let config = process(folder.path(), NodeRole::Worker);
    let old = authority.issue_for(Role::Worker, "w1", Duration::ZERO);
    old.unwrap().store(&config.tls_dir()).unwrap();
    assert!(needs_enrolment(&config).unwrap());

    let other = Authority::new().unwrap().token(Role::Worker, HOUR).unwrap();
    let refused = enrol(&config, &address, &other).await.unwrap_err();
    assert!(
        matches!(refused, EnrolError::Token(TokenError::OtherCluster { .. })),
        "{refused:?}"
    );
    let token = authority.token(Role::Worker, HOUR).unwrap();
    assert!(enrol(&config, &address, &token).await.unwrap());
    Identity::load(&config.tls_dir(), Role::Worker).unwrap();
    assert!(!needs_enrolment(&config).unwrap());
}

#[tokio::test]
async fn a_file_where_the_folder_should_be_is_named() {
    let (authority, alone) = (Authority::new().unwrap(), SingleCoordinator::new().await);
    let address = start_server(&authority, alone.signs(&authority)).await;
    let folder = tempfile::tempdir().unwrap();
    let mut config = process(folder.path(), NodeRole::Worker);
    std::fs::write(folder.path().join("file"), b"").unwrap();
    config.tls.dir = Some(folder.path().join("file/tls"));
    let token = authority.token(Role::Worker, HOUR).unwrap();
    let refused = enrol(&config, &address, &token).await.unwrap_err();
    assert!(matches!(refused, EnrolError::File(_)), "{refused:?}");
    assert!(refused.to_string().contains("file/tls"), "{refused}");
}

#[tokio::test]
async fn strangers_foreigners_and_other_roles_are_refused_over_tls_where_only_coordinators_call() {
    let (authority, other) = (Authority::new().unwrap(), Authority::new().unwrap());
    let identity = authority.issue(Role::Coordinator, "c1").unwrap();
    let transport = Transport::tls(identity);
    // Any service will do: the guard decides before it sees a request.
    let guarded = InterceptedService::new(
        EnrolService::server(None),
        transport.guard(&[Role::Coordinator]),
    );
    let address = serve(&transport, Transport::server().add_service(guarded)).await;
    let call = async |channel| {
        let mut client = EnrolClient::new(channel);
        client.sign(SignRequest::default()).await.unwrap_err()
    };
    let with = |authority: &Authority, role| {
        let identity = authority.issue(role, "p").unwrap();
        let transport = Transport::tls(identity);
        lazy_channel(&transport.endpoint(&address).unwrap())
    };
    let token = authority.token(Role::Worker, HOUR).unwrap();
    let stranger = lazy_channel(&enrolment_endpoint(&address, &token).unwrap());
    let refused = call(stranger).await;
    assert_eq!(refused.code(), Code::Unauthenticated, "{refused}");
    for role in [Role::Worker, Role::Gateway, Role::Admin] {
        let refused = call(with(&authority, role)).await;
        assert_eq!(refused.code(), Code::PermissionDenied, "{refused}");
        assert!(refused.message().contains(role.name()), "{refused}");
    }
    let refused = call(with(&other, Role::Coordinator)).await;
    let why = explain(&refused).unwrap_or_default();
    assert!(why.contains("another cluster"), "{refused}: {why}");
    // A plain connection ends in the handshake.
    let plain = lazy_channel(&Transport::Plain.endpoint(&address).unwrap());
    let refused = call(plain).await;
    assert_ne!(refused.code(), Code::FailedPrecondition, "{refused}");
    // An allowed role reaches the service.
    let allowed = call(with(&authority, Role::Coordinator)).await;
    assert_eq!(allowed.code(), Code::FailedPrecondition, "{allowed}");
}
