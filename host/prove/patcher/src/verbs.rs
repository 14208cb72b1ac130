//! The verbs that write: patching, undoing, and running cargo without the patch. Each returns its report.

use std::{collections::BTreeSet, path::Path};

use anyhow::{Context as _, Result, bail, ensure};

use crate::{
    cargo::{self, Graph},
    check,
    edits::CRATES,
    files::{self, Files},
    manifests::plain_url,
    origin::Patched,
    plan::{Plan, Refused},
    probe,
    project::{Project, Snapshot, Workspace},
    workspace::{Document, Locked},
};

const NO_ORIGINAL: &str = "cargo cannot resolve the workspace without the patch \
                           (vendored sources need `aureole-patch undo` and then `cargo vendor`)";

const WARNING: &str = "Warning, and `check` will fail";

/// Patches or updates all workspaces that share the folder. `is_updated` says that cargo has just changed a dependency.
///
/// An update may be a security fix, so it stays even if the patch does not fit it.
pub(crate) fn patch(project: &mut Project, force: bool, is_updated: bool) -> Result<String> {
    let mut lines = Vec::new();
    let before = project.workspaces().and_then(|mut workspaces| {
        for workspace in &mut workspaces {
            lines.extend(drop_outdated(project, workspace)?);
        }
        Ok(workspaces)
    });
    if !is_updated && (lines.is_empty() || before.is_err()) {
        return write(project, &before?, force, true);
    }
    let report = match before.and_then(|it| write_what_fits(project, &it, force)) {
        Ok(report) => report,
        Err(error) => {
            project.save_record()?;
            format!(
                "{WARNING}: the update stays, without the patch. Mend this, and run `aureole-patch`: {error:#}"
            )
        }
    };
    lines.insert(0, report);
    Ok(lines.join("\n"))
}

/// Leaves each crate unpatched that is refused. After any other error, the files are as before.
fn write_what_fits(project: &mut Project, before: &[Workspace], force: bool) -> Result<String> {
    let (files, record) = (Snapshot::of(project)?, project.record.clone());
    let mut warnings = String::new();
    loop {
        let error = match write(project, before, force, false) {
            Ok(report) => return Ok(report + &warnings),
            Err(error) => error,
        };
        files.restore()?;
        project.record = record.clone();
        let refused = error.downcast_ref::<Refused>();
        if !refused.is_some_and(|it| project.refused.insert(it.clone())) {
            return Err(error);
        }
        warnings += &format!("\n{WARNING}: the update stays, but the command {error:#}.");
    }
}

fn write(
    project: &mut Project,
    before: &[Workspace],
    force: bool,
    keeps_versions: bool,
) -> Result<String> {
    project
        .roots
        .iter()
        .try_for_each(|root| cargo::check_compiler(root))?;
    let (folder, mut lines) = (project.folder(), Vec::new());
    let mut plan = Plan::new(project, before, force)?;
    for (Workspace { root, .. }, entries) in before.iter().zip(&plan.entries) {
        project.remove_entries(root, &|table, copy| {
            entries.iter().any(|it| {
                plain_url(&it.table) == plain_url(table) && folder.join(it.origin.path()) == copy
            })
        })?;
        let mut manifest = Document::read(&root.join("Cargo.toml"))?;
        manifest.patch(&folder, entries, project.replaced(root))?;
        manifest.save()?;
        project
            .record
            .left_workspaces
            .remove(&project.name_of(root));
    }
    project.record.crates = plan.crates.clone();
    plan.add_record(&project.record);
    let old_files = files::read_ours(&folder)?;
    files::replace(&folder, &plan.files)?;

    let names = Vec::from_iter(plan.crates.iter().map(ToString::to_string)).join(" and ");
    let names = if names.is_empty() { "no crate" } else { &names };
    lines.push(format!(
        "Patched {names}. Commit {}/, Cargo.toml and Cargo.lock.",
        project.shown(&folder)
    ));
    lines.extend(project.sharing());
    let mut after = Vec::new();
    for workspace in before {
        after.push(resolve(project, workspace, keeps_versions, &mut lines)?);
    }
    let mut changed = BTreeSet::from_iter(
        files::differences(&old_files, &plan.files).filter_map(|it| it.split('/').next()),
    );
    for patched in after.iter().flat_map(|it| Patched::all(project, it)) {
        if changed.remove(&patched.origin.folder[..]) && !patched.is_released()? {
            lines.extend(probe::compile(&patched)?);
        }
    }
    let findings = check::Findings::new(project, &after)?;
    lines.extend(findings.notes);
    lines.extend(idle_options(project, &after));
    lines.extend(project.repository.filters(project));
    lines.extend(findings.faults.iter().map(|it| format!("{WARNING}: {it}")));
    Ok(format!("{}\n{}", plan.diff, lines.join("\n")))
}

/// A line for each option that has no effect at the moment.
fn idle_options(project: &Project, workspaces: &[Workspace]) -> Vec<String> {
    let built = workspaces.iter().flat_map(|it| &it.built.0);
    let specs = BTreeSet::from_iter(built.flat_map(|it| [it[0].clone(), it.join("@")]));
    let (record, mut lines) = (&project.record, Vec::new());
    for (option, named) in [("--leave", &record.left), ("--allow", &record.allowed)] {
        for spec in named.difference(&specs) {
            lines.push(format!(
                "`{option} {spec}` has no effect: no build has that crate."
            ));
        }
    }
    if record.verifier && record.crates.iter().all(|it| it.name != "halo2_proofs") {
        lines.push("`--verifier` has no effect: it needs a patched halo2_proofs.".into());
    }
    lines
}

