//! The npm packages: what `npm pack` makes of each folder, with the licences and the repository added.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::licences::{self, Build, PROVER, VERIFIER, ZKIR};
use super::{OWN_LICENCES, VERSION, page, put, unpack};
use crate::shell;

/// Each package's name, folder and WebAssembly.
pub(super) const PACKAGES: [(&str, &str, &[Build]); 3] = [
    ("aureole", "host/client/typescript", &[]),
    ("aureole-prove", "host/prove/page/web", &[PROVER, ZKIR]),
    ("aureole-verify", "host/verify/page/web", &[VERIFIER]),
];

/// Packs them into `out`.
pub(crate) fn build(workspace: &Path, repository: Option<&str>, out: &Path) -> anyhow::Result<()> {
    shell::step("the npm packages");
    let mut own = String::from("You may use this package under either of these two licences.\n");
    for file in OWN_LICENCES {
        own.push('\n');
        own.push_str(&fs::read_to_string(workspace.join(file))?);
    }
    for (name, folder, builds) in PACKAGES {
        let work = tempfile::tempdir()?;
        let file = format!("{name}-{VERSION}.tgz");
        let (packed, inside) = (work.path().join(&file), work.path().join("package"));
        let pack = |folder: &Path| {
            shell::run(npm(folder, ["pack", "--pack-destination"]).arg(work.path()))
        };
        pack(&workspace.join(folder))?;
        unpack(&packed, work.path())?;
        page::write(&inside, repository)?;
        // npm takes files of these names even if the package's list of files lacks them.
        fs::write(inside.join("LICENSE"), &own)?;
        if !builds.is_empty() {
            fs::write(
                inside.join("LICENSE.libraries"),
                licences::gather(workspace, builds)?,
            )?;
        }
        // The scripts have run, and need the checkout.
        shell::run(npm(&inside, ["pkg", "delete"]).arg("scripts"))?;
        if let Some(url) = repository {
            shell::run(npm(&inside, ["pkg", "set"]).args([
                "repository.type=git",
                &format!("repository.url=git+{url}.git"),
                &format!("repository.directory={folder}"),
            ]))?;
        }
        pack(&inside)?;
        // Without the prefix, the client's file would have the chart's name.
        put(&packed, &out.join(format!("npm-{file}")))?;
    }
    Ok(())
}

fn npm(folder: &Path, arguments: [&str; 2]) -> Command {
    let mut npm = Command::new("npm");
    npm.current_dir(folder)
        .arg("--loglevel=warn")
        .args(arguments);
    npm
}
