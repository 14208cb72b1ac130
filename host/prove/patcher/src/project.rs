//! Our folder, and the workspaces that share it.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value as Json;

use crate::{
    FOLDER,
    cargo::{Built, Graph, folder_of, text},
    copy,
    edits::CRATES,
    files::{self, Files, joined, relative},
    plan::Refused,
    record::{self, Origin, Record, Replaced},
    repository::Repository,
    workspace::Document,
};

pub(crate) struct Project {
    /// The workspace that the command runs in.
    pub(crate) here: PathBuf,
    /// The folder that holds ours.
    pub(crate) home: PathBuf,
    /// The workspaces that use our folder.
    pub(crate) roots: BTreeSet<PathBuf>,
    pub(crate) record: Record,
    pub(crate) repository: Repository,
    /// The updated crates that this run could not patch. The record omits them, so that `check` fails.
    pub(crate) refused: BTreeSet<Refused>,
}

/// A workspace as it was at one moment.
pub(crate) struct Workspace {
    pub(crate) root: PathBuf,
    pub(crate) graph: Graph,
    pub(crate) built: Built,
    pub(crate) manifest: Document,
    pub(crate) lock: Document,
}

impl Workspace {
    pub(crate) fn new(root: &Path, graph: Graph) -> Result<Self> {
        Ok(Self {
            root: root.to_owned(),
            graph,
            built: Built::of(root, root)?,
            manifest: Document::read(&root.join("Cargo.toml"))?,
            lock: Document::read(&root.join("Cargo.lock"))?,
        })
    }

    /// A line for each halo2 in a build that the command has no edits for, such as Zakura's.
    pub(crate) fn other_provers(&self) -> impl Iterator<Item = String> {
        let others = self.graph.packages().iter().filter(|it| {
            self.built.has(it)
                && !CRATES.contains(&text(it, "name"))
                && folder_of(it).join("src/plonk/keygen.rs").exists()
        });
        others.map(|it| {
            let (name, version) = (text(it, "name"), text(it, "version"));
            format!("Left unpatched: {name} {version}. The command cannot patch that halo2, so it keeps its own prover.")
        })
    }
}

/// A plugin never proves. `aureole plugin build` copies its `[patch]` entries from the ported crate's workspace.
pub(crate) fn is_plugin(root: &Path) -> bool {
    Document::read(&root.join("Cargo.toml")).is_ok_and(|it| it.is_plugin())
}

pub(crate) fn is_home(folder: &Path) -> bool {
    folder.join(FOLDER).join(record::FILE).exists()
}

/// The home of the folder that a workspace's `[patch]` entries name.
pub(crate) fn named_home(root: &Path) -> Option<PathBuf> {
    let manifest = Document::read(&root.join("Cargo.toml")).ok()?;
    manifest.targets().find_map(|copy| {
        let home = copy
            .ancestors()
            .nth(2)
            .filter(|it| it.ends_with(FOLDER))?
            .parent()?;
        is_home(home).then(|| home.to_owned())
    })
}

impl Project {
    /// If the workspace is not patched yet and `shares`, it gets the nearest folder of its repository.
    pub(crate) fn find(here: PathBuf, shares: bool) -> Result<Self> {
        let repository = Repository::around(&here);
        let homes = repository.packages().filter(|it| shares && is_home(it));
        let nearest = homes.min_by_key(|it| (!here.starts_with(it), relative(&here, it).len()));
        let home = named_home(&here).unwrap_or_else(|| nearest.unwrap_or(&here).to_owned());
        ensure!(
            shares || home == here,
            "this workspace shares a folder already; run `aureole-patch undo` first"
        );
        let record = Record::read(&home)?;
        ensure!(
            record.is_some() || !home.join(FOLDER).exists(),
            "{FOLDER} exists, but this command did not write it; rename or remove it"
        );
        let record = record.unwrap_or_default();
        // The record alone must not lead the command to write outside of the repository.
        let recorded = Vec::from_iter(record.workspaces.keys().map(|it| joined(&home, it)));
        let known = BTreeSet::from_iter(repository.packages().map(Path::to_owned));
        let only_follows = |root: &PathBuf| is_plugin(root) && !recorded.contains(root);
        ensure!(
            home == here || !only_follows(&here),
            "this is a plugin, which makes no proofs itself; run the command in {}",
            relative(&here, &home)
        );
        let uses_folder = |root: &&PathBuf| match named_home(root) {
            Some(named) => named == home && !only_follows(root),
            None => recorded.contains(root) && known.contains(*root),
        };
        let roots = known
            .iter()
            .chain(&recorded)
            .filter(uses_folder)
            .cloned()
            .collect();
        Ok(Self {
            here,
            home,
            roots,
            record,
            repository,
            refused: BTreeSet::new(),
        })
    }

    /// An update without one of the workspaces would remove the copies that only it uses.
    pub(crate) fn is_complete(&self) -> Result<()> {
        let mut recorded = self
            .record
            .workspaces
            .keys()
            .map(|it| joined(&self.home, it));
        if let Some(root) = recorded.find(|it| !self.roots.contains(it)) {
            let root = self.shown(&root);
            bail!(
                "the workspace in {root} shares the patch, but is missing; \
                 if it was moved or removed, run `aureole-patch --leave-workspace {root}`"
            );
        }
        Ok(())
    }

