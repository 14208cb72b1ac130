//! The npm package from its tarball, and the page in Chromium. No node runs.

use std::fs;
use std::process::Command;

use aureole_servers::Need;
use aureole_verify_page::page;

use crate::path;

fn run(command: &mut Command) {
    assert!(command.status().unwrap().success(), "{command:?}");
}

#[test]
fn the_package_verifies_the_vectors_after_it_is_installed_from_its_tarball() -> anyhow::Result<()> {
    let (node, folder) = (Need::Node.require()?, tempfile::tempdir()?);
    let npm = |arguments: &str, package: &std::path::Path| {
        let mut npm = Command::new("npm");
        npm.args(arguments.split(' ')).arg(package);
        run(npm.args(["--offline", "--silent"]).current_dir(&folder));
    };
    fs::write(folder.path().join("package.json"), "{}")?;
    npm("pack", &path("../verify-page/web"));
    let version = env!("CARGO_PKG_VERSION");
    let tarball = folder.path().join(format!("aureole-verify-{version}.tgz"));
    assert!(fs::metadata(&tarball)?.len() <= 1_000_000);
    npm("install --no-audit", &tarball);
    let script = folder.path().join("package.mjs");
    fs::copy(path("tests/package.mjs"), &script)?;
    run(Command::new(node).arg(script).arg(path("tests/vectors")));
    Ok(())
}

#[test]
fn the_page_verifies_the_vectors_in_chromium_without_a_node() -> anyhow::Result<()> {
    let (browser, folder) = (Need::Browser.require()?, tempfile::tempdir()?);
    let carried = fs::read(path("tests/vectors/range.json"))?;
    fs::write(folder.path().join("verify.html"), page(None))?;
    fs::write(folder.path().join("carried.html"), page(Some(&carried)))?;
    let mut node = Command::new(Need::Node.require()?);
    node.args([path("tests/page.mjs"), browser, Need::Browser.folder()]);
    node.args([folder.path(), &path("tests/vectors")]);
    run(node.arg(path("../../target/pictures/verify")));
    Ok(())
}
