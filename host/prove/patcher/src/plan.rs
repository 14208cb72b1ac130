//! Works out the whole folder in memory, before anything is written.

use std::{
    collections::BTreeSet,
    fmt::{self, Write as _},
    path::Path,
};

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value as Json;

use crate::{
    cargo::{Graph, text},
    copy,
    edits::{CRATES, Edits, has_prover},
    files::{self, Files},
    manifests,
    origin::Patched,
    project::{Project, Workspace},
    record::{self, Origin, Record},
    workspace::Entry,
};

/// These two outrank the repository's own rules, which could drop a file, alter it, or move it to Git LFS.
const GIT_IGNORE: &str = "# The patch needs all of its files.\n!*\n.DS_Store\n*~\n";
const GIT_ATTRIBUTES: &str = "# Git must keep each file as it was written.\n\
                              * -text -filter -ident -export-ignore !working-tree-encoding\n";

#[derive(Default)]
pub(crate) struct Plan<'a> {
    pub(crate) files: Files,
    pub(crate) diff: String,
    pub(crate) crates: Vec<Origin>,
    /// For each workspace.
    pub(crate) entries: Vec<Vec<Entry<'a>>>,
}

/// An original, and the packages that it stands for in the workspaces.
struct Original<'a> {
    origin: Origin,
    sources: Files,
    users: Vec<(&'a Workspace, &'a Json)>,
}

/// The context of an error that concerns only one crate, with its name and version.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Refused([String; 2]);

impl Refused {
    pub(crate) fn of(package: &Json) -> Self {
        Self(["name", "version"].map(|it| text(package, it).to_owned()))
    }
}

impl fmt::Display for Refused {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [name, version] = &self.0;
        write!(
            out,
            "cannot patch {name} {version} (to accept it unpatched, run `aureole-patch --leave {name}@{version}`)"
        )
    }
}

impl<'a> Plan<'a> {
    /// With `force`, it also takes a fork that has changed what our code replaces.
    pub(crate) fn new(project: &Project, workspaces: &'a [Workspace], force: bool) -> Result<Self> {
        let mut plan = Self::default();
        // The copies that are in use come first, so that they keep their folders.
        let mut originals: Vec<Original<'a>> = Vec::new();
        for patched in workspaces.iter().flat_map(|it| Patched::all(project, it)) {
            if originals
                .iter()
                .all(|it| it.origin.folder != patched.origin.folder)
            {
                let (origin, sources) = copy::from_folder(project, patched.origin)?;
                originals.push(Original {
                    origin,
                    sources,
                    users: Vec::new(),
                });
            }
        }
        for workspace in workspaces {
            let mut entries: Vec<Entry<'a>> = Vec::new();
            for package in project.halo2s(workspace) {
                let mut add = || {
                    let tables = tables(&workspace.graph, package)?;
                    let index = place(&mut originals, project, workspace, package, force)?;
                    let Original { origin, users, .. } = &mut originals[index];
                    ensure!(
                        entries.iter().all(|it| it.origin.spec() != origin.spec()),
                        "the lock file has this version from two sources; make all crates take it from one"
                    );
                    users.push((workspace, package));
                    entries.extend(tables.into_iter().map(|table| Entry {
                        table,
                        origin: origin.clone(),
                        package,
                    }));
                    Ok(())
                };
                add().with_context(|| Refused::of(package))?;
            }
            // A patched workspace keeps its options while it waits for a release that the command can patch.
            let is_new = !project
                .record
                .workspaces
                .contains_key(&project.name_of(&workspace.root));
            if entries.is_empty() && is_new && workspace.root == project.here {
                let others = project.repository.unpatched(project, &mut BTreeSet::new());
                let others = String::from_iter(
                    others
                        .iter()
                        .map(|it| format!("\nRun it in {it}, which has halo2."))
                        .chain(workspace.other_provers().map(|it| format!("\n{it}"))),
                );
                bail!(
                    "this workspace has nothing to patch; the command searches its builds for {}{others}",
                    CRATES.join(", ")
                );
            }
            plan.entries.push(entries);
        }
        originals.sort_by(|a, b| a.origin.folder.cmp(&b.origin.folder));
        for original in originals {
            let failed = Refused::of(original.users[0].1);
            plan.add(&project.folder(), original, project.record.verifier)
                .context(failed)?;
        }
        plan.files.extend(files::carried("licences"));
        let texts = [
            (".gitattributes", GIT_ATTRIBUTES),
            (".gitignore", GIT_IGNORE),
            ("README.md", include_str!("folder.txt")),
            ("changes.diff", &plan.diff),
        ];
        plan.files
            .extend(texts.map(|(name, text)| (name.into(), text.replace('\r', "").into())));
        Ok(plan)
    }

    /// Completes the files.
    pub(crate) fn add_record(&mut self, record: &Record) {
        self.files
            .insert(record::FILE.into(), record.written().into());
        self.files
            .insert("Cargo.lock".into(), record.lock_file().into());
    }

