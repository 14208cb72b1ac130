//! Reads and stores blobs at one coordinator, with a circuit breaker.

use std::fmt;
use std::sync::Arc;

use aureole_channels::Channel;
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::blobs_client::BlobsClient;
use aureole_protocol::internal::v1::direct_client::DirectClient;
use aureole_protocol::internal::v1::uploads_client::UploadsClient;
use aureole_protocol::transfer;
use aureole_store::{DepotError, Digest, HolderError, IdleTimer, Part, Upload, unseen_time};
use bytes::Bytes;
use parking_lot::Mutex;
use recloser::{AsyncRecloser, Recloser};
use tokio::time::{Instant, error::Elapsed, timeout};
use tonic::{Code, Status};

use super::pace::Pace;
use crate::limits::{BLOB_SILENCE_MAX, BREAKER_CALLS, BREAKER_WAIT};

/// One coordinator. Cheap to clone; clones share the breaker.
#[derive(Clone)]
pub(super) struct CoordinatorStore {
    pub(super) address: String,
    pace: Arc<Mutex<Pace>>,
    client: BlobsClient<Channel>,
    uploads: UploadsClient<Channel>,
    direct: DirectClient<Channel>,
    /// Opens when half of the last calls failed; then nothing is sent for a while.
    breaker: AsyncRecloser,
}

// === impl CoordinatorStore ===

impl CoordinatorStore {
    pub(super) fn new(address: String, channel: Channel) -> Self {
        let breaker = Recloser::custom()
            .error_rate(0.5)
            .closed_len(BREAKER_CALLS)
            .half_open_len(1)
            .open_wait(BREAKER_WAIT)
            .build();
        Self {
            address,
            pace: Arc::new(Mutex::new(Pace::new())),
            client: BlobsClient::new(channel.clone()),
            uploads: UploadsClient::new(channel.clone()),
            direct: DirectClient::new(channel),
            breaker: breaker.into(),
        }
    }

    pub(super) fn direct(&self) -> DirectClient<Channel> {
        self.direct.clone()
    }

    /// Stores a blob; it is on a majority's disks when this returns.
    pub(super) async fn put(&self, upload: &Upload) -> Result<(), DepotError> {
        let refused = |status| self.refused(&upload.digest, &status);
        if upload.total > transfer::CHUNK_BYTES as u64 {
            let sent = upload.send(|offset, part| self.put_part(upload, offset, part));
            return sent.await.map_err(refused);
        }
        let (mut client, timer) = (self.client.clone(), IdleTimer::default());
        let messages = transfer::put_parts(upload.digest.as_bytes(), upload.total, upload.whole());
        let put = async { client.put(timer.watch(messages)).await.map(drop) };
        // The blob travels twice: to this coordinator, and from there to the others.
        let silence = BLOB_SILENCE_MAX + 2 * unseen_time(upload.total);
        self.call(timer.run(silence, put)).await.map_err(refused)
    }

    async fn put_part(&self, upload: &Upload, offset: u64, part: Bytes) -> Result<u64, Status> {
        let patience = BLOB_SILENCE_MAX + 2 * upload.storing_time(offset, &part);
        let part = transfer::put_part(
            &upload.id,
            upload.digest.as_bytes(),
            upload.total,
            offset,
            part,
        );
        let mut client = self.uploads.clone();
        let reply = self.call(timeout(patience, client.put_part(part))).await?;
        Ok(reply.into_inner().received)
    }

    pub(super) async fn has(&self, digest: &Digest) -> Result<bool, DepotError> {
        let request = v1::HasBlobsRequest {
            digests: vec![digest.as_bytes().to_vec()],
        };
        let mut client = self.client.clone();
        let has = async { client.has(request).await };
        let reply = self.call(timeout(BLOB_SILENCE_MAX, has)).await;
        reply
            .map(|reply| reply.into_inner().has.contains(&true))
            .map_err(|status| self.refused(digest, &status))
    }

    /// Runs a call that has a timeout, unless the breaker is open.
    async fn call<T>(
        &self,
        call: impl Future<Output = Result<Result<T, Status>, Elapsed>>,
    ) -> Result<T, Status> {
        let bounded = async {
            let silent = |_| Status::deadline_exceeded("no answer in time");
            call.await.map_err(silent)?
        };
        match self.breaker.call_with(is_failure, bounded).await {
            Ok(answer) => Ok(answer),
            Err(recloser::Error::Inner(status)) => Err(status),
            Err(recloser::Error::Rejected) => Err(Status::unavailable(
                "skipped after repeated failures: its circuit breaker is open",
            )),
        }
    }

    /// Converts a gRPC status to an error for the caller.
    fn refused(&self, digest: &Digest, status: &Status) -> DepotError {
        let address = &self.address;
        let detail = format!("coordinator {address}: {}", status.message());
        match transfer::code_of(status) {
            // A majority may be reachable later or through another coordinator, and a full disk may
            // affect only this one.
            Some(code) if status.code() != Code::Unavailable => {
                DepotError::Refused { code, detail }
            }
            _ => DepotError::Unreachable {
                digest: *digest,
                detail,
            },
        }
    }

    pub(super) fn pace(&self) -> Pace {
        self.pace.lock().current()
    }

    /// Reads as many bytes of a range as the link's rate allows at a time. `None` if there is no such blob.
    pub(super) async fn read(
        &self,
        digest: &Digest,
        offset: u64,
        length: u64,
    ) -> Result<Option<Part>, HolderError> {
        let length = length.min(self.pace().bytes);
        let (timer, began) = (IdleTimer::default(), Instant::now());
        let request = v1::GetBlobRequest {
            digest: digest.as_bytes().to_vec(),
            offset,
            length,
        };
        let mut client = self.client.clone();
        let read = async {
            let mut stream = timer.watch(client.get(request).await?.into_inner());
            transfer::read_part(&mut stream, length).await
        };
        let answer = self.call(timer.run(BLOB_SILENCE_MAX, read)).await;
        let bytes = answer.as_ref().map_or(0, |(_, bytes)| bytes.len() as u64);
        let mut pace = self.pace.lock();
        *pace = pace.current().after(bytes, began.elapsed());
        match answer {
            Ok((total, bytes)) => Ok(Some(Part { total, bytes })),
            Err(status) if status.code() == Code::NotFound => Ok(None),
            // The coordinator found only damaged copies. That is a loss, not an outage to wait for.
            Err(status) if status.code() == Code::DataLoss && !is_failure(&status) => Ok(None),
            Err(status) => Err(HolderError {
                reason: status.message().to_owned(),
            }),
        }
    }
}

impl fmt::Debug for CoordinatorStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CoordinatorStore")
            .field("address", &self.address)
            .finish_non_exhaustive()
    }
}

/// Whether the coordinator or the network caused the error. A deliberate refusal does not count as
/// a failure, nor does a missing majority.
fn is_failure(status: &Status) -> bool {
    transfer::code_of(status).is_none()
        && !matches!(
            status.code(),
            Code::NotFound | Code::OutOfRange | Code::InvalidArgument | Code::Unimplemented
        )
}
