//! Reads and writes `tests/passes.toml`, the committed table of each suite's last pass.
//!
//! A suite is *stale* if it has no row, or if a path that it covers has changed since its row's commit.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};
use toml_edit::{DocumentMut, InlineTable};

use super::table::{Suite, Table};
use crate::shell;

pub(super) const FILE: &str = "tests/passes.toml";

/// A new row is no change of what the suites test.
const WITHOUT_FILE: &str = ":(exclude)tests/passes.toml";

/// The table of a checkout.
pub(super) struct Passes<'a> {
    workspace: &'a Path,
    rows: DocumentMut,
}

impl<'a> Passes<'a> {
    pub(super) fn read(workspace: &'a Path) -> anyhow::Result<Self> {
        let text = fs::read_to_string(workspace.join(FILE)).context(FILE)?;
        let rows = text.parse().context(FILE)?;
        Ok(Self { workspace, rows })
    }

    /// How long the suite's last pass took.
    pub(super) fn minutes(&self, suite: &Suite) -> Option<f64> {
        self.rows.get(&suite.name)?.get("minutes")?.as_float()
    }

    /// The stale suites: those of the gate, and then the others from the oldest pass on.
    pub(super) fn stale<'t>(&self, table: &'t Table) -> anyhow::Result<Vec<&'t Suite>> {
        let mut stale = Vec::new();
        for suite in &table.suites {
            let paths = suite.covers.iter().chain(&table.all_cover);
            let paths = Vec::from_iter(paths.map(String::as_str));
            let last = self.last_pass(suite);
            let is_stale = match &last {
                Some((_, commit)) => self.has_changed(commit, &paths)?,
                None => true,
            };
            if is_stale {
                stale.push((suite, last.map(|(time, _)| time)));
            }
        }
        stale.sort_by_key(|(suite, time)| (!suite.gate, *time));
        Ok(Vec::from_iter(stale.into_iter().map(|(suite, _)| suite)))
    }

    /// The commit of the checkout's files.
    ///
    /// # Errors
    /// If they have changes, because a row must name what was tested.
    pub(super) fn tested_commit(&self) -> anyhow::Result<String> {
        let changes = self.git(&["status", "--porcelain", "--", WITHOUT_FILE])?;
        ensure!(
            changes.is_empty(),
            "{FILE} names the commit that was tested: commit your changes first, or leave out --record"
        );
        self.git(&["rev-parse", "--short=10", "HEAD"])
    }

    /// Writes the row of a suite that has just passed.
    pub(super) fn record(&mut self, suite: &Suite, minutes: f64) -> anyhow::Result<()> {
        let mut row = InlineTable::new();
        row.insert("commit", self.tested_commit()?.into());
        row.insert("minutes", ((minutes * 10.0).ceil() / 10.0).into());
        self.rows[&suite.name] = toml_edit::value(row);
        fs::write(self.workspace.join(FILE), self.rows.to_string()).context(FILE)
    }

    /// The time and the name of the row's commit. A commit that this clone lacks shows nothing, so it counts as no row.
    fn last_pass(&self, suite: &Suite) -> Option<(u64, &str)> {
        let commit = self.rows.get(&suite.name)?.get("commit")?.as_str()?;
        let time = self.git(&["log", "-1", "--format=%ct", "--end-of-options", commit]);
        Some((time.ok()?.parse().ok()?, commit))
    }

    fn has_changed(&self, commit: &str, paths: &[&str]) -> anyhow::Result<bool> {
        let listed = |command: &[&str]| self.git(&[command, &["--", WITHOUT_FILE], paths].concat());
        let changed = listed(&["diff", "--name-only", commit])?;
        let new = listed(&["ls-files", "--others", "--exclude-standard"])?;
        Ok(!changed.is_empty() || !new.is_empty())
    }

    fn git(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let printed = shell::output(shell::command("git", self.workspace).args(arguments))?;
        Ok(printed.trim().to_owned())
    }
}

