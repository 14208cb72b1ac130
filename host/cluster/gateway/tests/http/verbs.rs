//! Every REST operation has a gRPC method with the same roles. Those for webhooks, tenants, keys
//! and workers are called through a generated client.

use std::collections::{BTreeMap, BTreeSet};

use aureole_client::{codes, rest};
use aureole_gateway::{Access, grpc_methods, openapi, table};
use aureole_grpc::v1::{
    self, cluster_client::ClusterClient, errors_client::ErrorsClient,
    plugins_client::PluginsClient, tenants_client::TenantsClient, webhooks_client::WebhooksClient,
};
use aureole_ledger::Role;
use aureole_verbs::{CreateApiKey, ListActs, PutTenant};
use axum::http::Method;
use tonic::{Code, Response, Status};

use crate::{
    descriptors::api,
    grpc::{bare, code, with},
    house::{DONE, KEY, WEBHOOK, admit},
    wire::{PATIENCE, Server, server},
};

#[test]
fn every_operation_of_the_api_has_a_grpc_method_for_the_same_roles() {
    let rows: Vec<(Method, String, Access)> = table()
        .map(|(method, path, access)| (method, path.replace("{*", "{"), access))
        .collect();
    let access = |method: &Method, path: &str| {
        let row = rows.iter().find(|row| row.0 == method && row.1 == path);
        row.unwrap_or_else(|| panic!("{method} {path} has no row"))
            .2
    };
    let rpcs: BTreeMap<&str, &str> = grpc_methods().collect();
    let document = openapi();
    for (path, methods) in document["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            let id = operation["operationId"].as_str().unwrap();
            let Some(rpc) = rpcs.get(id) else {
                // Pages for browsers and the probe of liveness need none.
                assert!(!path.starts_with("/api/"), "{id} has no method in gRPC");
                continue;
            };
            let method: Method = method.to_uppercase().parse().unwrap();
            let over_rest = access(&method, path);
            let over_grpc = access(&Method::POST, rpc);
            assert_eq!(over_rest, over_grpc, "{id} and {rpc}");
        }
    }
}

#[test]
fn every_method_of_the_protos_has_its_row() {
    let (_, methods) = api();
    let paths = methods.iter().map(|method| format!("/{}", method.path));
    let written: BTreeSet<String> = paths.collect();
    let routed: BTreeSet<String> = table()
        .filter(|(_, path, _)| path.starts_with("/aureole.v1."))
        .map(|(_, path, _)| path.to_owned())
        .collect();
    assert_eq!(written, routed);
}

const SUBMITTER: &str = "aur_c000000000000000_c0c0c0c0c0c0c0c0c0c0c0c0c0c0c0c0c0c0c0c0";
const AUDITOR: &str = "aur_d000000000000000_d0d0d0d0d0d0d0d0d0d0d0d0d0d0d0d0d0d0d0d0";

/// A server that knows a submitter and an auditor beside the administrator.
async fn staffed() -> Server {
    let server = server().await;
    server.house.change(|facts| {
        facts.keys.push(admit(SUBMITTER, "acme", Role::Submitter));
        facts.keys.push(admit(AUDITOR, "acme", Role::Auditor));
    });
    server
}

/// What a call answered.
fn told<T>(answer: Result<Response<T>, Status>) -> T {
    answer.unwrap().into_inner()
}

/// The code and status that a call was refused with.
fn refused<T>(answer: Result<Response<T>, Status>) -> (String, Code) {
    let status = answer.map(drop).unwrap_err();
    let (code, status) = code(&status);
    (code.to_owned(), status)
}

/// What a key of another role is told.
fn forbidden() -> (String, Code) {
    ("access.forbidden".to_owned(), Code::PermissionDenied)
}

