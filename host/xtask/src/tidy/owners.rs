//! One heavy dependency has one owner: only the listed crates may import it.

use std::path::Path;

use anyhow::Context as _;

/// Dependency, and the crates that may import it outside tests.
const OWNERS: [(&str, &[&str]); 26] = [
    ("wasmtime", &["host/runtime"]),
    (
        "wasmparser",
        &["host/build", "host/features", "host/runtime"],
    ),
    ("wit-bindgen", &["plugins/sdk"]),
    ("halo2-axiom", &["host/kzg", "plugins/axiom"]),
    ("snark-verifier", &["host/kzg", "tests/large"]),
    ("openraft", &["host/coordinator"]),
    ("sqlx", &["host/store"]),
    ("redis", &["host/store"]),
    ("deadpool-redis", &["host/store"]),
    ("object_store", &["host/store"]),
    ("axum", &["host/gateway", "tests"]),
    ("reqwest", &["host/client", "host/oidc", "host/store"]),
    ("jsonwebtoken", &["host/oidc"]),
    ("ratatui", &["host/top"]),
    ("prost", &["host/api"]),
    ("prost-reflect", &["host/gateway"]),
    ("jsonschema", &["host/desk"]),
    ("chacha20poly1305", &["host/store"]),
    ("mimalloc", &["host/cli", "tests", "tests/peers"]),
    ("prometheus", &["host/telemetry"]),
    ("opentelemetry_sdk", &["host/telemetry"]),
    ("opentelemetry-otlp", &["host/telemetry"]),
    ("tracing-opentelemetry", &["host/telemetry"]),
    ("tracing-subscriber", &["host/telemetry"]),
    // Only one crate may connect to addresses that tenants name, so only it needs the public roots.
    ("webpki-roots", &["host/webhooks"]),
    ("turmoil", &["tests/simnet"]),
];

/// Names every import of a dependency outside its owners.
pub(super) fn check(workspace: &Path, rooms: &[String]) -> anyhow::Result<Vec<String>> {
    let mut breaches = Vec::new();
    for room in rooms {
        let manifest = std::fs::read_to_string(workspace.join(room).join("Cargo.toml"))
            .with_context(|| format!("{room} has no Cargo.toml"))?;
        breaches.extend(in_manifest(room, &manifest));
    }
    Ok(breaches)
}

fn in_manifest(room: &str, manifest: &str) -> Vec<String> {
    let names: Vec<&str> = super::dependencies(manifest).collect();
    OWNERS
        .iter()
        .filter(|(name, owners)| names.contains(name) && !owners.contains(&room))
        .map(|(name, owners)| {
            format!(
                "{room}: must not depend on {name}; only {} may",
                owners.join(" and ")
            )
        })
        .collect()
}

#[cfg(test)]
mod tests {
    //! A second crate that imports an owned dependency is named.

    use super::in_manifest;

    #[test]
    fn a_dependency_outside_its_owner_is_named() {
        let manifest = "[dependencies]\nsqlx.workspace = true\n";
        assert_eq!(
            in_manifest("host/gateway", manifest),
            ["host/gateway: must not depend on sqlx; only host/store may"]
        );
        assert!(in_manifest("host/store", manifest).is_empty());
    }

    #[test]
    fn a_test_may_import_what_it_likes() {
        let manifest = "[dependencies]\n\n[dev-dependencies]\nsqlx = \"1\"\n";
        assert!(in_manifest("host/gateway", manifest).is_empty());
    }
}
