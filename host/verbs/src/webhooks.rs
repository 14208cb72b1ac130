//! Webhooks.

use std::time::Duration;

use aureole_api::rest::{Delivery, DeliveryList, EventKind, Webhook, WebhookList, WebhookTest};
use aureole_ledger::{TaskId, WebhookId};
use serde::{Deserialize, Serialize};

use crate::{
    Roles, Verb,
    caller::{READERS, USERS},
};

/// How long a receiver may take: one attempt, and the end of its answer.
const RECEIVER: Duration = Duration::from_secs(21);

/// Makes a webhook; its secret is in this answer only. The same key with the same request gives the same webhook.
/// A URL that must not be called is `webhook.url_denied`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CreateWebhook {
    /// The id that it will have, unless its key has one already. The gateway draws it, so that every try makes the
    /// same webhook.
    pub fresh: WebhookId,
    /// The webhook.
    pub request: NewWebhook,
}

/// A webhook to be made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewWebhook {
    /// Where events are sent to; not checked yet.
    pub url: String,
    /// Which; at least one.
    pub events: Vec<EventKind>,
    /// Whether an event holds the public inputs.
    pub public_inputs: bool,
    /// The caller's key, as in [`SubmitTask`](crate::SubmitTask).
    pub idempotency_key: Option<String>,
}

/// The tenant's webhooks.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListWebhooks;

/// One webhook.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetWebhook {
    /// Which.
    pub webhook: WebhookId,
}

/// Ends a webhook, and its pending deliveries.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DeleteWebhook {
    /// Which.
    pub webhook: WebhookId,
}

/// Sends a test event now, once. That it did not arrive is an answer, not a problem. A receiver that takes it has a
/// disabled webhook enabled again.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TestWebhook {
    /// Which.
    pub webhook: WebhookId,
}

/// Makes a new secret, which is in this answer only. Events are signed with the one before as well for a day, so a
/// caller that lost the answer may ask again.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RotateWebhookSecret {
    /// Whose.
    pub webhook: WebhookId,
}

/// A webhook's pending deliveries, and how the others ended.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListDeliveries {
    /// Whose.
    pub webhook: WebhookId,
}

/// Delivers the end of a task again. A pending delivery is tried at once.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ReplayDelivery {
    /// To which webhook.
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
