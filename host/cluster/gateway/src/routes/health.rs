//! `/health`: for load balancers and operators; outside `/api/v1` and its versions.

use std::time::Duration;

use aureole_api::rest::Live;
use axum::{
    Json,
    extract::{Request, State},
    http::StatusCode,
    response::{IntoResponse as _, Response},
};
use tokio::time::timeout;

use crate::{access::authenticate, shared::Shared};

/// Checking a key may need the leader, and health must answer without one.
const KEY_WAIT: Duration = Duration::from_secs(1);

/// Liveness: always 200.
pub(super) async fn live() -> Response {
    Json(Live { live: true }).into_response()
}

/// Readiness: 200, or 503 with the failed checks. A caller without a valid key learns only which checks pass.
pub(super) async fn ready(State(shared): State<Shared>, request: Request) -> Response {
    let (parts, _) = request.into_parts();
    let caller = authenticate(&shared, &parts.headers, parts.extensions.get().copied());
    let (caller, mut health) = tokio::join!(timeout(KEY_WAIT, caller), shared.platform.health());
    if !matches!(caller, Ok(Ok(_))) {
        health.version.clear();
        health.node = None;
        for check in &mut health.checks {
            check.detail = None;
        }
    }
    let status = if health.ready {
        StatusCode::OK
    } else {
        StatusCode::SERVICE_UNAVAILABLE
    };
    (status, Json(health)).into_response()
}