#[tokio::test]
async fn webhooks_are_managed_over_grpc_by_the_permitted_roles() {
    let server = staffed().await;
    let mut hooks = WebhooksClient::new(with(&server, SUBMITTER).await);
    let mut others = WebhooksClient::new(with(&server, AUDITOR).await);
    let ask = |events: &[v1::WebhookEvent], key: Option<&str>| v1::CreateWebhookRequest {
        url: "https://hooks.example/".to_owned(),
        events: events.iter().map(|event| (*event).into()).collect(),
        public_inputs: true,
        idempotency_key: key.map(str::to_owned),
    };
    let failures = ask(&[v1::WebhookEvent::TaskFailed], Some("hook-7"));
    assert_eq!(
        refused(others.create_webhook(failures.clone()).await),
        forbidden()
    );
    let made = told(hooks.create_webhook(failures).await);
    assert!(made.secret.starts_with("whsec_"));
    assert_eq!(made.webhook.unwrap().id, WEBHOOK);
    told(hooks.create_webhook(ask(&[], None)).await);
    let asked = server.house.0.borrow().new_webhooks.clone();
    assert_eq!(asked[0].events, [rest::EventKind::Failed]);
    assert_eq!(asked[0].idempotency_key.as_deref(), Some("hook-7"));
    assert_eq!(asked[1].events, rest::EventKind::ALL);
    let unnamed = ask(&[v1::WebhookEvent::Unspecified], None);
    assert_eq!(
        refused(hooks.create_webhook(unnamed).await).0,
        "request.query"
    );
    let malformed = ask(&[], Some("no key"));
    let malformed = refused(hooks.create_webhook(malformed).await);
    assert_eq!(malformed.0, "request.idempotency_key");

    let webhook = || WEBHOOK.to_owned();
    let all = told(others.list_webhooks(v1::ListWebhooksRequest {}).await);
    let get = |webhook| v1::GetWebhookRequest { webhook };
    let shown = told(others.get_webhook(get(webhook())).await);
    assert!(shown.public_inputs);
    assert_eq!(all.webhooks, [shown]);
    let malformed = refused(others.get_webhook(get("whk_0".to_owned())).await);
    assert_eq!(malformed, ("request.id".to_owned(), Code::InvalidArgument));
    let test = v1::TestWebhookRequest { webhook: webhook() };
    assert_eq!(
        refused(others.test_webhook(test.clone()).await),
        forbidden()
    );
    let tried = told(hooks.test_webhook(test).await);
    assert_eq!((tried.delivered, tried.took_ms), (false, 5000));
    let rotate = v1::RotateWebhookSecretRequest { webhook: webhook() };
    assert_eq!(
        refused(others.rotate_webhook_secret(rotate.clone()).await),
        forbidden()
    );
    let rotated = told(hooks.rotate_webhook_secret(rotate).await);
    assert_eq!(rotated.secret, "whsec_bmV3");
    assert!(rotated.webhook.unwrap().previous_secret_until.is_some());
    let list = v1::ListDeliveriesRequest { webhook: webhook() };
    assert!(!told(others.list_deliveries(list).await).more);
    let again = v1::ReplayDeliveryRequest {
        webhook: webhook(),
        task: DONE.to_owned(),
    };
    assert_eq!(
        refused(others.replay_delivery(again.clone()).await),
        forbidden()
    );
    let again = told(hooks.replay_delivery(again).await);
    assert_eq!(again.state(), v1::DeliveryState::Pending);
    assert_eq!(
        (again.event(), &*again.task),
        (v1::WebhookEvent::TaskDone, DONE)
    );
    let end = v1::DeleteWebhookRequest { webhook: webhook() };
    assert_eq!(
        refused(others.delete_webhook(end.clone()).await),
        forbidden()
    );
    told(hooks.delete_webhook(end).await);
    let unknown = refused(others.get_webhook(get(webhook())).await);
    assert_eq!(unknown, ("webhook.unknown".to_owned(), Code::NotFound));
}

