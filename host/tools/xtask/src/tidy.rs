//! `cargo xtask tidy`: house rules that compilers do not check.
//!
//! - Every Rust file has a header and a limited length.
//! - The top level has only the known names.
//! - Crates import only what `ARROWS` allows, and each heavy dependency has one owner.
//! - The command line's shared modules import neither its commands nor their arguments.
//! - No dependency is older than its safe version, or built twice because tests need more features.
//! - All parts of a release have the program's version, and every lock file resolves.
//! - The pages' links lead somewhere, the manual's stay in `docs/`, and every page can be reached from the README.

mod features;
mod floors;
mod locks;
mod owners;
mod pages;
mod versions;

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, bail};

/// A longer file probably has two jobs; generated code is exempt.
const FILE_LINES_MAX: usize = 600;

/// The files with tests that run only on request: their upgrades need a build of the released program.
const RUN_ON_REQUEST: [&str; 3] = [
    "tests/tests/cluster/history.rs",
    "tests/tests/cluster/restarts.rs",
    "tests/tests/identity/revocation.rs",
];

/// The only names at the top level, beside dotfiles and licences.
const TOP_LEVEL: [&str; 14] = [
    "CHANGELOG.md",
    "Cargo.toml",
    "Cargo.lock",
    "rust-toolchain.toml",
    "README.md",
    "docs",
    "host",
    "plugins",
    "wit",
    "proto",
    "migrations",
    "configs",
    "deployments",
    "tests",
];

