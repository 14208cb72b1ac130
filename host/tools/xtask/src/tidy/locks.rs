//! Checks that the workspaces beside the main one still resolve. They depend on our crates by path, so a change of
//! those can outdate their lock files. Also checks that the main lock file still suits the patch's older compiler.

use std::path::Path;

use serde_json::Value;

use crate::shell;

/// Users install this package with their own compiler, and with our lock file.
const PATCHER: &str = "aureole-patch";

/// Names each lock file that cargo would have to change.
pub(super) fn check(workspace: &Path, files: &[String]) -> Vec<String> {
    let breach = |lock: &String| {
        let manifest = format!("{}/Cargo.toml", lock.strip_suffix("/Cargo.lock")?);
        let mut update = shell::cargo(workspace);
        update.args(["update", "--workspace", "--locked", "--dry-run"]);
        let error = shell::output(update.args(["--manifest-path", &manifest])).err()?;
        Some(format!(
            "{lock}: run `cargo update --workspace --manifest-path {manifest}`\n{error:#}"
        ))
    };
    files.iter().filter_map(breach).collect()
}

/// Names each locked dependency of the patch's command that needs a newer Rust than the command asks for.
pub(super) fn check_patcher(workspace: &Path) -> anyhow::Result<Vec<String>> {
    let cargo = |line: &str| shell::output(shell::cargo(workspace).args(line.split(' ')));
    let used = cargo(&format!(
        "tree --locked --package={PATCHER} --edges=no-dev --prefix=none"
    ))?;
    let metadata: Value = serde_json::from_str(&cargo("metadata --locked --format-version=1")?)?;
    let packages = Vec::from_iter(metadata["packages"].as_array().into_iter().flatten());
    let minor = |package: &Value| -> Option<u32> {
        package["rust_version"]
            .as_str()?
            .split('.')
            .nth(1)?
            .parse()
            .ok()
    };
    let own = packages.iter().find(|it| it["name"] == PATCHER);
    let allowed = own.and_then(|it| minor(it));
    let breaches = packages.iter().filter(|it| minor(it) > allowed).filter_map(|package| {
        let id = format!("{} v{}", package["name"].as_str()?, package["version"].as_str()?);
        let is_used = used.lines().any(|line| line.starts_with(&id));
        is_used.then(|| format!("Cargo.lock: {id} needs a newer Rust than {PATCHER}: lock an earlier version of it"))
    });
    Ok(breaches.collect())
}
