//! The route table. A handler parses its request, calls the platform once, and builds the response.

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
mod plain;
mod plugins;
mod proofs;
mod rollout;
mod tasks;
mod verifying_keys;
mod webhooks;

use std::sync::Arc;

use aureole_api::{Problem, codes::request};
use aureole_verbs::*;
use axum::{
    Router,
    handler::Handler,
    http::Method,
    middleware::from_fn_with_state,
    routing::{self, MethodRouter},
};

use self::plain::{all, one};
use crate::{
    access::{self, Access, Guard, of},
    answer::Refusal,
    console, cors, edge, grpc, openapi, prove_page,
    shared::Shared,
    verify_page,
};

/// One route with one method.
struct Row {
    method: Method,
    path: &'static str,
    access: Access,
    handler: MethodRouter<Shared>,
    /// The path of the gRPC method that the same handler answers.
    rpc: Option<&'static str>,
}

/// Every route; each `GET` also serves `HEAD`. A row with roles serves only callers with one of
/// them.
fn rows() -> Vec<Row> {
    let mut rows = node();
    rows.extend(work());
    rows.extend(rollout::rows());
    rows.extend(receipts());
    rows.extend(hooks());
    rows.extend(administration());
    let over_grpc: Vec<Row> = rows.iter().filter_map(Row::over_grpc).collect();
    rows.extend(over_grpc);
    rows.extend(methods());
    rows
}

/// The routes of the node itself.
fn node() -> Vec<Row> {
    use Access::Open;
    vec![
        get("/health/live", Open, health::live),
        get("/health/ready", Open, health::ready),
        get("/openapi.json", Open, openapi::file),
        get("/", Open, console::root),
        get("/console", Open, console::page),
        get("/console/{*file}", Open, console::file),
        get("/verify", Open, verify_page::page),
        get("/verify/{*file}", Open, verify_page::file),
        get("/prove", Open, prove_page::page),
        get("/prove/{*file}", Open, prove_page::file),
        get("/docs", Open, openapi::page),
        get("/docs/page.js", Open, openapi::script),
        get("/docs/page.css", Open, openapi::style),
        get("/api/v1/errors", Open, errors::list).rpc("/aureole.v1.Errors/ListErrors"),
        get("/api/v1/errors/{code}", Open, errors::show),
        get("/api/v1/me", of::<GetMe>(), all(GetMe)).rpc("/aureole.v1.Tenants/GetMe"),
    ]
}

