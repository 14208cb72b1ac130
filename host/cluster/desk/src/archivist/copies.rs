//! Keeps the coordinators' SQLite archives equal, in a cluster without PostgreSQL.
//!
//! The leader writes a batch to its own file, and waits until a majority has fetched it. A member
//! that missed batches fetches them from any member whose file has reached the ledger's mark. See
//! `host/decisions/0022-history-on-a-majority.md`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use aureole_api::internal::v1::history_client::HistoryClient;
use aureole_api::internal::v1::history_server::{self, HistoryServer};
use aureole_api::internal::v1::{HistoryJson, ReachReply};
use aureole_channels::Channel;
use aureole_coordinator::blobs::Peers;
use aureole_coordinator::{Coordinator, DialError, MayBeStale};
use aureole_ledger::{ArchiveMark, State};
use aureole_store::{ArchiveError, CopyPage, CopyPosition, SqliteArchive};
use aureole_telemetry::causes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::error::Elapsed;
use tokio::time::timeout;
use tonic::{Request, Response, Status};

use crate::history::COPY_PATIENCE;

/// How long another member may take for one call, which includes its wait for its copy.
const CALL_PATIENCE: Duration = COPY_PATIENCE.saturating_mul(2);

/// The largest page. A page ends after 1 MiB, but its last task may have many public inputs.
const PAGE_BYTES_MAX: usize = 64 << 20;

/// This member's file, and its way to the files of the others. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Copies {
    /// This member's copy of the archive.
    pub file: SqliteArchive,
    /// This member's coordinator.
    pub coordinator: Coordinator,
    /// The connections to the other members.
    pub peers: Arc<dyn Peers>,
}

/// Why this member's file is not up to date.
#[derive(Debug, thiserror::Error)]
pub(super) enum CopyError {
    #[error(transparent)]
    File(#[from] ArchiveError),
    #[error(transparent)]
    Stale(#[from] MayBeStale),
    #[error(transparent)]
    Dial(#[from] DialError),
    #[error("it failed: {}", .0.message())]
    Peer(#[from] Status),
    #[error("it did not answer in time")]
    Silent(#[from] Elapsed),
    #[error("its copy lacks history too")]
    Lacking,
    #[error("no other coordinator sent the history{0}")]
    NoSource(String),
}

// === impl Copies ===

impl Copies {
    /// The service for the other members. Only they may reach it.
    pub fn server(self) -> HistoryServer<Self> {
        HistoryServer::new(self)
    }

    /// Fetches what this member's file lacks, from the leader if possible. The leader must not
    /// write a batch meanwhile, so only the archiver's loop calls this.
    pub(super) async fn catch_up(&self) -> Result<(), CopyError> {
        self.coordinator.caught_up().await?;
        let known = self.coordinator.read(State::archive);
        let leader = self.coordinator.leader().now().map(|leader| leader.id);
        let group = self.peers.group();
        // Until the ledger has a mark, only the leader's file can become the archive.
        let sources = group.others();
        let sources = sources.filter(|(id, _)| known.is_some() || Some(*id) == leader);
        let mut sources = Vec::from_iter(sources);
        sources.sort_by_key(|(id, _)| Some(*id) != leader);
        let mut failures = String::new();
        for (member, address) in sources {
            match self.fetch(member, address, known).await {
                Ok(()) => return Ok(()),
                Err(CopyError::File(error)) => return Err(error.into()),
                Err(error) => failures += &format!("; member {member}: {}", causes(&error)),
            }
        }
        Err(CopyError::NoSource(failures))
    }

    async fn fetch(
        &self,
        member: u64,
        address: &str,
        known: Option<ArchiveMark>,
    ) -> Result<(), CopyError> {
        let mut client = self.client(member, address)?;
        let mut at = self.file.position(known.map(|it| it.archive)).await?;
        // The first page's mark: rows of later batches may be written behind the position.
        let mut first = None;
        loop {
            let reply = timeout(CALL_PATIENCE, client.read(encode(&at)?)).await??;
            let page: CopyPage = decode(reply.get_ref())?;
            let mark = *first.get_or_insert(page.mark);
            if !page.mark.includes(mark) || known.is_some_and(|known| !mark.includes(known)) {
                return Err(CopyError::Lacking);
            }
            self.file.store_page(&page).await?;
            match page.next {
                Some(next) => at = next,
                None => return Ok(self.file.take_mark(mark).await?),
            }
        }
    }

    /// Says whether a majority's files reach the mark, which this member's file has.
    pub(super) async fn spread(&self, mark: ArchiveMark) -> bool {
        let group = self.peers.group();
        let have = BTreeSet::from([group.me]);
        self.ask(mark, have, |have| group.is_majority(have)).await
    }

    /// Says whether any member that answers has the history up to the mark in its file.
    pub async fn any_reaches(&self, mark: ArchiveMark) -> bool {
        let own = self.file.reaches(mark, Duration::ZERO).await;
        let is_found = |have: &BTreeSet<u64>| !have.is_empty();
        own.unwrap_or(false) || self.ask(mark, BTreeSet::new(), is_found).await
    }

    /// Asks the other members to reach a mark, and adds those that do to `have`, until it is enough.
    async fn ask(
        &self,
        mark: ArchiveMark,
        mut have: BTreeSet<u64>,
        is_enough: impl Fn(&BTreeSet<u64>) -> bool,
    ) -> bool {
        let mut answers = FuturesUnordered::new();
        for (member, address) in self.peers.group().others() {
            answers.push(self.ask_one(member, address.to_owned(), mark));
        }
        while !is_enough(&have) {
            match answers.next().await {
                Some(Ok(member)) => drop(have.insert(member)),
                Some(Err(error)) => tracing::debug!(%error, "a member's copy lacks history"),
                None => return false,
            }
        }
        true
    }

    async fn ask_one(
        &self,
        member: u64,
        address: String,
        mark: ArchiveMark,
    ) -> Result<u64, CopyError> {
        let mut client = self.client(member, &address)?;
        timeout(CALL_PATIENCE, client.reach(encode(&mark)?)).await??;
        Ok(member)
    }

    fn client(&self, member: u64, address: &str) -> Result<HistoryClient<Channel>, DialError> {
        let client = HistoryClient::new(self.peers.channel(member, address)?);
        Ok(client.max_decoding_message_size(PAGE_BYTES_MAX))
    }
}

#[tonic::async_trait]
impl history_server::History for Copies {
    async fn read(&self, request: Request<HistoryJson>) -> Result<Response<HistoryJson>, Status> {
        let at: CopyPosition = decode(request.get_ref())?;
        let page = self.file.read_page(at).await.map_err(unavailable)?;
        encode(&page).map(Response::new)
    }

    async fn reach(&self, request: Request<HistoryJson>) -> Result<Response<ReachReply>, Status> {
        let reached = self.file.reaches(decode(request.get_ref())?, COPY_PATIENCE);
        match reached.await.map_err(unavailable)? {
            true => Ok(Response::new(ReachReply {})),
            false => Err(Status::unavailable("its copy of the history is behind")),
        }
    }
}

fn unavailable(error: impl std::error::Error) -> Status {
    Status::unavailable(causes(&error))
}

fn encode(value: &impl Serialize) -> Result<HistoryJson, Status> {
    let json = serde_json::to_vec(value).map_err(|error| Status::internal(error.to_string()))?;
    Ok(HistoryJson { json })
}

fn decode<T: DeserializeOwned>(message: &HistoryJson) -> Result<T, Status> {
    serde_json::from_slice(&message.json)
        .map_err(|error| Status::invalid_argument(format!("malformed history: {error}")))
}
