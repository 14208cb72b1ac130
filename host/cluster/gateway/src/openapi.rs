//! The OpenAPI 3.1 document. It is generated from the table of operations, the types of
//! `aureole-api` and the table of error codes.
//!
//! ```text
//! operations ▸ write ▸ /openapi.json ▸ /docs
//! types (schemars) ┘         └ host/api/openapi.json, which a test keeps equal
//! ```

mod page;
mod write;

use std::sync::LazyLock;

use axum::{
    http::header,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use serde_json::Value;

pub(crate) use page::{page, script, style};

use crate::routes::operations;

/// The document of this build.
#[must_use]
pub fn document() -> Value {
    write::document(&operations::all())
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
