//! Connects the ledger's pending webhook events to the dispatcher, which sends them.
//!
//! Only the leader delivers. An event is rebuilt from the task's record for each attempt, so
//! nothing is stored twice. It reports the task's outcome and never contains an input.

use std::sync::Weak;

use async_trait::async_trait;
use aureole_api::rest::{self, Timestamp};
use aureole_coordinator::{Coordinator, Event};
use aureole_ledger::commands::{ChangeWebhook, SettleDelivery};
use aureole_ledger::{
    Digest, Millis, Outcome, Refusal, Settlement, TaskId, WebhookChange, WebhookId,
};
use aureole_webhooks::{Dispatcher, Endpoint, Outbox, Payload, PayloadError, limits};
use serde_json::{Map, Value};
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;
use tokio_util::sync::CancellationToken;

use crate::{Desk, Parts};

/// Separates the ids of events from every other use of SHA-256 here.
const EVENT_DOMAIN: &[u8] = b"aureole webhook event v1";

/// The fields of a task that an event includes. Of an error it includes only the code and status,
/// because the detail may quote the failing values.
const EVENT_FIELDS: [&str; 12] = [
    "id",
    "state",
    "plugin",
    "circuit",
    "priority",
    "submitted_at",
    "deadline",
    "finished_at",
    "timings_ms",
    "proof",
    "labels",
    "erased_at",
];

/// Gives the dispatcher the ledger's pending events, and records the results.
#[derive(Debug)]
pub struct LedgerOutbox {
    coordinator: Coordinator,
    /// Weak, to avoid a cycle: the desk holds the dispatcher, which holds this outbox.
    desk: Weak<Parts>,
}

// === impl LedgerOutbox ===

impl LedgerOutbox {
    /// An outbox for the desk's events.
    pub fn new(coordinator: Coordinator, desk: &Desk) -> Self {
        Self {
            coordinator,
            desk: desk.downgrade(),
        }
    }
}

#[async_trait]
impl Outbox for LedgerOutbox {
    fn pending(&self) -> Option<Vec<Endpoint>> {
        let endpoints = |state: &aureole_ledger::State| {
            let pending = state.pending_events(limits::LOOKAHEAD);
            let endpoint = |(record, events): (&aureole_ledger::WebhookRecord, _)| Endpoint {
                webhook: record.id,
                tenant: record.tenant.clone(),
                url: record.url.clone(),
                disabled: state.webhook_status(&record.id).disabled_at.is_some(),
                events,
            };
            pending.map(endpoint).collect()
        };
        // Being elected is not enough: until the new leader has caught up, its ledger may list
        // delivered events as pending.
        let presides = self.coordinator.presides();
        presides.then(|| self.coordinator.read(endpoints))
    }

    async fn payload(&self, webhook: WebhookId, task: TaskId) -> Result<Payload, PayloadError> {
        let closing = || PayloadError::Later("the node is stopping".to_owned());
        let desk = Desk::upgrade(&self.desk).ok_or_else(closing)?;
        let public_inputs = self
            .coordinator
            .read(|state| Some(state.webhook(&webhook)?.public_inputs))
            .ok_or(PayloadError::Forgotten)?;
        let view = desk.ended_task(task).await.map_err(|problem| {
            if problem.is(aureole_api::codes::task::UNKNOWN) {
                PayloadError::Forgotten
            } else {
                PayloadError::Later(problem.to_string())
            }
        })?;
        let event = event_of(&view, public_inputs);
        let event =
            event.ok_or_else(|| PayloadError::Later("the task has not ended".to_owned()))?;
        let body =
            serde_json::to_vec(&event).map_err(|error| PayloadError::Later(error.to_string()))?;
        Ok(Payload {
            id: event_id(&webhook, &task),
            body: body.into(),
            keys: desk.signing_keys(&webhook),
        })
    }

    async fn disable(&self, webhook: WebhookId) -> Result<(), String> {
        let tenant = self
            .coordinator
            .read(|state| Some(state.webhook(&webhook)?.tenant.clone()));
        // The webhook was deleted meanwhile, and its deliveries with it.
        let Some(tenant) = tenant else { return Ok(()) };
        let command = ChangeWebhook {
            webhook,
            tenant,
            change: WebhookChange::Disable,
            now: self.coordinator.now(),
            actor: Some("cluster".to_owned()),
        };
        match self.coordinator.propose(command).await {
            Ok(Outcome::WebhookChanged | Outcome::Refused(Refusal::UnknownWebhook(_))) => Ok(()),
            Ok(other) => Err(format!("{other:?}")),
            Err(error) => Err(error.to_string()),
        }
    }

