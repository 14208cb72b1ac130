//! Administrative acts: changes of tenants, keys, plugins, webhooks, workers and members, and erasures, with
//! their actor and time.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::limits::{AUDIT_KEPT, AUDIT_WAITING_MAX};
use crate::{
    ArchiveMark, Digest, KeyId, Millis, PluginSettings, Quotas, Revoked, Role, TaskId, TenantId,
    TenantRecord, Visibility, WebhookChange, WebhookId, WorkerId,
};

/// One act.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditEntry {
    /// The act's position in the audit log, from 1, without gaps.
    pub number: u64,
    /// When the act was done.
    pub at: Millis,
    /// The caller: the public part of a key, the subject of a token, or the name in a certificate.
    pub actor: String,
    /// The affected tenant.
    pub tenant: TenantId,
    /// The act and its details.
    pub act: AuditAction,
}

/// An administrative act. Variants are only ever appended, because the encoding is positional.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AuditAction {
    /// A tenant was made. Below level 17 this also stands for a change.
    TenantPut {
        /// The tenant's new weight.
        weight: u32,
        /// The tenant's new quotas.
        quotas: Quotas,
        /// Whether the tenant is suspended.
        suspended: bool,
    },
    /// An API key was created.
    KeyCreated {
        /// The key's public part.
        key: KeyId,
        /// The key's role.
        role: Role,
        /// When the key expires, if ever.
        expires_at: Option<Millis>,
    },
    /// An API key was revoked.
    KeyRevoked {
        /// The key's public part.
        key: KeyId,
    },
    /// A plugin was shared, made public, or made private again.
    PluginShared {
        /// The plugin.
        component: Digest,
        /// The new sharing.
        visibility: Visibility,
    },
    /// A plugin was taken out of use.
    PluginRetired {
        /// The plugin.
        component: Digest,
    },
    /// A verifying key was revoked. The reason is stored in its revocation.
    VerifyingKeyRevoked {
        /// Identity of the key.
        key: Digest,
    },
    /// A worker was trusted again.
    WorkerTrusted {
        /// The worker.
        worker: WorkerId,
    },
    /// A coordinator was added to the group, possibly as a learner, or changed its address.
    MemberAdded {
        /// The member's id.
        member: u64,
        /// The member's internal address, as host:port.
        address: String,
    },
    /// A coordinator was taken out of the group.
    MemberRemoved {
        /// The member's id.
        member: u64,
    },
    /// Leadership was handed to a coordinator.
    LeaderMoved {
        /// The new leader's id.
        member: u64,
    },
    /// A certificate was signed for a process that has a join token.
    CertificateSigned {
        /// The name in the certificate.
        name: String,
    },
    /// Unreferenced blobs were removed from the coordinators' disks.
    BlobsCollected {
        /// The number of removed blobs, each counted on every disk that had it.
        blobs: u64,
        /// The total size of the removed blobs.
        bytes: u64,
        /// The number of coordinators that did not start or finish the collection.
        failed: u32,
    },
    /// The cluster accepted this archive for its history, whatever the previous archive held.
    /// Recording the act is what makes the change.
    ArchiveAccepted {
        /// The archive and its counter at that time; absent if the cluster now has no archive.
        mark: Option<ArchiveMark>,
    },
    /// An owner changed its settings of a plugin.
    PluginConfigured {
        /// The plugin.
        component: Digest,
        /// The new settings.
        settings: PluginSettings,
    },
    /// A certificate or a join token was revoked. Recording the act is what makes the change.
    CertificateRevoked {
        /// The certificate or the token.
        what: Revoked,
        /// The name in the certificate; empty for a token, or if it is unknown.
        name: String,
    },
    /// An operator released the credentials that a restore had held. Recording the act is what makes the change.
    RestoreFinished {
        /// This covers every restore up to this time.
        through: Millis,
    },
    /// Repeats a suspension after a restore. The audit log gets a [`Self::TenantChanged`] for it.
    TenantSuspended {
        /// The tenant.
        tenant: TenantId,
    },
    /// A finished task was erased.
    TaskErased {
        /// The task.
        task: TaskId,
    },
    /// A webhook was created. Its URL is left out, because a URL may hold a secret.
    WebhookCreated {
        /// The webhook.
        webhook: WebhookId,
    },
    /// A webhook was disabled, enabled, or given a new secret.
    WebhookChanged {
        /// The webhook.
        webhook: WebhookId,
        /// The change.
        change: WebhookChange,
    },
    /// A webhook was deleted.
    WebhookDeleted {
        /// The webhook.
        webhook: WebhookId,
    },
    /// A tenant's settings were changed.
    TenantChanged {
        /// Its settings until then.
        before: TenantRecord,
        /// Its new settings.
        after: TenantRecord,
    },
}

/// The newest acts, up to the ledger's limit, and the acts that are not archived yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AuditLog {
    /// The number of acts so far.
    count: u64,
    /// The newest acts, oldest first.
    kept: VecDeque<AuditEntry>,
    /// The number of the last archived act.
    archived: u64,
}

// === impl AuditLog ===

impl AuditLog {
    pub(crate) fn add(&mut self, at: Millis, actor: &str, tenant: TenantId, act: AuditAction) {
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

    /// Says whether an act is among the kept entries.
    pub(crate) fn has(&self, at: Millis, actor: &str, act: &AuditAction) -> bool {
        let mut newest = self.newest();
        newest.any(|entry| entry.at == at && entry.actor == actor && entry.act == *act)
    }

    /// Records the number of the last archived act.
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

    /// Returns the number of the last archived act.
    pub(crate) const fn archived(&self) -> u64 {
        self.archived
    }

    /// Returns the acts that are not archived yet, oldest first.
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

// === impl AuditAction ===

impl AuditAction {
    /// Returns the act's name.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::TenantPut { .. } | Self::TenantChanged { .. } | Self::TenantSuspended { .. } => {
                "tenant_put"
            }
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
            Self::PluginConfigured { .. } => "plugin_configured",
            Self::CertificateRevoked { .. } => "certificate_revoked",
            Self::RestoreFinished { .. } => "restore_finished",
            Self::TaskErased { .. } => "task_erased",
            Self::WebhookCreated { .. } => "webhook_created",
            Self::WebhookChanged { .. } => "webhook_changed",
            Self::WebhookDeleted { .. } => "webhook_deleted",
        }
    }
}
