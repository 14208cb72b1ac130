//! What the coordinators ask each other about the history.

use std::time::Duration;

use aureole_channels::Channel;
use aureole_coordinator::DialError;
use aureole_coordinator::blobs::Peers;
use aureole_ledger::Digest;
use aureole_protocol::internal::v1::history_client::HistoryClient;
use aureole_protocol::internal::v1::history_server::{self, HistoryServer};
use aureole_protocol::internal::v1::{HistoryJson, ReachReply};
use aureole_store::{RowDigest, SPAN_ROWS, Span, SqliteArchive, Table};
use aureole_telemetry::causes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tonic::{Request, Response, Status};

use crate::history::{COPY_PATIENCE, History};

/// How long another member may take for one call, which includes its wait for its copy.
pub(super) const CALL_PATIENCE: Duration = COPY_PATIENCE.saturating_mul(2);

/// The largest page. A page ends after 1 MiB, but its last task may have many public inputs.
const PAGE_BYTES_MAX: usize = 64 << 20;

/// The service for the other members. Only they may reach it.
#[derive(Debug)]
pub struct HistoryService(History);

type Reply = Result<Response<HistoryJson>, Status>;

impl HistoryService {
    /// Serves this member's history.
    pub fn server(history: History) -> HistoryServer<Self> {
        HistoryServer::new(Self(history))
    }

    fn file(&self) -> Result<&SqliteArchive, Status> {
        let file = self.0.file();
        file.ok_or_else(|| Status::failed_precondition("it has no copy of the history"))
    }
}

#[tonic::async_trait]
impl history_server::History for HistoryService {
    async fn read(&self, request: Request<HistoryJson>) -> Reply {
        let file = self.file()?;
        if file.fault().is_some() {
            return Err(Status::unavailable(
                "its copy of the history is being mended",
            ));
        }
        let page = file.read_page(decode(request.get_ref())?).await;
        encode(&page.map_err(unavailable)?).map(Response::new)
    }

    async fn reach(&self, request: Request<HistoryJson>) -> Result<Response<ReachReply>, Status> {
        let reached = self
            .file()?
            .reaches(decode(request.get_ref())?, COPY_PATIENCE);
        match reached.await.map_err(unavailable)? {
            true => Ok(Response::new(ReachReply {})),
            false => Err(Status::unavailable("its copy of the history is behind")),
        }
    }

    async fn compare(&self, request: Request<HistoryJson>) -> Reply {
        let (span, theirs): (Span, Digest) = decode(request.get_ref())?;
        let rows = self.file()?.row_digests(&span).await.map_err(unavailable)?;
        encode(&Some(&rows).filter(|rows| digest_of(rows) != theirs)).map(Response::new)
    }

    async fn rows(&self, request: Request<HistoryJson>) -> Reply {
        let (table, mut keys): (Table, Vec<String>) = decode(request.get_ref())?;
        keys.truncate(SPAN_ROWS);
        let page = self.file()?.rows(table, &keys).await;
        encode(&page.map_err(unavailable)?).map(Response::new)
    }

    async fn retention(&self, _: Request<HistoryJson>) -> Reply {
        encode(self.0.retention()).map(Response::new)
    }
}

pub(super) fn client(
    peers: &dyn Peers,
    member: u64,
    address: &str,
) -> Result<HistoryClient<Channel>, DialError> {
    let client = HistoryClient::new(peers.channel(member, address)?);
    Ok(client.max_decoding_message_size(PAGE_BYTES_MAX))
}

/// The digest of a span. A row's digest does not cover an act's number, so the keys are hashed too.
pub(super) fn digest_of(rows: &[RowDigest]) -> Digest {
    let parts = rows
        .iter()
        .flat_map(|(key, digest)| [key.as_bytes(), digest.as_bytes()]);
    Digest::of(&Vec::from_iter(parts).concat())
}

fn unavailable(error: impl std::error::Error) -> Status {
    Status::unavailable(causes(&error))
}

pub(super) fn encode(value: &impl Serialize) -> Result<HistoryJson, Status> {
    let json = serde_json::to_vec(value).map_err(|error| Status::internal(error.to_string()))?;
    Ok(HistoryJson { json })
}

pub(super) fn decode<T: DeserializeOwned>(message: &HistoryJson) -> Result<T, Status> {
    serde_json::from_slice(&message.json)
        .map_err(|error| Status::invalid_argument(format!("malformed history: {error}")))
}
