//! Fetches the parts of one blob, and goes on where it stopped when a coordinator fails.

use std::sync::Arc;

use async_trait::async_trait;
use aureole_store::{Digest, Holder, HolderError, Part};
use backon::BackoffBuilder as _;
use bytes::BytesMut;
use parking_lot::Mutex;
use tokio::sync::{OnceCell, OwnedSemaphorePermit};
use tokio::time::{Instant, sleep};

use super::{CoordinatorStore, RemoteBlobs, backoff};
use crate::limits::BLOB_RETRY;

/// Since when a download has had nothing but failures, and the last one.
type Outage = Option<(Instant, String)>;

/// One coordinator as the source of a blob. The others stand in while it fails or is much slower.
#[derive(Debug)]
pub(super) struct Download {
    pub(super) blobs: RemoteBlobs,
    pub(super) source: CoordinatorStore,
    pub(super) shared: Arc<DownloadState>,
}

/// What all sources of one blob share.
#[derive(Debug, Default)]
pub(super) struct DownloadState {
    outage: Mutex<Outage>,
    /// Held from the second part on.
    permit: OnceCell<Option<OwnedSemaphorePermit>>,
}

impl Download {
    /// Fetches the first bytes of a range, with retries.
    async fn next(
        &self,
        digest: &Digest,
        offset: u64,
        length: u64,
    ) -> Result<Option<Part>, HolderError> {
        let mut waits = backoff().build();
        loop {
            let outage = self.shared.outage.lock().clone();
            if let Some((since, reason)) = outage
                && since.elapsed() >= self.blobs.inner.config.patience
            {
                return Err(HolderError { reason });
            }
            match self.ask_each(digest, offset, length).await {
                Ok(None) => return Ok(None),
                Ok(part) => {
                    *self.shared.outage.lock() = None;
                    return Ok(part);
                }
                Err(error) => {
                    self.shared
                        .outage
                        .lock()
                        .get_or_insert((Instant::now(), String::new()))
                        .1 = error.reason
                }
            }
            sleep(waits.next().unwrap_or(BLOB_RETRY.1)).await;
        }
    }

    async fn ask_each(
        &self,
        digest: &Digest,
        offset: u64,
        length: u64,
    ) -> Result<Option<Part>, HolderError> {
        let _permit = self.blobs.inner.transfers.acquire().await;
        let mut stores = self.blobs.inner.in_order();
        let best = stores.iter().map(|it| it.pace().bytes).max().unwrap_or(0);
        let is_source = |store: &CoordinatorStore| store.address == self.source.address;
        stores.sort_by_cached_key(|it| (it.pace().lags_behind(best), !is_source(it)));
        let mut answer = Ok(None);
        for store in stores {
            match store.read(digest, offset, length).await {
                Ok(None) if !is_source(&store) => {}
                Ok(part) => return Ok(part),
                Err(error) => answer = Err(error),
            }
        }
        answer
    }
}

#[async_trait]
impl Holder for Download {
    fn name(&self) -> String {
        format!("coordinator {}", self.source.address)
    }

    async fn part(
        &self,
        digest: &Digest,
        offset: u64,
        length: u64,
    ) -> Result<Option<Part>, HolderError> {
        if offset > 0 {
            let permit = Arc::clone(&self.blobs.inner.long_downloads).acquire_owned();
            self.shared
                .permit
                .get_or_init(|| async { permit.await.ok() })
                .await;
        }
        let (mut whole, mut at, end) = (BytesMut::new(), offset, offset + length);
        while let Some(Part { total, bytes }) = self.next(digest, at, end - at).await? {
            whole.extend_from_slice(&bytes);
            at += bytes.len() as u64;
            if bytes.is_empty() || at >= end.min(total) {
                let bytes = whole.freeze();
                return Ok(Some(Part { total, bytes }));
            }
        }
        Ok(None)
    }
}
