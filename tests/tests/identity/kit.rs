//! An operator's hands on a cluster under test. Its folder of `aureole cluster init` is called `cluster`.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, ensure};
use aureole_client::rest::{Task, TaskState};
use aureole_tests::cli::{self, CommandOutput};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, binary, eventually, params_dir, plugin, preimage_input};
use serde_json::Value;

/// A process that is killed when dropped.
pub(crate) struct Running(pub(crate) Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts a cluster with the plugin `preimage`, whose coordinators have `tls.enrol`.
pub(crate) async fn enrolling(layout: Layout) -> anyhow::Result<Cluster> {
    let coordinators = layout.coordinators;
    let cluster = Cluster::start_over(layout, |folder| {
        for id in 1..=coordinators {
            let key = folder.join(format!("cluster/coordinator-{id}/tls/ca.key"));
            fs::copy(folder.join("cluster/ca.key"), key)?;
            let config = folder.join(format!("c{id}/node.toml"));
            let text = fs::read_to_string(&config)?;
            fs::write(config, text.replace("[tls]\n", "[tls]\nenrol = true\n"))?;
        }
        Ok(())
    });
    let cluster = cluster.await?;
    cluster.upload(plugin("preimage")?).await?;
    Ok(cluster)
}

/// The internal addresses of the coordinators, as the first worker knows them.
pub(crate) fn coordinators(cluster: &Cluster) -> anyhow::Result<Vec<String>> {
    let config = fs::read_to_string(cluster.server("w1")?.config())?;
    let listed = config
        .lines()
        .find_map(|line| line.strip_prefix("coordinators = "));
    Ok(serde_json::from_str(listed.context("no coordinators")?)?)
}

/// Runs `aureole` as the administrator.
pub(crate) fn aureole(cluster: &Cluster, line: &str) -> anyhow::Result<CommandOutput> {
    let mut command = cli::command(&params_dir()?, Some(cluster.url("c1")?), cluster.folder())?;
    command.env("AUREOLE_COORDINATOR", coordinators(cluster)?.join(","));
    cli::run(
        command
            .env("AUREOLE_ADMIN", "cluster/admin")
            .args(line.split(' ')),
    )
}

/// Runs a command that must fail with these words.
pub(crate) fn refused(cluster: &Cluster, line: &str, words: &str) -> anyhow::Result<()> {
    let output = aureole(cluster, line)?;
    ensure!(
        output.code == Some(1) && output.stderr.contains(words),
        "{line}: {output:?}"
    );
    Ok(())
}

/// The certificates that the coordinators have seen.
pub(crate) fn certificates(cluster: &Cluster) -> anyhow::Result<Vec<Value>> {
    let list = aureole(cluster, "--output json cluster certificates")?.json()?;
    list["certificates"].as_array().cloned().context("no list")
}

/// The folder of a worker's certificates.
pub(crate) fn tls_of(cluster: &Cluster, worker: &str) -> PathBuf {
    let number = worker.trim_start_matches('w');
    cluster
        .folder()
        .join(format!("cluster/worker-{number}/tls"))
}

/// The command that starts a worker with the token in the file `token`.
pub(crate) fn with_token(cluster: &Cluster, worker: &str) -> anyhow::Result<Command> {
    let mut command = Command::new(cluster.server("c1")?.executable().or_else(|_| binary())?);
    command.args([
        "serve",
        "--token-file",
        "token",
        "--join",
        &coordinators(cluster)?[0],
        "--config",
    ]);
    command
        .arg(cluster.server(worker)?.config())
        .current_dir(cluster.folder());
    command.stdin(Stdio::null()).stdout(Stdio::null());
    Ok(command)
}

/// Gives a worker a certificate from a new token, which stays in the file `token`.
pub(crate) async fn join_by_token(cluster: &mut Cluster, worker: &str) -> anyhow::Result<()> {
    let mut new = Command::new(cluster.server("c1")?.executable().or_else(|_| binary())?);
    new.args("cluster token new --dir cluster --role worker".split(' '));
    let token = cli::run(new.current_dir(cluster.folder()))?.text()?;
    fs::write(cluster.folder().join("token"), token)?;
    cluster.server_mut(worker)?.stop(PATIENCE)?;
    let tls = tls_of(cluster, worker);
    fs::remove_dir_all(&tls)?;
    // The testkit starts its servers without flags. This process only fetches the certificate.
    eventually("a certificate for the token", || async {
        let mut joining = Running(with_token(cluster, worker)?.stderr(Stdio::null()).spawn()?);
        eventually("the join to end", || {
            let signed = tls.join("node.pem").exists();
            let ended = joining
                .0
                .try_wait()
                .map(|it| (signed || it.is_some()).then_some(signed));
            async { Ok(ended?) }
        })
        .await
        .map(|signed| signed.then_some(()))
    })
    .await?;
    cluster.start_server(worker)
}

/// Waits until exactly these workers are joined.
pub(crate) async fn joined(cluster: &Cluster, names: &[&str]) -> anyhow::Result<()> {
    eventually(&format!("exactly {names:?} to be joined"), || async {
        let Ok(list) = cluster.client(&cluster.leader().await?)?.workers().await else {
            return Ok(None);
        };
        let joined = list.workers.iter().filter(|it| it.joined);
        let joined = BTreeSet::from_iter(joined.map(|it| it.name.as_str()));
        Ok(joined.iter().eq(names).then_some(()))
    })
    .await
}

/// Waits until a process has logged these words.
pub(crate) async fn logged(cluster: &Cluster, name: &str, words: &str) -> anyhow::Result<()> {
    let look = || async { Ok(cluster.server(name)?.log()?.contains(words).then_some(())) };
    let found = eventually(&format!("{name} to log `{words}`"), look).await;
    found.with_context(|| cluster.shown_logs())
}

/// Waits until a task is done.
pub(crate) async fn done(cluster: &Cluster, id: &str) -> anyhow::Result<Task> {
    let task = eventually("the task to end", || async {
        let client = cluster.client(&cluster.leader().await?)?;
        let task = client
            .task(id, std::time::Duration::from_secs(10))
            .await
            .ok();
        Ok(task.filter(|it| !matches!(it.state, TaskState::Queued | TaskState::Running)))
    });
    let task = task.await?;
    ensure!(task.state == TaskState::Done, "{task:?}");
    Ok(task)
}

/// Makes one proof.
pub(crate) async fn proves(cluster: &Cluster) -> anyhow::Result<()> {
    let task = eventually("a submission", || async {
        let client = cluster.client(&cluster.leader().await?)?;
        Ok(client.submit_to("preimage", &preimage_input(7)).await.ok())
    });
    done(cluster, &task.await?.id).await.map(drop)
}
