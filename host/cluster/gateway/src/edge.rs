//! Middleware for every request: assigns an id, takes a slot, catches panics, and writes one log
//! line without bodies, queries or values.

use std::{panic::AssertUnwindSafe, sync::Arc};

use aureole_api::{Problem, codes};
use aureole_telemetry::{TRACEPARENT, adopt, is_on};
use axum::{
    extract::{MatchedPath, Request, State},
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header},
    middleware::Next,
    response::{IntoResponse as _, Response},
};
use futures::FutureExt as _;
use tokio::time::Instant;
use tracing::{
    Instrument as _,
    field::{Empty, display},
};

use crate::{
    answer::{Refusal, render},
    client_address::{self, Client, Peer},
    grpc,
    limits::REQUEST_ID_MAX,
    midnight,
    shared::Shared,
};

/// The header with the request id, in requests and responses.
const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// The routes of gRPC's health service.
const GRPC_HEALTH: &str = "/grpc.health.v1.";

/// Runs one request.
pub(crate) async fn run(
    State(shared): State<Shared>,
    mut request: Request,
    next: Next,
) -> Response {
    let start = Instant::now();
    let id = request_id(request.headers());
    let method = request.method().clone();
    let is_midnight = request.extensions().get::<midnight::TextErrors>().is_some();
    let is_grpc = !is_midnight && grpc::is_grpc(request.headers());
    // Log the route's template, because the path is text from the client.
    let route = request.extensions().get::<MatchedPath>().cloned();
    let route = route.as_ref().map_or("none", MatchedPath::as_str);
    let peer = request.extensions().get::<Peer>().copied();
    let client = peer.map(|Peer(peer)| {
        let trusted = &shared.config.trusted_proxies;
        client_address::of(peer, request.headers(), trusted)
    });
    if let Some(client) = client {
        request.extensions_mut().insert(Client(client));
    }
    let span = tracing::info_span!(
        "request",
        otel.name = Empty,
        otel.kind = Empty,
        trace_id = Empty,
        status = Empty,
        request_id = %id,
        %method,
        route,
        client = client.map(display),
        tenant = Empty,
        credential = Empty
    );
    if is_on() {
        let name = format_args!("{method} {route}");
        span.record("otel.name", display(name));
        span.record("otel.kind", "server");
    }
    let parent = request.headers().get(TRACEPARENT);
    adopt(&span, parent.and_then(|parent| parent.to_str().ok()));
    let response = guarded(&shared, route, request, next)
        .instrument(span.clone())
        .await;
    let (mut response, problem) = if is_grpc {
        grpc::render(response)
    } else {
        render(response, &id)
    };
    if let Some(problem) = problem.as_ref().filter(|_| is_midnight) {
        span.in_scope(|| midnight::rewrite(&mut response, problem));
    }
    let headers = response.headers_mut();
    if let Ok(id) = HeaderValue::from_str(&id) {
        headers.insert(REQUEST_ID, id);
    }
    headers.insert(
        header::X_CONTENT_TYPE_OPTIONS,
        HeaderValue::from_static("nosniff"),
    );
    headers
        .entry(header::CACHE_CONTROL)
        .or_insert(HeaderValue::from_static("no-store"));
    let _entered = span.enter();
    // A failed gRPC call has HTTP status 200, so metrics use the problem's status.
    let status = problem.as_ref().filter(|_| is_grpc).map(Problem::status);
    let status = status.and_then(|status| StatusCode::from_u16(status).ok());
    let status = status.unwrap_or_else(|| response.status());
    if is_on() {
        span.record("status", status.as_u16());
    }
    let meters = &shared.config.meters;
    meters.answered(route, method.as_str(), status.as_str(), start.elapsed());
    log(&response, problem.as_ref(), start);
    response
}

/// Takes a slot, and turns a panic into a 500. Health checks need no slot: a busy node is alive.
async fn guarded(shared: &Shared, route: &str, request: Request, next: Next) -> Response {
    let _slot = match Arc::clone(&shared.requests).try_acquire_owned() {
        Ok(slot) => Some(slot),
        Err(_) if route.starts_with("/health/") || route.starts_with(GRPC_HEALTH) => None,
        Err(_) => {
            let busy = Problem::new(
                codes::node::BUSY,
                "this node has too many requests in progress",
            );
            return Refusal(busy).into_response();
        }
    };
    match AssertUnwindSafe(next.run(request)).catch_unwind().await {
        Ok(response) => response,
        Err(_) => {
            let problem = Problem::new(codes::node::INTERNAL, "the request's handler panicked");
            Refusal(problem).into_response()
        }
    }
}

/// An error's detail is logged only for status 500.
fn log(response: &Response, problem: Option<&Problem>, start: Instant) {
    let status = response.status().as_u16();
    let millis = start.elapsed().as_secs_f64() * 1000.0;
    let code = problem.map_or("", Problem::code);
    // A failed gRPC call has HTTP status 200.
    if status == 500 || problem.is_some_and(|problem| problem.status() == 500) {
        let detail = problem.map_or("", Problem::detail);
        tracing::error!(status, code, detail, millis, "answered");
    } else {
        tracing::info!(status, code, millis, "answered");
    }
}

/// The caller's id if it is harmless in logs and headers, else a fresh one.
pub(crate) fn request_id(headers: &HeaderMap) -> String {
    let given = headers.get(REQUEST_ID).and_then(|id| id.to_str().ok());
    match given {
        Some(id) if is_harmless(id) => id.to_owned(),
        _ => fresh_id(),
    }
}

fn is_harmless(id: &str) -> bool {
    let allowed = |b: u8| b.is_ascii_alphanumeric() || b"._-".contains(&b);
    !id.is_empty() && id.len() <= REQUEST_ID_MAX as usize && id.bytes().all(allowed)
}

fn fresh_id() -> String {
    let mut bytes = [0; 16];
    // Without randomness the id is all zeros. That is tolerable: it only labels log lines.
    if getrandom::fill(&mut bytes).is_err() {
        tracing::error!("could not get random bytes from the operating system");
    }
    format!("req_{}", hex::encode(bytes))
}