    async fn settle(
        &self,
        webhook: WebhookId,
        task: TaskId,
        settlement: Settlement,
        attempts: u32,
    ) -> Result<(), String> {
        let command = SettleDelivery {
            webhook,
            task,
            settlement,
            attempts,
            now: self.coordinator.now(),
        };
        match self.coordinator.propose(command).await {
            // The webhook was deleted, and its deliveries with it.
            Ok(Outcome::DeliverySettled | Outcome::Refused(Refusal::UnknownDelivery { .. })) => {
                Ok(())
            }
            Ok(other) => Err(format!("{other:?}")),
            Err(error) => Err(error.to_string()),
        }
    }

    fn now(&self) -> Millis {
        self.coordinator.now()
    }
}

/// Delivers events until `stop` is cancelled.
pub async fn run(coordinator: Coordinator, dispatcher: Dispatcher, stop: CancellationToken) {
    let delivering = dispatcher.run(stop.clone());
    let queued = || coordinator.read(aureole_ledger::State::queued_events);
    let hinting = hint(coordinator.subscribe(), queued, || dispatcher.wake());
    tokio::select! {
        () = delivering => {}
        () = hinting => {}
    }
}

/// Wakes the dispatcher when a new event is queued, at most once every [`limits::HINTS_APART`]. Events
/// that are merely pending do not wake it: while one receiver is down, there always are some.
async fn hint(mut changes: Receiver<Event>, queued: impl Fn() -> u64, wake: impl Fn()) {
    let mut known = None;
    loop {
        let now = queued();
        if known.replace(now) != Some(now) {
            wake();
            tokio::time::sleep(limits::HINTS_APART).await;
        }
        match changes.recv().await {
            Ok(_) | Err(RecvError::Lagged(_)) => {}
            // The dispatcher also polls on its own.
            Err(RecvError::Closed) => return std::future::pending().await,
        }
    }
}

/// Returns an event's id. It is the same in every attempt, so that a receiver can ignore
/// duplicates.
pub(crate) fn event_id(webhook: &WebhookId, task: &TaskId) -> String {
    let digest = Digest::of(&[EVENT_DOMAIN, webhook.as_bytes(), task.as_bytes()].concat());
    let digits = digest.to_string();
    format!("evt_{}", digits.get(..32).unwrap_or(&digits))
}

/// Builds the event for a finished task. `None` if the task has not finished.
pub(crate) fn event_of(task: &rest::Task, public_inputs: bool) -> Option<rest::Event> {
    let kind = match task.state {
        rest::TaskState::Done => rest::EventKind::Done,
        rest::TaskState::Failed => rest::EventKind::Failed,
        rest::TaskState::Cancelled => rest::EventKind::Cancelled,
        rest::TaskState::Queued | rest::TaskState::Running => return None,
    };
    let Ok(Value::Object(mut whole)) = serde_json::to_value(task) else {
        return None;
    };
    let mut data = Map::new();
    for name in EVENT_FIELDS {
        data.extend(whole.remove(name).map(|value| (name.to_owned(), value)));
    }
    if let Some(proof) = data.get_mut("proof").and_then(Value::as_object_mut) {
        proof.remove("base64");
        proof.remove("calldata");
    }
    if public_inputs {
        let inputs = whole.remove("public_inputs");
        data.extend(inputs.map(|value| ("public_inputs".to_owned(), value)));
    }
    if let Some(problem) = &task.error {
        let error = serde_json::json!({"code": problem.code(), "status": problem.status()});
        data.insert("error".to_owned(), error);
    }
    let url = format!("/api/v1/tasks/{}", task.id);
    data.insert("url".to_owned(), Value::String(url));
    Some(rest::Event {
        kind: kind.name().to_owned(),
        timestamp: task.finished_at.unwrap_or(task.submitted_at),
        data: Value::Object(data),
    })
}

/// The event that a test of a webhook sends.
pub(crate) fn test_event(webhook: &WebhookId, now: Millis) -> rest::Event {
    rest::Event {
        kind: "test".to_owned(),
        timestamp: Timestamp::from_millis(now),
        data: serde_json::json!({"webhook": webhook.to_string()}),
    }
}

#[cfg(test)]
mod tests {
    //! What an event contains and what it leaves out.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};
    use std::task::{Context, Waker};
    use std::time::Duration;

