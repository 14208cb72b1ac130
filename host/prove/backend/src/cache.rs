//! A cache of values by circuit, with a size limit in bytes. The least recently used are removed
//! first.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aureole_ir::CircuitDigest;
use lru::LruCache;

/// A cache with a limit in bytes. A removed value stays alive while an `Arc` to it exists.
///
/// No lock is held while a value is built: a thread that waits in rayon may pick up other work that
/// asks for the same value. The first of two simultaneous builders wins.
#[derive(Debug)]
pub struct KeyCache<V> {
    budget: u64,
    inner: Mutex<Inner<V>>,
}

#[derive(Debug)]
struct Inner<V> {
    slots: LruCache<CircuitDigest, Slot<V>>,
    bytes: u64,
}

#[derive(Debug)]
struct Slot<V> {
    value: Arc<V>,
    bytes: u64,
}

// === impl KeyCache ===

impl<V> KeyCache<V> {
    /// An empty cache of at most `budget` bytes.
    #[must_use]
    pub fn new(budget: u64) -> Self {
        let inner = Inner {
            slots: LruCache::unbounded(),
            bytes: 0,
        };
        Self {
            budget,
            inner: Mutex::new(inner),
        }
    }

    /// The value, marked as used just now.
    #[must_use]
    pub fn get(&self, digest: &CircuitDigest) -> Option<Arc<V>> {
        let mut inner = self.lock();
        inner.slots.get(digest).map(|slot| Arc::clone(&slot.value))
    }

    /// The kept value, or else the one that `make` returns with its bytes. No lock is held while it is made.
    pub fn get_or<E>(
        &self,
        digest: CircuitDigest,
        make: impl FnOnce() -> Result<(V, u64), E>,
    ) -> Result<Arc<V>, E> {
        match self.get(&digest) {
            Some(value) => Ok(value),
            None => make().map(|(value, bytes)| self.put(digest, value, bytes)),
        }
    }

    /// Keeps a value and returns the one that is kept, which may be an earlier one.
    ///
    /// One value above the whole budget is kept beside the others, because such a key takes minutes to make. A
    /// budget of 0 keeps nothing.
    pub fn put(&self, digest: CircuitDigest, value: V, bytes: u64) -> Arc<V> {
        let mut inner = self.lock();
        if let Some(slot) = inner.slots.peek(&digest) {
            return Arc::clone(&slot.value);
        }
        let value = Arc::new(value);
        if self.budget == 0 {
            return value;
        }
        let oversized = inner
            .slots
            .iter()
            .find(|(_, slot)| slot.bytes > self.budget)
            .map(|(digest, _)| *digest);
        match (self.budget.checked_sub(bytes), oversized) {
            (Some(left), _) => inner.make_room(&oversized.unwrap_or(digest), left),
            (None, Some(earlier)) => inner.remove(&earlier),
            (None, None) => {}
        }
        let slot = Slot {
            value: Arc::clone(&value),
            bytes,
        };
        inner.bytes = inner.bytes.saturating_add(bytes);
        inner.slots.put(digest, slot);
        value
    }

    /// Drops values of other circuits, the least recently used first, until they take no more than so
    /// many bytes.
    pub fn make_room(&self, digest: &CircuitDigest, others_max: u64) {
        self.lock().make_room(digest, others_max);
    }

    /// Drops a circuit's value.
    pub fn remove(&self, digest: &CircuitDigest) {
        self.lock().remove(digest);
    }

    /// Bytes of all values kept.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.lock().bytes
    }

    /// The circuits whose values are kept, in the order of their digests.
    #[must_use]
    pub fn digests(&self) -> Vec<CircuitDigest> {
        let inner = self.lock();
        let mut digests = Vec::from_iter(inner.slots.iter().map(|(digest, _)| *digest));
        digests.sort_unstable();
        digests
    }

    /// The lock is the standard library's, because `parking_lot` cannot wait in a browser's WebAssembly.
    fn lock(&self) -> MutexGuard<'_, Inner<V>> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

// === impl Inner ===

impl<V> Inner<V> {
    fn make_room(&mut self, kept: &CircuitDigest, others_max: u64) {
        let own = self.slots.peek(kept).map_or(0, |slot| slot.bytes);
        while self.bytes.saturating_sub(own) > others_max {
            let mut oldest_first = self.slots.iter().rev().map(|(digest, _)| *digest);
            let Some(oldest) = oldest_first.find(|digest| digest != kept) else {
                return;
            };
            self.remove(&oldest);
        }
    }

    fn remove(&mut self, digest: &CircuitDigest) {
        if let Some(slot) = self.slots.pop(digest) {
            self.bytes = self.bytes.saturating_sub(slot.bytes);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn digest(number: u8) -> CircuitDigest {
        CircuitDigest([number; 32])
    }

    #[test]
    fn the_least_recently_used_value_makes_room() {
        let cache = KeyCache::new(100);
        cache.put(digest(1), "one", 40);
        cache.put(digest(2), "two", 40);
        assert!(cache.get(&digest(1)).is_some());
        cache.put(digest(3), "three", 40);
        assert_eq!(cache.digests(), [digest(1), digest(3)]);
        assert_eq!(cache.bytes(), 80);
    }

    #[test]
    fn making_room_for_a_key_evicts_only_other_keys() {
        let cache = KeyCache::new(100);
        for number in 1..=3 {
            cache.put(digest(number), "key", 30);
        }
        cache.make_room(&digest(1), 60);
        assert_eq!(cache.bytes(), 90);
        cache.make_room(&digest(1), 59);
        assert_eq!(cache.digests(), [digest(1), digest(3)]);
        cache.make_room(&digest(4), 0);
        assert_eq!(cache.bytes(), 0);
    }

    #[test]
    fn the_latest_value_above_the_whole_budget_is_kept_beside_the_others() {
        let cache = KeyCache::new(100);
        for (number, bytes) in [(1, 40), (2, 101), (3, 200), (4, 60)] {
            cache.put(digest(number), "key", bytes);
        }
        assert_eq!(cache.digests(), [digest(1), digest(3), digest(4)]);
    }

    #[test]
    fn the_first_of_two_builders_wins() {
        let cache = KeyCache::new(100);
        let first = cache.put(digest(1), "first", 40);
        let second = cache.put(digest(1), "second", 40);
        assert!(Arc::ptr_eq(&first, &second));
        assert_eq!(cache.bytes(), 40);
    }
}
