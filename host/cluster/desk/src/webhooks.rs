//! Webhooks: create, list, delete, test, rotate secrets, and list or replay deliveries.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::commands;
use aureole_ledger::limits::WEBHOOKS_OF_TENANT_MAX;
use aureole_ledger::{
    Delivery, DeliveryState, EventKind, Failure, Role, Settlement, State, TaskId, WebhookChange,
    WebhookId, WebhookRecord,
};
use aureole_verbs::{
    Caller, CreateWebhook, DeleteWebhook, GetWebhook, ListDeliveries, ListWebhooks, ReplayDelivery,
    RotateWebhookSecret, TestWebhook, Verb,
};
use aureole_webhooks::limits::{ANSWER_END_MAX, ATTEMPT_MAX};
use aureole_webhooks::{Denied, Dispatcher, Notification, Progress, SendError, SigningKey};
use tokio::time::Instant;

use super::{
    Desk, Handle, storage,
    tasks::{unarchived, unknown},
};
use crate::post::{event_id, test_event};

/// Most pending deliveries in a list. The ledger already limits the finished ones.
const PENDING_SHOWN_MAX: usize = 100;

const _: () = assert!(
    <TestWebhook as Verb>::TAKES.as_millis()
        >= ATTEMPT_MAX.as_millis() + ANSWER_END_MAX.as_millis(),
    "the time limit of a test must cover the time that its receiver may take"
);

// === impl Desk ===

impl Handle<CreateWebhook> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        CreateWebhook { fresh, request }: CreateWebhook,
    ) -> Result<rest::Webhook, Problem> {
        let dispatcher = self.dispatcher()?;
        let id = self.webhook_id(caller, fresh, request.idempotency_key.as_deref());
        // Check the limit first, so that a tenant at its limit causes no DNS lookup.
        self.admit_webhook(caller, id)?;
        let checked = dispatcher.check(&caller.tenant, &request.url).await;
        checked.map_err(|denied| denied_problem(&denied))?;
        let webhook = WebhookRecord {
            id,
            tenant: caller.tenant.clone(),
            url: request.url,
            events: request.events.into_iter().map(of_ledger).collect(),
            public_inputs: request.public_inputs,
            created_at: self.coordinator.now(),
            missed: 0,
            status: None,
        };
        let create = commands::CreateWebhook {
            webhook,
            actor: Some(caller.actor()),
        };
        let _created = self.propose(create).await?;
        self.reveal_webhook(caller, id)
    }
}

impl Handle<ListWebhooks> for Desk {
    async fn handle(&self, caller: &Caller, _: ListWebhooks) -> Result<rest::WebhookList, Problem> {
        let webhooks = self.coordinator.read(|state| {
            let view = |record| view(state, record);
            match caller.role {
                Role::Admin => state.webhooks().map(view).collect(),
                _ => state.webhooks_of(&caller.tenant).map(view).collect(),
            }
        });
        Ok(rest::WebhookList { webhooks })
    }
}

impl Handle<GetWebhook> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetWebhook { webhook }: GetWebhook,
    ) -> Result<rest::Webhook, Problem> {
        self.show_webhook(caller, webhook)
    }
}

impl Handle<DeleteWebhook> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        DeleteWebhook { webhook }: DeleteWebhook,
    ) -> Result<(), Problem> {
        let owner = |state: &State| seen(state, caller, webhook).map(|it| it.tenant.clone());
        // The ledger answers for a webhook that the caller does not see.
        let tenant = (self.coordinator.read(owner)).unwrap_or_else(|_| caller.tenant.clone());
        let command = commands::DeleteWebhook {
            webhook,
            tenant,
            now: self.coordinator.now(),
            actor: Some(caller.actor()),
        };
        self.propose(command).await.map(drop)
    }
}

