//! Turns results and problems into HTTP responses.
//!
//! A handler's error is carried as an extension of an empty response. [`render`] writes the body
//! once the request id is known. So every error has an id, and no other code writes error bodies.

use aureole_api::{MEDIA_TYPE, Problem, codes};
use aureole_ledger::Digest;
use aureole_verbs::{Blob, Condition, entity_tag};
use axum::{
    body::Body,
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use serde::Serialize;

/// The result of a handler.
pub(crate) type Answer = Result<Response, Refusal>;

/// A problem that will become a response.
#[derive(Clone, Debug)]
pub(crate) struct Refusal(pub(crate) Problem);

/// A response extension: whether the request created the resource. gRPC replies report this in a
/// field, even when the status is 202.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Created(pub(crate) bool);

impl From<Problem> for Refusal {
    fn from(problem: Problem) -> Self {
        Self(problem)
    }
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let mut response = Response::new(Body::empty());
        *response.status_mut() = status(&self.0);
        response.extensions_mut().insert(self);
        response
    }
}

/// Writes the problem of a refused request into its response.
pub(crate) fn render(mut response: Response, request_id: &str) -> (Response, Option<Problem>) {
    let Some(Refusal(problem)) = response.extensions_mut().remove::<Refusal>() else {
        return (response, None);
    };
    let problem = problem.of_request(request_id);
    let body = serde_json::to_vec(&problem).unwrap_or_default();
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
    headers.insert(header::CONTENT_LENGTH, body.len().into());
    if let Some(seconds) = problem.retry_seconds() {
        headers.insert(header::RETRY_AFTER, seconds.into());
    }
    if problem.status() == 401 {
        let scheme = HeaderValue::from_static("Bearer");
        headers.insert(header::WWW_AUTHENTICATE, scheme);
    }
    // Close the connection instead of reading the rest of the refused body.
    if leaves_a_body_unread(&problem) {
        headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    *response.body_mut() = body.into();
    (response, Some(problem))
}

fn leaves_a_body_unread(problem: &Problem) -> bool {
    [
        codes::request::TOO_LARGE,
        codes::plugin::TOO_LARGE,
        codes::request::TIMEOUT,
        codes::request::PLAIN_HTTP,
        codes::access::UNAUTHENTICATED,
        codes::access::FORBIDDEN,
    ]
    .into_iter()
    .any(|code| problem.is(code))
}

fn status(problem: &Problem) -> StatusCode {
    StatusCode::from_u16(problem.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
}

/// A JSON response with an ETag of its bytes; `304` if the client's copy is current.
///
/// # Errors
/// When the document cannot be serialised, which is a bug.
pub(crate) fn document(document: &impl Serialize, request: &HeaderMap) -> Answer {
    let bytes = written(document)?;
    let tag = entity_tag(&Digest::of(&bytes));
    let headers = [
        (header::ETAG, tag.clone()),
        (header::CACHE_CONTROL, "private, no-cache".into()),
    ];
    if names(request, &header::IF_NONE_MATCH, &tag) {
        return Ok((StatusCode::NOT_MODIFIED, headers).into_response());
    }
    let kind = [(header::CONTENT_TYPE, "application/json")];
    Ok((headers, kind, bytes).into_response())
}

/// Reads the preconditions of a change. `If-Match` names the state that the client has seen;
/// `If-None-Match: *` means that the document must not exist yet.
///
/// The leader checks the condition atomically with the change. A leader of release 646502ce does
/// not, so the gateway also checks it against `current`.
///
/// # Errors
/// Those of [`Condition::check`].
pub(crate) async fn condition<T: Serialize>(
    request: &HeaderMap,
    current: impl Future<Output = Result<T, Problem>>,
) -> Result<Condition, Problem> {
    let listed = |header: &HeaderName| {
        let tags = tags(request, header).map(str::to_owned);
        request.contains_key(header).then(|| tags.collect())
    };
    let only_if = Condition {
        is: listed(&header::IF_MATCH),
        is_not: listed(&header::IF_NONE_MATCH),
    };
    if !only_if.is_any() {
        only_if.check(current.await)?;
    }
    Ok(only_if)
}

fn written(document: &impl Serialize) -> Result<Vec<u8>, Problem> {
    serde_json::to_vec(document).map_err(|error| {
        tracing::error!(%error, "could not serialise a response");
        Problem::new(
            codes::node::INTERNAL,
            "the node could not serialise the response",
        )
    })
}

/// A binary response with its digest as the ETag; `304` if the client's copy is current.
pub(crate) fn blob(blob: Blob, request: &HeaderMap) -> Response {
    binary(&blob.digest, blob.bytes.into(), request)
}

/// As [`blob`], with a body that may be a stream.
pub(crate) fn binary(digest: &Digest, body: Body, request: &HeaderMap) -> Response {
    let tag = entity_tag(digest);
    let headers = [
        (header::ETAG, tag.clone()),
        (header::CACHE_CONTROL, "private, no-cache".into()),
    ];
    if names(request, &header::IF_NONE_MATCH, &tag) {
        return (StatusCode::NOT_MODIFIED, headers).into_response();
    }
    let kind = [(header::CONTENT_TYPE, "application/octet-stream")];
    (headers, kind, body).into_response()
}

/// Whether a header lists this ETag, or `*`.
pub(crate) fn names(request: &HeaderMap, header: &HeaderName, tag: &str) -> bool {
    tags(request, header).any(|each| each == tag || each == "*")
}

/// The ETags in a header.
fn tags<'a>(request: &'a HeaderMap, header: &HeaderName) -> impl Iterator<Item = &'a str> {
    let values = request.get_all(header).into_iter();
    let lists = values.filter_map(|value| value.to_str().ok());
    lists
        .flat_map(|list| list.split(','))
        .map(|each| each.trim().trim_start_matches("W/"))
}
