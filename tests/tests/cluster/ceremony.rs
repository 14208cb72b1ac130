//! Public parameters for proofs on Ethereum are imported at one coordinator and reach every process
//! that needs them.

use std::path::Path;
use std::process::Command;

use anyhow::ensure;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, binary, eventually, plugin};
use serde_json::json;

/// The ceremony's smallest file, for circuits of up to 2^8 rows.
pub(crate) const CEREMONY: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../host/kzg/tests/data/powersOfTau28_hez_final_08.ptau"
);

pub(crate) fn element(value: u64) -> String {
    format!("0x{value:064x}")
}

#[tokio::test]
async fn a_ceremonys_parameters_come_from_a_follower_to_the_worker_that_proves_and_to_the_next_leader()
-> anyhow::Result<()> {
    let layout = Layout {
        own_ceremony: true,
        workers: 1,
        ..Layout::default()
    };
    let mut cluster = Cluster::start(layout).await?;
    let leader = cluster.leader().await?;
    let follower = cluster.coordinators().into_iter().find(|it| *it != leader);
    let follower = follower.unwrap_or_default();
    let folder = |name: &str| anyhow::Ok(cluster.server(name)?.data_dir().join("params"));
    let imported = Command::new(binary()?)
        .args(["params", "import", CEREMONY])
        .env("AUREOLE_PARAMS_DIR", folder(&follower)?)
        .output()?;
    ensure!(imported.status.success(), "{imported:?}");
    let has_file = |folder: &Path| {
        let files = std::fs::read_dir(folder.join("bn254"));
        files.is_ok_and(|mut files| files.next().is_some())
    };
    let next = folder(&leader)?;
    eventually("the leader to have the parameters", || async {
        Ok(has_file(&next).then_some(()))
    })
    .await?;

    cluster.upload(plugin("preimage-evm")?).await?;
    let client = cluster.client(&follower)?;
    let submit = async || {
        let input = json!({"message": [element(1), element(2)]});
        let request = json!({"plugin": "preimage-evm", "input": input});
        let task = client.submit(&serde_json::from_value(request)?).await?;
        let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
        let calldata = task
            .proof
            .as_ref()
            .and_then(|proof| proof.calldata.as_ref());
        ensure!(calldata.is_some(), "{task:?}");
        anyhow::Ok(())
    };
    submit().await?;
    // The next leader verifies with its own copy of the parameters.
    cluster.server_mut(&leader)?.kill()?;
    submit().await
}