#[tokio::test]
async fn tenants_are_made_shown_and_measured_by_administrators() {
    let server = staffed().await;
    let mut tenants = TenantsClient::new(with(&server, KEY).await);
    let mut others = TenantsClient::new(with(&server, SUBMITTER).await);
    let me = told(others.get_me(v1::GetMeRequest {}).await);
    assert_eq!((me.role(), &*me.tenant), (v1::Role::Submitter, "acme"));
    assert_eq!(me.usage.unwrap().tenant, "acme");

    let acme = || "acme".to_owned();
    let put = v1::PutTenantRequest {
        tenant: acme(),
        weight: Some(200),
        quotas: Some(v1::Quotas {
            live_tasks: Some(1),
            queued_bytes: Some(2),
            core_seconds: Some(3),
            stored_bytes: None,
        }),
        suspended: None,
    };
    assert_eq!(refused(others.put_tenant(put.clone()).await), forbidden());
    assert_eq!(told(tenants.put_tenant(put).await).id, "acme");
    let asked = server.house.0.borrow().tenant_changes.clone();
    let [PutTenant { tenant, change, .. }] = &asked[..] else {
        panic!("{asked:?}")
    };
    assert_eq!((tenant.as_str(), change.weight), ("acme", Some(200)));
    let quotas = rest::Quotas {
        live_tasks: Some(1),
        queued_bytes: Some(2),
        core_seconds: Some(3),
        ..rest::Quotas::default()
    };
    assert_eq!((change.quotas, change.suspended), (Some(quotas), None));

    let get = |tenant| v1::GetTenantRequest { tenant };
    assert_eq!(refused(others.get_tenant(get(acme())).await), forbidden());
    assert_eq!(told(tenants.get_tenant(get(acme())).await).weight, 100);
    let malformed = refused(tenants.get_tenant(get("No Tenant".to_owned())).await);
    assert_eq!(malformed, ("request.id".to_owned(), Code::InvalidArgument));
    let all = v1::ListTenantsRequest {};
    assert_eq!(refused(others.list_tenants(all).await), forbidden());
    told(tenants.list_tenants(all).await);
    let of = v1::GetUsageRequest { tenant: acme() };
    assert_eq!(refused(others.get_usage(of.clone()).await), forbidden());
    assert_eq!(told(tenants.get_usage(of).await).tenant, "acme");
    let of = v1::GetBillRequest {
        since: Some("2026-11-01".to_owned()),
        before: None,
        tenant: Some(acme()),
    };
    assert_eq!(refused(others.get_bill(of.clone()).await), forbidden());
    let bill = told(tenants.get_bill(of).await);
    assert_eq!(bill.start, "2026-11-01T00:00:00.000Z");
    assert_eq!(bill.lines[0].tenant, "acme");
}

#[tokio::test]
async fn api_keys_are_made_listed_and_revoked_by_administrators_and_the_trail_is_read() {
    let server = staffed().await;
    let mut tenants = TenantsClient::new(with(&server, KEY).await);
    let mut others = TenantsClient::new(with(&server, SUBMITTER).await);
    let make = v1::CreateApiKeyRequest {
        tenant: "acme".to_owned(),
        role: v1::Role::Author.into(),
        label: Some("ci".to_owned()),
        expires_at: Some("2030-01-31T12:00:00Z".to_owned()),
        idempotency_key: None,
    };
    assert_eq!(
        refused(others.create_api_key(make.clone()).await),
        forbidden()
    );
    let made = told(tenants.create_api_key(make.clone()).await);
    let id = made.key.unwrap().id;
    assert!(made.secret.starts_with(&id) && made.secret.len() == 61);
    let asked = server.house.0.borrow().new_keys.clone();
    let [
        CreateApiKey {
            role,
            label,
            expires_at,
            ..
        },
    ] = &asked[..]
    else {
        panic!("{asked:?}")
    };
    assert_eq!((*role, &**label), (rest::Role::Author, "ci"));
    assert_eq!(*expires_at, Some(1_896_091_200_000));
    for (change, wanted) in [
        (
            v1::CreateApiKeyRequest {
                role: 0,
                ..make.clone()
            },
            "request.query",
        ),
        (
            v1::CreateApiKeyRequest {
                tenant: "no/tenant".to_owned(),
                ..make.clone()
            },
            "request.id",
        ),
        (
            v1::CreateApiKeyRequest {
                expires_at: Some("soon".to_owned()),
                ..make
            },
            "json.type",
        ),
    ] {
        let refused = refused(tenants.create_api_key(change).await);
        assert_eq!(refused, (wanted.to_owned(), Code::InvalidArgument));
    }

    let list = |tenant: Option<&str>| v1::ListApiKeysRequest {
        tenant: tenant.map(str::to_owned),
    };
    assert_eq!(refused(others.list_api_keys(list(None)).await), forbidden());
    told(tenants.list_api_keys(list(Some("acme"))).await);
    let malformed = refused(tenants.list_api_keys(list(Some(".."))).await);
    assert_eq!(malformed.0, "request.id");
    let end = v1::RevokeApiKeyRequest { key: id.clone() };
    assert_eq!(
        refused(others.revoke_api_key(end.clone()).await),
        forbidden()
    );
    assert_eq!(told(tenants.revoke_api_key(end).await).id, id);

    let mut auditor = TenantsClient::new(with(&server, AUDITOR).await);
    let page = |limit| v1::ListActsRequest {
        before: Some(9),
        limit,
    };
    assert_eq!(refused(others.list_acts(page(None)).await), forbidden());
    told(auditor.list_acts(page(Some(7))).await);
    let asked = server.house.0.borrow().lists_of_acts.last().cloned();
    let Some(ListActs { before, limit }) = asked else {
        panic!("{asked:?}")
    };
    assert_eq!((before, limit), (Some(9), 7));
    let none = refused(auditor.list_acts(page(Some(0))).await);
    assert_eq!(none.0, "request.query");
}

