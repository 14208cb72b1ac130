//! A backup of all coordinators, taken while they run, restores a cluster that has lost all its
//! data. Its log of proofs goes on under a new key, so that no key signs two histories.
#![cfg(target_os = "linux")]

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::ensure;
use aureole_receipts::VerifierKey;
use aureole_servers::Redis;
use aureole_tests::cluster::{Cluster, Layout, TrafficProfile};
use aureole_tests::{PATIENCE, cli, eventually, preimage_input};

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
        let mut arguments = vec![
            "--running".to_owned(),
            "--with-inputs".to_owned(),
            backup.clone(),
        ];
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
        let finish = "admin finish-restore --data-dir c1/data --nothing-revoked";
        cli::aureole(None, cluster.folder(), finish.split(' '))?.text()?;
        cluster.ready().await?;
        cluster.trust(log_key(cluster).await?);
        ends_well(cluster, &recorded).await
    })
    .await
}

#[tokio::test]
async fn a_running_coordinator_is_found_while_other_programs_take_locks() -> anyhow::Result<()> {
    let layout = Layout {
        coordinators: 1,
        workers: 0,
        ..Layout::default()
    };
    let cluster = Cluster::start(layout).await?;
    let data = cluster.server("c1")?.data_dir().display().to_string();
    let files = std::iter::repeat_with(tempfile::tempfile).take(100);
    let files: Vec<_> = files.collect::<Result<_, _>>()?;
    let backups = std::thread::spawn(move || {
        (0..20).try_for_each(|_| {
            let folder = tempfile::tempdir()?;
            let backup = folder.path().join("backup").display().to_string();
            script("backup.sh", &["--running".to_owned(), backup, data.clone()]).map(drop)
        })
    });
    while !backups.is_finished() {
        files.iter().try_for_each(fs::File::lock)?;
        files.iter().try_for_each(fs::File::unlock)?;
    }
    backups.join().expect("the backups panicked")
}

pub(crate) async fn log_key(cluster: &Cluster) -> anyhow::Result<VerifierKey> {
    let leader = cluster.leader().await?;
    Ok(cluster.run(&leader, &["receipts", "key"])?.trim().parse()?)
}

/// Runs `aureole receipts` in the cluster's folder, and returns whether it succeeded.
async fn receipts(cluster: &Cluster, line: &str) -> anyhow::Result<bool> {
    let url = cluster.url(&cluster.leader().await?)?;
    let words = ["receipts"].into_iter().chain(line.split(' '));
    Ok(cli::aureole(Some(url), cluster.folder(), words)?.code == Some(0))
}

/// Makes a proof, and keeps its receipt in a file.
async fn prove(cluster: &Cluster, input: u64, file: &str) -> anyhow::Result<()> {
    let client = cluster.client(&cluster.leader().await?)?;
    let task = client.submit_to("preimage", &preimage_input(input)).await?;
    client.wait_task(&task.id, PATIENCE, |_| {}).await?;
    ensure!(receipts(cluster, &format!("show {} -o {file}", task.id)).await?);
    Ok(())
}

/// Stops some coordinators, runs a command in the folder of each, and starts them again.
pub(crate) async fn while_stopped(
    cluster: &mut Cluster,
    names: &[String],
    line: &str,
) -> anyhow::Result<()> {
    for name in names {
        cluster.server_mut(name)?.stop(Duration::from_secs(30))?;
    }
    for name in names {
        let mut shell = Command::new("sh");
        shell
            .args(["-ec", line])
            .current_dir(cluster.folder().join(name));
        ensure!(shell.status()?.success(), "{line}");
        cluster.start_server(name)?;
    }
    cluster.ready().await
}

mod suite_storage {
    use super::*;

    #[tokio::test]
    async fn each_restore_gives_the_log_a_key_of_its_own_and_a_moved_member_does_not()
    -> anyhow::Result<()> {
        const RESTORE: &str = "rm -r data; cp -a copy data";
        let layout = Layout {
            workers: 1,
            ..Layout::default()
        };
        rounds(layout, async |cluster, _| {
            let all = cluster.coordinators();
            prove(cluster, 1, "early").await?;
            let first = log_key(cluster).await?;
            for name in &all {
                let checkpoint = cluster.server(name)?.data_dir().join("receipts/checkpoint");
                eventually("a checkpoint", || async {
                    Ok(checkpoint.exists().then_some(()))
                })
                .await?;
            }
            while_stopped(cluster, &all, "cp -a data copy").await?;
            prove(cluster, 2, "late").await?;
            ensure!(log_key(cluster).await? == first, "a backup changed the key");

            let mut keys = vec![first.clone()];
            for input in [3, 4] {
                while_stopped(cluster, &all, RESTORE).await?;
                prove(cluster, input, "new").await?;
                let key = log_key(cluster).await?;
                ensure!(!keys.contains(&key), "{key} signs a second history");
                let (name, end) = (key.name(), format!("-from-{:08x}-at-1", first.id()));
                ensure!(
                    name.starts_with(first.name()) && name.ends_with(&end),
                    "{name}"
                );
                for (line, holds) in [
                    (format!("verify early --key {first}"), true),
                    (format!("verify late --key {first}"), true),
                    (format!("verify new --key {key}"), true),
                    (format!("verify new --key {first}"), false),
                    (format!("inclusion early --key {key}"), true),
                    (format!("inclusion late --key {key}"), false),
                ] {
                    assert_eq!(receipts(cluster, &line).await?, holds, "{line}");
                }
                keys.push(key);
            }

            // One member moves to another disk while the others go on.
            let moved = cluster.follower().await?;
            let line = "mv data old; cp -a old data";
            while_stopped(cluster, std::slice::from_ref(&moved), line).await?;
            let birth = |folder: &str| {
                fs::read(cluster.folder().join(&moved).join(folder).join("log.birth"))
            };
            eventually("the leader's word", || async {
                Ok((birth("data")? != birth("old")?).then_some(()))
            })
            .await?;
            cluster.hand_over(&moved).await?;
            prove(cluster, 5, "new").await?;
            assert_eq!(keys.last(), Some(&log_key(cluster).await?));
            Ok(())
        })
        .await
    }

    #[test]
    fn restoring_a_backup_clears_its_clusters_cached_tasks() -> anyhow::Result<()> {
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
}