/// The routes of plugins, circuits, tasks and proofs.
fn work() -> Vec<Row> {
    vec![
        get("/api/v1/plugins", of::<ListPlugins>(), all(ListPlugins))
            .rpc("/aureole.v1.Plugins/ListPlugins"),
        post("/api/v1/plugins", of::<PutPlugin>(), plugins::put)
            .rpc("/aureole.v1.Plugins/PutPlugin"),
        get(
            "/api/v1/plugins/{plugin}/versions",
            of::<ListVersions>(),
            one(|path| {
                Ok(ListVersions {
                    plugin: path.plugin()?,
                })
            }),
        )
        .rpc("/aureole.v1.Plugins/ListVersions"),
        get(
            "/api/v1/plugins/{plugin}/component",
            of::<DownloadComponent>(),
            downloads::component,
        )
        .rpc("/aureole.v1.Plugins/DownloadComponent"),
        get("/api/v1/plugins/{plugin}", of::<GetPlugin>(), plugins::show)
            .rpc("/aureole.v1.Plugins/GetPlugin"),
        delete(
            "/api/v1/plugins/{plugin}",
            of::<RetirePlugin>(),
            plugins::retire,
        )
        .rpc("/aureole.v1.Plugins/RetirePlugin"),
        get(
            "/api/v1/plugins/{plugin}/{version}",
            of::<GetPlugin>(),
            plugins::show_version,
        ),
        delete(
            "/api/v1/plugins/{plugin}/{version}",
            of::<RetirePlugin>(),
            plugins::retire_version,
        ),
        put(
            "/api/v1/plugins/{plugin}/visibility",
            of::<SharePlugin>(),
            admin::share,
        )
        .rpc("/aureole.v1.Plugins/SharePlugin"),
        post("/api/v1/circuits", of::<PutCircuit>(), circuits::put)
            .rpc("/aureole.v1.Circuits/PutCircuit"),
        post(
            "/api/v1/circuits/{circuit}/together",
            of::<PutTogetherCircuit>(),
            circuits::put_together,
        )
        .rpc("/aureole.v1.Circuits/PutTogetherCircuit"),
        get(
            "/api/v1/circuits/{circuit}",
            of::<GetCircuit>(),
            circuits::show,
        )
        .rpc("/aureole.v1.Circuits/GetCircuit"),
        get(
            "/api/v1/circuits/{circuit}/ir",
            of::<DownloadCircuit>(),
            circuits::ir,
        )
        .rpc("/aureole.v1.Circuits/DownloadCircuit"),
        get(
            "/api/v1/circuits/{circuit}/setup",
            of::<DownloadSetup>(),
            downloads::setup,
        )
        .rpc("/aureole.v1.Circuits/DownloadSetup"),
        get(
            "/api/v1/circuits/{circuit}/drawing",
            of::<DrawCircuit>(),
            one(|path| {
                Ok(DrawCircuit {
                    circuit: path.circuit()?,
                })
            }),
        )
        .rpc("/aureole.v1.Circuits/DrawCircuit"),
        get(
            "/api/v1/circuits/{circuit}/contract",
            of::<GetContract>(),
            one(|path| {
                Ok(GetContract {
                    circuit: path.circuit()?,
                })
            }),
        )
        .rpc("/aureole.v1.Circuits/GetContract"),
        post(
            "/api/v1/circuits/{circuit}/check",
            of::<CheckInput>(),
            circuits::check,
        )
        .rpc("/aureole.v1.Circuits/CheckInput"),
        get("/api/v1/tasks", of::<ListTasks>(), tasks::list).rpc("/aureole.v1.Tasks/ListTasks"),
        post("/api/v1/tasks", of::<SubmitTask>(), tasks::submit)
            .rpc("/aureole.v1.Tasks/SubmitTask"),
        get("/api/v1/tasks/{task}", of::<GetTask>(), tasks::show).rpc("/aureole.v1.Tasks/GetTask"),
        post("/api/v1/tasks/{task}", of::<SubmitTask>(), tasks::submit_to),
        delete("/api/v1/tasks/{task}", of::<CancelTask>(), tasks::cancel)
            .rpc("/aureole.v1.Tasks/CancelTask"),
        post(
            "/api/v1/tasks/{task}/erase",
            of::<EraseTask>(),
            one(|path| Ok(EraseTask { task: path.task()? })),
        )
        .rpc("/aureole.v1.Tasks/EraseTask"),
        get(
            "/api/v1/tasks/{task}/explain",
            of::<ExplainTask>(),
            one(|path| Ok(ExplainTask { task: path.task()? })),
        )
        .rpc("/aureole.v1.Tasks/ExplainTask"),
        get("/api/v1/tasks/{task}/proof", of::<GetProof>(), tasks::proof)
            .rpc("/aureole.v1.Tasks/GetProof"),
        get(
            "/api/v1/tasks/{task}/bundle",
            of::<GetProofFile>(),
            proofs::file,
        )
        .rpc("/aureole.v1.Tasks/GetProofFile"),
        get(
            "/api/v1/tasks/{task}/events",
            of::<WatchTask>(),
            events::watch,
        ),
        post("/api/v1/tasks:batch", of::<SubmitTask>(), batch::submit)
            .rpc("/aureole.v1.Tasks/SubmitTasks"),
        post(
            "/api/v1/tasks:together",
            of::<SubmitTogether>(),
            tasks::submit_together,
        )
        .rpc("/aureole.v1.Tasks/SubmitTogether"),
        post("/api/v1/proofs/verify", of::<VerifyProof>(), proofs::verify)
            .rpc("/aureole.v1.Proofs/VerifyProof"),
        post(
            "/api/v1/proofs/verify:batch",
            of::<VerifyProofs>(),
            proofs::verify_batch,
        )
        .rpc("/aureole.v1.Proofs/VerifyProofs"),
        post(
            "/api/v1/proofs/verify:file",
            of::<VerifyFile>(),
            proofs::verify_file,
        )
        .rpc("/aureole.v1.Proofs/VerifyFile"),
    ]
}

