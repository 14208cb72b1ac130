//! The wheel, installed by pip, and the client alone, installed from its sources.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{bail, ensure};
use tempfile::TempDir;

use crate::{CHECKOUT, Dev, REQUEST, installed, packages, said};

/// What an application does: it takes the node's address and the README's request.
const APPLICATION: &str = r#"
import json, sys
import aureole

url, request = sys.argv[1:]
with open(".aureole/admin.key") as key:
    node = aureole.Aureole(url, key=key.read())
task = node.prove("merkle", json.loads(request))
proof = node.proof(task["id"])
assert node.verify(task["circuit"], task["public_inputs"], proof)["valid"]
print(aureole.__file__, len(proof))
"#;

/// An empty environment of Python's.
fn environment() -> anyhow::Result<TempDir> {
    let place = tempfile::tempdir()?;
    said(
        Command::new(aureole_servers::Need::Python.require()?)
            .args(["-m", "venv"])
            .arg(place.path()),
    )?;
    Ok(place)
}

#[test]
fn the_wheel_brings_the_program_and_the_client_and_they_make_a_proof() -> anyhow::Result<()> {
    let place = environment()?;
    let programs = place.path().join("bin");
    let mut pip = installed(programs.join("pip"), place.path());
    pip.args(["install", "--no-index", "--find-links"]);
    said(pip.arg(packages()?).arg("aureole"))?;

    let node = Dev::start(&programs.join("aureole"), place.path())?;
    let mut application = installed(programs.join("python"), place.path());
    application.args(["-c", APPLICATION, &node.url, REQUEST]);
    let printed = said(&mut application)?;
    let folder = place.path().canonicalize()?;
    ensure!(
        printed.starts_with(&*folder.to_string_lossy()),
        "another client was imported: {printed}"
    );
    Ok(())
}

#[test]
fn pip_refuses_the_wheel_for_a_system_that_cannot_run_the_program() -> anyhow::Result<()> {
    let place = environment()?;
    for platform in ["manylinux_2_17_x86_64", "musllinux_1_2_x86_64", "win_amd64"] {
        let mut pip = installed(place.path().join("bin/pip"), place.path());
        pip.args(["download", "--no-index", "--only-binary=:all:"]);
        pip.args(["--platform", platform, "--find-links"]);
        let Err(refused) = said(pip.arg(packages()?).arg("aureole")) else {
            bail!("it was taken for {platform}");
        };
        let refused = refused.to_string();
        ensure!(
            refused.contains("No matching distribution"),
            "{platform}: {refused}"
        );
    }
    Ok(())
}

/// All that is below a folder.
fn files(folder: &Path) -> anyhow::Result<BTreeSet<PathBuf>> {
    let mut found = BTreeSet::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            found.extend(files(&path)?);
        }
        found.insert(path);
    }
    Ok(found)
}

#[test]
fn installing_the_client_from_its_sources_leaves_nothing_among_them() -> anyhow::Result<()> {
    let sources = Path::new(CHECKOUT).join("host/client/python");
    let before = files(&sources)?;
    let place = environment()?;
    let mut pip = Command::new(place.path().join("bin/pip"));
    said(pip.arg("install").arg(&sources))?;
    let mut python = installed(place.path().join("bin/python"), place.path());
    said(python.args(["-c", "from aureole import Aureole"]))?;
    let after = files(&sources)?;
    let left: Vec<_> = after.difference(&before).collect();
    ensure!(left.is_empty(), "pip left {left:?}");
    Ok(())
}
