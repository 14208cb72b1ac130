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
mod workspace;

use std::{
    env, fs,
    io::{self, Write as _},
    path::Path,
    process::ExitCode,
};

use anyhow::{Context as _, Result, bail, ensure};

use self::{
    cargo::{Graph, text},
    files::Files,
    plan::Plan,
    record::Record,
    workspace::{Document, Locked},
};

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

#[derive(Default)]
struct Options {
    verifier: Option<bool>,
    left: Vec<String>,
    force: bool,
}

/// Prints to standard output. A reader that has gone, as `head` does, is no reason to stop halfway.
fn say(text: &str) {
    let _ = writeln!(io::stdout(), "{}", text.trim_end());
}

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> Result<()> {
    let (mut verb, mut options) = (None, Options::default());
    let mut arguments = env::args_os()
        .skip(1)
        .map(|it| it.to_string_lossy().into_owned());
    while let Some(argument) = arguments.next() {
        match &argument[..] {
            "-h" | "--help" | "help" => return Ok(say(USAGE)),
            "-V" | "--version" => return Ok(say(&format!("aureole-patch {VERSION}"))),
            "--verifier" | "--no-verifier" => options.verifier = Some(argument == "--verifier"),
            "--force" => options.force = true,
            "--leave" => options
                .left
                .push(arguments.next().context("`--leave` needs a crate's name")?),
            "update" | "diff" | "check" | "undo" if verb.is_none() => verb = Some(argument),
            _ => bail!("unknown argument `{argument}`; see `aureole-patch --help`"),
        }
    }
    let root = &cargo::root()?;
    let old = Record::read(root)?;
    let patched = || {
        old.clone().with_context(|| {
            format!(
                "this workspace is not patched: it has no {FOLDER}/{}",
                record::FILE
            )
        })
    };
    let mut record = old.clone().unwrap_or_default();
    record.verifier = options.verifier.unwrap_or(record.verifier);
    for name in options.left {
        if !record.left.contains(&name) {
            record.left.push(name);
        }
    }
    match verb.as_deref() {
        Some("check") => check(root, &patched()?),
        Some("undo") => undo(root, &patched()?),
        Some("diff") => Ok(say(&Plan::new(
            root,
            &Graph::locked(root)?,
            &record,
            options.force,
        )?
        .diff)),
        _ => {
            ensure!(
                old.is_some() || !root.join(FOLDER).exists(),
                "{FOLDER} exists, but this command did not write it; rename or remove it"
            );
            patch(root, record, options.force)
        }
    }
}

/// The files in a folder of ours, without those that editors and file managers leave.
fn on_disk(folder: &Path) -> Result<Files> {
    files::read(folder, &|path| {
        !path.ends_with(".DS_Store") && !path.ends_with('~')
    })
}