/// A successful test shows that the receiver works again: a disabled webhook is enabled, and
/// pending events are sent.
impl Handle<TestWebhook> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        TestWebhook { webhook: id }: TestWebhook,
    ) -> Result<rest::WebhookTest, Problem> {
        let dispatcher = self.dispatcher()?;
        let (url, status) = self.coordinator.read(|state| {
            let url = owned(state, caller, id)?.url.clone();
            Ok::<_, Problem>((url, state.webhook_status(&id)))
        })?;
        let now = self.coordinator.now();
        let body = serde_json::to_vec(&test_event(&id, now))
            .map_err(|error| storage(&error, "cannot serialize the event"))?;
        let name = crate::ids::random().map_err(|error| {
            tracing::error!(%error, "cannot generate a random id");
            Problem::new(codes::node::INTERNAL, "cannot generate a random id")
        })?;
        let notification = Notification {
            id: &format!("evt_{}", hex::encode(name)),
            body: body.into(),
            keys: &self.signing_keys(&id),
        };
        let begun = Instant::now();
        let sent = dispatcher.test(&caller.tenant, &url, &notification).await;
        let took_ms = u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX);
        let (answer, failure) = match sent {
            Ok(answer) => {
                if status.disabled_at.is_some() {
                    self.change_webhook(caller, id, WebhookChange::Enable)
                        .await?;
                }
                dispatcher.recovered(id);
                (Some(answer), None)
            }
            Err(SendError::Denied(denied @ Denied::Busy { .. })) => {
                return Err(denied_problem(&denied));
            }
            Err(error) => {
                let failure = error.failure();
                (status_of(failure), Some(name_of(failure).to_owned()))
            }
        };
        Ok(rest::WebhookTest {
            delivered: failure.is_none(),
            status: answer,
            failure,
            took_ms,
        })
    }
}

impl Handle<RotateWebhookSecret> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        RotateWebhookSecret { webhook: id }: RotateWebhookSecret,
    ) -> Result<rest::Webhook, Problem> {
        self.change_webhook(caller, id, WebhookChange::RotateSecret)
            .await?;
        self.reveal_webhook(caller, id)
    }
}

impl Handle<ListDeliveries> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        ListDeliveries { webhook: id }: ListDeliveries,
    ) -> Result<rest::DeliveryList, Problem> {
        self.coordinator.read(|state| {
            seen(state, caller, id)?;
            let mut shown = 0;
            let deliveries = state.deliveries_of(&id).filter(|(_, delivery)| {
                shown += usize::from(delivery.is_pending());
                !delivery.is_pending() || shown <= PENDING_SHOWN_MAX
            });
            let held = state.webhook_status(&id).disabled_at.is_some();
            let deliveries =
                deliveries.map(|(task, delivery)| self.delivery(id, task, delivery, held));
            let deliveries = deliveries.collect();
            let waiting = state.pending_of(&id);
            Ok(rest::DeliveryList {
                deliveries,
                more: waiting > PENDING_SHOWN_MAX as u64,
            })
        })
    }
}

impl Handle<ReplayDelivery> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        ReplayDelivery { webhook, task }: ReplayDelivery,
    ) -> Result<rest::Delivery, Problem> {
        let dispatcher = self.dispatcher()?;
        let command = commands::ReplayDelivery {
            webhook,
            tenant: caller.tenant.clone(),
            task,
            now: self.coordinator.now(),
        };
        let _ = self.propose(command).await?;
        dispatcher.again(webhook, task);
        self.coordinator.read(|state| {
            let delivery = state.delivery(&webhook, &task);
            let held = state.webhook_status(&webhook).disabled_at.is_some();
            let delivery = delivery.map(|delivery| self.delivery(webhook, task, delivery, held));
            delivery.ok_or_else(|| {
                Problem::new(
                    codes::webhook::UNKNOWN,
                    format!("webhook {webhook} was deleted"),
                )
            })
        })
    }
}

impl Desk {
    /// Gives the desk its dispatcher. Without one, webhooks are off.
    pub fn deliver_by(&self, dispatcher: Dispatcher) {
        // Set once, when the desk opens.
        drop(self.dispatcher.set(dispatcher));
    }

    /// Returns the keys that sign a webhook's events, newest first. For a while after a rotation
    /// there is more than one. They are derived from the cluster's secret, so a new leader has them
    /// although they are in no log or snapshot.
    pub(crate) fn signing_keys(&self, webhook: &WebhookId) -> Vec<SigningKey> {
        let status = self.coordinator.read(|state| state.webhook_status(webhook));
        let numbers = status.secrets(self.coordinator.now()).rev();
        numbers
            .map(|number| self.signing_key(webhook, number))
            .collect()
    }

