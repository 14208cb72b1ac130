//! gRPC services for blobs and keys.
//!
//! [`BlobsService`] is for workers: it stores on a majority and fetches missing blobs.
//! [`ReplicasService`] is for the other members: it uses only this member's disk, so that requests
//! do not go in circles. An interceptor checks the caller's permission before.

use std::fmt;
use std::io;
use std::pin::Pin;
use std::sync::Arc;

use aureole_ledger::codes;
use aureole_ledger::{Digest, TaskId};
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::blobs_server::{self, BlobsServer};
use aureole_protocol::internal::v1::replicas_server::{self, ReplicasServer};
use aureole_protocol::transfer;
use aureole_store::{
    BLOB_BYTES_MAX, Blobs, Depot, DepotError, IdleTimer, Incoming, InputKey, SMALL_BLOB_BYTES_MAX,
    SharedBlobs, unseen_time,
};
use futures::{Stream, TryStreamExt as _};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;
use tonic::{Code, Request, Response, Status, Streaming};

use super::collect::{self, Collector};
use super::keys::KeyRing;
use super::limits::{
    HAS_DIGESTS_MAX, PART_BYTES_MAX, PARTS_SENT_MAX, RECEIVE_PATIENCE, RECEIVED_KIB_MAX,
};
use super::replicated::Replicated;

/// The outgoing chunks of a blob. The stream holds a permit that limits concurrent sends.
type ChunkStream = Pin<Box<dyn Stream<Item = Result<v1::BlobChunk, Status>> + Send>>;

/// Limits the memory of a service; further callers wait.
#[derive(Clone, Debug)]
pub(super) struct TransferLimits {
    received_kib: Arc<Semaphore>,
    sent: Arc<Semaphore>,
}

/// Where a received blob must be before its sender gets an answer.
#[derive(Clone, Copy, Debug)]
pub(super) enum Destination {
    Majority,
    OwnDisk,
}

/// A blob that has arrived and has its digest.
enum ReceivedBlob {
    Small(bytes::Bytes),
    Large(Incoming),
}

/// Blobs for workers.
#[derive(Clone, Debug)]
pub struct BlobsService {
    replicated: Replicated,
    gates: TransferLimits,
}

/// This member's disk for the other members.
#[derive(Clone)]
pub struct ReplicasService {
    replicated: Replicated,
    keys: KeyRing,
    collector: Collector,
    gates: TransferLimits,
}

// === impl TransferLimits ===

impl TransferLimits {
    pub(super) fn new() -> Self {
        Self {
            received_kib: Arc::new(Semaphore::new(RECEIVED_KIB_MAX as usize)),
            sent: Arc::new(Semaphore::new(PARTS_SENT_MAX)),
        }
    }

    /// Receives a blob in one call, and stores it.
    async fn receive(
        &self,
        request: Request<Streaming<v1::PutBlobRequest>>,
        replicated: &Replicated,
        destination: Destination,
    ) -> Result<Response<v1::PutBlobReply>, Status> {
        let mut stream = request.into_inner();
        let head = transfer::read_head(&mut stream, BLOB_BYTES_MAX).await?;
        self.store(head, stream, replicated, destination).await?;
        Ok(Response::new(v1::PutBlobReply {}))
    }

