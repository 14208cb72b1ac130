//! gRPC on the gateway's own port: the same table of operations, guard, edge, limits and handlers as REST.
//!
//! ```text
//! edge (id, slot, panics) ▸ guard (caller) ▸ call (content type, grpc-timeout, size, fields)
//!   ▸ tonic (frames) ▸ method (message ▸ handler of REST ▸ message)
//! ```

mod convert;
mod fields;
mod health;
mod method;
mod status;
mod watch;

use std::{convert::Infallible, time::Duration};

use aureole_api::{DESCRIPTORS, Problem, codes::request};
use axum::{
    extract::{Request, State},
    http::{HeaderMap, header},
    response::{IntoResponse, Response},
    routing::{self, MethodRouter},
};
use tokio::time::timeout;
use tonic_health::pb::health_server::HealthServer;
use tonic_reflection as reflection;
use tower::{Service, ServiceExt as _};

use crate::{Caller, answer::Refusal, body, limits, shared::Shared};
pub(crate) use {
    method::method,
    status::render,
    watch::{WATCH_TASK, watch_task},
};

/// The longest message for methods that need no key. Tonic reserves the length that a frame claims before the
/// message arrives.
const OPEN_MAX: usize = limits::OPEN_MESSAGE_MAX as usize;

/// The service of `grpc.health.v1`.
#[derive(Clone)]
struct HealthService(Shared);

/// Whether a request is gRPC, so that its refusal is a gRPC status.
pub(crate) fn is_grpc(headers: &HeaderMap) -> bool {
    let kind = headers.get(header::CONTENT_TYPE);
    kind.is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc"))
}

pub(crate) fn health() -> MethodRouter<Shared> {
    routing::post(
        |State(shared): State<Shared>, request: Request| async move {
            let server = HealthServer::new(HealthService(shared.clone()));
            let server = server.max_decoding_message_size(OPEN_MAX);
            call(&shared, server, request, limits::OPEN_MESSAGE_MAX).await
        },
    )
}

/// Reflection of the public API, health and reflection itself.
fn described() -> reflection::server::Builder<'static> {
    reflection::server::Builder::configure()
        .include_reflection_service(false)
        .register_encoded_file_descriptor_set(DESCRIPTORS)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        .register_encoded_file_descriptor_set(reflection::pb::v1::FILE_DESCRIPTOR_SET)
        .register_encoded_file_descriptor_set(reflection::pb::v1alpha::FILE_DESCRIPTOR_SET)
}

/// Logs malformed descriptors. They are part of the program, and tests read them.
fn log_malformed_descriptors(error: &reflection::server::Error) -> MethodRouter<Shared> {
    tracing::error!(%error, "the descriptors of the API are malformed");
    MethodRouter::new()
}

/// Reflection of the public API, by the newest protocol.
pub(crate) fn reflection() -> MethodRouter<Shared> {
    match described().build_v1() {
        Ok(server) => routing::post(
            |State(shared): State<Shared>, request: Request| async move {
                let server = server.max_decoding_message_size(OPEN_MAX);
                call(&shared, server, request, limits::OPEN_MESSAGE_MAX).await
            },
        ),
        Err(error) => log_malformed_descriptors(&error),
    }
}

/// Reflection under the protocol's earlier name, which many tools still use.
pub(crate) fn reflection_v1alpha() -> MethodRouter<Shared> {
    match described().build_v1alpha() {
        Ok(server) => routing::post(
            |State(shared): State<Shared>, request: Request| async move {
                let server = server.max_decoding_message_size(OPEN_MAX);
                call(&shared, server, request, limits::OPEN_MESSAGE_MAX).await
            },
        ),
        Err(error) => log_malformed_descriptors(&error),
    }
}

/// Calls a tonic service, with the limits that apply to every request.
async fn call<S>(shared: &Shared, server: S, request: Request, max: u64) -> Response
where
    S: Service<Request<tonic::body::Body>, Error = Infallible> + Send,
    S::Future: Send,
    S::Response: IntoResponse,
{
    let time_limit = match admit(request.headers()) {
        Ok(time_limit) => time_limit,
        Err(problem) => return Refusal(problem).into_response(),
    };
    let (mut parts, body) = request.into_parts();
    // The message outlives the body. Its memory stays reserved until the response, or until the
    // handler releases it because the platform has the input.
    let reservation = body::reservation_of(shared, &parts.extensions);
    parts.extensions.insert(reservation.clone());
    let body = body::bounded(shared, reservation.clone(), body, max, status::of);
    let request = Request::from_parts(parts, tonic::body::Body::new(body));
    let answer = server.oneshot(request);
    let answered = match time_limit {
        None => answer.await,
        Some(time_limit) => match timeout(time_limit, answer).await {
            Ok(answered) => answered,
            Err(_) => {
                let late = Problem::new(request::DEADLINE, "grpc-timeout has passed");
                return Refusal(late).into_response();
            }
        },
    };
    drop(reservation);
    let Ok(answered) = answered;
    status::settle(answered.into_response())
}

/// Checks a call's headers, and returns its `grpc-timeout`.
fn admit(headers: &HeaderMap) -> Result<Option<Duration>, Problem> {
    let kind = headers.get(header::CONTENT_TYPE);
    let known: [&[u8]; 2] = [b"application/grpc", b"application/grpc+proto"];
    if !kind.is_some_and(|kind| known.contains(&kind.as_bytes())) {
        let detail = "this route takes gRPC: application/grpc or application/grpc+proto";
        return Err(Problem::new(request::CONTENT_TYPE, detail));
    }
    let Some(text) = headers.get("grpc-timeout") else {
        return Ok(None);
    };
    let read = text.to_str().ok().and_then(grpc_timeout);
    let detail = "grpc-timeout must be 1 to 8 digits and one of H M S m u n";
    read.map(Some)
        .ok_or_else(|| Problem::new(request::WAIT, detail))
}

/// Parses `grpc-timeout` in the standard's form: at most eight digits and a unit.
fn grpc_timeout(text: &str) -> Option<Duration> {
    let (digits, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    if !(1..=8).contains(&digits.len()) || !digits.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    let count: u64 = digits.parse().ok()?;
    Some(match unit {
        "H" => Duration::from_secs(count.saturating_mul(3600)),
        "M" => Duration::from_secs(count.saturating_mul(60)),
        "S" => Duration::from_secs(count),
        "m" => Duration::from_millis(count),
        "u" => Duration::from_micros(count),
        "n" => Duration::from_nanos(count),
        _ => return None,
    })
}

/// The caller that the guard has authenticated.
fn caller<T>(request: &tonic::Request<T>) -> Result<Caller, Problem> {
    let unguarded = || {
        Problem::new(
            aureole_api::codes::node::INTERNAL,
            "the handler needs a caller, but its route does not authenticate one",
        )
    };
    request
        .extensions()
        .get::<Caller>()
        .cloned()
        .ok_or_else(unguarded)
}
