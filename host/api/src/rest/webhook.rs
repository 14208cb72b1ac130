//! Webhooks on the wire: their settings, events and deliveries.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Timestamp;

/// The kinds of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub enum EventKind {
    /// A proof was made and verified.
    #[serde(rename = "task.done")]
    Done,
    /// A task failed.
    #[serde(rename = "task.failed")]
    Failed,
    /// A task was cancelled.
    #[serde(rename = "task.cancelled")]
    Cancelled,
}

/// A request to create a webhook.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct WebhookRequest {
    /// The receiver's URL, at most 1024 bytes.
    #[cfg_attr(feature = "schema", schemars(length(max = 1024)))]
    pub url: String,
    /// The events to send, at least one. Default: all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(length(min = 1)))]
    pub events: Option<Vec<EventKind>>,
    /// Whether events contain the task's public inputs.
    #[serde(default)]
    pub public_inputs: bool,
}

/// A webhook.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Webhook {
    /// Its id.
    pub id: String,
    /// The tenant whose events it sends. Missing if the leader runs 0.2.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant: Option<String>,
    /// The receiver's URL.
    pub url: String,
    /// The events that it sends.
    pub events: Vec<EventKind>,
    /// Whether events contain the task's public inputs.
    pub public_inputs: bool,
    /// When it was created.
    pub created_at: Timestamp,
    /// The number of waiting events.
    pub pending: u64,
    /// The number of events that were dropped because too many were waiting.
    pub missed: u64,
    /// When the webhook was disabled, because the receiver answered 410. Events wait for as long as
    /// failed ones are retried. A delivered test event enables the webhook again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disabled_at: Option<Timestamp>,
    /// Until this time, events are also signed with the previous secret. Missing unless the secret
    /// was changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_secret_until: Option<Timestamp>,
    /// The secret for checking signatures, `whsec_...`. Only the answer that created it has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
}

/// A tenant's webhooks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct WebhookList {
    /// The webhooks.
    pub webhooks: Vec<Webhook>,
}

/// The state of a delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum DeliveryState {
    /// The event is waiting or being retried.
    Pending,
    /// The receiver accepted the event.
    Delivered,
    /// The event was given up. It can be sent again with a replay.
    Dead,
}

/// The delivery of an event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Delivery {
    /// The event's `webhook-id`, the same in all attempts.
    pub id: String,
    /// The task.
    pub task: String,
    /// The kind of event.
    pub event: EventKind,
    /// Its state.
    pub state: DeliveryState,
    /// When the event was created.
    pub since: Timestamp,
    /// The number of attempts that the current leader knows of.
    pub attempts: u32,
    /// When it was delivered or given up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_at: Option<Timestamp>,
    /// The HTTP status of the last answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_status: Option<u16>,
    /// Why the last attempt failed: `unresolved`, `denied`, `connect`, `tls`, `timeout`, `answer`,
    /// `status`, `forgotten` or `unattempted`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_failure: Option<String>,
    /// When the last attempt ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_attempt_at: Option<Timestamp>,
    /// When the next attempt will be made.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_attempt_at: Option<Timestamp>,
}

/// A webhook's deliveries: the waiting ones, oldest first, then the others, newest first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct DeliveryList {
    /// The deliveries.
    pub deliveries: Vec<Delivery>,
    /// Whether there are more waiting events than shown.
    pub more: bool,
}

/// The result of a test event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct WebhookTest {
    /// Whether the receiver accepted the event.
    pub delivered: bool,
    /// Its status.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// Why the delivery failed; see [`Delivery::last_failure`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// The time of the delivery in milliseconds.
    pub took_ms: u64,
}

/// An event, as the receiver gets it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Event {
    /// `task.done`, `task.failed`, `task.cancelled`, or `test`.
    #[serde(rename = "type")]
    pub kind: String,
    /// When it happened.
    pub timestamp: Timestamp,
    /// The task as in the API, without the proof's bytes, the error's detail and, by default, the
    /// public inputs.
    pub data: Value,
}

// === impl EventKind ===

impl EventKind {
    /// Every kind.
    pub const ALL: [Self; 3] = [Self::Done, Self::Failed, Self::Cancelled];

    /// The kind's name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Done => "task.done",
            Self::Failed => "task.failed",
            Self::Cancelled => "task.cancelled",
        }
    }
}

impl fmt::Display for EventKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

// === impl DeliveryState ===

impl DeliveryState {
    /// The state's name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Delivered => "delivered",
            Self::Dead => "dead",
        }
    }
}

impl fmt::Display for DeliveryState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
