//! `/me` and `/admin`: the caller's identity, tenants, keys, usage and the audit trail.

use aureole_api::{
    Problem,
    codes::{node, request},
    rest::{KeyRequest, NewKey, Sharing, TenantRequest, Timestamp},
};
use aureole_ledger::TenantId;
use aureole_verbs::{
    ApiKey, CreateApiKey, CreatedKey, GetPlugin, GetTenant, ListActs, ListApiKeys, PutTenant,
    SharePlugin,
};
use axum::{
    Json,
    extract::{Request, State},
    http::{HeaderMap, StatusCode, header},
    response::IntoResponse as _,
};
use serde::Deserialize;

use crate::{
    Caller,
    answer::{self, Answer},
    body::read_json,
    extract::{AuditQuery, NoParameters, Segment, StrictQuery, idempotency_key},
    json,
    shared::Shared,
};

/// A query of the list of keys.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct TenantQuery {
    tenant: Option<String>,
}

/// Sets which other tenants may use a plugin.
pub(super) async fn share(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let plugin = segment.plugin()?;
    let headers = request.headers().clone();
    let body = read_json(&shared, request).await?;
    let sharing: Sharing = json::typed(body.value)?;
    let current = GetPlugin::now(plugin.clone());
    let current = shared.perform(&caller, current);
    let share = SharePlugin {
        plugin,
        sharing,
        only_if: answer::condition(&headers, current).await?,
    };
    Ok(Json(shared.perform(&caller, share).await?).into_response())
}

pub(super) async fn tenant(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    headers: HeaderMap,
) -> Answer {
    let tenant = segment.tenant()?;
    let tenant = shared.perform(&caller, GetTenant { tenant });
    answer::document(&tenant.await?, &headers)
}

pub(super) async fn put_tenant(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let tenant = segment.tenant()?;
    let headers = request.headers().clone();
    let body = read_json(&shared, request).await?;
    let change: TenantRequest = json::typed(body.value)?;
    let current = GetTenant {
        tenant: tenant.clone(),
    };
    let current = shared.perform(&caller, current);
    let put = PutTenant {
        tenant,
        change,
        only_if: answer::condition(&headers, current).await?,
    };
    Ok(Json(shared.perform(&caller, put).await?).into_response())
}

pub(super) async fn keys(
    State(shared): State<Shared>,
    caller: Caller,
    StrictQuery(query): StrictQuery<TenantQuery>,
) -> Answer {
    let tenant = query.tenant.map(|tenant| tenant_id(&tenant)).transpose()?;
    Ok(Json(shared.perform(&caller, ListApiKeys { tenant }).await?).into_response())
}

/// Creates a key: 201 with its secret, which is not stored. The secret is returned again only for a
/// repeated request with the same Idempotency-Key.
pub(super) async fn create_key(
    State(shared): State<Shared>,
    caller: Caller,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let idempotency_key = idempotency_key(request.headers())?;
    let body = read_json(&shared, request).await?;
    let made = make_key(&shared, &caller, json::typed(body.value)?, idempotency_key).await?;
    let location = format!("/api/v1/admin/keys/{}", made.key.id);
    let location = [(header::LOCATION, location)];
    Ok((StatusCode::CREATED, location, Json(made)).into_response())
}

/// Generates a key and sends its hash to the platform.
async fn make_key(
    shared: &Shared,
    caller: &Caller,
    asked: KeyRequest,
    idempotency_key: Option<String>,
) -> Result<NewKey, Problem> {
    let tenant = tenant_id(&asked.tenant)?;
    let fresh = ApiKey::fresh().map_err(|error| {
        tracing::error!(%error, "could not get random bytes for a key");
        Problem::new(node::INTERNAL, "could not get random bytes for a key")
    })?;
    let create = CreateApiKey {
        key: fresh.hash(),
        tenant,
        role: asked.role,
        label: asked.label.unwrap_or_default(),
        expires_at: asked.expires_at.map(Timestamp::millis),
        idempotency_key,
    };
    Ok(match shared.perform(caller, create).await? {
        CreatedKey::Key(key) => NewKey {
            key,
            secret: fresh.text().to_string(),
        },
        CreatedKey::NewKey(made) => made,
    })
}

pub(super) async fn audit(
    State(shared): State<Shared>,
    caller: Caller,
    StrictQuery(acts): StrictQuery<AuditQuery>,
) -> Answer {
    let (before, limit) = acts.page()?;
    let acts = shared.perform(&caller, ListActs { before, limit });
    Ok(Json(acts.await?).into_response())
}

pub(super) fn tenant_id(text: &str) -> Result<TenantId, Problem> {
    let malformed = |error| Problem::new(request::ID, format!("{error}")).at("/tenant");
    text.parse().map_err(malformed)
}
