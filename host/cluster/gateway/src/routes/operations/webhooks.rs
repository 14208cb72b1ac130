//! OpenAPI operations for webhooks and workers.

use aureole_api::{
    codes::{circuit, webhook, worker},
    rest::{Delivery, DeliveryList, Webhook, WebhookList, WebhookRequest, WebhookTest, WorkerList},
};
use axum::http::Method;
use serde_json::json;

use super::{
    operation::{Header, Operation, Shape},
    parameters,
    refusals::node_errors,
};

const TAG: &str = "webhooks";

pub(super) fn operations() -> Vec<Operation> {
    let mut all = hooks();
    all.extend(deliveries());
    all.extend(workers());
    all
}

/// An operation on one webhook.
fn of(id: &'static str, method: Method, path: &'static str) -> Operation {
    Operation::new(TAG, id, method, path)
        .with(parameters::webhook())
        .refuses([webhook::UNKNOWN])
        .refuses(node_errors())
}

fn hooks() -> Vec<Operation> {
    let (all, one) = ("/api/v1/webhooks", "/api/v1/webhooks/{webhook}");
    vec![
        Operation::new(TAG, "createWebhook", Method::POST, all)
            .says(
                "Creates a webhook",
                "When a proving task of the tenant ends, an event is sent to the URL, signed \
                 according to Standard Webhooks. Only this response contains the secret.",
            )
            .with(parameters::idempotency_key(
                "Makes the request repeatable: the same key with the same request returns the \
                 same webhook.",
            ))
            .takes::<WebhookRequest>("The receiver's URL and the events to send.")
            .example(
                "ends",
                json!({"url": "https://hooks.example/aureole", "events": ["task.done"]}),
            )
            .answers::<Webhook>(201, &[Header::Location], "The webhook, with its secret.")
            .refuses([webhook::OFF, webhook::URL_DENIED, webhook::EVENTS])
            .refuses([webhook::LIMIT, webhook::EXISTS, webhook::UNKNOWN])
            .refuses([circuit::LEDGER])
            .refuses(node_errors())
            .leads_to("showWebhook", "webhook", "$response.body#/id")
            .leads_to("listDeliveries", "webhook", "$response.body#/id")
            .leads_to("deleteWebhook", "webhook", "$response.body#/id"),
        Operation::new(TAG, "listWebhooks", Method::GET, all)
            .says("Lists the tenant's webhooks", "")
            .answers::<WebhookList>(200, &[], "The webhooks.")
            .refuses(node_errors()),
        of("showWebhook", Method::GET, one)
            .says("Shows a webhook", "")
            .answers::<Webhook>(200, &[], "The webhook."),
        of("deleteWebhook", Method::DELETE, one)
            .says("Deletes a webhook", "Its pending events are dropped.")
            .replies(204, "", Shape::Empty, &[], "The webhook was deleted."),
        of(
            "testWebhook",
            Method::POST,
            "/api/v1/webhooks/{webhook}/test",
        )
        .says(
            "Sends a test event",
            "Sends one event and reports the result. A failed delivery also gives 200. A webhook \
             is disabled when its receiver responds with 410. A delivered test event enables it \
             again, and its pending events are sent.",
        )
        .answers::<WebhookTest>(200, &[], "The result of the delivery.")
        .refuses([webhook::OFF]),
        of(
            "rotateWebhookSecret",
            Method::POST,
            "/api/v1/webhooks/{webhook}/secret",
        )
        .says(
            "Replaces a webhook's secret",
            "Only this response contains the new secret. For a day, events are also signed with \
             the previous one, so give the new one to the receiver in that time.",
        )
        .answers::<Webhook>(200, &[], "The webhook, with its new secret."),
    ]
}

fn deliveries() -> [Operation; 2] {
    [
        of(
            "listDeliveries",
            Method::GET,
            "/api/v1/webhooks/{webhook}/deliveries",
        )
        .says("Lists a webhook's pending and ended deliveries", "")
        .answers::<DeliveryList>(200, &[], "The deliveries."),
        of(
            "replayDelivery",
            Method::POST,
            "/api/v1/webhooks/{webhook}/deliveries/{task}/replay",
        )
        .says(
            "Sends a task's event again",
            "A pending delivery is tried at once. One that was given up starts again.",
        )
        .with(parameters::task())
        .answers::<Delivery>(202, &[], "The delivery is scheduled.")
        .refuses([webhook::OFF, webhook::DELIVERY_UNKNOWN, circuit::LEDGER]),
    ]
}

fn workers() -> [Operation; 2] {
    let tag = "node";
    [
        Operation::new(tag, "listWorkers", Method::GET, "/api/v1/workers")
            .says("Lists the workers that are connected or in quarantine", "")
            .answers::<WorkerList>(200, &[], "The workers.")
            .refuses(node_errors()),
        Operation::new(
            tag,
            "trustWorker",
            Method::DELETE,
            "/api/v1/workers/{worker}/quarantine",
        )
        .says(
            "Ends a worker's quarantine",
            "A worker is put into quarantine after three invalid proofs.",
        )
        .with(parameters::worker())
        .answers::<WorkerList>(200, &[], "The updated list of workers.")
        .refuses([worker::UNKNOWN])
        .refuses(node_errors()),
    ]
}
