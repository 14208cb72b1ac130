//! Remembers which certificates this process has seen on its connections, and from where.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use aureole_ledger::{CertificateFacts, CertificateId, Millis};
use parking_lot::Mutex;

use crate::{Peer, now};

/// Twice the connections that a coordinator accepts. Above it, certificates without a connection are forgotten.
const SIGHTINGS_MAX: usize = 8_192;

/// Addresses that are remembered for one certificate, which all workers may share.
const ADDRESSES_MAX: usize = 16;

/// The certificates that were seen since the process started. Each renewal has an entry of its own.
#[derive(Debug, Default)]
pub struct Sightings(Mutex<BTreeMap<(CertificateId, Millis), Sighting>>);

/// One certificate that was seen.
#[derive(Clone, Debug)]
pub struct Sighting {
    /// The certificate.
    pub facts: CertificateFacts,
    /// The certificates that it has replaced.
    pub replaces: Vec<CertificateId>,
    /// Where it came from.
    pub addresses: BTreeSet<IpAddr>,
    /// Each open connection holds this.
    connections: std::sync::Weak<()>,
}

// === impl Sighting ===

impl Sighting {
    /// Whether a connection that was made with it is open.
    #[must_use]
    pub fn is_connected(&self) -> bool {
        self.connections.strong_count() > 0
    }
}

// === impl Sightings ===

impl Sightings {
    /// Notes a new connection, which counts as open until the result is dropped.
    pub(crate) fn note(&self, peer: &Peer, address: Option<IpAddr>) -> Arc<()> {
        let (mut all, facts) = (self.0.lock(), &peer.facts);
        if all.len() >= SIGHTINGS_MAX {
            all.retain(|_, it| it.is_connected());
        }
        let sighting = all
            .entry((facts.id, facts.expires_at))
            .or_insert_with(|| Sighting {
                facts: facts.clone(),
                replaces: peer.certificate.replaces(),
                addresses: BTreeSet::new(),
                connections: std::sync::Weak::new(),
            });
        if sighting.addresses.len() < ADDRESSES_MAX {
            sighting
                .addresses
                .extend(address.map(|it| it.to_canonical()));
        }
        let connection = sighting.connections.upgrade().unwrap_or_default();
        sighting.connections = Arc::downgrade(&connection);
        connection
    }

    /// The certificates that have not expired.
    #[must_use]
    pub fn all(&self) -> Vec<Sighting> {
        let (all, now) = (self.0.lock(), now());
        let valid = all.values().filter(|it| it.facts.expires_at / 1_000 > now);
        valid.cloned().collect()
    }

    /// The certificate of an open connection that expires first.
    #[must_use]
    pub fn first_to_expire(&self) -> Option<CertificateFacts> {
        let all = self.0.lock();
        let open = all
            .values()
            .filter(|it| it.is_connected())
            .map(|it| &it.facts);
        open.min_by_key(|it| it.expires_at).cloned()
    }
}