    pub(crate) fn leave(&mut self, root: &Path) -> Result<()> {
        let (name, shown) = (self.name_of(root), self.shown(root));
        ensure!(
            root != self.here && !self.roots.contains(root),
            "the workspace in {shown} uses the patch; run `aureole-patch undo` there first"
        );
        if self.record.workspaces.remove(&name).is_none() {
            ensure!(
                root.join("Cargo.toml").exists(),
                "`--leave-workspace` needs a workspace, but {shown} has no Cargo.toml"
            );
            self.record.left_workspaces.insert(name);
        }
        Ok(())
    }

    pub(crate) fn folder(&self) -> PathBuf {
        self.home.join(FOLDER)
    }

    /// A workspace's name in the record.
    pub(crate) fn name_of(&self, root: &Path) -> String {
        relative(&self.home, root)
    }

    /// A path for messages and options, from the top of the workspace that the command runs in.
    pub(crate) fn shown(&self, path: &Path) -> String {
        relative(&self.here, path)
    }

    pub(crate) fn others(&self) -> String {
        let others = self.roots.iter().filter(|it| **it != self.here);
        Vec::from_iter(others.map(|it| self.shown(it) + "/")).join(", ")
    }

    pub(crate) fn sharing(&self) -> Option<String> {
        let verifier = if self.record.verifier {
            " and `--verifier`"
        } else {
            ""
        };
        (self.roots.len() > 1).then(|| {
            format!(
                "That includes the workspaces that share the folder{verifier}: {}",
                self.others()
            )
        })
    }

    pub(crate) fn workspaces(&self) -> Result<Vec<Workspace>> {
        let read = |root: &PathBuf| {
            let failed = || {
                format!(
                    "cannot read the workspace of {}",
                    self.shown(&root.join("Cargo.toml"))
                )
            };
            Workspace::new(root, Graph::locked(root).with_context(failed)?)
        };
        self.roots.iter().map(read).collect()
    }

    /// The packages that the command is meant to patch, whether it has done so or not.
    pub(crate) fn halo2s<'a>(&self, workspace: &'a Workspace) -> Vec<&'a Json> {
        let packages = workspace.graph.packages().iter();
        packages
            .filter(|it| self.record.is_meant(text(it, "name"), text(it, "version")))
            .filter(|it| workspace.built.has(it))
            .filter(|it| self.has(it) || !self.refused.contains(&Refused::of(it)))
            .filter(|it| self.has(it) || !copy::is_skipped(workspace, it))
            .collect()
    }

    pub(crate) fn has(&self, package: &Json) -> bool {
        folder_of(package).starts_with(self.folder())
    }

    pub(crate) fn is_copy(&self, origin: &Origin, package: &Json) -> bool {
        folder_of(package) == self.folder().join(origin.path())
    }

    pub(crate) fn replaced(&mut self, root: &Path) -> &mut Replaced {
        self.record
            .workspaces
            .entry(self.name_of(root))
            .or_default()
    }

    /// Gives a workspace its own halo2 back, except for the entries that `is_kept` by their table and their copy.
    pub(crate) fn remove_entries(
        &mut self,
        root: &Path,
        is_kept: &dyn Fn(&str, &Path) -> bool,
    ) -> Result<()> {
        let (folder, mut manifest) = (self.folder(), Document::read(&root.join("Cargo.toml"))?);
        let before = Vec::from_iter(manifest.targets());
        manifest.remove_entries(&folder, is_kept, self.replaced(root))?;
        if root.join("Cargo.lock").exists() {
            let mut lock = Document::read(&root.join("Cargo.lock"))?;
            for origin in &self.record.crates {
                let copy = folder.join(origin.path());
                // Without any entry, the user has removed ours by hand.
                if (before.contains(&copy) || before.is_empty())
                    && manifest.targets().all(|it| it != copy)
                {
                    lock.relock(origin);
                }
            }
            lock.save()?;
        }
        manifest.save()
    }

    pub(crate) fn save_record(&self) -> Result<()> {
        let path = self.folder().join(record::FILE);
        fs::write(&path, self.record.written())
            .with_context(|| format!("cannot write {}", path.display()))
    }

    /// Restores every file if the work fails.
    pub(crate) fn all_or_nothing(
        &mut self,
        work: impl FnOnce(&mut Self) -> Result<String>,
    ) -> Result<String> {
        let before = Snapshot::of(self)?;
        work(self).map_err(|error| match before.restore() {
            Ok(()) => error.context("nothing was changed"),
            Err(second) => error.context(format!(
                "restore your files from version control ({second:#})"
            )),
        })
    }
}

/// All that the command may write.
#[derive(PartialEq)]
pub(crate) struct Snapshot {
    folder: PathBuf,
    ours: Files,
    theirs: Vec<(PathBuf, Option<Vec<u8>>)>,
}

impl Snapshot {
    pub(crate) fn of(project: &Project) -> Result<Self> {
        let (folder, mut theirs) = (project.folder(), Vec::new());
        for path in project
            .roots
            .iter()
            .flat_map(|it| [it.join("Cargo.toml"), it.join("Cargo.lock")])
        {
            let bytes = path.exists().then(|| fs::read(&path)).transpose();
            let bytes = bytes.with_context(|| format!("cannot read {}", path.display()))?;
            theirs.push((path, bytes));
        }
        Ok(Self {
            ours: files::read_ours(&folder)?,
            folder,
            theirs,
        })
    }

    pub(crate) fn restore(&self) -> Result<()> {
        for (path, bytes) in &self.theirs {
            let restored = match bytes {
                _ if fs::read(path).ok() == *bytes => Ok(()),
                Some(bytes) => fs::write(path, bytes),
                None => fs::remove_file(path),
            };
            restored.with_context(|| format!("cannot write {}", path.display()))?;
        }
        files::replace(&self.folder, &self.ours)
    }
}
