//! The routes for rolling out a plugin: its settings, and the checks before a change.

use aureole_verbs::{ConfigurePlugin, PreflightPlugin};
use axum::{
    Json,
    extract::{Request, State},
    http::StatusCode,
    response::IntoResponse as _,
};

use crate::{
    Caller,
    answer::Answer,
    body::read_json,
    extract::{NoParameters, Segment, StrictQuery},
    json,
    shared::Shared,
};

pub(super) async fn configure(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let verb = ConfigurePlugin {
        plugin: segment.plugin()?,
        change: json::typed(read_json(&shared, request).await?.value)?,
    };
    Ok(Json(shared.perform(&caller, verb).await?).into_response())
}

pub(super) async fn preflight(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let plugin = segment.plugin()?;
    let body = read_json(&shared, request).await?;
    let plan = json::typed(body.value)?;
    shared
        .perform(&caller, PreflightPlugin { plugin, plan })
        .await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
