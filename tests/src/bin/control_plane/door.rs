//! Reaching the leader over a socket: unary gRPC calls on loopback, as gateways and workers make
//! them.
//!
//! The service is `Desk` of the internal protocol. Here its only verb carries a log command, which
//! the leader proposes. A gateway's verb is larger, and a real desk does more work before it
//! proposes. There are few connections, as between gateways and leaders.

use std::net::SocketAddr;

use anyhow::{Context as _, bail};
use aureole_api::internal::v1::desk_client::DeskClient;
use aureole_api::internal::v1::desk_server::{Desk, DeskServer};
use aureole_api::internal::v1::{
    Answers, Ask, BlobPart, UploadPart, VerbCall, VerbReply, verb_reply,
};
use aureole_coordinator::Coordinator;
use aureole_ledger::{Command, Outcome};
use tokio::task::JoinHandle;
use tonic::codegen::BoxStream;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Request, Response, Status, Streaming};

/// Connections to the leader: a gateway's for each of three members.
const CONNECTIONS: usize = 3;

/// The verb; the real desk has none of that name.
const VERB: &str = "propose";

/// Proposes what comes.
#[derive(Clone)]
struct Proposals(Coordinator);

/// A served leader, and the connections to it. Dropping it ends the service.
pub(crate) struct LeaderService {
    connections: Vec<DeskClient<Channel>>,
    serving: JoinHandle<Result<(), tonic::transport::Error>>,
}

/// How a client reaches the leader.
#[derive(Clone)]
pub(crate) enum LeaderRoute {
    /// In its process.
    Here(Coordinator),
    /// By a connection.
    There(DeskClient<Channel>),
}

// === impl LeaderService ===

impl LeaderService {
    /// Serves a leader on a free port and connects to it.
    pub(crate) async fn open(leader: Coordinator) -> anyhow::Result<Self> {
        let incoming = TcpIncoming::bind(SocketAddr::from(([127, 0, 0, 1], 0)))?;
        let incoming = incoming.with_nodelay(Some(true));
        let address = incoming.local_addr()?;
        let router = Server::builder().add_service(DeskServer::new(Proposals(leader)));
        let serving = tokio::spawn(router.serve_with_incoming(incoming));
        let mut connections = Vec::new();
        for _ in 0..CONNECTIONS {
            let endpoint = Endpoint::from_shared(format!("http://{address}"))?;
            let channel = endpoint.tcp_nodelay(true).connect().await?;
            connections.push(DeskClient::new(channel));
        }
        Ok(Self {
            connections,
            serving,
        })
    }

    /// A way for each of so many clients, over the connections in turn.
    pub(crate) fn ways(&self, clients: usize) -> Vec<LeaderRoute> {
        let connections = self.connections.iter().cycle().take(clients);
        connections.cloned().map(LeaderRoute::There).collect()
    }
}

impl Drop for LeaderService {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

// === impl LeaderRoute ===

impl LeaderRoute {
    /// Has a command committed and applied; fails when it is refused.
    pub(crate) async fn propose(&self, command: impl Into<Command>) -> anyhow::Result<()> {
        match self {
            Self::Here(leader) => match leader.propose(command).await? {
                Outcome::Refused(refusal) => bail!("{refusal:?}"),
                _ => Ok(()),
            },
            Self::There(leader) => {
                let call = VerbCall {
                    verb: VERB.to_owned(),
                    arguments: command.into().encode()?,
                    caller: None,
                };
                let reply = leader.clone().call(call).await?.into_inner();
                match reply.reply.context("a reply without an answer")? {
                    verb_reply::Reply::Answer(_) => Ok(()),
                    verb_reply::Reply::Problem(problem) => {
                        bail!("{}", String::from_utf8_lossy(&problem))
                    }
                }
            }
        }
    }
}

#[tonic::async_trait]
impl Desk for Proposals {
    async fn call(&self, request: Request<VerbCall>) -> Result<Response<VerbReply>, Status> {
        let call = request.into_inner();
        if call.verb != VERB {
            return Err(Status::unimplemented("commands are proposed here"));
        }
        let command = Command::decode(&call.arguments);
        let command = command.map_err(|error| Status::invalid_argument(error.to_string()))?;
        let outcome = self.0.propose(command).await;
        let outcome = outcome.map_err(|error| Status::unavailable(error.to_string()))?;
        let reply = match outcome {
            Outcome::Refused(refusal) => {
                verb_reply::Reply::Problem(format!("{refusal:?}").into_bytes())
            }
            _ => verb_reply::Reply::Answer(Vec::new()),
        };
        Ok(Response::new(VerbReply { reply: Some(reply) }))
    }

    type CallsStream = BoxStream<Answers>;

    async fn calls(
        &self,
        _: Request<Streaming<Ask>>,
    ) -> Result<Response<Self::CallsStream>, Status> {
        Err(Status::unimplemented(
            "streams are not supported; make a separate call for each request",
        ))
    }

    async fn upload(
        &self,
        _: Request<Streaming<UploadPart>>,
    ) -> Result<Response<VerbReply>, Status> {
        Err(Status::unimplemented("nobody uploads here"))
    }

    type FetchStream = BoxStream<BlobPart>;

    async fn fetch(&self, _: Request<VerbCall>) -> Result<Response<Self::FetchStream>, Status> {
        Err(Status::unimplemented("nobody downloads here"))
    }
}
