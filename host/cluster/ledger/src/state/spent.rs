//! Idempotency keys of finished tasks. They are kept for a day, so that a repeated submission still
//! finds the first task.
//!
//! Copies of the state share a tenant's keys until one of them changes, like other records.

use std::collections::{BTreeMap, BTreeSet};

use minicbor::{Decode, Decoder, Encode, Encoder, decode, encode};

use super::copy_on_write::CopyOnWrite;
use crate::limits::{SPENT_KEYS_MAX, SPENT_KEYS_OF_TENANT_MAX};
use crate::{Digest, Idempotency, Millis, TaskId, TenantId};

/// The first half of a digest. These digests are made with a secret, so an attacker cannot search
/// for two with equal halves.
pub(crate) type TruncatedDigest = [u8; 16];

/// Keys by tenant. Only tenants with keys have an entry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub(crate) struct SpentKeys(pub(crate) BTreeMap<TenantId, CopyOnWrite<TenantKeys>>);

/// The keys of one tenant.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TenantKeys {
    pub(crate) keys: BTreeMap<TruncatedDigest, SpentKey>,
    /// The same keys, by the time at which they expire.
    order: BTreeSet<(Millis, TruncatedDigest)>,
}

/// The submission that used a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SpentKey {
    pub(crate) request: TruncatedDigest,
    pub(crate) task: TaskId,
    /// When the key expires and may be used again.
    pub(crate) until: Millis,
}

/// A tenant's keys in a snapshot. There may be a million, so their times count from the first, in half the bytes.
#[derive(Encode, Decode)]
#[cbor(map)]
struct EncodedKeys {
    #[n(0)]
    first_until: Millis,
    #[n(1)]
    keys: Vec<EncodedKey>,
}

/// An array, which saves the bytes of the numbers. It can gain a field like any other record.
#[derive(Encode, Decode)]
#[cbor(array)]
struct EncodedKey {
    #[cbor(n(0), with = "minicbor::bytes")]
    key: TruncatedDigest,
    #[cbor(n(1), with = "minicbor::bytes")]
    request: TruncatedDigest,
    #[n(2)]
    task: TaskId,
    #[n(3)]
    after_first_ms: Millis,
}

/// The limits on the number of keys.
struct KeyLimits {
    of_tenant: usize,
    in_all: usize,
}

const ROOM: KeyLimits = KeyLimits {
    of_tenant: SPENT_KEYS_OF_TENANT_MAX,
    in_all: SPENT_KEYS_MAX,
};

// === impl SpentKeys ===

impl SpentKeys {
    /// Returns the task that was submitted with a tenant's key, and whether the request is the
    /// same.
    pub(crate) fn find(
        &self,
        tenant: &TenantId,
        idempotency: &Idempotency,
        now: Millis,
    ) -> Option<(TaskId, bool)> {
        let spent = self.0.get(tenant)?.keys.get(&half(&idempotency.key))?;
        let same = spent.request == half(&idempotency.request);
        (now < spent.until).then_some((spent.task, same))
    }

    /// Remembers a tenant's key until a time. Call [`Self::tidy`] afterwards.
    pub(super) fn add(
        &mut self,
        tenant: &TenantId,
        idempotency: &Idempotency,
        task: TaskId,
        until: Millis,
    ) {
        let spent = SpentKey {
            request: half(&idempotency.request),
            task,
            until,
        };
        let keys = self.0.entry(tenant.clone()).or_default();
        keys.to_mut().insert(half(&idempotency.key), spent);
    }

    /// Removes expired keys, and the oldest keys of the tenant with the most if there are too many.
    pub(super) fn tidy(&mut self, now: Millis) {
        self.make_room(now, &ROOM);
    }

    fn make_room(&mut self, now: Millis, room: &KeyLimits) {
        self.0.retain(|_, keys| {
            // Check before `to_mut`, which clones the keys if a snapshot shares them.
            while keys.oldest().is_some_and(|until| until <= now) || keys.len() > room.of_tenant {
                keys.to_mut().forget_oldest();
            }
            keys.len() > 0
        });
        let count: usize = self.0.values().map(|keys| keys.len()).sum();
        for _ in room.in_all..count {
            let fullest = self.0.values_mut().max_by_key(|keys| keys.len());
            if let Some(fullest) = fullest {
                fullest.to_mut().forget_oldest();
            }
        }
    }
}

// === impl TenantKeys ===

impl TenantKeys {
    fn len(&self) -> usize {
        self.keys.len()
    }

    fn oldest(&self) -> Option<Millis> {
        self.order.first().map(|(until, _)| *until)
    }

