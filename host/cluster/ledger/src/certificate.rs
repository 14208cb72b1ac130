//! The certificates of the cluster's processes: which are revoked, and which workers have used them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::limits::SIGNING_SKEW_MS;
use crate::{CertificateId, Millis, State, TokenId, WorkerId};

/// The level that introduced revocations.
pub const REVOCATION_LEVEL: u32 = 12;

/// What a certificate says about itself, after TLS has verified it.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct CertificateFacts {
    /// Its id, which its renewals keep.
    #[n(0)]
    pub id: CertificateId,
    /// Its name, `aureole://CLUSTER/ROLE/PROCESS`.
    #[n(1)]
    pub name: String,
    /// How its holder got it.
    #[n(2)]
    pub origin: CertificateOrigin,
    /// When it was signed.
    #[n(3)]
    pub signed_at: Millis,
    /// When it expires.
    #[n(4)]
    pub expires_at: Millis,
    /// The authority that signed it.
    #[n(5)]
    pub authority: CertificateId,
}

/// How a process got its first certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub enum CertificateOrigin {
    /// Releases up to 0.1.3 did not write it into the certificate.
    #[n(0)]
    Unstated,
    /// An operator made it with the authority's key.
    #[n(1)]
    Operator,
    /// A coordinator signed it for this join token.
    #[n(2)]
    Token(#[n(0)] TokenId),
}

/// What an operator can revoke.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode,
)]
#[cbor(map)]
pub enum Revoked {
    /// A certificate with its copies and renewals.
    #[n(0)]
    Certificate(#[n(0)] CertificateId),
    /// A join token, and every certificate that it gave.
    #[n(1)]
    Token(#[n(0)] TokenId),
}

/// The certificates with which workers have joined under one name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct WorkerCertificates {
    /// Oldest first.
    #[n(0)]
    pub(crate) used: Vec<CertificateFacts>,
    /// Whether the newest worker showed none, because it runs inside a coordinator's process.
    #[n(1)]
    pub(crate) is_local: bool,
    /// When the record last changed.
    #[n(2)]
    pub(crate) noted_at: Millis,
}

/// All that is needed to say whether a certificate is revoked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[cbor(map)]
pub struct RevocationList {
    /// An entry is never removed.
    #[n(0)]
    pub(crate) revoked: BTreeSet<Revoked>,
    /// When a token got a certificate of each name, as the audit log said when the cluster reached this level.
    #[n(1)]
    pub(crate) early_tokens: BTreeMap<String, Vec<(Millis, TokenId)>>,
}

/// The replicated facts about certificates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Certificates {
    #[n(0)]
    pub(crate) revocations: RevocationList,
    #[n(1)]
    pub(crate) workers: BTreeMap<WorkerId, WorkerCertificates>,
}

// === impl Revoked ===

impl fmt::Display for Revoked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Certificate(id) => write!(f, "{id}"),
            Self::Token(id) => write!(f, "{}{id}", TokenId::ACTOR),
        }
    }
}

// === impl WorkerCertificates ===

impl WorkerCertificates {
    pub(crate) fn current(&self) -> Option<&CertificateFacts> {
        self.used.last().filter(|_| !self.is_local)
    }
}

// === impl RevocationList ===

impl RevocationList {
    /// Returns the join token that gave a certificate, if one did.
    pub fn token_of(&self, certificate: &CertificateFacts) -> Option<TokenId> {
        match certificate.origin {
            CertificateOrigin::Token(token) => Some(token),
            CertificateOrigin::Operator => None,
            CertificateOrigin::Unstated => {
                // A token's holder chooses its name, so the time must match too.
                let signed = self.early_tokens.get(&certificate.name)?.iter();
                let apart = signed.map(|(at, token)| (at.abs_diff(certificate.signed_at), *token));
                let (apart, token) = apart.min()?;
                (apart <= SIGNING_SKEW_MS).then_some(token)
            }
        }
    }

    /// Says whether an operator has revoked exactly this.
    pub fn contains(&self, what: Revoked) -> bool {
        self.revoked.contains(&what)
    }

    /// Returns the revocation that covers a certificate: its own, or its token's.
    pub fn covering(&self, certificate: &CertificateFacts) -> Option<Revoked> {
        let token = self.token_of(certificate).map(Revoked::Token);
        let mut both = std::iter::once(Revoked::Certificate(certificate.id)).chain(token);
        both.find(|it| self.contains(*it))
    }

    /// Returns every revocation.
    pub fn all(&self) -> impl Iterator<Item = Revoked> {
        self.revoked.iter().copied()
    }
}

// === impl State ===

impl State {
    /// Returns the revoked certificates and tokens.
    pub const fn revocation_list(&self) -> &RevocationList {
        &self.facts().processes.certificates.revocations
    }

    /// Returns the certificate with which a worker of this name joined last.
    pub fn certificate_of(&self, worker: &WorkerId) -> Option<&CertificateFacts> {
        self.facts()
            .processes
            .certificates
            .workers
            .get(worker)?
            .current()
    }

    /// Returns each worker's name with each certificate that was used under it.
    pub fn worker_certificates(&self) -> impl Iterator<Item = (&WorkerId, &CertificateFacts)> {
        let workers = self.facts().processes.certificates.workers.iter();
        workers.flat_map(|(worker, record)| record.used.iter().map(move |it| (worker, it)))
    }

    /// Says whether the worker of this name has a revoked certificate.
    pub(crate) fn is_shut_out(&self, worker: &WorkerId) -> bool {
        self.certificate_of(worker)
            .is_some_and(|it| self.revocation_list().covering(it).is_some())
    }

    /// Says whether a worker may get leases: it is neither in quarantine nor revoked.
    pub(crate) fn trusts(&self, worker: &WorkerId) -> bool {
        !self.distrust(worker).is_quarantined() && !self.is_shut_out(worker)
    }
}
