//! The files of a web page, which are embedded in the program.

use std::collections::BTreeMap;

use aureole_api::{Problem, codes::request};
use aureole_ledger::Digest;
use aureole_verbs::entity_tag;
use axum::{
    http::{HeaderMap, StatusCode, header},
    response::IntoResponse as _,
};
use bytes::Bytes;
use futures::future::{self, BoxFuture, FutureExt as _, Shared};

use crate::answer::{Answer, names};
use crate::gzip;

/// The file name of the page itself.
const PAGE: &str = "index.html";

/// A page with its files.
pub(crate) struct PageFiles {
    /// The content security policy.
    policy: &'static str,
    by_name: BTreeMap<String, File>,
}

struct File {
    tag: String,
    bytes: Bytes,
    /// Computed once, for the first client that accepts it.
    compressed: Shared<BoxFuture<'static, Option<Bytes>>>,
}

impl PageFiles {
    pub(crate) fn new(policy: &'static str) -> Self {
        let by_name = BTreeMap::new();
        Self { policy, by_name }
    }

    /// Adds a file, and returns its digest.
    pub(crate) fn add(&mut self, name: &str, bytes: impl Into<Bytes>) -> Digest {
        let bytes: Bytes = bytes.into();
        let digest = Digest::of(&bytes);
        let compressed = match name.rsplit('.').next() {
            // The prover's modules are compressed already, and curve points do not shrink.
            Some("bin" | "params") => future::ready(None).boxed(),
            _ => gzip::compress(bytes.clone()).boxed(),
        };
        let file = File {
            tag: entity_tag(&digest),
            bytes,
            compressed: compressed.shared(),
        };
        self.by_name.insert(name.to_owned(), file);
        digest
    }

    pub(crate) async fn page(&self, request: &HeaderMap) -> Answer {
        self.answer(PAGE, request).await
    }

    pub(crate) async fn file(&self, name: &str, request: &HeaderMap) -> Answer {
        match name {
            // The page has only one URL, so that relative links always resolve the same way.
            PAGE => Err(unknown().into()),
            name => self.answer(name, request).await,
        }
    }

    async fn answer(&self, name: &str, request: &HeaderMap) -> Answer {
        let file = self.by_name.get(name).ok_or_else(unknown)?;
        let headers = [
            (header::ETAG, file.tag.as_str()),
            // Revalidate on every load: the page and its scripts must come from the same build.
            (header::CACHE_CONTROL, "no-cache"),
            (header::CONTENT_SECURITY_POLICY, self.policy),
            (header::REFERRER_POLICY, "no-referrer"),
            (header::X_FRAME_OPTIONS, "DENY"),
        ];
        let kind = [(header::CONTENT_TYPE, kind(name))];
        let response = match names(request, &header::IF_NONE_MATCH, &file.tag) {
            true => (StatusCode::NOT_MODIFIED, headers).into_response(),
            false => (headers, kind, file.bytes.clone()).into_response(),
        };
        Ok(gzip::negotiate(request, response, file.compressed.clone()).await)
    }
}

fn unknown() -> Problem {
    Problem::new(request::ROUTE, "the page has no such file")
}

fn kind(name: &str) -> &'static str {
    match name.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        Some("js") => "text/javascript; charset=utf-8",
        Some("json") => "application/json",
        Some("txt") => "text/plain; charset=utf-8",
        _ => "application/octet-stream",
    }
}
