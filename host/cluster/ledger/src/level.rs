//! Levels: which commands the versions of all members support.
//!
//! A member stops at a command that its version does not know. So each command has a level, each
//! version supports commands up to a level, and the cluster has the lowest level of its members
//! when it was last raised. Commands above the cluster's level are never proposed.

use crate::{ArchiveMark, AuditAction, PluginSettings, REVOCATION_LEVEL, State};

/// The level of this build. It rises with a release that adds a command, an act or another variant
/// inside a command, or a field of the state, or that changes what a command does. The first
/// release has 2. A new cluster has 0 until all its members have told the leader their build's
/// level.
pub const LEVEL: u32 = 17;

/// The level from which an operator can finish a restore.
pub const RESTORE_LEVEL: u32 = 13;

/// The level from which ended keys and retired plugins make room for new ones, and the owners of
/// names have a limit.
pub const ROOM_LEVEL: u32 = 14;

/// The level from which erasures and webhooks are audited, a task knows its submitter, the copies of the history
/// expire and heal together, a share gives no name, and anonymous proofs are hidden in the log of proofs.
pub const AUDITED_LEVEL: u32 = 15;

/// The level from which a task and the bill say which proofs a GPU has made.
pub const GPU_LEVEL: u32 = 16;

/// The level from which the audit log says which of a tenant's settings changed.
pub(crate) const CHANGES_LEVEL: u32 = 17;

// === impl ArchiveMark ===

impl ArchiveMark {
    /// The level that introduced archive marks.
    pub const LEVEL: u32 = 1;
}

// === impl AuditAction ===

impl AuditAction {
    /// Returns the level that introduced the act.
    pub const fn level(&self) -> u32 {
        match self {
            Self::TenantPut { .. }
            | Self::KeyCreated { .. }
            | Self::KeyRevoked { .. }
            | Self::PluginShared { .. }
            | Self::PluginRetired { .. }
            | Self::VerifyingKeyRevoked { .. }
            | Self::WorkerTrusted { .. }
            | Self::MemberAdded { .. }
            | Self::MemberRemoved { .. }
            | Self::LeaderMoved { .. }
            | Self::CertificateSigned { .. }
            | Self::BlobsCollected { .. } => 0,
            Self::ArchiveAccepted { .. } => ArchiveMark::LEVEL,
            Self::PluginConfigured { .. } => PluginSettings::LEVEL,
            Self::CertificateRevoked { .. } => REVOCATION_LEVEL,
            Self::RestoreFinished { .. } | Self::TenantSuspended { .. } => RESTORE_LEVEL,
            Self::TaskErased { .. }
            | Self::WebhookCreated { .. }
            | Self::WebhookChanged { .. }
            | Self::WebhookDeleted { .. } => AUDITED_LEVEL,
            Self::TenantChanged { .. } => CHANGES_LEVEL,
        }
    }
}

// === impl State ===

impl State {
    /// Returns the cluster's level, which every member's build has.
    pub const fn level(&self) -> u32 {
        self.facts().level
    }

    /// Says whether commands behave as defined for level 2. The cluster's level decides, so all
    /// members behave alike while some run an earlier build, and an earlier log keeps its meaning.
    ///
    /// What level 2 changed:
    /// - A tenant that retired a plugin before its inspection does not get it back when another
    ///   tenant uploads the same bytes.
    /// - A tenant's debt in fair queueing is rescaled when its weight changes.
    pub(crate) const fn has_level_2(&self) -> bool {
        self.level() >= 2
    }
}