    fn add(&mut self, folder: &Path, original: Original<'_>, verifier: bool) -> Result<()> {
        let Original {
            origin,
            mut sources,
            users,
        } = original;
        let (edits, has_prover) = (Edits::of(&origin.name)?, has_prover(&origin.name));
        let (mut edited, diff) = edits.apply(&sources, &origin.version, verifier)?;
        let manifest =
            String::from_utf8_lossy(sources.get("Cargo.toml").context("it has no manifest")?);
        let (manifest, lines) = manifests::with_hooks(&manifest, &edits, has_prover)?;
        edited.insert("Cargo.toml".into(), manifest.into());
        let fork = match copy::is_fork(&origin, &sources) {
            false => "",
            true => ", a fork whose own changes are not shown",
        };
        self.diff += &format!("=== {origin}{fork}\n{diff}{lines}");

        let mut own = Files::new();
        for (name, new) in edited {
            let hidden = format!("original/{name}{}", copy::HIDDEN);
            own.extend(sources.insert(name, new).map(|old| (hidden, old)));
        }
        files::add(&mut own, "hooks", hooks(&origin.name, &sources));
        files::add(&mut own, "upstream", sources);
        if has_prover {
            for part in manifests::OURS {
                files::add(&mut own, part, files::carried(part));
            }
            let has_assembly = users
                .iter()
                .all(|(it, package)| takes_assembly(it, package));
            let ((first, package), at) = (users[0], folder.join(&origin.folder));
            own.extend(manifests::ours(&first.graph, package, &at, has_assembly)?);
        }
        files::add(&mut self.files, &origin.folder, own);
        self.crates.push(origin);
        Ok(())
    }
}

/// The index of a package's original, which is added if it is new. Workspaces share a copy only if they have the same
/// files from the same source.
fn place(
    originals: &mut Vec<Original<'_>>,
    project: &Project,
    workspace: &Workspace,
    package: &Json,
    force: bool,
) -> Result<usize> {
    if project.has(package) {
        let index = originals
            .iter()
            .position(|it| project.is_copy(&it.origin, package));
        return index.with_context(|| {
            format!("{} does not list its copy; {}", record::FILE, copy::RESTORE)
        });
    }
    let (mut origin, sources) = copy::from_cargo(project, workspace, package, force)?;
    let is_same =
        |it: &Original<'_>| it.origin.source == origin.source && it.origin.digest == origin.digest;
    if let Some(index) = originals.iter().position(is_same) {
        return Ok(index);
    }
    let mut number = 1;
    while originals.iter().any(|it| it.origin.folder == origin.folder) {
        number += 1;
        origin.folder = format!("{}-{}-{number}", origin.name, origin.version);
    }
    originals.push(Original {
        origin,
        sources,
        users: Vec::new(),
    });
    Ok(originals.len() - 1)
}

/// Cargo's first resolver turns a feature for one target on for all of them. On x86-64 the curve's assembly needs a
/// processor with ADX, so such a workspace gets none.
fn takes_assembly(workspace: &Workspace, halo2: &Json) -> bool {
    let curves = workspace.graph.below(halo2, "pasta_curves");
    curves.is_some_and(|(_, it)| it["features"].get("asm").is_some())
        && !workspace.manifest.has_first_resolver()
}

/// Binary files become Rust, because some builds keep only a repository's Rust and TOML files.
fn hooks(name: &str, sources: &Files) -> Files {
    let mut hooks = files::carried(name);
    if let (Some(points), Some(code)) = (hooks.remove("k11.points"), hooks.get_mut("points.rs")) {
        *code = String::from_utf8_lossy(code)
            .replace(r#"include_bytes!("k11.points")"#, r#"include!("k11.rs")"#)
            .into();
        hooks.insert(
            "k11.rs".into(),
            literal("`POINTS_11` in points.rs", &points),
        );
    }
    for (path, bytes) in sources {
        if let Some((_, name)) = path.split_once(aureole_releases::AUTOMATA) {
            hooks.insert(format!("{name}.rs"), literal(path, bytes));
        }
    }
    hooks
}

/// A Rust file with one byte string.
fn literal(what: &str, bytes: &[u8]) -> Vec<u8> {
    let mut literal = format!("// The bytes of {what}.\nb\"");
    for (index, byte) in bytes.iter().enumerate() {
        let start = if index % 256 == 0 { "\\\n" } else { "" };
        let _ = write!(literal, "{start}\\x{byte:02x}");
    }
    (literal + "\"\n").into()
}

/// The sources that the workspace's crates ask for this package from, as `[patch]` names them.
fn tables(graph: &Graph, package: &Json) -> Result<BTreeSet<String>> {
    let table = |(user, line): (&Json, &Json)| {
        ensure!(
            !line["source"].is_null(),
            "{} depends on it by its path, and cargo cannot patch a path; \
             depend on its version, and name the path under `[patch.crates-io]`",
            text(user, "name")
        );
        Ok(manifests::patch_table(line).to_owned())
    };
    let tables: BTreeSet<_> = graph
        .users_of(package)
        .into_iter()
        .map(table)
        .collect::<Result<_>>()?;
    ensure!(!tables.is_empty(), "it is a member of this workspace");
    Ok(tables)
}
