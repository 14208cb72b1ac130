//! The operations for the caller's identity, tenants, API keys and the audit trail.

use aureole_api::{
    codes::{access, circuit, request},
    rest::{
        AuditTrail, Bill, Key, KeyList, KeyRequest, Me, NewKey, Overview, Plugin, Sharing, Tenant,
        TenantList, TenantRequest, Usage,
    },
};
use aureole_verbs::{
    CreateApiKey, GetApiKey, GetBill, GetMe, GetOverview, GetTenant, GetUsage, ListActs,
    ListApiKeys, ListTenants, PutTenant, RevokeApiKey, SharePlugin,
};
use serde_json::json;

use super::{
    Route,
    operation::{Header, Operation, Shape},
    parameters,
    refusals::{OF_COMPONENTS, families, node_errors},
};
use crate::{access::of, routes};

const TAG: &str = "tenants";

pub(super) fn operations() -> Vec<Operation> {
    let mut all = vec![me(), share(), audit(), bill(), overview()];
    all.extend(tenants());
    all.extend(keys());
    all
}

fn me() -> Operation {
    Route::get(TAG, "me", "/api/v1/me")
        .performs(GetMe)
        .rpc("/aureole.v1.Tenants/GetMe")
        .says(
            "Shows the caller's identity",
            "Returns the key's tenant and role, and the tenant's usage and quotas.",
        )
        .answers::<Me>(200, &[], "The caller.")
        .refuses(node_errors())
}

fn share() -> Operation {
    let path = "/api/v1/plugins/{plugin}/visibility";
    Route::put(TAG, "sharePlugin", path)
        .handled_by(of::<SharePlugin>(), routes::admin::share)
        .rpc("/aureole.v1.Plugins/SharePlugin")
        .says(
            "Sets which tenants may use a plugin",
            "A plugin is private to the tenant that uploaded it, shared with named tenants, or \
             public. Only an administrator may make it public. Those tenants can also download \
             its component, unless the plugin has the setting `use_only`.",
        )
        .with(parameters::plugin())
        .with(parameters::if_match())
        .takes::<Sharing>("The visibility, and the tenants to share with.")
        .example("shared", json!({"visibility": "shared", "with": ["acme"]}))
        .answers::<Plugin>(200, &[], "The updated plugin.")
        .refuses(families(OF_COMPONENTS))
        .refuses([access::TENANT_UNKNOWN, access::TENANT_FIELD])
        .refuses([request::PRECONDITION])
        .refuses(node_errors())
}

fn audit() -> Operation {
    Route::get(TAG, "audit", "/api/v1/admin/audit")
        .handled_by(of::<ListActs>(), routes::admin::audit)
        .rpc("/aureole.v1.Tenants/ListActs")
        .says(
            "Shows the audit trail",
            "Lists administrative acts, newest first. An auditor sees those that concern its \
             tenant. With an archive, the trail is complete.",
        )
        .with(parameters::before_act())
        .with(parameters::limit())
        .answers::<AuditTrail>(200, &[], "A page of acts.")
        .refuses(node_errors())
}

fn bill() -> Operation {
    Route::get(TAG, "showBill", "/api/v1/admin/bill")
        .handled_by(of::<GetBill>(), routes::bill::bill)
        .rpc("/aureole.v1.Tenants/GetBill")
        .says(
            "Shows what tenants used in a period",
            "Sums the tasks that ended in the period, by tenant and plugin. Days are those of UTC. \
             With `Accept: text/csv` the answer is CSV.",
        )
        .with(parameters::day(
            "since",
            "The first day. Default: the oldest that is kept.",
        ))
        .with(parameters::day(
            "before",
            "The day after the last one. Default: the period ends now.",
        ))
        .with(parameters::of_tenant("Only this tenant."))
        .answers::<Bill>(200, &[], "The sums.")
        .replies(200, "text/csv", Shape::Text, &[], "The sums.")
        .refuses([access::TENANT_UNKNOWN, request::ID])
        .refuses(node_errors())
}

fn overview() -> Operation {
    Route::get(TAG, "overview", "/api/v1/admin/overview")
        .performs(GetOverview)
        .rpc("/aureole.v1.Cluster/GetOverview")
        .says(
            "Shows the state of the cluster",
            "Shows the queue and each tenant's load, the workers, the leader, and how far each \
             follower is behind.",
        )
        .answers::<Overview>(200, &[], "The cluster, as its leader sees it.")
        .refuses(node_errors())
}

