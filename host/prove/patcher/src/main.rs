//! `aureole-patch`: puts Aureole's prover into the halo2 that a workspace already has.
//!
//! It copies the halo2 crates that the lock file names into one folder of the workspace, adds a few lines to them,
//! puts the prover's crates beside them, and names the copies under `[patch]`. A run that fails changes nothing.

mod cargo;
mod check;
mod copy;
mod edits;
mod files;
mod manifests;
mod origin;
mod plan;
mod probe;
mod project;
mod record;
mod repository;
mod verbs;
mod workspace;

use std::{
    env,
    io::{self, Write as _},
    process::ExitCode,
};

use anyhow::{Context as _, Result, bail, ensure};

use self::{edits::CRATES, project::Project};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The folder that the command writes, at the top of the first workspace that it patches.
const FOLDER: &str = "aureole-patch";

const USAGE: &str = "\
Puts Aureole's prover into the halo2_proofs, halo2_gadgets, halo2-axiom or midnight-proofs of the workspace that
you run it in. It also speeds up halo2-base and midnight-circuits.

Usage:
  aureole-patch [OPTIONS]        patch the workspace, or update its patch
  aureole-patch diff [OPTIONS]   only print the change to halo2
  aureole-patch check            fail unless the patch is used, unchanged, and a copy of what you ask for
  aureole-patch undo             remove the patch from this workspace
  aureole-patch cargo ARGUMENTS  run cargo without the patch, such as `cargo deny check` or `cargo update`

Options, which later runs remember. Put them before `cargo`:
  --verifier, --no-verifier      whether halo2_proofs also verifies with our arithmetic (default: no)
  --leave NAME[@VERSION]         leave this crate as it is
  --leave-workspace FOLDER       let `check` pass although this workspace of the repository is not patched
  --allow NAME@VERSION           let `check` pass although this release is yanked or unsound
  --own-folder                   do not share the folder of another workspace of the repository
  --force                        also take a fork that has changed the code which our prover replaces
";

fn main() -> ExitCode {
    match run() {
        Ok(report) if report.is_empty() => ExitCode::SUCCESS,
        Ok(report) => {
            // The work is done, so a reader that has gone, as `head` does, is no failure.
            let _ = writeln!(io::stdout(), "{}", report.trim_end());
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Returns what to print.
fn run() -> Result<String> {
    let (mut verb, mut verifier, mut left, mut force) = (None, None, Vec::new(), false);
    let (mut allowed, mut left_workspaces, mut shares) = (Vec::new(), Vec::new(), true);
    let arguments = env::args_os().skip(1);
    let mut arguments = arguments.map(|it| it.to_string_lossy().into_owned());
    while let Some(argument) = arguments.next() {
        match &argument[..] {
            "-h" | "--help" | "help" => return Ok(USAGE.into()),
            "-V" | "--version" => return Ok(format!("aureole-patch {VERSION}")),
            "--verifier" | "--no-verifier" => verifier = Some(argument == "--verifier"),
            "--force" => force = true,
            "--leave" => left.push(arguments.next().context("`--leave` needs a crate's name")?),
            "--leave-workspace" => left_workspaces.push(
                arguments
                    .next()
                    .context("`--leave-workspace` needs a folder")?,
            ),
            "--allow" => {
                let release = arguments.next().filter(|it| it.contains('@'));
                allowed.push(release.context("`--allow` needs a release, as NAME@VERSION")?);
            }
            "--own-folder" => shares = false,
            "cargo" if verb.is_none() => {
                verb = Some(argument);
                break;
            }
            "update" | "diff" | "check" | "undo" if verb.is_none() => verb = Some(argument),
            _ => bail!("unknown argument `{argument}`; see `aureole-patch --help`"),
        }
    }
    for spec in left.iter().chain(&allowed) {
        ensure!(
            CRATES.contains(&spec.split('@').next().unwrap_or_default()),
            "`{spec}` is not a crate that the command patches; name one of {}",
            CRATES.join(", ")
        );
    }
    let mut project = Project::find(cargo::root()?, shares)?;
    if let Some("check" | "undo" | "cargo") = verb.as_deref() {
        ensure!(
            project.roots.contains(&project.here),
            "this workspace is not patched; run `aureole-patch` in it"
        );
    }
    let remembered = project.record.written();
    project.record.verifier = verifier.unwrap_or(project.record.verifier);
    project.record.left.extend(left);
    project.record.allowed.extend(allowed);
    for folder in left_workspaces {
        project.leave(&files::joined(&project.here, &folder))?;
    }
    project.roots.insert(project.here.clone());
    let has_new_options = project.record.written() != remembered;
    if let Some(verb @ ("check" | "undo")) = verb.as_deref() {
        ensure!(
            !has_new_options,
            "`{verb}` cannot change the patch's options; to change them, run the command without `{verb}`"
        );
        if force {
            eprintln!("warning: `--force` has no effect on `{verb}`");
        }
    }
    project.is_complete()?;
    match verb.as_deref() {
        Some("check") => check::run(&project),
        Some("diff") => Ok(plan::Plan::new(&project, &project.workspaces()?, force)?.diff),
        Some("undo") => verbs::undo(&mut project),
        Some("cargo") => verbs::cargo(
            &mut project,
            &Vec::from_iter(arguments),
            force,
            has_new_options,
        ),
        _ => project.all_or_nothing(|project| verbs::patch(project, force, false)),
    }
}
