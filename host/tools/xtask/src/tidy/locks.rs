//! Checks that the workspaces beside the main one still resolve. They depend on our crates by path, so a change of
//! those can outdate their lock files.

use std::path::Path;

use crate::shell;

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
