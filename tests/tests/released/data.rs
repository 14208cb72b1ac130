//! This build opens the data of a released version: all of it reads back, old proofs and receipts
//! verify, and waiting tasks are proved. Its components give the same circuit digests, key digests and calldata,
//! and so do this build's first-party plugins.
#![cfg(target_os = "linux")]

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};
use aureole_client::rest::TaskState;
use aureole_preimage::Preimage;
use aureole_servers::Postgres;
use aureole_tests::cluster::{Cluster, Layout, Recorded};
use aureole_tests::linear::History;
use aureole_tests::released::{
    Caller, LocalPaths, RECEIVER, ReleasedData, SealedNode, TENANT, check_ballot, check_circom,
    check_components, check_stored, lost, releases, revocations,
};
use aureole_tests::{
    Native, Node, Options, PATIENCE, Receiver, cli, eventually, params_dir, preimage_input,
    share_code,
};
use aureole_webhooks::{SigningKey, verify};
use serde_json::{Map, Value, json};

/// A module of tests for a release, with one test for each of its archives.
macro_rules! release {
    ($module:ident: $($test:ident),+) => {
        mod $module {
            $(#[tokio::test]
            async fn $test() -> anyhow::Result<()> {
                let commit = stringify!($module).trim_start_matches("of_");
                crate::data::$test(&crate::data::releases().join(commit)).await
            })+
        }
    };
}

release!(of_9baaa238: a_cluster_opens);
release!(of_f00ce4e5: sealed_tasks_and_claims_open_and_midnight_gets_a_proof);
release!(of_108a77f7: a_node_opens_and_its_file_of_apply_still_applies);
release!(of_f8e5762a: its_audit_file_still_accepts);
release!(of_391c729e: a_cluster_without_a_database_opens_and_keeps_its_revocations);
release!(of_839750ae: a_cluster_keeps_its_history_labels_and_erasures, a_circom_plugin_proves_under_its_key_file);

mod suite_main {
    release!(of_8a44db60: a_vote_goes_on);
    release!(of_f8e5762a: a_node_opens_and_a_tenant_gets_its_proof_back);
}

mod suite_upgrade {
    release!(of_646502ce: a_node_opens, a_cluster_opens);
    release!(of_0672a703: a_node_opens, a_cluster_opens, digests_bundles_and_contracts_stay);
    release!(of_9baaa238: a_node_opens, digests_bundles_and_contracts_stay, objects_bills_and_proof_files_open);
    release!(of_8a44db60: a_node_opens_and_a_tenant_gets_its_proof_back);
}

async fn a_cluster_keeps_its_history_labels_and_erasures(release: &Path) -> anyhow::Result<()> {
    let kept = ReleasedData::open(&release.join("copies.tar.xz")).await?;
    reopened_cluster(&kept, None).await.map(drop)
}

async fn a_circom_plugin_proves_under_its_key_file(release: &Path) -> anyhow::Result<()> {
    let kept = ReleasedData::open(&release.join("circom.tar.xz")).await?;
    check_circom(kept.path())
}

async fn its_audit_file_still_accepts(release: &Path) -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    tokio::fs::copy(release.join("audit.toml"), folder.path().join("audit.toml")).await?;
    fs::write(
        folder.path().join("leaky.wasm"),
        aureole_tests::fixture("leaky")?,
    )?;
    fs::write(folder.path().join("good.json"), r#"{"low": 10, "high": 5}"#)?;
    let line = "plugin fuzz leaky.wasm --input good.json";
    // A later search may find more, so the exit code may change.
    let ran = cli::aureole(None, folder.path(), line.split(' '))?;
    let said = ran.stdout + &ran.stderr;
    ensure!(
        said.contains("reason: The range check is left out on purpose."),
        "{said}"
    );
    ensure!(!said.contains("rose from"), "{said}");
    Ok(())
}

