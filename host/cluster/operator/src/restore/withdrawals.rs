//! Everything that can be withdrawn after a backup, and its line in `revocations.txt`.
//!
//! Each line only takes something away. So lists of several coordinators and ages can be joined, in any order.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use aureole_api::rest;
use aureole_ledger::{CertificateId, Digest, State, TaskId, TenantId, Visibility, WebhookId};
use serde::{Deserialize, Serialize};

use super::RevokedId;

/// Something that a restore must not bring back. They are repeated in this order, but suspensions last.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Withdrawal {
    /// A credential, a tenant or a verifying key.
    Revoked(RevokedId),
    /// A deleted webhook.
    Webhook(WebhookId),
    /// The number of a webhook's newest secret. The earlier ones are withdrawn.
    WebhookSecret(WebhookId, u32),
    /// The only tenants that an owner shares a plugin with.
    SharedOnly(Digest, TenantId, BTreeSet<TenantId>),
    /// An owner withholds a plugin's code.
    UseOnly(Digest, TenantId),
    /// An owner has retired a plugin.
    Retired(Digest, TenantId),
    /// An erased task.
    Erased(TaskId),
    /// A removed coordinator.
    Member(u64),
    /// A certificate of a removed coordinator.
    MemberCertificate(CertificateId),
}

impl Withdrawal {
    /// Returns those that a ledger still shows.
    pub(super) fn all_in(state: &State) -> BTreeSet<Self> {
        let mut all = BTreeSet::from_iter(RevokedId::all_in(state).into_iter().map(Self::Revoked));
        all.extend(state.removed_certificates().map(Self::MemberCertificate));
        // The default tenant needs no record.
        for tenant in state
            .tenants()
            .map(|(id, _)| id)
            .chain([&TenantId::default()])
        {
            for webhook in state.webhooks_of(tenant) {
                let secret = state.webhook_status(&webhook.id).secret;
                all.extend((secret > 0).then_some(Self::WebhookSecret(webhook.id, secret)));
            }
        }
        for plugin in state.plugins() {
            let component = plugin.component;
            for (owner, visibility) in &plugin.owners {
                if state.plugin_settings(owner, &component).use_only {
                    all.insert(Self::UseOnly(component, owner.clone()));
                }
                let owner = owner.clone();
                all.extend(match visibility {
                    _ if plugin.is_retired() => Some(Self::Retired(component, owner)),
                    Visibility::Private => {
                        Some(Self::SharedOnly(component, owner, BTreeSet::new()))
                    }
                    Visibility::Shared(with) => {
                        Some(Self::SharedOnly(component, owner, with.clone()))
                    }
                    Visibility::Public => None,
                });
            }
        }
        all
    }

    /// Returns the one in an entry of the audit log, if the ledger keeps no trace of such an act.
    pub(super) fn of_act(entry: &rest::AuditEntry) -> Option<Self> {
        let subject = entry.subject.as_deref()?;
        match entry.act.as_str() {
            "task_erased" => subject.parse().ok().map(Self::Erased),
            "webhook_deleted" => subject.parse().ok().map(Self::Webhook),
            "member_removed" => subject.parse().ok().map(Self::Member),
            "plugin_retired" => Some(Self::Retired(
                subject.parse().ok()?,
                entry.tenant.parse().ok()?,
            )),
            _ => None,
        }
    }

    /// Says whether one that [`Self::all_in`] does not show still holds. The ledger forgets these, and a backup may be
    /// older than that.
    pub(super) fn outlasts(&self, state: &State, is_member: impl Fn(u64) -> bool) -> bool {
        match self {
            Self::Revoked(RevokedId::Key(_)) | Self::Erased(_) => true,
            Self::Webhook(webhook) => state.webhook(webhook).is_none(),
            Self::Retired(component, owner) => state
                .plugin(component)
                .is_none_or(|plugin| !plugin.owners.contains_key(owner)),
            Self::Member(id) => !is_member(*id),
            _ => false,
        }
    }
}

impl fmt::Display for Withdrawal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Revoked(id) => write!(f, "{id}"),
            Self::Webhook(webhook) => write!(f, "deleted {webhook}"),
            Self::WebhookSecret(webhook, number) => write!(f, "secret {webhook} {number}"),
            Self::SharedOnly(component, owner, with) if with.is_empty() => {
                write!(f, "private {component} {owner}")
            }
            Self::SharedOnly(component, owner, with) => {
                let with = Vec::from_iter(with.iter().map(TenantId::as_str));
                write!(f, "shared {component} {owner} {}", with.join(","))
            }
            Self::UseOnly(component, owner) => write!(f, "use-only {component} {owner}"),
            Self::Retired(component, owner) => write!(f, "retired {component} {owner}"),
            Self::Erased(task) => write!(f, "erased {task}"),
            Self::Member(id) => write!(f, "removed {id}"),
            Self::MemberCertificate(certificate) => write!(f, "removed {certificate}"),
        }
    }
}

impl FromStr for Withdrawal {
    type Err = &'static str;

    fn from_str(line: &str) -> Result<Self, Self::Err> {
        fn read<T: FromStr>(word: &str) -> Result<T, &'static str> {
            word.parse().map_err(|_| DAMAGED)
        }
        const DAMAGED: &str = "the line is damaged: take it from another coordinator's list";
        Ok(match *Vec::from_iter(line.split_whitespace()) {
            [id] => Self::Revoked(id.parse()?),
            ["deleted", webhook] => Self::Webhook(read(webhook)?),
            ["secret", webhook, number] => Self::WebhookSecret(read(webhook)?, read(number)?),
            ["private", component, owner] => {
                Self::SharedOnly(read(component)?, read(owner)?, BTreeSet::new())
            }
            ["shared", component, owner, with] => {
                let with = with.split(',').map(read).collect::<Result<_, _>>()?;
                Self::SharedOnly(read(component)?, read(owner)?, with)
            }
            ["use-only", component, owner] => Self::UseOnly(read(component)?, read(owner)?),
            ["retired", component, owner] => Self::Retired(read(component)?, read(owner)?),
            ["erased", task] => Self::Erased(read(task)?),
            ["removed", what] => read(what)
                .map(Self::Member)
                .or_else(|_| read(what).map(Self::MemberCertificate))?,
            _ => return Err(DAMAGED),
        })
    }
}
