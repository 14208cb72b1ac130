//! Keeps values that are slow to make, and has concurrent callers make each of them once.

use std::sync::{Arc, Mutex, PoisonError};

use aureole_backend::KeyCache;
use aureole_ir::CircuitDigest;

/// A cache with a limit in bytes. The least recently used values are dropped first.
pub(crate) struct Cache<V> {
    values: KeyCache<V>,
    /// A thread holds one of these while it makes a value. The first byte of the value's id chooses which.
    making: [Mutex<()>; 256],
    #[cfg(test)]
    made: std::sync::atomic::AtomicUsize,
}

impl<V> Cache<V> {
    pub(crate) fn new(bytes_max: u64) -> Self {
        Self {
            values: KeyCache::new(bytes_max),
            making: [const { Mutex::new(()) }; 256],
            #[cfg(test)]
            made: 0.into(),
        }
    }

    /// The kept value, or else the one that `make` returns with its bytes. An error is not kept.
    pub(crate) fn get_or<E>(
        &self,
        id: [u8; 32],
        make: impl FnOnce() -> Result<(V, u64), E>,
    ) -> Result<Arc<V>, E> {
        if let Some(value) = self.values.get(&CircuitDigest(id)) {
            return Ok(value);
        }
        // halo2 works on rayon's threads, so one of those could wait for its own work. It makes a copy instead.
        let may_wait = rayon::current_thread_index().is_none();
        let making = &self.making[usize::from(id[0])];
        let _turn = may_wait.then(|| making.lock().unwrap_or_else(PoisonError::into_inner));
        self.values.get_or(CircuitDigest(id), || {
            #[cfg(test)]
            self.made.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
            make()
        })
    }

    /// How often a value was missing.
    #[cfg(test)]
    pub(crate) fn made(&self) -> usize {
        self.made.load(std::sync::atomic::Ordering::Relaxed)
    }

    #[cfg(test)]
    pub(crate) fn bytes(&self) -> u64 {
        self.values.bytes()
    }
}
