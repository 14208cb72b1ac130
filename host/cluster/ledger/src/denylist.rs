//! The certificates that every process refuses: revoked ones, and those of removed members.

use std::collections::{BTreeMap, BTreeSet};

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::{CertificateFacts, CertificateId, Command, Digest, Millis, RevocationList, State};

/// The first byte of an encoded list.
const VERSION: u8 = 1;

/// A member's id and the incarnation of its disk. A member that is added again has a new seat.
pub type Seat = (u64, u64);

/// The certificates to refuse. Lists of any age can be merged in any order, so a stale one takes nothing back.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Denylist {
    revocations: RevocationList,
    removals: BTreeMap<CertificateId, Removal>,
}

/// The newest decision on a coordinator's certificate. The later of two wins.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode,
)]
#[cbor(map)]
pub(crate) struct Removal {
    #[n(0)]
    pub(crate) at: Millis,
    /// False after `aureole cluster add`.
    #[n(1)]
    pub(crate) holds: bool,
}

/// The replicated facts about members' certificates and about renewals by hand.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct MemberCertificates {
    /// The certificates that each member has shown.
    #[n(0)]
    pub(crate) members: BTreeMap<Seat, BTreeSet<CertificateId>>,
    #[n(1)]
    pub(crate) removals: BTreeMap<CertificateId, Removal>,
    /// The certificates that each one has replaced.
    #[n(2)]
    pub(crate) replaced: BTreeMap<CertificateId, Vec<CertificateId>>,
}

// === impl Denylist ===

impl Denylist {
    /// The level that introduced removals and replaced certificates.
    pub const LEVEL: u32 = 13;

    /// Returns the revoked certificates and tokens.
    pub const fn revocations(&self) -> &RevocationList {
        &self.revocations
    }

    /// Says whether this is the certificate of a member that was removed, and not added again.
    pub fn is_removed(&self, certificate: CertificateId) -> bool {
        self.removals.get(&certificate).is_some_and(|it| it.holds)
    }

    /// Says whether a certificate is revoked or removed.
    pub fn denies(&self, certificate: &CertificateFacts) -> bool {
        self.revocations.covering(certificate).is_some() || self.is_removed(certificate.id)
    }

    /// Adds what another list knows. Returns whether this one changed.
    pub fn merge(&mut self, other: &Self) -> bool {
        if self == other {
            return false;
        }
        let (before, own) = (self.clone(), &mut self.revocations);
        own.revoked.extend(&other.revocations.revoked);
        for (name, signed) in &other.revocations.early_tokens {
            let known = own.early_tokens.entry(name.clone());
            known.or_insert_with(|| signed.clone());
        }
        for (&certificate, &removal) in &other.removals {
            let known = self.removals.entry(certificate).or_insert(removal);
            *known = removal.max(*known);
        }
        *self != before
    }

    /// Encodes the list for a file or a message: a version, a SHA-256 of the rest, and the rest.
    pub fn encode(&self) -> Vec<u8> {
        // Maps and numbers always encode.
        let body = postcard::to_vec(self).unwrap_or_default();
        [&[VERSION][..], Digest::of(&body).as_bytes(), &body].concat()
    }

    /// Decodes a list. `None` if it is damaged, or has another version.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (digest, body) = bytes.strip_prefix(&[VERSION])?.split_first_chunk::<32>()?;
        (Digest::of(body) == Digest::from_bytes(*digest)).then_some(())?;
        postcard::from_bytes(body).ok()
    }
}

// === impl State ===

impl State {
    /// Returns the certificates to refuse.
    pub fn denylist(&self) -> Denylist {
        Denylist {
            revocations: self.revocation_list().clone(),
            removals: self.facts().processes.member_certificates.removals.clone(),
        }
    }

    /// As [`Denylist::is_removed`], without a copy of the list.
    pub fn is_removed(&self, certificate: CertificateId) -> bool {
        let removal = self
            .facts()
            .processes
            .member_certificates
            .removals
            .get(&certificate);
        removal.is_some_and(|it| it.holds)
    }

    /// Returns the certificates of the members that were removed, and not added again.
    pub fn removed_certificates(&self) -> impl Iterator<Item = CertificateId> {
        let removals = self.facts().processes.member_certificates.removals.iter();
        removals.filter_map(|(certificate, removal)| removal.holds.then_some(*certificate))
    }

    /// Returns the list as it will be after these commands. It skips those that cannot change the list.
    pub fn denylist_after<'a>(&self, commands: impl Iterator<Item = &'a Command>) -> Denylist {
        let mut later = self.clone();
        for command in commands {
            if let Command::RecordAction(_)
            | Command::RaiseLevel(_)
            | Command::NoteMember(_)
            | Command::NoteReplaced(_)
            | Command::DismissMember(_) = command
            {
                let _outcome = later.apply(command);
            }
        }
        later.denylist()
    }

    /// Returns the certificates that each member has shown, until the member is dismissed.
    pub const fn member_certificates(&self) -> &BTreeMap<Seat, BTreeSet<CertificateId>> {
        &self.facts().processes.member_certificates.members
    }

    /// Returns the certificates that this one has replaced, if a leader has seen it.
    pub fn replaced_by(&self, certificate: CertificateId) -> &[CertificateId] {
        let replaced = self
            .facts()
            .processes
            .member_certificates
            .replaced
            .get(&certificate);
        replaced.map_or(&[], Vec::as_slice)
    }
}
