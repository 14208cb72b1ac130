//! Gateways verify their callers' proofs, and every request gets its right verdict whatever fails meanwhile.

#![cfg(target_os = "linux")]

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::Client;
use aureole_client::rest::{Elements, Role, Sharing, VerifyFileRequest, VerifyRequest};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{
    KEY, PATIENCE, Process, cli, eventually, fixture, http, key_of, preimage_input, released_binary,
};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use futures::future::try_join_all;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};

const VERIFIES: &str = "verify = true";

fn layout(coordinators: u8) -> Layout {
    Layout {
        coordinators,
        workers: 1,
        metrics: true,
        own_ceremony: true,
        ..Layout::default()
    }
}

/// A client with the ordinary retries.
fn retrying(url: &str) -> anyhow::Result<Client> {
    Ok(Client::builder(url).key(KEY).build()?)
}

/// Proves with a plugin that hashes a message. Returns the request that verifies the proof, and its file.
async fn proved(cluster: &Cluster, mut task: Value) -> anyhow::Result<(VerifyRequest, String)> {
    let client = retrying(cluster.url("c1")?)?;
    task["input"] = preimage_input(1);
    let task = client.submit(&serde_json::from_value(task)?).await?;
    let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
    let file = String::from_utf8(client.proof_file(&task.id).await?.into())?;
    let request = VerifyRequest {
        circuit: task.circuit.context("no circuit")?,
        public_inputs: task.public_inputs.context("no public inputs")?,
        proof: task.proof.and_then(|it| it.base64).context("no proof")?,
    };
    Ok((request, file))
}

/// Sends the proof, every fifth with a wrong public input, and checks the verdict.
async fn ask(client: &Client, good: &VerifyRequest, number: usize) -> anyhow::Result<()> {
    let (mut request, is_valid) = (good.clone(), number % 5 != 4);
    for value in request.public_inputs.values_mut().filter(|_| !is_valid) {
        *value = Elements::One(number.to_string());
    }
    let verdict = client.verify(&request).await?;
    ensure!(verdict.valid == is_valid, "request {number}: {verdict:?}");
    Ok(())
}

/// Sends so many requests at once, without retries.
async fn burst(
    cluster: &Cluster,
    name: &str,
    good: &VerifyRequest,
    count: usize,
) -> anyhow::Result<()> {
    let client = cluster.client(name)?;
    try_join_all((0..count).map(|number| ask(&client, good, number))).await?;
    Ok(())
}

/// The proofs that a process has verified for callers, and the number of their batches.
fn verified(cluster: &Cluster, name: &str) -> anyhow::Result<(u32, u32)> {
    let page = String::from_utf8(http::get(cluster.metrics(name)?, "/metrics")?.body)?;
    let value = |part: &str| {
        let series = format!("aureole_verify_batch_proofs_{part} ");
        let value = page.lines().find_map(|line| line.strip_prefix(&series));
        anyhow::Ok(value.context("no such series")?.parse()?)
    };
    Ok((value("sum")?, value("count")?))
}