async fn a_vote_goes_on(release: &Path) -> anyhow::Result<()> {
    let kept = ReleasedData::open(&release.join("ballot.tar.xz")).await?;
    check_ballot(kept.path())
}

/// Release 0.1.2 hid the circuit from that tenant when the plugin was retired.
async fn a_node_opens_and_a_tenant_gets_its_proof_back(release: &Path) -> anyhow::Result<()> {
    let kept = ReleasedData::open(&release.join("applied.tar.xz")).await?;
    let node = reapplied(&kept).await?;
    let retired: BTreeMap<String, String> = serde_json::from_value(kept.document("retired.json")?)?;
    let customer = Caller {
        url: node.url().to_owned(),
        key: retired["key"].clone(),
    };
    let file = customer.document(&format!("tasks/{}/bundle", retired["task"]))?;
    let path = format!("circuits/{}/key", retired["circuit"]);
    let key = eventually("the new level", || async {
        Ok(customer.document(&path).ok())
    })
    .await?;
    assert_eq!(key["key_digest"], file["key_digest"]);
    Ok(())
}

async fn sealed_tasks_and_claims_open_and_midnight_gets_a_proof(
    release: &Path,
) -> anyhow::Result<()> {
    let kept = ReleasedData::open(&release.join("sealed.tar.xz")).await?;
    let mut sealed = SealedNode::open(&kept)?;
    all_is_there(&kept, sealed.node.url()).await?;
    sealed.goes_on(&kept).await
}

async fn digests_bundles_and_contracts_stay(release: &Path) -> anyhow::Result<()> {
    let kept = ReleasedData::open(&release.join("components.tar.xz")).await?;
    check_components(kept.path())
}

async fn objects_bills_and_proof_files_open(release: &Path) -> anyhow::Result<()> {
    check_stored(&ReleasedData::open(&release.join("store.tar.xz")).await?)
}

async fn a_node_opens(release: &Path) -> anyhow::Result<()> {
    let kept = ReleasedData::open(&release.join("node.tar.xz")).await?;
    reopened(&kept).await.map(drop)
}

async fn a_node_opens_and_its_file_of_apply_still_applies(release: &Path) -> anyhow::Result<()> {
    let kept = ReleasedData::open(&release.join("applied.tar.xz")).await?;
    reapplied(&kept).await.map(drop)
}

/// As [`reopened`], and checks that the file of `apply` gives the same keys and finds its circuits.
async fn reapplied(kept: &ReleasedData) -> anyhow::Result<Node> {
    let (upgraded, new) = (reopened(kept).await?, Node::start()?);
    let old_key = fs::read_to_string(kept.path().join("apply.key"))?;
    let apply = |node: &Node, key: &str| {
        Caller {
            url: node.url().to_owned(),
            key: key.to_owned(),
        }
        .apply(kept.path())
    };
    let keys = |report: Value| -> Vec<String> {
        let entries = report["entries"].as_array().into_iter().flatten();
        let circuits = entries.filter(|entry| entry["kind"] == "circuit");
        // Before 0.2.0, a report had the digest only in a sentence.
        let digests = circuits.filter_map(|entry| {
            let mut details = entry["details"].as_array()?.iter();
            let in_sentence =
                details.find_map(|line| line.as_str()?.strip_prefix("its verifying key is "));
            entry["key_digest"].as_str().or(in_sentence)
        });
        digests.map(str::to_owned).collect()
    };
    let before = keys(kept.document("applied.json")?);
    assert_eq!(before.len(), 2);
    assert_eq!(keys(apply(&new, aureole_tests::KEY)?), before);
    let again = apply(&upgraded, &old_key)?.to_string();
    assert!(
        !again.contains("prepare"),
        "a declared circuit was lost: {again}"
    );
    Ok(upgraded)
}