/// The routes of receipts, of the log and of verifying keys.
fn receipts() -> Vec<Row> {
    vec![
        get(
            "/api/v1/tasks/{task}/receipt",
            of::<GetReceipt>(),
            log::receipt,
        )
        .rpc("/aureole.v1.Receipts/GetReceipt"),
        get(
            "/api/v1/circuits/{circuit}/key",
            of::<GetCircuitKey>(),
            one(|path| {
                Ok(GetCircuitKey {
                    circuit: path.circuit()?,
                })
            }),
        )
        .rpc("/aureole.v1.Keys/GetCircuitKey"),
        post(
            "/api/v1/circuits/{circuit}/revocation",
            of::<RevokeVerifyingKey>(),
            verifying_keys::revoke,
        )
        .rpc("/aureole.v1.Keys/RevokeVerifyingKey"),
        get(
            "/api/v1/verifying-keys",
            of::<ListVerifyingKeys>(),
            all(ListVerifyingKeys),
        )
        .rpc("/aureole.v1.Keys/ListVerifyingKeys"),
        get(
            "/api/v1/verifying-keys/{name}",
            of::<GetVerifyingKey>(),
            verifying_keys::show,
        )
        .rpc("/aureole.v1.Keys/GetVerifyingKey"),
        put(
            "/api/v1/verifying-keys/{name}",
            of::<PublishVerifyingKey>(),
            verifying_keys::publish,
        )
        .rpc("/aureole.v1.Keys/PublishVerifyingKey"),
        get("/api/v1/log/checkpoint", of::<ReadLog>(), log::checkpoint)
            .rpc("/aureole.v1.Receipts/GetCheckpoint"),
        get("/api/v1/log/key", of::<ReadLog>(), log::key).rpc("/aureole.v1.Receipts/GetLogKey"),
        get("/api/v1/log/inclusion", of::<ReadLog>(), log::inclusion)
            .rpc("/aureole.v1.Receipts/ProveInclusion"),
        get("/api/v1/log/consistency", of::<ReadLog>(), log::consistency)
            .rpc("/aureole.v1.Receipts/ProveConsistency"),
        get("/api/v1/log/tile/{*tile}", of::<ReadLog>(), log::tile)
            .rpc("/aureole.v1.Receipts/GetTile"),
    ]
}

/// The routes of webhooks.
fn hooks() -> Vec<Row> {
    vec![
        get("/api/v1/webhooks", of::<ListWebhooks>(), all(ListWebhooks))
            .rpc("/aureole.v1.Webhooks/ListWebhooks"),
        post("/api/v1/webhooks", of::<CreateWebhook>(), webhooks::create)
            .rpc("/aureole.v1.Webhooks/CreateWebhook"),
        get(
            "/api/v1/webhooks/{webhook}",
            of::<GetWebhook>(),
            one(|path| {
                Ok(GetWebhook {
                    webhook: path.webhook()?,
                })
            }),
        )
        .rpc("/aureole.v1.Webhooks/GetWebhook"),
        delete(
            "/api/v1/webhooks/{webhook}",
            of::<DeleteWebhook>(),
            webhooks::delete,
        )
        .rpc("/aureole.v1.Webhooks/DeleteWebhook"),
        post(
            "/api/v1/webhooks/{webhook}/test",
            of::<TestWebhook>(),
            one(|path| {
                Ok(TestWebhook {
                    webhook: path.webhook()?,
                })
            }),
        )
        .rpc("/aureole.v1.Webhooks/TestWebhook"),
        post(
            "/api/v1/webhooks/{webhook}/secret",
            of::<RotateWebhookSecret>(),
            webhooks::rotate_secret,
        )
        .rpc("/aureole.v1.Webhooks/RotateWebhookSecret"),
        get(
            "/api/v1/webhooks/{webhook}/deliveries",
            of::<ListDeliveries>(),
            one(|path| {
                Ok(ListDeliveries {
                    webhook: path.webhook()?,
                })
            }),
        )
        .rpc("/aureole.v1.Webhooks/ListDeliveries"),
        post(
            "/api/v1/webhooks/{webhook}/deliveries/{task}/replay",
            of::<ReplayDelivery>(),
            webhooks::replay,
        )
        .rpc("/aureole.v1.Webhooks/ReplayDelivery"),
    ]
}

