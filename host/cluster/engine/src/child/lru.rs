//! A cache of recently used values in a child process, with a size limit.

use crate::message::Key;

/// Values by key, limited in number and in bytes. The most recently used one is kept whatever its
/// size.
pub(super) struct LruCache<V> {
    count_max: usize,
    bytes_max: u64,
    /// Most recently used last.
    entries: Vec<Entry<V>>,
}

struct Entry<V> {
    key: Key,
    value: V,
    bytes: u64,
}

// === impl LruCache ===

impl<V> LruCache<V> {
    pub(super) const fn new(count_max: usize, bytes_max: u64) -> Self {
        Self {
            count_max,
            bytes_max,
            entries: Vec::new(),
        }
    }

    /// Returns a value and marks it as the most recently used.
    pub(super) fn get(&mut self, key: Key) -> Option<&mut V> {
        let at = self.entries.iter().position(|entry| entry.key == key)?;
        let entry = self.entries.remove(at);
        self.entries.push(entry);
        self.entries.last_mut().map(|entry| &mut entry.value)
    }

    /// Stores a value of size `bytes`, and evicts the least recently used values until it fits.
    pub(super) fn put(&mut self, key: Key, value: V, bytes: u64) {
        self.entries.push(Entry { key, value, bytes });
        while self.entries.len() > 1 && !self.is_within() {
            self.entries.remove(0);
        }
    }

    fn is_within(&self) -> bool {
        let bytes = self.entries.iter().map(|entry| entry.bytes);
        self.entries.len() <= self.count_max && bytes.fold(0, u64::saturating_add) <= self.bytes_max
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(number: u8) -> Key {
        Key([number; 32])
    }

    fn kept(cache: &LruCache<u8>) -> Vec<u8> {
        cache.entries.iter().map(|entry| entry.value).collect()
    }

    #[test]
    fn the_least_recently_used_value_is_evicted_at_the_byte_limit() {
        let mut cache = LruCache::new(8, 100);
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
        let mut cache = LruCache::new(8, 100);
        cache.put(key(1), 1, 1);
        cache.put(key(2), 2, u64::MAX);
        assert_eq!(kept(&cache), [2]);
        cache.put(key(3), 3, 1);
        assert_eq!(kept(&cache), [3]);
    }

    #[test]
    fn the_number_of_entries_is_limited() {
        let mut cache = LruCache::new(2, 100);
        for number in 1..=3 {
            cache.put(key(number), number, 0);
        }
        assert_eq!(kept(&cache), [2, 3]);
    }
}
