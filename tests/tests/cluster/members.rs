//! No change of the members stops a cluster or loses a proof.
#![cfg(target_os = "linux")]

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use aureole_tests::binary;
use aureole_tests::cluster::Cluster;

use crate::history::{END, archived, layout, prove, serves};
use crate::story::rounds;

async fn refusal(cluster: &Cluster, arguments: &[&str]) -> anyhow::Result<String> {
    let refused = cluster.operate(arguments).await.err();
    Ok(format!("{:#}", refused.context("it was not refused")?))
}

#[tokio::test(flavor = "multi_thread")]
async fn removing_the_wrong_member_while_another_is_lost_is_refused_and_changes_nothing()
-> anyhow::Result<()> {
    rounds(layout(""), async |cluster, _| {
        cluster.hand_over("c1").await?;
        cluster.lose("c3")?;
        for wrong in [
            &["remove", "2"][..],
            &["remove", "1"],
            &["remove", "2", "--accept-loss"],
        ] {
            let why = refusal(cluster, wrong).await?;
            ensure!(
                why.contains("the cluster would stop") && why.contains("silent: 3"),
                "{why}"
            );
        }
        ensure!(cluster.members().await? == ["c1", "c2", "c3"]);
        cluster.operate(&["remove", "3"]).await?;
        prove(cluster, 1..2).await.map(drop)
    })
    .await
}

mod suite_storage {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_move_to_an_empty_machine_keeps_every_proof() -> anyhow::Result<()> {
        rounds(layout(""), async |cluster, _| {
            let proofs = prove(cluster, 1..5).await?;
            archived(cluster).await?;
            cluster.hand_over("c1").await?;
            for name in ["c2", "c3"] {
                cluster.remove(name).await?;
                cluster.lose(name)?;
            }
            let address = cluster.server("c2")?.rejoins()?;
            cluster.start_server("c2")?;
            cluster.operate(&["add", "2", &address]).await?;
            cluster.operate(&["remove", "1"]).await?;
            cluster.server_mut("c1")?.ended(END)?;
            let advice = cluster.server("c1")?.log()?;
            ensure!(!advice.contains("empty its folder"), "{advice}");
            cluster.lose("c1")?;
            serves(cluster, "c2", &proofs).await
        })
        .await
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn only_the_named_option_removes_a_member_whose_data_the_rest_cannot_take()
    -> anyhow::Result<()> {
        rounds(layout(""), async |cluster, _| {
            cluster.hand_over("c1").await?;
            cluster.server_mut("c3")?.stop(END)?;
            cluster.server("c3")?.keep_back(Some(1 << 60))?;
            cluster.start_server("c3")?;
            prove(cluster, 1..2).await?;
            let mut command = Command::new(binary()?);
            command
                .args(["cluster", "remove", "2", "--config"])
                .arg(cluster.server("c1")?.config());
            let mut waiting = command.stderr(Stdio::piped()).spawn()?;
            let progress = BufReader::new(waiting.stderr.take().context("no pipe")?)
                .lines()
                .next();
            waiting.kill()?;
            waiting.wait()?;
            let progress = progress.context("the command did not wait")??;
            ensure!(
                progress.contains("waiting: ") && progress.contains("member 3"),
                "{progress}"
            );
            ensure!(cluster.members().await?.len() == 3);
            let told = cluster.operate(&["remove", "2", "--accept-loss"]).await?;
            ensure!(
                told.contains("accepted the loss") && told.contains("member 3"),
                "{told}"
            );
            Ok(())
        })
        .await
    }
}
