//! `/plugins`: upload, list, show, retire.

use std::time::Duration;

use aureole_api::{
    Problem,
    codes::{node, plugin},
    rest::{PluginRef, PluginState},
};
use aureole_verbs::{GetPlugin, RetirePlugin};
use axum::{
    Extension, Json,
    extract::{Request, State},
    http::{HeaderMap, StatusCode, header},
    response::IntoResponse as _,
};

use crate::{
    Caller,
    answer::{self, Answer, Created},
    body::read_component,
    extract::{NoParameters, Segment, StrictQuery, Versioned, Wait, idempotency_key},
    shared::Shared,
};

/// Uploads a component and waits for its inspection: 201 if it is new, 200 if it existed, 202 while
/// it is still being inspected, or the inspection's problem if it is rejected.
pub(super) async fn put(
    State(shared): State<Shared>,
    caller: Caller,
    StrictQuery(wait): StrictQuery<Wait>,
    request: Request,
) -> Answer {
    let wait = wait.or(shared.config.wait_default)?;
    // The digest identifies a component, so the key is only validated.
    idempotency_key(request.headers())?;
    let (upload, reservation) = read_component(&shared, request).await?;
    let (plugin, new) = shared.perform(&caller, upload).await?;
    // The platform has the component, so release its memory before waiting for the inspection.
    reservation.release();
    let plugin = shared.inspected(&caller, plugin, wait).await?;
    let status = match plugin.state {
        PluginState::Inspecting => StatusCode::ACCEPTED,
        PluginState::Rejected => return Err(rejected(plugin.problem).into()),
        PluginState::Ready | PluginState::Retired if new => StatusCode::CREATED,
        PluginState::Ready | PluginState::Retired => StatusCode::OK,
    };
    let location = [(
        header::LOCATION,
        format!("/api/v1/plugins/{}", plugin.digest),
    )];
    Ok((status, location, Extension(Created(new)), Json(plugin)).into_response())
}

/// A rejection without a reason is an internal error.
pub(super) fn rejected(problem: Option<Problem>) -> Problem {
    problem.unwrap_or_else(|| Problem::new(node::INTERNAL, "rejected without a reason"))
}

pub(super) async fn show(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    StrictQuery(wait): StrictQuery<Wait>,
    headers: HeaderMap,
) -> Answer {
    find(&shared, &caller, segment.plugin()?, &wait, &headers).await
}

pub(super) async fn show_version(
    State(shared): State<Shared>,
    caller: Caller,
    Versioned(plugin): Versioned,
    StrictQuery(wait): StrictQuery<Wait>,
    headers: HeaderMap,
) -> Answer {
    find(&shared, &caller, plugin, &wait, &headers).await
}

async fn find(
    shared: &Shared,
    caller: &Caller,
    plugin: PluginRef,
    wait: &Wait,
    headers: &HeaderMap,
) -> Answer {
    let wait = wait.or(Duration::ZERO)?;
    let plugin = shared.perform(caller, GetPlugin { plugin, wait });
    answer::document(&plugin.await?, headers)
}

pub(super) async fn retire(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    headers: HeaderMap,
) -> Answer {
    let plugin = segment.plugin()?;
    if !plugin.is_exact() {
        let detail = format!("{plugin} may mean several versions: name one");
        return Err(Problem::new(plugin::VERSION_REQUIRED, detail).into());
    }
    retire_exactly(&shared, &caller, plugin, &headers).await
}

pub(super) async fn retire_version(
    State(shared): State<Shared>,
    caller: Caller,
    Versioned(plugin): Versioned,
    _: StrictQuery<NoParameters>,
    headers: HeaderMap,
) -> Answer {
    retire_exactly(&shared, &caller, plugin, &headers).await
}

async fn retire_exactly(
    shared: &Shared,
    caller: &Caller,
    plugin: PluginRef,
    headers: &HeaderMap,
) -> Answer {
    let current = GetPlugin::now(plugin.clone());
    let current = shared.perform(caller, current);
    let only_if = answer::condition(headers, current).await?;
    let retired = shared.perform(caller, RetirePlugin { plugin, only_if });
    Ok(Json(retired.await?).into_response())
}
