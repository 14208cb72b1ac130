//! The rest of the user's repository: its other workspaces, and the files that may keep our folder from a build.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use crate::{
    FOLDER,
    cargo::{Built, Graph, SDK_FOLDER, text},
    edits::CRATES,
    edits::is_optional,
    files::joined,
    project::{Project, is_home, is_plugin, named_home},
    record,
    workspace::Document,
};

/// The repository's own files. Vendored crates, plugins' SDKs and our folders are left out.
pub(crate) struct Repository(BTreeSet<PathBuf>);

/// `None` if git is missing or fails.
pub(crate) fn git(folder: &Path, arguments: &[&str]) -> Option<String> {
    let mut git = Command::new("git");
    // A hook of git has these set for the top of the user's repository.
    for variable in ["GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"] {
        git.env_remove(variable);
    }
    let output = git.args(arguments).current_dir(folder).output().ok()?;
    output
        .status
        .success()
        .then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

/// The files below a folder, without those of build tools and hidden folders. It follows no symbolic link.
fn walk(top: &Path) -> BTreeSet<PathBuf> {
    let (mut files, mut open) = (BTreeSet::new(), vec![top.to_owned()]);
    while let Some(folder) = open.pop() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            if !entry.file_type().is_ok_and(|it| it.is_dir()) {
                files.insert(entry.path());
            } else if !name.starts_with('.') && !["target", "node_modules"].contains(&&name[..]) {
                open.push(entry.path());
            }
        }
    }
    files
}

/// What to do about a file that chooses the sources of a build, and does not name our folder.
fn advice(path: &Path) -> Option<&'static str> {
    let name = path.file_name()?.to_str()?.to_lowercase();
    let (is_sign, advice): (fn(&str) -> bool, _) = if name.ends_with(".dockerignore")
        || name == ".containerignore"
    {
        (
            |line| line.contains('*') && line.trim_matches(['*', '/']).is_empty(),
            "admits only the files that it lists to a Docker build. Add a line with `!` and the path of",
        )
    } else if name.contains("dockerfile") || name.contains("containerfile") || name == "earthfile" {
        (
            |line| line.contains("Cargo.") || line.contains("chef cook"),
            "gives cargo only chosen files. Before cargo runs, also copy or mount",
        )
    } else if name.ends_with(".nix") {
        (
            |line| {
                [
                    "Cargo.",
                    "crane",
                    "naersk",
                    "fileset",
                    "cleanSourceWith",
                    "filterSource",
                    "sourceByRegex",
                ]
                .iter()
                .any(|it| line.contains(it))
            },
            "may filter the sources or replace them with stubs. Make Nix keep the Rust and TOML files of",
        )
    } else if [".yml", ".yaml", ".sh"].iter().any(|it| name.ends_with(it)) {
        (
            |line| line.contains("[patch"),
            "handles a `[patch]` section. If it copies that to another folder, it must adjust the paths to",
        )
    } else {
        return None;
    };
    let text = fs::read_to_string(path).ok()?;
    (!text.contains(FOLDER) && text.lines().map(str::trim).any(is_sign)).then_some(advice)
}

impl Repository {
    /// Without git, the repository begins at the nearest patched folder. A workspace that git ignores stands alone.
    pub(crate) fn around(root: &Path) -> Self {
        let listed = git(
            root,
            &[
                "ls-files",
                "-z",
                "--cached",
                "--others",
                "--exclude-standard",
                ":/",
            ],
        );
        let mut files = match listed {
            Some(listed) => listed
                .split_terminator('\0')
                .map(|it| joined(root, it))
                .collect(),
            None => walk(root.ancestors().find(|it| is_home(it)).unwrap_or(root)),
        };
        if !files.contains(&root.join("Cargo.toml")) {
            files = walk(root);
        }
        let record = Path::new(FOLDER).join(record::FILE);
        let marks = files
            .iter()
            .filter(|it| it.ends_with(".cargo-checksum.json") || it.ends_with(&record));
        let mut foreign = BTreeSet::from_iter(marks.map(|it| it.with_file_name("")));
        foreign.retain(|it| !root.starts_with(it));
        files.retain(|file| {
            !file
                .ancestors()
                .any(|it| foreign.contains(it) || it.ends_with(SDK_FOLDER))
        });
        Self(files)
    }

