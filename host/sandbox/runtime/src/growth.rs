//! Lets a call of unknown size begin within small limits, and go on within large ones without a second start.

use std::sync::{
    Arc, Once,
    atomic::{AtomicU64, Ordering},
};

use wasmtime::{Store, UpdateDeadline};

use crate::{limits::Limits, plugin::Host, sandbox::processor_time};

/// The limits of a sandbox until a plugin outgrows them.
pub(crate) struct Growth {
    small: Limits,
    large: Limits,
    wait: Box<dyn Fn() + Send + Sync>,
    grown: Once,
    /// The most memory that a plugin has had.
    peak_bytes: AtomicU64,
}

impl Growth {
    pub(crate) fn new(small: Limits, large: Limits, wait: Box<dyn Fn() + Send + Sync>) -> Self {
        Self {
            small,
            large,
            wait,
            grown: Once::new(),
            peak_bytes: AtomicU64::new(0),
        }
    }

    /// Returns when a plugin may have so much memory.
    pub(crate) fn admit(&self, bytes: u64) {
        if bytes > self.small.memory_bytes {
            self.grown.call_once(&self.wait);
        }
        self.peak_bytes.fetch_max(bytes, Ordering::Relaxed);
    }

    /// Holds a store to the [current](Self::current) limit of time.
    pub(crate) fn limit(self: &Arc<Self>, store: &mut Store<Host>) {
        let (growth, start) = (Arc::clone(self), processor_time());
        store.data_mut().limiter.growth = Some(Arc::clone(self));
        store.set_epoch_deadline(1);
        store.epoch_deadline_callback(move |_| {
            Ok(
                match processor_time().saturating_sub(start) < growth.current().call_time {
                    true => UpdateDeadline::Continue(1),
                    false => UpdateDeadline::Interrupt,
                },
            )
        });
    }

    /// The limits that hold now.
    pub(crate) fn current(&self) -> Limits {
        let mut limits = self.large.clone();
        if !self.grown.is_completed() {
            let held = self.peak_bytes.load(Ordering::Relaxed);
            limits.output_bytes = held.max(self.small.output_bytes).min(limits.output_bytes);
            limits.call_time = self.small.call_time;
        }
        limits
    }

    /// How much of the large limit a result may not use now.
    pub(crate) fn withheld_bytes(&self) -> u64 {
        self.large.output_bytes - self.current().output_bytes
    }
}
