//! Conditional requests: changes that apply only to a given version of a resource, or only if it
//! does not exist yet.

use crate::{
    house::{AUTH, CIRCUIT},
    wire::{Reply, Server, server},
};

const KEY: &str = "/api/v1/verifying-keys/votes";
const NEW: &str = "/api/v1/verifying-keys/rollup";
const TENANT: &str = "/api/v1/admin/tenants/acme";

/// Replaces what a path names, under a condition.
async fn put(server: &Server, path: &str, condition: &str, body: &str) -> Reply {
    let length = body.len();
    let request = format!(
        "PUT {path} HTTP/1.1\r\nhost: a\r\nconnection: close\r\n{AUTH}{condition}\r\n\
         content-type: application/json\r\ncontent-length: {length}\r\n\r\n{body}"
    );
    server.raw(request).await
}

#[tokio::test]
async fn if_none_match_prevents_rotating_an_existing_key() {
    let server = server().await;
    let circuit = format!(r#"{{"circuit":"{CIRCUIT}"}}"#);
    let refused = put(&server, KEY, "if-none-match: *", &circuit).await;
    assert_eq!(
        (refused.status, refused.code().as_str()),
        (412, "request.precondition")
    );
    let new = put(&server, NEW, "if-none-match: *", &circuit).await;
    assert_eq!(new.status, 200, "{new:?}");
    let unknown = put(&server, NEW, "if-match: *", &circuit).await;
    assert_eq!(unknown.code(), "verifying_key.unknown");
}

#[tokio::test]
async fn a_conditional_put_needs_the_current_etag() {
    let server = server().await;
    let circuit = format!(r#"{{"circuit":"{CIRCUIT}"}}"#);
    for (path, body) in [(KEY, circuit.as_str()), (TENANT, r#"{"weight":7}"#)] {
        let seen = server.ask("GET", path).await;
        let tag = seen.header("etag").unwrap();
        let same = put(&server, path, &format!("if-match: {tag}"), body).await;
        assert_eq!(same.status, 200, "{same:?}");
        let stale = put(&server, path, "if-match: \"old\"", body).await;
        assert_eq!(stale.code(), "request.precondition", "{path}");
        let stale = put(&server, path, &format!("if-none-match: {tag}"), body).await;
        assert_eq!(stale.code(), "request.precondition", "{path}");
    }
    let facts = server.house.0.borrow();
    assert_eq!(facts.tenant_changes.len(), 1);
}

#[tokio::test]
async fn sharing_a_plugin_with_a_stale_etag_is_refused() {
    let server = server().await;
    let component = "content-type: application/wasm\r\n";
    let uploaded = server.post_as("/api/v1/plugins", component, "a").await;
    assert_eq!(uploaded.status, 201);
    let path = "/api/v1/plugins/merkle/visibility";
    let stale = put(
        &server,
        path,
        "if-match: \"old\"",
        r#"{"visibility":"private"}"#,
    )
    .await;
    assert_eq!(stale.code(), "request.precondition");
}
