//! Webhooks.

use std::time::Duration;

use aureole_api::rest::{Delivery, DeliveryList, EventKind, Webhook, WebhookList, WebhookTest};
use aureole_ledger::{TaskId, WebhookId};
use serde::{Deserialize, Serialize};

use crate::{
    Roles, Verb,
    caller::{READERS, USERS},
};

/// How long a receiver may take for one delivery, including its whole answer.
const RECEIVER: Duration = Duration::from_secs(21);

/// Creates a webhook. Only this answer contains its secret. The same idempotency key with the same
/// request gives the same webhook. A forbidden URL is refused with `webhook.url_denied`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CreateWebhook {
    /// The new webhook's id, unless the idempotency key already has a webhook. The gateway chooses
    /// it, so that every retry creates the same webhook.
    pub fresh: WebhookId,
    /// The webhook.
    pub request: NewWebhook,
}

/// The settings of a new webhook.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewWebhook {
    /// The URL that receives the events. It is not checked yet.
    pub url: String,
    /// The kinds of events to send; at least one.
    pub events: Vec<EventKind>,
    /// Whether an event holds the public inputs.
    pub public_inputs: bool,
    /// The caller's idempotency key, as in [`SubmitTask`](crate::SubmitTask).
    pub idempotency_key: Option<String>,
}

/// Lists the tenant's webhooks.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListWebhooks;

/// Returns a webhook.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetWebhook {
    /// The webhook.
    pub webhook: WebhookId,
}

/// Deletes a webhook and its pending deliveries.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DeleteWebhook {
    /// The webhook.
    pub webhook: WebhookId,
}

/// Sends a test event now, once. A failed delivery is reported in the answer, not as a problem. A
/// successful one enables a disabled webhook again.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TestWebhook {
    /// The webhook.
    pub webhook: WebhookId,
}

/// Creates a new secret, which only this answer contains. For a day, events are also signed with
/// the previous secret, so a caller that lost the answer may ask again.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RotateWebhookSecret {
    /// The webhook.
    pub webhook: WebhookId,
}

/// Lists a webhook's pending deliveries, and the results of earlier ones.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListDeliveries {
    /// The webhook.
    pub webhook: WebhookId,
}

/// Sends the event for a task's end again. A pending delivery is tried at once.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ReplayDelivery {
    /// The webhook.
    pub webhook: WebhookId,
    /// The task that ended.
    pub task: TaskId,
}

impl Verb for CreateWebhook {
    type Answer = Webhook;
    const NAME: &'static str = "webhooks.create";
    const ROLES: Roles = USERS;
    const TAKES: Duration = RECEIVER;
}

impl Verb for ListWebhooks {
    type Answer = WebhookList;
    const NAME: &'static str = "webhooks.list";
    const ROLES: Roles = READERS;
}

impl Verb for GetWebhook {
    type Answer = Webhook;
    const NAME: &'static str = "webhooks.show";
    const ROLES: Roles = READERS;
}

impl Verb for DeleteWebhook {
    type Answer = ();
    const NAME: &'static str = "webhooks.delete";
    const ROLES: Roles = USERS;
}

impl Verb for TestWebhook {
    type Answer = WebhookTest;
    const NAME: &'static str = "webhooks.test";
    const ROLES: Roles = USERS;
    const TAKES: Duration = RECEIVER;
}

impl Verb for RotateWebhookSecret {
    type Answer = Webhook;
    const NAME: &'static str = "webhooks.rotate_secret";
    const ROLES: Roles = USERS;
}

impl Verb for ListDeliveries {
    type Answer = DeliveryList;
    const NAME: &'static str = "webhooks.deliveries";
    const ROLES: Roles = READERS;
}

impl Verb for ReplayDelivery {
    type Answer = Delivery;
    const NAME: &'static str = "webhooks.replay";
    const ROLES: Roles = USERS;
}
