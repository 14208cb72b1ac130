//! The `.deb`, installed into a system that systemd runs: a copy of this machine's, which vanishes afterwards.

use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};
use aureole_servers::Need;

use crate::{CHECKOUT, REQUEST, built, package, said};

const STORIES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/packages");

#[test]
fn the_deb_starts_a_confined_node_that_proves_and_outlives_an_upgrade_and_leaves_when_purged()
-> anyhow::Result<()> {
    Need::Container.require()?;
    let place = tempfile::tempdir()?;
    let given = place.path();
    std::fs::copy(package(".deb")?, given.join("aureole.deb"))?;
    std::fs::copy(Path::new(STORIES).join("debian.sh"), given.join("story.sh"))?;
    std::fs::write(given.join("input.json"), REQUEST)?;
    // `aureole serve` adds no plugins by itself.
    std::fs::copy(built("plugins/merkle.wasm")?, given.join("merkle.wasm"))?;
    let handbook = Path::new(CHECKOUT).join("deployments/scripts/handbook.sh");
    let member = said(Command::new(handbook).arg("systemctl stop aureole"))?;
    std::fs::write(given.join("member.sh"), member)?;

    let mut system = Command::new("unshare");
    system
        .args(["--mount", "--propagation", "private", "sh"])
        .arg(Path::new(STORIES).join("system.sh"))
        .arg(given)
        .arg(Path::new(CHECKOUT).canonicalize()?);
    let said = said(&mut system).context("the story has not come to its end")?;
    ensure!(said.contains("the story is told"), "{said}");
    Ok(())
}