    /// Derives the signing key for a webhook's secret with this number.
    fn signing_key(&self, webhook: &WebhookId, number: u32) -> SigningKey {
        let digits = number.to_be_bytes();
        let parts: &[&[u8]] = match number {
            // Secret 0 keeps the derivation from before secrets were numbered.
            0 => &[webhook.as_bytes()],
            _ => &[webhook.as_bytes(), &digits],
        };
        let key = self.secret.digest("webhook signing key", parts);
        SigningKey::from_bytes(*key.as_bytes())
    }

    /// Shows a webhook with its newest secret.
    fn reveal_webhook(&self, caller: &Caller, id: WebhookId) -> Result<rest::Webhook, Problem> {
        let mut view = self.show_webhook(caller, id)?;
        let newest = self
            .coordinator
            .read(|state| state.webhook_status(&id))
            .secret;
        view.secret = Some(self.signing_key(&id, newest).reveal());
        Ok(view)
    }

    /// Shows a webhook without its secret.
    fn show_webhook(&self, caller: &Caller, id: WebhookId) -> Result<rest::Webhook, Problem> {
        self.coordinator
            .read(|state| Ok(view(state, seen(state, caller, id)?)))
    }

    async fn change_webhook(
        &self,
        caller: &Caller,
        webhook: WebhookId,
        change: WebhookChange,
    ) -> Result<(), Problem> {
        let command = commands::ChangeWebhook {
            webhook,
            tenant: caller.tenant.clone(),
            change,
            now: self.coordinator.now(),
            actor: Some(caller.actor()),
        };
        self.propose(command).await.map(drop)
    }

    /// Enforces a tenant's limit on webhooks. A repeated request for an existing webhook passes.
    fn admit_webhook(&self, caller: &Caller, id: WebhookId) -> Result<(), Problem> {
        let (known, count) = self.coordinator.read(|state| {
            let count = state.webhooks_of(&caller.tenant).count();
            (state.webhook(&id).is_some(), count as u64)
        });
        if known || count < WEBHOOKS_OF_TENANT_MAX {
            return Ok(());
        }
        let detail = format!(
            "your tenant already has {count} webhooks, which is the limit; delete one first"
        );
        Err(Problem::new(codes::webhook::LIMIT, detail))
    }

    fn webhook_id(&self, caller: &Caller, fresh: WebhookId, key: Option<&str>) -> WebhookId {
        let Some(key) = key else { return fresh };
        let parts = [caller.tenant.as_str().as_bytes(), key.as_bytes()];
        let digest = self.secret.digest("webhook idempotency key", &parts);
        let half = digest.as_bytes().first_chunk::<16>();
        half.map_or(fresh, |half| WebhookId::from_bytes(*half))
    }

    /// Returns a finished task for a webhook event, without the proof's bytes.
    pub(crate) async fn ended_task(&self, id: TaskId) -> Result<rest::Task, Problem> {
        if let Some(entry) = self.coordinator.read(|state| state.entry(&id)) {
            return self.task_view(&entry).await;
        }
        unarchived(&self.archived_task(id).await?.ok_or_else(|| unknown(id))?)
    }

    fn dispatcher(&self) -> Result<&Dispatcher, Problem> {
        let off = || {
            let detail = "this node is not configured to send events: see webhooks.enabled";
            Problem::new(codes::webhook::OFF, detail)
        };
        self.dispatcher.get().ok_or_else(off)
    }

    /// Builds a delivery's document. A delivery that is held for a disabled webhook has no next
    /// attempt.
    fn delivery(
        &self,
        webhook: WebhookId,
        task: TaskId,
        delivery: &Delivery,
        held: bool,
    ) -> rest::Delivery {
        let progress = self.dispatcher.get().filter(|_| delivery.is_pending());
        let progress = progress.and_then(|dispatcher| dispatcher.progress(webhook, task));
        let view = delivery_view(webhook, task, delivery, progress);
        let next_attempt_at = view.next_attempt_at.filter(|_| !held);
        rest::Delivery {
            next_attempt_at,
            ..view
        }
    }
}

/// Converts the refusal of a receiver's URL into a problem for the caller.
fn denied_problem(denied: &Denied) -> Problem {
    match denied {
        Denied::Busy { .. } => Problem::new(codes::node::BUSY, format!("{denied}; try again")),
        denied => Problem::new(codes::webhook::URL_DENIED, denied.to_string()).at("/url"),
    }
}