    /// Receives the bytes that follow a head, and stores them.
    pub(super) async fn store(
        &self,
        head: v1::BlobHead,
        stream: impl Stream<Item = Result<v1::PutBlobRequest, Status>> + Send + Unpin + 'static,
        replicated: &Replicated,
        destination: Destination,
    ) -> Result<(), Status> {
        let depot = replicated.local();
        let claimed = digest(&head.digest)?;
        let in_memory = head.total.min(SMALL_BLOB_BYTES_MAX);
        let kib = u32::try_from(in_memory.div_ceil(1024)).unwrap_or(RECEIVED_KIB_MAX);
        let _room = permit(Arc::clone(&self.received_kib).acquire_many_owned(kib).await)?;
        // A worker is not trusted, so a trickle of bytes must not hold its slot for ever.
        let patience = RECEIVE_PATIENCE + aureole_api::upload::upload_time_max(head.total);
        let body = timeout(patience, read_body(stream, head, depot)).await;
        let (found, blob) =
            body.map_err(|_| Status::deadline_exceeded("the blob arrived too slowly"))??;
        if found != claimed {
            let told = format!("the received bytes do not have the digest {claimed}");
            return Err(Status::data_loss(told));
        }
        let stored = match (destination, blob) {
            (Destination::Majority, ReceivedBlob::Small(bytes)) => {
                replicated.put(bytes).await.map(drop)
            }
            (Destination::Majority, ReceivedBlob::Large(incoming)) => {
                replicated.keep(incoming).await
            }
            (Destination::OwnDisk, ReceivedBlob::Small(bytes)) => depot.put(bytes).await.map(drop),
            (Destination::OwnDisk, ReceivedBlob::Large(incoming)) => {
                depot.keep(incoming).await.map(drop)
            }
        };
        stored.map_err(|error| status(&error))
    }

    /// Sends a part of a blob that this member has.
    async fn send(
        &self,
        replicated: &Replicated,
        request: &v1::GetBlobRequest,
    ) -> Result<ChunkStream, DepotErrorOrStatus> {
        let digest = digest(&request.digest)?;
        let place = permit(Arc::clone(&self.sent).acquire_owned().await)?;
        let length = request.length.min(PART_BYTES_MAX);
        let (total, bytes) = replicated
            .local()
            .range(&digest, request.offset, length)
            .await?;
        Ok(parts(total, &bytes, place))
    }

    /// Sends a part of a blob that is too large to be fetched first.
    async fn relay(
        &self,
        replicated: &Replicated,
        request: &v1::GetBlobRequest,
    ) -> Result<ChunkStream, Status> {
        // The upkeep fetches it, and the worker asks again.
        let not_yet = || Status::unavailable("this coordinator has not received the blob yet");
        let bucket = replicated.bucket().ok_or_else(not_yet)?;
        let digest = digest(&request.digest)?;
        let place = permit(Arc::clone(&self.sent).acquire_owned().await)?;
        let length = request.length.min(PART_BYTES_MAX);
        match bucket.range(&digest, request.offset, length).await {
            Ok((total, bytes)) => Ok(parts(total, &bytes, place)),
            Err(DepotError::NotFound { .. }) => Err(not_yet()),
            Err(error) => Err(status(&error)),
        }
    }
}

fn parts(total: u64, bytes: &bytes::Bytes, place: OwnedSemaphorePermit) -> ChunkStream {
    let chunks = transfer::chunks(total, bytes);
    Box::pin(futures::StreamExt::map(chunks, move |chunk| {
        // Hold the permit until the last chunk is taken or the client disconnects.
        let _place = &place;
        chunk
    }))
}

/// Reads the bytes that follow a head: a small blob into memory, a large one onto the disk.
async fn read_body(
    mut stream: impl Stream<Item = Result<v1::PutBlobRequest, Status>> + Send + Unpin + 'static,
    head: v1::BlobHead,
    depot: &Depot,
) -> Result<(Digest, ReceivedBlob), Status> {
    if head.total <= SMALL_BLOB_BYTES_MAX {
        let bytes = transfer::read_body(&mut stream, head).await?.bytes;
        return Ok((Digest::of(&bytes), ReceivedBlob::Small(bytes)));
    }
    let parts = stream
        .map_ok(|message| message.bytes)
        .map_err(io::Error::other);
    let timer = IdleTimer::default();
    let incoming = timer
        .run(
            RECEIVE_PATIENCE + unseen_time(head.total),
            depot.receive(timer.watch(parts), head.total),
        )
        .await
        .map_err(|_| Status::deadline_exceeded("the blob stopped arriving"))?
        .map_err(|error| status(&error))?;
    if incoming.file().bytes() < head.total {
        return Err(Status::invalid_argument(
            "the blob is shorter than announced",
        ));
    }
    Ok((incoming.digest(), ReceivedBlob::Large(incoming)))
}

