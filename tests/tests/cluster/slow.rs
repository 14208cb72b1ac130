//! With its default settings, a cluster keeps its leader on slow disks and links, and elects another if that one dies.
#![cfg(target_os = "linux")]

use std::time::{Duration, Instant};

use anyhow::ensure;
use aureole_client::rest::TenantRequest;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{Random, eventually};

const SYNC: Duration = Duration::from_secs(1);
const ROUND_TRIP: Duration = Duration::from_millis(200);

async fn coordinators(network: bool) -> anyhow::Result<Cluster> {
    Cluster::start(Layout {
        workers: 0,
        faults: true,
        network,
        alone: true,
        ..Layout::default()
    })
    .await
}

/// Changes a tenant through a member's gateway, and reads it back.
async fn write(cluster: &Cluster, through: &str, weight: u32) -> anyhow::Result<()> {
    let client = cluster.client(through)?;
    let change = TenantRequest {
        weight: Some(weight),
        ..TenantRequest::default()
    };
    eventually("a write", || async {
        Ok(client.put_tenant("acme", &change).await.ok())
    })
    .await?;
    ensure!(client.tenant("acme").await?.weight == weight);
    Ok(())
}

async fn writes_cause_no_election(cluster: &Cluster, through: &str) -> anyhow::Result<()> {
    let term = cluster.status(through)?.term;
    for weight in 1..=3 {
        write(cluster, through, weight).await?;
    }
    ensure!(
        cluster.status(through)?.term == term,
        "there was an election:\n{}",
        cluster.shown_logs()
    );
    Ok(())
}

async fn keeps_and_replaces_its_leader(cluster: &mut Cluster) -> anyhow::Result<()> {
    let (leader, follower) = (cluster.leader().await?, cluster.follower().await?);
    writes_cause_no_election(cluster, &follower).await?;
    cluster.server_mut(&leader)?.kill()?;
    let killed = Instant::now();
    write(cluster, &follower, 4).await?;
    eprintln!("the next write came after {:?}", killed.elapsed());
    writes_cause_no_election(cluster, &follower).await
}

fn slow_down(cluster: &Cluster, names: &[String]) -> anyhow::Result<()> {
    names
        .iter()
        .try_for_each(|name| cluster.server(name)?.faults()?.slow_disk(SYNC))
}

#[tokio::test]
async fn a_leader_is_kept_and_replaced_when_every_sync_takes_a_second() -> anyhow::Result<()> {
    let mut cluster = coordinators(false).await?;
    slow_down(&cluster, &cluster.coordinators())?;
    keeps_and_replaces_its_leader(&mut cluster).await
}

#[tokio::test]
async fn a_leader_is_kept_and_replaced_at_round_trips_of_200_ms() -> anyhow::Result<()> {
    let mut cluster = coordinators(true).await?;
    cluster.delay_coordinators(ROUND_TRIP, &mut Random::seeded()?)?;
    keeps_and_replaces_its_leader(&mut cluster).await?;
    ensure!(cluster.net()?.held_back() > 0, "no frame came late");
    Ok(())
}

#[tokio::test]
async fn members_with_slow_disks_and_slow_links_elect_a_leader() -> anyhow::Result<()> {
    let mut cluster = coordinators(true).await?;
    slow_down(&cluster, &cluster.coordinators())?;
    cluster.delay_coordinators(ROUND_TRIP, &mut Random::seeded()?)?;
    keeps_and_replaces_its_leader(&mut cluster).await
}

#[tokio::test]
async fn members_with_one_fast_and_one_slow_disk_elect_a_leader() -> anyhow::Result<()> {
    let mut cluster = coordinators(false).await?;
    slow_down(&cluster, &[cluster.follower().await?])?;
    keeps_and_replaces_its_leader(&mut cluster).await
}
