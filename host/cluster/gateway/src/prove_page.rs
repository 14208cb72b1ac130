//! Serves the page that proves in the browser at `/prove`, with its npm package and the first-party plugins.
//!
//! None needs a key: a voter has no account. All are parts of the program, and no tenant's plugin is among them.

use axum::{extract::State, http::HeaderMap, response::IntoResponse as _};
use serde_json::{Map, Value};

use crate::{answer::Answer, extract::Segment, page_files::PageFiles, shared::Shared};

/// The page and its workers may compile WebAssembly, and reach only this node.
const POLICY: &str = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src 'self'; \
    style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'none'; \
    frame-ancestors 'none'; base-uri 'none'";

/// Browsers give shared memory, and so threads, only to a page and workers with these headers.
const ISOLATION: [(&str, &str); 2] = [
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-embedder-policy", "require-corp"),
];

/// The page.
pub(crate) async fn page(State(shared): State<Shared>, request: HeaderMap) -> Answer {
    Ok((ISOLATION, files(&shared).page(&request).await?).into_response())
}

/// A script of the page, a file of the package, or a first-party plugin.
pub(crate) async fn file(
    State(shared): State<Shared>,
    segment: Segment,
    request: HeaderMap,
) -> Answer {
    Ok((
        ISOLATION,
        files(&shared).file(segment.text(), &request).await?,
    )
        .into_response())
}

/// The first request hashes the files, so that a node's start need not.
fn files(shared: &Shared) -> &PageFiles {
    shared.prove_page.get_or_init(|| {
        let mut files = PageFiles::new(POLICY);
        files.add("index.html", include_str!("../prove/index.html"));
        files.add("app.js", include_str!("../prove/app.js"));
        files.add("ballot.js", include_str!("../prove/ballot.js"));
        files.add("licences.txt", include_str!("../prove/licences.txt"));
        files.add("plugin.js", include_str!("../prove/plugin.js"));
        files.add("sources.js", include_str!("../prove/sources.js"));
        files.add("vote.css", include_str!("../prove/vote.css"));
        files.add("vote.js", include_str!("../prove/vote.js"));
        files.add("work.js", include_str!("../prove/work.js"));
        for (name, bytes) in aureole_prove_page::FILES {
            files.add(&format!("package/{name}"), *bytes);
        }
        let mut digests = Map::new();
        for (name, component) in (shared.config.first_party)() {
            let digest = files.add(&format!("plugins/{name}.wasm"), component);
            digests.insert(name.to_owned(), digest.to_string().into());
        }
        files.add("plugins.json", Value::from(digests).to_string());
        files
    })
}
