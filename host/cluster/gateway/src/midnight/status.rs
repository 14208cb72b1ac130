//! The routes that describe the server, with the fields of Midnight's server.

use std::{
    sync::Arc,
    time::{SystemTime, UNIX_EPOCH},
};

use aureole_api::rest::Timestamp;
use aureole_verbs::GetMe;
use axum::{
    Extension, Json,
    http::{HeaderMap, StatusCode},
    response::IntoResponse as _,
};
use serde_json::{Value, json};

use super::{Midnight, work::Work};
use crate::{answer::Answer, cors::is_allowed};

pub(super) async fn health() -> Json<Value> {
    Json(json!({"status": "ok", "timestamp": timestamp()}))
}

pub(super) async fn version(Extension(settings): Extension<Arc<Midnight>>) -> &'static str {
    settings.node.version().await
}

/// With a fallback server, clients get all the versions that it proves.
pub(super) async fn proof_versions(Extension(settings): Extension<Arc<Midnight>>) -> String {
    if let Some(fallback) = &settings.fallback
        && let Some(versions) = fallback.proof_versions().await
    {
        return versions;
    }
    r#"["V2"]"#.to_owned()
}

/// The jobs are the tenant's tasks, and the capacity is its quota; 0 means unlimited.
pub(super) async fn ready(headers: HeaderMap, work: Work) -> Answer {
    let usage = work.once(GetMe).await?.usage;
    let capacity = usage.quotas.live_tasks;
    let has_room = capacity.is_none_or(|capacity| usage.live_tasks < capacity);
    let is_registered = *work.settings.registered.borrow();
    let obstacle = if work.settings.requests.is_closed() {
        Some("the server is stopping")
    } else if !is_registered {
        Some("the plugin zkir is being prepared")
    } else if !has_room {
        Some("the tenant is at its quota of unfinished tasks")
    } else {
        work.settings.node.obstacle().await
    };
    let (code, status) = match obstacle {
        None => (StatusCode::OK, "ok"),
        Some(_) => (StatusCode::SERVICE_UNAVAILABLE, "busy"),
    };
    let mut document = json!({
        "status": status,
        "jobCapacity": capacity.unwrap_or(0),
        "timestamp": timestamp(),
    });
    // The counts show when a wallet pays, so `*` does not give them to every page.
    let listed = Vec::from_iter(
        work.settings
            .origins
            .iter()
            .filter(|it| *it != "*")
            .cloned(),
    );
    if is_allowed(&listed, &headers) {
        document["jobsProcessing"] = usage.running.into();
        document["jobsPending"] = usage.live_tasks.saturating_sub(usage.running).into();
    }
    if let Some(obstacle) = obstacle {
        document["reason"] = obstacle.into();
    }
    Ok((code, Json(document)).into_response())
}

pub(super) fn millis(time: SystemTime) -> u64 {
    let since = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// The time in the form `2026-01-31 12:00:00.000 +00:00:00`.
fn timestamp() -> String {
    let now = Timestamp::from_millis(millis(SystemTime::now())).to_string();
    now.replace('T', " ").replace('Z', " +00:00:00")
}
