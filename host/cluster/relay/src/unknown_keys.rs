//! A rate limit on invalid API keys, by client address: each unknown key costs a lookup at the
//! leader.
//!
//! A lookup is counted before it is made, so that concurrent lookups cannot exceed the limit
//! together. It is refunded if the key is valid. Keys that are already cached here are neither
//! counted nor slowed by other clients at the same address. A key that was just refused is refused
//! again without a lookup, so a program that repeats it does not use up the address's allowance.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::time::{Duration, Instant};

use aureole_api::{Problem, codes};
use aureole_gateway::network;
use aureole_ledger::KeyId;
use aureole_verbs::KeyHash;
use parking_lot::Mutex;

/// An address earns one lookup per interval. Ten a second are no burden for a leader that answers
/// thousands, and at that rate a hundred thousand years are too few to guess a key.
const INTERVAL: Duration = Duration::from_millis(100);

/// Unknown keys that an address may send at once. That many programs may start together behind one
/// address, each with a valid key that this gateway has not cached yet.
const BURST: u32 = 100;

/// Most addresses tracked separately, at about 50 bytes each. Further addresses share one allowance
/// until entries expire.
const ADDRESSES_MAX: usize = 10_000;

/// How long an invalid key is refused without a lookup. However often it is sent, it uses a tenth
/// of its address's allowance. A tenant whose suspension is lifted waits at most this long.
const REFUSED_FOR: Duration = Duration::from_secs(1);

/// Most cached invalid keys, at about 80 bytes each. A full cache is cleared, and each key then
/// costs a lookup again.
const REFUSED_MAX: usize = 4096;

/// Tracks each address's lookups, and caches invalid keys.
#[derive(Debug, Default)]
pub(super) struct UnknownKeyLimiter {
    /// When each address will have its full allowance again.
    paid: Mutex<BTreeMap<IpAddr, Instant>>,
    /// Invalid keys, each with the entry's expiry.
    refused: Mutex<BTreeMap<KeyId, (KeyHash, Instant)>>,
}

// === impl UnknownKeyLimiter ===

impl UnknownKeyLimiter {
    /// Counts a lookup for a client, and returns the address that it was charged to.
    ///
    /// # Errors
    /// `access.unknown_keys` if the address is over its limit.
    pub(super) fn count(&self, client: IpAddr, now: Instant) -> Result<IpAddr, Problem> {
        let mut paid = self.paid.lock();
        let mut client = network(client);
        if paid.len() >= ADDRESSES_MAX && !paid.contains_key(&client) {
            paid.retain(|_, until| *until > now);
            if paid.len() >= ADDRESSES_MAX {
                client = IpAddr::V6(Ipv6Addr::UNSPECIFIED);
            }
        }
        let until = paid.get(&client).map_or(now, |until| now.max(*until)) + INTERVAL;
        let late = until.saturating_duration_since(now + INTERVAL * BURST);
        if !late.is_zero() {
            let seconds = u32::try_from(late.as_secs()).unwrap_or(u32::MAX);
            let detail = "too many invalid API keys came from this address";
            let problem = Problem::new(codes::access::UNKNOWN_KEYS, detail);
            return Err(problem.retry_after(seconds.saturating_add(1)));
        }
        paid.insert(client, until);
        Ok(client)
    }

    /// Refunds a lookup: the key was valid, or no leader answered.
    pub(super) fn give_back(&self, counted: IpAddr) {
        if let Some(until) = self.paid.lock().get_mut(&counted) {
            *until = until.checked_sub(INTERVAL).unwrap_or(*until);
        }
    }

    /// Caches a key as invalid.
    pub(super) fn refuse(&self, key: &KeyHash, now: Instant) {
        let mut refused = self.refused.lock();
        if refused.len() >= REFUSED_MAX {
            refused.clear();
        }
        refused.insert(key.id, (*key, now + REFUSED_FOR));
    }

    /// Whether a key was found invalid a moment ago.
    pub(super) fn has_refused(&self, key: &KeyHash, now: Instant) -> bool {
        let refused = self.refused.lock();
        let known = refused.get(&key.id);
        known.is_some_and(|(known, until)| *until > now && known.matches(key))
    }
}

