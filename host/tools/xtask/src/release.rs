//! `cargo xtask release`: renews the committed modules, packs all that users install, and tries those packages.
//!
//! No other command demands that the modules equal what their sources give. This one publishes nothing.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::ensure;

use crate::modules::{self, Part};
use crate::{package, shell, test};

/// The folder of the packages.
const FOLDER: &str = "target/dist";

/// What to renew, pack and try.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// Fail if a committed module is out of date, and do not replace it
    #[arg(long)]
    check: bool,
    /// The program to pack [default: target/release/aureole, which is built first]
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// The repository's page on GitHub, to which the packages link
    #[arg(long, value_name = "URL")]
    repository: Option<String>,
    /// The image that the chart names, without a tag [default: aureole]
    #[arg(long, value_name = "NAME")]
    image: Option<String>,
    /// Only these steps, keeping the other files of target/dist [default: all]
    steps: Vec<Step>,
}

/// The steps, in the order in which they run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Step {
    /// Renew the first-party plugins
    Plugins,
    /// Renew the verifier for browsers and Node
    Verifier,
    /// Renew the prover for browsers and Node
    Prover,
    /// Renew the adapter for circom
    Circom,
    /// Renew the kernels for GPUs
    Gpu,
    /// Renew the licences that the image and the pages /verify and /prove carry
    Licences,
    /// Fail unless every suite has passed since the last change of its files
    Suites,
    /// Pack the crates
    Crates,
    /// Pack the npm packages
    Npm,
    /// Pack the Helm chart
    Chart,
    /// Pack the program as a tarball, a .deb, and a wheel with the Python client; and the client alone
    Program,
    /// Install all packages outside the checkout, and use them
    Try,
}

/// Runs the chosen steps.
pub(crate) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    let wants = |step| options.steps.is_empty() || options.steps.contains(&step);
    // The builds take an hour, so look for the tools first.
    for (step, tool) in [
        (Step::Npm, "npm"),
        (Step::Chart, "helm"),
        (Step::Program, "python3"),
    ] {
        let is_needed = wants(step) || wants(Step::Try);
        ensure!(
            !is_needed || shell::on_path(tool),
            "`{tool}` is not on the PATH: install it, or name only the steps that you need (see --help)"
        );
    }
    let parts = [
        (Step::Plugins, Part::Plugins),
        (Step::Verifier, Part::Verifier),
        (Step::Prover, Part::Prover),
        (Step::Circom, Part::Circom),
        (Step::Gpu, Part::Gpu),
    ];
    let parts: Vec<_> = parts
        .into_iter()
        .filter_map(|(step, part)| wants(step).then_some(part))
        .collect();
    if !parts.is_empty() {
        let built = modules::build(workspace, &parts)?;
        renew(workspace, &built, modules::files(workspace)?, options.check)?;
    }
    if wants(Step::Licences) {
        let fresh = tempfile::tempdir()?;
        let files = package::licences::write(workspace, fresh.path())?;
        renew(workspace, fresh.path(), files, options.check)?;
    }
    // A renewed module is a change too.
    if wants(Step::Suites) {
        test::passes::require_all(workspace)?;
    }

    let out = workspace.join(FOLDER);
    if options.steps.is_empty() && out.exists() {
        fs::remove_dir_all(&out)?;
    }
    fs::create_dir_all(&out)?;
    let repository = options.repository.as_deref();
    if wants(Step::Crates) {
        package::crates::build(workspace, repository, &out)?;
    }
    if wants(Step::Npm) {
        package::npm::build(workspace, repository, &out)?;
    }
    if wants(Step::Chart) {
        package::chart::build(workspace, options.image.as_deref(), &out)?;
    }
    if wants(Step::Program) {
        let options = package::Options {
            binary: options.binary.clone(),
            out: Some(out.clone()),
            repository: options.repository.clone(),
            has_pure_wheel: true,
        };
        package::run(workspace, &options)?;
    }
    if [Step::Crates, Step::Npm, Step::Chart, Step::Program]
        .into_iter()
        .any(wants)
    {
        let mut files = Vec::new();
        for entry in fs::read_dir(&out)? {
            files.push(entry?.file_name().to_string_lossy().into_owned());
        }
        files.retain(|file| file != package::CHECKSUMS);
        package::write_checksums(&out, files)?;
    }
    if wants(Step::Try) {
        shell::run(Command::new(workspace.join("tests/packages/try.sh")).arg(&out))?;
    }
    Ok(())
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