#[tokio::test]
async fn the_cluster_is_seen_and_its_workers_trusted_by_administrators() {
    let server = staffed().await;
    let mut cluster = ClusterClient::new(with(&server, KEY).await);
    let mut others = ClusterClient::new(with(&server, SUBMITTER).await);
    let look = v1::GetOverviewRequest {};
    assert_eq!(refused(others.get_overview(look).await), forbidden());
    let seen = told(cluster.get_overview(look).await);
    let members = seen.cluster.unwrap().members;
    assert_eq!((members.len(), seen.tenant_count), (1, 1));
    let list = v1::ListWorkersRequest {};
    assert_eq!(refused(others.list_workers(list).await), forbidden());
    assert_eq!(told(cluster.list_workers(list).await).workers, seen.workers);
    let trust = |worker: &str| v1::TrustWorkerRequest {
        worker: worker.to_owned(),
    };
    assert_eq!(
        refused(others.trust_worker(trust("w-2")).await),
        forbidden()
    );
    let trusted = told(cluster.trust_worker(trust("w-2")).await);
    assert_eq!(trusted.workers[0].name, "w-2");
    let malformed = refused(cluster.trust_worker(trust("w 2")).await);
    assert_eq!(malformed.0, "request.id");
}

#[tokio::test]
async fn a_plugin_is_shared_with_whom_its_author_names() {
    let server = staffed().await;
    let component = "a component".into();
    let uploaded = server.client.upload_plugin(component, PATIENCE, |_, _| {});
    uploaded.await.unwrap();
    let mut plugins = PluginsClient::new(with(&server, KEY).await);
    let mut others = PluginsClient::new(with(&server, SUBMITTER).await);
    let share = |visibility: v1::Visibility, tenants: &[&str]| v1::SharePluginRequest {
        plugin: "merkle".to_owned(),
        sharing: Some(v1::Sharing {
            visibility: visibility.into(),
            tenants: tenants.iter().map(|&tenant| tenant.to_owned()).collect(),
        }),
    };
    let with_beta = share(v1::Visibility::Shared, &["beta"]);
    assert_eq!(
        refused(others.share_plugin(with_beta.clone()).await),
        forbidden()
    );
    for asked in [with_beta, share(v1::Visibility::Public, &[])] {
        let shared = told(plugins.share_plugin(asked.clone()).await);
        assert_eq!(shared.sharing, asked.sharing);
    }
    for (asked, wanted) in [
        (
            share(v1::Visibility::Public, &["beta"]),
            "json.unknown_field",
        ),
        (share(v1::Visibility::Unspecified, &[]), "request.query"),
    ] {
        assert_eq!(refused(plugins.share_plugin(asked).await).0, wanted);
    }
}

#[tokio::test]
async fn the_codes_are_told_without_a_key() {
    let server = server().await;
    let mut errors = ErrorsClient::new(bare(&server).await);
    let listed = told(errors.list_errors(v1::ListErrorsRequest {}).await).errors;
    let all: Vec<&str> = codes::all().map(|code| code.code).collect();
    assert!(listed.iter().map(|code| &*code.code).eq(all));
}
