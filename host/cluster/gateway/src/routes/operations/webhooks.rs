//! The operations for webhooks and workers.

use aureole_api::{
    codes::{circuit, webhook, worker},
    rest::{Delivery, DeliveryList, Webhook, WebhookList, WebhookRequest, WebhookTest, WorkerList},
};
use aureole_verbs::{
    CreateWebhook, DeleteWebhook, GetWebhook, ListDeliveries, ListWebhooks, ListWorkers,
    ReplayDelivery, RotateWebhookSecret, TestWebhook, TrustWorker,
};
use serde_json::json;

use super::{
    Route,
    operation::{Header, Operation, Shape},
    parameters,
    refusals::node_errors,
};
use crate::{access::of, routes};

const TAG: &str = "webhooks";

pub(super) fn operations() -> Vec<Operation> {
    let mut all = hooks();
    all.extend(deliveries());
    all.extend(workers());
    all
}

/// An operation on one webhook.
fn on_webhook(operation: Operation) -> Operation {
    operation
        .with(parameters::webhook())
        .refuses([webhook::UNKNOWN])
        .refuses(node_errors())
}

fn hooks() -> Vec<Operation> {
    let (all, one) = ("/api/v1/webhooks", "/api/v1/webhooks/{webhook}");
    vec![
        Route::post(TAG, "createWebhook", all)
            .handled_by(of::<CreateWebhook>(), routes::webhooks::create)
            .rpc("/aureole.v1.Webhooks/CreateWebhook")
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
        Route::get(TAG, "listWebhooks", all)
            .performs(ListWebhooks)
            .rpc("/aureole.v1.Webhooks/ListWebhooks")
            .says(
                "Lists the tenant's webhooks",
                "An administrator gets every tenant's.",
            )
            .answers::<WebhookList>(200, &[], "The webhooks.")
            .refuses(node_errors()),
        Route::get(TAG, "showWebhook", one)
            .performs_on(|path| path.webhook().map(|webhook| GetWebhook { webhook }))
            .rpc("/aureole.v1.Webhooks/GetWebhook")
            .like(on_webhook)
            .says("Shows a webhook", "")
            .answers::<Webhook>(200, &[], "The webhook."),
        Route::delete(TAG, "deleteWebhook", one)
            .handled_by(of::<DeleteWebhook>(), routes::webhooks::delete)
            .rpc("/aureole.v1.Webhooks/DeleteWebhook")
            .like(on_webhook)
            .says("Deletes a webhook", "Its pending events are dropped.")
            .replies(204, "", Shape::Empty, &[], "The webhook was deleted."),
        Route::post(TAG, "testWebhook", "/api/v1/webhooks/{webhook}/test")
            .performs_on(|path| path.webhook().map(|webhook| TestWebhook { webhook }))
            .rpc("/aureole.v1.Webhooks/TestWebhook")
            .like(on_webhook)
            .says(
                "Sends a test event",
                "Sends one event and reports the result. A failed delivery also gives 200. A \
                 webhook is disabled when its receiver responds with 410. A delivered test event \
                 enables it again, and its pending events are sent.",
            )
            .answers::<WebhookTest>(200, &[], "The result of the delivery.")
            .refuses([webhook::OFF]),
        Route::post(
            TAG,
            "rotateWebhookSecret",
            "/api/v1/webhooks/{webhook}/secret",
        )
        .handled_by(of::<RotateWebhookSecret>(), routes::webhooks::rotate_secret)
        .rpc("/aureole.v1.Webhooks/RotateWebhookSecret")
        .like(on_webhook)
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
        Route::get(
            TAG,
            "listDeliveries",
            "/api/v1/webhooks/{webhook}/deliveries",
        )
        .performs_on(|path| path.webhook().map(|webhook| ListDeliveries { webhook }))
        .rpc("/aureole.v1.Webhooks/ListDeliveries")
        .like(on_webhook)
        .says("Lists a webhook's pending and ended deliveries", "")
        .answers::<DeliveryList>(200, &[], "The deliveries."),
        Route::post(
            TAG,
            "replayDelivery",
            "/api/v1/webhooks/{webhook}/deliveries/{task}/replay",
        )
        .handled_by(of::<ReplayDelivery>(), routes::webhooks::replay)
        .rpc("/aureole.v1.Webhooks/ReplayDelivery")
        .like(on_webhook)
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
        Route::get(tag, "listWorkers", "/api/v1/workers")
            .performs(ListWorkers)
            .rpc("/aureole.v1.Cluster/ListWorkers")
            .says(
                "Lists the workers that are connected, lost or in quarantine",
                "",
            )
            .answers::<WorkerList>(200, &[], "The workers.")
            .refuses(node_errors()),
        Route::delete(tag, "trustWorker", "/api/v1/workers/{worker}/quarantine")
            .performs_on(|path| path.worker().map(|worker| TrustWorker { worker }))
            .rpc("/aureole.v1.Cluster/TrustWorker")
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
