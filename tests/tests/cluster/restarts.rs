//! Rolling restarts while tasks flow: from one program to this build, back while that is possible,
//! and forward again. Only the tests that start from the released program prove an upgrade.

#![cfg(target_os = "linux")]

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use aureole_client::rest::TaskState;
use aureole_store::Blobs as _;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, binary, plugin, preimage_input, released_binary};

use crate::aged::{SNAPSHOT_ENTRIES, snapshot};
use crate::story::{calm, clients, ends_well, rounds};

/// What a process may take to end well.
const END: Duration = Duration::from_secs(30);

#[tokio::test]
async fn a_rolling_restart_from_this_build_to_itself_loses_nothing() -> anyhow::Result<()> {
    // A copy, so that the story can tell which processes were restarted.
    let folder = tempfile::tempdir()?;
    let copy = folder.path().canonicalize()?.join("aureole");
    fs::copy(binary()?, &copy)?;
    roll(copy).await
}

async fn roll(before: PathBuf) -> anyhow::Result<()> {
    // The way back ends when the last coordinator is upgraded.
    const LAST: &str = "c3";
    let layout = Layout {
        program: Some(before.clone()),
        ..Layout::default()
    };
    rounds(layout, async |cluster, random| {
        let traffic = clients(cluster, calm(u64::MAX), random);
        let all = cluster.names();
        let but_one: Vec<String> = all.iter().filter(|name| *name != LAST).cloned().collect();
        for (names, to, runs) in [
            (but_one.clone(), None, binary()?),
            (but_one, Some(before.clone()), before.clone()),
            (all, None, binary()?),
        ] {
            for name in names {
                traffic.goes_on(5).await?;
                let server = cluster.server_mut(&name)?;
                assert_ne!(server.executable()?, runs);
                let took = server.stop(END)?;
                server.switch_to(to.clone());
                eprintln!("{name} ended well in {took:?}");
                cluster.start_server(&name)?;
                cluster.ready().await?;
                // From the first to the last of them the versions are mixed.
                assert_eq!(cluster.server(&name)?.executable()?, runs);
            }
        }
        traffic.goes_on(5).await?;
        let recorded = traffic.stop()?;
        ends_well(cluster, &recorded).await
    })
    .await
}

mod suite_upgrade {
    use super::*;

    #[tokio::test]
    #[ignore = "builds the released program, unless AUREOLE_RELEASED names it"]
    async fn an_upgrade_from_the_released_program_and_back_loses_nothing() -> anyhow::Result<()> {
        let released = released_binary()?;
        anyhow::ensure!(
            fs::read(&released)? != fs::read(binary()?)?,
            "{} is this build's program, so nothing would be upgraded",
            released.display()
        );
        roll(released).await
    }

    #[tokio::test]
    #[ignore = "builds the released program, unless AUREOLE_RELEASED names it"]
    async fn an_upgrade_from_the_released_program_verifies_with_either_leader() -> anyhow::Result<()>
    {
        crate::verifying::with_either_leader().await
    }

    #[tokio::test]
    #[ignore = "builds the released program, unless AUREOLE_RELEASED names it"]
    async fn an_upgrade_from_the_released_program_stores_and_elects_with_either_leader()
    -> anyhow::Result<()> {
        let layout = Layout {
            program: Some(released_binary()?),
            ..Layout::default()
        };
        rounds(layout, async |cluster, random| {
            // Every majority has a member of the released program.
            for name in ["c1", "w1"] {
                let server = cluster.server_mut(name)?;
                server.stop(END)?;
                server.switch_to(None);
                cluster.start_server(name)?;
                cluster.ready().await?;
            }
            let traffic = clients(cluster, calm(u64::MAX), random);
            // On a busy machine the clients outrun the provers, and a task would wait behind their queue.
            traffic.hold(true);
            for (leader, other) in [("c1", "c2"), ("c2", "c1")] {
                cluster.hand_over(leader).await?;
                let client = cluster.client(other)?;
                let input = preimage_input(1 << 40);
                let task = client.submit_to("preimage", &input).await?;
                let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
                assert_eq!(task.state, TaskState::Done);
                assert_eq!(cluster.leader().await?, leader);
                let blob = format!("stored through {leader}").repeat(100_000);
                let writer = cluster.blobs_at(leader).await?;
                let digest = writer.put(blob.clone().into()).await?;
                traffic.hold(false);
                traffic.goes_on(5).await?;
                cluster.server_mut(leader)?.kill()?;
                traffic.goes_on(5).await?;
                traffic.hold(true);
                let reader = cluster.blobs_at(other).await?;
                assert!(reader.get(&digest, blob.len() as u64).await? == blob);
                cluster.start_server(leader)?;
                cluster.ready().await?;
            }
            let recorded = traffic.stop()?;
            ends_well(cluster, &recorded).await
        })
        .await
    }

    #[tokio::test]
    #[ignore = "builds the released program, unless AUREOLE_RELEASED names it"]
    async fn an_upgrade_from_the_released_program_sends_a_snapshot_each_way() -> anyhow::Result<()>
    {
        for (leader, behind) in [("c1", "c2"), ("c2", "c1")] {
            let mut cluster = Cluster::start(Layout {
                program: Some(released_binary()?),
                snapshot_entries: Some(SNAPSHOT_ENTRIES),
                ..Layout::default()
            })
            .await?;
            cluster.upload(plugin("preimage")?).await?;
            cluster.server_mut("c1")?.stop(END)?;
            cluster.server_mut("c1")?.switch_to(None);
            cluster.start_server("c1")?;
            cluster.ready().await?;
            cluster.hand_over(leader).await?;

            // The leader purges the entries that this member lacks.
            cluster.server_mut(behind)?.stop(END)?;
            snapshot(&cluster).await?;
            cluster.start_server(behind)?;
            cluster.ready().await?;
            // Only a member with the whole state can take over.
            cluster.hand_over(behind).await?;
            let client = cluster.client(behind)?;
            let task = client.submit_to("preimage", &preimage_input(1)).await?;
            let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
            assert_eq!(task.state, TaskState::Done);
        }
        Ok(())
    }
}