/// Which crates of ours a crate may import; a crate that is not listed may import any.
const ARROWS: &[(&str, &[&str])] = &[
    ("plugins/ir", &[]),
    ("plugins/bn254", &[]),
    ("plugins/sdk", &["ir", "bn254"]),
    ("plugins/axiom", &["sdk"]),
    ("plugins/poseidon", &[]),
    ("plugins/gadgets", &["sdk", "poseidon"]),
    ("plugins/merkle", &["sdk", "poseidon"]),
    ("plugins/range", &["sdk", "poseidon"]),
    ("plugins/preimage", &["sdk", "poseidon"]),
    ("plugins/lean-imt", &["sdk"]),
    ("plugins/preimage-evm", &["sdk"]),
    ("plugins/member", &["sdk", "gadgets"]),
    ("plugins/liabilities", &["sdk", "poseidon"]),
    ("plugins/zkir", &["ir"]),
    ("plugins/audit", &["ir", "sdk"]),
    ("host/sandbox/build", &["files", "lower", "releases"]),
    ("host/sandbox/lower", &[]),
    ("host/circom/check", &["ir", "bn254"]),
    ("host/circom/tables", &["ir", "bn254"]),
    ("host/circom/adapter", &["ir", "sdk", "circom-tables"]),
    (
        "host/circom/translate",
        &[
            "ir",
            "bn254",
            "circom-check",
            "circom-tables",
            "proof-file",
            "text",
        ],
    ),
    ("host/sandbox/schema", &["ir"]),
    ("host/tools/features", &[]),
    ("host/cluster/ledger", &["codes", "receipts"]),
    ("host/verify/receipts", &[]),
    ("host/allocator", &[]),
    ("host/json", &[]),
    ("host/files", &[]),
    ("host/text", &[]),
    ("host/codes", &[]),
    ("host/api", &["codes", "json"]),
    ("host/grpc", &[]),
    ("host/cluster/protocol", &["api"]),
    ("host/sandbox/runtime", &["files", "ir", "lower"]),
    ("host/prove/backend", &["files", "ir", "kernels", "plonk"]),
    ("host/prove/check", &["ir", "audit", "bn254", "backend"]),
    ("host/prove/kernels", &[]),
    ("host/gpu/kernels", &[]),
    ("host/gpu/device", &["backend", "gpu-kernels", "kernels"]),
    ("host/prove/plonk", &["ir", "kernels"]),
    ("host/prove/halo2", &["ir", "kernels", "plonk", "openings"]),
    (
        "host/prove/halo2-0.3",
        &["ir", "kernels", "plonk", "openings"],
    ),
    (
        "host/prove/halo2-axiom",
        &["ir", "kernels", "plonk", "openings"],
    ),
    ("host/prove/patcher", &["releases"]),
    ("host/prove/releases", &[]),
    ("host/prove/openings", &["ir", "kernels", "plonk"]),
    (
        "host/prove/ipa",
        &["files", "ir", "backend", "kernels", "plonk", "openings"],
    ),
    (
        "host/prove/kzg",
        &["files", "ir", "backend", "kernels", "plonk", "openings"],
    ),
    (
        "host/prove/midnight",
        &[
            "files", "ir", "backend", "kernels", "kzg", "plonk", "openings",
        ],
    ),
    (
        "host/prove/prover",
        &["ir", "backend", "check", "gpu", "ipa", "kzg", "midnight"],
    ),
    (
        "host/prove/wasm",
        &[
            "backend",
            "check",
            "ipa",
            "ir",
            "json",
            "kzg",
            "midnight",
            "proof-file",
            "runtime",
            "schema",
        ],
    ),
    ("host/prove/page", &[]),
    ("host/verify/proof-file", &["text"]),
    (
        "host/verify/verifier",
        &[
            "ir",
            "backend",
            "ipa",
            "kzg",
            "proof-file",
            "receipts",
            "text",
        ],
    ),
    ("host/verify/wasm", &["ir", "ipa", "proof-file", "verify"]),
    ("host/verify/page", &[]),
    ("host/sandbox/draw", &["ir"]),
    ("host/cluster/store", &["ledger", "receipts", "text"]),
    ("host/cluster/channels", &["protocol"]),
    ("host/cluster/leadership", &["store"]),
    (
        "host/cluster/consensus",
        &["channels", "leadership", "ledger", "protocol", "store"],
    ),
    (
        "host/cluster/coordinator",
        &[
            "api",
            "protocol",
            "channels",
            "consensus",
            "files",
            "leadership",
            "ledger",
            "receipts",
            "store",
            "telemetry",
        ],
    ),
    (
        "host/cluster/engine",
        &[
            "allocator",
            "api",
            "draw",
            "files",
            "ir",
            "ledger",
            "runtime",
            "prover",
            "schema",
            "store",
            "telemetry",
        ],
    ),
    (
        "host/cluster/worker",
        &[
            "api",
            "protocol",
            "channels",
            "ir",
            "ledger",
            "prover",
            "store",
            "telemetry",
            "worker-engine",
        ],
    ),
    ("host/cluster/verbs", &["ledger", "api", "proof-file"]),
    (
        "host/cluster/gateway",
        &[
            "ir",
            "ledger",
            "api",
            "telemetry",
            "proof-file",
            "text",
            "verbs",
            "verify-page",
            "prove-page",
        ],
    ),
    ("host/cluster/telemetry", &[]),
    ("host/cluster/oidc", &[]),
    ("host/cluster/webhooks", &["ledger", "text"]),
    (
        "host/cluster/authority",
        &[
            "channels",
            "consensus",
            "files",
            "leadership",
            "gateway",
            "ledger",
            "store",
            "text",
        ],
    ),
    (
        "host/cluster/desk",
        &[
            "api",
            "protocol",
            "authority",
            "channels",
            "coordinator",
            "ir",
            "ledger",
            "proof-file",
            "prover",
            "receipts",
            "runtime",
            "schema",
            "store",
            "telemetry",
            "verbs",
            "webhooks",
            "worker-engine",
        ],
    ),
    (
        "host/cluster/relay",
        &[
            "api",
            "protocol",
            "authority",
            "channels",
            "coordinator",
            "desk",
            "gateway",
            "ledger",
            "oidc",
            "store",
            "telemetry",
            "verbs",
            "worker-engine",
        ],
    ),
    (
        "host/cluster/config",
        &[
            "authority",
            "client",
            "desk",
            "gateway",
            "ledger",
            "oidc",
            "prover",
            "relay",
            "store",
            "text",
            "webhooks",
            "worker",
        ],
    ),
    (
        "host/cluster/operator",
        &[
            "api",
            "authority",
            "channels",
            "config",
            "coordinator",
            "desk",
            "gateway",
            "ledger",
            "protocol",
            "receipts",
            "store",
            "telemetry",
            "text",
            "verbs",
            "worker-engine",
        ],
    ),
    ("host/client", &["api", "text"]),
    ("host/cluster/top", &["client"]),
    ("tests/servers", &[]),
];