    /// The folders with a manifest.
    pub(crate) fn packages(&self) -> impl Iterator<Item = &Path> {
        let manifests = self
            .0
            .iter()
            .filter(|it| it.ends_with("Cargo.toml") && it.exists());
        manifests.filter_map(|it| it.parent())
    }

    /// The other workspaces that build with an unpatched halo2. Those that the command does not judge get a note.
    pub(crate) fn unpatched(&self, project: &Project, notes: &mut BTreeSet<String>) -> Vec<String> {
        let mut unpatched = Vec::new();
        for root in self
            .packages()
            .filter(|it| !project.roots.contains(*it) && !is_plugin(it))
        {
            let shown = project.shown(root);
            if project
                .record
                .left_workspaces
                .contains(&project.name_of(root))
            {
                notes.insert(format!("Left unpatched: the workspace in {shown}."));
                continue;
            }
            match is_unpatched(project, root) {
                Ok(true) => unpatched.push(shown),
                Ok(false) => {}
                Err(reason) => {
                    _ = notes.insert(format!("Not checked: the workspace in {shown}, {reason}."))
                }
            }
        }
        unpatched
    }

    /// A line for each file that the user may have to change, so that every build gets our folder.
    pub(crate) fn filters(&self, project: &Project) -> Vec<String> {
        let folder = project.shown(&project.folder());
        let line = |file: &Path, advice| format!("{} {advice} {folder}/.", project.shown(file));
        let mut lines = Vec::from_iter(self.0.iter().filter_map(|it| Some(line(it, advice(it)?))));
        let is_ignored = |path| git(&project.home, &["check-ignore", path]).is_some();
        if is_ignored(FOLDER) && !is_ignored("Cargo.toml") {
            let rule =
                git(&project.home, &["check-ignore", "--verbose", FOLDER]).unwrap_or_default();
            let rule = rule.split('\t').next().unwrap_or_default();
            lines.push(format!(
                "Git ignores {folder}/ by the rule {rule}. Add `!{FOLDER}/` after that rule."
            ));
        }
        let manifest = project.home.join("Cargo.toml");
        if Document::read(&manifest).is_ok_and(|it| it.publishes_folder()) {
            lines.push(line(
                &manifest,
                "would publish files of the patch. To its `package.exclude`, add",
            ));
        }
        lines
    }
}

/// Fails with the reason why the command cannot tell.
fn is_unpatched(project: &Project, root: &Path) -> Result<bool, &'static str> {
    let (manifest, lock) = (root.join("Cargo.toml"), root.join("Cargo.lock"));
    if named_home(root).is_some() {
        return Err("which uses another folder of the patch");
    }
    let read = Document::read(&manifest).ok();
    if read
        .as_ref()
        .is_some_and(|it| CRATES.contains(&it.package_name()))
    {
        return Ok(false);
    }
    if !lock.exists() {
        return match read.is_some_and(|it| it.is_workspace()) {
            true => Err("which has no Cargo.lock"),
            false => Ok(false),
        };
    }
    let locked = Document::read(&lock)
        .or(Err("whose Cargo.lock cannot be read"))?
        .packages();
    let is_meant =
        |name: &str, version: &str| !is_optional(name) && project.record.is_meant(name, version);
    if !locked
        .iter()
        .any(|[name, version, _]| is_meant(name, version))
    {
        return Ok(false);
    }
    if locked
        .iter()
        .any(|[name, _, source]| name == "aureole-plonk" && !source.is_empty())
    {
        return Err("which takes Aureole's prover from git");
    }
    let members = Graph::members(&project.here, &manifest).or(Err("which cargo cannot read"))?;
    // Cargo ignores the lock file of a member, and the workspace of a fork of halo2 has nothing to patch.
    Ok(Path::new(text(&members.0, "workspace_root")) == root
        && members
            .packages()
            .iter()
            .all(|it| !CRATES.contains(&text(it, "name")))
        && Built::of(&project.here, root)
            .ok()
            .is_none_or(|it| it.0.iter().any(|[name, version]| is_meant(name, version))))
}
