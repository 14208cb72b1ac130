//! `aureole-patch`: puts Aureole's prover into the halo2 that a workspace already has.
//!
//! It copies the halo2 crates that the lock file names into one folder of the workspace, adds a few lines to them,
//! puts the prover's crates beside them, and names the copies under `[patch]`. A run that fails changes nothing.

mod cargo;
mod edits;
mod files;
mod manifests;
mod plan;
mod record;
mod verbs;
mod workspace;

use std::{
    env,
    io::{self, Write as _},
    process::ExitCode,
};

use anyhow::{Context as _, Result, bail};

use self::{cargo::Graph, plan::Plan, record::Record};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The folder that the command writes, at the top of the workspace.
const FOLDER: &str = "aureole-patch";

const USAGE: &str = "\
Puts Aureole's prover into the halo2_proofs, halo2_gadgets or halo2-axiom of the workspace that you run it in.

Usage:
  aureole-patch [OPTIONS]        patch the workspace, or update its patch
  aureole-patch diff [OPTIONS]   only print the change to halo2
  aureole-patch check            fail unless the patch is used, unchanged, and this command's
  aureole-patch undo             remove the patch

Options, which later runs remember:
  --verifier, --no-verifier      whether halo2_proofs also verifies with our arithmetic (default: no)
  --leave NAME[@VERSION]         leave this crate as it is
  --force                        also take a fork that has changed the code which our prover replaces
";

fn main() -> ExitCode {
    match run() {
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
    let arguments = env::args_os().skip(1);
    let mut arguments = arguments.map(|it| it.to_string_lossy().into_owned());
    while let Some(argument) = arguments.next() {
        match &argument[..] {
            "-h" | "--help" | "help" => return Ok(USAGE.into()),
            "-V" | "--version" => return Ok(format!("aureole-patch {VERSION}")),
            "--verifier" | "--no-verifier" => verifier = Some(argument == "--verifier"),
            "--force" => force = true,
            "--leave" => left.push(arguments.next().context("`--leave` needs a crate's name")?),
            "update" | "diff" | "check" | "undo" if verb.is_none() => verb = Some(argument),
            _ => bail!("unknown argument `{argument}`; see `aureole-patch --help`"),
        }
    }
    let root = &cargo::root()?;
    let old = Record::read(root)?;
    let unpatched = format!(
        "this workspace is not patched: it has no {FOLDER}/{}",
        record::FILE
    );
    let mut record = old.clone().unwrap_or_default();
    record.verifier = verifier.unwrap_or(record.verifier);
    record.left.extend(left);
    record.left.sort();
    record.left.dedup();
    match verb.as_deref() {
        Some("check") => verbs::check(root, &old.context(unpatched)?),
        Some("undo") => verbs::undo(root, &old.context(unpatched)?),
        Some("diff") => Ok(Plan::new(root, &Graph::locked(root)?, &record, force)?.diff),
        _ if old.is_none() && root.join(FOLDER).exists() => {
            bail!("{FOLDER} exists, but this command did not write it; rename or remove it")
        }
        _ => verbs::patch(root, record, force),
    }
}
