//! The memory that tables may take. Keys that share a budget get it in the order in which they ask, and give it back
//! when they are dropped. No table is ever evicted, so circuits that take turns do not rebuild each other's.

use std::sync::{
    Arc, LazyLock,
    atomic::{AtomicU64, Ordering::Relaxed},
};

/// Most bytes of tables. A plain number converts to a limit on all keys of the process that were given a number.
#[derive(Debug)]
pub struct Budget {
    limit: AtomicU64,
    reserved: Arc<AtomicU64>,
}

/// Bytes of a budget, until this is dropped.
#[derive(Debug)]
pub(crate) struct Reservation {
    bytes: u64,
    reserved: Arc<AtomicU64>,
}

impl Budget {
    /// A budget for one key, which touches no state of the process.
    #[must_use]
    pub fn unshared(bytes: u64) -> Self {
        Self {
            limit: bytes.into(),
            reserved: Arc::default(),
        }
    }

    /// Changes the limit. Tables that exist already stay.
    pub fn set_limit(&self, bytes: u64) {
        self.limit.store(bytes, Relaxed);
    }

    /// Bytes that tables take now.
    #[must_use]
    pub fn used(&self) -> u64 {
        self.reserved.load(Relaxed)
    }

    pub(crate) fn limit(&self) -> u64 {
        self.limit.load(Relaxed)
    }

    /// `wanted` gets the bytes that are left, and returns how many of them it takes.
    pub(crate) fn reserve(&self, wanted: impl Fn(u64) -> u64) -> Reservation {
        let mut bytes = 0;
        #[allow(deprecated, reason = "Rust 1.88 lacks `try_update`")]
        let _ = self.reserved.fetch_update(Relaxed, Relaxed, |reserved| {
            bytes = wanted(self.limit().saturating_sub(reserved));
            Some(reserved + bytes)
        });
        Reservation {
            bytes,
            reserved: Arc::clone(&self.reserved),
        }
    }
}

impl From<u64> for Budget {
    fn from(bytes: u64) -> Self {
        static IN_PROCESS: LazyLock<Arc<AtomicU64>> = LazyLock::new(Arc::default);
        Self {
            limit: bytes.into(),
            reserved: Arc::clone(&IN_PROCESS),
        }
    }
}

impl Reservation {
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.reserved.fetch_sub(self.bytes, Relaxed);
    }
}
