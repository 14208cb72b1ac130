//! `cargo xtask bench browser` and `ordinary-page`: install the npm package beside its peers.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use aureole_servers::Need;

use crate::modules::{self, Part};
use crate::{shell, tools};

const PEERS: [&str; 3] = [
    "@semaphore-protocol/core@4.14.2",
    "@zk-kit/semaphore-artifacts@4.13.0",
    "@midnight-ntwrk/zkir-v2@2.1.0",
];

/// Where `cargo xtask bench midnight` leaves the keys that Midnight's package needs.
const MIDNIGHT_KEYS: &str = "target/midnight/bench";

/// Returns the command that measures. `setup` is the absolute path of the ceremony's file.
pub(super) fn program(workspace: &Path, setup: Option<&Path>) -> anyhow::Result<Command> {
    let package = modules::build(workspace, &[Part::Prover])?.join(Part::Prover.folder());
    script(workspace, &package, setup, "bench.mjs")
}

/// The same for the ordinary page. It has the committed modules, which are those that users get.
pub(super) fn ordinary_page(workspace: &Path, setup: Option<&Path>) -> anyhow::Result<Command> {
    let package = workspace.join(Part::Prover.folder());
    let measure = script(workspace, &package, setup, "ordinary.mjs")?;
    let mut embed = Command::new(Need::Node.require()?);
    shell::run(embed.arg("embed.mjs").current_dir(package))?;
    Ok(measure)
}

fn script(
    workspace: &Path,
    package: &Path,
    setup: Option<&Path>,
    file: &str,
) -> anyhow::Result<Command> {
    let folder = workspace.join("target/tools/browser-peers");
    tools::install(&[Need::Browser]);
    tools::npm(&folder, &PEERS)?;
    for script in fs::read_dir(workspace.join("host/prove/page/tests"))? {
        let script = script?;
        fs::copy(script.path(), folder.join(script.file_name()))?;
    }
    let keys = workspace.join(MIDNIGHT_KEYS);
    let has_keys = keys.join("zswap-output.prover").is_file();
    for (name, given) in [
        ("node_modules/aureole-prove", Some(package)),
        ("setup", setup),
        ("midnight", has_keys.then_some(&*keys)),
    ] {
        let link = folder.join(name);
        if link.is_symlink() {
            fs::remove_file(&link)?;
        }
        if let Some(given) = given {
            symlink(given, link)?;
        }
    }
    let mut node = Command::new(Need::Node.require()?);
    node.env("BROWSER", Need::Browser.require()?)
        .env("TOOLS", Need::Browser.folder());
    node.env("CHECKOUT", workspace);
    node.arg(file).current_dir(folder);
    Ok(node)
}
