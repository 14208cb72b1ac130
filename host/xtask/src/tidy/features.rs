//! Checks that dependencies have the same features in the node and in tests.
//!
//! `cargo xtask test` builds the node and then the tests. A feature of a dependency that only a
//! `dev-dependencies` asks for has the second build make that dependency anew, and all that stands on
//! it: the node too.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, ensure};

use crate::shell;

/// Names every package that the tests would have built a second time.
pub(super) fn check(workspace: &Path) -> anyhow::Result<Vec<String>> {
    let node = packages(workspace, "normal,build")?;
    let tests = packages(workspace, "normal,build,dev")?;
    Ok(breaches(&node, &tests))
}

/// Each package with its version and features, as these kinds of dependencies make them.
fn packages(workspace: &Path, kinds: &str) -> anyhow::Result<BTreeSet<String>> {
    let listing = shell::cargo(workspace)
        .args(["tree", "--locked", "--workspace", "--prefix", "none"])
        .args(["--format", "{p} [{f}]", "--edges", kinds])
        .output()
        .context("could not start cargo tree")?;
    ensure!(
        listing.status.success(),
        "cargo tree: {}",
        String::from_utf8_lossy(&listing.stderr)
    );
    let listing =
        String::from_utf8(listing.stdout).context("the output of cargo tree is not UTF-8")?;
    let packages = listing.lines().filter(|line| !line.is_empty());
    Ok(packages
        .map(|line| line.trim_end_matches(" (*)").to_owned())
        .collect())
}

fn breaches(node: &BTreeSet<String>, tests: &BTreeSet<String>) -> Vec<String> {
    node.difference(tests)
        .map(|package| {
            format!(
                "{package}: tests use it with other features than the node, so both are built \
                 twice; remove these features from the dev-dependencies"
            )
        })
        .collect()
}

#[cfg(test)]
mod tests {
    //! A feature that only tests ask for is named; a package that only tests use is not.

    use super::{BTreeSet, breaches};

    #[test]
    fn a_package_with_other_features_in_tests_is_named() {
        let node = BTreeSet::from(["hex v1 [std]".to_owned(), "rsa v1 [std]".to_owned()]);
        let tests = BTreeSet::from(
            ["hex v1 [std]", "rsa v1 [getrandom,std]", "wat v1 []"].map(str::to_owned),
        );
        let breaches = breaches(&node, &tests);
        assert_eq!(breaches.len(), 1, "{breaches:?}");
        assert!(
            breaches
                .iter()
                .all(|breach| breach.starts_with("rsa v1 [std]: "))
        );
    }
}
