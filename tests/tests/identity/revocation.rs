//! Shutting out the holders of a certificate or a token.

use std::fs;

use anyhow::{Context as _, ensure};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, cli, eventually, preimage_input, released_binary};

use crate::kit::{
    aureole, certificates, coordinators, done, enrolling, join_by_token, joined, logged, proves,
    refused, tls_of, with_token,
};

#[tokio::test]
async fn every_holder_of_a_revoked_certificate_stays_out_and_its_tasks_move_on()
-> anyhow::Result<()> {
    let layout = Layout {
        workers: 3,
        // No lease ends by itself.
        lease_ms: 600_000,
        ..Layout::default()
    };
    let mut cluster = Cluster::with_plugins(layout, &["preimage"]).await?;
    for worker in ["w2", "w3"] {
        cluster.server_mut(worker)?.stop(PATIENCE)?;
    }
    for file in ["node.pem", "node.key"] {
        fs::copy(
            tls_of(&cluster, "w1").join(file),
            tls_of(&cluster, "w2").join(file),
        )?;
    }
    cluster.start_server("w2")?;
    joined(&cluster, &["w1", "w2"]).await?;
    cluster.server_mut("w1")?.stop(PATIENCE)?;
    let client = cluster.client("c1")?;
    // The copy stands still with a lease. It may have finished its task just before.
    let held = eventually("the copy to hold a task", || async {
        let task = client.submit_to("preimage", &preimage_input(7)).await?;
        cluster.server("w2")?.pause()?;
        let attempts = client
            .task(&task.id, std::time::Duration::from_secs(1))
            .await?
            .attempts;
        if attempts
            .iter()
            .any(|it| it.worker == "w2" && it.ended_at.is_none())
        {
            return Ok(Some(task.id));
        }
        cluster.server("w2")?.resume().map(|()| None)
    })
    .await?;

    let said = aureole(&cluster, "cluster revoke --worker w1")?.text()?;
    cluster.server("w2")?.resume()?;
    joined(&cluster, &[]).await?;
    let advice = said
        .lines()
        .find_map(|line| line.strip_prefix("  aureole "));
    ensure!(advice == Some("task list --all --worker=w1,w2"), "{said}");
    ensure!(
        aureole(&cluster, "task list --all --worker=w2")?
            .text()?
            .contains(&held)
    );
    ensure!(
        !aureole(&cluster, "task list --all --worker=w3")?
            .text()?
            .contains(&held)
    );
    logged(&cluster, "w2", "is revoked").await?;
    logged(&cluster, &cluster.leader().await?, "worker-1 is revoked").await?;
    let acts = client.audit().await?.acts;
    let act = acts.iter().find(|it| it.act == "certificate_revoked");
    ensure!(
        act.is_some_and(|it| it.actor.ends_with("/admin/admin")),
        "{acts:?}"
    );

    for name in cluster.coordinators() {
        cluster.server_mut(&name)?.kill()?;
    }
    for name in ["c1", "c2", "c3", "w1", "w3"] {
        cluster.start_server(name)?;
    }
    let attempts = done(&cluster, &held).await?.attempts;
    let ends = attempts
        .iter()
        .map(|it| (it.worker.as_str(), it.problem.as_ref().map(|it| it.code())));
    ensure!(
        ends.eq([("w2", Some("task.handed_back")), ("w3", None)]),
        "{attempts:?}"
    );
    logged(&cluster, "w1", "is revoked").await?;
    joined(&cluster, &["w3"]).await?;

    // New files bring a worker back without a restart.
    aureole(
        &cluster,
        "cluster certificate --dir cluster --role worker --name w1 -o cluster/worker-1/tls",
    )?
    .text()?;
    joined(&cluster, &["w1", "w3"]).await
}