/// Fails unless every suite has passed since the last change of what it covers.
pub(crate) fn require_all(workspace: &Path) -> anyhow::Result<()> {
    let table = Table::read(workspace)?;
    let stale = Passes::read(workspace)?.stale(&table)?;
    let names = Vec::from_iter(stale.iter().map(|suite| suite.name.as_str()));
    ensure!(
        names.is_empty(),
        "{FILE} shows no pass of these suites since their files changed: {}. Commit your changes, run \
         `cargo xtask test --stale --record`, and commit the table",
        names.join(", ")
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const SUITES: &str = "all-cover = ['lock']
        [disks]\nabout = ''\ncovers = ['store']
        [sockets]\nabout = ''\ncovers = ['net']
        [core]\nabout = ''\ngate = true\ncovers = ['.']";

    struct Checkout {
        folder: tempfile::TempDir,
        table: Table,
    }

    impl Checkout {
        fn new() -> anyhow::Result<Self> {
            let checkout = Self {
                folder: tempfile::tempdir()?,
                table: Table::parse(SUITES, Vec::new())?,
            };
            checkout.write(FILE)?;
            checkout.passes()?.git(&["init"])?;
            checkout.commit(2001)?;
            Ok(checkout)
        }

        fn passes(&self) -> anyhow::Result<Passes<'_>> {
            Passes::read(self.folder.path())
        }

        fn write(&self, file: &str) -> anyhow::Result<()> {
            let path = self.folder.path().join(file);
            fs::create_dir_all(path.with_file_name(""))?;
            Ok(fs::write(path, "")?)
        }

        fn commit(&self, year: u32) -> anyhow::Result<()> {
            self.passes()?.git(&["add", "--all"])?;
            let mut git = shell::command("git", self.folder.path());
            git.env("GIT_COMMITTER_DATE", format!("{year}-01-01T00:00:00Z"));
            git.args(["-c", "user.name=A", "-c", "user.email=a@example.org"]);
            shell::output(git.args(["commit", "--no-gpg-sign", "--message=Change"])).map(drop)
        }

        fn pass(&self, suite: &str) -> anyhow::Result<()> {
            self.passes()?.record(self.table.suite(suite)?, 1.23)
        }

        fn stale(&self) -> anyhow::Result<Vec<&str>> {
            let stale = self.passes()?.stale(&self.table)?.into_iter();
            Ok(Vec::from_iter(stale.map(|suite| suite.name.as_str())))
        }
    }

    #[test]
    fn a_change_makes_the_suites_that_cover_it_stale_and_the_oldest_pass_comes_first()
    -> anyhow::Result<()> {
        let checkout = Checkout::new()?;
        assert_eq!(checkout.stale()?, ["core", "disks", "sockets"]);
        checkout.pass("sockets")?;
        checkout.commit(2002)?;
        checkout.pass("disks")?;
        checkout.pass("core")?;
        checkout.commit(2003)?;
        assert_eq!(checkout.stale()?, [""; 0]);
        let disks = checkout.table.suite("disks")?;
        assert_eq!(checkout.passes()?.minutes(disks), Some(1.3));

        checkout.write("store/new.rs")?;
        assert_eq!(checkout.stale()?, ["core", "disks"]);
        checkout.write("lock")?;
        checkout.commit(2004)?;
        assert_eq!(checkout.stale()?, ["core", "sockets", "disks"]);
        Ok(())
    }

    #[test]
    fn no_pass_counts_for_changed_files_or_for_an_unknown_commit() -> anyhow::Result<()> {
        let checkout = Checkout::new()?;
        let row = "disks = { commit = '0123456789', minutes = 1.0 }";
        fs::write(checkout.folder.path().join(FILE), row)?;
        assert!(checkout.stale()?.contains(&"disks"));
        checkout.write("net/new.rs")?;
        let refused = checkout.pass("disks");
        assert!(refused.is_err_and(|error| error.to_string().contains("commit your changes")));
        Ok(())
    }
}
