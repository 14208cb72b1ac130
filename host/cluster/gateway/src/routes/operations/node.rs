//! OpenAPI operations for the node itself: error codes, health, this document and the console.

use aureole_api::{
    codes::{Code, request},
    rest::{CodeTable, Health, Live},
};
use axum::http::Method;

use super::{
    operation::{Header, Operation, Shape},
    parameters,
};

const TAG: &str = "node";

/// The headers of a cacheable response.
const ETAG: &[Header] = &[Header::Etag];

pub(super) fn operations() -> Vec<Operation> {
    let get = |id, path| Operation::new(TAG, id, Method::GET, path);
    let mut operations = vec![
        get("listErrors", "/api/v1/errors")
            .says("Lists all error codes", "")
            .answers::<CodeTable>(200, &[], "The codes."),
        get("showError", "/api/v1/errors/{code}")
            .says(
                "Explains an error code",
                "The `type` of a problem document links here.",
            )
            .with(parameters::code())
            .answers::<Code>(200, &[], "The code.")
            .refuses([request::ROUTE]),
        get("live", "/health/live")
            .says("Checks that the process is running", "")
            .answers::<Live>(200, &[], "The process is running."),
        get("ready", "/health/ready")
            .says(
                "Checks whether the node accepts work",
                "It needs no key. With a valid one, the answer also has the version, the node's id and each check's `detail`.",
            )
            .answers::<Health>(200, &[], "The node is ready.")
            .answers::<Health>(503, &[], "The node is not ready; `checks` shows why."),
        get("openapi", "/openapi.json")
            .says("Returns this document", "")
            .replies(200, "application/json", Shape::Json, &[], "OpenAPI 3.1."),
        get("docs", "/docs")
            .says(
                "Shows this document as a web page",
                "The page loads nothing from other servers.",
            )
            .replies(200, "text/html; charset=utf-8", Shape::Text, &[], "A page."),
        get("docsScript", "/docs/page.js")
            .says("Returns the script of the `/docs` page", "")
            .replies(
                200,
                "text/javascript; charset=utf-8",
                Shape::Text,
                &[],
                "A script.",
            ),
        get("docsStyle", "/docs/page.css")
            .says("Returns the style sheet of the `/docs` page", "")
            .replies(
                200,
                "text/css; charset=utf-8",
                Shape::Text,
                &[],
                "A style sheet.",
            ),
    ];
    operations.extend(console());
    operations.extend(verifier_and_prover());
    operations
}

/// The console is not part of the API. It is listed so that the document has every route.
fn console() -> [Operation; 3] {
    let get = |id, path| Operation::new(TAG, id, Method::GET, path);
    let file = get("consoleFile", "/console/{*file}")
        .says(
            "Returns a script, a style sheet or the icon of the console",
            "",
        )
        .with(parameters::console_file())
        .with(parameters::if_none_match());
    let kinds = [
        "text/javascript; charset=utf-8",
        "text/css; charset=utf-8",
        "image/svg+xml",
    ];
    let file = kinds.into_iter().fold(file, |file, media| {
        file.replies(200, media, Shape::Text, ETAG, "A file.")
    });
    [
        get("root", "/")
            .says("Redirects to the console", "")
            .replies(
                307,
                "",
                Shape::Empty,
                &[Header::Location],
                "A redirect to `/console`.",
            ),
        get("console", "/console")
            .says(
                "Shows the console",
                "A web page that calls this API with the key that the user enters.",
            )
            .with(parameters::if_none_match())
            .replies(
                200,
                "text/html; charset=utf-8",
                Shape::Text,
                ETAG,
                "A page.",
            )
            .replies(304, "", Shape::Empty, ETAG, "Not modified."),
        file.replies(304, "", Shape::Empty, ETAG, "Not modified."),
    ]
}

/// The pages that verify and prove in the browser, and their files.
fn verifier_and_prover() -> [Operation; 4] {
    let get = |id, path| Operation::new(TAG, id, Method::GET, path);
    let page = |id, path| {
        get(id, path).replies(
            200,
            "text/html; charset=utf-8",
            Shape::Text,
            ETAG,
            "A page.",
        )
    };
    let file = |id, path| {
        get(id, path)
            .replies(
                200,
                "text/javascript; charset=utf-8",
                Shape::Text,
                ETAG,
                "A file.",
            )
            .replies(
                200,
                "application/octet-stream",
                Shape::Bytes,
                ETAG,
                "A file.",
            )
    };
    [
        page("verifyPage", "/verify").says(
            "Shows the verifier",
            "A web page that verifies a proof file in the browser.",
        ),
        file("verifyFile", "/verify/{*file}")
            .says("Returns a script or the module of the verifier", "")
            .with(parameters::verifier_file()),
        page("provePage", "/prove").says(
            "Shows the prover",
            "A web page that makes a proof in the browser.",
        ),
        file("proveFile", "/prove/{*file}")
            .says(
                "Returns a script, a module or a first-party plugin for the prover",
                "",
            )
            .with(parameters::console_file())
            .replies(200, "application/json", Shape::Json, ETAG, "A file.")
            .replies(
                200,
                "text/plain; charset=utf-8",
                Shape::Text,
                ETAG,
                "A file.",
            ),
    ]
    .map(|operation| {
        operation.with(parameters::if_none_match()).replies(
            304,
            "",
            Shape::Empty,
            ETAG,
            "Not modified.",
        )
    })
}
