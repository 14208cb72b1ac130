//! Works out the whole folder in memory, before anything is written.

use std::{collections::BTreeSet, path::Path};

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value as Json;

use crate::{
    FOLDER,
    cargo::{Graph, folder_of, list, text},
    edits::{CRATES, Edits},
    files::{self, Files},
    manifests,
    record::{Origin, Record},
    workspace::Document,
};

#[derive(Default)]
pub(crate) struct Plan {
    /// All of the folder but the record.
    pub(crate) files: Files,
    pub(crate) diff: String,
    /// Each crate, with the tables below `[patch]` that must name it.
    pub(crate) crates: Vec<(Origin, BTreeSet<String>)>,
}

/// The packages that the command is meant to patch, whether it has done so or not.
pub(crate) fn halo2s<'a>(graph: &'a Graph, record: &Record) -> Vec<&'a Json> {
    let is_meant = |package: &&Json| {
        let (name, version) = (text(package, "name"), text(package, "version"));
        let is_left = |it: &String| it == name || *it == format!("{name}@{version}");
        CRATES.contains(&name) && !record.left.iter().any(is_left)
    };
    graph.packages().iter().filter(is_meant).collect()
}

pub(crate) fn is_in_folder(root: &Path, package: &Json) -> bool {
    folder_of(package).starts_with(root.join(FOLDER))
}

impl Plan {
    /// With `force`, it also takes a fork that has changed what our code replaces.
    pub(crate) fn new(root: &Path, graph: &Graph, record: &Record, force: bool) -> Result<Self> {
        let mut plan = Self::default();
        for package in halo2s(graph, record) {
            let (name, version) = (text(package, "name"), text(package, "version"));
            plan.add(root, graph, package, record, force).with_context(|| {
                format!(
                    "cannot patch {name} {version} (to patch only the other crates, add `--leave {name}@{version}`)"
                )
            })?;
        }
        ensure!(
            !plan.crates.is_empty(),
            "this workspace has nothing to patch; the command looks for {}",
            CRATES.join(", ")
        );
        plan.files.extend(files::carried("licences"));
        let texts = [
            ("README.md", include_str!("folder.txt")),
            ("changes.diff", &plan.diff),
        ];
        plan.files
            .extend(texts.map(|(name, text)| (name.into(), text.replace('\r', "").into())));
        Ok(plan)
    }

    fn add(
        &mut self,
        root: &Path,
        graph: &Graph,
        package: &Json,
        record: &Record,
        force: bool,
    ) -> Result<()> {
        let (name, version) = (text(package, "name"), text(package, "version"));
        let edits = Edits::of(name)?;
        let (origin, mut sources) = match is_in_folder(root, package) {
            true => from_folder(root, package, record)?,
            false => from_cargo(root, package, &edits, force)?,
        };
        let (folder, has_prover) = (origin.folder(), name != "halo2_gadgets");
        ensure!(
            self.crates.iter().all(|(it, _)| it.folder() != folder),
            "the lock file has this version from two sources; make all crates take it from one"
        );

        let (mut edited, mut diff) = edits.apply(&sources, version, record.verifier)?;
        let manifest = String::from_utf8_lossy(&sources["Cargo.toml"]);
        let (manifest, lines) = manifests::with_hooks(&manifest, &edits, has_prover)?;
        edited.insert("Cargo.toml".into(), manifest.into());
        diff += &lines;
        self.diff += &format!("=== {name} {version}\n{diff}");

        let mut own = Files::new();
        let replace = |(name, new): (String, _)| Some((name.clone(), sources.insert(name, new)?));
        let original = edited.into_iter().filter_map(replace).collect();
        files::add(&mut own, "original", hidden(original));
        files::add(&mut own, "upstream", sources);
        files::add(&mut own, "hooks", files::carried(name));
        if has_prover {
            for part in manifests::OURS {
                files::add(&mut own, part, files::carried(part));
            }
            let at = root.join(FOLDER).join(&folder);
            let is_old = Document::read(&root.join("Cargo.toml"))?.has_first_resolver();
            own.extend(manifests::ours(graph, package, &at, is_old)?);
        }
        files::add(&mut self.files, &folder, own);
        self.crates.push((origin, tables(graph, package)?));
        Ok(())
    }
}

