//! The npm packages: what `npm pack` makes of each folder, with the licences and the repository added.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::{OWN_LICENCES, VERSION, put, unpack};
use crate::shell;

/// Each package's name and folder.
const PACKAGES: [(&str, &str); 3] = [
    ("aureole", "host/client/typescript"),
    ("aureole-prove", "host/prove/page/web"),
    ("aureole-verify", "host/verify/page/web"),
];

/// Packs them into `out`.
pub(crate) fn build(workspace: &Path, repository: Option<&str>, out: &Path) -> anyhow::Result<()> {
    shell::step("the npm packages");
    let mut licences =
        String::from("You may use this package under either of these two licences.\n");
    for file in OWN_LICENCES {
        licences.push('\n');
        licences.push_str(&fs::read_to_string(workspace.join(file))?);
    }
    for (name, folder) in PACKAGES {
        let work = tempfile::tempdir()?;
        let file = format!("{name}-{VERSION}.tgz");
        let (packed, inside) = (work.path().join(&file), work.path().join("package"));
        let pack = |folder: &Path| {
            shell::run(npm(folder, ["pack", "--pack-destination"]).arg(work.path()))
        };
        pack(&workspace.join(folder))?;
        unpack(&packed, work.path())?;
        // npm takes a file of this name even if the package's list of files lacks it.
        fs::write(inside.join("LICENSE"), &licences)?;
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