#[tokio::test]
async fn a_leader_can_be_revoked_but_neither_the_quorum_nor_the_operator() -> anyhow::Result<()> {
    let layout = Layout {
        workers: 1,
        ..Layout::default()
    };
    let cluster = Cluster::with_plugins(layout, &["preimage"]).await?;
    refused(
        &cluster,
        "cluster revoke --certificate cluster/admin",
        "lock yourself out",
    )?;
    refused(
        &cluster,
        "cluster revoke --certificate cluster/ca.pem",
        "no certificate of a cluster's process",
    )?;
    refused(
        &cluster,
        "cluster revoke --worker nobody",
        "no worker named",
    )?;
    refused(&cluster, "cluster revoke crt_0123456789abcdef", "--unseen")?;
    aureole(
        &cluster,
        "cluster init --dir other --coordinators 127.0.0.1:1",
    )?
    .text()?;
    refused(
        &cluster,
        "cluster revoke --certificate other/admin",
        "another cluster",
    )?;

    let leader = cluster.leader().await?;
    let all = certificates(&cluster)?;
    let revoke = |member: &str| {
        let id: u64 = member.trim_start_matches('c').parse()?;
        let own = all.iter().find(|it| it["members"][0] == id);
        let own = own.and_then(|it| it["id"].as_str()).context("not listed")?;
        anyhow::Ok(format!("cluster revoke {own}"))
    };
    aureole(&cluster, &revoke(&leader)?)?.text()?;
    let next = eventually("another leader", || async {
        Ok(Some(cluster.leader().await?).filter(|next| *next != leader))
    });
    let next = next.await?;
    logged(&cluster, &leader, "is revoked").await?;
    proves(&cluster).await?;
    let beside = cluster.server(&next)?.config();
    let mut others = cluster.coordinators().into_iter();
    let last = others
        .find(|it| *it != leader && *it != next)
        .context("no third")?;
    refused(
        &cluster,
        &format!("{} --config {}", revoke(&last)?, beside.display()),
        "quorum",
    )?;

    aureole(
        &cluster,
        &format!(
            "cluster revoke --certificate cluster/admin --config {}",
            beside.display()
        ),
    )?
    .text()?;
    // The revoked coordinator hears of no later revocation.
    let mut members = cluster
        .coordinators()
        .into_iter()
        .zip(coordinators(&cluster)?);
    let (_, address) = members
        .find(|(name, _)| *name == last)
        .context("no address")?;
    let status = format!("cluster status --coordinator {address}");
    eventually("the old administrator to be refused", || async {
        Ok(aureole(&cluster, &status)?
            .stderr
            .contains("is revoked")
            .then_some(()))
    })
    .await
}

#[tokio::test]
async fn a_revoked_token_gives_no_more_certificates_and_takes_its_own_along() -> anyhow::Result<()>
{
    let mut cluster = enrolling(Layout {
        coordinators: 1,
        ..Layout::default()
    })
    .await?;
    join_by_token(&mut cluster, "w2").await?;
    revokes_the_token(&mut cluster).await
}

/// Revokes the token with which `w2` has joined.
async fn revokes_the_token(cluster: &mut Cluster) -> anyhow::Result<()> {
    joined(cluster, &["w1", "w2"]).await?;
    let said = aureole(cluster, "cluster revoke --token token")?.text()?;
    ensure!(said.contains("workers w2;"), "{said}");
    joined(cluster, &["w1"]).await?;
    logged(cluster, "w2", "revoked with its join token").await?;
    cluster.server_mut("w2")?.kill()?;
    fs::remove_dir_all(tls_of(cluster, "w2"))?;
    let again = cli::run(&mut with_token(cluster, "w2")?)?;
    ensure!(again.stderr.contains("the token is revoked"), "{again:?}");
    proves(cluster).await
}

mod suite_upgrade {
    use super::*;

    #[tokio::test]
    #[ignore = "builds the released program, unless AUREOLE_RELEASED names it"]
    async fn an_upgrade_keeps_the_released_programs_certificates_and_can_revoke_its_token()
    -> anyhow::Result<()> {
        let layout = Layout {
            program: Some(released_binary()?),
            ..Layout::default()
        };
        let mut cluster = enrolling(layout).await?;
        join_by_token(&mut cluster, "w2").await?;
        // The workers keep the released program.
        for name in cluster.coordinators() {
            let server = cluster.server_mut(&name)?;
            server.stop(PATIENCE)?;
            server.switch_to(None);
            cluster.start_server(&name)?;
            cluster.ready().await?;
            proves(&cluster).await?;
        }
        eventually("the ledger to know the worker's token", || async {
            let is_known =
                |it: &serde_json::Value| it["workers"][0] == "w2" && it["token"].is_string();
            Ok(certificates(&cluster)?.iter().any(is_known).then_some(()))
        })
        .await?;
        revokes_the_token(&mut cluster).await
    }
}
