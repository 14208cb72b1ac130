//! Connection limits: in total and for each address.
//!
//! A connection costs the peer nothing and needs no key. With only a total limit, one machine could
//! open idle connections and lock out all other clients.

use std::{net::IpAddr, sync::Arc};

use ipnet::IpNet;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::{
    Config,
    client_address::network,
    shares::{Share, Shares},
};

/// The free connection slots.
#[derive(Debug)]
pub(super) struct Slots {
    all: Arc<Semaphore>,
    of_addresses: Shares<IpAddr>,
    of_address_max: u32,
    /// Trusted proxies carry many clients, so the limit per address does not apply to them.
    proxies: Vec<IpNet>,
}

/// A connection's slot, freed on drop.
#[derive(Debug)]
pub(super) struct Slot {
    _of_all: OwnedSemaphorePermit,
    _of_address: Option<Share<IpAddr>>,
}

// === impl Slots ===

impl Slots {
    pub(super) fn new(config: &Config) -> Self {
        Self {
            all: Arc::new(Semaphore::new(config.connections_max as usize)),
            of_addresses: Shares::default(),
            of_address_max: config.connections_of_address_max,
            proxies: config.trusted_proxies.clone(),
        }
    }

    /// Takes a slot for a peer; `None` if the total limit or its address's limit is reached.
    pub(super) fn take(&self, peer: IpAddr) -> Option<Slot> {
        let of_all = Arc::clone(&self.all).try_acquire_owned().ok()?;
        let peer = peer.to_canonical();
        let of_address = if self.proxies.iter().any(|range| range.contains(&peer)) {
            None
        } else {
            let taken = self.of_addresses.take(&network(peer), self.of_address_max);
            Some(taken.ok()?)
        };
        Some(Slot {
            _of_all: of_all,
            _of_address: of_address,
        })
    }
}

#[cfg(test)]
mod tests {
    //! Which connections count towards the same limit.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on should stop")]

    use super::*;

    /// Takes as many slots as a peer can get.
    fn all(slots: &Slots, peer: &str) -> Vec<Slot> {
        let peer = peer.parse().unwrap();
        std::iter::from_fn(|| slots.take(peer)).collect()
    }

    #[test]
    fn an_address_leaves_others_their_connections_and_a_trusted_proxy_may_have_them_all() {
        let slots = Slots::new(&Config {
            connections_max: 8,
            connections_of_address_max: 2,
            trusted_proxies: vec!["10.0.0.0/8".parse().unwrap()],
            ..Config::default()
        });
        let held = all(&slots, "203.0.113.9");
        assert_eq!(held.len(), 2);
        assert_eq!(all(&slots, "::ffff:203.0.113.9").len(), 0, "the same one");
        assert_eq!(all(&slots, "203.0.113.10").len(), 2);
        let network = all(&slots, "2001:db8:0:1::1");
        assert_eq!(network.len(), 2);
        assert_eq!(all(&slots, "2001:db8:0:1:ffff::2").len(), 0, "one network");
        // The proxy gets all remaining slots.
        let proxy = all(&slots, "10.0.0.7");
        assert_eq!(proxy.len(), 4);
        assert_eq!(all(&slots, "203.0.113.10").len(), 0);
        drop((held, proxy));
        assert_eq!(all(&slots, "203.0.113.9").len(), 2);
    }
}
