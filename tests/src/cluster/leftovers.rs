//! Cleans up after a cluster whose test was killed: its running nodes and its folder. The next
//! cluster to start on this machine removes both; [`Net`](crate::net::Net) removes the networks.

use std::fs::{self, File, TryLockError};
use std::path::Path;
use std::process::Command;

use anyhow::Context as _;

use crate::processes::nodes_below;

/// The first part of a cluster's folder's name.
pub(super) const PREFIX: &str = "aureole-cluster-";

/// A file created once the folder is locked. Until it exists, the lock does not show whether the
/// folder's test still runs.
const HELD: &str = "held";

/// Locks a cluster's folder until what is returned is dropped, at the latest with this process.
pub(super) fn hold(folder: &Path) -> anyhow::Result<File> {
    let held = File::open(folder)?;
    held.try_lock()
        .with_context(|| format!("{} is another cluster's", folder.display()))?;
    fs::write(folder.join(HELD), [])?;
    Ok(held)
}

/// Cleans up the clusters whose folders are no longer locked.
pub(super) fn sweep(place: &Path) -> anyhow::Result<()> {
    for entry in fs::read_dir(place)? {
        let entry = entry?;
        let ours = entry.file_name().to_string_lossy().starts_with(PREFIX);
        let folder = entry.path();
        if !ours || !folder.join(HELD).exists() {
            continue;
        }
        // Gone since it was listed: its test ended well.
        let Ok(held) = File::open(&folder) else {
            continue;
        };
        match held.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => continue,
            Err(TryLockError::Error(error)) => return Err(error.into()),
        }
        for node in nodes_below(&folder)? {
            // It may have ended since.
            let _ = node.kill();
        }
        // Do not wait for the removal, as after a test that passed.
        let removal = Command::new("rm").arg("-rf").arg(&folder).spawn();
        removal.map(drop).context("could not start rm")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    //! What a killed test left is ended, and what runs is not.

    use std::fs;
    use std::path::Path;
    use std::process::{Child, Command, Stdio};

    use super::{hold, sweep};
    use crate::processes::nodes_below;
    use crate::wait::eventually;

    /// A process that names its configuration as a node does, and ends with its input.
    fn node(folder: &Path) -> anyhow::Result<Child> {
        let mut command = Command::new("sh");
        command
            .args(["-c", "read line", "serve", "--config"])
            .arg(folder.join("c1/node.toml"))
            .stdin(Stdio::piped());
        Ok(command.spawn()?)
    }

    #[tokio::test]
    async fn the_sweep_removes_only_the_nodes_and_folders_of_killed_tests() -> anyhow::Result<()> {
        let place = tempfile::tempdir()?;
        let [left, runs, foreign] = ["aureole-cluster-1", "aureole-cluster-2", "another"]
            .map(|name| place.path().join(name));
        for folder in [&left, &runs, &foreign] {
            fs::create_dir(folder)?;
        }
        drop(hold(&left)?);
        drop(hold(&foreign)?);
        let _held = hold(&runs)?;
        let (mut dead, mut alive) = (node(&left)?, node(&runs)?);
        assert_eq!(nodes_below(&left)?.len(), 1);
        // Again where a child of another test, just started, still has the lock.
        eventually("what was left to go", || async {
            sweep(place.path())?;
            let gone = nodes_below(&left)?.is_empty() && !left.exists();
            Ok(gone.then_some(()))
        })
        .await?;
        assert!(!dead.wait()?.success());
        assert!(alive.try_wait()?.is_none() && runs.exists() && foreign.exists());
        alive.kill()?;
        alive.wait()?;
        Ok(())
    }
}
