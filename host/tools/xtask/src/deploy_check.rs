//! `cargo xtask deploy-check`: checks `deployments/` and the workflows with validators, as processes, as
//! containers, and on a Kubernetes of one machine.
//!
//! The table lists each check that cannot run on this machine with its reason, apart from the failures.
//! `--strict` counts it as a failure.

mod containers;
mod kubelet;
mod report;
mod tools;

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};
use aureole_servers::Need;

use self::report::Report;
use crate::{shell, test};

/// The environment variable that gives a binary's path to the scripts of `deployments/`.
const BINARY: &str = "AUREOLE_BIN";

/// The groups of `deployments/check.sh` that look at files, and start nothing.
const GROUPS: [&str; 10] = [
    "image",
    "compose",
    "scripts",
    "yaml",
    "manual",
    "monitoring",
    "workflows",
    "kubernetes",
    "helm",
    "terraform",
];

/// Which checks to run.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// Skip the checks that need containers or a kubelet
    #[arg(long)]
    quick: bool,
    /// Run only these groups: those of deployments/check.sh, scan, bootstrap, processes, containers,
    /// kubelet
    #[arg(long, value_name = "GROUP", value_delimiter = ',')]
    only: Vec<String>,
    /// The binary to run and to put into the image [default: target/release/aureole, else
    /// target/debug/aureole, which is built if both are missing]
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Also fail if a check could not run on this machine
    #[arg(long)]
    strict: bool,
}

/// Tries everything, prints the table, and fails if something in it did.
pub(crate) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    let mut report = Report::default();
    let wanted = |group: &str| {
        let named = options.only.iter().any(|only| only == group);
        named
            || (options.only.is_empty()
                && !(options.quick && ["containers", kubelet::GROUP].contains(&group)))
    };
    let path = match options.only == [kubelet::GROUP] {
        // That group needs no validator.
        true => std::env::var_os("PATH").unwrap_or_default(),
        false => tools::make_ready(workspace, &mut report)?,
    };
    let script = |name: &str| {
        let mut command = Command::new(workspace.join("deployments").join(name));
        command.env("PATH", &path).current_dir(workspace);
        command
    };
    for group in GROUPS.into_iter().filter(|group| wanted(group)) {
        report.checks(group, script("check.sh").arg(group))?;
    }
    if wanted("scan") {
        report.whole("scan", "checkov finds nothing", &mut script("scan.sh"));
    }
    if ["bootstrap", "processes", "containers", kubelet::GROUP]
        .into_iter()
        .any(wanted)
    {
        let binary = binary(workspace, options)?;
        if wanted("bootstrap") {
            report.checks(
                "bootstrap",
                script("check.sh").arg("bootstrap").env(BINARY, &binary),
            )?;
        }
        if wanted("processes") {
            let story = "a cluster proves, loses a coordinator, is copied, lost, put back, and mended by the \
                         handbook's words";
            let mut command = script("scripts/try.sh");
            report.whole("processes", story, command.env(BINARY, &binary));
            crate::tools::install(&[Need::Minio]);
            let minio = Need::Minio.folder().join("bin");
            let path = std::env::join_paths(std::env::split_paths(&path).chain([minio]))?;
            let story = "a cluster is restored from a backup of its object store";
            let mut command = script("scripts/try-store.sh");
            report.whole(
                "processes",
                story,
                command.env("PATH", path).env(BINARY, &binary),
            );
        }
        if wanted("containers") {
            containers::run(workspace, &path, &binary, &mut report)?;
        }
        if wanted(kubelet::GROUP) {
            kubelet::run(workspace, &binary, &mut report)?;
        }
    }
    println!("\n{report}");
    ensure!(report.failed() == 0, "{} checks failed", report.failed());
    ensure!(
        !options.strict || report.absent() == 0,
        "{} groups could not be checked here completely",
        report.absent()
    );
    Ok(())
}

/// The binary to run, as an absolute path, with the plugins that the scripts upload.
fn binary(workspace: &Path, options: &Options) -> anyhow::Result<PathBuf> {
    if !workspace.join("target/plugins/merkle.wasm").is_file() {
        test::build_plugins(workspace, &["first-party"])?;
    }
    if let Some(binary) = &options.binary {
        let named = binary.canonicalize();
        return named.with_context(|| format!("{} is missing", binary.display()));
    }
    let built = ["target/release/aureole", "target/debug/aureole"].map(|at| workspace.join(at));
    if let Some(binary) = built.iter().find(|binary| binary.is_file()) {
        return Ok(binary.clone());
    }
    shell::step("building the node");
    shell::run(shell::cargo(workspace).args(["build", "--bins", "-p", "aureole-cli"]))?;
    Ok(workspace.join("target/debug/aureole"))
}
