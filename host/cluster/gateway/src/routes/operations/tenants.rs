//! OpenAPI operations for the caller's identity, tenants, API keys and the audit trail.

use aureole_api::{
    codes::{access, circuit, request},
    rest::{
        AuditTrail, Bill, Key, KeyList, KeyRequest, Me, NewKey, Overview, Plugin, Sharing, Tenant,
        TenantList, TenantRequest, Usage,
    },
};
use axum::http::Method;
use serde_json::json;

use super::{
    operation::{Header, Operation, Shape},
    parameters,
    refusals::{OF_COMPONENTS, families, node_errors},
};

const TAG: &str = "tenants";

pub(super) fn operations() -> Vec<Operation> {
    let mut all = vec![me(), share(), audit(), bill(), overview()];
    all.extend(tenants());
    all.extend(keys());
    all
}

fn me() -> Operation {
    Operation::new(TAG, "me", Method::GET, "/api/v1/me")
        .says(
            "Shows the caller's identity",
            "Returns the key's tenant and role, and the tenant's usage and quotas.",
        )
        .answers::<Me>(200, &[], "The caller.")
        .refuses(node_errors())
}

fn share() -> Operation {
    let path = "/api/v1/plugins/{plugin}/visibility";
    Operation::new(TAG, "sharePlugin", Method::PUT, path)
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
    Operation::new(TAG, "audit", Method::GET, "/api/v1/admin/audit")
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
    Operation::new(TAG, "showBill", Method::GET, "/api/v1/admin/bill")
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
    Operation::new(TAG, "overview", Method::GET, "/api/v1/admin/overview")
        .says(
            "Shows the state of the cluster",
            "Shows the queue and each tenant's load, the workers, the leader, and how far each \
             follower is behind.",
        )
        .answers::<Overview>(200, &[], "The cluster, as its leader sees it.")
        .refuses(node_errors())
}

fn tenants() -> [Operation; 4] {
    let of = |id, method, path| {
        Operation::new(TAG, id, method, path)
            .with(parameters::tenant())
            .refuses(node_errors())
    };
    let one = "/api/v1/admin/tenants/{tenant}";
    [
        Operation::new(TAG, "listTenants", Method::GET, "/api/v1/admin/tenants")
            .says(
                "Lists tenants",
                "Sorted by name, each with its weight and quotas.",
            )
            .answers::<TenantList>(200, &[], "All tenants.")
            .refuses(node_errors()),
        of("showTenant", Method::GET, one)
            .says("Shows a tenant", "")
            .with(parameters::if_none_match())
            .answers::<Tenant>(200, &[Header::Etag], "The tenant.")
            .replies(304, "", Shape::Empty, &[Header::Etag], "Not modified.")
            .refuses([access::TENANT_UNKNOWN]),
        of("putTenant", Method::PUT, one)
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
        of(
            "showUsage",
            Method::GET,
            "/api/v1/admin/tenants/{tenant}/usage",
        )
        .says("Shows a tenant's usage", "")
        .answers::<Usage>(200, &[], "The usage and the quotas.")
        .refuses([access::TENANT_UNKNOWN]),
    ]
}

fn keys() -> [Operation; 4] {
    let all = "/api/v1/admin/keys";
    [
        Operation::new(TAG, "listKeys", Method::GET, all)
            .says(
                "Lists API keys",
                "Shows their public parts. The secrets are not stored.",
            )
            .with(parameters::of_tenant("Keys of this tenant only."))
            .answers::<KeyList>(200, &[], "The keys.")
            .refuses([request::ID])
            .refuses(node_errors()),
        Operation::new(TAG, "createKey", Method::POST, all)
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
        Operation::new(TAG, "showKey", Method::GET, "/api/v1/admin/keys/{key}")
            .says("Shows an API key", "The secret is never shown.")
            .with(parameters::key())
            .answers::<Key>(200, &[], "The key.")
            .refuses([access::KEY_UNKNOWN])
            .refuses(node_errors()),
        Operation::new(TAG, "revokeKey", Method::DELETE, "/api/v1/admin/keys/{key}")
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
