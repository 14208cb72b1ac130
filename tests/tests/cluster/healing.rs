//! The coordinators' copies of the history agree, and heal.
#![cfg(target_os = "linux")]

use std::fs;
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::ensure;
use aureole_store::{Archive as _, Expiry, SqliteArchive};
use aureole_tests::cluster::Cluster;
use aureole_tests::{PATIENCE, damage, eventually};

use crate::aged::{collect, has_all};
use crate::history::{END, archived, labelled, layout, prove, serves};
use crate::story::rounds;

fn file_of(cluster: &Cluster, name: &str) -> anyhow::Result<PathBuf> {
    Ok(cluster.server(name)?.data_dir().join("archive.sqlite"))
}

/// Waits until a member's copy has a text.
async fn has_copied(cluster: &Cluster, name: &str, text: &str) -> anyhow::Result<()> {
    eventually("a text in a member's copy", || async {
        let mut files = damage::files_with(&cluster.server(name)?.data_dir(), text)?.into_iter();
        Ok(files
            .find(|file| file.to_string_lossy().contains("archive.sqlite"))
            .map(drop))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_that_lost_rows_and_a_damaged_one_both_heal_from_the_third() -> anyhow::Result<()> {
    rounds(layout(""), async |cluster, _| {
        let proofs = prove(cluster, 1..4).await?;
        archived(cluster).await?;
        for name in ["c2", "c3"] {
            for task in proofs.keys() {
                has_copied(cluster, name, task).await?;
            }
        }
        cluster.server_mut("c2")?.stop(END)?;
        cluster.server_mut("c3")?.stop(END)?;
        let forgetful = SqliteArchive::open(&file_of(cluster, "c2")?).await?;
        let all = Expiry {
            finished_before_ms: 1 << 60,
            ..Expiry::default()
        };
        ensure!(forgetful.expire(&all, 100).await? >= 3);
        forgetful.close().await;
        let damaged = fs::File::options()
            .write(true)
            .open(file_of(cluster, "c3")?)?;
        let rest = usize::try_from(damaged.metadata()?.len())? / 2;
        damaged.write_all_at(&vec![0; rest], rest as u64)?;
        cluster.start_server("c2")?;
        cluster.start_server("c3")?;
        for name in ["c2", "c3"] {
            has_all(cluster, name, &proofs).await?;
        }
        cluster.lose("c1")?;
        for name in ["c2", "c3"] {
            serves(cluster, name, &proofs).await?;
        }
        Ok(())
    })
    .await
}

mod suite_storage {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn one_members_mistaken_setting_expires_nothing_even_while_it_leads() -> anyhow::Result<()>
    {
        rounds(layout(""), async |cluster, _| {
            let proofs = prove(cluster, 1..3).await?;
            archived(cluster).await?;
            cluster.server_mut("c2")?.stop(END)?;
            let file = cluster.server("c2")?.config();
            let config = fs::read_to_string(&file)?;
            fs::write(
                file,
                config.replace("[archive]\n", "[archive]\nkeep = \"1s\"\n"),
            )?;
            cluster.start_server("c2")?;
            cluster.hand_over("c2").await?;
            eventually("a sweep that no majority confirms", || async {
                Ok(cluster
                    .server("c2")?
                    .log()?
                    .contains("only a majority's")
                    .then_some(()))
            })
            .await?;
            collect(cluster).await?;
            for name in ["c2", "c1"] {
                serves(cluster, name, &proofs).await?;
            }
            Ok(())
        })
        .await
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_member_whose_copy_is_behind_says_so_and_never_shows_an_erased_task()
    -> anyhow::Result<()> {
        rounds(layout(""), async |cluster, _| {
            cluster.hand_over("c1").await?;
            let client = cluster.client("c1")?;
            let task = client.submit(&labelled("planted")?).await?.id;
            client.wait_task(&task, PATIENCE, |_| {}).await?;
            archived(cluster).await?;
            has_copied(cluster, "c3", "planted").await?;
            cluster.server_mut("c3")?.stop(END)?;
            client.erase(&task).await?;
            prove(cluster, 2..3).await?;
            archived(cluster).await?;
            // Without room, the copy stays behind.
            cluster.server("c3")?.keep_back(Some(1 << 60))?;
            cluster.start_server("c3")?;
            eventually("the check of the archive to fail", || async {
                let checks = cluster
                    .client("c3")?
                    .ready()
                    .await
                    .map(|it| it.checks)
                    .unwrap_or_default();
                Ok(checks
                    .iter()
                    .any(|it| it.name == "archive" && !it.ok)
                    .then_some(()))
            })
            .await?;
            // A member reports only its first fault, the full disk, so an operator can make it lead for a moment.
            drop(cluster.operate(&["transfer-leader", "3"]).await);
            eventually("a whole copy's member to answer", || async {
                let shown = cluster.client("c3")?.task(&task, Duration::ZERO).await.ok();
                ensure!(
                    shown.iter().all(|it| it.erased_at.is_some()),
                    "the erased task is back"
                );
                Ok(shown
                    .filter(|_| cluster.status("c3").is_ok_and(|it| it.leader != Some(3)))
                    .map(drop))
            })
            .await?;
            cluster.server_mut("c3")?.stop(END)?;
            cluster.server("c3")?.keep_back(None)?;
            cluster.start_server("c3")?;
            cluster.hand_over("c3").await?;
            let shown = cluster.client("c3")?.task(&task, Duration::ZERO).await?;
            ensure!(
                shown.erased_at.is_some() && shown.labels.is_empty(),
                "{shown:?}"
            );
            Ok(())
        })
        .await
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_collection_that_misses_a_member_fails_and_names_it() -> anyhow::Result<()> {
        rounds(layout(""), async |cluster, _| {
            cluster.hand_over("c1").await?;
            cluster.server_mut("c3")?.kill()?;
            let why = cluster
                .operate(&["gc"])
                .await
                .map_err(|why| format!("{why:#}"));
            ensure!(
                why.as_ref().is_err_and(|why| why.contains("member 3")),
                "{why:?}"
            );
            Ok(())
        })
        .await
    }
}
