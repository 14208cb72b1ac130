//! The files of an original crate, from cargo or from the folder, and the checks that they were not edited.

use std::{fs, path::Path};

use anyhow::{Result, bail, ensure};
use aureole_releases::{Sources, edits::OTHER_BACKENDS};
use serde_json::Value as Json;

use crate::{
    cargo::{folder_of, list, text},
    edits::{Edits, is_optional},
    files::{self, Files},
    manifests,
    project::{Project, Workspace},
    record::Origin,
    repository,
};

/// Ends the names of the original files, so that no tool takes them for a crate.
pub(crate) const HIDDEN: &str = ".txt";

pub(crate) const RESTORE: &str =
    "restore the folder from version control, or run `aureole-patch undo` and patch again";

pub(crate) fn is_released(origin: &Origin, sources: &Files) -> bool {
    Sources::of(&origin.name, &origin.version, sources) == Sources::Released
}

/// The command has no digest of a later release, so it takes one from crates.io for the published crate.
pub(crate) fn is_fork(origin: &Origin, sources: &Files) -> bool {
    match Sources::of(&origin.name, &origin.version, sources) {
        Sources::Released => false,
        Sources::Unknown => !origin.is_from_crates_io(),
        _ => true,
    }
}

/// Whether this is an optional crate that our edits do not fit. It stays as it is, and its halo2 still gets our prover.
pub(crate) fn is_skipped(workspace: &Workspace, package: &Json) -> bool {
    let (name, version) = (text(package, "name"), text(package, "version"));
    let features = workspace.graph.resolution(package, "features");
    is_optional(name)
        && (package["source"].is_null()
            || OTHER_BACKENDS
                .iter()
                .any(|other| features.iter().any(|it| it == other))
            || Sources::in_folder(name, version, folder_of(package)).ok()
                != Some(Sources::Released))
}

/// Only the tests of `halo2_gadgets` read that data, and it is larger than all the rest.
fn is_unused(path: &str) -> bool {
    path.starts_with("src/test_circuits/circuit_data")
        || path.contains("/.")
        || files::is_litter(path)
}

/// Whether a build may read this file of a crate.
pub(crate) fn is_compiled(path: &str) -> bool {
    (path.split('/').next() == Some("src") || ["build.rs", "Cargo.toml"].contains(&path))
        && !is_unused(path)
}

/// The files that a build of a package needs, with a manifest for the folder `at`.
pub(crate) fn read(package: &Json, at: &Path) -> Result<Files> {
    let mut sources = files::read(folder_of(package), &|it| {
        is_compiled(it) || it == "README.md"
    })?;
    if let Some(place) = local_edit(package, &sources) {
        bail!(
            "{place} was edited in {}. Remove that folder, and run `cargo fetch`, or `cargo vendor` if you vendor. \
             To keep the edit, make a fork and name it under `[patch]`",
            folder_of(package).display()
        );
    }
    sources.insert(
        "Cargo.toml".into(),
        manifests::upstream(package, at)?.into(),
    );
    Ok(sources)
}

/// Cargo checks vendored files only when it compiles them, and its own unpacked files never.
fn local_edit(package: &Json, sources: &Files) -> Option<String> {
    let (folder, origin) = (folder_of(package), origin_of(package));
    let is_fork = is_fork(&origin, sources);
    let file = if origin.source.is_empty() {
        None
    } else if let Ok(sums) = fs::read(folder.join(".cargo-checksum.json")) {
        let sums: Json = serde_json::from_slice(&sums).unwrap_or_default();
        let edited = sources.iter().find(|(name, with_lf)| {
            let (sum, raw) = (
                &sums["files"][name],
                fs::read(folder.join(name)).unwrap_or_default(),
            );
            // Nix and Debian vendor without these sums.
            sum.is_string() && *sum != files::digest(with_lf) && *sum != files::digest(&raw)
        });
        edited.map(|(name, _)| name.clone())
    } else if origin.source.starts_with("git+") && is_fork {
        let changed = repository::git(folder, &["ls-files", "-z", "--modified", "--others"]);
        changed?
            .split('\0')
            .find(|it| is_compiled(it))
            .map(str::to_owned)
    } else {
        None
    };
    file.or_else(|| (origin.is_from_crates_io() && is_fork).then(|| "a source file".into()))
}

