//! A backup of all coordinators, taken while they run, restores a cluster that has lost all its
//! data.
#![cfg(target_os = "linux")]

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::ensure;
use aureole_servers::Redis;
use aureole_tests::cluster::{Layout, TrafficProfile};

use crate::story::{calm, clients, ends_well, rounds};

/// Runs one of the operator's scripts and returns what it prints.
fn script(name: &str, arguments: &[String]) -> anyhow::Result<String> {
    script_with(name, arguments, "")
}

/// The same, beside a Redis server if its address is given.
fn script_with(name: &str, arguments: &[String], cache: &str) -> anyhow::Result<String> {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deployments/scripts");
    let mut command = Command::new(scripts.join(name));
    let ran = command
        .args(arguments)
        .env("AUREOLE_CACHE_URL", cache)
        .output()?;
    let said = String::from_utf8_lossy(&ran.stdout).into_owned();
    let why = String::from_utf8_lossy(&ran.stderr);
    ensure!(ran.status.success(), "{name} {arguments:?}: {said}{why}");
    Ok(said)
}

#[tokio::test]
async fn a_copy_of_a_running_cluster_brings_back_all_that_it_had() -> anyhow::Result<()> {
    rounds(Layout::default(), async |cluster, random| {
        let recorded = clients(cluster, calm(20), random).finish()?;
        // Others go on meanwhile, so that there is something half done in what is copied.
        let habits = TrafficProfile {
            cancel_one_in: 0,
            ..calm(u64::MAX)
        };
        let others = clients(cluster, habits, random);
        others.goes_on(25).await?;

        let backup = cluster.folder().join("backup").display().to_string();
        let mut arguments = vec!["--running".to_owned(), backup.clone()];
        for name in cluster.coordinators() {
            let folder = cluster.server(&name)?.data_dir();
            arguments.push(format!("{name}={}", folder.display()));
        }
        let said = script("backup.sh", &arguments)?;
        ensure!(said.contains("3 coordinators were paused"), "{said}");
        others.goes_on(5).await?;
        others.stop()?;

        for name in cluster.coordinators() {
            cluster.server_mut(&name)?.kill()?;
            cluster.server(&name)?.lose_disk()?;
        }
        let back = cluster.folder().join("back");
        script("restore.sh", &[backup, back.display().to_string()])?;
        for name in cluster.coordinators() {
            fs::rename(back.join(&name), cluster.server(&name)?.data_dir())?;
            cluster.start_server(&name)?;
        }
        cluster.ready().await?;
        ends_well(cluster, &recorded).await
    })
    .await
}

#[test]
fn what_a_backup_puts_back_is_not_hidden_by_newer_tasks_in_the_cache() -> anyhow::Result<()> {
    let redis = Redis::start()?;
    let folder = tempfile::tempdir()?;
    let path = |name: &str| folder.path().join(name).display().to_string();
    for inner in ["coordinator-1/raft", "coordinator-1/depot"] {
        fs::create_dir_all(path(inner))?;
    }
    fs::write(path("coordinator-1/depot/lock"), "")?;
    fs::write(
        path("coordinator-1/node.toml"),
        "[cache]\nprefix = \"ours\"\n",
    )?;
    script("backup.sh", &[path("backup"), path("coordinator-1")])?;
    for key in ["ours:document:1", "ours:rate:1", "theirs:document:1"] {
        redis.command(&["SET", key, "x"])?;
    }
    let arguments = [path("backup"), path("back")];
    script_with("restore.sh", &arguments, &redis.url())?;
    let there = |key| redis.command(&["EXISTS", key]);
    ensure!(
        there("ours:document:1")? == "0",
        "it is shown for another minute"
    );
    ensure!(there("ours:rate:1")? == "1" && there("theirs:document:1")? == "1");
    Ok(())
}
