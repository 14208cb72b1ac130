//! Checks that dependencies have the same features in the demo, in the node and in tests.
//!
//! `cargo xtask test` builds the node and then the tests. A feature of a dependency that only a
//! `dev-dependencies` asks for has the second build make that dependency anew, and all that stands on
//! it: the node too.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, ensure};

use crate::{demo, shell};

/// Beginnings of the packages whose further features are too costly for the demo.
const SMALLER_IN_DEMO: [&str; 3] = ["aureole-", "prost-reflect ", "sqlx "];

/// Names every package that the tests would have built a second time.
pub(super) fn check(workspace: &Path) -> anyhow::Result<Vec<String>> {
    let demo = packages(workspace, &demo::PACKAGES, "normal,build")?;
    let node = packages(workspace, &["--workspace"], "normal,build")?;
    let tests = packages(workspace, &["--workspace"], "normal,build,dev")?;
    let mut found = BTreeSet::from_iter(after_demo(&demo, &node));
    // A macro's copy of a package may have the demo's features, and hide that the program's copy has more.
    let linked = |selection| packages(workspace, selection, "normal,no-proc-macro");
    found.extend(after_demo(
        &linked(&demo::PACKAGES)?,
        &linked(&["--workspace"])?,
    ));
    found.extend(breaches(&node, &tests));
    Ok(found.into_iter().collect())
}

/// Each package with its version and features, as this selection and these kinds of dependencies make them.
fn packages(workspace: &Path, selection: &[&str], kinds: &str) -> anyhow::Result<BTreeSet<String>> {
    let listing = shell::cargo(workspace)
        .args(["tree", "--locked", "--prefix", "none"])
        .args(selection)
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

fn after_demo(demo: &BTreeSet<String>, node: &BTreeSet<String>) -> Vec<String> {
    demo.difference(node)
        .filter(|package| !SMALLER_IN_DEMO.iter().any(|name| package.starts_with(name)))
        .map(|package| {
            format!(
                "{package}: the workspace uses it with more features than the demo, so it is built \
                 twice; add those features to host/tools/features/Cargo.toml"
            )
        })
        .collect()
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

    use super::{BTreeSet, after_demo, breaches};

    #[test]
    fn a_dependency_with_fewer_features_in_the_demo_is_named_and_a_crate_of_ours_is_not() {
        let demo = ["aureole-cli v1 []", "hex v1 []"].map(str::to_owned);
        let node = ["aureole-cli v1 [evm]", "hex v1 [std]"].map(str::to_owned);
        let named = after_demo(&demo.into(), &node.into());
        assert!(matches!(&named[..], [only] if only.starts_with("hex v1 []: ")));
    }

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
