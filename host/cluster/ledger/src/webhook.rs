//! Webhooks and the delivery of their events.
//!
//! Webhooks and undelivered events are part of the replicated state, so the next leader continues.
//! Single attempts are not; only the final result of a delivery is. The signing key is not stored
//! either: it is derived from the members' secret and the webhook's id.

use std::ops::RangeInclusive;

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::{Millis, TaskId, TaskPhase, TenantId, WebhookId};

/// A subscription: a URL that is notified when a tenant's proving tasks end.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct WebhookRecord {
    /// The webhook's id.
    #[n(0)]
    pub id: WebhookId,
    /// The tenant whose tasks the webhook reports.
    #[n(1)]
    pub tenant: TenantId,
    /// The receiver's URL. It was checked before the proposal, and is checked again at each
    /// connection.
    #[n(2)]
    pub url: String,
    /// The kinds of events to send.
    #[n(3)]
    pub events: EventSet,
    /// Whether events include the public inputs.
    #[n(4)]
    pub public_inputs: bool,
    /// When the webhook was created.
    #[n(5)]
    pub created_at: Millis,
    /// The number of events that were dropped because too many were pending.
    #[n(6)]
    pub missed: u64,
    /// `None` until the webhook is first changed.
    #[n(7)]
    pub status: Option<WebhookStatus>,
}

/// The parts of a subscription that can change after its creation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct WebhookStatus {
    /// When the webhook was disabled, because the receiver answered 410 Gone.
    #[n(0)]
    pub disabled_at: Option<Millis>,
    /// The number of the newest secret; the first one is 0.
    #[n(1)]
    pub secret: u32,
    /// The oldest secret that signs beside the newest, until `previous_until`.
    #[n(2)]
    pub oldest_secret: u32,
    /// When the secrets before the newest stop signing.
    #[n(3)]
    pub previous_until: Millis,
}

/// A change of a subscription.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub enum WebhookChange {
    /// Stops sending events until the webhook is enabled again.
    #[n(0)]
    Disable,
    /// Resumes sending events, starting with the pending ones.
    #[n(1)]
    Enable,
    /// A new secret signs; those before it sign as well for `SECRET_OVERLAP_MS`.
    #[n(2)]
    RotateSecret,
}

/// The kinds of events.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode,
)]
#[serde(rename_all = "snake_case")]
#[cbor(index_only)]
pub enum EventKind {
    /// The task's proof was made and verified.
    #[n(0)]
    Done,
    /// The task failed.
    #[n(1)]
    Failed,
    /// The task was cancelled.
    #[n(2)]
    Cancelled,
}

/// A set of [`EventKind`]s.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[serde(transparent)]
#[cbor(transparent)]
pub struct EventSet(u8);

/// An event on its way to one subscription.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct Delivery {
    /// The kind of event.
    #[n(0)]
    pub event: EventKind,
    /// When the event was queued: at the task's end, or at a replay.
    #[n(1)]
    pub since: Millis,
    /// The delivery's state.
    #[n(2)]
    pub state: DeliveryState,
}

/// The state of a delivery.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub enum DeliveryState {
    /// Not delivered yet.
    #[n(0)]
    Pending,
    /// The delivery ended.
    #[n(1)]
    Settled {
        /// When the delivery ended.
        #[n(0)]
        at: Millis,
        /// How the delivery ended.
        #[n(1)]
        settlement: Settlement,
        /// Attempts that the last leader made.
        #[n(2)]
        attempts: u32,
    },
}

/// How a delivery ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub enum Settlement {
    /// The receiver answered with a success.
    #[n(0)]
    Delivered {
        /// The status, 200 to 299.
        #[n(0)]
        status: u16,
    },
    /// Given up. A replay sends it again.
    #[n(1)]
    Dead {
        /// Why the last attempt failed.
        #[n(0)]
        failure: Failure,
    },
}

/// Why an attempt to deliver did not succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub enum Failure {
    /// The name does not resolve.
    #[n(0)]
    Unresolved,
    /// The URL or its resolved address is not an allowed destination.
    #[n(1)]
    Denied,
    /// No connection.
    #[n(2)]
    Connect,
    /// The receiver's certificate is not valid for its name.
    #[n(3)]
    Tls,
    /// No answer in time.
    #[n(4)]
    Timeout,
    /// The answer is not valid HTTP.
    #[n(5)]
    Answer,
    /// The receiver answered with this status.
    #[n(6)]
    Status(#[n(0)] u16),
    /// The task is no longer known, so the event cannot be built.
    #[n(7)]
    Forgotten,
    /// The delivery was given up before its first attempt.
    #[n(8)]
    Unattempted,
}

// === impl WebhookStatus ===

impl WebhookStatus {
    /// Returns the numbers of the secrets that sign at `now`.
    pub const fn secrets(&self, now: Millis) -> RangeInclusive<u32> {
        match now < self.previous_until {
            true => self.oldest_secret..=self.secret,
            false => self.secret..=self.secret,
        }
    }
}

// === impl EventKind ===

impl EventKind {
    /// Every kind.
    pub const ALL: [Self; 3] = [Self::Done, Self::Failed, Self::Cancelled];

    /// Returns the event for a task's phase; `None` while the task has not ended.
    pub const fn of(phase: TaskPhase) -> Option<Self> {
        match phase {
            TaskPhase::Done => Some(Self::Done),
            TaskPhase::Failed => Some(Self::Failed),
            TaskPhase::Cancelled => Some(Self::Cancelled),
            TaskPhase::Queued | TaskPhase::Running => None,
        }
    }

    const fn bit(self) -> u8 {
        match self {
            Self::Done => 1,
            Self::Failed => 2,
            Self::Cancelled => 4,
        }
    }
}

// === impl EventSet ===

impl EventSet {
    /// Every kind.
    pub const ALL: Self = Self(7);

    /// Says whether a kind is in the set.
    pub const fn contains(self, kind: EventKind) -> bool {
        self.0 & kind.bit() != 0
    }

    /// Says whether the set is empty.
    pub const fn is_empty(self) -> bool {
        self.0 & Self::ALL.0 == 0
    }

    /// Returns the kinds, in the order of their declaration.
    pub fn kinds(self) -> impl Iterator<Item = EventKind> {
        EventKind::ALL
            .into_iter()
            .filter(move |kind| self.contains(*kind))
    }
}

impl FromIterator<EventKind> for EventSet {
    fn from_iter<T: IntoIterator<Item = EventKind>>(kinds: T) -> Self {
        Self(kinds.into_iter().fold(0, |set, kind| set | kind.bit()))
    }
}

// === impl Delivery ===

impl Delivery {
    /// Says whether the event is still to be delivered.
    pub const fn is_pending(&self) -> bool {
        matches!(self.state, DeliveryState::Pending)
    }
}

/// An event that is still to be delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PendingEvent {
    /// The task that the event is about.
    pub task: TaskId,
    /// When the event was queued.
    pub since: Millis,
}