fn patch(root: &Path, mut record: Record, force: bool) -> Result<()> {
    cargo::check_compiler(root)?;
    let (folder, lock_file) = (root.join(FOLDER), root.join("Cargo.lock"));
    let had_lock = lock_file.exists();
    let graph = Graph::locked(root)?;
    let mut plan = Plan::new(root, &graph, &record, force).inspect_err(|_| {
        if !had_lock {
            let _ = fs::remove_file(&lock_file);
        }
    })?;
    let (mut manifest, mut lock) = (
        Document::read(&root.join("Cargo.toml"))?,
        Document::read(&lock_file)?,
    );
    let mut unpatched = plan::halo2s(&graph, &record);
    unpatched.retain(|package| !plan::is_in_folder(root, package));
    manifest.patch(&plan, &unpatched, &mut record.replaced)?;
    let origins: Vec<_> = plan
        .crates
        .iter()
        .map(|(origin, _)| origin.clone())
        .collect();
    let dropped = std::mem::replace(&mut record.crates, origins).into_iter();
    let dropped = dropped.filter(|old| record.crates.iter().all(|it| it.folder() != old.folder()));
    dropped.for_each(|origin| lock.relock(&origin));
    plan.files
        .insert(record::FILE.into(), record.written().into());

    let (before, old) = (lock.packages(), on_disk(&folder).unwrap_or_default());
    let write = || {
        replace(&folder, &old, &plan.files)?;
        manifest.save()?;
        lock.save()?;
        let (graph, lacks_sources) = match Graph::resolved(root) {
            Err(error) if graph.is_vendored() => {
                let resolved = Graph::resolved_without_vendor(root).ok();
                let advice = "the vendored sources lack a crate; run this once where cargo reaches the registry";
                (resolved.ok_or(error).context(advice)?, true)
            }
            resolved => (resolved?, false),
        };
        is_used(root, &graph, &record)?;
        let after = Document::read(&lock_file)?.packages();
        let same = |a: &Locked, b: &Locked| {
            a == b || a[..2] == b[..2] && edits::CRATES.contains(&&a[0][..])
        };
        let is_new = |it: &&Locked| {
            !it[0].starts_with("aureole-") && !before.iter().any(|old| same(old, it))
        };
        let added: Vec<_> = after.iter().filter(is_new).cloned().collect();
        for old in before
            .iter()
            .filter(|old| !after.iter().any(|it| same(old, it)))
        {
            if let Some([name, version, _]) = added.iter().find(|it| it[0] == old[0]) {
                bail!(
                    "the prover needs {name} {version} in place of your {}; run `cargo update {name}@{}` if you agree",
                    old[1],
                    old[1]
                );
            }
        }
        Ok((added, lacks_sources))
    };
    let (added, lacks_sources) = write().or_else(|error| {
        replace(&folder, &on_disk(&folder).unwrap_or_default(), &old)?;
        manifest.restore()?;
        lock.restore()?;
        Err(error.context("nothing was changed"))
    })?;

    say(&plan.diff);
    let names = record
        .crates
        .iter()
        .map(|it| format!("{} {}", it.name, it.version));
    let names = names.collect::<Vec<_>>().join(" and ");
    say(&format!(
        "\nPatched {names}. Commit {FOLDER}/, Cargo.toml and Cargo.lock."
    ));
    let added: String = added
        .iter()
        .map(|[name, version, _]| format!(", {name} {version}"))
        .collect();
    say(&format!(
        "No version in Cargo.lock changed. It gained only Aureole's crates{added}."
    ));
    if lacks_sources {
        say("Run `cargo vendor` again before you build: your vendored sources lack those crates.");
    }
    Ok(())
}

/// Leaves a folder alone if it has the right files, so that cargo rebuilds nothing.
fn replace(folder: &Path, old: &Files, new: &Files) -> Result<()> {
    if old != new && folder.exists() {
        fs::remove_dir_all(folder)
            .with_context(|| format!("cannot remove {}", folder.display()))?;
    }
    if old != new {
        files::write(folder, new)
    } else {
        Ok(())
    }
}

fn is_used(root: &Path, graph: &Graph, record: &Record) -> Result<()> {
    let halo2s = plan::halo2s(graph, record);
    match halo2s.iter().find(|it| !plan::is_in_folder(root, it)) {
        Some(package) => bail!(
            "the workspace builds with {} {} from {}, which is not patched",
            text(package, "name"),
            text(package, "version"),
            package["source"]
                .as_str()
                .unwrap_or(text(package, "manifest_path"))
        ),
        None => Ok(()),
    }
}

fn check(root: &Path, record: &Record) -> Result<()> {
    let (graph, advice) = (
        Graph::locked(root)?,
        "run `aureole-patch` to update the patch",
    );
    if let Err(error) = is_used(root, &graph, record) {
        bail!("{error}; {advice}");
    }
    let mut wanted = Plan::new(root, &graph, record, false)?.files;
    wanted.insert(record::FILE.into(), record.written().into());
    let found = on_disk(&root.join(FOLDER))?;
    let mut names = wanted.keys().chain(found.keys());
    if let Some(name) = names.find(|name| wanted.get(*name) != found.get(*name)) {
        bail!("{FOLDER}/{name} is not what aureole-patch {VERSION} writes; {advice}");
    }
    say("The patch is used, unchanged and up to date.");
    Ok(())
}

fn undo(root: &Path, record: &Record) -> Result<()> {
    let mut manifest = Document::read(&root.join("Cargo.toml"))?;
    manifest.unpatch(record.replaced.clone())?;
    if root.join("Cargo.lock").exists() {
        let mut lock = Document::read(&root.join("Cargo.lock"))?;
        record.crates.iter().for_each(|origin| lock.relock(origin));
        lock.save()?;
    }
    manifest.save()?;
    let folder = root.join(FOLDER);
    fs::remove_dir_all(&folder).with_context(|| format!("cannot remove {}", folder.display()))?;
    let advice = "the patch is removed, but cargo cannot resolve the workspace; if you vendor, run `cargo vendor`";
    Graph::resolved(root).context(advice)?;
    say("Removed the patch.");
    Ok(())
}
