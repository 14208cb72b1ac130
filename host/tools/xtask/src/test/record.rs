//! Remembers which suites have passed with the checkout's files, so that a long run can resume.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::ensure;
use sha2::{Digest as _, Sha256};

use crate::{shell, tidy};

/// Has a file for each suite that passed: the tree's digest, and a note for the reader.
const FOLDER: &str = "target/suites";

/// The passes of the tree as it was when this value was made.
pub(super) struct Record {
    workspace: PathBuf,
    /// `None` without git, and then nothing is remembered.
    tree: Option<String>,
}

impl Record {
    pub(super) fn new(workspace: &Path) -> Self {
        Self {
            workspace: workspace.to_owned(),
            tree: digest(workspace).ok(),
        }
    }

    /// The note of a suite's pass.
    pub(super) fn get(&self, suite: &str) -> Option<String> {
        let text = fs::read_to_string(self.workspace.join(FOLDER).join(suite)).ok()?;
        Some(text.strip_prefix(self.tree.as_ref()?)?.trim().to_owned())
    }

    /// Records a pass, unless the files have changed meanwhile.
    pub(super) fn add(&self, suite: &str, note: &str) -> anyhow::Result<()> {
        let now = digest(&self.workspace).ok();
        let Some(tree) = self.tree.as_ref().filter(|_| self.tree == now) else {
            eprintln!(
                "{suite} passed, but is not recorded: files changed during the run, or git cannot list them"
            );
            return Ok(());
        };
        let mut git = Command::new("git");
        git.args(["describe", "--always", "--dirty"]);
        let commit = shell::output(git.current_dir(&self.workspace));
        let commit = commit.as_deref().map_or("no commit", str::trim);
        let folder = self.workspace.join(FOLDER);
        fs::create_dir_all(&folder)?;
        Ok(fs::write(
            folder.join(suite),
            format!("{tree}\n{note}, at {commit}\n"),
        )?)
    }

    pub(super) fn remove(&self, suite: &str) -> anyhow::Result<()> {
        match fs::remove_file(self.workspace.join(FOLDER).join(suite)) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error.into()),
            _ => Ok(()),
        }
    }
}

/// Covers the files that git has or would add, and our variables, which can replace the program under test.
fn digest(workspace: &Path) -> anyhow::Result<String> {
    let mut files = BTreeMap::new();
    let mut names = tidy::tracked(workspace)?;
    names.retain(|name| name != super::passes::FILE);
    for name in names {
        let path = workspace.join(&name);
        if let Ok(metadata) = path.symlink_metadata() {
            let content = fs::read(&path).ok().map(Sha256::digest);
            let is_program = metadata.permissions().mode() & 0o100 != 0;
            files.insert(name, (content, path.read_link().ok(), is_program));
        }
    }
    ensure!(!files.is_empty(), "git lists no files");
    let mut variables = BTreeMap::from_iter(std::env::vars_os());
    variables.retain(|name, _| name.as_encoded_bytes().starts_with(b"AUREOLE_"));
    let digest = Sha256::digest(format!("{files:?} {variables:?}"));
    Ok(Vec::from_iter(digest.iter().map(|byte| format!("{byte:02x}"))).concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pass_counts_only_for_the_files_that_were_tested() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let root = folder.path();
        let has_passed = |suite| Record::new(root).get(suite).is_some();
        shell::output(Command::new("git").arg("init").arg(root))?;
        fs::write(root.join(".gitignore"), "target")?;
        fs::write(root.join("code"), "old")?;
        let record = Record::new(root);
        record.add("first", "")?;
        assert!(has_passed("first") && !has_passed("second"));

        fs::write(root.join("code"), "new")?;
        record.add("second", "")?;
        assert!(!has_passed("first") && !has_passed("second"));

        fs::write(root.join("code"), "old")?;
        assert!(has_passed("first") && !has_passed("second"));
        record.remove("first")?;
        assert!(!has_passed("first"));
        Ok(())
    }
}