/// A webhook of the caller's tenant.
fn owned<'a>(
    state: &'a State,
    caller: &Caller,
    id: WebhookId,
) -> Result<&'a WebhookRecord, Problem> {
    let record = seen(state, caller, id)?;
    if record.tenant != caller.tenant {
        let detail = format!(
            "your tenant has no webhook {id}: use a key of the tenant {}",
            record.tenant
        );
        return Err(Problem::new(codes::webhook::UNKNOWN, detail));
    }
    Ok(record)
}

/// A webhook that the caller may read and delete. An administrator must be able to find one that a thief has added.
fn seen<'a>(
    state: &'a State,
    caller: &Caller,
    id: WebhookId,
) -> Result<&'a WebhookRecord, Problem> {
    let record = state.webhook(&id);
    record
        .filter(|record| caller.role == Role::Admin || record.tenant == caller.tenant)
        .ok_or_else(|| Problem::new(codes::webhook::UNKNOWN, format!("there is no webhook {id}")))
}

fn view(state: &State, record: &WebhookRecord) -> rest::Webhook {
    let status = state.webhook_status(&record.id);
    let rotated = status.secret > 0;
    rest::Webhook {
        id: record.id.to_string(),
        tenant: Some(record.tenant.to_string()),
        url: record.url.clone(),
        events: record.events.kinds().map(on_wire).collect(),
        public_inputs: record.public_inputs,
        created_at: rest::Timestamp::from_millis(record.created_at),
        pending: state.pending_of(&record.id),
        missed: record.missed,
        disabled_at: status.disabled_at.map(rest::Timestamp::from_millis),
        previous_secret_until: rotated.then(|| rest::Timestamp::from_millis(status.previous_until)),
        secret: None,
    }
}

fn delivery_view(
    webhook: WebhookId,
    task: TaskId,
    delivery: &Delivery,
    progress: Option<Progress>,
) -> rest::Delivery {
    let mut view = rest::Delivery {
        id: event_id(&webhook, &task),
        task: task.to_string(),
        event: on_wire(delivery.event),
        state: rest::DeliveryState::Pending,
        since: rest::Timestamp::from_millis(delivery.since),
        attempts: 0,
        ended_at: None,
        last_status: None,
        last_failure: None,
        last_attempt_at: None,
        next_attempt_at: None,
    };
    if let Some(progress) = progress {
        view.attempts = progress.attempts;
        view.last_status = status_of(progress.last.failure);
        view.last_failure = Some(name_of(progress.last.failure).to_owned());
        view.last_attempt_at = Some(rest::Timestamp::from_millis(progress.last.at));
        view.next_attempt_at = Some(rest::Timestamp::from_millis(progress.next_at));
    }
    if let DeliveryState::Settled {
        at,
        settlement,
        attempts,
    } = &delivery.state
    {
        view.attempts = *attempts;
        view.ended_at = Some(rest::Timestamp::from_millis(*at));
        match settlement {
            Settlement::Delivered { status } => {
                view.state = rest::DeliveryState::Delivered;
                view.last_status = Some(*status);
                view.last_attempt_at = view.ended_at;
            }
            Settlement::Dead { failure } => {
                view.state = rest::DeliveryState::Dead;
                view.last_status = status_of(*failure);
                view.last_failure = Some(name_of(*failure).to_owned());
            }
        }
    }
    view
}

const fn status_of(failure: Failure) -> Option<u16> {
    match failure {
        Failure::Status(status) => Some(status),
        _ => None,
    }
}

const fn name_of(failure: Failure) -> &'static str {
    match failure {
        Failure::Unresolved => "unresolved",
        Failure::Denied => "denied",
        Failure::Connect => "connect",
        Failure::Tls => "tls",
        Failure::Timeout => "timeout",
        Failure::Answer => "answer",
        Failure::Status(_) => "status",
        Failure::Forgotten => "forgotten",
        Failure::Unattempted => "unattempted",
    }
}

const fn of_ledger(kind: rest::EventKind) -> EventKind {
    match kind {
        rest::EventKind::Done => EventKind::Done,
        rest::EventKind::Failed => EventKind::Failed,
        rest::EventKind::Cancelled => EventKind::Cancelled,
    }
}

const fn on_wire(kind: EventKind) -> rest::EventKind {
    match kind {
        EventKind::Done => rest::EventKind::Done,
        EventKind::Failed => rest::EventKind::Failed,
        EventKind::Cancelled => rest::EventKind::Cancelled,
    }
}
