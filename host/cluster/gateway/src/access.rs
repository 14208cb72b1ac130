//! Authentication and authorisation. Every route names its required roles. The caller is checked
//! before the handler runs and before any of the body is read.
//!
//! ```text
//! Authorization ▸ one? ▸ a key, or a token ▸ Platform ▸ caller ▸ rate ▸ role ▸ at once? ▸ handler
//!                  └──────────┴────── 401, same for all keys ─┘    429    403     429
//! ```

use std::{
    net::{IpAddr, Ipv6Addr},
    sync::Arc,
    time::Duration,
};

use aureole_api::{Problem, codes};
use aureole_ledger::{Role, TenantId};
use aureole_verbs::{ApiKey, Caller, Verb, unauthenticated};
use axum::{
    extract::{Request, State},
    http::{HeaderMap, HeaderValue, Version, header},
    middleware::Next,
    response::{IntoResponse as _, Response},
};

use crate::{
    Midnight,
    answer::Refusal,
    client_address::Client,
    limits::CREDENTIAL_MAX,
    serve::Streaming,
    shared::Shared,
    shares::Share,
    tenant_connections::{ConnectionUse, ConnectionUsers},
};

/// Which callers may use a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// No key is needed.
    Open,
    /// Callers with one of these roles.
    Roles(&'static [Role]),
}

/// The roles that a verb requires.
pub(crate) const fn of<V: Verb>() -> Access {
    Access::Roles(V::ROLES)
}

/// A request extension: how much longer the caller's token is valid.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TokenLifetime(pub(crate) Duration);

/// The state of one route's guard.
#[derive(Clone)]
pub(crate) struct Guard {
    pub(crate) shared: Shared,
    pub(crate) access: Access,
}

/// Adds the caller to a request and passes it on, or refuses it.
pub(crate) async fn guard(
    State(guard): State<Guard>,
    mut request: Request,
    next: Next,
) -> Result<Response, Refusal> {
    let Access::Roles(roles) = guard.access else {
        return Ok(next.run(request).await);
    };
    let client = request.extensions().get::<Client>().copied();
    let (caller, lifetime) = identify(&guard.shared, request.headers(), client).await?;
    caller.check_role(roles)?;
    let users = request.extensions().get::<ConnectionUsers>().cloned();
    let (_request, connection) = match admit(&guard.shared, &caller, &users.unwrap_or_default()) {
        Ok(held) => held,
        Err(problem) => {
            let mut response = Refusal(problem).into_response();
            if request.version() <= Version::HTTP_11 {
                // Left open, the refused connection would hold a slot until it has been idle for long.
                let close = HeaderValue::from_static("close");
                response.headers_mut().insert(header::CONNECTION, close);
            }
            return Ok(response);
        }
    };
    request.extensions_mut().insert(caller);
    if let Some(lifetime) = lifetime {
        request.extensions_mut().insert(lifetime);
    }
    let mut response = next.run(request).await;
    if let Some(streaming) = response.extensions_mut().get_mut::<Streaming>() {
        streaming.keep(connection);
    }
    Ok(response)
}

/// Counts a request and its connection for the caller's tenant.
fn admit(
    shared: &Shared,
    caller: &Caller,
    users: &ConnectionUsers,
) -> Result<(Share<TenantId>, ConnectionUse), Problem> {
    let config = &shared.config;
    let mut request = shared.tenant_requests.open(&caller.tenant);
    let counted = request.grow_if(1, |has, taken| {
        let free = config.requests_max.saturating_sub(taken);
        has < config.tenant_requests_max && (has < free || !config.shares_fairly())
    });
    counted.map_err(too_many_at_once)?;
    let connection = shared.tenant_connections.enter(users, &caller.tenant)?;
    Ok((request, connection))
}

/// Authenticates the caller and applies its rate limit.
async fn identify(
    shared: &Shared,
    headers: &HeaderMap,
    client: Option<Client>,
) -> Result<(Caller, Option<TokenLifetime>), Problem> {
    let (caller, lifetime) = match shared.config.midnight.as_ref().and_then(Midnight::caller) {
        Some(caller) => (caller, None),
        None => authenticate(shared, headers, client).await?,
    };
    let span = tracing::Span::current();
    span.record("tenant", caller.tenant.as_str());
    span.record("credential", tracing::field::display(&caller.credential));
    let admitted = Arc::clone(&shared.limiter);
    admitted.admit(&caller).await.map_err(too_many)?;
    Ok((caller, lifetime))
}

/// Returns the caller that the request's key or token identifies.
pub(crate) async fn authenticate(
    shared: &Shared,
    headers: &HeaderMap,
    client: Option<Client>,
) -> Result<(Caller, Option<TokenLifetime>), Problem> {
    let credential = bearer(headers).ok_or_else(unauthenticated)?;
    let caller = match ApiKey::parse(credential) {
        Some(key) => {
            // Every connection has an address. Requests without one would share a single address's
            // limit.
            let client = client.map_or(IpAddr::V6(Ipv6Addr::UNSPECIFIED), |Client(client)| client);
            let caller = shared.platform.authenticate(&key.hash(), client).await?;
            caller.map(|caller| (caller, None))
        }
        None => {
            let found = shared.platform.authenticate_token(credential).await?;
            found.map(|(caller, lifetime)| (caller, Some(TokenLifetime(lifetime))))
        }
    };
    caller.ok_or_else(unauthenticated)
}

fn too_many(wait: Duration) -> Problem {
    let seconds = wait.as_millis().div_ceil(1000).max(1);
    let detail = "the tenant or the key has exceeded its limit of requests per second";
    let seconds = u32::try_from(seconds).unwrap_or(u32::MAX);
    Problem::new(codes::access::RATE, detail).retry_after(seconds)
}

fn too_many_at_once(count: u32) -> Problem {
    let detail =
        format!("the tenant has {count} requests in progress, which is its limit at the moment");
    Problem::new(codes::access::CONCURRENCY, detail).retry_after(1)
}

/// The bearer credential, if there is exactly one Authorization header.
fn bearer(headers: &HeaderMap) -> Option<&str> {
    let mut values = headers.get_all(header::AUTHORIZATION).iter();
    let value = values.next()?.to_str().ok()?;
    if values.next().is_some() || value.len() > CREDENTIAL_MAX as usize {
        return None;
    }
    let (scheme, credential) = value.split_once(' ')?;
    scheme
        .eq_ignore_ascii_case("bearer")
        .then_some(credential.trim())
}
