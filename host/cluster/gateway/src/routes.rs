//! The router, which is made from the table of [`operations`]. The other modules have the handlers. A
//! handler parses its request, calls the platform once, and builds the response.

mod admin;
mod batch;
mod bill;
mod circuits;
mod downloads;
mod errors;
mod events;
mod health;
mod log;
pub(crate) mod operations;
mod plugins;
mod proofs;
mod rollout;
mod tasks;
mod verifying_keys;
mod webhooks;

use std::sync::Arc;

use aureole_api::{Problem, codes::request};
use aureole_verbs::WatchTask;
use axum::{Router, http::Method, middleware::from_fn_with_state, routing::MethodRouter};

use self::operations::Rpc;
use crate::{
    access::{self, Access, Guard, of},
    answer::Refusal,
    cors, edge, grpc,
    shared::Shared,
};

/// One route with one method.
struct Endpoint {
    method: Method,
    path: &'static str,
    access: Access,
    handler: MethodRouter<Shared>,
}

/// Every route of REST and gRPC; each `GET` also serves `HEAD`.
fn endpoints() -> Vec<Endpoint> {
    let mut endpoints = methods();
    for operation in operations::all() {
        let rest = Endpoint {
            method: operation.method,
            path: operation.path,
            access: operation.access,
            handler: operation.handler,
        };
        if let Some(Rpc::Own(path)) = operation.rpc {
            let handler = rest.handler.clone();
            let handler = grpc::method(path, rest.access, rest.method.clone(), rest.path, handler);
            endpoints.push(method(path, rest.access, handler));
        }
        endpoints.push(rest);
    }
    endpoints
}

/// The gRPC methods that have no REST handler.
fn methods() -> Vec<Endpoint> {
    use Access::Open;
    vec![
        method(grpc::WATCH_TASK, of::<WatchTask>(), grpc::watch_task()),
        method("/grpc.health.v1.Health/Check", Open, grpc::health()),
        method("/grpc.health.v1.Health/Watch", Open, grpc::health()),
        method(
            "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
            Open,
            grpc::reflection(),
        ),
        method(
            "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
            Open,
            grpc::reflection_v1alpha(),
        ),
    ]
}

/// The method, path and required roles of every route.
pub fn table() -> impl Iterator<Item = (Method, &'static str, Access)> {
    endpoints()
        .into_iter()
        .map(|endpoint| (endpoint.method, endpoint.path, endpoint.access))
}

/// The id of each REST operation that gRPC has too, with the path of its gRPC method.
pub fn grpc_methods() -> impl Iterator<Item = (&'static str, &'static str)> {
    operations::all().into_iter().filter_map(|operation| {
        let (Rpc::Own(path) | Rpc::Other(path)) = operation.rpc?;
        Some((operation.id, path))
    })
}

/// Every route, with its guard and its limits.
pub(crate) fn router(shared: Shared) -> Router {
    let mut router = Router::new();
    for endpoint in endpoints() {
        let guard = Guard {
            shared: shared.clone(),
            access: endpoint.access,
        };
        let guard = from_fn_with_state(guard, access::guard);
        router = router.route(endpoint.path, endpoint.handler.route_layer(guard));
    }
    router = router
        .fallback(no_route)
        .method_not_allowed_fallback(no_method)
        .layer(from_fn_with_state(shared.clone(), edge::run));
    if !shared.config.origins.is_empty() {
        router = router.layer(from_fn_with_state(
            Arc::from(&*shared.config.origins),
            cors::run,
        ));
    }
    router.with_state(shared)
}

/// A gRPC method.
const fn method(path: &'static str, access: Access, handler: MethodRouter<Shared>) -> Endpoint {
    Endpoint {
        method: Method::POST,
        path,
        access,
        handler,
    }
}

async fn no_route() -> Refusal {
    Refusal(Problem::new(
        request::ROUTE,
        "the API has no route with this path",
    ))
}

pub(crate) async fn no_method() -> Refusal {
    Refusal(Problem::new(
        request::METHOD,
        "the Allow header lists the methods of this route",
    ))
}
