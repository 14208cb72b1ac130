//! A clock that jumps under the leader, forth and back: deadlines move, nothing else.
#![cfg(target_os = "linux")]

use std::time::{Duration, UNIX_EPOCH};

use aureole_client::rest::{KeyRequest, Role, Timestamp};
use aureole_servers::Minio;
use aureole_store::Digest;
use aureole_tests::cluster::{Cluster, Layout, Store};
use aureole_tests::{PATIENCE, cli, eventually, preimage_input};

use crate::story::{calm, clients, ends_well, rounds};

const HOUR_MS: i64 = 3_600_000;

/// How often a process has seen another time than it was.
fn wrong_looks(cluster: &Cluster, name: &str) -> anyhow::Result<u64> {
    Ok(cluster.server(name)?.faults()?.happened()?.clocks_shifted)
}

#[tokio::test]
async fn a_proof_that_a_leader_with_a_wrong_clock_accepts_reaches_the_object_store()
-> anyhow::Result<()> {
    let layout = Layout {
        workers: 1,
        faults: true,
        store: Store::Minio,
        ..Layout::default()
    };
    rounds(layout, async |cluster, _| {
        let name = cluster.leader().await?;
        let (leader, client) = (cluster.server(&name)?, cluster.client(&name)?);
        leader.faults()?.shift_clock(HOUR_MS)?;
        let task = client.submit_to("preimage", &preimage_input(1)).await?;
        client.wait_task(&task.id, PATIENCE, |_| {}).await?;
        let proof = client.proof(&task.id).await?;
        assert!(leader.log()?.contains("refuses this machine's clock"));
        let object = format!("{}/cluster/blobs/{}", Minio::BUCKET, Digest::of(&proof));
        let stored = eventually("the proof in the store", || async {
            Ok(cluster.minio()?.request("GET", &object, b"").ok())
        });
        assert_eq!(stored.await?, proof);
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a_clock_that_jumps_under_the_leader_loses_and_doubles_nothing() -> anyhow::Result<()> {
    let layout = Layout {
        faults: true,
        ..Layout::default()
    };
    rounds(layout, async |cluster, random| {
        let traffic = clients(cluster, calm(u64::MAX), random);
        for jump in [HOUR_MS, -2 * HOUR_MS, 0] {
            traffic.goes_on(5).await?;
            let leader = cluster.leader().await?;
            cluster.server(&leader)?.faults()?.shift_clock(jump)?;
            // Counted from here: it may be the one whose clock jumped before.
            let before = wrong_looks(cluster, &leader)?;
            traffic.goes_on(10).await?;
            assert!(
                jump == 0 || wrong_looks(cluster, &leader)? > before,
                "nobody looked at a clock that was shifted by {jump} ms"
            );
        }
        let recorded = traffic.stop()?;
        ends_well(cluster, &recorded).await
    })
    .await
}

#[tokio::test]
async fn a_proof_that_had_waited_for_an_hour_counts_when_it_is_made() -> anyhow::Result<()> {
    let layout = Layout {
        workers: 1,
        faults: true,
        ..Layout::default()
    };
    rounds(layout, async |cluster, _| {
        let client = cluster.client("c1")?;
        let first = client.submit_to("preimage", &preimage_input(1)).await?;
        client.wait_task(&first.id, PATIENCE, |_| {}).await?;
        cluster.server_mut("w1")?.kill()?;
        let waits = client.submit_to("preimage", &preimage_input(2)).await?;
        // The cluster does not follow a clock that jumps, but a starting member does. A member
        // knows the task only after it has applied its log, which needs a leader.
        for member in ["c1", "c2", "c3"] {
            cluster.server(member)?.faults()?.shift_clock(HOUR_MS)?;
            cluster.server_mut(member)?.kill()?;
        }
        for server in ["c1", "c2", "c3", "w1"] {
            cluster.start_server(server)?;
        }
        cluster.ready().await?;
        client.wait_task(&waits.id, PATIENCE, |_| {}).await?;
        let folder = tempfile::tempdir()?;
        let frame =
            cli::aureole(Some(cluster.url("c1")?), folder.path(), ["top", "--json"])?.json()?;
        // The other one ended an hour ago.
        assert_eq!(frame["recent"]["done"], 1, "{frame}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a_key_for_an_hour_is_refused_after_the_machine_has_slept_for_twelve() -> anyhow::Result<()>
{
    let layout = Layout {
        coordinators: 1,
        workers: 0,
        faults: true,
        ..Layout::default()
    };
    let cluster = Cluster::start(layout).await?;
    let now = u64::try_from(UNIX_EPOCH.elapsed()?.as_millis())?;
    let request = KeyRequest {
        tenant: "default".to_owned(),
        role: Role::Auditor,
        label: None,
        expires_at: Some(Timestamp::from_millis(now + HOUR_MS.unsigned_abs())),
    };
    let admin = cluster.client("c1")?;
    let guest = admin
        .clone()
        .with_key(&admin.create_key(&request).await?.secret);
    guest.me().await?;
    cluster
        .server("c1")?
        .faults()?
        .wake_up_after(Duration::from_hours(12))?;
    eventually("the key to be refused", || async {
        let refusal = guest.me().await.err();
        Ok(refusal
            .filter(|it| it.problem().is_some_and(|it| it.status() == 401))
            .map(drop))
    })
    .await
}