fn origin_of(package: &Json) -> Origin {
    let [name, version, source] =
        ["name", "version", "source"].map(|it| text(package, it).to_owned());
    Origin {
        folder: format!("{name}-{version}"),
        name,
        version,
        source,
        ..Origin::default()
    }
}

/// A crate that is not patched yet, as cargo has it.
pub(crate) fn from_cargo(
    project: &Project,
    workspace: &Workspace,
    package: &Json,
    force: bool,
) -> Result<(Origin, Files)> {
    let (mut origin, from) = (origin_of(package), folder_of(package));
    let edits = Edits::of(&origin.name)?;
    let needs = |name: &str| {
        list(package, "dependencies")
            .iter()
            .any(|it| it["name"] == name)
    };
    ensure!(
        !needs("aureole-plonk"),
        "it is Aureole's patch from {}; remove that line from `[patch]`, run `cargo fetch`, and try again",
        if origin.source.is_empty() {
            "another folder"
        } else {
            "git"
        }
    );
    ensure!(
        origin.name != "halo2_proofs" || needs("pasta_curves") || !needs("halo2curves"),
        "it comes from PSE's fork, which the command cannot patch; \
         to prove its circuits on a node, try `aureole plugin new NAME --from FOLDER`"
    );
    ensure!(
        edits.model(&origin.version).is_some(),
        "this command knows only the versions {}; a newer `aureole-patch` may know yours",
        edits.versions().join(", ")
    );
    let mut sources = read(package, &project.folder().join(origin.path()))?;
    // In a git repository, the licences are often at the top.
    let is_licence = |path: &str| {
        ["LICEN", "COPYING", "NOTICE"]
            .iter()
            .any(|it| path.starts_with(it))
    };
    let top = from.ancestors().find(|it| it.join(".git").exists());
    let top =
        top.filter(|top| origin.source.starts_with("git+") && !workspace.root.starts_with(top));
    for folder in top.into_iter().chain([from]) {
        sources.extend(files::read(folder, &is_licence)?);
    }
    origin.checksum = workspace.lock.checksum(&origin);
    origin.digest = files::tree_digest(&sources);

    let conflicts = edits.conflicts(&sources).join(" ");
    if !conflicts.is_empty() {
        ensure!(
            edits.is_tested(&origin.version),
            "it is newer than this command. {conflicts} That may be a fix, so `--force` does not apply; \
             install a newer `aureole-patch`"
        );
        // An earlier `--force` holds for as long as the fork stays the same.
        ensure!(
            force
                || project
                    .record
                    .crates
                    .iter()
                    .any(|it| it.digest == origin.digest),
            "it is a fork. {conflicts} Add `--force` only if you have checked that its keys and proofs are still \
             upstream's, and that your program never reads or stores the proving key's polynomials"
        );
    }
    Ok((origin, sources))
}

/// What the folder has of a crate, without our edits and unchecked.
pub(crate) fn kept(project: &Project, origin: &Origin) -> Result<Files> {
    let all = files::read_ours(&project.folder().join(&origin.folder))?;
    let mut sources = files::within(&all, "upstream");
    for (name, bytes) in files::within(&all, "original") {
        sources.insert(name.trim_end_matches(HIDDEN).to_owned(), bytes);
    }
    Ok(sources)
}

/// A crate that is patched already. So a later run needs no registry, and no vendored original.
pub(crate) fn from_folder(project: &Project, origin: &Origin) -> Result<(Origin, Files)> {
    let mut sources = kept(project, origin)?;
    ensure!(
        files::tree_digest(&sources) == origin.digest,
        "the copy of {origin} was changed; {RESTORE}"
    );
    ensure!(
        !is_fork(origin, &sources) || !origin.is_from_crates_io(),
        "the copy of {origin} is not the published crate; run `aureole-patch undo` and patch again"
    );
    // Release 0.1.1 copied these too.
    sources.retain(|name, _| !is_unused(name));
    let digest = files::tree_digest(&sources);
    Ok((
        Origin {
            digest,
            ..origin.clone()
        },
        sources,
    ))
}
