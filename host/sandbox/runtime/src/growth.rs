//! Lets a call of unknown size begin within small limits, and go on within large ones without a second start.

use std::sync::{
    Arc, Once,
    atomic::{AtomicU64, Ordering},
};

use wasmtime::{Engine, Store, UpdateDeadline};

use crate::{limits::Limits, plugin::Host, sandbox::processor_time};

/// The limits of a sandbox until a plugin outgrows them.
pub(crate) struct Growth {
    small: Limits,
    wait: Box<dyn Fn() + Send + Sync>,
    grown: Once,
    /// The most memory that a plugin has had.
    peak_bytes: AtomicU64,
    engine: Engine,
}

impl Growth {
    pub(crate) fn new(small: Limits, wait: Box<dyn Fn() + Send + Sync>, engine: Engine) -> Self {
        Self {
            small,
            wait,
            grown: Once::new(),
            peak_bytes: AtomicU64::new(0),
            engine,
        }
    }

    /// Returns when a plugin may have so much memory.
    pub(crate) fn admit(&self, bytes: u64) {
        if bytes > self.small.memory_bytes {
            self.grown.call_once(&self.wait);
        }
        self.peak_bytes.fetch_max(bytes, Ordering::Relaxed);
        // Only the epoch's callback can reach the store, to raise its other limits.
        self.engine.increment_epoch();
    }

    /// Holds a store to the [current](Self::current) limits.
    pub(crate) fn limit(self: &Arc<Self>, store: &mut Store<Host>, large: &Limits) {
        let fuel = |limits: &Limits| usize::try_from(limits.output_bytes).unwrap_or(usize::MAX);
        let (growth, large, start) = (Arc::clone(self), large.clone(), processor_time());
        store.data_mut().limiter.growth = Some(Arc::clone(self));
        store.set_hostcall_fuel(fuel(&self.current(&large)));
        store.set_epoch_deadline(1);
        store.epoch_deadline_callback(move |mut store| {
            let limits = growth.current(&large);
            store.set_hostcall_fuel(fuel(&limits));
            Ok(
                match processor_time().saturating_sub(start) < limits.call_time {
                    true => UpdateDeadline::Continue(1),
                    false => UpdateDeadline::Interrupt,
                },
            )
        });
    }

    /// The limits that hold now.
    pub(crate) fn current(&self, large: &Limits) -> Limits {
        let mut limits = large.clone();
        if !self.grown.is_completed() {
            let held = self.peak_bytes.load(Ordering::Relaxed);
            limits.output_bytes = held.max(self.small.output_bytes).min(large.output_bytes);
            limits.call_time = self.small.call_time;
        }
        limits
    }
}
