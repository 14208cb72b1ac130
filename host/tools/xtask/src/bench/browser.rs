//! `cargo xtask bench browser`: installs the npm package beside its peers, and runs its bench.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;
use aureole_servers::Need;

use crate::{prover, shell, tools};

const PEERS: [&str; 3] = [
    "@semaphore-protocol/core@4.14.2",
    "@zk-kit/semaphore-artifacts@4.13.0",
    "@midnight-ntwrk/zkir-v2@2.1.0",
];

/// The files that the repository lacks.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Options {
    /// Also measure `member-evm`, with this file of the default ceremony for 2^11 rows
    #[arg(long, value_name = "FILE")]
    setup: Option<PathBuf>,
    /// Also measure Midnight, with the keys that `cargo xtask bench midnight` leaves in target/midnight/bench
    #[arg(long, value_name = "FOLDER")]
    midnight: Option<PathBuf>,
}

pub(super) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    let folder = workspace.join("target/tools/browser-peers");
    tools::install(&[Need::Browser]);
    tools::npm(&folder, &PEERS)?;
    let package = workspace.join(prover::FOLDER);
    for script in fs::read_dir(package.with_file_name("tests"))? {
        let script = script?;
        fs::copy(script.path(), folder.join(script.file_name()))?;
    }
    for (name, given) in [
        ("node_modules/aureole-prove", &Some(package)),
        ("setup", &options.setup),
        ("midnight", &options.midnight),
    ] {
        let link = folder.join(name);
        if link.is_symlink() {
            fs::remove_file(&link)?;
        }
        if let Some(given) = given {
            let found = fs::canonicalize(given);
            symlink(
                found.with_context(|| format!("could not find {}", given.display()))?,
                link,
            )?;
        }
    }
    let mut node = Command::new(Need::Node.require()?);
    node.env("BROWSER", Need::Browser.require()?)
        .env("TOOLS", Need::Browser.folder());
    shell::run(
        node.env("CHECKOUT", workspace)
            .arg("bench.mjs")
            .current_dir(folder),
    )
}
