//! `/webhooks`: create, delete, replace the secret, replay a delivery.

use aureole_api::{
    Problem, codes,
    rest::{EventKind, WebhookRequest},
};
use aureole_ledger::WebhookId;
use aureole_verbs::{
    CreateWebhook, DeleteWebhook, NewWebhook, ReplayDelivery, RotateWebhookSecret,
};
use axum::{
    Json,
    extract::{Request, State},
    http::{StatusCode, header},
    response::IntoResponse as _,
};

use crate::{
    Caller,
    answer::Answer,
    body::read_json,
    extract::{Event, NoParameters, Segment, StrictQuery, idempotency_key},
    json,
    shared::Shared,
    submission::fresh_id,
};

/// Creates a webhook. The response contains its secret and must not be cached.
pub(super) async fn create(
    State(shared): State<Shared>,
    caller: Caller,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let idempotency_key = idempotency_key(request.headers())?;
    let body = read_json(&shared, request).await?;
    let request = new_webhook(json::typed(body.value)?, idempotency_key)?;
    let webhook = shared.perform(&caller, request).await?;
    let headers = [
        (header::LOCATION, format!("/api/v1/webhooks/{}", webhook.id)),
        (header::CACHE_CONTROL, "no-store".to_owned()),
    ];
    Ok((StatusCode::CREATED, headers, Json(webhook)).into_response())
}

/// Replaces the secret. The response contains it and must not be cached.
pub(super) async fn rotate_secret(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
) -> Answer {
    let webhook = segment.webhook()?;
    let webhook = shared.perform(&caller, RotateWebhookSecret { webhook });
    let headers = [(header::CACHE_CONTROL, "no-store")];
    Ok((headers, Json(webhook.await?)).into_response())
}

/// Validates the request. Without `events`, the webhook gets all events.
fn new_webhook(
    asked: WebhookRequest,
    idempotency_key: Option<String>,
) -> Result<CreateWebhook, Problem> {
    let events = asked.events.unwrap_or_else(|| EventKind::ALL.to_vec());
    if events.is_empty() {
        let problem = Problem::new(codes::webhook::EVENTS, "`events` is empty");
        return Err(problem.at("/events"));
    }
    let request = NewWebhook {
        url: asked.url,
        events,
        public_inputs: asked.public_inputs,
        idempotency_key,
    };
    let fresh = fresh_id(WebhookId::from_bytes)?;
    Ok(CreateWebhook { fresh, request })
}

pub(super) async fn delete(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
) -> Answer {
    let webhook = segment.webhook()?;
    shared.perform(&caller, DeleteWebhook { webhook }).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Sends a task's event again; 202 means that the delivery is scheduled.
pub(super) async fn replay(
    State(shared): State<Shared>,
    caller: Caller,
    Event { webhook, task }: Event,
    _: StrictQuery<NoParameters>,
) -> Answer {
    let delivery = shared.perform(&caller, ReplayDelivery { webhook, task });
    Ok((StatusCode::ACCEPTED, Json(delivery.await?)).into_response())
}
