//! Serves the web console at `/console`. Its files in `host/cluster/gateway/console` are embedded in the
//! binary. It calls only this node's REST API, has no build step, and loads nothing from elsewhere.
//!
//! The content security policy allows only the console's own script and style files, and no inline
//! code. So a tenant's text cannot run, even if it were parsed as markup.

use std::{collections::BTreeMap, sync::LazyLock};

use aureole_api::{Problem, codes::request};
use aureole_ledger::Digest;
use aureole_verbs::entity_tag;
use axum::{
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse as _, Response},
};

use crate::{
    answer::{Answer, names},
    extract::Segment,
};

/// The console's path. It is relative, because a proxy may offer the node below a path.
const PATH: &str = "console";

/// The file name of the page itself.
const PAGE: &str = "index.html";

/// The content security policy.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
    img-src 'self' blob: data:; connect-src 'self'; form-action 'none'; frame-ancestors 'none'; \
    base-uri 'none'";

macro_rules! files {
    ($($name:literal)*) => {
        [$(($name, include_str!(concat!("../console/", $name)))),*]
    };
}

/// Every file, by its path below [`PATH`].
const FILES: [(&str, &str); 34] = files![
    "index.html" "style.css" "parts.css" "icon.svg"
    "api.js" "app.js" "charts.js" "dom.js" "exact.js" "format.js"
    "log.js" "reading.js" "recent.js" "schema-form.js" "sha256.js" "snippets.js" "ui.js"
    "pages/audit.js" "pages/circuit.js" "pages/failures.js" "pages/keys.js" "pages/login.js"
    "pages/overview.js" "pages/plugin.js" "pages/plugins.js" "pages/receipts.js" "pages/task.js"
    "pages/tasks.js" "pages/tenant.js" "pages/tenants.js" "pages/trial.js" "pages/verification.js"
    "pages/webhooks.js" "pages/workers.js"
];

/// A file, ready to be served.
struct File {
    kind: &'static str,
    text: &'static str,
    tag: String,
}

static BY_NAME: LazyLock<BTreeMap<&'static str, File>> = LazyLock::new(|| {
    let each = FILES.into_iter().map(|(name, text)| {
        let tag = entity_tag(&Digest::of(text.as_bytes()));
        let kind = kind(name);
        (name, File { kind, text, tag })
    });
    each.collect()
});

/// `/`: redirects to the console.
pub(crate) async fn root() -> Response {
    let headers = [
        (header::LOCATION, PATH),
        (header::CACHE_CONTROL, "no-cache"),
    ];
    (StatusCode::TEMPORARY_REDIRECT, headers).into_response()
}

/// The page.
pub(crate) async fn page(headers: HeaderMap) -> Answer {
    answer(PAGE, &headers)
}

/// A script, a style sheet or the icon.
pub(crate) async fn file(segment: Segment, headers: HeaderMap) -> Answer {
    match segment.text() {
        // The page has only one URL, so that relative links always resolve the same way.
        PAGE => Err(unknown().into()),
        name => answer(name, &headers),
    }
}

fn answer(name: &str, request: &HeaderMap) -> Answer {
    let file = BY_NAME.get(name).ok_or_else(unknown)?;
    let headers = [
        (header::ETAG, file.tag.as_str()),
        // Revalidate on every load: the page and its scripts must come from the same build.
        (header::CACHE_CONTROL, "no-cache"),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::REFERRER_POLICY, "no-referrer"),
        (header::X_FRAME_OPTIONS, "DENY"),
    ];
    if names(request, &header::IF_NONE_MATCH, &file.tag) {
        return Ok((StatusCode::NOT_MODIFIED, headers).into_response());
    }
    let kind = [(header::CONTENT_TYPE, file.kind)];
    Ok((headers, kind, file.text).into_response())
}

fn unknown() -> Problem {
    Problem::new(request::ROUTE, "the console has no such file")
}

fn kind(name: &str) -> &'static str {
    match name.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => "text/javascript; charset=utf-8",
    }
}
