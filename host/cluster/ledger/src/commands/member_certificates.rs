//! Records the certificates of members and of renewals by hand, and shuts out those of removed members.

use std::collections::BTreeSet;

use minicbor::{Decode, Encode};

use super::{Step, within};
use crate::denylist::{MemberCertificates, Removal};
use crate::limits::REVOKED_MAX;
use crate::{CertificateId, Millis, Outcome, Seat, State};

/// Records a member's certificate, so that it is known when the member is removed after its death.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct NoteMember {
    /// The member.
    #[n(0)]
    pub seat: Seat,
    /// The certificate that it shows.
    #[n(1)]
    pub certificate: CertificateId,
    /// Whether an operator is adding the member. Only that ends an earlier removal of the certificate.
    #[n(2)]
    pub is_added: bool,
    /// When the command was proposed.
    #[n(3)]
    pub now: Millis,
}

/// Shuts out the certificates of a member that has left the group, and those that they have replaced.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct DismissMember {
    /// The former member.
    #[n(0)]
    pub seat: Seat,
    /// When the command was proposed.
    #[n(1)]
    pub now: Millis,
}

/// Records which certificates a new one names as replaced, so that its revocation finds them while its holder is away.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct NoteReplaced {
    /// The new certificate.
    #[n(0)]
    pub certificate: CertificateId,
    /// The earlier ones.
    #[n(1)]
    pub replaced: Vec<CertificateId>,
}

// === impl NoteMember ===

impl NoteMember {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let certificates = &mut state.facts_mut().processes.member_certificates;
        let shown = certificates.members.entry(self.seat).or_default();
        shown.insert(self.certificate);
        // Also without a removal here: after a restore, workers may remember one.
        if self.is_added {
            certificates.decide(self.certificate, false, self.now);
        }
        Ok(Outcome::CertificatesNoted)
    }
}

// === impl DismissMember ===

impl DismissMember {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let certificates = &mut state.facts_mut().processes.member_certificates;
        let shown = certificates.members.remove(&self.seat).unwrap_or_default();
        let replaced = shown.iter().filter_map(|it| certificates.replaced.get(it));
        let mut all = BTreeSet::from_iter(replaced.flatten().chain(&shown).copied());
        // Members may share a certificate, and the others must keep their quorum.
        all.retain(|it| !certificates.members.values().any(|used| used.contains(it)));
        for certificate in all {
            certificates.decide(certificate, true, self.now);
        }
        Ok(Outcome::CertificatesNoted)
    }
}

// === impl NoteReplaced ===

impl NoteReplaced {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let replaced = &mut state.facts_mut().processes.member_certificates.replaced;
        within("renewals by hand", replaced.len() as u64 + 1, REVOKED_MAX)?;
        replaced.insert(self.certificate, self.replaced.clone());
        Ok(Outcome::CertificatesNoted)
    }
}

// === impl MemberCertificates ===

impl MemberCertificates {
    /// The new decision is later than the last, even within a millisecond.
    fn decide(&mut self, certificate: CertificateId, holds: bool, now: Millis) {
        let last = self.removals.get(&certificate);
        let at = last.map_or(now, |last| now.max(last.at.saturating_add(1)));
        self.removals.insert(certificate, Removal { at, holds });
    }
}
