//! One coordinator's disk is slow, full, failing, or loses power in the middle of a write: the
//! others go on. All disks are full: only requests that need more space are refused, with a
//! specific error.
#![cfg(target_os = "linux")]

use std::mem;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use aureole_client::codes;
use aureole_tests::cluster::{Cluster, Layout, TrafficProfile};
use aureole_tests::damage::{self, NewestRecord};
use aureole_tests::{PATIENCE, eventually, http, plugin, preimage_input};
use serde_json::json;

use crate::story::{calm, clients, ends_well, rounds};

/// More bytes than any disk has: a coordinator that keeps them back has room for nothing.
const MORE_THAN_THERE_IS: u64 = 1 << 60;

/// What a sync takes while power is lost in the middle of it: far longer than a look at the log.
const LONG_SYNC: Duration = Duration::from_secs(2);

/// What a coordinator's log says that had a torn record.
const DROPPED: &str = "dropping the newest record of the log";

/// What a coordinator may take to end well.
const END: Duration = Duration::from_secs(30);

fn layout() -> Layout {
    Layout {
        faults: true,
        ..Layout::default()
    }
}

#[tokio::test]
async fn a_slow_disk_under_the_leader_slows_and_loses_nothing() -> anyhow::Result<()> {
    rounds(layout(), async |cluster, random| {
        let traffic = clients(cluster, calm(u64::MAX), random);
        traffic.goes_on(5).await?;
        let slow = cluster.leader().await?;
        let faults = cluster.server(&slow)?.faults()?;
        faults.slow_disk(Duration::from_millis(250))?;
        traffic.goes_on(10).await?;
        assert!(faults.happened()?.syncs_delayed > 0, "no sync was delayed");
        faults.heal()?;
        let recorded = traffic.stop()?;
        ends_well(cluster, &recorded).await
    })
    .await
}

#[tokio::test]
async fn a_full_disk_under_one_coordinator_stops_only_that_one() -> anyhow::Result<()> {
    rounds(layout(), async |cluster, random| {
        let traffic = clients(cluster, calm(u64::MAX), random);
        for leads in [true, false] {
            traffic.goes_on(5).await?;
            let full = if leads {
                cluster.leader().await?
            } else {
                cluster.follower().await?
            };
            let before = writes_refused(cluster, &full)?;
            cluster.server(&full)?.faults()?.full_disk()?;
            traffic.goes_on(15).await?;
            eventually("a write to find the disk full", || async {
                Ok((writes_refused(cluster, &full)? > before).then_some(()))
            })
            .await?;
            assert_ne!(cluster.leader().await?, full, "one that cannot write leads");
            cluster.heal().await?;
        }
        let recorded = traffic.stop()?;
        ends_well(cluster, &recorded).await
    })
    .await
}

fn writes_refused(cluster: &Cluster, name: &str) -> anyhow::Result<u64> {
    Ok(cluster.server(name)?.faults()?.happened()?.writes_failed)
}

#[tokio::test]
async fn a_failing_sync_makes_a_leader_step_down_and_acknowledge_nothing() -> anyhow::Result<()> {
    rounds(layout(), async |cluster, random| {
        let traffic = clients(cluster, calm(u64::MAX), random);
        traffic.goes_on(5).await?;
        let failing = cluster.leader().await?;
        cluster.server(&failing)?.faults()?.failing_disk()?;
        eventually("another leader", || async {
            Ok((cluster.leader().await? != failing).then_some(()))
        })
        .await?;
        traffic.goes_on(10).await?;
        assert!(
            cluster.server(&failing)?.faults()?.happened()?.syncs_failed > 0,
            "no sync failed"
        );
        let recorded = traffic.stop()?;
        ends_well(cluster, &recorded).await
    })
    .await
}

/// Kills a coordinator that has written a record of several sectors and still waits for its sync.
/// The record is unacknowledged, and any part of it may be on the disk.
async fn kill_in_a_write(cluster: &mut Cluster, name: &str) -> anyhow::Result<NewestRecord> {
    let server = cluster.server_mut(name)?;
    let log = server.data_dir().join(damage::LOG);
    server.faults()?.slow_disk(LONG_SYNC)?;
    let start = Instant::now();
    let (mut looked, mut known) = (start, damage::newest_record(&log)?.record);
    while start.elapsed() < PATIENCE {
        tokio::time::sleep(Duration::from_millis(20)).await;
        let since = mem::replace(&mut looked, Instant::now());
        let newest = damage::newest_record(&log)?;
        let before = mem::replace(&mut known, newest.record);
        if newest.record == before || newest.sectors.len() < 2 {
            continue;
        }
        // It stands still first: when this look came too late, it goes on.
        server.pause()?;
        if since.elapsed() < LONG_SYNC {
            server.kill()?;
            server.faults()?.heal()?;
            return damage::newest_record(&log);
        }
        server.resume()?;
    }
    anyhow::bail!("{name} writes no record of several sectors")
}

