//! The memory that tables take in this process. Keys get it in the order in which they ask, and give it back when
//! they are dropped. No table is ever evicted, so circuits that take turns do not rebuild each other's.

use std::sync::atomic::{AtomicU64, Ordering};

static RESERVED: AtomicU64 = AtomicU64::new(0);

/// Bytes of the budget, until this is dropped.
#[derive(Debug)]
pub(crate) struct Reservation(u64);

impl Reservation {
    /// `wanted` gets the bytes that are left of the budget, and returns how many of them it takes.
    pub(crate) fn new(budget: u64, wanted: impl Fn(u64) -> u64) -> Self {
        let mut bytes = 0;
        let _ = RESERVED.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |reserved| {
            bytes = wanted(budget.saturating_sub(reserved));
            Some(reserved + bytes)
        });
        Self(bytes)
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.0
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        RESERVED.fetch_sub(self.0, Ordering::Relaxed);
    }
}
