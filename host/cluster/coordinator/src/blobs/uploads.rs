//! Receives blobs in parts, and keeps an upload open while its sender reconnects.
//!
//! Each upload has a task that receives it like the stream of a `Put`, within the same limits.

use std::collections::HashMap;
use std::sync::Arc;

use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::replica_uploads_server::{
    ReplicaUploads, ReplicaUploadsServer,
};
use aureole_protocol::internal::v1::uploads_server::{Uploads, UploadsServer};
use aureole_protocol::transfer;
use aureole_store::{BLOB_BYTES_MAX, PART_BYTES};
use bytes::Bytes;
use futures::future::{BoxFuture, Shared};
use futures::{FutureExt as _, Stream, stream};
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tonic::{Request, Response, Status};

use super::limits::{UPLOAD_SILENCE_MAX, UPLOADS_MAX};
use super::replicated::Replicated;
use super::service::{Destination, TransferLimits};

/// The uploads in parts of workers, or of the other members.
#[derive(Clone, Debug)]
pub struct UploadsService {
    replicated: Replicated,
    destination: Destination,
    gates: TransferLimits,
    open: Arc<Mutex<HashMap<[u8; 16], Arc<OpenUpload>>>>,
}

#[derive(Debug)]
struct OpenUpload {
    total: u64,
    received: Mutex<u64>,
    parts: mpsc::Sender<Bytes>,
    stored: Shared<BoxFuture<'static, Result<(), Status>>>,
}

// === impl UploadsService ===

impl UploadsService {
    /// The service for workers, which stores on a majority.
    pub fn for_workers(replicated: Replicated) -> UploadsServer<Self> {
        UploadsServer::new(Self::new(replicated, Destination::Majority))
    }

    /// The service for the other members, which stores on this member's disk.
    pub fn for_members(replicated: Replicated) -> ReplicaUploadsServer<Self> {
        ReplicaUploadsServer::new(Self::new(replicated, Destination::OwnDisk))
    }

    fn new(replicated: Replicated, destination: Destination) -> Self {
        Self {
            replicated,
            destination,
            gates: TransferLimits::new(),
            open: Arc::default(),
        }
    }

    async fn take(&self, part: v1::PutPartRequest) -> Result<Response<v1::PutPartReply>, Status> {
        let id = part
            .upload
            .try_into()
            .map_err(|_| Status::invalid_argument("an upload's id must have 16 bytes"))?;
        let head = transfer::checked_head(part.head, BLOB_BYTES_MAX)?;
        let upload = match part.offset == 0 && !part.bytes.is_empty() {
            true => Some(self.find_or_begin(id, head)?),
            false => self.open.lock().get(&id).cloned(),
        };
        let received = match upload {
            Some(upload) => upload.append(part.offset, part.bytes).await?,
            None => 0,
        };
        Ok(Response::new(v1::PutPartReply { received }))
    }

    fn find_or_begin(&self, id: [u8; 16], head: v1::BlobHead) -> Result<Arc<OpenUpload>, Status> {
        let mut open = self.open.lock();
        if let Some(upload) = open.get(&id) {
            return Ok(Arc::clone(upload));
        }
        if open.len() >= UPLOADS_MAX {
            return Err(Status::unavailable(format!(
                "this coordinator is receiving {UPLOADS_MAX} blobs already"
            )));
        }
        let (service, total, (parts, arriving)) = (self.clone(), head.total, mpsc::channel(1));
        let task = tokio::spawn(async move {
            let body = Box::pin(messages(arriving, total));
            let stored = service
                .gates
                .store(head, body, &service.replicated, service.destination)
                .await;
            service.open.lock().remove(&id);
            stored
        });
        let stored = task.map(|ended| {
            ended.unwrap_or_else(|_| Err(Status::unavailable("this member is stopping")))
        });
        let upload = Arc::new(OpenUpload {
            total,
            received: Mutex::new(0),
            parts,
            stored: stored.boxed().shared(),
        });
        open.insert(id, Arc::clone(&upload));
        Ok(upload)
    }
}

#[tonic::async_trait]
impl Uploads for UploadsService {
    async fn put_part(
        &self,
        request: Request<v1::PutPartRequest>,
    ) -> Result<Response<v1::PutPartReply>, Status> {
        self.take(request.into_inner()).await
    }
}

#[tonic::async_trait]
impl ReplicaUploads for UploadsService {
    async fn put_part(
        &self,
        request: Request<v1::PutPartRequest>,
    ) -> Result<Response<v1::PutPartReply>, Status> {
        self.take(request.into_inner()).await
    }
}

// === impl OpenUpload ===

impl OpenUpload {
    /// Takes a part if it is the next one, and returns the bytes received. After the last, it waits until the blob is stored.
    async fn append(&self, offset: u64, bytes: Bytes) -> Result<u64, Status> {
        let length = bytes.len() as u64;
        if length > PART_BYTES.min(self.total.saturating_sub(offset)) {
            let told =
                format!("a part must end within its blob, and have at most {PART_BYTES} bytes");
            return Err(Status::invalid_argument(told));
        }
        if let Ok(room) = self.parts.reserve().await {
            let mut received = self.received.lock();
            if offset == *received && length > 0 {
                room.send(bytes);
                *received += length;
            }
            if *received < self.total {
                return Ok(*received);
            }
        }
        self.stored.clone().await.map(|()| self.total)
    }
}

/// The parts as the messages of a `Put`. They end after `total` bytes, or with an error if the sender is silent.
fn messages(
    arriving: mpsc::Receiver<Bytes>,
    total: u64,
) -> impl Stream<Item = Result<v1::PutBlobRequest, Status>> {
    stream::try_unfold((arriving, total), |(mut arriving, left)| async move {
        if left == 0 {
            return Ok(None);
        }
        let bytes = timeout(UPLOAD_SILENCE_MAX, arriving.recv())
            .await
            .ok()
            .flatten();
        let bytes = bytes.ok_or_else(|| Status::deadline_exceeded("the blob stopped arriving"))?;
        let left = left - bytes.len() as u64;
        Ok(Some((
            v1::PutBlobRequest { head: None, bytes },
            (arriving, left),
        )))
    })
}