#[tokio::test]
async fn a_gateway_verifies_in_batches_and_no_verdict_outlives_a_revocation() -> anyhow::Result<()>
{
    let mut cluster = Cluster::with_plugins(layout(1), &["preimage"]).await?;
    let url = cluster.add_gateway("g1", VERIFIES, None).await?;
    let (good, file) = proved(&cluster, json!({"plugin": "preimage"})).await?;
    for (name, at_leader) in [("g1", 0), ("c1", 64)] {
        burst(&cluster, name, &good, 64).await?;
        let (proofs, batches) = verified(&cluster, name)?;
        assert!(proofs == 64 && batches < 32, "{proofs} in {batches}");
        assert_eq!(verified(&cluster, "c1")?.0, at_leader);
    }

    // The gateway has the caller and the circuit in its caches when each is taken away.
    let (admin, key) = (
        cluster.client("c1")?,
        key_of(&url, "acme", Role::Submitter).await?,
    );
    let acme = Client::new(&url)?.with_key(&key.secret);
    let file = VerifyFileRequest::for_circuit(&file, &good.circuit);
    let refusal = async || acme.verify_file(&file).await.expect_err("a verdict");
    admin.share_plugin("preimage", &Sharing::Public).await?;
    // The gateway first sees this API key in many requests at once.
    try_join_all((0..150).map(|_| ask(&acme, &good, 0))).await?;
    admin.share_plugin("preimage", &Sharing::Private).await?;
    assert_eq!(refusal().await.code(), Some("circuit.unknown"));
    admin.share_plugin("preimage", &Sharing::Public).await?;
    assert!(acme.verify_file(&file).await?.valid);
    admin.revoke_key(&key.key.id).await?;
    assert_eq!(refusal().await.code(), Some("access.unauthenticated"));

    // This request is sent before the revocation, and waits until after it.
    let children = cluster.server("g1")?.children()?;
    let gateway = cluster.client("g1")?;
    children.iter().try_for_each(Process::pause)?;
    let (verdict, revoked) = tokio::join!(gateway.verify(&good), async {
        let revoked = admin.revoke_verifying_key(&good.circuit, "a fault").await;
        children.iter().try_for_each(Process::resume)?;
        anyhow::Ok(revoked?.revoked)
    });
    let verdict = verdict?;
    assert!(!verdict.valid && verdict.verifies());
    assert_eq!(verdict.revoked, revoked?);
    assert!(!gateway.verify_file(&file).await?.valid);
    Ok(())
}

/// A load balancer: it gives each connection to the next gateway that accepts it.
async fn balanced(mut urls: [String; 2]) -> anyhow::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    tokio::spawn(async move {
        while let Ok((mut near, _)) = listener.accept().await {
            urls.reverse();
            for url in &urls {
                if let Ok(mut far) = TcpStream::connect(url.trim_start_matches("http://")).await {
                    tokio::spawn(async move {
                        tokio::io::copy_bidirectional(&mut near, &mut far).await
                    });
                    break;
                }
            }
        }
    });
    Ok(url)
}

/// Part of the tests of an upgrade in `restarts.rs`.
pub(crate) async fn with_either_leader() -> anyhow::Result<()> {
    let program = Some(released_binary()?);
    let layout = Layout {
        program: program.clone(),
        ..layout(3)
    };
    let mut cluster = Cluster::with_plugins(layout, &["preimage"]).await?;
    let (good, _) = proved(&cluster, json!({"plugin": "preimage"})).await?;
    cluster.add_gateway("old", "", program).await?;
    cluster.add_gateway("new", VERIFIES, None).await?;
    let upgraded = cluster.follower().await?;
    let server = cluster.server_mut(&upgraded)?;
    server.stop(Duration::from_secs(30))?;
    server.switch_to(None);
    let config = fs::read_to_string(server.config())?;
    fs::write(
        server.config(),
        config.replace("[http]", "[http]\nverify = true"),
    )?;
    cluster.start_server(&upgraded)?;
    cluster.ready().await?;
    for name in ["old", "new", &upgraded] {
        burst(&cluster, name, &good, 5).await?;
    }
    cluster.hand_over(&upgraded).await?;
    let before = verified(&cluster, "new")?.0;
    for name in ["old", "new", "c1", "c2", "c3"] {
        burst(&cluster, name, &good, 32).await?;
    }
    assert_eq!(verified(&cluster, "new")?.0, before + 32);
    Ok(())
}

mod suite_cluster {
    use super::*;

    #[tokio::test]
    async fn when_a_gateways_verifier_hangs_or_lacks_its_files_no_proof_is_called_invalid()
    -> anyhow::Result<()> {
        let mut cluster = Cluster::with_plugins(layout(1), &["preimage"]).await?;
        let (good, _) = proved(&cluster, json!({"plugin": "preimage"})).await?;
        let url = cluster
            .add_gateway("g1", "verify = true\n[limits]\nhang_ms = 2000", None)
            .await?;
        burst(&cluster, "g1", &good, 1).await?;
        let children = cluster.server("g1")?.children()?;
        children.iter().try_for_each(Process::pause)?;
        let answer = http::post_json(
            &url,
            "/api/v1/proofs/verify",
            &serde_json::to_string(&good)?,
        );
        children.iter().try_for_each(Process::resume)?;
        assert_eq!(answer?.json()?["code"], "node.verifier_failed");
        burst(&cluster, "g1", &good, 10).await?;

        for folder in fs::read_dir(cluster.server("g1")?.data_dir().join("circuits/blobs"))? {
            for file in fs::read_dir(folder?.path())? {
                fs::write(file?.path(), "damaged")?;
            }
        }
        cluster.kill_provers("g1")?;
        ask(&retrying(&url)?, &good, 0).await?;
        assert_eq!(verified(&cluster, "c1")?.0, 0);

        // This gateway cannot make the key.
        cluster
            .add_gateway("g2", "verify = true\n[limits]\nk_max = 4", None)
            .await?;
        burst(&cluster, "g2", &good, 10).await?;
        assert_eq!(verified(&cluster, "c1")?.0, 10);
        Ok(())
    }

