//! The operations for the node itself: error codes, health, this document and the console.

use aureole_api::{
    codes::{Code, request},
    rest::{CodeTable, Health, Live},
};

use super::{
    Route,
    operation::{Header, Operation, Shape},
    parameters,
};
use crate::{Access::Open, console, openapi, prove_page, routes, verify_page};

const TAG: &str = "node";

/// The headers of a cacheable response.
const ETAG: &[Header] = &[Header::Etag];

pub(super) fn operations() -> Vec<Operation> {
    let mut operations = vec![
        Route::get(TAG, "listErrors", "/api/v1/errors")
            .handled_by(Open, routes::errors::list)
            .rpc("/aureole.v1.Errors/ListErrors")
            .says("Lists all error codes", "")
            .answers::<CodeTable>(200, &[], "The codes."),
        Route::get(TAG, "showError", "/api/v1/errors/{code}")
            .handled_by(Open, routes::errors::show)
            .shares_rpc("/aureole.v1.Errors/ListErrors")
            .says(
                "Explains an error code",
                "The `type` of a problem document links here.",
            )
            .with(parameters::code())
            .answers::<Code>(200, &[], "The code.")
            .refuses([request::ROUTE]),
        Route::get(TAG, "live", "/health/live")
            .handled_by(Open, routes::health::live)
            .says("Checks that the process is running", "")
            .answers::<Live>(200, &[], "The process is running."),
        Route::get(TAG, "ready", "/health/ready")
            .handled_by(Open, routes::health::ready)
            .shares_rpc("/grpc.health.v1.Health/Check")
            .says(
                "Checks whether the node accepts work",
                "It needs no key. With a valid one, the answer also has the version, the node's \
                 id and each check's `detail`.",
            )
            .answers::<Health>(200, &[], "The node is ready.")
            .answers::<Health>(503, &[], "The node is not ready; `checks` shows why."),
        Route::get(TAG, "openapi", "/openapi.json")
            .handled_by(Open, openapi::file)
            .shares_rpc("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo")
            .says("Returns this document", "")
            .replies(200, "application/json", Shape::Json, &[], "OpenAPI 3.1."),
        Route::get(TAG, "docs", "/docs")
            .handled_by(Open, openapi::page)
            .says(
                "Shows this document as a web page",
                "The page loads nothing from other servers.",
            )
            .replies(200, "text/html; charset=utf-8", Shape::Text, &[], "A page."),
        Route::get(TAG, "docsScript", "/docs/page.js")
            .handled_by(Open, openapi::script)
            .says("Returns the script of the `/docs` page", "")
            .replies(
                200,
                "text/javascript; charset=utf-8",
                Shape::Text,
                &[],
                "A script.",
            ),
        Route::get(TAG, "docsStyle", "/docs/page.css")
            .handled_by(Open, openapi::style)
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
    let file = Route::get(TAG, "consoleFile", "/console/{*file}")
        .handled_by(Open, console::file)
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
        Route::get(TAG, "root", "/")
            .handled_by(Open, console::root)
            .says("Redirects to the console", "")
            .replies(
                307,
                "",
                Shape::Empty,
                &[Header::Location],
                "A redirect to `/console`.",
            ),
        Route::get(TAG, "console", "/console")
            .handled_by(Open, console::page)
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
    let page = |operation: Operation| {
        operation.replies(
            200,
            "text/html; charset=utf-8",
            Shape::Text,
            ETAG,
            "A page.",
        )
    };
    let file = |operation: Operation| {
        operation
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
        Route::get(TAG, "verifyPage", "/verify")
            .handled_by(Open, verify_page::page)
            .like(page)
            .says(
                "Shows the verifier",
                "A web page that verifies a proof file in the browser.",
            ),
        Route::get(TAG, "verifyFile", "/verify/{*file}")
            .handled_by(Open, verify_page::file)
            .like(file)
            .says("Returns a script or the module of the verifier", "")
            .with(parameters::verifier_file()),
        Route::get(TAG, "provePage", "/prove")
            .handled_by(Open, prove_page::page)
            .like(page)
            .says(
                "Shows the prover",
                "A web page that makes a proof in the browser.",
            ),
        Route::get(TAG, "proveFile", "/prove/{*file}")
            .handled_by(Open, prove_page::file)
            .like(file)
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