/// No tool should take the original files for a crate.
const HIDDEN: &str = ".txt";

fn hidden(files: Files) -> Files {
    let files = files.into_iter();
    files.map(|(name, bytes)| (name + HIDDEN, bytes)).collect()
}

/// A crate that is not patched yet, as cargo has it.
fn from_cargo(root: &Path, package: &Json, edits: &Edits, force: bool) -> Result<(Origin, Files)> {
    let (name, version) = (text(package, "name"), text(package, "version"));
    let mut needs = list(package, "dependencies").iter();
    ensure!(
        needs.all(|it| it["name"] != "aureole-plonk"),
        "it is Aureole's patch from git; remove that line from `[patch]`, run `cargo fetch`, and try again"
    );
    ensure!(
        edits.versions().contains(&version),
        "this command knows only the versions {}; a newer `aureole-patch` may know yours",
        edits.versions().join(", ")
    );
    let from = folder_of(package);
    let is_wanted = |path: &str| {
        path.split('/').next() == Some("src") || ["build.rs", "README.md"].contains(&path)
    };
    let mut sources = files::read(from, &is_wanted)?;
    let unreleased = edits.unreleased(&sources);
    if !force && !unreleased.is_empty() {
        bail!(
            "it is a fork: no release has its {}. Our prover would ignore what was changed there. \
             If you have checked that keys and proofs are still upstream's, add `--force`",
            unreleased.join(", ")
        );
    }
    // In a git repository, the licences are often at the top.
    let is_licence = |path: &str| {
        ["LICEN", "COPYING", "NOTICE"]
            .iter()
            .any(|it| path.starts_with(it))
    };
    let top = from.ancestors().find(|it| it.join(".git").exists());
    let top =
        top.filter(|top| text(package, "source").starts_with("git+") && !root.starts_with(top));
    for folder in top.into_iter().chain([from]) {
        sources.extend(files::read(folder, &is_licence)?);
    }

    let mut origin = Origin {
        name: name.to_owned(),
        version: version.to_owned(),
        source: text(package, "source").to_owned(),
        ..Origin::default()
    };
    let at = root.join(FOLDER).join(origin.folder()).join("upstream");
    sources.insert(
        "Cargo.toml".into(),
        manifests::upstream(package, &at)?.into(),
    );
    origin.checksum = Document::read(&root.join("Cargo.lock"))?.checksum(&origin);
    origin.digest = files::tree_digest(&sources);
    Ok((origin, sources))
}

/// A crate that is patched already, without our edits. So a later run needs no registry, and no vendored original.
fn from_folder(root: &Path, package: &Json, record: &Record) -> Result<(Origin, Files)> {
    let damaged = format!(
        "its copy in {FOLDER} was changed; restore the folder from version control, \
         or run `aureole-patch undo` and patch again"
    );
    let mut origins = record.crates.iter();
    let origin =
        origins.find(|it| package["name"] == *it.name && package["version"] == *it.version);
    let origin = origin.context(damaged.clone())?;
    let all = files::read_ours(&root.join(FOLDER).join(origin.folder()))?;
    let mut sources = files::within(&all, "upstream");
    for (name, bytes) in files::within(&all, "original") {
        sources.insert(name.trim_end_matches(HIDDEN).to_owned(), bytes);
    }
    ensure!(files::tree_digest(&sources) == origin.digest, damaged);
    Ok((origin.clone(), sources))
}

/// The sources that the workspace's crates ask for this package from, as `[patch]` names them.
fn tables(graph: &Graph, package: &Json) -> Result<BTreeSet<String>> {
    let table = |(user, line): (&Json, &Json)| {
        if let Some((url, _)) = manifests::git(text(line, "source")) {
            return Ok(url.to_owned());
        }
        ensure!(
            !line["source"].is_null(),
            "{} depends on it by its path, and cargo cannot patch a path; \
             depend on its version, and name the path under `[patch.crates-io]`",
            text(user, "name")
        );
        Ok(line["registry"].as_str().unwrap_or("crates-io").to_owned())
    };
    let tables: BTreeSet<_> = graph
        .users_of(package)
        .into_iter()
        .map(table)
        .collect::<Result<_>>()?;
    ensure!(!tables.is_empty(), "it is a member of this workspace");
    Ok(tables)
}