/// Starts this build on a released node's data, and checks that all of it is there.
async fn reopened(kept: &ReleasedData) -> anyhow::Result<Node> {
    // A new node gives its place to the old one.
    let mut node = Node::start_with(Options {
        config: fs::read_to_string(kept.path().join("node.toml"))?,
        first_key: true,
        first_party: true,
        ..Options::default()
    })?;
    node.kill()?;
    let data = node.data_dir();
    fs::remove_dir_all(&data)?;
    kept.put_back(data.parent().context("the data stand in no folder")?, None)?;
    share_code(&data)?;
    node.restart()?;
    all_is_there(kept, node.url()).await?;
    Ok(node)
}

async fn a_cluster_opens(release: &Path) -> anyhow::Result<()> {
    let kept = ReleasedData::open(&release.join("cluster.tar.xz")).await?;
    let postgres = Postgres::start()?;
    let archive = postgres.database()?;
    reopened_cluster(&kept, Some(&archive)).await.map(drop)
}

async fn a_cluster_without_a_database_opens_and_keeps_its_revocations(
    release: &Path,
) -> anyhow::Result<()> {
    let kept = ReleasedData::open(&release.join("revoked.tar.xz")).await?;
    let cluster = reopened_cluster(&kept, None).await?;
    let (before, now) = (kept.document("revoked.json")?, revocations(&cluster)?);
    assert_eq!(lost(&before, &now), [""; 0]);
    Ok(())
}

/// Starts this build on a released cluster's data, and checks that all of it is there.
async fn reopened_cluster(kept: &ReleasedData, archive: Option<&str>) -> anyhow::Result<Cluster> {
    let layout = Layout {
        workers: 1,
        lasting: true,
        ..Layout::default()
    };
    let mut cluster = Cluster::start_over(layout, |folder| put_back(kept, folder, archive)).await?;
    all_is_there(kept, cluster.url("c2")?).await?;
    let nobody = Recorded {
        history: History::default(),
        acknowledged: BTreeMap::new(),
        moments: Vec::new(),
        refused: 0,
        broken: 0,
    };
    // The coordinators agree, and each has the whole log of proofs.
    cluster.audit(&nobody).await?.holds()?;
    Ok(cluster)
}

/// Puts a cluster into a folder, as an operator does who moves it, with fresh certificates for those that live for
/// a year only.
fn put_back(kept: &ReleasedData, folder: &Path, archive: Option<&str>) -> anyhow::Result<()> {
    let back = folder.join("back");
    kept.put_back(&back, archive)?;
    for coordinator in back.read_dir()? {
        let coordinator = coordinator?;
        let data = folder.join(coordinator.file_name()).join("data");
        fs::remove_dir_all(&data)?;
        fs::rename(coordinator.path(), &data)?;
        share_code(&data)?;
    }
    fs::remove_dir_all(folder.join("cluster"))?;
    fs::rename(kept.path().join("cluster"), folder.join("cluster"))?;
    // Every key that has a value by itself stands in a file that the release wrote.
    let written = "cluster/worker-1/node.toml";
    cli::aureole(None, folder, ["migrate", "--dry-run", "--config", written])?.text()?;
    let places = LocalPaths {
        folder: folder.to_owned(),
        params: params_dir()?,
        archive: archive.map(str::to_owned),
    };
    for name in ["c1", "c2", "c3", "w1"] {
        let config = fs::read_to_string(kept.path().join(format!("{name}.toml")))?;
        fs::write(folder.join(name).join("node.toml"), places.enter(&config))?;
    }
    for (role, name, out) in [
        ("worker", "worker-1", "cluster/worker-1/tls"),
        ("admin", "admin", "cluster/admin"),
    ] {
        let certificate = [
            "cluster",
            "certificate",
            "--dir",
            "cluster",
            "--role",
            role,
            "--name",
            name,
            "-o",
            out,
        ];
        cli::aureole(None, folder, certificate)?.text()?;
    }
    Ok(())
}

