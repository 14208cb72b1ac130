//! Certificates of one year, as join tokens and earlier releases give them, by clocks that jump.

use std::fs;
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use aureole_servers::Need;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{ACCESS, PATIENCE, binary, eventually};

use crate::kit::{
    Running, aureole, coordinators, enrolling, join_by_token, joined, logged, proves, tls_of,
};
use crate::lifetime::keep_first_certificate;

fn layout() -> Layout {
    Layout {
        coordinators: 1,
        faults: true,
        ..Layout::default()
    }
}

/// Sets the clock of every process to this day of the cluster's life.
fn day(cluster: &Cluster, number: i64) -> anyhow::Result<()> {
    for name in cluster.names() {
        cluster
            .server(&name)?
            .faults()?
            .shift_clock(number * 86_400_000)?;
    }
    Ok(())
}

/// Gives a folder the certificate of one year that releases up to 0.1.4 made.
fn for_one_year(cluster: &Cluster, tls: &str) -> anyhow::Result<()> {
    let sign = "$0 x509 -x509toreq -copy_extensions copy -in $1/node.pem -key $1/node.key | \
                $0 x509 -req -copy_extensions copy -days 365 -CA cluster/ca.pem -CAkey cluster/ca.key -out next.pem \
                && mv next.pem $1/node.pem";
    let mut shell = Command::new("sh");
    shell
        .args(["-c", sign])
        .arg(Need::OpenSsl.require()?)
        .arg(tls);
    let signed = shell.current_dir(cluster.folder()).output()?;
    ensure!(signed.status.success(), "{signed:?}");
    Ok(())
}

/// Runs `aureole cluster` with the coordinator's clock and certificate.
fn beside(cluster: &Cluster, line: &str) -> anyhow::Result<String> {
    let mut command = Command::new(binary()?);
    cluster.server("c1")?.faults()?.apply_to(&mut command)?;
    command
        .arg("cluster")
        .args(line.split(' '))
        .current_dir(cluster.folder());
    aureole_tests::cli::run(&mut command)?.text()
}

/// Waits until the health check `certificates` has these words, or else is gone.
async fn warns(cluster: &Cluster, words: Option<&str>) -> anyhow::Result<()> {
    eventually(&format!("health to say {words:?}"), || async {
        let mut checks = cluster.client("c1")?.ready().await?.checks.into_iter();
        let warning = checks.find(|it| it.name == "certificates" && !it.ok);
        let fits = match (warning.and_then(|it| it.detail), words) {
            (Some(detail), Some(words)) => detail.contains(words),
            (detail, words) => detail.is_none() && words.is_none(),
        };
        Ok(fits.then_some(()))
    })
    .await
}

#[tokio::test]
async fn health_warns_in_time_and_only_the_worker_without_new_files_drops_out() -> anyhow::Result<()>
{
    let mut cluster = Cluster::with_plugins(layout(), &["preimage"]).await?;
    for number in [1, 2] {
        let name = format!("w{number}");
        cluster.server_mut(&name)?.stop(PATIENCE)?;
        for_one_year(&cluster, &format!("cluster/worker-{number}/tls"))?;
        cluster.start_server(&name)?;
    }
    joined(&cluster, &["w1", "w2"]).await?;
    warns(&cluster, None).await?;
    day(&cluster, 340)?;
    warns(
        &cluster,
        Some("worker's certificate expires within 25 days"),
    )
    .await?;

    fs::write(
        tls_of(&cluster, "w1").join("node.key"),
        "-----BEGIN PRIVATE KEY-----\nMIG",
    )?;
    logged(&cluster, "w1", "the old ones stay in use").await?;
    beside(
        &cluster,
        "certificate --dir cluster --role worker --name w1 -o cluster/worker-1/tls",
    )?;
    logged(&cluster, "w1", "took new certificate files").await?;
    day(&cluster, 370)?;
    logged(&cluster, "w2", "worker-2 has expired").await?;
    logged(&cluster, "c1", "has expired").await?;
    joined(&cluster, &["w1"]).await?;
    warns(&cluster, None).await?;
    proves(&cluster).await
}

#[tokio::test]
async fn processes_renew_their_own_certificates_and_a_revocation_covers_the_renewals()
-> anyhow::Result<()> {
    let mut cluster = enrolling(layout()).await?;
    join_by_token(&mut cluster, "w2").await?;
    let new = "cluster certificate --dir cluster --role gateway --name g --https g.example -o gateway/tls";
    aureole(&cluster, new)?.text()?;
    cluster.server_mut("w1")?.stop(PATIENCE)?;
    for tls in ["cluster/worker-1/tls", "gateway/tls"] {
        for_one_year(&cluster, tls)?;
    }
    keep_first_certificate(&cluster.folder().join("gateway/tls/api.pem"))?;
    cluster.start_server("w1")?;
    let known = coordinators(&cluster)?;
    let config = format!(
        "roles = ['gateway']\n[cluster]\ncoordinators = {known:?}\n[http]\ntls = true\n{ACCESS}"
    );
    fs::write(cluster.folder().join("gateway.toml"), config)?;
    let mut gateway = Command::new(binary()?);
    gateway.args("serve --config gateway.toml --data-dir gateway --listen 127.0.0.1:0".split(' '));
    gateway
        .current_dir(cluster.folder())
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    cluster.server("c1")?.faults()?.apply_to(&mut gateway)?;
    let _gateway = Running(gateway.spawn()?);

    let files = [
        "cluster/worker-1/tls/node.pem",
        "cluster/worker-2/tls/node.pem",
        "gateway/tls/node.pem",
        "gateway/tls/api.pem",
    ];
    let files = files.map(|file| cluster.folder().join(file));
    let first = files.iter().map(fs::read).collect::<Result<Vec<_>, _>>()?;
    fs::copy(&files[0], cluster.folder().join("first.pem"))?;
    day(&cluster, 250)?;
    for (file, first) in files.iter().zip(first) {
        let renewed = || async { Ok((fs::read(file)? != first).then_some(())) };
        eventually("a renewal", renewed)
            .await
            .with_context(|| file.display().to_string())?;
    }
    for worker in ["w1", "w2"] {
        logged(&cluster, worker, "took new certificate files").await?;
    }
    day(&cluster, 370)?;
    // Connections with the first certificates may still be closing.
    warns(&cluster, None).await?;
    joined(&cluster, &["w1", "w2"]).await?;
    proves(&cluster).await?;

    beside(&cluster, "revoke --token token --config c1/node.toml")?;
    logged(&cluster, "w2", "revoked with its join token").await?;
    let said = beside(
        &cluster,
        "revoke --certificate first.pem --config c1/node.toml",
    )?;
    ensure!(said.contains("workers w1;"), "{said}");
    joined(&cluster, &[]).await
}