    #[tokio::test]
    async fn when_a_key_is_cold_its_tenants_other_circuits_go_on() -> anyhow::Result<()> {
        let mut cluster = Cluster::with_plugins(layout(1), &["preimage"]).await?;
        cluster.upload(fixture("workload")?).await?;
        let url = cluster.add_gateway("g1", VERIFIES, None).await?;
        let (good, _) = proved(&cluster, json!({"plugin": "preimage"})).await?;
        let asked = json!({"plugin": "workload", "params": {"k": 15}}).to_string();
        let circuit = eventually("the circuit to be ready", || async {
            let circuit = http::post_json(&url, "/api/v1/circuits", &asked)?.json()?;
            ensure!(circuit["code"].is_null(), "{circuit}");
            Ok((circuit["state"] == "ready").then_some(circuit))
        });
        let circuit: aureole_client::rest::Circuit = serde_json::from_value(circuit.await?)?;
        let zeros = |rows| Elements::Many(vec!["0".to_owned(); rows as usize]);
        let cold = VerifyRequest {
            circuit: circuit.id,
            public_inputs: circuit
                .public_inputs
                .into_iter()
                .map(|it| (it.name, zeros(it.rows)))
                .collect(),
            proof: BASE64_STANDARD
                .encode(vec![0; circuit.proof_bytes.context("no length")? as usize]),
        };
        burst(&cluster, "g1", &good, 20).await?;

        // The key waits for this lock, as if another process were making its parameters. A gateway that waits for long
        // asks the leader, so that must wait too.
        let lock = |name| {
            let folder = cluster.server(name)?.data_dir();
            let lock = fs::File::create(folder.join("params/halo2-ipa-vesta-k15.lock"))?;
            lock.lock()?;
            anyhow::Ok(lock)
        };
        let locks = [lock("g1")?, lock("c1")?];
        let inode = format!(":{} ", locks[0].metadata()?.ino());
        let client = cluster.client("g1")?.with_patience(PATIENCE * 5);
        let cold = tokio::spawn(async move { client.verify(&cold).await });
        eventually("the key to wait for the lock", || async {
            Ok((fs::read_to_string("/proc/locks")?.matches(&inode).count() > 1).then_some(()))
        })
        .await?;
        burst(&cluster, "g1", &good, 20).await?;
        burst(&cluster, "g1", &good, 1).await?;
        assert!(!cold.is_finished());
        drop(locks);
        assert!(!cold.await??.valid);
        Ok(())
    }

    #[tokio::test]
    async fn when_a_circuit_names_a_ceremony_the_gateway_fetches_its_parameters()
    -> anyhow::Result<()> {
        let mut cluster = Cluster::with_plugins(layout(1), &["preimage-evm"]).await?;
        cluster.add_gateway("g1", VERIFIES, None).await?;
        let params = cluster.server("c1")?.data_dir().join("params");
        let run = |line: &str| cli::aureole_with(&params, None, cluster.folder(), line.split(' '));
        fs::write(
            cluster.folder().join("own.ptau"),
            crate::ceremony::unknown_ceremony()?,
        )?;
        let refused = run("params import own.ptau")?.stderr;
        let name = refused
            .split(' ')
            .find(|word| word.len() == 64)
            .context("no fingerprint")?;
        run(&format!("params import own.ptau --trust {name}"))?.text()?;
        let client = cluster.client("g1")?;
        let mut params = client
            .plugin("preimage-evm", PATIENCE)
            .await?
            .default_params
            .context("no parameters")?;
        params["$ceremony"] = name.into();
        let task = json!({"plugin": "preimage-evm", "params": params});
        let (good, _) = eventually("the worker to get the parameters", || async {
            Ok(proved(&cluster, task.clone()).await.ok())
        })
        .await?;
        burst(&cluster, "g1", &good, 64).await?;
        assert_eq!(
            client.verify(&good).await?.trusted_ceremony.as_deref(),
            Some(name)
        );
        assert_eq!(verified(&cluster, "g1")?.0, 65);
        Ok(())
    }

