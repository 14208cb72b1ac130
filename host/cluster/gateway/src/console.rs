//! Serves the web console at `/console`. Its files in `host/cluster/gateway/console` are embedded in the
//! binary. It calls only this node's REST API, has no build step, and loads nothing from elsewhere.
//!
//! The content security policy allows only the console's own script and style files, and no inline
//! code. So a tenant's text cannot run, even if it were parsed as markup.

use std::sync::LazyLock;

use axum::{
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse as _, Response},
};

use crate::{answer::Answer, extract::Segment, page_files::PageFiles};

/// The console's path. It is relative, because a proxy may offer the node below a path.
const PATH: &str = "console";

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
const FILES: [(&str, &str); 37] = files![
    "index.html" "style.css" "parts.css" "icon.svg"
    "api.js" "app.js" "changes.js" "charts.js" "dom.js" "draft.js" "exact.js" "format.js"
    "live.js" "log.js" "reading.js" "recent.js" "schema-form.js" "sha256.js" "snippets.js" "ui.js"
    "pages/audit.js" "pages/circuit.js" "pages/failures.js" "pages/keys.js" "pages/login.js"
    "pages/overview.js" "pages/plugin.js" "pages/plugins.js" "pages/receipts.js" "pages/task.js"
    "pages/tasks.js" "pages/tenant.js" "pages/tenants.js" "pages/trial.js" "pages/verification.js"
    "pages/webhooks.js" "pages/workers.js"
];

static CONSOLE: LazyLock<PageFiles> = LazyLock::new(|| {
    let mut files = PageFiles::new(POLICY);
    for (name, text) in FILES {
        files.add(name, text);
    }
    files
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
    CONSOLE.page(&headers).await
}

/// A script, a style sheet or the icon.
pub(crate) async fn file(segment: Segment, headers: HeaderMap) -> Answer {
    CONSOLE.file(segment.text(), &headers).await
}
