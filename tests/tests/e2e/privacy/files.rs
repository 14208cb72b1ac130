//! Other users cannot read what a command writes with secrets, and git takes none of it.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use anyhow::Context as _;
use aureole_tests::{Node, Options, cli};

fn git(folder: &Path, line: &str) -> anyhow::Result<String> {
    cli::run(
        Command::new("git")
            .args(line.split(' '))
            .current_dir(folder),
    )?
    .text()
}

/// The files that `git add -A` would take.
fn untracked(folder: &Path) -> anyhow::Result<String> {
    git(folder, "ls-files --others --exclude-standard")
}

fn is_private(path: &Path) -> anyhow::Result<bool> {
    Ok(fs::metadata(path)?.permissions().mode() & 0o77 == 0)
}

#[test]
fn a_data_folder_is_tightened_at_the_start_unless_it_has_other_uses() -> anyhow::Result<()> {
    let mut node = Node::start_with(Options {
        first_key: true,
        ..Options::default()
    })?;
    let data = node.data_dir();
    let folder = data.parent().context("the data stands in no folder")?;
    git(folder, "init --quiet")?;
    assert!(is_private(&data)? && !untracked(folder)?.contains("data/"));

    node.kill()?;
    git(&data, "init --quiet")?;
    fs::write(data.join(".gitignore"), "target")?;
    fs::write(data.join("main.rs"), "")?;
    for open in [data.clone(), data.join("raft"), data.join("archive.sqlite")] {
        fs::set_permissions(open, Permissions::from_mode(0o755))?;
    }
    node.restart()?;
    assert!(is_private(&data.join("raft"))? && is_private(&data.join("archive.sqlite"))?);
    assert!(!is_private(&data)?);
    let taken = untracked(&data)?;
    assert!(taken.contains("main.rs"), "{taken}");
    for secret in [".key", "secret", "raft", "vault", "depot", "archive"] {
        assert!(!taken.contains(secret), "{taken}");
    }
    assert!(fs::read_to_string(data.join(".gitignore"))?.starts_with("target\n"));
    Ok(())
}

#[test]
fn git_takes_no_secret_that_a_command_makes() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    git(folder.path(), "init --quiet")?;
    for line in [
        "member identity [me].secret",
        "plugin key new signing.key",
        "cluster init --dir c --coordinators 127.0.0.1:1 --workers 1",
    ] {
        cli::aureole(None, folder.path(), line.split(' '))?.text()?;
    }
    assert_eq!(untracked(folder.path())?, ".gitignore\n");
    for made in ["c", "c/admin", "c/coordinator-1", "c/worker-1"] {
        assert!(is_private(&folder.path().join(made))?, "{made}");
    }
    Ok(())
}