    /// No challenge depends on a KZG proof's last point. So the errors of these two would cancel in a sum without weights.
    #[tokio::test]
    async fn when_the_errors_of_two_proofs_cancel_both_are_invalid() -> anyhow::Result<()> {
        use halo2_axiom::halo2curves::bn256::{Fq, G1Affine};

        let cluster = Cluster::with_plugins(layout(1), &["preimage-evm"]).await?;
        let (good, _) = proved(&cluster, json!({"plugin": "preimage-evm"})).await?;
        // Reversed, a proof for Ethereum begins with that point's y and x in little-endian order.
        let mut reversed = BASE64_STANDARD.decode(&good.proof)?;
        reversed.reverse();
        let [y, x] = [0, 1].map(|word| Fq::from_bytes(&reversed.as_chunks().0[word]).unwrap());
        let (last, error) = (G1Affine { x, y }, G1Affine::generator());
        let proofs =
            [(last + error).into(), (last - error).into(), last].map(|G1Affine { x, y }| {
                let mut proof = [&y.to_bytes()[..], &x.to_bytes(), &reversed[64..]].concat();
                proof.reverse();
                json!({"public_inputs": good.public_inputs, "proof": BASE64_STANDARD.encode(proof)})
            });
        let batch = serde_json::from_value(json!({"circuit": good.circuit, "proofs": proofs}))?;
        let report = cluster.client("c1")?.verify_batch(&batch).await?;
        let verdicts = Vec::from_iter(report.verdicts.iter().map(|it| it.valid));
        assert_eq!(verdicts, [false, false, true]);
        Ok(())
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_flood_gets_its_verdicts_while_a_verifier_a_gateway_and_the_leader_are_killed()
    -> anyhow::Result<()> {
        const CALLERS: usize = 24;
        let mut cluster = Cluster::with_plugins(layout(3), &["preimage"]).await?;
        let (good, _) = proved(&cluster, json!({"plugin": "preimage"})).await?;
        let first = cluster.add_gateway("g1", VERIFIES, None).await?;
        let url = balanced([first, cluster.add_gateway("g2", VERIFIES, None).await?]).await?;
        let (sent, stop) = (
            Arc::new(AtomicUsize::new(0)),
            Arc::new(AtomicBool::new(false)),
        );
        let flood = tokio::spawn(try_join_all((0..CALLERS).map(|_| {
            let (url, good, sent, stop) = (url.clone(), good.clone(), sent.clone(), stop.clone());
            async move {
                let client = retrying(&url)?;
                while !stop.load(Relaxed) {
                    ask(&client, &good, sent.fetch_add(1, Relaxed)).await?;
                }
                anyhow::Ok(())
            }
        })));
        let goes_on = async || {
            let enough = sent.load(Relaxed) + 4 * CALLERS;
            eventually("more verdicts", || async {
                Ok((sent.load(Relaxed) > enough || flood.is_finished()).then_some(()))
            })
            .await
        };
        eventually("both gateways to verify", || async {
            Ok((verified(&cluster, "g1")?.0 > 0 && verified(&cluster, "g2")?.0 > 0).then_some(()))
        })
        .await?;
        cluster.kill_provers("g2")?;
        goes_on().await?;
        cluster.server_mut("g1")?.kill()?;
        goes_on().await?;
        let leader = cluster.leader().await?;
        cluster.server_mut(&leader)?.kill()?;
        goes_on().await?;
        stop.store(true, Relaxed);
        flood.await??;
        Ok(())
    }
}
