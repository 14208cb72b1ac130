//! Makes a withdrawal again in a restored cluster.

use std::collections::BTreeSet;
use std::time::Duration;

use aureole_coordinator::Coordinator;
use aureole_desk::Desk;
use aureole_ledger::commands::{
    CancelTask, ChangeWebhook, ConfigurePlugin, DeleteWebhook, EraseTask, RetirePlugin, SharePlugin,
};
use aureole_ledger::limits::{AUDIT_WAITING_MAX, ERASURES_MAX};
use aureole_ledger::{
    CertificateId, Command, Digest, Revoked, State, TaskId, TenantId, Visibility, WebhookChange,
};
use tokio::time::{Instant, sleep};

use super::{LOOK_EVERY, RevokedId, Withdrawal};

/// Who the audit trail names.
pub(super) const ACTOR: &str = "finish-restore";

/// How long a withdrawal waits for the archive, or for the members to count their data.
const WAIT_MAX: Duration = Duration::from_secs(60);

/// Repeats the withdrawals of one request.
pub(super) struct Repeater<'a> {
    coordinator: &'a Coordinator,
    desk: &'a Desk,
    /// What the ledger showed as withdrawn at the start.
    known: BTreeSet<Withdrawal>,
    /// The members to remove. None if the cluster has moved to other machines altogether.
    leaving: BTreeSet<u64>,
}

impl<'a> Repeater<'a> {
    /// # Errors
    /// A withdrawal would cut off a coordinator that the cluster needs. Nothing has changed then.
    pub(super) fn new(
        coordinator: &'a Coordinator,
        desk: &'a Desk,
        all: &BTreeSet<Withdrawal>,
    ) -> Result<Self, String> {
        let members = coordinator.member_ids();
        let (mut leaving, staying): (BTreeSet<u64>, BTreeSet<u64>) = members
            .iter()
            .partition(|id| all.contains(&Withdrawal::Member(**id)));
        match staying.first() {
            None => leaving.clear(),
            Some(other) if leaving.contains(&coordinator.id()) => {
                return Err(format!(
                    "coordinator {} was removed after the backup, so nothing was changed: run the command on \
                     coordinator {other}",
                    coordinator.id()
                ));
            }
            Some(_) => {}
        }
        let is_removed = |certificate: &CertificateId| {
            all.contains(&Withdrawal::MemberCertificate(*certificate))
        };
        let cut_off = coordinator.read(|state| {
            let mut seats = state.member_certificates().iter();
            let seat = seats.find(|((id, _), shown)| {
                members.contains(id)
                    && !leaving.contains(id)
                    && !shown.is_empty()
                    && shown.iter().all(is_removed)
            });
            seat.map(|((id, _), _)| *id)
        });
        if let Some(id) = cut_off {
            return Err(format!(
                "the certificate of the restored coordinator {id} was withdrawn after the backup, so nothing was \
                 changed: renew it, and repeat the command"
            ));
        }
        let known = coordinator.read(Withdrawal::all_in);
        Ok(Self {
            coordinator,
            desk,
            known,
            leaving,
        })
    }

    /// Returns whether it changed anything. What is newer than the backup needs no change.
    pub(super) async fn repeat(&self, withdrawal: &Withdrawal) -> Result<bool, String> {
        if self.known.contains(withdrawal) {
            return Ok(false);
        }
        let commands = match withdrawal {
            Withdrawal::Revoked(id) => return self.revoke(id).await,
            Withdrawal::Member(id) => return self.remove(*id).await,
            Withdrawal::MemberCertificate(certificate) => return self.deny(*certificate).await,
            Withdrawal::Erased(task) => self.erasure(*task).await?,
            Withdrawal::Webhook(_) | Withdrawal::WebhookSecret(..) => self.of_webhook(withdrawal),
            Withdrawal::SharedOnly(component, owner, _)
            | Withdrawal::UseOnly(component, owner)
            | Withdrawal::Retired(component, owner) => {
                Vec::from_iter(self.of_plugin(withdrawal, *component, owner))
            }
        };
        let changes = !commands.is_empty();
        for command in commands {
            self.wait_for_archive().await?;
            self.coordinator.repeat(command).await?;
        }
        if changes && !matches!(withdrawal, Withdrawal::Erased(_)) {
            // The next line may be about the same plugin or webhook.
            self.coordinator
                .caught_up()
                .await
                .map_err(|why| why.to_string())?;
        }
        Ok(changes)
    }

    async fn revoke(&self, id: &RevokedId) -> Result<bool, String> {
        match self.coordinator.read(|state| id.act(state)) {
            Some(act) => self.coordinator.enact(act, ACTOR).await.map(|()| true),
            None => Ok(false),
        }
    }

    async fn remove(&self, id: u64) -> Result<bool, String> {
        let deadline = Instant::now() + WAIT_MAX;
        while self.leaving.contains(&id) {
            match self.coordinator.remove_member(id).await {
                Ok(_) => return Ok(true),
                // The members have just started, and may still be counting.
                Err(why) if Instant::now() >= deadline => {
                    return Err(why.to_string());
                }
                Err(_) => sleep(LOOK_EVERY).await,
            }
        }
        Ok(false)
    }

