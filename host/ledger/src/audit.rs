//! Administrative acts: changes of tenants, keys, plugins, workers and members, with their actor
//! and time.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::limits::{AUDIT_KEPT, AUDIT_WAITING_MAX};
use crate::{ArchiveMark, Digest, KeyId, Millis, Quotas, Role, TenantId, Visibility, WorkerId};

/// One act.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditEntry {
    /// Its place in the trail, from 1, without gaps.
    pub number: u64,
    /// When.
    pub at: Millis,
    /// Who: the public part of a key, the subject of a token, or the name in a certificate.
    pub actor: String,
    /// The affected tenant.
    pub tenant: TenantId,
    /// What was done.
    pub act: Act,
}

/// What was done. Variants are only ever appended: a state is read back by position.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Act {
    /// A tenant was made or changed.
    TenantPut {
        /// Its weight from then on.
        weight: u32,
        /// Its quotas from then on.
        quotas: Quotas,
        /// Whether it may do nothing.
        suspended: bool,
    },
    /// A key was made.
    KeyCreated {
        /// Which.
        key: KeyId,
        /// What it lets its holder do.
        role: Role,
        /// Until when.
        expires_at: Option<Millis>,
    },
    /// A key was revoked.
    KeyRevoked {
        /// Which.
        key: KeyId,
    },
    /// A plugin was shared, published, or taken back.
    PluginShared {
        /// Which.
        component: Digest,
        /// The new sharing.
        visibility: Visibility,
    },
    /// A plugin was taken out of use.
    PluginRetired {
        /// Which.
        component: Digest,
    },
    /// A verifying key was revoked; why stands with its revocation.
    VerifyingKeyRevoked {
        /// Identity of the key.
        key: Digest,
    },
    /// A worker was trusted again.
    WorkerTrusted {
        /// Which.
        worker: WorkerId,
    },
    /// A coordinator was let into the group, if only as a learner yet, or is at another address.
    MemberAdded {
        /// Its id.
        member: u64,
        /// host:port of its internal address.
        address: String,
    },
    /// A coordinator was taken out of the group.
    MemberRemoved {
        /// Its id.
        member: u64,
    },
    /// Leadership was handed to a coordinator.
    LeaderMoved {
        /// Its id.
        member: u64,
    },
    /// A certificate was signed for a process that has a join token.
    CertificateSigned {
        /// The name in it.
        name: String,
    },
    /// What nothing refers to was removed from the coordinators' disks.
    BlobsCollected {
        /// How many blobs, each counted on every disk that had it.
        blobs: u64,
        /// Their bytes.
        bytes: u64,
        /// Coordinators that did not collect, or not to the end.
        failed: u32,
    },
    /// History is in this archive from then on, whatever the one before had; absent: in none. The act is
    /// done by being on the trail.
    ArchiveAccepted {
        /// The archive as it was then.
        mark: Option<ArchiveMark>,
    },
}

/// The newest acts, as many as the ledger keeps, and those that no archive has yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Trail {
    /// Acts so far.
    count: u64,
    /// The newest of them, oldest first.
    kept: VecDeque<AuditEntry>,
    /// Up to which number the archive has them.
    archived: u64,
}

// === impl Trail ===

impl Trail {
    pub(crate) fn add(&mut self, at: Millis, actor: &str, tenant: TenantId, act: Act) {
        self.count += 1;
        self.kept.push_back(AuditEntry {
            number: self.count,
            at,
            actor: actor.to_owned(),
            tenant,
            act,
        });
        self.trim();
    }

    /// Says whether an act is here already, among those that are kept.
    pub(crate) fn has(&self, at: Millis, actor: &str, act: &Act) -> bool {
        let mut newest = self.newest();
        newest.any(|entry| entry.at == at && entry.actor == actor && entry.act == *act)
    }

    /// Notes up to which number the archive has the acts.
    pub(crate) fn archive(&mut self, through: u64) {
        self.archived = self.archived.max(through.min(self.count));
        self.trim();
    }

    fn trim(&mut self) {
        let archived = self.archived;
        while let Some(oldest) = self.kept.front()
            && self.kept.len() > AUDIT_KEPT
            && (oldest.number <= archived || self.kept.len() > AUDIT_WAITING_MAX)
        {
            self.kept.pop_front();
        }
    }

    /// Returns up to which number the archive has the acts.
    pub(crate) const fn archived(&self) -> u64 {
        self.archived
    }

    /// Returns the acts that no archive has, oldest first.
    pub(crate) fn unarchived(&self) -> impl Iterator<Item = &AuditEntry> {
        let archived = self.archived;
        self.kept
            .iter()
            .filter(move |entry| entry.number > archived)
    }

    /// Returns the acts that are kept, newest first.
    pub(crate) fn newest(&self) -> impl Iterator<Item = &AuditEntry> {
        self.kept.iter().rev()
    }
}

// === impl Act ===

impl Act {
    /// Returns the act's name.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::TenantPut { .. } => "tenant_put",
            Self::KeyCreated { .. } => "key_created",
            Self::KeyRevoked { .. } => "key_revoked",
            Self::PluginShared { .. } => "plugin_shared",
            Self::PluginRetired { .. } => "plugin_retired",
            Self::VerifyingKeyRevoked { .. } => "verifying_key_revoked",
            Self::WorkerTrusted { .. } => "worker_trusted",
            Self::MemberAdded { .. } => "member_added",
            Self::MemberRemoved { .. } => "member_removed",
            Self::LeaderMoved { .. } => "leader_moved",
            Self::CertificateSigned { .. } => "certificate_signed",
            Self::BlobsCollected { .. } => "blobs_collected",
            Self::ArchiveAccepted { .. } => "archive_accepted",
        }
    }
}