#[cfg(test)]
mod tests {
    //! The rate limit and the cache of invalid keys.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ledger::Digest;

    use super::*;

    fn address(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    /// Uses up an address's allowance at `now`, and returns the number of lookups.
    fn all(unknown_keys: &UnknownKeyLimiter, client: &str, now: Instant) -> u32 {
        let asked = std::iter::from_fn(|| unknown_keys.count(address(client), now).ok());
        u32::try_from(asked.count()).unwrap()
    }

    #[test]
    fn each_address_gets_a_burst_and_then_a_steady_rate() {
        let (unknown_keys, now) = (UnknownKeyLimiter::default(), Instant::now());
        assert_eq!(all(&unknown_keys, "203.0.113.9", now), BURST);
        let refused = unknown_keys.count(address("203.0.113.9"), now).unwrap_err();
        assert!(refused.is(codes::access::UNKNOWN_KEYS), "{refused}");
        assert_eq!(refused.retry_seconds(), Some(1));
        // Another address is not affected, and neither is this one a while later.
        assert_eq!(all(&unknown_keys, "203.0.113.10", now), BURST);
        assert_eq!(all(&unknown_keys, "203.0.113.9", now + INTERVAL * 7), 7);
        assert_eq!(
            all(&unknown_keys, "203.0.113.9", now + INTERVAL * 1000),
            BURST
        );
    }

    #[test]
    fn good_keys_cost_nothing_however_many_there_are() {
        let (unknown_keys, now) = (UnknownKeyLimiter::default(), Instant::now());
        for _ in 0..10 * BURST {
            let counted = unknown_keys.count(address("203.0.113.9"), now).unwrap();
            unknown_keys.give_back(counted);
        }
        assert_eq!(all(&unknown_keys, "203.0.113.9", now), BURST);
    }

    #[test]
    fn a_refused_key_is_known_for_a_moment_and_no_other_with_it() {
        let (unknown_keys, now) = (UnknownKeyLimiter::default(), Instant::now());
        let key = |id: u64, secret: &[u8]| KeyHash {
            id: KeyId::from_bytes(id.to_be_bytes()),
            secret: Digest::of(secret),
        };
        unknown_keys.refuse(&key(1, b"wrong"), now);
        assert!(unknown_keys.has_refused(&key(1, b"wrong"), now));
        assert!(!unknown_keys.has_refused(&key(1, b"right"), now));
        assert!(!unknown_keys.has_refused(&key(2, b"wrong"), now));
        assert!(!unknown_keys.has_refused(&key(1, b"wrong"), now + REFUSED_FOR));
        for id in 0..2 * REFUSED_MAX as u64 {
            unknown_keys.refuse(&key(id, b"wrong"), now);
        }
        assert!(unknown_keys.refused.lock().len() <= REFUSED_MAX);
    }

    #[test]
    fn an_ipv6_network_shares_one_limit_and_so_do_addresses_beyond_the_table() {
        let (unknown_keys, now) = (UnknownKeyLimiter::default(), Instant::now());
        assert_eq!(all(&unknown_keys, "2001:db8:0:1::1", now), BURST);
        assert_eq!(all(&unknown_keys, "2001:db8:0:1:ffff::2", now), 0);
        assert_eq!(all(&unknown_keys, "::ffff:203.0.113.9", now), BURST);
        assert_eq!(all(&unknown_keys, "203.0.113.9", now), 0);
        // Two are counted already.
        for number in 2..u32::try_from(ADDRESSES_MAX).unwrap() {
            drop(unknown_keys.count(IpAddr::V4((0x0a00_0000 + number).into()), now));
        }
        assert_eq!(all(&unknown_keys, "198.51.100.1", now), BURST);
        assert_eq!(
            all(&unknown_keys, "198.51.100.2", now),
            0,
            "they share a count"
        );
        assert!(unknown_keys.paid.lock().len() <= ADDRESSES_MAX + 1);
        // Expired entries make room.
        let later = now + INTERVAL * (BURST + 1);
        assert_eq!(all(&unknown_keys, "198.51.100.2", later), BURST);
    }
}
