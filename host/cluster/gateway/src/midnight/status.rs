//! `/health` and `/ready`, with the fields of Midnight's server.

use std::time::{SystemTime, UNIX_EPOCH};

use aureole_api::rest::Timestamp;
use aureole_verbs::GetMe;
use axum::{Json, http::StatusCode, response::IntoResponse as _};
use serde_json::{Value, json};

use super::work::Work;
use crate::answer::Answer;

pub(super) async fn health() -> Json<Value> {
    Json(json!({"status": "ok", "timestamp": timestamp()}))
}

/// The jobs are the tenant's tasks, and the capacity is its quota; 0 means unlimited.
pub(super) async fn ready(work: Work) -> Answer {
    let usage = work.once(GetMe).await?.usage;
    let capacity = usage.quotas.live_tasks;
    let has_room = capacity.is_none_or(|capacity| usage.live_tasks < capacity);
    let (code, status) = match has_room && *work.settings.registered.borrow() {
        true => (StatusCode::OK, "ok"),
        false => (StatusCode::SERVICE_UNAVAILABLE, "busy"),
    };
    let document = json!({
        "status": status,
        "jobsProcessing": usage.running,
        "jobsPending": usage.live_tasks.saturating_sub(usage.running),
        "jobCapacity": capacity.unwrap_or(0),
        "timestamp": timestamp(),
    });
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
