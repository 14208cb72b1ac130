//! A backup without input keys: after the restore, unfinished tasks fail and their clients must
//! submit them again.
#![cfg(target_os = "linux")]

mod restore;

use std::ffi::OsStr;
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};
use aureole_tests::{Busy, PATIENCE, preimage_input};

/// Runs one of the operator's scripts.
fn script(name: &str, arguments: &[&OsStr]) -> anyhow::Result<()> {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deployments/scripts");
    let ran = Command::new(scripts.join(name)).args(arguments).output()?;
    let why = String::from_utf8_lossy(&ran.stderr);
    ensure!(ran.status.success(), "{name} {arguments:?}: {why}");
    Ok(())
}

#[tokio::test]
async fn a_backup_has_the_key_of_no_input_and_their_tasks_fail_by_name() -> anyhow::Result<()> {
    let Busy { mut node, .. } = Busy::proving("").await?;
    let client = node.client()?;
    let waiting = client.submit_to("preimage", &preimage_input(1)).await?;
    let data = node.data_dir();
    let keys = || anyhow::Ok(fs::read_dir(data.join("vault/keys"))?.count());
    ensure!(keys()? > 0, "no key stands beside the input that waits");
    let folder = data.parent().context("the data stands in no folder")?;
    let backup = folder.join("backup");
    let running = OsStr::new("--running");
    script(
        "backup.sh",
        &[running, backup.as_os_str(), data.as_os_str()],
    )?;
    node.kill()?;
    fs::remove_dir_all(&data)?;
    script("restore.sh", &[backup.as_os_str(), folder.as_os_str()])?;
    ensure!(keys()? == 0, "the backup has the key of an input");
    node.restart()?;
    let client = node.client()?;
    let ended = client.wait_task(&waiting.id, PATIENCE, |_| {}).await?;
    let problem = ended.error.context("it was proved without its input")?;
    ensure!(problem.code() == "task.input_lost", "{problem}");
    Ok(())
}
