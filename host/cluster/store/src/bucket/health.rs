//! Shows whether an object store works: counts of its requests, and a test.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use parking_lot::Mutex;

use super::{Bucket, failed};
use crate::depot::DepotError;
use crate::limits::S3_PROBE_BYTES;

/// The requests of one operation since the process started. A request includes its retries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestCounts {
    /// All requests.
    pub total: u64,
    /// Those that were refused or not answered. A missing object is no failure.
    pub failed: u64,
    /// The time that they took. For a download or a listing, the time until its answer began.
    pub time: Duration,
}

/// The counts by operation. Clones share them.
#[derive(Clone, Debug)]
pub(super) struct Requests(Arc<Mutex<BTreeMap<&'static str, RequestCounts>>>);

// === impl Requests ===

impl Requests {
    /// Starts every operation at zero, because alerts miss the first value of a new series.
    pub(super) fn new() -> Self {
        let zeros =
            ["put", "get", "head", "list", "delete"].map(|it| (it, RequestCounts::default()));
        Self(Arc::new(Mutex::new(zeros.into())))
    }

    pub(super) async fn count<T>(
        &self,
        operation: &'static str,
        request: impl Future<Output = io::Result<T>>,
    ) -> io::Result<T> {
        let begun = Instant::now();
        let answer = request.await;
        let has_failed = answer
            .as_ref()
            .is_err_and(|it| it.kind() != io::ErrorKind::NotFound);
        let mut all = self.0.lock();
        let counts = all.entry(operation).or_default();
        counts.total += 1;
        counts.failed += u64::from(has_failed);
        counts.time += begun.elapsed();
        answer
    }

    /// Counts an answer that broke off after its request was counted.
    pub(super) fn count_break(&self, operation: &'static str) {
        self.0.lock().entry(operation).or_default().failed += 1;
    }
}

// === impl Bucket ===

impl Bucket {
    /// This process's requests, by operation.
    #[must_use]
    pub fn requests(&self) -> BTreeMap<&'static str, RequestCounts> {
        self.inner.objects.requests().0.lock().clone()
    }

    /// Writes a small object for this member, and reads from it.
    ///
    /// # Errors
    /// [`DepotError::ObjectStore`], [`DepotError::Misconfigured`].
    pub async fn check_health(&self, member: u64) -> Result<(), DepotError> {
        let (objects, key) = (self.objects().await?, format!("health/{member}"));
        let written = objects
            .put(&key, Bytes::from_static(&[0; S3_PROBE_BYTES]))
            .await;
        written.map_err(failed("store a test object"))?;
        let read = objects.get_range(&key, 0..1).await;
        read.map(drop).map_err(failed("read a test object"))
    }
}
