//! A limit on invalid keys: each unknown key costs a question to the leader, so an address may show only so many
//! that turn out to be invalid.
//!
//! A question is counted before it is asked, so that many at a time do not pass together, and given back
//! when the key is good. Keys that are known here already are not counted, and not slowed by
//! others behind the same address. A key that was just refused is refused again without a question, so that a program
//! which repeats it takes nothing from the others there.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use aureole_api::{Problem, codes};
use aureole_gateway::network;
use aureole_ledger::KeyId;
use aureole_verbs::KeyHash;

/// How long an address pays for an unknown key: ten a second are no burden for a leader that answers
/// thousands, and a hundred thousand years short of guessing one.
const PRICE: Duration = Duration::from_millis(100);

/// Unknown keys that an address may show at once: as many programs as may start behind one address at the
/// same moment, each with a good key that this gateway has not met yet.
const AT_ONCE: u32 = 100;

/// Addresses counted apart, at some 50 bytes each; newer ones share one count until the others are done.
const ADDRESSES_MAX: usize = 10_000;

/// How long a key that opens nothing is refused without a question. It costs its address a tenth of what it
/// may ask then, however often it comes; a tenant that is let in again waits no longer than this.
const REFUSED_FOR: Duration = Duration::from_secs(1);

/// Refused keys remembered at a time, at some 80 bytes each; past it all are forgotten, and cost a question
/// each.
const REFUSED_MAX: usize = 4096;

/// Who asked how much, and for which keys in vain.
#[derive(Debug, Default)]
pub(super) struct UnknownKeyLimiter {
    /// Until when each address has paid for what it asked.
    paid: Mutex<BTreeMap<IpAddr, Instant>>,
    /// Keys that open nothing, and until when that is believed.
    refused: Mutex<BTreeMap<KeyId, (KeyHash, Instant)>>,
}

// === impl UnknownKeyLimiter ===

impl UnknownKeyLimiter {
    /// Counts a question that an address has the leader asked; says how it is counted.
    ///
    /// # Errors
    /// `access.unknown_keys`, when the address has asked too many.
    pub(super) fn count(&self, client: IpAddr, now: Instant) -> Result<IpAddr, Problem> {
        let mut paid = self.lock();
        let mut client = network(client);
        if paid.len() >= ADDRESSES_MAX && !paid.contains_key(&client) {
            paid.retain(|_, until| *until > now);
            if paid.len() >= ADDRESSES_MAX {
                client = IpAddr::V6(Ipv6Addr::UNSPECIFIED);
            }
        }
        let until = paid.get(&client).map_or(now, |until| now.max(*until)) + PRICE;
        let late = until.saturating_duration_since(now + PRICE * AT_ONCE);
        if !late.is_zero() {
            let seconds = u32::try_from(late.as_secs()).unwrap_or(u32::MAX);
            let detail = "too many keys that open nothing came from this address";
            let problem = Problem::new(codes::access::UNKNOWN_KEYS, detail);
            return Err(problem.retry_after(seconds.saturating_add(1)));
        }
        paid.insert(client, until);
        Ok(client)
    }

    /// Gives a question back: the key was valid, or no leader answered.
    pub(super) fn give_back(&self, counted: IpAddr) {
        if let Some(until) = self.lock().get_mut(&counted) {
            *until = until.checked_sub(PRICE).unwrap_or(*until);
        }
    }

    /// Notes that a key opens nothing.
    pub(super) fn refuse(&self, key: &KeyHash, now: Instant) {
        let mut refused = self.refused();
        if refused.len() >= REFUSED_MAX {
            refused.clear();
        }
        refused.insert(key.id, (*key, now + REFUSED_FOR));
    }

    /// Whether a key opened nothing a moment ago.
    pub(super) fn has_refused(&self, key: &KeyHash, now: Instant) -> bool {
        let refused = self.refused();
        let known = refused.get(&key.id);
        known.is_some_and(|(known, until)| *until > now && known.matches(key))
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<IpAddr, Instant>> {
        self.paid.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn refused(&self) -> MutexGuard<'_, BTreeMap<KeyId, (KeyHash, Instant)>> {
        self.refused.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    //! Who may ask how often.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ledger::Digest;

    use super::*;

    fn address(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    /// How many questions an address has counted at a moment.
    fn all(unknown_keys: &UnknownKeyLimiter, client: &str, now: Instant) -> u32 {
        let asked = std::iter::from_fn(|| unknown_keys.count(address(client), now).ok());
        u32::try_from(asked.count()).unwrap()
    }

    #[test]
    fn an_address_asks_so_often_at_once_and_then_as_time_passes() {
        let (unknown_keys, now) = (UnknownKeyLimiter::default(), Instant::now());
        assert_eq!(all(&unknown_keys, "203.0.113.9", now), AT_ONCE);
        let refused = unknown_keys.count(address("203.0.113.9"), now).unwrap_err();
        assert!(refused.is(codes::access::UNKNOWN_KEYS), "{refused}");
        assert_eq!(refused.retry_seconds(), Some(1));
        // Another address is not affected, and neither is this one a while later.
        assert_eq!(all(&unknown_keys, "203.0.113.10", now), AT_ONCE);
        assert_eq!(all(&unknown_keys, "203.0.113.9", now + PRICE * 7), 7);
        assert_eq!(
            all(&unknown_keys, "203.0.113.9", now + PRICE * 1000),
            AT_ONCE
        );
    }

    #[test]
    fn good_keys_cost_nothing_however_many_there_are() {
        let (unknown_keys, now) = (UnknownKeyLimiter::default(), Instant::now());
        for _ in 0..10 * AT_ONCE {
            let counted = unknown_keys.count(address("203.0.113.9"), now).unwrap();
            unknown_keys.give_back(counted);
        }
        assert_eq!(all(&unknown_keys, "203.0.113.9", now), AT_ONCE);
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
        assert!(unknown_keys.refused().len() <= REFUSED_MAX);
    }

    #[test]
    fn the_addresses_of_one_network_are_one_and_too_many_networks_too() {
        let (unknown_keys, now) = (UnknownKeyLimiter::default(), Instant::now());
        assert_eq!(all(&unknown_keys, "2001:db8:0:1::1", now), AT_ONCE);
        assert_eq!(all(&unknown_keys, "2001:db8:0:1:ffff::2", now), 0);
        assert_eq!(all(&unknown_keys, "::ffff:203.0.113.9", now), AT_ONCE);
        assert_eq!(all(&unknown_keys, "203.0.113.9", now), 0);
        // Two are counted already.
        for number in 2..u32::try_from(ADDRESSES_MAX).unwrap() {
            drop(unknown_keys.count(IpAddr::V4((0x0a00_0000 + number).into()), now));
        }
        assert_eq!(all(&unknown_keys, "198.51.100.1", now), AT_ONCE);
        assert_eq!(
            all(&unknown_keys, "198.51.100.2", now),
            0,
            "they share a count"
        );
        assert!(unknown_keys.lock().len() <= ADDRESSES_MAX + 1);
        // Those who have paid make room.
        let later = now + PRICE * (AT_ONCE + 1);
        assert_eq!(all(&unknown_keys, "198.51.100.2", later), AT_ONCE);
    }
}