/// Checks all rules and names every breach.
pub(crate) fn run(workspace: &Path) -> anyhow::Result<()> {
    let files = tracked(workspace)?;
    let mut breaches = top_level(&files);
    for file in files.iter().filter(|file| file.ends_with(".rs")) {
        let Ok(text) = fs::read_to_string(workspace.join(file)) else {
            continue;
        };
        breaches.extend(source_file(file, &text));
        breaches.extend(command_line_cycle(file, &text));
    }
    for (room, allowed) in ARROWS {
        let manifest = fs::read_to_string(workspace.join(room).join("Cargo.toml"))
            .with_context(|| format!("{room} has no Cargo.toml"))?;
        breaches.extend(arrows(room, allowed, &manifest));
    }
    breaches.extend(owners::check(workspace, &rooms(&files))?);
    breaches.extend(pages::check(workspace, &files));
    breaches.extend(versions::check(workspace, &files));
    breaches.extend(locks::check(workspace, &files));
    breaches.extend(locks::check_patcher(workspace)?);
    breaches.extend(floors::check(workspace)?);
    breaches.extend(features::check(workspace)?);
    if breaches.is_empty() {
        return Ok(());
    }
    for breach in &breaches {
        eprintln!("{breach}");
    }
    bail!("{} breaches of the house rules", breaches.len())
}

/// The files that git has or would add.
pub(crate) fn tracked(workspace: &Path) -> anyhow::Result<Vec<String>> {
    let listing = Command::new("git")
        .args(["ls-files", "--cached", "--others", "--exclude-standard"])
        .current_dir(workspace)
        .output()
        .context("could not list the files with git")?;
    let listing = String::from_utf8(listing.stdout).context("a file name is not UTF-8")?;
    Ok(listing.lines().map(str::to_owned).collect())
}

fn top_level(files: &[String]) -> Vec<String> {
    let mut names: Vec<&str> = files
        .iter()
        .filter_map(|file| file.split('/').next())
        .collect();
    names.sort_unstable();
    names.dedup();
    names
        .into_iter()
        .filter(|name| {
            !name.starts_with('.') && !name.starts_with("LICENSE-") && !TOP_LEVEL.contains(name)
        })
        .map(|name| format!("{name}: new files and folders are not allowed at the top level"))
        .collect()
}

fn source_file(file: &str, text: &str) -> Vec<String> {
    let mut breaches = Vec::new();
    let generated = file.contains("/generated/");
    if !generated && !text.lines().take(12).any(|line| line.starts_with("//!")) {
        breaches.push(format!(
            "{file}: must begin with a //! comment that says what it is for"
        ));
    }
    let lines = text.lines().count();
    if !generated && !file.contains("/tests/") && lines > FILE_LINES_MAX {
        breaches.push(format!("{file}: {lines} lines, more than {FILE_LINES_MAX}"));
    }
    // Below tests/ it is cargo's way to say that a file is no test of its own.
    if file.ends_with("/mod.rs") && !file.contains("/tests/") {
        breaches.push(format!(
            "{file}: name the file after its module instead of mod.rs"
        ));
    }
    // Spelt in two halves so that this rule does not find itself.
    for mark in [
        concat!("FIX", "ME"),
        concat!("todo", "!("),
        concat!("#[ig", "nore"),
    ] {
        if text.contains(mark) && !(RUN_ON_REQUEST.contains(&file) && mark.starts_with('#')) {
            breaches.push(format!("{file}: contains `{mark}`"));
        }
    }
    breaches
}

