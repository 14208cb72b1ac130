//! Serves the page that verifies proof files at `/verify`, and its npm package's files for the console.
//!
//! None needs a key: the recipient of a proof has no account.

use std::sync::LazyLock;

use aureole_ledger::Digest;
use aureole_verbs::entity_tag;
use aureole_verify_page::{INDEX_JS, VERIFIER_BIN, WORKER_JS};
use axum::{
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse as _, Response},
};

use crate::answer::{Answer, names};
use crate::extract::Segment;

/// The page has its own policy, so that a saved copy keeps it. Only a header can forbid frames.
const PAGE_POLICY: &str = "frame-ancestors 'none'";

/// A worker has the policy of its script: it may compile WebAssembly, and nothing else.
const WORKER_POLICY: &str = "default-src 'none'; script-src 'wasm-unsafe-eval'";

const SCRIPT: &str = "text/javascript; charset=utf-8";

static PAGE: LazyLock<String> = LazyLock::new(|| aureole_verify_page::page(None));

/// One tag for all files, because they work only together.
static TAG: LazyLock<String> =
    LazyLock::new(|| entity_tag(&Digest::of([PAGE.as_str(), INDEX_JS].concat().as_bytes())));

/// The page.
pub(crate) async fn page(request: HeaderMap) -> Response {
    let kind = "text/html; charset=utf-8";
    answer(&request, kind, PAGE_POLICY, PAGE.as_bytes())
}

/// A file of the package.
pub(crate) async fn file(segment: Segment, request: HeaderMap) -> Answer {
    let (kind, bytes) = match segment.text() {
        "index.js" => (SCRIPT, INDEX_JS.as_bytes()),
        "worker.js" => (SCRIPT, WORKER_JS.as_bytes()),
        "verifier.bin" => ("application/octet-stream", VERIFIER_BIN),
        _ => {
            let code = aureole_api::codes::request::ROUTE;
            return Err(aureole_api::Problem::new(code, "the verifier has no such file").into());
        }
    };
    Ok(answer(&request, kind, WORKER_POLICY, bytes))
}

fn answer(request: &HeaderMap, kind: &str, policy: &str, bytes: &'static [u8]) -> Response {
    let headers = [
        (header::ETAG, TAG.as_str()),
        (header::CACHE_CONTROL, "no-cache"),
        (header::CONTENT_SECURITY_POLICY, policy),
    ];
    if names(request, &header::IF_NONE_MATCH, &TAG) {
        return (StatusCode::NOT_MODIFIED, headers).into_response();
    }
    (headers, [(header::CONTENT_TYPE, kind)], bytes).into_response()
}