    fn insert(&mut self, key: TruncatedDigest, spent: SpentKey) {
        if let Some(before) = self.keys.insert(key, spent) {
            self.order.remove(&(before.until, key));
        }
        self.order.insert((spent.until, key));
    }

    fn forget_oldest(&mut self) {
        if let Some((_, key)) = self.order.pop_first() {
            self.keys.remove(&key);
        }
    }
}

impl From<BTreeMap<TruncatedDigest, SpentKey>> for TenantKeys {
    fn from(keys: BTreeMap<TruncatedDigest, SpentKey>) -> Self {
        let order = keys.iter().map(|(key, spent)| (spent.until, *key));
        Self {
            order: order.collect(),
            keys,
        }
    }
}

impl<C> Encode<C> for TenantKeys {
    fn encode<W: encode::Write>(
        &self,
        encoder: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), encode::Error<W::Error>> {
        let first_until = self.oldest().unwrap_or_default();
        let keys = self.keys.iter().map(|(key, spent)| EncodedKey {
            key: *key,
            request: spent.request,
            task: spent.task,
            after_first_ms: spent.until - first_until,
        });
        let keys = keys.collect();
        encoder.encode(EncodedKeys { first_until, keys })?.ok()
    }
}

impl<C> Decode<'_, C> for TenantKeys {
    fn decode(decoder: &mut Decoder<'_>, _: &mut C) -> Result<Self, decode::Error> {
        let EncodedKeys { first_until, keys } = decoder.decode()?;
        let keys = keys.into_iter().map(|encoded| {
            let spent = SpentKey {
                request: encoded.request,
                task: encoded.task,
                until: first_until.saturating_add(encoded.after_first_ms),
            };
            (encoded.key, spent)
        });
        Ok(BTreeMap::from_iter(keys).into())
    }
}

fn half(digest: &Digest) -> TruncatedDigest {
    let half = digest.as_bytes().first_chunk();
    half.copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    //! Tests of which tenant's keys are evicted when there are too many. Idempotency itself is
    //! tested in `tests/ledger/tasks.rs`.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    const SMALL: KeyLimits = KeyLimits {
        of_tenant: 4,
        in_all: 6,
    };

    fn key(number: u8) -> Idempotency {
        Idempotency {
            key: Digest::of(&[number]),
            request: Digest::of(b"request"),
        }
    }

    /// Adds a tenant's keys with these numbers. Each number is also the key's expiry time.
    fn add(spent: &mut SpentKeys, tenant: &str, numbers: impl IntoIterator<Item = u8>) {
        let tenant = TenantId::new(tenant).unwrap();
        for number in numbers {
            let task = TaskId::from_bytes([number; 16]);
            spent.add(&tenant, &key(number), task, number.into());
            spent.make_room(0, &SMALL);
        }
    }

    fn known(spent: &SpentKeys, tenant: &str) -> Vec<u8> {
        let tenant = TenantId::new(tenant).unwrap();
        let known = |number: &u8| spent.find(&tenant, &key(*number), 0).is_some();
        (0..=u8::MAX).filter(known).collect()
    }

    #[test]
    fn a_tenant_with_too_many_keys_loses_its_own_oldest() {
        let mut spent = SpentKeys::default();
        add(&mut spent, "quiet", [1]);
        add(&mut spent, "busy", [9, 2, 8, 3, 7, 4]);
        assert_eq!(known(&spent, "quiet"), [1]);
        assert_eq!(known(&spent, "busy"), [4, 7, 8, 9]);
    }

    #[test]
    fn at_the_total_limit_the_tenant_with_most_keys_loses_its_oldest() {
        let mut spent = SpentKeys::default();
        add(&mut spent, "quiet", [1]);
        add(&mut spent, "busy", 10..14);
        add(&mut spent, "third", 20..22);
        assert_eq!(known(&spent, "quiet"), [1]);
        assert_eq!(known(&spent, "busy"), [11, 12, 13]);
        assert_eq!(known(&spent, "third"), [20, 21]);
    }

    #[test]
    fn a_tenant_whose_keys_have_all_expired_is_removed() {
        let mut spent = SpentKeys::default();
        add(&mut spent, "a", [1, 2]);
        // The key is used again after it expired: the later use counts.
        add(&mut spent, "b", [3]);
        let tenant = TenantId::new("b").unwrap();
        spent.add(&tenant, &key(3), TaskId::from_bytes([9; 16]), 50);
        spent.make_room(3, &SMALL);
        assert_eq!(spent.0.len(), 1);
        let again = spent.find(&tenant, &key(3), 49);
        assert_eq!(again, Some((TaskId::from_bytes([9; 16]), true)));
        assert_eq!(spent.find(&tenant, &key(3), 50), None);
    }
}
