//! Makes each alert's fault in a real cluster, and waits until a real Prometheus fires the alert.
//!
//! The rules are the deployed ones, without their waiting times and with four smaller thresholds;
//! `alerts.test.yaml` tests those. Only `AureoleProverFellBack` is left out: it needs a faulty prover.
#![cfg(target_os = "linux")]

use std::fs;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, ensure};
use aureole_protocol::internal::v1;
use aureole_servers::{Need, Postgres, Prometheus, Redis};
use aureole_store::{Blobs as _, Digest};
use aureole_tests::cluster::{Cluster, Layout, Store};
use aureole_tests::{PATIENCE, damage, eventually, preimage_input};

use crate::{collector, monitoring, query, targets};

const THRESHOLDS: [(&str, &str); 4] = [
    ("lag_entries > 10000", "lag_entries > 5"),
    ("1) > 600", "1) > 0"),
    ("> 1800", "> 2"),
    ("- 1000)", "- 0)"),
];

/// A cluster with one worker, and its Prometheus.
struct Watched {
    cluster: Cluster,
    prometheus: Prometheus,
}

impl Watched {
    async fn start(coordinators: u8, store: Store, services: String) -> anyhow::Result<Self> {
        let layout = Layout {
            coordinators,
            workers: 1,
            metrics: true,
            faults: true,
            store,
            services,
            ..Layout::default()
        };
        let cluster = Cluster::with_plugins(layout, &["preimage"]).await?;
        let rules = fs::read_to_string(monitoring().join("alerts.yaml"))?;
        let mut rules = rules.replace("  for: ", "  # for: ");
        for (deployed, smaller) in THRESHOLDS {
            ensure!(rules.matches(deployed).count() == 1, "{deployed}");
            rules = rules.replace(deployed, smaller);
        }
        let file = cluster.folder().join("alerts.yaml");
        fs::write(&file, rules)?;
        let targets = targets(&cluster)?;
        // The interval is also the timeout, and a page takes two seconds without a leader.
        let interval = if coordinators > 1 { "4s" } else { "1s" };
        let prometheus = collector(&targets, &file, interval)?;
        eventually("the first scrapes", || async {
            Ok((query(&prometheus, "up == 1")?.len() == targets.len()).then_some(()))
        })
        .await?;
        Ok(Self {
            cluster,
            prometheus,
        })
    }

    async fn until(&self, alerts: &[&str], fire: bool) -> anyhow::Result<()> {
        for alert in alerts {
            let firing = format!("ALERTS{{alertname=\"{alert}\", alertstate=\"firing\"}}");
            eventually(&format!("{alert} (firing: {fire})"), || async {
                Ok((query(&self.prometheus, &firing)?.is_empty() != fire).then_some(()))
            })
            .await
            .with_context(|| self.cluster.shown_logs())?;
        }
        Ok(())
    }

    /// The alerts must be silent before the fault, and fire after it.
    async fn fires(
        &mut self,
        alerts: &[&str],
        fault: impl AsyncFnOnce(&mut Cluster) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        self.until(alerts, false).await?;
        fault(&mut self.cluster)
            .await
            .with_context(|| alerts.join(", "))?;
        self.until(alerts, true).await
    }
}

async fn submit(cluster: &Cluster, number: u64) -> anyhow::Result<String> {
    let (client, input) = (cluster.client("c1")?, preimage_input(number));
    Ok(client.submit_to("preimage", &input).await?.id)
}

async fn prove(cluster: &Cluster, number: u64) -> anyhow::Result<String> {
    let task = submit(cluster, number).await?;
    Ok(cluster
        .client("c1")?
        .wait_task(&task, PATIENCE, |_| {})
        .await?
        .id)
}

async fn restart(cluster: &mut Cluster, name: &str) -> anyhow::Result<()> {
    cluster.server_mut(name)?.kill()?;
    cluster.start_server(name)?;
    cluster.ready().await
}

#[tokio::test]
async fn a_full_or_absent_store_and_a_full_disk_fire_their_alerts() -> anyhow::Result<()> {
    let mut it = Watched::start(1, Store::Minio, String::new()).await?;
    let alerts = ["AureoleDepotRefuses", "AureoleStoreErrors", "AureoleErrors"];
    it.fires(&alerts, async |cluster| {
        cluster.minio()?.set_full(true)?;
        // A rate needs errors between several scrapes.
        let begun = Instant::now();
        while begun.elapsed().as_secs() < 5 {
            ensure!(submit(cluster, 1).await.is_err());
        }
        Ok(())
    })
    .await?;
    it.cluster.minio()?.set_full(false)?;
    // No client makes a request now.
    it.fires(&["AureoleDepotRefuses"], async |cluster| {
        cluster.minio()?.kill()
    })
    .await?;
    it.cluster.minio()?.restart()?;
    it.fires(
        &["AureoleDepotRefuses", "AureoleDiskFull"],
        async |cluster| {
            cluster.server("c1")?.keep_back(Some(1 << 60))?;
            restart(cluster, "c1").await
        },
    )
    .await?;
    // Other tests fill the same disk, so this one may have fired before.
    it.until(&["AureoleDiskFilling"], true).await
}

