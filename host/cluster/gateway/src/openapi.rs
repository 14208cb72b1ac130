//! The OpenAPI 3.1 document. It is generated from the table of operations, the types of
//! `aureole-api` and the table of error codes.
//!
//! ```text
//! routes ──┐ (one operation each: a test walks both)
//! operations ▸ write ▸ /openapi.json ▸ /docs
//! types (schemars) ─┘        └ host/api/openapi.json, which a test keeps equal
//! ```

mod circuits;
mod node;
mod operation;
mod page;
mod parameters;
mod plugins;
mod proofs;
mod receipts;
mod refusals;
mod rollout;
mod tasks;
mod tenants;
mod webhooks;
mod write;

use std::sync::LazyLock;

use axum::{
    http::header,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use serde_json::Value;

pub(crate) use page::{page, script, style};

use crate::routes;
use operation::Operation;

/// Every operation, in document order, with the roles from the route table.
fn operations() -> Vec<Operation> {
    let mut operations = [
        plugins::operations(),
        circuits::operations(),
        rollout::operations(),
        tasks::operations(),
        proofs::operations(),
        receipts::operations(),
        webhooks::operations(),
        tenants::operations(),
        node::operations(),
    ]
    .concat();
    for (method, path, access) in routes::table() {
        let is_row =
            |operation: &&mut Operation| operation.method == method && operation.path == path;
        if let Some(operation) = operations.iter_mut().find(is_row) {
            operation.access = access;
        }
    }
    operations
}

/// The document of this build.
#[must_use]
pub fn document() -> Value {
    write::document(&operations())
}

/// `/openapi.json`: the document, serialised once.
pub(crate) async fn file() -> Response {
    static BYTES: LazyLock<Bytes> =
        LazyLock::new(|| serde_json::to_vec(&document()).unwrap_or_default().into());
    let headers = [
        (header::CONTENT_TYPE, "application/json"),
        (header::CACHE_CONTROL, "no-cache"),
    ];
    (headers, BYTES.clone()).into_response()
}