/// Why a part cannot be sent. A peer's copy may fix a depot error.
#[derive(Debug)]
enum DepotErrorOrStatus {
    Depot(DepotError),
    Status(Box<Status>),
}

impl From<DepotError> for DepotErrorOrStatus {
    fn from(error: DepotError) -> Self {
        Self::Depot(error)
    }
}

impl From<Status> for DepotErrorOrStatus {
    fn from(status: Status) -> Self {
        Self::Status(Box::new(status))
    }
}

impl From<DepotErrorOrStatus> for Status {
    fn from(error: DepotErrorOrStatus) -> Self {
        match error {
            DepotErrorOrStatus::Depot(error) => status(&error),
            DepotErrorOrStatus::Status(status) => *status,
        }
    }
}

// === impl BlobsService ===

impl BlobsService {
    /// Makes the service.
    pub fn server(replicated: Replicated) -> BlobsServer<Self> {
        BlobsServer::new(Self {
            replicated,
            gates: TransferLimits::new(),
        })
    }
}

#[tonic::async_trait]
impl blobs_server::Blobs for BlobsService {
    type GetStream = ChunkStream;

    async fn get(
        &self,
        request: Request<v1::GetBlobRequest>,
    ) -> Result<Response<ChunkStream>, Status> {
        let request = request.into_inner();
        let (gates, replicated) = (&self.gates, &self.replicated);
        match gates.send(replicated, &request).await {
            Err(DepotErrorOrStatus::Depot(seen)) if seen.is_lost() => {
                replicated.note_corruption(&seen);
                let digest = digest(&request.digest)?;
                // Fetching a large blob would outlast the call.
                let parts = match replicated.fetch_up_to(&digest, SMALL_BLOB_BYTES_MAX).await {
                    Ok(_) => gates.send(replicated, &request).await?,
                    Err(DepotError::TooLarge { .. }) => gates.relay(replicated, &request).await?,
                    Err(error) => return Err(status(&error)),
                };
                Ok(Response::new(parts))
            }
            sent => Ok(Response::new(sent?)),
        }
    }

    async fn put(
        &self,
        request: Request<Streaming<v1::PutBlobRequest>>,
    ) -> Result<Response<v1::PutBlobReply>, Status> {
        self.gates
            .receive(request, &self.replicated, Destination::Majority)
            .await
    }

    async fn has(
        &self,
        request: Request<v1::HasBlobsRequest>,
    ) -> Result<Response<v1::HasBlobsReply>, Status> {
        let blobs: SharedBlobs = Arc::new(self.replicated.clone());
        has(&blobs, request.into_inner()).await
    }
}

// === impl ReplicasService ===

impl ReplicasService {
    /// Makes the service.
    pub fn server(
        replicated: Replicated,
        keys: KeyRing,
        collector: Collector,
    ) -> ReplicasServer<Self> {
        ReplicasServer::new(Self {
            replicated,
            keys,
            collector,
            gates: TransferLimits::new(),
        })
    }
}

impl fmt::Debug for ReplicasService {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ReplicasService").finish_non_exhaustive()
    }
}

#[tonic::async_trait]
impl replicas_server::Replicas for ReplicasService {
    type GetStream = ChunkStream;

    async fn get(
        &self,
        request: Request<v1::GetBlobRequest>,
    ) -> Result<Response<ChunkStream>, Status> {
        let request = request.into_inner();
        Ok(Response::new(
            self.gates.send(&self.replicated, &request).await?,
        ))
    }

    async fn put(
        &self,
        request: Request<Streaming<v1::PutBlobRequest>>,
    ) -> Result<Response<v1::PutBlobReply>, Status> {
        self.gates
            .receive(request, &self.replicated, Destination::OwnDisk)
            .await
    }