#[tokio::test]
async fn failed_services_and_a_wrong_clock_fire_their_alerts() -> anyhow::Result<()> {
    let (postgres, redis) = (Postgres::start()?, Redis::start()?);
    let (ours, another, cache) = (postgres.database()?, postgres.database()?, redis.url());
    let archive = format!("[archive]\nurl = \"{ours}\"\nledger_tasks = 0\nbuffer_tasks = 3\n");
    let mut it = Watched::start(
        1,
        Store::Disks,
        format!("{archive}[cache]\nurl = \"{cache}\"\n"),
    )
    .await?;
    eventually("the archive to be in use", || async {
        Ok(query(&it.prometheus, "aureole_archive_waiting_tasks == 0")?.pop())
    })
    .await?;
    it.fires(&["AureoleCacheAway"], async |_| redis.kill())
        .await?;
    it.fires(
        &["AureoleArchiveAway", "AureoleArchiveBufferFull"],
        async |cluster| {
            postgres.kill()?;
            for number in 0..3 {
                prove(cluster, number).await?;
            }
            Ok(())
        },
    )
    .await?;
    it.fires(&["AureoleClockOff"], async |cluster| {
        cluster.server("c1")?.faults()?.shift_clock(2 * 3_600_000)
    })
    .await?;
    // With a restart, the two hours pass for the cluster too.
    it.fires(&["AureoleArchiveBehind"], async |cluster| {
        restart(cluster, "c1").await
    })
    .await?;
    it.fires(&["AureoleArchiveUnknown"], async |cluster| {
        cluster.server("c1")?.pause()?;
        postgres.restart()?;
        let config = cluster.server("c1")?.config();
        fs::write(
            &config,
            fs::read_to_string(&config)?.replace(&ours, &another),
        )?;
        restart(cluster, "c1").await
    })
    .await
}

#[tokio::test]
async fn a_verifier_that_does_not_start_and_disks_that_hang_fire_their_alerts() -> anyhow::Result<()>
{
    let mut it = Watched::start(1, Store::Disks, String::new()).await?;
    it.cluster.link_params("c1").await?;
    prove(&it.cluster, 1).await?;
    it.fires(&["AureoleVerifierDown"], async |cluster| {
        cluster.break_provers("c1")?;
        submit(cluster, 2).await.map(drop)
    })
    .await?;
    it.cluster.mend_provers("c1")?;
    it.until(&["AureoleVerifierDown"], false).await?;
    for (name, alert) in [("w1", "AureoleNotReady"), ("c1", "AureoleDepotRefuses")] {
        it.fires(&[alert], async |cluster| {
            cluster.server(name)?.faults()?.hanging_disk()
        })
        .await?;
    }
    Ok(())
}

#[tokio::test]
async fn damaged_files_fire_their_alerts() -> anyhow::Result<()> {
    let mut it = Watched::start(3, Store::Disks, String::new()).await?;
    it.cluster.hand_over("c1").await?;
    let (task, client) = (prove(&it.cluster, 1).await?, it.cluster.client("c1")?);
    let proof = client.proof(&task).await?;
    let blob = damage::blob(&Digest::of(&proof).to_string())?;
    it.fires(&["AureoleBlobsRotten"], async |cluster| {
        fs::write(cluster.server("c1")?.data_dir().join(&blob), "damaged")?;
        // This read repairs the blob before the scrub comes to it.
        ensure!(client.proof(&task).await? == proof);
        Ok(())
    })
    .await?;
    it.fires(&["AureoleBlobsLost"], async |cluster| {
        for name in cluster.coordinators() {
            fs::remove_file(cluster.server(&name)?.data_dir().join(&blob))?;
        }
        Ok(())
    })
    .await?;
    it.fires(&["AureoleBlobsMissing"], async |cluster| {
        cluster.server("c3")?.keep_back(Some(1 << 60))?;
        restart(cluster, "c3").await?;
        prove(cluster, 2).await.map(drop)
    })
    .await?;
    it.fires(
        &["AureoleReceiptsDamaged", "AureoleReceiptsBehind"],
        async |cluster| {
            let tiles = cluster.server("c2")?.data_dir().join("receipts/tile");
            fs::rename(&tiles, tiles.with_extension("aside"))?;
            fs::write(tiles, "a file in the folder's place")?;
            prove(cluster, 3).await.map(drop)
        },
    )
    .await
}

