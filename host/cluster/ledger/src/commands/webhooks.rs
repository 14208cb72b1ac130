//! Webhooks: create and change them, queue events, record deliveries, repeat them.

use minicbor::{Decode, Encode};

use super::tenants::check_actor;
use super::{Step, within};
use crate::limits::{
    PENDING_EVENTS_MAX, PENDING_EVENTS_OF_WEBHOOK_MAX, SECRET_OVERLAP_MS, WEBHOOK_SECRETS_MAX,
    WEBHOOK_URL_BYTES_MAX, WEBHOOKS_MAX, WEBHOOKS_OF_TENANT_MAX,
};
use crate::{
    AuditAction, Delivery, DeliveryState, EventKind, Millis, Outcome, Refusal, Settlement, State,
    TaskId, TaskKind, TaskRecord, TenantId, WebhookChange, WebhookId, WebhookRecord,
};

/// Creates a webhook, which reports the ends of a tenant's proving tasks.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct CreateWebhook {
    /// The subscription; it begins without missed events and without a status.
    #[n(0)]
    pub webhook: WebhookRecord,
    /// The caller to record in the audit log. The ledger writes no entry without one, as below level 15.
    #[n(1)]
    pub actor: Option<String>,
}

/// Deletes a subscription and its deliveries.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct DeleteWebhook {
    /// The subscription.
    #[n(0)]
    pub webhook: WebhookId,
    /// The tenant that owns the subscription.
    #[n(1)]
    pub tenant: TenantId,
    /// When the command was proposed; 0 if it has no actor.
    #[n(2)]
    pub now: Millis,
    /// The caller to record in the audit log. The ledger writes no entry without one, as below level 15.
    #[n(3)]
    pub actor: Option<String>,
}

/// Changes a subscription.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct ChangeWebhook {
    /// The subscription.
    #[n(0)]
    pub webhook: WebhookId,
    /// The tenant that owns the subscription.
    #[n(1)]
    pub tenant: TenantId,
    /// The change to apply.
    #[n(2)]
    pub change: WebhookChange,
    /// When the command was proposed.
    #[n(3)]
    pub now: Millis,
    /// The caller to record in the audit log. The ledger writes no entry without one, as below level 15.
    #[n(4)]
    pub actor: Option<String>,
}

/// Ends a delivery. A delivery that is already settled stays unchanged: the receiver has the event,
/// or another leader gave up on it.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct SettleDelivery {
    /// The subscription.
    #[n(0)]
    pub webhook: WebhookId,
    /// The task that the event is about.
    #[n(1)]
    pub task: TaskId,
    /// How the delivery ended.
    #[n(2)]
    pub settlement: Settlement,
    /// Attempts that this leader made.
    #[n(3)]
    pub attempts: u32,
    /// When the command was proposed.
    #[n(4)]
    pub now: Millis,
}

/// Queues an event again. The ledger must still have either the delivery or its task.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct ReplayDelivery {
    /// The subscription.
    #[n(0)]
    pub webhook: WebhookId,
    /// The tenant that owns the subscription.
    #[n(1)]
    pub tenant: TenantId,
    /// The task that the event is about.
    #[n(2)]
    pub task: TaskId,
    /// When the command was proposed.
    #[n(3)]
    pub now: Millis,
}

// === impl CreateWebhook ===

impl CreateWebhook {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        self.actor.as_deref().map_or(Ok(()), check_actor)?;
        let record = &self.webhook;
        if let Some(known) = state.webhook(&record.id) {
            let same = known.tenant == record.tenant
                && known.url == record.url
                && known.events == record.events
                && known.public_inputs == record.public_inputs;
            return match same {
                true => Ok(Outcome::WebhookCreated),
                false => Err(Refusal::WebhookExists(record.id)),
            };
        }
        let count = state.webhooks_of(&record.tenant).count() as u64 + 1;
        within("webhooks of a tenant", count, WEBHOOKS_OF_TENANT_MAX)?;
        within("webhooks", state.webhook_count() + 1, WEBHOOKS_MAX)?;
        let bytes = record.url.len() as u64;
        within("bytes of a webhook's URL", bytes, WEBHOOK_URL_BYTES_MAX)?;
        if record.events.is_empty() {
            return Err(Refusal::NoEvents(record.id));
        }
        state.insert_webhook(WebhookRecord {
            missed: 0,
            status: None,
            ..record.clone()
        });
        let action = AuditAction::WebhookCreated { webhook: record.id };
        state.record(
            self.actor.as_deref(),
            &record.tenant,
            action,
            record.created_at,
        );
        Ok(Outcome::WebhookCreated)
    }
}

// === impl DeleteWebhook ===

