//! The error codes that an operation can return.

use aureole_api::codes::{self, Code, access, json, node, plugin, request};

use crate::Access;

use super::operation::{Operation, Shape};

/// The codes that follow from an operation's access, parameters and body, regardless of what it
/// does.
pub(super) fn of_kind(operation: &Operation) -> Vec<Code> {
    let mut codes = vec![node::INTERNAL];
    if !operation.path.starts_with("/health/") {
        codes.push(node::BUSY);
    }
    if operation.access != Access::Open {
        // The gateway asks the leader about a key that it does not know.
        codes.extend([access::UNAUTHENTICATED, access::FORBIDDEN, access::RATE]);
        codes.extend([access::CONCURRENCY, access::UNKNOWN_KEYS]);
        // Tokens need the keys of their issuer.
        codes.push(access::ISSUER_AWAY);
        codes.extend([node::NO_LEADER, node::SLOW, node::UPGRADING]);
    }
    let has = |location| operation.parameters.iter().any(|p| p.location == location);
    if has("path") {
        codes.extend([request::ROUTE, request::PATH, request::ID]);
    }
    if operation.path.starts_with("/api/") {
        // Unknown query parameters are refused.
        codes.push(request::QUERY);
    }
    for parameter in &operation.parameters {
        match parameter.name {
            "wait" => codes.push(request::WAIT),
            "before" => codes.push(request::CURSOR),
            "Idempotency-Key" => codes.push(request::IDEMPOTENCY_KEY),
            _ => {}
        }
    }
    if let Some(body) = &operation.body {
        codes.extend([
            request::CONTENT_TYPE,
            request::CONTENT_ENCODING,
            request::TIMEOUT,
            request::BODY,
        ]);
        match body.shape {
            Shape::Bytes => codes.push(plugin::TOO_LARGE),
            Shape::Json => codes.extend(syntax()),
            _ => codes.extend(syntax().into_iter().chain(form())),
        }
    }
    codes
}

/// The codes of a body that the strict JSON reader refuses.
fn syntax() -> [Code; 7] {
    [
        request::TOO_LARGE,
        json::SYNTAX,
        json::ENCODING,
        json::DUPLICATE_KEY,
        json::DEPTH,
        json::SIZE,
        json::NUMBER,
    ]
}

/// A body that does not fit the operation's type.
fn form() -> [Code; 3] {
    [json::UNKNOWN_FIELD, json::MISSING_FIELD, json::TYPE]
}

/// The codes of any call that reads or changes the cluster's state: no leader, a node that is
/// starting or stopping, a disk or archive failure.
pub(super) fn node_errors() -> impl Iterator<Item = Code> {
    families(&["node"])
}

/// The codes of a call that stores something for a tenant, in addition to [`node_errors`].
pub(super) fn storage_errors() -> impl Iterator<Item = Code> {
    let own = [codes::circuit::LEDGER, access::TENANT_SUSPENDED];
    families(&["quota"]).chain(own)
}

/// Every code of the given families. Work on a plugin, circuit, input or task can fail with any of
/// them.
pub(super) fn families(names: &'static [&'static str]) -> impl Iterator<Item = Code> {
    codes::all()
        .filter(|code| {
            let family = code.code.split('.').next().unwrap_or_default();
            names.contains(&family)
        })
        .copied()
}

/// The code families of failed work on a component.
pub(super) const OF_COMPONENTS: &[&str] = &[
    "plugin", "circuit", "ir", "params", "limits", "sandbox", "prover",
];

/// The code families of a failed proving task.
pub(super) const OF_TASKS: &[&str] = &[
    "plugin", "circuit", "ir", "params", "limits", "sandbox", "prover", "input", "witness", "task",
    "proof", "node",
];