/// Holds a node or cluster against what was written down of it.
async fn all_is_there(kept: &ReleasedData, url: &str) -> anyhow::Result<()> {
    let facts = kept.document("facts.json")?;
    let caller = |name: &str| -> anyhow::Result<Caller> {
        let key = facts["keys"][name].as_str().context("no key")?;
        Ok(Caller {
            url: url.to_owned(),
            key: key.to_owned(),
        })
    };
    let (admin, acme) = (caller("admin")?, caller(TENANT)?);
    what_waited_is_proved(&admin, &facts["waiting"]).await?;
    for (name, caller) in [("admin", &admin), (TENANT, &acme)] {
        let (before, now) = (&facts["seen"][name], caller.everything()?);
        let gone = lost(before, &now).join("\n  ");
        ensure!(gone.is_empty(), "{name} no longer sees:\n  {gone}");
        // What a new node gets by itself is not for one that has its own.
        let plugins = |seen: &Value| seen["plugins"].as_object().map(Map::len);
        ensure!(plugins(&now) == plugins(before), "plugins were added");
    }
    admin.holds(kept.path(), &facts["seen"]["admin"])?;
    the_webhook_signs_as_before(&acme, &facts).await?;
    // The old plugins go on proving.
    let client = admin.client()?;
    let task = client.submit_to("cubic-c", &json!({"x": 5})).await?;
    let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
    ensure!(task.state == TaskState::Done, "{task:?}");
    Ok(())
}

/// Their inputs were sealed by the release.
async fn what_waited_is_proved(admin: &Caller, waiting: &Value) -> anyhow::Result<()> {
    let client = admin.client()?;
    let native = Native::<Preimage>::new(&json!({}), Native::<Preimage>::recorded(&json!({}))?.k)?;
    let waiting = waiting.as_array().context("nothing waited")?;
    ensure!(!waiting.is_empty(), "nothing waited");
    for task in waiting {
        let (id, number) = (
            task["id"].as_str().context("no id")?,
            task["input"].as_u64().context("no input")?,
        );
        let task = client.wait_task(id, PATIENCE, |_| {}).await?;
        ensure!(task.state == TaskState::Done, "{task:?}");
        let (_, expected) = native.assign(&preimage_input(number))?;
        let shown = native.instance(task.public_inputs.as_ref().context("no public inputs")?)?;
        ensure!(shown == expected, "{id} proves another input");
        ensure!(
            native.verifies(&expected, &client.proof(id).await?),
            "the proof of {id} does not verify"
        );
    }
    Ok(())
}

/// An event of before the upgrade is delivered, under the secret that the receiver has from then.
async fn the_webhook_signs_as_before(acme: &Caller, facts: &Value) -> anyhow::Result<()> {
    let receiver = eventually("the receiver's address", || async {
        Ok(Receiver::at(RECEIVER.parse()?, 204).ok())
    })
    .await?;
    let client = acme.client()?;
    let webhooks = facts["seen"][TENANT]["webhooks"]
        .as_object()
        .context("no webhooks")?;
    let (webhook, told) = webhooks.iter().next().context("no webhook")?;
    let task = told["deliveries"][0]["task"]
        .as_str()
        .context("no delivery")?;
    client.replay(webhook, task).await?;
    let key = SigningKey::parse(facts["webhook"].as_str().context("no secret")?)
        .context("another form of secret")?;
    eventually("the end of an old task at its receiver", || async {
        let received = receiver.received();
        let event = received
            .iter()
            .find(|each| each.event().is_ok_and(|event| event["data"]["id"] == task));
        let Some(event) = event else { return Ok(None) };
        let header = |name| event.header(name);
        let signed = verify(
            &key,
            header("webhook-id"),
            header("webhook-timestamp").parse()?,
            &event.body,
            header("webhook-signature"),
        );
        ensure!(signed, "the event is signed with another secret");
        Ok(Some(()))
    })
    .await
}