    /// Revokes the certificate of a removed member, unless a removal here denies it anyway.
    async fn deny(&self, certificate: CertificateId) -> Result<bool, String> {
        let revoked = RevokedId::Certificate(Revoked::Certificate(certificate));
        let is_denied = self.coordinator.read(|state| {
            let mut seats = state.member_certificates().iter();
            state.is_removed(certificate)
                || seats.any(|((id, _), shown)| {
                    self.leaving.contains(id) && shown.contains(&certificate)
                })
        });
        if is_denied || self.known.contains(&Withdrawal::Revoked(revoked.clone())) {
            return Ok(false);
        }
        self.revoke(&revoked).await
    }

    async fn erasure(&self, task: TaskId) -> Result<Vec<Command>, String> {
        let found = self
            .desk
            .erasable(task)
            .await
            .map_err(|why| why.to_string())?;
        let Some(found) = found.filter(|found| !found.is_erased) else {
            return Ok(Vec::new());
        };
        let (tenant, now) = (found.tenant, self.coordinator.now());
        let is_open = self
            .coordinator
            .read(|state| state.task(&task).is_some_and(|it| !it.is_finished()));
        let cancel = is_open.then(|| CancelTask { task, now }.into());
        let erase = Command::from(EraseTask {
            task,
            tenant,
            now,
            actor: Some(ACTOR.to_owned()),
        });
        Ok(cancel.into_iter().chain([erase]).collect())
    }

    fn of_webhook(&self, withdrawal: &Withdrawal) -> Vec<Command> {
        let now = self.coordinator.now();
        let changes = self.coordinator.read(|state| match *withdrawal {
            Withdrawal::Webhook(webhook) => {
                let tenant = state.webhook(&webhook)?.tenant.clone();
                Some(vec![Command::from(DeleteWebhook {
                    webhook,
                    tenant,
                    now,
                    actor: Some(ACTOR.to_owned()),
                })])
            }
            Withdrawal::WebhookSecret(webhook, number) => {
                let (tenant, change) = (
                    state.webhook(&webhook)?.tenant.clone(),
                    WebhookChange::RotateSecret,
                );
                let rotation = Command::from(ChangeWebhook {
                    webhook,
                    tenant,
                    change,
                    now,
                    actor: Some(ACTOR.to_owned()),
                });
                // A damaged number must not ask for billions of commands. The next run goes on.
                let missed = number
                    .saturating_sub(state.webhook_status(&webhook).secret)
                    .min(1_000);
                Some(vec![rotation; missed as usize])
            }
            _ => None,
        });
        changes.unwrap_or_default()
    }

    fn of_plugin(
        &self,
        withdrawal: &Withdrawal,
        component: Digest,
        owner: &TenantId,
    ) -> Option<Command> {
        let (tenant, actor, now) = (owner.clone(), ACTOR.to_owned(), self.coordinator.now());
        self.coordinator.read(|state| {
            let plugin = state.plugin(&component).filter(|it| !it.is_retired())?;
            let shown = plugin.owners.get(owner)?;
            match withdrawal {
                Withdrawal::SharedOnly(.., allowed) => {
                    let visibility = narrowed(shown, allowed, state);
                    (visibility != *shown).then(|| {
                        SharePlugin {
                            component,
                            tenant,
                            visibility,
                            actor,
                            now,
                        }
                        .into()
                    })
                }
                Withdrawal::UseOnly(..) => {
                    let (naming, declared, use_only) = (None, false, Some(true));
                    Some(
                        ConfigurePlugin {
                            component,
                            tenant,
                            naming,
                            declared,
                            use_only,
                            actor,
                            now,
                        }
                        .into(),
                    )
                }
                _ => Some(
                    RetirePlugin {
                        component,
                        now,
                        tenant: Some(tenant),
                        actor,
                    }
                    .into(),
                ),
            }
        })
    }

    /// The ledger holds only so many erasures and audit entries until the archive has them.
    async fn wait_for_archive(&self) -> Result<(), String> {
        let is_full = |state: &State| {
            state.erasures().len() as u64 >= ERASURES_MAX / 2
                || state.unarchived_entries().count() >= AUDIT_WAITING_MAX / 2
        };
        let deadline = Instant::now() + WAIT_MAX;
        while self.coordinator.read(is_full) {
            if Instant::now() >= deadline {
                return Err("the archive takes no erasures; see `aureole health`".to_owned());
            }
            sleep(LOOK_EVERY).await;
        }
        Ok(())
    }
}

/// Returns the part of a share that is still allowed.
fn narrowed(shown: &Visibility, allowed: &BTreeSet<TenantId>, state: &State) -> Visibility {
    let with: BTreeSet<_> = match shown {
        Visibility::Private => BTreeSet::new(),
        Visibility::Shared(with) => with & allowed,
        Visibility::Public => allowed
            .iter()
            .filter(|it| state.has_tenant(it))
            .cloned()
            .collect(),
    };
    match with.is_empty() {
        true => Visibility::Private,
        false => Visibility::Shared(with),
    }
}
