//! `/errors`: the table of error codes. A problem's `type` links here.

use crate::{
    answer::Answer,
    extract::{NoParameters, Segment, StrictQuery},
};
use aureole_api::{
    Problem,
    codes::{self, request},
    rest::CodeTable,
};
use axum::{Json, response::IntoResponse as _};

pub(super) async fn list(_: StrictQuery<NoParameters>) -> Answer {
    Ok(Json(CodeTable {
        errors: codes::all().collect(),
    })
    .into_response())
}

pub(super) async fn show(segment: Segment, _: StrictQuery<NoParameters>) -> Answer {
    match codes::find(segment.text()) {
        Some(code) => Ok(Json(code).into_response()),
        None => Err(Problem::new(
            request::ROUTE,
            "no such error code; GET /api/v1/errors lists all",
        )
        .into()),
    }
}
