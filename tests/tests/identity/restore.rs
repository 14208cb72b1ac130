//! A restored cluster holds its certificates and join tokens until the operator has repeated the later revocations.
#![cfg(target_os = "linux")]

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::ensure;
use aureole_client::Client;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{KEY, PATIENCE, cli};

use crate::kit::{
    aureole, enrolling, join_by_token, joined, logged, proves, refused, tls_of, with_token,
};

fn script(cluster: &Cluster, name: &str, line: &str) -> anyhow::Result<String> {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deployments/scripts");
    let mut command = Command::new(scripts.join(name));
    command.env("AUREOLE_ADMIN", "cluster/admin");
    cli::run(command.args(line.split(' ')).current_dir(cluster.folder()))?.text()
}

#[tokio::test]
async fn a_restore_admits_no_certificate_or_token_that_was_revoked_after_the_backup()
-> anyhow::Result<()> {
    let mut cluster = enrolling(Layout {
        workers: 3,
        ..Layout::default()
    })
    .await?;
    join_by_token(&mut cluster, "w3").await?;
    joined(&cluster, &["w1", "w2", "w3"]).await?;
    let gateway = cluster.add_gateway("g1", "", None).await?;
    let thief = "cluster certificate --dir cluster --role admin --name thief -o thief";
    aureole(&cluster, thief)?.text()?;
    let folders = "--running backup c1=c1/data c2=c2/data c3=c3/data";
    script(&cluster, "backup.sh", folders)?;
    cluster.leader().await?;
    for what in ["--worker w2", "--token token", "--certificate thief"] {
        aureole(&cluster, &format!("cluster revoke {what}"))?.text()?;
    }
    let survivor = cluster.leader().await?;
    cluster.server_mut(&survivor)?.stop(PATIENCE)?;
    let folder = cluster.folder().to_owned();
    fs::rename(cluster.server(&survivor)?.data_dir(), folder.join("old"))?;
    script(&cluster, "restore.sh", "backup back")?;
    for name in cluster.coordinators().iter().filter(|it| **it != survivor) {
        cluster.server_mut(name)?.kill()?;
        fs::remove_dir_all(cluster.server(name)?.data_dir())?;
    }
    // The key is in no backup.
    fs::remove_file(folder.join("cluster/coordinator-3/tls/ca.key"))?;
    for name in cluster.coordinators() {
        let data = cluster.server(&name)?.data_dir();
        fs::rename(folder.join("back").join(&name), data)?;
        cluster.start_server(&name)?;
    }

    let follower = cluster.follower().await?;
    logged(&cluster, "c3", "ca.key is missing").await?;
    logged(&cluster, "w1", "finish-restore").await?;
    joined(&cluster, &[]).await?;
    aureole(&cluster, "cluster status")?.text()?;
    refused(&cluster, "cluster status --admin thief", "is held")?;
    let at_gateway = Client::new(&gateway)?.with_key(KEY).me().await;
    let why = format!("{at_gateway:?}");
    ensure!(why.contains("this gateway is held"), "{why}");
    cluster.server_mut("w3")?.stop(PATIENCE)?;
    fs::remove_dir_all(tls_of(&cluster, "w3"))?;
    let joining = cli::run(&mut with_token(&cluster, "w3")?)?;
    ensure!(joining.stderr.contains("token is held"), "{joining:?}");

    let finish = format!("admin finish-restore --data-dir {follower}/data --from old");
    aureole(&cluster, &finish)?.text()?;
    joined(&cluster, &["w1"]).await?;
    proves(&cluster).await?;
    refused(&cluster, "cluster status --admin thief", "revoked")?;
    let joining = cli::run(&mut with_token(&cluster, "w3")?)?;
    ensure!(joining.stderr.contains("token is revoked"), "{joining:?}");
    Ok(())
}
