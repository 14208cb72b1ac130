//! The routes for rolling out a plugin: its settings, its circuits, and the checks before a change.

use aureole_verbs::{
    ConfigurePlugin, GetPluginSettings, KeepCircuit, ListCeremonies, PreflightPlugin,
};
use axum::{
    Json,
    extract::{Request, State},
    http::StatusCode,
    response::IntoResponse as _,
};

use super::plain::{all, one};
use super::{Row, get, post, put};
use crate::{
    Caller,
    access::of,
    answer::Answer,
    body::read_json,
    extract::{NoParameters, Segment, StrictQuery},
    json,
    shared::Shared,
};

pub(super) fn rows() -> Vec<Row> {
    let settings = "/api/v1/plugins/{plugin}/settings";
    vec![
        get(
            settings,
            of::<GetPluginSettings>(),
            one(|path| path.plugin().map(|plugin| GetPluginSettings { plugin })),
        )
        .rpc("/aureole.v1.Plugins/GetPluginSettings"),
        put(settings, of::<ConfigurePlugin>(), configure)
            .rpc("/aureole.v1.Plugins/ConfigurePlugin"),
        post(
            "/api/v1/plugins/{plugin}/preflight",
            of::<PreflightPlugin>(),
            preflight,
        )
        .rpc("/aureole.v1.Plugins/PreflightPlugin"),
        post(
            "/api/v1/circuits/{circuit}/keep",
            of::<KeepCircuit>(),
            one(|path| path.circuit().map(|circuit| KeepCircuit { circuit })),
        )
        .rpc("/aureole.v1.Circuits/KeepCircuit"),
        get(
            "/api/v1/ceremonies",
            of::<ListCeremonies>(),
            all(ListCeremonies),
        )
        .rpc("/aureole.v1.Circuits/ListCeremonies"),
    ]
}

async fn configure(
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

async fn preflight(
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
