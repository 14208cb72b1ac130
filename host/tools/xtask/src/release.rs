//! `cargo xtask release`: makes the committed modules equal to what their sources give. No other command demands that.

use std::fs;
use std::path::Path;

use anyhow::ensure;

use crate::modules::{self, Part};

/// What to renew.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// Change nothing, and fail if a committed module is out of date
    #[arg(long)]
    check: bool,
    /// Only these parts [default: all]
    parts: Vec<Part>,
}

/// Builds the modules, and replaces the committed ones that differ.
pub(crate) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    let built = modules::build(workspace, &options.parts)?;
    renew(workspace, &built, modules::files(workspace)?, options.check)
}

fn renew(
    workspace: &Path,
    built: &Path,
    mut files: Vec<String>,
    check: bool,
) -> anyhow::Result<()> {
    files.retain(|file| fs::read(workspace.join(file)).ok() != fs::read(built.join(file)).ok());
    ensure!(
        !check || files.is_empty(),
        "these files are not what their sources give: {}. Run `cargo xtask release`, and commit them",
        files.join(", ")
    );
    for file in &files {
        modules::copy(&built.join(file), &workspace.join(file))?;
        println!("renewed {file}");
    }
    if files
        .iter()
        .any(|it| it.starts_with(Part::Plugins.folder()))
    {
        println!(
            "Each renewed plugin needs a version that no release had: see .github/RELEASING.md"
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_names_a_stale_module_and_only_a_release_replaces_it() -> anyhow::Result<()> {
        let (committed, built) = (tempfile::tempdir()?, tempfile::tempdir()?);
        let module = committed.path().join("evm.bin");
        fs::write(&module, "old")?;
        fs::write(built.path().join("evm.bin"), "new")?;
        let run = |check| {
            renew(
                committed.path(),
                built.path(),
                vec!["evm.bin".into()],
                check,
            )
        };
        assert!(run(true).is_err_and(|error| error.to_string().contains("evm.bin")));
        assert_eq!(fs::read(&module)?, b"old");
        run(false)?;
        assert_eq!(fs::read(&module)?, b"new");
        run(true)
    }
}
