//! The cluster itself: administrative acts outside the ledger, the archive, the level.

use minicbor::{Decode, Encode};

use super::tenants::check_actor;
use super::{RecordCircuitSize, Step, within};
use crate::limits::SUBJECT_BYTES_MAX;
use crate::{
    ArchiveMark, AuditAction, Millis, NAME_OWNERS_LEVEL, Outcome, REVOCATION_LEVEL, State, TenantId,
};

/// Records an administrative act that was done outside the ledger: to members, disks or
/// certificates. A sender that missed the answer repeats the command with the same time, and the
/// act is recorded once.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct RecordAction {
    /// The act to record.
    #[n(0)]
    pub act: AuditAction,
    /// The caller to record in the audit log.
    #[n(1)]
    pub actor: String,
    /// When the act was done, by the clock of the member that did it. It does not advance the
    /// ledger's time, which follows the leader's clock.
    #[n(2)]
    pub at: Millis,
}

/// Records how much of the audit log the archive has stored.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct ArchiveEntries {
    /// The number of the last archived act.
    #[n(0)]
    pub through: u64,
}

/// Records which archive holds the history, and that archive's counter. It is proposed before
/// archived records are dropped from the ledger.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct MarkArchive {
    /// The id and counter that the archive's database reported.
    #[n(0)]
    pub mark: ArchiveMark,
}

/// Raises the cluster's level, when every member's build has it.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct RaiseLevel {
    /// The new level. A level below the current one changes nothing.
    #[n(0)]
    pub level: u32,
}

// === impl RecordAction ===

impl RecordAction {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        check_actor(&self.actor)?;
        let subject = match &self.act {
            AuditAction::MemberAdded { address, .. } => address.len(),
            AuditAction::CertificateSigned { name }
            | AuditAction::CertificateRevoked { name, .. } => name.len(),
            _ => 0,
        };
        let max = SUBJECT_BYTES_MAX as u64;
        within("bytes of an audit entry's subject", subject as u64, max)?;
        if let Some(step) = self.finish_restore(state) {
            return step;
        }
        if let AuditAction::CertificateRevoked { what, .. } = self.act {
            state.revoke(what, self.at)?;
        }
        let facts = state.facts_mut();
        if !facts.audit_log.has(self.at, &self.actor, &self.act) {
            // Acts on the cluster belong to no single tenant, so the default tenant, which always
            // exists, has them.
            let (concerned, act) = (TenantId::default(), self.act.clone());
            facts.audit_log.add(self.at, &self.actor, concerned, act);
            if let AuditAction::ArchiveAccepted { mark } = self.act {
                facts.storage.archive = mark;
            }
        }
        Ok(Outcome::ActionRecorded)
    }
}

// === impl ArchiveEntries ===

impl ArchiveEntries {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        state.facts_mut().audit_log.archive(self.through);
        Ok(Outcome::EntriesArchived)
    }
}

// === impl MarkArchive ===

impl MarkArchive {
    /// The first archive to be marked becomes the cluster's archive. Only [`AuditAction::ArchiveAccepted`]
    /// replaces it.
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let known = state.facts_mut().storage.archive.get_or_insert(self.mark);
        let noted = known.archive == self.mark.archive;
        if noted {
            known.through = known.through.max(self.mark.through);
        }
        Ok(Outcome::ArchiveMarked { noted })
    }
}

// === impl RaiseLevel ===

impl RaiseLevel {
    /// The level never falls, because the log may already contain commands of that level.
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let had_readers = state.has_readers();
        let facts = state.facts_mut();
        if facts.level < crate::BILL_LEVEL && self.level >= crate::BILL_LEVEL {
            facts.tenants.bills.since = facts.time;
        }
        let could_revoke = facts.level >= REVOCATION_LEVEL;
        let had_evictables = facts.level >= RecordCircuitSize::LEVEL;
        let had_name_owners = facts.level >= NAME_OWNERS_LEVEL;
        facts.level = self.level.max(facts.level);
        if !had_evictables && state.has_evictables() {
            state.find_evictables();
        }
        if !had_readers && state.has_readers() {
            state.find_readers();
        }
        if !could_revoke && state.level() >= REVOCATION_LEVEL {
            state.find_early_tokens();
        }
        if !had_name_owners && state.level() >= NAME_OWNERS_LEVEL {
            state.find_name_owners();
        }
        Ok(Outcome::LevelRaised)
    }
}