impl DeleteWebhook {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        self.actor.as_deref().map_or(Ok(()), check_actor)?;
        let webhook = self.webhook;
        state.check_webhook(&webhook, &self.tenant)?;
        state.remove_webhook(&webhook);
        let action = AuditAction::WebhookDeleted { webhook };
        state.record(self.actor.as_deref(), &self.tenant, action, self.now);
        Ok(Outcome::WebhookDeleted)
    }
}

// === impl ChangeWebhook ===

impl ChangeWebhook {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        self.actor.as_deref().map_or(Ok(()), check_actor)?;
        let (webhook, change, now) = (self.webhook, self.change, self.now);
        state.check_webhook(&webhook, &self.tenant)?;
        let mut status = state.webhook_status(&webhook);
        match change {
            WebhookChange::Disable => {
                status.disabled_at.get_or_insert(now);
            }
            WebhookChange::Enable => status.disabled_at = None,
            WebhookChange::RotateSecret => {
                let signing = *status.secrets(now).start();
                status.secret = status.secret.saturating_add(1);
                let oldest = status.secret.saturating_sub(WEBHOOK_SECRETS_MAX - 1);
                status.oldest_secret = signing.max(oldest);
                status.previous_until = now.saturating_add(SECRET_OVERLAP_MS);
            }
        }
        if let Some(record) = state.facts_mut().webhooks.records.get_mut(&webhook) {
            record.status = Some(status);
        }
        let action = AuditAction::WebhookChanged { webhook, change };
        state.record(self.actor.as_deref(), &self.tenant, action, now);
        Ok(Outcome::WebhookChanged)
    }
}

// === impl SettleDelivery ===

impl SettleDelivery {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (webhook, task) = (self.webhook, self.task);
        let delivery = state.delivery(&webhook, &task);
        let delivery = delivery.ok_or(Refusal::UnknownDelivery { webhook, task })?;
        if delivery.is_pending() {
            let settled = Delivery {
                state: DeliveryState::Settled {
                    at: self.now,
                    settlement: self.settlement,
                    attempts: self.attempts,
                },
                ..delivery.clone()
            };
            state.put_delivery(webhook, task, settled);
        }
        Ok(Outcome::DeliverySettled)
    }
}

// === impl ReplayDelivery ===

impl ReplayDelivery {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (webhook, task) = (self.webhook, self.task);
        state.check_webhook(&webhook, &self.tenant)?;
        let known = state.delivery(&webhook, &task).cloned();
        if known.as_ref().is_some_and(Delivery::is_pending) {
            return Ok(Outcome::DeliveryReplayed);
        }
        let of_task = || {
            let task = state.task(&task)?;
            (task.tenant == self.tenant).then_some(event_of(task)?)
        };
        let event = known.map(|known| known.event).or_else(of_task);
        let event = event.ok_or(Refusal::UnknownDelivery { webhook, task })?;
        let waiting = state.pending_of(&webhook) + 1;
        within("pending events", waiting, PENDING_EVENTS_OF_WEBHOOK_MAX)?;
        let waiting = state.pending_count() + 1;
        within("pending events", waiting, PENDING_EVENTS_MAX)?;
        state.put_delivery(webhook, task, pending(event, self.now));
        Ok(Outcome::DeliveryReplayed)
    }
}

// === impl State ===

impl State {
    /// Queues the event of a finished task for all matching webhooks. If too many events are
    /// pending, the webhook misses the event and counts it as missed.
    pub(super) fn announce(&mut self, id: &TaskId, now: Millis) {
        let Some(task) = self.task(id) else { return };
        let Some(event) = event_of(task) else { return };
        let wanted = self.webhooks_of(&task.tenant);
        let wanted = wanted.filter(|webhook| webhook.events.contains(event));
        let wanted: Vec<WebhookId> = wanted.map(|webhook| webhook.id).collect();
        for webhook in wanted {
            if self.pending_of(&webhook) < PENDING_EVENTS_OF_WEBHOOK_MAX
                && self.pending_count() < PENDING_EVENTS_MAX
            {
                self.put_delivery(webhook, *id, pending(event, now));
            } else {
                self.miss_event(&webhook);
            }
        }
    }

    fn check_webhook(&self, id: &WebhookId, tenant: &TenantId) -> Result<(), Refusal> {
        // Another tenant's webhook is answered as if it did not exist.
        match self.webhook(id) {
            Some(record) if record.tenant == *tenant => Ok(()),
            _ => Err(Refusal::UnknownWebhook(*id)),
        }
    }
}

const fn pending(event: EventKind, since: Millis) -> Delivery {
    Delivery {
        event,
        since,
        state: DeliveryState::Pending,
    }
}

/// The event for the end of a task. Only proving tasks have one.
const fn event_of(task: &TaskRecord) -> Option<EventKind> {
    match task.kind {
        TaskKind::Prove { .. } => EventKind::of(task.phase()),
        TaskKind::InspectPlugin { .. } | TaskKind::PrepareCircuit { .. } => None,
    }
}
