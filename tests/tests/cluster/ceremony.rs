//! Public parameters for proofs on Ethereum are imported at one coordinator and reach every process
//! that needs them.

use std::path::Path;

use anyhow::{Context as _, ensure};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, cli, eventually, plugin};
use serde_json::json;

/// The ceremony's smallest file, for circuits of up to 2^8 rows.
pub(crate) const CEREMONY: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../host/prove/kzg/tests/data/powersOfTau28_hez_final_08.ptau"
);

pub(crate) fn element(value: u64) -> String {
    format!("0x{value:064x}")
}

/// A `.ptau` file for 2^7 rows of a ceremony that is not known. It has every second point of the real file, so
/// its secret is the square of the real one.
pub(crate) fn unknown_ceremony() -> anyhow::Result<Vec<u8>> {
    let real = std::fs::read(CEREMONY)?;
    let mut file = real[..68].to_vec();
    // The number of sections, and the power.
    (file[8], file[60]) = (3, 7);
    for (section, start, size, count) in [(2_u32, 80, 64, 255), (3, 92 + 511 * 64, 128, 128)] {
        file.extend(section.to_le_bytes());
        file.extend(u64::try_from(size * count)?.to_le_bytes());
        file.extend(real[start..].chunks(size).step_by(2).take(count).flatten());
    }
    Ok(file)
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
    let (params, url, work) = (
        folder(&follower)?,
        cluster.url(&follower)?.to_owned(),
        tempfile::tempdir()?,
    );
    let run = |line: &str| cli::aureole_with(&params, Some(&url), work.path(), line.split(' '));
    std::fs::write(work.path().join("own.ptau"), unknown_ceremony()?)?;
    let refused = run("params import own.ptau")?.stderr;
    let fingerprint = refused
        .split(' ')
        .find(|word| word.len() == 64)
        .context(refused.clone())?;
    run(&format!("params import own.ptau --trust {fingerprint}"))?.text()?;
    run(&format!("params import {CEREMONY}"))?.text()?;
    let has_file = |folder: &Path| {
        let files = std::fs::read_dir(folder.join("bn254").join(fingerprint));
        files.is_ok_and(|mut files| files.next().is_some())
    };
    let next = folder(&leader)?;
    eventually("the leader to have the parameters", || async {
        Ok(has_file(&next).then_some(()))
    })
    .await?;

    cluster.upload(plugin("preimage-evm")?).await?;
    let client = cluster.client(&follower)?;
    eventually(
        "the ledger to know the prover's default ceremony as its own",
        || async {
            let workers = client.workers().await?.workers;
            Ok(workers
                .iter()
                .find_map(|worker| worker.ceremony_k.filter(|k| *k == 8)))
        },
    )
    .await?;
    let submit = async |ceremony: &str| {
        let input = json!({"message": [element(1), element(2)]});
        let request =
            json!({"plugin": "preimage-evm", "params": {"$ceremony": ceremony}, "input": input});
        let task = client.submit(&serde_json::from_value(request)?).await?;
        let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
        let proof = task.proof.as_ref().with_context(|| format!("{task:?}"))?;
        ensure!(proof.trusted_ceremony.as_deref() == (ceremony == fingerprint).then_some(ceremony));
        let circuit = client
            .circuit(&task.circuit.unwrap_or_default(), PATIENCE)
            .await?;
        anyhow::Ok(circuit.contract.context("no contract")?.params_digest)
    };
    ensure!(submit("hermez").await? != submit(fingerprint).await?);

    // The next leader verifies with its own copy of the parameters.
    cluster.server_mut(&leader)?.kill()?;
    submit(fingerprint).await?;

    let input = json!({"message": [element(1), element(2)]});
    std::fs::write(work.path().join("input.json"), input.to_string())?;
    std::fs::write(
        work.path().join("params.json"),
        json!({"$ceremony": fingerprint}).to_string(),
    )?;
    run("prove preimage-evm --params params.json --input input.json -o proof")?.text()?;
    for line in ["verify proof", "verify proof --on-node"] {
        let verdict = run(line)?.text()?;
        ensure!(
            verdict.contains(&format!("trusted by the fingerprint {fingerprint}")),
            "{verdict}"
        );
    }
    // The operator's trust is not that of another user.
    let elsewhere = cli::aureole(None, work.path(), ["verify", "proof"])?;
    ensure!(
        elsewhere.code == Some(1) && elsewhere.stderr.contains("--trust"),
        "{elsewhere:?}"
    );
    Ok(())
}
