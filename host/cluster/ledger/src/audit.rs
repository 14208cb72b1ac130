//! Administrative acts: changes of tenants, keys, plugins, webhooks, workers and members, and erasures, with
//! their actor and time.

use std::collections::VecDeque;

use minicbor::{Decode, Encode};

use crate::limits::{AUDIT_KEPT, AUDIT_WAITING_MAX};
use crate::{
    ArchiveMark, Digest, KeyId, Millis, PluginSettings, Quotas, Revoked, Role, TaskId, TenantId,
    TenantRecord, Visibility, WebhookChange, WebhookId, WorkerId,
};

/// One act.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct AuditEntry {
    /// The act's position in the audit log, from 1, without gaps.
    #[n(0)]
    pub number: u64,
    /// When the act was done.
    #[n(1)]
    pub at: Millis,
    /// The caller: the public part of a key, the subject of a token, or the name in a certificate.
    #[n(2)]
    pub actor: String,
    /// The affected tenant.
    #[n(3)]
    pub tenant: TenantId,
    /// The act and its details.
    #[n(4)]
    pub act: AuditAction,
}

/// An administrative action.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub enum AuditAction {
    /// A tenant was made. Below level 17 this also stands for a change.
    #[n(0)]
    TenantPut {
        /// The tenant's new weight.
        #[n(0)]
        weight: u32,
        /// The tenant's new quotas.
        #[n(1)]
        quotas: Quotas,
        /// Whether the tenant is suspended.
        #[n(2)]
        suspended: bool,
    },
    /// An API key was created.
    #[n(1)]
    KeyCreated {
        /// The key's public part.
        #[n(0)]
        key: KeyId,
        /// The key's role.
        #[n(1)]
        role: Role,
        /// When the key expires, if ever.
        #[n(2)]
        expires_at: Option<Millis>,
    },
    /// An API key was revoked.
    #[n(2)]
    KeyRevoked {
        /// The key's public part.
        #[n(0)]
        key: KeyId,
    },
    /// A plugin was shared, made public, or made private again.
    #[n(3)]
    PluginShared {
        /// The plugin.
        #[n(0)]
        component: Digest,
        /// The new sharing.
        #[n(1)]
        visibility: Visibility,
    },
    /// A plugin was taken out of use.
    #[n(4)]
    PluginRetired {
        /// The plugin.
        #[n(0)]
        component: Digest,
    },
    /// A verifying key was revoked. The reason is stored in its revocation.
    #[n(5)]
    VerifyingKeyRevoked {
        /// Identity of the key.
        #[n(0)]
        key: Digest,
    },
    /// A worker was trusted again.
    #[n(6)]
    WorkerTrusted {
        /// The worker.
        #[n(0)]
        worker: WorkerId,
    },
    /// A coordinator was added to the group, possibly as a learner, or changed its address.
    #[n(7)]
    MemberAdded {
        /// The member's id.
        #[n(0)]
        member: u64,
        /// The member's internal address, as host:port.
        #[n(1)]
        address: String,
    },
    /// A coordinator was taken out of the group.
    #[n(8)]
    MemberRemoved {
        /// The member's id.
        #[n(0)]
        member: u64,
    },
    /// Leadership was handed to a coordinator.
    #[n(9)]
    LeaderMoved {
        /// The new leader's id.
        #[n(0)]
        member: u64,
    },
    /// A certificate was signed for a process that has a join token.
    #[n(10)]
    CertificateSigned {
        /// The name in the certificate.
        #[n(0)]
        name: String,
    },
    /// Unreferenced blobs were removed from the coordinators' disks.
    #[n(11)]
    BlobsCollected {
        /// The number of removed blobs, each counted on every disk that had it.
        #[n(0)]
        blobs: u64,
        /// The total size of the removed blobs.
        #[n(1)]
        bytes: u64,
        /// The number of coordinators that did not start or finish the collection.
        #[n(2)]
        failed: u32,
    },
    /// The cluster accepted this archive for its history, whatever the previous archive held.
    /// Recording the act is what makes the change.
    #[n(12)]
    ArchiveAccepted {
        /// The archive and its counter at that time; absent if the cluster now has no archive.
        #[n(0)]
        mark: Option<ArchiveMark>,
    },
    /// An owner changed its settings of a plugin.
    #[n(13)]
    PluginConfigured {
        /// The plugin.
        #[n(0)]
        component: Digest,
        /// The new settings.
        #[n(1)]
        settings: PluginSettings,
    },
    /// A certificate or a join token was revoked. Recording the act is what makes the change.
    #[n(14)]
    CertificateRevoked {
        /// The certificate or the token.
        #[n(0)]
        what: Revoked,
        /// The name in the certificate; empty for a token, or if it is unknown.
        #[n(1)]
        name: String,
    },
    /// An operator released the credentials that a restore had held. Recording the act is what makes the change.
    #[n(15)]
    RestoreFinished {
        /// This covers every restore up to this time.
        #[n(0)]
        through: Millis,
    },
    /// Repeats a suspension after a restore. The audit log gets a [`Self::TenantChanged`] for it.
    #[n(16)]
    TenantSuspended {
        /// The tenant.
        #[n(0)]
        tenant: TenantId,
    },
    /// A finished task was erased.
    #[n(17)]
    TaskErased {
        /// The task.
        #[n(0)]
        task: TaskId,
    },
    /// A webhook was created. Its URL is left out, because a URL may hold a secret.
    #[n(18)]
    WebhookCreated {
        /// The webhook.
        #[n(0)]
        webhook: WebhookId,
    },
    /// A webhook was disabled, enabled, or given a new secret.
    #[n(19)]
    WebhookChanged {
        /// The webhook.
        #[n(0)]
        webhook: WebhookId,
        /// The change.
        #[n(1)]
        change: WebhookChange,
    },
    /// A webhook was deleted.
    #[n(20)]
    WebhookDeleted {
        /// The webhook.
        #[n(0)]
        webhook: WebhookId,
    },
    /// A tenant's settings were changed.
    #[n(21)]
    TenantChanged {
        /// Its settings until then.
        #[n(0)]
        before: TenantRecord,
        /// Its new settings.
        #[n(1)]
        after: TenantRecord,
    },
}

/// The newest acts, up to the ledger's limit, and the acts that are not archived yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct AuditLog {
    /// The number of acts so far.
    #[n(0)]
    pub(crate) count: u64,
    /// The newest acts, oldest first.
    #[n(1)]
    pub(crate) kept: VecDeque<AuditEntry>,
    /// The number of the last archived act.
    #[n(2)]
    pub(crate) archived: u64,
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