    use super::*;
    use crate::single::SingleCoordinator;
    use serde_json::json;
    use tokio::sync::{broadcast, mpsc};

    #[tokio::test]
    async fn a_leader_stops_delivering_as_soon_as_its_shutdown_begins() {
        let alone = SingleCoordinator::new().await;
        let coordinator = &alone.coordinator;
        let outbox = LedgerOutbox {
            coordinator: coordinator.clone(),
            desk: Weak::new(),
        };
        let presides = async {
            while outbox.pending().is_none() {
                tokio::task::yield_now().await;
            }
        };
        let presided = tokio::time::timeout(Duration::from_secs(20), presides).await;
        assert!(presided.is_ok(), "it never delivers");
        // The first step of a shutdown ends `presides`. Raft stops later, and reports this member
        // as leader until then.
        let mut stopping = Box::pin(coordinator.shutdown());
        let mut context = Context::from_waker(Waker::noop());
        assert!(stopping.as_mut().poll(&mut context).is_pending());
        assert!(coordinator.is_leading());
        assert_eq!(outbox.pending(), None);
        stopping.await;
    }

    #[tokio::test]
    async fn only_a_newly_queued_event_wakes_the_dispatcher() {
        let (changes, events) = broadcast::channel(16);
        let (wakes, mut woken) = mpsc::unbounded_channel();
        let queued = Arc::new(AtomicU64::new(5));
        let at = Arc::clone(&queued);
        let hinting = tokio::spawn(hint(
            events,
            move || at.load(Ordering::SeqCst),
            move || wakes.send(()).unwrap(),
        ));
        woken.recv().await.unwrap();
        // Five events wait for a receiver that is down, while tasks keep changing.
        for _ in 0..1000 {
            let _ = changes.send(Event::Replaced);
            tokio::task::yield_now().await;
        }
        let quiet = tokio::time::timeout(limits::HINTS_APART * 10, woken.recv()).await;
        assert!(quiet.is_err(), "nothing was queued");
        queued.store(6, Ordering::SeqCst);
        let _ = changes.send(Event::Replaced);
        woken.recv().await.unwrap();
        hinting.abort();
    }

    fn task(state: &str) -> rest::Task {
        serde_json::from_value(json!({
            "id": "tsk_0000000000000000000000000000000d", "kind": "prove", "state": state,
            "priority": 5, "plugin": "merkle@0.1.0", "circuit": "cir_0000000000000000000000000000000c",
            "submitted_at": "2026-01-31T12:00:00.000Z", "finished_at": "2026-01-31T12:00:01.000Z",
            "attempts": [{"attempt": 1, "worker": "w", "leased_at": "2026-01-31T12:00:00.000Z",
                "problem": {"code": "witness.unsatisfied", "status": 422, "detail": "planted"}}],
            "public_inputs": {"root": "0x07"},
            "proof": {"digest": "ab", "bytes": 2, "url": "/p", "base64": "planted"},
            "error": {"code": "witness.unsatisfied", "status": 422, "detail": "planted"},
        }))
        .unwrap()
    }

    #[test]
    fn an_event_has_the_tasks_result_and_none_of_its_inputs() {
        let event = event_of(&task("failed"), false).unwrap();
        let text = serde_json::to_string(&event).unwrap();
        assert!(
            !text.contains("planted") && !text.contains("public_inputs"),
            "{text}"
        );
        assert_eq!(event.kind, "task.failed");
        assert_eq!(event.data["error"]["code"], "witness.unsatisfied");
        assert_eq!(event.data["proof"]["digest"], "ab");
        assert_eq!(
            event.data["url"],
            "/api/v1/tasks/tsk_0000000000000000000000000000000d"
        );
        assert_eq!(event.timestamp.to_string(), "2026-01-31T12:00:01.000Z");
    }

    #[test]
    fn public_inputs_are_told_when_they_are_asked_for() {
        let event = event_of(&task("done"), true).unwrap();
        assert_eq!(event.data["public_inputs"]["root"], "0x07");
        assert_eq!(event_of(&task("running"), true), None);
    }

    #[test]
    fn an_event_keeps_its_name_and_shares_it_with_no_other() {
        let (one, two) = (
            WebhookId::from_bytes([1; 16]),
            WebhookId::from_bytes([2; 16]),
        );
        let task = TaskId::from_bytes([3; 16]);
        assert_eq!(event_id(&one, &task), event_id(&one, &task));
        assert_ne!(event_id(&one, &task), event_id(&two, &task));
        assert_eq!(event_id(&one, &task).len(), 36);
    }
}
