//! A cache of recently used values in a child process, with a size limit.

use lru::LruCache;

use crate::message::Key;

/// Values by key, limited in number and in bytes. The most recently used one is kept whatever its
/// size.
pub(super) struct BoundedCache<V> {
    count_max: usize,
    bytes_max: u64,
    entries: LruCache<Key, Entry<V>>,
}

struct Entry<V> {
    value: V,
    bytes: u64,
}

// === impl BoundedCache ===

impl<V> BoundedCache<V> {
    pub(super) fn new(count_max: usize, bytes_max: u64) -> Self {
        Self {
            count_max,
            bytes_max,
            entries: LruCache::unbounded(),
        }
    }

    /// Returns a value and marks it as the most recently used.
    pub(super) fn get(&mut self, key: Key) -> Option<&mut V> {
        self.entries.get_mut(&key).map(|entry| &mut entry.value)
    }

    /// Stores a value of size `bytes`, and evicts the least recently used values until it fits.
    pub(super) fn put(&mut self, key: Key, value: V, bytes: u64) {
        self.entries.put(key, Entry { value, bytes });
        while self.entries.len() > 1 && !self.is_within() {
            self.entries.pop_lru();
        }
    }

    fn is_within(&self) -> bool {
        let bytes = self.entries.iter().map(|(_, entry)| entry.bytes);
        self.entries.len() <= self.count_max && bytes.fold(0, u64::saturating_add) <= self.bytes_max
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(number: u8) -> Key {
        Key([number; 32])
    }

    fn kept(cache: &BoundedCache<u8>) -> Vec<u8> {
        let oldest_first = cache.entries.iter().rev();
        oldest_first.map(|(_, entry)| entry.value).collect()
    }

    #[test]
    fn the_least_recently_used_value_is_evicted_at_the_byte_limit() {
        let mut cache = BoundedCache::new(8, 100);
        for number in 1..=3 {
            cache.put(key(number), number, 30);
        }
        assert_eq!(cache.get(key(1)).copied(), Some(1));
        cache.put(key(4), 4, 40);
        assert_eq!(kept(&cache), [3, 1, 4]);
        assert_eq!(cache.get(key(2)), None);
    }

    #[test]
    fn a_value_above_the_byte_limit_evicts_all_others_and_stays() {
        let mut cache = BoundedCache::new(8, 100);
        cache.put(key(1), 1, 1);
        cache.put(key(2), 2, u64::MAX);
        assert_eq!(kept(&cache), [2]);
        cache.put(key(3), 3, 1);
        assert_eq!(kept(&cache), [3]);
    }

    #[test]
    fn the_number_of_entries_is_limited() {
        let mut cache = BoundedCache::new(2, 100);
        for number in 1..=3 {
            cache.put(key(number), number, 0);
        }
        assert_eq!(kept(&cache), [2, 3]);
    }
}