    async fn has(
        &self,
        request: Request<v1::HasBlobsRequest>,
    ) -> Result<Response<v1::HasBlobsReply>, Status> {
        let blobs: SharedBlobs = self.replicated.local().clone().into();
        has(&blobs, request.into_inner()).await
    }

    async fn put_key(
        &self,
        request: Request<v1::PutKeyRequest>,
    ) -> Result<Response<v1::PutKeyReply>, Status> {
        let request = request.into_inner();
        let (task, input) = (task(&request.task_id)?, digest(&request.input)?);
        let key = InputKey::from_bytes(request.key);
        let key = key.ok_or_else(|| Status::invalid_argument("a key must have 32 bytes"))?;
        let kept = self.keys.keep(task, input, key).await;
        kept.map_err(|error| Status::internal(chain(&error)))?;
        Ok(Response::new(v1::PutKeyReply {}))
    }

    async fn get_key(
        &self,
        request: Request<v1::GetKeyRequest>,
    ) -> Result<Response<v1::GetKeyReply>, Status> {
        let request = request.into_inner();
        let (task, input) = (task(&request.task_id)?, digest(&request.input)?);
        let key = self.keys.own(task, input).await;
        let key = key.map_err(|error| Status::internal(chain(&error)))?;
        let key = key.map(|key| key.expose().to_vec());
        Ok(Response::new(v1::GetKeyReply { key }))
    }

    async fn collect(
        &self,
        request: Request<v1::CollectRequest>,
    ) -> Result<Response<v1::CollectReply>, Status> {
        let dry_run = request.into_inner().dry_run;
        let collected = self.collector.collect(dry_run).await;
        let collected = collected.map_err(|error| Status::unavailable(chain(&error)))?;
        Ok(Response::new(collect::to_reply(&collected)))
    }
}

async fn has(
    blobs: &SharedBlobs,
    request: v1::HasBlobsRequest,
) -> Result<Response<v1::HasBlobsReply>, Status> {
    let asked = request.digests.len();
    if asked > HAS_DIGESTS_MAX {
        let told = format!("the request has {asked} digests, {HAS_DIGESTS_MAX} are allowed");
        return Err(Status::out_of_range(told));
    }
    let mut has = Vec::with_capacity(asked);
    for bytes in &request.digests {
        let contains = blobs.contains(&digest(bytes)?).await;
        has.push(contains.map_err(|error| status(&error))?);
    }
    Ok(Response::new(v1::HasBlobsReply { has }))
}

/// Converts a depot error to a gRPC status.
pub(super) fn status(error: &DepotError) -> Status {
    let status = match error {
        DepotError::NotFound { .. } => Code::NotFound,
        DepotError::TooLarge { .. } => Code::OutOfRange,
        DepotError::Corrupt { .. } | DepotError::Unreadable { .. } => Code::DataLoss,
        DepotError::Io { .. } => Code::Internal,
        _ if error.code() == codes::node::DISK_FULL => Code::ResourceExhausted,
        _ => Code::Unavailable,
    };
    transfer::refusal(status, error.code(), chain(error))
}

/// An error with its causes in one line.
fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text.push_str(": ");
        text.push_str(&error.to_string());
        cause = error.source();
    }
    text
}

fn permit(
    permit: Result<OwnedSemaphorePermit, tokio::sync::AcquireError>,
) -> Result<OwnedSemaphorePermit, Status> {
    permit.map_err(|_| Status::unavailable("this member is stopping"))
}

pub(super) fn digest(bytes: &[u8]) -> Result<Digest, Status> {
    Digest::from_slice(bytes).ok_or_else(|| Status::invalid_argument("a digest must have 32 bytes"))
}

fn task(bytes: &[u8]) -> Result<TaskId, Status> {
    TaskId::from_slice(bytes)
        .ok_or_else(|| Status::invalid_argument("a task id must have 16 bytes"))
}
