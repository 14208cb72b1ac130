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

use crate::answer::{Answer, names};

/// The file name of the page itself.
const PAGE: &str = "index.html";

/// A page with its files.
pub(crate) struct PageFiles {
    /// The content security policy.
    policy: &'static str,
    /// Each file's ETag and bytes.
    by_name: BTreeMap<String, (String, Bytes)>,
}

impl PageFiles {
    pub(crate) fn new(policy: &'static str) -> Self {
        let by_name = BTreeMap::new();
        Self { policy, by_name }
    }

    /// Adds a file, and returns its digest.
    pub(crate) fn add(&mut self, name: &str, bytes: impl Into<Bytes>) -> Digest {
        let bytes = bytes.into();
        let digest = Digest::of(&bytes);
        self.by_name
            .insert(name.to_owned(), (entity_tag(&digest), bytes));
        digest
    }

    pub(crate) fn page(&self, request: &HeaderMap) -> Answer {
        self.answer(PAGE, request)
    }

    pub(crate) fn file(&self, name: &str, request: &HeaderMap) -> Answer {
        match name {
            // The page has only one URL, so that relative links always resolve the same way.
            PAGE => Err(unknown().into()),
            name => self.answer(name, request),
        }
    }

    fn answer(&self, name: &str, request: &HeaderMap) -> Answer {
        let (tag, bytes) = self.by_name.get(name).ok_or_else(unknown)?;
        let headers = [
            (header::ETAG, tag.as_str()),
            // Revalidate on every load: the page and its scripts must come from the same build.
            (header::CACHE_CONTROL, "no-cache"),
            (header::CONTENT_SECURITY_POLICY, self.policy),
            (header::REFERRER_POLICY, "no-referrer"),
            (header::X_FRAME_OPTIONS, "DENY"),
        ];
        if names(request, &header::IF_NONE_MATCH, tag) {
            return Ok((StatusCode::NOT_MODIFIED, headers).into_response());
        }
        Ok((headers, [(header::CONTENT_TYPE, kind(name))], bytes.clone()).into_response())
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
        _ => "application/octet-stream",
    }
}
