//! `/verifying-keys` and circuits' keys: publish, rotate, revoke.

use aureole_api::rest::{RevocationRequest, VerifyingKeyRequest};
use aureole_api::{Problem, codes::request};
use aureole_verbs::{GetVerifyingKey, PublishVerifyingKey, RevokeVerifyingKey};
use axum::{
    Json,
    extract::{Request, State},
    http::HeaderMap,
    response::IntoResponse as _,
};

use crate::{
    Caller,
    answer::{self, Answer},
    body::read_json,
    extract::{NoParameters, Segment, StrictQuery},
    json,
    shared::Shared,
};

pub(super) async fn show(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    headers: HeaderMap,
) -> Answer {
    let name = segment.text().to_owned();
    let key = shared.perform(&caller, GetVerifyingKey { name });
    answer::document(&key.await?, &headers)
}

/// Publishes a circuit's key under a name, or rotates to it. Repeating the request changes nothing.
pub(super) async fn publish(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let headers = request.headers().clone();
    let body = read_json(&shared, request).await?;
    let asked: VerifyingKeyRequest = json::typed(body.value)?;
    let form = "a circuit is cir_ and 32 lower-case hex digits";
    let malformed = |_| Problem::new(request::ID, form).at("/circuit");
    let circuit = asked.circuit.parse().map_err(malformed)?;
    let name = segment.text().to_owned();
    let current = GetVerifyingKey { name: name.clone() };
    let current = shared.perform(&caller, current);
    let publish = PublishVerifyingKey {
        name,
        circuit,
        only_if: answer::condition(&headers, current).await?,
    };
    Ok(Json(shared.perform(&caller, publish).await?).into_response())
}

/// Revokes a circuit's key. Revoking it again is allowed and keeps the first reason.
pub(super) async fn revoke(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let circuit = segment.circuit()?;
    let body = read_json(&shared, request).await?;
    let RevocationRequest { reason } = json::typed(body.value)?;
    let key = shared.perform(&caller, RevokeVerifyingKey { circuit, reason });
    Ok(Json(key.await?).into_response())
}
