//! Patching, checking and undoing. Each returns its report for the user.

use std::{collections::BTreeSet, fs, path::Path};

use anyhow::{Context as _, Result, bail};

use crate::{
    FOLDER, VERSION,
    cargo::{self, Graph, text},
    edits::CRATES,
    files::{self, Files},
    plan::{self, Plan},
    record::{self, Record},
    workspace::{Document, Locked},
};

pub(crate) fn patch(root: &Path, record: Record, force: bool) -> Result<String> {
    cargo::check_compiler(root)?;
    let (folder, lock) = (root.join(FOLDER), root.join("Cargo.lock"));
    let old_manifest = Document::read(&root.join("Cargo.toml"))?;
    let old_lock = lock.exists().then(|| Document::read(&lock)).transpose()?;
    let old_files = files::read_ours(&folder)?;
    let error = match write(root, record, force) {
        Ok(report) => return Ok(report),
        Err(error) => error,
    };
    let restore = || {
        replace(&folder, &old_files)?;
        old_manifest.restore()?;
        match &old_lock {
            Some(old) => old.restore(),
            None if lock.exists() => Ok(fs::remove_file(&lock)?),
            None => Ok(()),
        }
    };
    Err(match restore() {
        Ok(()) => error.context("nothing was changed"),
        Err(second) => error.context(format!(
            "restore your files from version control ({second:#})"
        )),
    })
}

fn write(root: &Path, mut record: Record, force: bool) -> Result<String> {
    let graph = Graph::locked(root)?;
    let mut plan = Plan::new(root, &graph, &record, force)?;
    let mut manifest = Document::read(&root.join("Cargo.toml"))?;
    let mut unpatched = plan::halo2s(&graph, &record);
    unpatched.retain(|package| !plan::is_in_folder(root, package));
    manifest.patch(&plan, &unpatched, &mut record.replaced)?;

    let mut lock = Document::read(&root.join("Cargo.lock"))?;
    let origins = plan.crates.iter().map(|(origin, _)| origin.clone());
    for old in std::mem::replace(&mut record.crates, origins.collect()) {
        if record.crates.iter().all(|it| it.folder() != old.folder()) {
            lock.relock(&old);
        }
    }
    plan.files
        .insert(record::FILE.into(), record.written().into());
    replace(&root.join(FOLDER), &plan.files)?;
    manifest.save()?;
    lock.save()?;

    let (graph, advice) = match Graph::resolved(root) {
        Err(error) if graph.is_vendored() => {
            let resolved = Graph::resolved_without_vendor(root).ok().ok_or(error);
            let lacks =
                "the vendored sources lack a crate; run this once where cargo reaches the registry";
            let advice = "Run `cargo vendor` again before you build: your vendored sources lack those crates.";
            (resolved.context(lacks)?, advice)
        }
        resolved => (resolved?, ""),
    };
    is_used(root, &graph, &record)?;
    let locked = Document::read(&root.join("Cargo.lock"))?.packages();
    let added = added(&lock.packages(), &locked)?;
    let warning = match locked.iter().any(needs_threads) {
        true => {
            "Your rayon-core is older than 1.11, and panics where there are no threads. \
                 If you build for WebAssembly, run `cargo update rayon-core`.\n"
        }
        false => "",
    };
    let names = record
        .crates
        .iter()
        .map(|it| format!("{} {}", it.name, it.version));
    Ok(format!(
        "{}\nPatched {}. Commit {FOLDER}/, Cargo.toml and Cargo.lock.\n\
         No version in Cargo.lock changed. It gained only Aureole's crates{added}.\n{warning}{advice}",
        plan.diff,
        names.collect::<Vec<_>>().join(" and ")
    ))
}

/// The prover calls rayon even without halo2's feature `multicore`. Newer releases fall back to the caller's thread.
fn needs_threads([name, version, _]: &Locked) -> bool {
    name == "rayon-core" && (version.starts_with("1.9.") || version.starts_with("1.10."))
}

/// Lists the crates of others that the lock file gained, each after a comma. Fails if one took another's place.
fn added(before: &BTreeSet<Locked>, after: &BTreeSet<Locked>) -> Result<String> {
    // A patched crate loses its source.
    let is_in = |all: &BTreeSet<Locked>, one: &Locked| {
        all.contains(one)
            || CRATES.contains(&&one[0][..]) && all.iter().any(|it| it[..2] == one[..2])
    };
    let mut list = String::new();
    for [name, version, _] in after.iter().filter(|it| !is_in(before, it)) {
        if name.starts_with("aureole-") {
            continue;
        }
        if let Some([_, old, _]) = before.iter().find(|it| it[0] == *name && !is_in(after, it)) {
            bail!(
                "the prover needs {name} {version} in place of your {old}; run `cargo update {name}@{old}` if you agree"
            );
        }
        list += &format!(", {name} {version}");
    }
    Ok(list)
}

/// Leaves a folder alone if it has the right files, so that cargo rebuilds nothing.
fn replace(folder: &Path, wanted: &Files) -> Result<()> {
    if files::read_ours(folder)? == *wanted {
        return Ok(());
    }
    if folder.exists() {
        remove(folder)?;
    }
    files::write(folder, wanted)
}

fn remove(folder: &Path) -> Result<()> {
    fs::remove_dir_all(folder).with_context(|| format!("cannot remove {}", folder.display()))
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

pub(crate) fn check(root: &Path, record: &Record) -> Result<String> {
    let (graph, advice) = (
        Graph::locked(root)?,
        "run `aureole-patch` to update the patch",
    );
    if let Err(error) = is_used(root, &graph, record) {
        bail!("{error}; {advice}");
    }
    let mut wanted = Plan::new(root, &graph, record, false)?.files;
    wanted.insert(record::FILE.into(), record.written().into());
    let found = files::read_ours(&root.join(FOLDER))?;
    let mut names = wanted.keys().chain(found.keys());
    if let Some(name) = names.find(|name| wanted.get(*name) != found.get(*name)) {
        bail!("{FOLDER}/{name} is not what aureole-patch {VERSION} writes; {advice}");
    }
    Ok("The patch is used, unchanged and up to date.".into())
}

pub(crate) fn undo(root: &Path, record: &Record) -> Result<String> {
    let mut manifest = Document::read(&root.join("Cargo.toml"))?;
    manifest.unpatch(record.replaced.clone())?;
    if root.join("Cargo.lock").exists() {
        let mut lock = Document::read(&root.join("Cargo.lock"))?;
        record.crates.iter().for_each(|origin| lock.relock(origin));
        lock.save()?;
    }
    manifest.save()?;
    remove(&root.join(FOLDER))?;
    let advice = "the patch is removed, but cargo cannot resolve the workspace; if you vendor, run `cargo vendor`";
    Graph::resolved(root).context(advice)?;
    Ok("Removed the patch.".into())
}