#[tokio::test]
async fn a_record_torn_by_a_power_cut_is_dropped_and_its_coordinator_goes_on() -> anyhow::Result<()>
{
    rounds(layout(), async |cluster, random| {
        let traffic = clients(cluster, calm(u64::MAX), random);
        traffic.goes_on(10).await?;
        let torn = cluster.follower().await?;
        let newest = kill_in_a_write(cluster, &torn).await?;
        let log = cluster.server(&torn)?.data_dir().join(damage::LOG);
        let gone = damage::tear(&log, &newest, random)?;
        eprintln!("{torn} lost {gone} sectors of {newest:?}");
        traffic.goes_on(5).await?;
        assert!(!cluster.server(&torn)?.log()?.contains(DROPPED));
        cluster.start_server(&torn)?;
        // It opens its log: one that refuses it ends, which is an error here.
        cluster.ready().await?;
        assert!(cluster.server(&torn)?.log()?.contains(DROPPED));
        traffic.goes_on(5).await?;
        let recorded = traffic.stop()?;
        ends_well(cluster, &recorded).await
    })
    .await
}

/// Restarts one coordinator after the other, each with so many bytes kept back.
async fn keep_back(cluster: &mut Cluster, bytes: Option<u64>) -> anyhow::Result<()> {
    for name in cluster.coordinators() {
        cluster.server(&name)?.keep_back(bytes)?;
        cluster.server_mut(&name)?.stop(END)?;
        cluster.start_server(&name)?;
        cluster.ready().await?;
    }
    Ok(())
}

/// Posts until a leader has answered, because the coordinators have just been restarted.
async fn post(
    url: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: &[u8],
) -> anyhow::Result<http::Answer> {
    eventually("an answer of one who leads", || async {
        let answer = http::send(url, "POST", path, headers, body)?;
        Ok((answer.status != 503).then_some(answer))
    })
    .await
}

/// Submits under a key of its own.
async fn submit(url: &str) -> anyhow::Result<http::Answer> {
    let body = json!({"plugin": "preimage", "input": preimage_input(1_000)}).to_string();
    let headers = [
        ("content-type", "application/json"),
        ("idempotency-key", "without-room"),
    ];
    post(url, "/api/v1/tasks", &headers, body.as_bytes()).await
}

/// Looks that a gateway takes nothing in by the code that says why, and still serves what it has.
async fn has_no_room(cluster: &Cluster, name: &str, done: &str) -> anyhow::Result<()> {
    let url = cluster.url(name)?;
    let wasm = [
        ("content-type", "application/wasm"),
        ("prefer", "respond-async"),
    ];
    let upload = post(url, "/api/v1/plugins?wait=0s", &wasm, &plugin("range")?).await?;
    for refused in [submit(url).await?, upload] {
        let code = codes::node::DISK_FULL;
        assert_eq!(refused.status, code.status, "{:?}", refused.json());
        assert_eq!(refused.json()?["code"], code.code);
    }
    let health = http::get(url, "/health/ready")?.json()?;
    let mut checks = health["checks"].as_array().into_iter().flatten();
    let depot = checks.find(|check| check["name"] == "depot");
    let depot = depot.with_context(|| format!("no word of the disk: {health}"))?;
    assert_eq!(depot["ok"], false, "{health}");
    let proof = proof_of(cluster, name, done).await?;
    assert!(!proof.is_empty(), "{name} serves an empty proof");
    Ok(())
}

/// A proof through one gateway, waited for through a change of leader.
async fn proof_of(cluster: &Cluster, name: &str, done: &str) -> anyhow::Result<Vec<u8>> {
    let client = cluster.client(name)?;
    eventually("a proof to be served", || async {
        Ok(client.proof(done).await.ok().map(|proof| proof.to_vec()))
    })
    .await
}

#[tokio::test]
async fn disks_without_room_refuse_by_name_until_there_is_room_again() -> anyhow::Result<()> {
    rounds(Layout::default(), async |cluster, random| {
        // The same submissions come again below, and must not find a task that was cancelled.
        let habits = |submissions| TrafficProfile {
            cancel_one_in: 0,
            ..calm(submissions)
        };
        let first = clients(cluster, habits(10), random).finish()?;
        // All of them are done before: a proof would find no room either.
        ends_well(cluster, &first).await?;
        let done = first.acknowledged.values().next();
        let done = done.context("ten were acknowledged")?.id.clone();
        keep_back(cluster, Some(MORE_THAN_THERE_IS)).await?;
        // The restarts have moved the leader, but a refusal must not.
        let hand_overs = |cluster: &Cluster| {
            let names = cluster.coordinators().into_iter();
            let logs = names.map(|name| cluster.server(&name)?.log());
            let logs: String = logs.collect::<anyhow::Result<_>>()?;
            anyhow::Ok(logs.matches("handing leadership").count())
        };
        let before = hand_overs(cluster)?;
        for name in cluster.coordinators() {
            has_no_room(cluster, &name, &done).await?;
        }
        assert_eq!(hand_overs(cluster)?, before);
        keep_back(cluster, None).await?;
        let admitted = submit(cluster.url("c1")?).await?;
        assert!(admitted.status < 300, "{:?}", admitted.json());
        let recorded = clients(cluster, habits(20), random).finish()?;
        ends_well(cluster, &recorded).await
    })
    .await
}
