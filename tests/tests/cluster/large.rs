//! The keys of a large circuit in a cluster. A low limit makes a small circuit large here.

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::rest::TaskState;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, eventually, plugin};
use serde_json::json;

use crate::ceremony::element;

pub(crate) const ALL_LARGE: &str = "\n[limits]\nlarge_key_cells = 0\n";

#[tokio::test]
async fn two_workers_make_a_large_circuits_key_and_the_next_leader_verifies_from_it()
-> anyhow::Result<()> {
    let layout = Layout {
        workers: 2,
        services: ALL_LARGE.to_owned(),
        ..Layout::default()
    };
    let mut cluster = Cluster::start(layout).await?;
    for name in ["w1", "w2"] {
        let worker = cluster.server_mut(name)?;
        worker.stop(Duration::from_secs(30))?;
        fs::write(
            worker.config(),
            fs::read_to_string(worker.config())? + ALL_LARGE,
        )?;
        cluster.start_server(name)?;
    }
    let leader = cluster.leader().await?;
    let follower = cluster.coordinators().into_iter().find(|it| *it != leader);
    let client = cluster.client(&follower.context("no follower")?)?;
    eventually("both workers to join", || async {
        let workers = client.workers().await?.workers;
        Ok((workers
            .iter()
            .filter(|it| it.joined && !it.draining)
            .count()
            == 2)
            .then_some(()))
    })
    .await?;

    cluster.upload(plugin("preimage-evm")?).await?;
    for name in ["w1", "w2"] {
        let files = fs::read_dir(cluster.server(name)?.data_dir().join("proving-keys"));
        ensure!(
            files.is_ok_and(|files| files.count() == 1),
            "{name} made no key"
        );
    }

    cluster.server_mut(&leader)?.kill()?;
    let request = json!({"plugin": "preimage-evm", "input": {"message": [element(1), element(2)]}});
    let task = client.submit(&serde_json::from_value(request)?).await?;
    let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
    assert_eq!(task.state, TaskState::Done, "{task:?}");
    Ok(())
}
