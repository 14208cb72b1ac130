//! A tenant's erasures and changes of webhooks, each in one command with its entry in the audit log.

use serde::{Deserialize, Serialize};

use super::tenants::check_actor;
use super::{ChangeWebhook, Command, CreateWebhook, DeleteWebhook, EraseTask, Step};
use crate::{AUDITED_LEVEL, AuditAction, Millis, State, TenantId};

/// Makes a change and records it. A repetition that changes nothing gets no entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Audited {
    /// The change.
    pub change: AuditedChange,
    /// The caller to record in the audit log.
    pub actor: String,
    /// When the command was proposed.
    pub now: Millis,
}

/// The changes that [`Audited`] records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "each variant has the name of its command")]
pub enum AuditedChange {
    EraseTask(EraseTask),
    CreateWebhook(CreateWebhook),
    ChangeWebhook(ChangeWebhook),
    DeleteWebhook(DeleteWebhook),
}

// === impl Audited ===

impl Audited {
    /// Returns the command for a cluster of this level. A member of 0.2.0 knows only the change itself.
    pub fn at_level(self, level: u32) -> Command {
        match level >= AUDITED_LEVEL {
            true => self.into(),
            false => self.change.into(),
        }
    }

    pub(super) fn apply(&self, state: &mut State) -> Step {
        check_actor(&self.actor)?;
        let (tenant, act, is_repeated) = self.change.entry(state);
        let outcome = Command::from(self.change.clone()).apply(state)?;
        if !is_repeated {
            let audit_log = &mut state.facts_mut().audit_log;
            audit_log.add(self.now, &self.actor, tenant.clone(), act);
        }
        Ok(outcome)
    }
}

// === impl AuditedChange ===

impl AuditedChange {
    /// Returns the tenant and the act to record, and whether the state has the change already.
    fn entry(&self, state: &State) -> (&TenantId, AuditAction, bool) {
        match self {
            Self::EraseTask(EraseTask { task, tenant, .. }) => {
                let act = AuditAction::TaskErased { task: *task };
                (tenant, act, state.erasures().contains_key(task))
            }
            Self::CreateWebhook(CreateWebhook { webhook: record }) => {
                let act = AuditAction::WebhookCreated { webhook: record.id };
                (&record.tenant, act, state.webhook(&record.id).is_some())
            }
            Self::ChangeWebhook(command) => {
                let (webhook, change) = (command.webhook, command.change);
                let act = AuditAction::WebhookChanged { webhook, change };
                (&command.tenant, act, false)
            }
            Self::DeleteWebhook(DeleteWebhook { webhook, tenant }) => (
                tenant,
                AuditAction::WebhookDeleted { webhook: *webhook },
                false,
            ),
        }
    }
}

impl From<AuditedChange> for Command {
    fn from(change: AuditedChange) -> Self {
        match change {
            AuditedChange::EraseTask(command) => command.into(),
            AuditedChange::CreateWebhook(command) => command.into(),
            AuditedChange::ChangeWebhook(command) => command.into(),
            AuditedChange::DeleteWebhook(command) => command.into(),
        }
    }
}
