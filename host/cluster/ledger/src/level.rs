//! Levels: which commands the versions of all members support.
//!
//! A member stops at a command that its version does not know. So each command has a level, each
//! version supports commands up to a level, and the cluster has the lowest level of its members
//! when it was last raised. Commands above the cluster's level are never proposed.

use crate::commands::{ChangeWebhook, CreateWebhook, DeleteWebhook, EraseTask, RecordCircuitSize};
use crate::{
    ArchiveMark, AuditAction, BILL_LEVEL, Command, PluginSettings, REVOCATION_LEVEL, Stage, State,
};

/// The level of this build. It rises with a release that adds a command, or a field or a variant
/// inside a command or a record, or that changes what a command does. The first
/// release has 2. An empty ledger has 0, because old logs replay from there. A new cluster raises
/// it before it does any work.
pub const LEVEL: u32 = 18;

/// The level of 0.2.0, the oldest release that may run beside this one. Below it a leader serves neither callers nor
/// workers, so only the ledger has code for lower levels, to replay their logs.
pub const SERVING_LEVEL: u32 = 14;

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

/// The level from which commands and snapshots are encoded with field numbers.
pub(crate) const NUMBERED_LEVEL: u32 = 18;

/// The level from which a lost worker is no strike against its task.
const LOSSES_LEVEL: u32 = 5;

// === impl Command ===

impl Command {
    /// Returns the level that the command needs with the fields that it uses. A build of a lower level stops at it.
    pub fn level(&self) -> u32 {
        let of_fields = match self {
            Self::RecordAction(record) => record.act.level(),
            Self::SubmitTask(submit) if submit.submitter.is_some() => AUDITED_LEVEL,
            Self::SubmitTask(submit) if !submit.labels.is_empty() => ROOM_LEVEL,
            Self::CompleteTask(done) if done.timings.contains_key(&Stage::Gpu) => GPU_LEVEL,
            Self::CompleteTask(done) if done.processor_ms.is_some() => BILL_LEVEL,
            Self::FailAttempt(fail) if fail.processor_ms.is_some() => BILL_LEVEL,
            Self::ExpireLease(expire) if expire.losses_max.is_some() => LOSSES_LEVEL,
            Self::RegisterCircuit(register) if register.params_bytes > 0 => {
                RecordCircuitSize::LEVEL
            }
            Self::EraseTask(EraseTask { actor: Some(_), .. })
            | Self::CreateWebhook(CreateWebhook { actor: Some(_), .. })
            | Self::ChangeWebhook(ChangeWebhook { actor: Some(_), .. })
            | Self::DeleteWebhook(DeleteWebhook { actor: Some(_), .. }) => AUDITED_LEVEL,
            _ => 0,
        };
        self.first_level().max(of_fields)
    }

    /// Leaves out what a cluster of this level cannot store, and no caller has asked for. So the command still works
    /// beside a member of 0.2.0.
    #[must_use]
    pub fn for_level(mut self, level: u32) -> Self {
        match &mut self {
            Self::CompleteTask(done) if level < GPU_LEVEL => {
                done.timings.remove(&Stage::Gpu);
            }
            _ if level >= AUDITED_LEVEL => {}
            Self::SubmitTask(submit) => submit.submitter = None,
            Self::EraseTask(EraseTask { actor, .. })
            | Self::CreateWebhook(CreateWebhook { actor, .. })
            | Self::ChangeWebhook(ChangeWebhook { actor, .. }) => *actor = None,
            Self::DeleteWebhook(delete) => {
                delete.actor = None;
                delete.now = 0;
            }
            _ => {}
        }
        self
    }
}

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
