//! A connection that is silent, or leads to another member, is replaced.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::convert::Infallible;
use std::net::SocketAddr;

use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::raft_client::RaftClient;
use tokio::net::TcpListener;
use tokio::time::timeout;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Endpoint, Server};

use super::*;
use crate::Addressee;

/// The address that all calls use.
const NAME: &str = "member.test:1";

/// Serves a member that gives every call the same status.
async fn member(id: u64, status: Status) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let answer = tower::service_fn(move |_: Request<Body>| {
        std::future::ready(Ok::<Response<Body>, Infallible>(status.clone().into_http()))
    });
    let service = InterceptedService::new(answer, Addressee(id));
    tokio::spawn(Server::builder().serve_with_incoming(service, TcpIncoming::from(listener)));
    address
}

/// Channels whose first connection leads to `stale`, and all later ones to `current`.
fn moved(stale: SocketAddr, current: SocketAddr) -> Channels {
    let next = Mutex::new(stale);
    Channels::new(Arc::new(move |_: &str| {
        let address = std::mem::replace(&mut *next.lock(), current);
        let endpoint = Endpoint::from_shared(format!("http://{address}")).unwrap();
        Ok(endpoint.connect_lazy())
    }))
}

/// Makes a call, and returns the message of its status. `None` if there is no answer.
async fn call(channel: &Channel, patience: Duration) -> Option<String> {
    let mut client = RaftClient::new(channel.clone());
    let answer = timeout(patience, client.hello(v1::HelloRequest::default())).await;
    Some(answer.ok()?.unwrap_err().message().to_owned())
}

/// Lets the time pass after which a connection without answers is replaced.
async fn skip_the_silence() {
    tokio::time::pause();
    tokio::time::advance(SILENCE_MAX).await;
    tokio::time::resume();
}

const LONG: Duration = Duration::from_secs(120);

#[tokio::test]
async fn a_member_serves_its_own_calls_and_those_without_an_addressee() {
    let address = member(2, Status::aborted("served")).await;
    let channels = moved(address, address);
    for channel in [channels.to_member(2, NAME), channels.to(NAME)] {
        assert_eq!(call(&channel.unwrap(), LONG).await.unwrap(), "served");
    }
}

#[tokio::test]
async fn a_connection_to_the_wrong_member_is_refused_and_replaced() {
    let to_leader = Redirect {
        leader: Some(NAME.to_owned()),
        coordinators: Vec::new(),
    };
    let wrong = member(3, to_leader.into_status()).await;
    let right = member(2, Status::aborted("served")).await;
    for (channel, refusal) in [
        (moved(wrong, right).to_member(2, NAME), "is member 3, not 2"),
        (moved(wrong, right).to(NAME), "does not lead the group"),
    ] {
        let channel = channel.unwrap();
        assert!(call(&channel, LONG).await.unwrap().contains(refusal));
        skip_the_silence().await;
        call(&channel, LONG).await;
        assert_eq!(call(&channel, LONG).await.unwrap(), "served");
    }
}

#[tokio::test]
async fn a_silent_connection_is_replaced_and_an_idle_one_is_kept() {
    // The kernel accepts connections for it, as for a process that hangs.
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (silent, healthy) = (
        silent.local_addr().unwrap(),
        member(2, Status::aborted("served")).await,
    );
    let channel = moved(silent, healthy).to_member(2, NAME).unwrap();
    assert_eq!(call(&channel, SILENCE_MAX * 11 / 10).await, None);
    assert_eq!(call(&channel, LONG).await.unwrap(), "served");

    let channel = moved(healthy, silent).to_member(2, NAME).unwrap();
    for _ in 0..3 {
        assert_eq!(call(&channel, LONG).await.unwrap(), "served");
        skip_the_silence().await;
    }
}

#[tokio::test]
async fn a_caller_names_the_address_that_does_not_answer_until_it_does() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let follower = listener.local_addr().unwrap();
    let echo = tower::service_fn(|request: Request<Body>| {
        let metadata = MetadataMap::from_headers(request.headers().clone());
        let status = Status::aborted(String::from_iter(unreachable(&metadata)));
        std::future::ready(Ok::<Response<Body>, Infallible>(status.into_http()))
    });
    tokio::spawn(Server::builder().serve_with_incoming(echo, TcpIncoming::from(listener)));
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let channels = moved(silent.local_addr().unwrap(), follower);
    let (leader, other) = (channels.to(NAME).unwrap(), channels.to("b:1").unwrap());
    assert_eq!(call(&leader, SILENCE_MAX * 11 / 10).await, None);
    assert_eq!(call(&other, LONG).await.unwrap(), NAME);
    call(&leader, LONG).await.unwrap();
    assert_eq!(call(&other, LONG).await.unwrap(), "");
}

#[tokio::test]
async fn a_request_that_is_dropped_or_runs_out_of_time_names_no_address() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let working = listener.local_addr().unwrap();
    let never = tower::service_fn(|_: Request<Body>| {
        std::future::pending::<Result<Response<Body>, Infallible>>()
    });
    tokio::spawn(Server::builder().serve_with_incoming(never, TcpIncoming::from(listener)));
    let channels = Channels::for_requests(moved(working, working).dial);
    let leader = channels.to(NAME).unwrap();
    assert_eq!(call(&leader, SILENCE_MAX * 11 / 10).await, None);
    let mut brief = tonic::Request::new(v1::HelloRequest::default());
    brief.set_timeout(Duration::from_millis(20));
    RaftClient::new(leader).hello(brief).await.unwrap_err();
    assert!(channels.failed.lock().is_empty());

    // The port stays taken, and refuses connections.
    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let closed = closed.local_addr().unwrap();
    let channels = Channels::for_requests(moved(closed, closed).dial);
    call(&channels.to(NAME).unwrap(), LONG).await.unwrap();
    assert!(channels.failed.lock().contains_key(NAME));
}