/// Gives a workspace the originals of its outdated copies, so that the plan copies them anew. Returns the reasons.
fn drop_outdated(project: &mut Project, workspace: &mut Workspace) -> Result<Vec<String>> {
    let mut reasons = Vec::new();
    // A newer `halo2_gadgets` may in turn ask for a newer `halo2_proofs`.
    for _ in CRATES {
        let mut copies = Vec::new();
        for patched in Patched::all(project, workspace) {
            if let Some(reason) = patched.outdated(&mut BTreeSet::new())? {
                reasons.push(format!(
                    "Replaced the copy of {}: {reason}.",
                    patched.origin
                ));
                copies.push(patched.folder());
            }
        }
        if copies.is_empty() {
            break;
        }
        project.remove_entries(&workspace.root, &|_, copy| {
            copies.iter().all(|it| it != copy)
        })?;
        let graph = Graph::resolved(&workspace.root).context(NO_ORIGINAL)?;
        *workspace = Workspace::new(&workspace.root, graph)?;
    }
    Ok(reasons)
}

/// Has cargo bring a workspace's lock file up to date with the patch, and reports what it gained.
fn resolve(
    project: &Project,
    old: &Workspace,
    keeps_versions: bool,
    lines: &mut Vec<String>,
) -> Result<Workspace> {
    let (graph, advice) = match Graph::resolved(&old.root) {
        Err(error) if old.graph.is_vendored() => {
            let resolved = Graph::resolved_without_vendor(&old.root).ok().ok_or(error);
            let lacks =
                "the vendored sources lack a crate; run this once where cargo reaches the registry";
            let advice = "Run `cargo vendor` again before you build: your vendored sources lack those crates.";
            (resolved.context(lacks)?, Some(advice.into()))
        }
        resolved => (resolved?, None),
    };
    let new = Workspace::new(&old.root, graph)?;
    check::is_used(project, &new)?;
    let (locked, lock) = (
        new.lock.packages(),
        project.shown(&new.root.join("Cargo.lock")),
    );
    let added = added(&old.lock.packages(), &locked)?;
    lines.push(match keeps_versions {
        true => format!("No version in {lock} changed. It gained only Aureole's crates{added}."),
        false => format!("{lock} has the versions that cargo chose without the patch, and Aureole's crates{added}."),
    });
    if locked.iter().any(needs_threads) {
        let warning = "Your rayon-core is older than 1.11, and panics where there are no threads. \
                       If you build for WebAssembly, run `cargo update rayon-core`.";
        lines.push(warning.into());
    }
    lines.extend(advice);
    Ok(new)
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

fn unpatch(project: &mut Project, root: &Path, folder_stays: bool) -> Result<()> {
    project.remove_entries(root, &|_, _| false)?;
    let mut manifest = Document::read(&root.join("Cargo.toml"))?;
    manifest.remove_settings(folder_stays)?;
    manifest.save()
}

/// The folder goes with the last workspace that uses it.
pub(crate) fn undo(project: &mut Project) -> Result<String> {
    let (here, folder) = (project.here.clone(), project.folder());
    let report = project.all_or_nothing(|project| {
        unpatch(project, &here, project.roots.len() > 1)?;
        project.roots.remove(&here);
        project.record.workspaces.remove(&project.name_of(&here));
        if project.roots.is_empty() {
            files::replace(&folder, &Files::new())?;
            return Ok("Removed the patch.".into());
        }
        project.save_record()?;
        Ok(format!(
            "Removed the patch from this workspace. {}/ stays for {}; run `aureole-patch` or `aureole-patch undo` there.",
            project.shown(&folder),
            project.others()
        ))
    })?;
    let advice = "the patch is removed, but cargo cannot resolve the workspace; if you vendor, run `cargo vendor`";
    Graph::resolved(&here).context(advice)?;
    Ok(report)
}

/// Runs cargo in the workspace as it is without the patch. If cargo changes a dependency, the result is patched anew.
pub(crate) fn cargo(
    project: &mut Project,
    arguments: &[String],
    force: bool,
    has_new_options: bool,
) -> Result<String> {
    let (here, patched) = (project.here.clone(), Snapshot::of(project)?);
    project.all_or_nothing(|project| {
        unpatch(project, &here, true)?;
        Graph::resolved(&here).context(NO_ORIGINAL)?;
        let unpatched = Snapshot::of(project)?;
        let status = cargo::command("cargo", Path::new("."))
            .args(arguments)
            .status()?;
        let is_ours = |it: &String| {
            it.starts_with("--") && crate::USAGE.split([' ', ',']).any(|word| word == it)
        };
        let advice = match arguments.iter().any(is_ours) {
            true => "; put the options of `aureole-patch` before `cargo`",
            false => "",
        };
        ensure!(
            status.success(),
            "`cargo {}` failed with {status}{advice}",
            arguments.join(" ")
        );
        let is_updated = Snapshot::of(project)? != unpatched;
        if !is_updated && !force && !has_new_options {
            return patched.restore().map(|()| String::new());
        }
        patch(project, force, is_updated)
    })
}