#[tokio::test]
async fn lost_processes_and_an_old_certificate_fire_their_alerts() -> anyhow::Result<()> {
    let mut it = Watched::start(3, Store::Disks, String::new()).await?;
    it.fires(&["AureoleCertificateExpires"], async |cluster| {
        let tls = cluster.folder().join("cluster/worker-1/tls");
        let sign = "$0 x509 -x509toreq -copy_extensions copy -in node.pem -key node.key | \
                    $0 x509 -req -copy_extensions copy -days 9 -CA ca.pem -CAkey ../../ca.key";
        let signed = Command::new("sh")
            .args(["-c", sign])
            .arg(Need::OpenSsl.require()?)
            .current_dir(&tls)
            .output()?;
        ensure!(signed.status.success(), "{signed:?}");
        fs::write(tls.join("node.pem"), signed.stdout)?;
        restart(cluster, "w1").await
    })
    .await?;
    for name in ["c1", "c2", "c3", "c2", "c1"] {
        it.cluster.hand_over(name).await?;
        let instance = it.cluster.metrics(name)?.trim_start_matches("http://");
        let leads = format!(
            "aureole_raft_is_leader{{instance=\"{instance}\"}} == 1 and on() count(count_values(\"term\", aureole_raft_term)) == 1"
        );
        eventually("the new term", || async {
            Ok(query(&it.prometheus, &leads)?.pop())
        })
        .await?;
    }
    it.until(&["AureoleElections"], true).await?;
    it.fires(&["AureoleAway", "AureoleMemberBehind"], async |cluster| {
        cluster.server_mut("c3")?.kill()?;
        for number in 0..3 {
            prove(cluster, number).await?;
        }
        Ok(())
    })
    .await?;
    it.fires(&["AureoleNoLeader", "AureoleNotReady"], async |cluster| {
        cluster.server_mut("c2")?.kill()
    })
    .await?;
    it.cluster.heal().await?;
    it.fires(&["AureoleNoLeader"], async |cluster| {
        cluster
            .coordinators()
            .iter()
            .try_for_each(|name| cluster.server_mut(name)?.kill())
    })
    .await?;
    it.fires(&["AureoleNothingCollected"], async |cluster| {
        cluster.server_mut("w1")?.kill()
    })
    .await
}

#[tokio::test]
async fn absent_and_faulty_workers_fire_their_alerts() -> anyhow::Result<()> {
    let mut it = Watched::start(1, Store::Disks, String::new()).await?;
    it.fires(
        &["AureoleNoWorkers", "AureoleQueueLong", "AureoleTaskOld"],
        async |cluster| {
            cluster.server_mut("w1")?.stop(PATIENCE)?;
            for number in 0..6 {
                submit(cluster, number).await?;
            }
            Ok(())
        },
    )
    .await?;
    let mut leader = it.cluster.as_worker("w1").await?;
    let noise = it
        .cluster
        .blobs_at("c1")
        .await?
        .put("no proof".into())
        .await?;
    let wrong = [
        "AureoleProofRefused",
        "AureoleWorkerQuarantined",
        "AureoleAttemptsLost",
    ];
    for (name, alerts) in [
        ("wrong", &wrong[..]),
        ("broken", &["AureoleWorkerSetAside"]),
    ] {
        it.until(alerts, false).await?;
        let join = v1::JoinRequest {
            worker_id: name.to_owned(),
            cores: 3,
            memory_bytes: 8 << 30,
            slots: 3,
            ..v1::JoinRequest::default()
        };
        let mut stream = leader.join(join).await?.into_inner();
        let mut attempts = Vec::new();
        while attempts.len() < 3 {
            let next = tokio::time::timeout(PATIENCE, stream.message()).await??;
            if let Some(v1::assignment::Assignment::Lease(lease)) =
                next.context("no lease")?.assignment
            {
                attempts.push(lease.attempt);
            }
        }
        for attempt in attempts {
            let worker_id = name.to_owned();
            if name == "wrong" {
                let proved = v1::Proved {
                    proof: noise.as_bytes().to_vec(),
                    public_inputs: noise.as_bytes().to_vec(),
                };
                let result = Some(v1::complete_request::Result::Proved(proved));
                leader
                    .complete(v1::CompleteRequest {
                        worker_id,
                        attempt,
                        result,
                        ..v1::CompleteRequest::default()
                    })
                    .await?;
            } else {
                let problem = Some(v1::Problem {
                    code: "task.worker_failed".to_owned(),
                    ..v1::Problem::default()
                });
                leader
                    .fail(v1::FailRequest {
                        worker_id,
                        attempt,
                        problem,
                        retryable: true,
                        ..v1::FailRequest::default()
                    })
                    .await?;
            }
        }
        it.until(alerts, true).await?;
    }
    Ok(())
}