/// Every command imports the shared modules, so one import in the other direction ties them all into a cycle.
fn command_line_cycle(file: &str, text: &str) -> Option<String> {
    let module = file.strip_prefix("host/cli/src/")?;
    let upper = ["arguments", "commands"];
    if upper.iter().any(|name| module.starts_with(name)) {
        return None;
    }
    // The imports of a test module are indented.
    let is_imported = |name: &&str| text.contains(&format!("\nuse crate::{name}"));
    let name = upper.into_iter().find(is_imported)?;
    Some(format!(
        "{file}: imports `{name}`; move what both need into a shared module"
    ))
}

/// The folders of the workspace's crates.
fn rooms(files: &[String]) -> Vec<String> {
    files
        .iter()
        .filter_map(|file| file.strip_suffix("/Cargo.toml"))
        .filter(|room| {
            let is_grouped = room.starts_with("host/") || room.starts_with("tests/bench/");
            room.split('/').count() <= 2 + usize::from(is_grouped)
        })
        .map(str::to_owned)
        .collect()
}

fn arrows(room: &str, allowed: &[&str], manifest: &str) -> Vec<String> {
    dependencies(manifest)
        .filter_map(|name| name.strip_prefix("aureole-"))
        .filter(|name| !allowed.contains(name))
        .map(|name| format!("{room}: must not depend on aureole-{name}"))
        .collect()
}

/// The names under a manifest's `dependencies`, those of single targets included, tests' not.
fn dependencies(manifest: &str) -> impl Iterator<Item = &str> {
    let sections = manifest.split("\n[").filter(|section| {
        let heading = section.split(']').next().unwrap_or_default();
        heading.ends_with("dependencies") && !heading.ends_with("dev-dependencies")
    });
    sections
        .flat_map(|section| section.lines().skip(1))
        .filter_map(|line| line.split(['.', ' ', '=']).next())
        .filter(|name| !name.is_empty() && !name.starts_with('#'))
}

#[cfg(test)]
mod tests {
    //! The workspace keeps the rules, and each rule detects a breach.

    use super::{ARROWS, arrows, rooms, run, source_file, top_level, tracked};

    #[test]
    fn the_workspace_keeps_the_house_rules() -> anyhow::Result<()> {
        run(&crate::workspace()?)
    }

    #[test]
    fn a_file_without_a_header_is_named() {
        assert_eq!(source_file("host/a.rs", "fn a() {}\n").len(), 1);
        assert!(source_file("host/a.rs", "//! What it is.\n").is_empty());
    }

    #[test]
    fn a_stray_file_at_the_top_level_is_named() {
        let files = ["notes.txt".to_owned(), "host/api/src/lib.rs".to_owned()];
        assert_eq!(
            top_level(&files),
            ["notes.txt: new files and folders are not allowed at the top level"]
        );
    }

    #[test]
    fn every_library_of_the_host_but_the_assembly_is_held_to_arrows() -> anyhow::Result<()> {
        let mut free = rooms(&tracked(&crate::workspace()?)?);
        free.retain(|room| {
            room.starts_with("host/") && !ARROWS.iter().any(|(held, _)| *held == room.as_str())
        });
        free.sort_unstable();
        assert_eq!(
            free,
            [
                "host/cli",
                "host/cluster/node",
                "host/tools/codegen",
                "host/tools/xtask"
            ]
        );
        Ok(())
    }

    #[test]
    fn an_arrow_that_the_design_does_not_have_is_named() {
        let manifest = "[package]\n\n[dependencies]\naureole-prover.workspace = true\n\n[dev-dependencies]\naureole-node.workspace = true\n";
        assert_eq!(
            arrows("host/cluster/gateway", &["api"], manifest),
            ["host/cluster/gateway: must not depend on aureole-prover"]
        );
    }
}