fn tenants() -> [Operation; 4] {
    let one = "/api/v1/admin/tenants/{tenant}";
    [
        Route::get(TAG, "listTenants", "/api/v1/admin/tenants")
            .performs(ListTenants)
            .rpc("/aureole.v1.Tenants/ListTenants")
            .says(
                "Lists tenants",
                "Sorted by name, each with its weight and quotas.",
            )
            .answers::<TenantList>(200, &[], "All tenants.")
            .refuses(node_errors()),
        Route::get(TAG, "showTenant", one)
            .handled_by(of::<GetTenant>(), routes::admin::tenant)
            .rpc("/aureole.v1.Tenants/GetTenant")
            .with(parameters::tenant())
            .refuses(node_errors())
            .says("Shows a tenant", "")
            .with(parameters::if_none_match())
            .answers::<Tenant>(200, &[Header::Etag], "The tenant.")
            .replies(304, "", Shape::Empty, &[Header::Etag], "Not modified.")
            .refuses([access::TENANT_UNKNOWN]),
        Route::put(TAG, "putTenant", one)
            .handled_by(of::<PutTenant>(), routes::admin::put_tenant)
            .rpc("/aureole.v1.Tenants/PutTenant")
            .with(parameters::tenant())
            .refuses(node_errors())
            .says(
                "Creates or changes a tenant",
                "Missing fields keep their value. A suspended tenant gets no new work, and its \
                 keys are refused.",
            )
            .with(parameters::if_match())
            .with(parameters::if_not_exists())
            .takes::<TenantRequest>("Weight, quotas, and whether it is suspended.")
            .example(
                "quotas",
                json!({"weight": 200, "quotas": {"live_tasks": 500, "core_seconds": 7200}}),
            )
            .answers::<Tenant>(200, &[], "The updated tenant.")
            .refuses([access::TENANT_FIELD, access::TENANT_DEFAULT])
            .refuses([access::TENANT_UNKNOWN, circuit::LEDGER])
            .refuses([request::PRECONDITION]),
        Route::get(TAG, "showUsage", "/api/v1/admin/tenants/{tenant}/usage")
            .performs_on(|path| path.tenant().map(|tenant| GetUsage { tenant }))
            .rpc("/aureole.v1.Tenants/GetUsage")
            .with(parameters::tenant())
            .refuses(node_errors())
            .says("Shows a tenant's usage", "")
            .answers::<Usage>(200, &[], "The usage and the quotas.")
            .refuses([access::TENANT_UNKNOWN]),
    ]
}

fn keys() -> [Operation; 4] {
    let all = "/api/v1/admin/keys";
    [
        Route::get(TAG, "listKeys", all)
            .handled_by(of::<ListApiKeys>(), routes::admin::keys)
            .rpc("/aureole.v1.Tenants/ListApiKeys")
            .says(
                "Lists API keys",
                "Shows their public parts. The secrets are not stored.",
            )
            .with(parameters::of_tenant("Keys of this tenant only."))
            .answers::<KeyList>(200, &[], "The keys.")
            .refuses([request::ID])
            .refuses(node_errors()),
        Route::post(TAG, "createKey", all)
            .handled_by(of::<CreateApiKey>(), routes::admin::create_key)
            .rpc("/aureole.v1.Tenants/CreateApiKey")
            .says(
                "Creates an API key",
                "Only this response contains the key itself. Repeating the request creates \
                 another key, unless it has the same Idempotency-Key.",
            )
            .with(parameters::idempotency_key(
                "Makes the request repeatable. For 24 hours, the same value with the same \
                 request returns the same API key including its secret, so choose a random \
                 value. With another request, or later, it returns 409.",
            ))
            .takes::<KeyRequest>("The key's tenant and role.")
            .example(
                "ci",
                json!({"tenant": "default", "role": "submitter", "label": "ci"}),
            )
            .answers::<NewKey>(201, &[Header::Location], "The key.")
            .refuses([request::ID, access::TENANT_UNKNOWN, access::TENANT_FIELD])
            .refuses([access::KEY_EXISTS, circuit::LEDGER])
            .refuses([request::IDEMPOTENCY_CONFLICT])
            .refuses(node_errors())
            .leads_to("revokeKey", "key", "$response.body#/key/id"),
        Route::get(TAG, "showKey", "/api/v1/admin/keys/{key}")
            .performs_on(|path| path.key().map(|key| GetApiKey { key }))
            .rpc("/aureole.v1.Tenants/GetApiKey")
            .says("Shows an API key", "The secret is never shown.")
            .with(parameters::key())
            .answers::<Key>(200, &[], "The key.")
            .refuses([access::KEY_UNKNOWN])
            .refuses(node_errors()),
        Route::delete(TAG, "revokeKey", "/api/v1/admin/keys/{key}")
            .performs_on(|path| path.key().map(|key| RevokeApiKey { key }))
            .rpc("/aureole.v1.Tenants/RevokeApiKey")
            .says(
                "Revokes an API key",
                "The key stops working at once. Revoking it again is allowed.",
            )
            .with(parameters::key())
            .answers::<Key>(200, &[], "The revoked key.")
            .refuses([access::KEY_UNKNOWN])
            .refuses(node_errors()),
    ]
}
