//! One heavy dependency has one owner: only the listed crates may import it.

use std::path::Path;

use anyhow::Context as _;

/// Dependency, and the crates that may import it outside tests.
const OWNERS: [(&str, &[&str]); 31] = [
    ("cudarc", &["host/gpu/device"]),
    ("wasmtime", &["host/sandbox/runtime"]),
    (
        "wasmparser",
        &[
            "host/circom/translate",
            "host/cli",
            "host/sandbox/build",
            "host/sandbox/lower",
            "host/tools/features",
            "host/sandbox/runtime",
        ],
    ),
    ("wit-bindgen", &["plugins/sdk", "plugins/zkir"]),
    (
        "midnight-proofs",
        &["host/prove/midnight", "plugins/zkir", "tests/midnight"],
    ),
    ("midnight-zkir", &["plugins/zkir", "tests/midnight"]),
    (
        "halo2-axiom",
        &["host/prove/kzg", "host/prove/halo2-axiom", "tests"],
    ),
    ("halo2-wrapped", &["plugins/axiom"]),
    (
        "snark-verifier",
        &[
            "host/prove/kzg",
            "tests",
            "tests/bench/gpu",
            "tests/bench/large",
        ],
    ),
    ("openraft", &["host/cluster/consensus"]),
    ("sqlx", &["host/cluster/store"]),
    ("redis", &["host/cluster/store"]),
    ("deadpool-redis", &["host/cluster/store"]),
    ("object_store", &["host/cluster/store"]),
    ("axum", &["host/cluster/gateway", "tests"]),
    (
        "reqwest",
        &[
            "host/cli",
            "host/client",
            "host/cluster/node",
            "host/cluster/oidc",
            "host/cluster/store",
        ],
    ),
    ("jsonwebtoken", &["host/cluster/oidc"]),
    ("ratatui", &["host/cluster/top"]),
    ("prost", &["host/cluster/protocol", "host/grpc"]),
    ("prost-reflect", &["host/cluster/gateway"]),
    ("jsonschema", &["host/sandbox/schema"]),
    ("chacha20poly1305", &["host/cluster/store"]),
    ("mimalloc", &["host/allocator"]),
    ("prometheus", &["host/cluster/telemetry"]),
    ("opentelemetry_sdk", &["host/cluster/telemetry"]),
    ("opentelemetry-otlp", &["host/cluster/telemetry"]),
    ("tracing-appender", &["host/cluster/telemetry"]),
    ("tracing-opentelemetry", &["host/cluster/telemetry"]),
    ("tracing-subscriber", &["host/cluster/telemetry"]),
    // Only one crate may connect to addresses that tenants name, so only it needs the public roots.
    ("webpki-roots", &["host/cluster/webhooks"]),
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
            in_manifest("host/cluster/gateway", manifest),
            ["host/cluster/gateway: must not depend on sqlx; only host/cluster/store may"]
        );
        assert!(in_manifest("host/cluster/store", manifest).is_empty());
    }

    #[test]
    fn a_test_may_import_what_it_likes() {
        let manifest = "[dependencies]\n\n[dev-dependencies]\nsqlx = \"1\"\n";
        assert!(in_manifest("host/cluster/gateway", manifest).is_empty());
    }
}
