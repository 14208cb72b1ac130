//! The identity that a running process shows, and its verdict on the certificates of its peers.
//!
//! Both change while connections are open: an operator replaces the files, or revokes a certificate.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use aureole_ledger::{CertificateFacts, CertificateId, Denylist, Digest, Revoked};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::certificate::BACKDATED_SECONDS;
use crate::sightings::Sightings;
use crate::{Certificate, Identity, Name, now};

/// How long a refusal is not logged again. Its peer tries several times a second.
const QUIET_FOR: Duration = Duration::from_secs(60);

/// Different refusals that are logged in that time. Anybody who reaches the port can cause one.
const COMPLAINTS_MAX: usize = 64;

/// The credentials of a running process.
#[derive(Debug)]
pub struct Credentials {
    /// The identity in use, after the number of identities before it.
    identity: watch::Sender<(u64, Arc<Identity>)>,
    /// What this process refuses: its own ledger's list, and the lists of the other coordinators.
    denylist: watch::Sender<Denylist>,
    /// The list of this process's ledger alone, with the digest of its encoding. A coordinator passes on only this,
    /// so that a revoked one cannot spread a false list through a member that is behind.
    ledgers: watch::Sender<(Denylist, Digest)>,
    /// Whether calls wait, because the process has not asked the coordinators for their lists yet.
    holds_calls: watch::Sender<bool>,
    sightings: Sightings,
    complaints: Mutex<BTreeMap<String, Instant>>,
}

/// The other side of a connection, by the certificate that TLS has verified.
#[derive(Debug)]
pub struct Peer {
    /// Its name.
    pub name: Name,
    /// Its certificate.
    pub certificate: Certificate,
    /// What the ledger records about that.
    pub facts: CertificateFacts,
}

// === impl Peer ===

impl Peer {
    /// `None` unless the certificate names a process, and one of the authorities has signed it directly.
    pub(crate) fn new(certificate: Certificate, authorities: &[Certificate]) -> Option<Self> {
        let name = certificate.name()?;
        let signer = authorities.iter().find(|it| certificate.is_signed_by(it))?;
        let facts = facts_of(&certificate, &name, signer.id());
        Some(Self {
            name,
            certificate,
            facts,
        })
    }
}

/// What the ledger records about a process's certificate.
pub(crate) fn facts_of(
    certificate: &Certificate,
    name: &Name,
    authority: CertificateId,
) -> CertificateFacts {
    let millis = |seconds: u64| seconds.saturating_mul(1_000);
    CertificateFacts {
        id: certificate.id(),
        name: name.to_string(),
        origin: certificate.origin(),
        signed_at: millis(certificate.valid_from + BACKDATED_SECONDS),
        expires_at: millis(certificate.expires_at()),
        authority,
    }
}

// === impl Credentials ===

impl Credentials {
    pub(crate) fn new(identity: Identity) -> Self {
        Self {
            identity: watch::Sender::new((0, Arc::new(identity))),
            denylist: watch::Sender::default(),
            ledgers: watch::Sender::new((
                Denylist::default(),
                Digest::of(&Denylist::default().encode()),
            )),
            holds_calls: watch::Sender::new(false),
            sightings: Sightings::default(),
            complaints: Mutex::default(),
        }
    }

    /// The identity in use.
    #[must_use]
    pub fn identity(&self) -> Arc<Identity> {
        Arc::clone(&self.identity.borrow().1)
    }

    /// How often the identity was replaced.
    pub(crate) fn generation(&self) -> u64 {
        self.identity.borrow().0
    }

    /// Uses another identity from now on. Returns whether it differs from the last.
    pub fn replace(&self, new: Identity) -> bool {
        self.identity.send_if_modified(|(generation, old)| {
            let differs =
                (old.certificate(), old.authorities()) != (new.certificate(), new.authorities());
            if differs {
                (*generation, *old) = (*generation + 1, Arc::new(new));
            }
            differs
        })
    }

    /// Takes a copy of this process's ledger's list. With it, Raft's calls need not wait for the ledger's lock.
    pub fn follow(&self, list: &Denylist) {
        self.learn(list);
        self.ledgers.send_if_modified(|(own, digest)| {
            let is_news = own.merge(list);
            if is_news {
                *digest = Digest::of(&own.encode());
            }
            is_news
        });
    }

    /// Refuses what another coordinator's list denies too.
    pub fn learn(&self, list: &Denylist) {
        self.denylist.send_if_modified(|own| own.merge(list));
    }

    /// All that this process refuses.
    #[must_use]
    pub fn denylist(&self) -> watch::Receiver<Denylist> {
        self.denylist.subscribe()
    }

    /// Waits until the list of this process's ledger has another digest, and returns it encoded.
    pub async fn ledgers_list_after(&self, known: &[u8]) -> Option<Vec<u8>> {
        let mut ledgers = self.ledgers.subscribe();
        let changed = ledgers.wait_for(|(_, digest)| digest.as_bytes().as_slice() != known);
        Some(changed.await.ok()?.0.encode())
    }

    /// Holds back every new connection except those that ask for the lists, or lets them go on.
    pub fn hold_calls(&self, holds: bool) {
        self.holds_calls.send_replace(holds);
    }

    pub(crate) async fn calls_released(&self) {
        // The sender lives as long as `self`.
        let _released = self
            .holds_calls
            .subscribe()
            .wait_for(|it| !it)
            .await
            .is_ok();
    }

    /// The certificates that this process has seen on its connections.
    #[must_use]
    pub const fn sightings(&self) -> &Sightings {
        &self.sightings
    }

    /// Says why a certificate is no longer accepted, if it is not.
    #[must_use]
    pub fn refusal(&self, certificate: &CertificateFacts) -> Option<String> {
        let CertificateFacts { id, name, .. } = certificate;
        self.final_refusal(certificate).or_else(|| {
            self.denylist.borrow().is_removed(*id).then(|| {
                format!(
                    "the certificate {id} of {name} belongs to a coordinator that was removed from the group; to \
                     bring it back, keep its folder, start it to join on a new one, and run `aureole cluster add`"
                )
            })
        })
    }

    /// As [`Self::refusal`], but accepts a removed member, which may be added again.
    pub(crate) fn final_refusal(&self, certificate: &CertificateFacts) -> Option<String> {
        let identity = self.identity();
        let mut trusted = identity.authorities().iter();
        let reason = match self.denylist.borrow().revocations().covering(certificate) {
            Some(Revoked::Certificate(_)) => "is revoked".to_owned(),
            Some(Revoked::Token(token)) => format!("is revoked with its join token {token}"),
            None if !trusted.any(|it| it.id() == certificate.authority) => {
                "is from an authority that was dropped".to_owned()
            }
            None if now() >= certificate.expires_at / 1_000 => "has expired".to_owned(),
            None => return None,
        };
        let CertificateFacts { id, name, .. } = certificate;
        Some(format!(
            "the certificate {id} of {name} {reason}; make a new one with `aureole cluster certificate`, or \
             remove the process's folder of certificates and join with a new token"
        ))
    }

    /// Logs why a connection failed, unless that was logged a moment ago.
    pub(crate) fn complain(&self, peer: Option<IpAddr>, reason: &str) {
        let mut logged = self.complaints.lock();
        logged.retain(|_, at| at.elapsed() < QUIET_FOR);
        if logged.len() < COMPLAINTS_MAX && !logged.contains_key(reason) {
            logged.insert(reason.to_owned(), Instant::now());
            let peer = peer.map(tracing::field::display);
            tracing::warn!(peer, reason, "a certificate was refused");
        }
    }
}