/// The routes of tenants, keys and workers.
fn administration() -> Vec<Row> {
    vec![
        get(
            "/api/v1/admin/tenants",
            of::<ListTenants>(),
            all(ListTenants),
        )
        .rpc("/aureole.v1.Tenants/ListTenants"),
        get(
            "/api/v1/admin/tenants/{tenant}",
            of::<GetTenant>(),
            admin::tenant,
        )
        .rpc("/aureole.v1.Tenants/GetTenant"),
        put(
            "/api/v1/admin/tenants/{tenant}",
            of::<PutTenant>(),
            admin::put_tenant,
        )
        .rpc("/aureole.v1.Tenants/PutTenant"),
        get(
            "/api/v1/admin/tenants/{tenant}/usage",
            of::<GetUsage>(),
            one(|path| {
                Ok(GetUsage {
                    tenant: path.tenant()?,
                })
            }),
        )
        .rpc("/aureole.v1.Tenants/GetUsage"),
        get("/api/v1/admin/bill", of::<GetBill>(), bill::bill).rpc("/aureole.v1.Tenants/GetBill"),
        get("/api/v1/admin/keys", of::<ListApiKeys>(), admin::keys)
            .rpc("/aureole.v1.Tenants/ListApiKeys"),
        post(
            "/api/v1/admin/keys",
            of::<CreateApiKey>(),
            admin::create_key,
        )
        .rpc("/aureole.v1.Tenants/CreateApiKey"),
        get(
            "/api/v1/admin/keys/{key}",
            of::<GetApiKey>(),
            one(|path| Ok(GetApiKey { key: path.key()? })),
        )
        .rpc("/aureole.v1.Tenants/GetApiKey"),
        delete(
            "/api/v1/admin/keys/{key}",
            of::<RevokeApiKey>(),
            one(|path| Ok(RevokeApiKey { key: path.key()? })),
        )
        .rpc("/aureole.v1.Tenants/RevokeApiKey"),
        get("/api/v1/admin/audit", of::<ListActs>(), admin::audit)
            .rpc("/aureole.v1.Tenants/ListActs"),
        get(
            "/api/v1/admin/overview",
            of::<GetOverview>(),
            all(GetOverview),
        )
        .rpc("/aureole.v1.Cluster/GetOverview"),
        get("/api/v1/workers", of::<ListWorkers>(), all(ListWorkers))
            .rpc("/aureole.v1.Cluster/ListWorkers"),
        delete(
            "/api/v1/workers/{worker}/quarantine",
            of::<TrustWorker>(),
            one(|path| {
                Ok(TrustWorker {
                    worker: path.worker()?,
                })
            }),
        )
        .rpc("/aureole.v1.Cluster/TrustWorker"),
    ]
}

/// The gRPC methods that have no REST handler.
fn methods() -> Vec<Row> {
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
    rows()
        .into_iter()
        .map(|row| (row.method, row.path, row.access))
}

/// Every route, with its guard and its limits.
pub(crate) fn router(shared: Shared) -> Router {
    let table = rows().into_iter().fold(Router::new(), |router, row| {
        let guard = Guard {
            shared: shared.clone(),
            access: row.access,
        };
        let guard = from_fn_with_state(guard, access::guard);
        router.route(row.path, row.handler.route_layer(guard))
    });
    let mut router = table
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

fn get<H, T>(path: &'static str, access: Access, handler: H) -> Row
where
    H: Handler<T, Shared>,
    T: 'static,
{
    row(Method::GET, path, access, routing::get(handler))
}

fn post<H, T>(path: &'static str, access: Access, handler: H) -> Row
where
    H: Handler<T, Shared>,
    T: 'static,
{
    row(Method::POST, path, access, routing::post(handler))
}

fn put<H, T>(path: &'static str, access: Access, handler: H) -> Row
where
    H: Handler<T, Shared>,
    T: 'static,
{
    row(Method::PUT, path, access, routing::put(handler))
}

fn delete<H, T>(path: &'static str, access: Access, handler: H) -> Row
where
    H: Handler<T, Shared>,
    T: 'static,
{
    row(Method::DELETE, path, access, routing::delete(handler))
}

/// A gRPC method.
fn method(path: &'static str, access: Access, handler: MethodRouter<Shared>) -> Row {
    row(Method::POST, path, access, handler)
}

const fn row(
    method: Method,
    path: &'static str,
    access: Access,
    handler: MethodRouter<Shared>,
) -> Row {
    Row {
        method,
        path,
        access,
        handler,
        rpc: None,
    }
}

// === impl Row ===

impl Row {
    /// Also serves a gRPC method with this handler.
    fn rpc(self, path: &'static str) -> Self {
        let rpc = Some(path);
        Self { rpc, ..self }
    }

    /// The row for this route's gRPC method, if it has one.
    fn over_grpc(&self) -> Option<Self> {
        let path = self.rpc?;
        let (http, handler) = (self.method.clone(), self.handler.clone());
        let handler = grpc::method(path, self.access, http, self.path, handler);
        Some(method(path, self.access, handler))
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
