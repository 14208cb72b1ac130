//! With its default settings, a cluster keeps its leader on slow disks and links, and elects another if that one dies.
//! A leader that alone is slow hands over. `sweep.rs` has whole ranges.
#![cfg(target_os = "linux")]

use std::time::{Duration, Instant};

use anyhow::ensure;
use aureole_client::rest::TenantRequest;
use aureole_tests::cluster::{Cluster, Layout, Part, SlowCluster};
use aureole_tests::{PATIENCE, Random, eventually, http};
use tokio::time::timeout;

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

async fn with_one_worker(part: Part) -> anyhow::Result<SlowCluster> {
    let layout = Layout {
        workers: 1,
        metrics: true,
        ..Layout::default()
    };
    SlowCluster::start(layout, part).await
}

/// Slows the leader and a follower alike, so that only the third member is a good heir.
async fn hands_over_and_names(part: Part, amount: u64, label: &str) -> anyhow::Result<()> {
    let slowed = with_one_worker(part).await?;
    let cluster = &slowed.cluster;
    let (leader, heir) = (cluster.leader().await?, cluster.follower().await?);
    for name in cluster.coordinators().iter().filter(|it| **it != heir) {
        slowed.slow(name, part, amount)?;
    }
    let id = leader.trim_start_matches('c');
    let series = format!("aureole_slow_part_seconds{{member=\"{id}\",part=\"{label}\"}}");
    eventually(
        "the fast member to lead, and to name the slow one",
        || async {
            slowed.prove(&heir).await?;
            let page = |path| {
                anyhow::Ok(String::from_utf8(
                    http::get(cluster.metrics(&heir)?, path)?.body,
                )?)
            };
            let sentence = format!("member {id} is slow");
            let is_named = page("/metrics")?.contains(&series)
                && page("/health/ready")?.contains(&sentence)
                && cluster.server(&leader)?.log()?.contains(&sentence);
            Ok(slowed
                .reign()
                .await
                .filter(|(_, now)| *now == heir && is_named)
                .map(drop))
        },
    )
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_with_a_slow_disk_hands_over_to_the_only_fast_member() -> anyhow::Result<()> {
    hands_over_and_names(Part::Disk, 1200, "disk").await
}

#[tokio::test(flavor = "multi_thread")]
async fn new_connections_and_an_election_wait_for_no_name_server() -> anyhow::Result<()> {
    let mut slowed = with_one_worker(Part::Store).await?;
    let (leader, follower) = (
        slowed.cluster.leader().await?,
        slowed.cluster.follower().await?,
    );
    for name in slowed.cluster.names() {
        slowed.slow(&name, Part::Names, 600_000)?;
        slowed.disconnect(&name);
    }
    slowed.cluster.server_mut(&leader)?.kill()?;
    slowed.prove(&follower).await?;
    ensure!(slowed.held_up(&follower)? > 0, "no look-up was slow");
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

#[tokio::test]
async fn a_transfer_takes_one_election_when_all_disks_are_slow() -> anyhow::Result<()> {
    let cluster = coordinators(false).await?;
    for (weight, millis) in [(1, 450), (2, 450), (3, 800), (4, 800)] {
        for name in cluster.coordinators() {
            let disk = cluster.server(&name)?.faults()?;
            disk.slow_disk(Duration::from_millis(millis))?;
        }
        let successor = cluster.follower().await?;
        write(&cluster, &successor, weight).await?;
        let term = cluster.status(&successor)?.term;
        cluster.hand_over(&successor).await?;
        write(&cluster, &successor, weight + 10).await?;
        let elections = cluster.status(&successor)?.term - term;
        ensure!(
            elections == 1,
            "{elections} elections:\n{}",
            cluster.shown_logs()
        );
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_far_from_the_object_store_hands_over_to_the_only_fast_member()
-> anyhow::Result<()> {
    hands_over_and_names(Part::Store, 2000, "object_store").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_worker_behind_a_load_balancer_stays_joined() -> anyhow::Result<()> {
    let mut slowed = with_one_worker(Part::Delay).await?;
    slowed.balance_worker()?;
    let reign = slowed.reign().await;
    for _ in 0..5 {
        slowed.prove("c1").await?;
    }
    let log = slowed.cluster.server("w1")?.log()?;
    let joins = log
        .lines()
        .filter(|it| it.contains("joined the coordinators") && it.contains("localhost"));
    ensure!(joins.count() == 1 || slowed.reign().await != reign, "{log}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_worker_names_its_own_slow_disk_and_link() -> anyhow::Result<()> {
    let slowed = with_one_worker(Part::Delay).await?;
    let cluster = &slowed.cluster;
    slowed.slow("w1", Part::Disk, 400)?;
    slowed.slow("w1", Part::Delay, 400)?;
    let page = |path| {
        anyhow::Ok(String::from_utf8(
            http::get(cluster.metrics("w1")?, path)?.body,
        )?)
    };
    for (label, words) in [("disk", "a sync"), ("link", "a round trip")] {
        let series = format!("aureole_slow_part_seconds{{member=\"worker\",part=\"{label}\"}}");
        let sentence = format!("this worker is slow: {words}");
        eventually(&sentence, || async {
            let is_named = page("/metrics")?.contains(&series)
                && page("/health/ready")?.contains(&sentence)
                && cluster.server("w1")?.log()?.contains(&sentence);
            Ok(is_named.then_some(()))
        })
        .await?;
    }
    Ok(())
}

/// The input travels for 14 s: to the leader, and from there to both followers.
#[tokio::test(flavor = "multi_thread")]
async fn a_large_input_is_accepted_over_slow_lines_between_all_members() -> anyhow::Result<()> {
    let slowed = with_one_worker(Part::Rate).await?;
    let follower = slowed.cluster.follower().await?;
    slowed.prove(&follower).await?;
    for name in slowed.cluster.coordinators() {
        slowed.slow(&name, Part::Rate, 5)?;
    }
    if let Some(id) = timeout(PATIENCE, slowed.submit(&follower, 3_000_000)).await? {
        timeout(PATIENCE, slowed.finish(&follower, &id)).await??;
    }
    Ok(())
}
