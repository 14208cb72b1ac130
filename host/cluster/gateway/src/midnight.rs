//! The routes of Midnight's proof server: below `/midnight` with API keys, or on a listener of one tenant without.
//!
//! Midnight defines their paths, bodies and statuses, so they are not in the table of operations or the OpenAPI document.

mod circuit;
mod copy;
mod fallback;
mod origins;
mod preimage;
mod reader;
mod status;
mod wire;
mod work;

use std::{fmt::Debug, mem, path::PathBuf, sync::Arc};

use async_trait::async_trait;
use aureole_api::{Problem, codes, rest::PluginRef};
use aureole_ledger::{Role, TenantId, codes::may_describe_input};
use aureole_verbs::{Caller, Credential, GetMe, RunPlugin, SubmitSealed};
use axum::{
    Extension, Router,
    extract::{Path, Request},
    http::{HeaderValue, StatusCode, header},
    middleware::{from_fn, from_fn_with_state},
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::json;
use tokio::sync::watch;
use tokio_util::task::TaskTracker;

pub use self::fallback::{Fallback, FallbackBody, FallbackServer};
use self::{circuit::Circuit, reader::Reader, work::Work};
use crate::{
    access::{self, Access, Guard, of},
    answer::{Answer, Refusal},
    edge,
    limits::ZKIR_MAX,
    routes,
    shared::Shared,
};

/// The node's services for Midnight's routes.
#[async_trait]
pub trait MidnightNode: Debug + Send + Sync {
    /// Waits for the download of a built-in circuit such as `zswap-spend`, if it is missing and may be downloaded.
    async fn fetch_circuit(&self, name: &str);

    /// The same for the parameters for 2^k rows. Returns false if they are still missing.
    async fn fetch_params(&self, k: u8) -> bool;

    /// The reason, if nothing can be proved at the moment.
    async fn obstacle(&self) -> Option<&'static str>;

    /// The version of Midnight's server that has the installed circuits.
    async fn version(&self) -> &'static str;
}

/// The settings of Midnight's routes.
#[derive(Clone, Debug)]
pub struct Midnight {
    /// The plugin that interprets ZKIR 2.
    pub plugin: PluginRef,
    /// Becomes true when the node has registered the plugin, or given up. Requests wait for that.
    pub registered: watch::Receiver<bool>,
    /// Downloads what is missing.
    pub node: Arc<dyn MidnightNode>,
    /// The server that gets the requests which this one cannot answer.
    pub fallback: Option<Fallback>,
    /// The running requests. A stopping node closes it, which refuses new ones, and waits for it.
    pub requests: TaskTracker,
    /// The folder of the built-in circuits.
    pub circuits_dir: PathBuf,
    /// Whether proofs and public inputs stay readable, as those of other tasks do.
    pub keep_proofs: bool,
    /// The origins whose pages may call. One that ends with `*` stands for all that begin like it.
    pub origins: Vec<String>,
    /// With a tenant, the listener serves only these routes, at its root and without API keys.
    pub tenant: Option<TenantId>,
}

/// Marks a request whose errors are [rewritten](rewrite).
#[derive(Clone, Copy)]
pub(crate) struct TextErrors;

impl Midnight {
    /// The caller of every request, on a listener without API keys.
    pub(crate) fn caller(&self) -> Option<Caller> {
        Some(Caller {
            tenant: self.tenant.clone()?,
            role: Role::Submitter,
            credential: Credential::Token("midnight-listener".to_owned()),
        })
    }
}

pub(crate) fn router(shared: Shared, settings: &Midnight) -> Router {
    let (mut router, prefix) = match settings.tenant {
        Some(_) => (Router::new().fallback(no_route), ""),
        None => (Router::new(), "/midnight"),
    };
    for (path, access, handler) in [
        ("/", Access::Open, get(status::health)),
        ("/health", Access::Open, get(status::health)),
        ("/version", Access::Open, get(status::version)),
        ("/proof-versions", Access::Open, get(status::proof_versions)),
        ("/ready", of::<GetMe>(), get(status::ready)),
        ("/prove", of::<SubmitSealed>(), post(prove)),
        ("/prove-tx", of::<SubmitSealed>(), post(prove_transaction)),
        ("/fetch-params/{k}", of::<SubmitSealed>(), get(fetch_params)),
        ("/check", of::<RunPlugin>(), post(check)),
        ("/k", of::<RunPlugin>(), post(k)),
    ] {
        let shared = shared.clone();
        let guard = from_fn_with_state(Guard { shared, access }, access::guard);
        router = router.route(&format!("{prefix}{path}"), handler.route_layer(guard));
    }
    router
        .method_not_allowed_fallback(routes::no_method)
        .layer(from_fn(origins::guard))
        .layer(from_fn_with_state(shared.clone(), edge::run))
        .layer(from_fn_with_state(
            Arc::from(&*settings.origins),
            crate::cors::run,
        ))
        .layer(Extension(Arc::new(settings.clone())))
        .layer(Extension(TextErrors))
        .with_state(shared)
}

async fn prove(work: Work, request: Request) -> Answer {
    let mut reader = Reader::new(&work, request)?;
    let answer = async {
        let (preimage, circuit) = wire::prove_request(&mut reader).await?;
        let circuit = Circuit::resolve(circuit, &preimage.key_location, &work.settings).await?;
        let (padded, k) = (preimage.padded(circuit.zkir.len()), circuit.k());
        reader.reserve(&padded[preimage.lists.len()..])?;
        let (params, input) = (
            circuit.params()?,
            json!({"preimage": STANDARD.encode(&padded)}),
        );
        // The request may wait for long.
        drop((preimage, padded));
        if let Some(k) = k {
            // If they stay missing, the task's error says how to get them.
            work.settings.node.fetch_params(k).await;
        }
        let reservation = mem::replace(&mut reader.reservation, work.shared.bodies.open(None));
        let proof = work.clone().prove(params, input, reservation).await?;
        Ok(wire::proof(&proof).into_response())
    };
    or_fallback(answer.await, &work, "prove", reader).await
}

async fn check(work: Work, request: Request) -> Answer {
    let mut reader = Reader::new(&work, request)?;
    let answer = async {
        let (preimage, circuit) = wire::check_request(&mut reader).await?;
        let params = Circuit::resolve(circuit, &preimage.key_location, &work.settings)
            .await?
            .params()?;
        let input = json!({"ask": "skips", "preimage": STANDARD.encode(preimage.with_padding(0))});
        Ok(wire::skips(&work.ask(params, input).await?).into_response())
    };
    or_fallback(answer.await, &work, "check", reader).await
}

async fn k(work: Work, request: Request) -> Answer {
    let mut reader = Reader::new(&work, request)?;
    let answer = async {
        let circuit = Circuit::without_key(reader.rest("the ZKIR", ZKIR_MAX).await?);
        match work.ask(circuit.params()?, json!({"ask": "k"})).await?[..] {
            [k] => Ok(k.to_string().into_response()),
            _ => Err(Problem::new(
                codes::node::INTERNAL,
                "the plugin did not return one k",
            )),
        }
    };
    or_fallback(answer.await, &work, "k", reader).await
}

/// Midnight has deprecated this route, so only a fallback server answers it.
async fn prove_transaction(work: Work, request: Request) -> Answer {
    let mut reader = Reader::new(&work, request)?;
    match work.settings.fallback.as_ref().zip(reader.replay()) {
        Some((fallback, body)) => fallback.pass("prove-tx", body?).await,
        None => Err(no_route().await),
    }
}

async fn or_fallback(
    answer: Result<Response, Problem>,
    work: &Work,
    route: &str,
    mut reader: Reader,
) -> Answer {
    if let (Err(problem), Some(fallback)) = (&answer, &work.settings.fallback)
        && fallback::may_help(problem)
        && let Some(body) = reader.replay()
    {
        tracing::info!(
            code = problem.code(),
            "passing a Midnight request to the fallback server"
        );
        return fallback.pass(route, body?).await;
    }
    Ok(answer?)
}

async fn fetch_params(work: Work, Path(k): Path<u8>) -> Answer {
    if work.settings.node.fetch_params(k).await {
        return Ok("success".into_response());
    }
    let detail = format!(
        "the parameters for 2^{k} rows were not downloaded; the operator can run `aureole params fetch {k} \
         --ceremony midnight`"
    );
    Err(Problem::new(codes::circuit::CEREMONY_MISSING, detail).into())
}

async fn no_route() -> Refusal {
    let detail = "this proof server has /prove, /check, /k, /fetch-params/K, /version, /proof-versions, /health and /ready";
    Refusal(Problem::new(codes::request::ROUTE, detail))
}

/// Gives an error the form that Midnight's clients expect: text, and 400 for bad input. They retry 500 and 503.
pub(crate) fn rewrite(response: &mut Response, problem: &Problem) {
    let status = match problem.status() {
        400 | 413 | 422 => StatusCode::BAD_REQUEST,
        401 | 403 | 405 | 408 | 429 | 503 => response.status(),
        _ if problem.is(codes::request::ROUTE) => StatusCode::NOT_FOUND,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    };
    if status == StatusCode::BAD_REQUEST {
        // midnight-js shows only the status, so users find the cause here. Only the caller may know how its preimage
        // fails.
        match may_describe_input(problem.code()) {
            true => tracing::warn!(code = problem.code(), "refused a Midnight request"),
            false => tracing::warn!(%problem, "refused a Midnight request"),
        }
    }
    let (text, kind) = (problem.to_string(), "text/plain; charset=utf-8");
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(kind));
    headers.insert(header::CONTENT_LENGTH, text.len().into());
    *response.status_mut() = status;
    *response.body_mut() = text.into();
}
