//! Threat 23: one tenant floods the node with junk verifications or input checks, while others send
//! requests and prove.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::rest::{Role, Sharing};
use aureole_tests::{Node, Options, http, key_of, preimage_input};
use serde_json::{Value, json};

use crate::neighbour::is_unharmed;

/// Connections that send junk at the same time. Their tenant's queue has room for all.
const CONNECTIONS: usize = 10;

/// Proofs of a batch: each takes the verifier milliseconds, all of them half a second.
const BATCH: usize = 16;

/// Verdicts that a neighbour asks for meanwhile, and proofs that are made.
const NEIGHBOURS: u64 = 2;

/// Checks that a neighbour asks for meanwhile.
const CHECKS: u32 = 10;

/// Sends a document under a key.
fn post(url: &str, key: &str, path: &str, body: &str) -> anyhow::Result<http::Answer> {
    let bearer = format!("Bearer {key}");
    let headers = [
        ("authorization", bearer.as_str()),
        ("content-type", "application/json"),
    ];
    http::send(url, "POST", path, &headers, body.as_bytes())
}

/// Sends the same document until told to stop, and counts the answers by their status.
fn flood(
    [url, key, path, body]: [&str; 4],
    is_right: fn(&Value) -> bool,
    stop: &AtomicBool,
) -> anyhow::Result<BTreeMap<u16, u32>> {
    let mut answers = BTreeMap::new();
    while !stop.load(Ordering::Relaxed) {
        let answer = post(url, key, path, body)?;
        match answer.status {
            200 => ensure!(is_right(&answer.json()?), "{answer:?}"),
            503 => {
                ensure!(answer.json()?["code"] == "node.busy", "{answer:?}");
                ensure!(answer.header("retry-after").is_some(), "{answer:?}");
            }
            _ => anyhow::bail!("a flood was answered {answer:?}"),
        }
        *answers.entry(answer.status).or_default() += 1;
    }
    Ok(answers)
}

/// A neighbour's verdict and a proof, over and over; each is good and none is told to wait.
fn works(url: &str, key: &str, claim: &Value) -> anyhow::Result<()> {
    for number in 0..NEIGHBOURS {
        let answer = post(url, key, "/api/v1/proofs/verify", &claim.to_string())?;
        ensure!(
            answer.status == 200 && answer.json()?["valid"] == true,
            "the neighbour's verdict: {answer:?}"
        );
        let input = preimage_input(number).to_string();
        let answer = http::post_json(url, "/api/v1/tasks/preimage?wait=60s", &input)?;
        ensure!(
            answer.json()?["state"] == "done",
            "the neighbour's proof: {answer:?}"
        );
    }
    Ok(())
}

/// Works while others flood, and says how often those were answered by which status.
fn beside_a_flood(
    flooded: [&str; 4],
    is_right: fn(&Value) -> bool,
    works: impl FnOnce() -> anyhow::Result<()>,
) -> anyhow::Result<BTreeMap<u16, u32>> {
    let stop = AtomicBool::new(false);
    let (answers, worked) = thread::scope(|scope| {
        let floods: Vec<_> = (0..CONNECTIONS)
            .map(|_| scope.spawn(|| flood(flooded, is_right, &stop)))
            .collect();
        let worked = works();
        stop.store(true, Ordering::Relaxed);
        let floods = floods.into_iter().map(|flood| flood.join());
        (floods.collect::<Vec<_>>(), worked)
    });
    worked?;
    let mut all = BTreeMap::new();
    for counted in answers {
        for (status, count) in counted.map_err(|_| anyhow::anyhow!("a flood panicked"))?? {
            *all.entry(status).or_insert(0) += count;
        }
    }
    Ok(all)
}

#[tokio::test]
async fn junk_of_one_tenant_keeps_no_other_from_a_verdict_nor_from_a_proof() -> anyhow::Result<()> {
    let options = Options {
        unlimited: true,
        ..Options::default()
    };
    let node = Node::start_with(options)?.having(&["preimage"]).await?;
    let client = node.client()?;
    client.share_plugin("preimage", &Sharing::Public).await?;
    let task = client.submit_to("preimage", &preimage_input(1)).await?;
    node.done(&task.id).await?;
    let task = http::get(node.url(), &format!("/api/v1/tasks/{}", task.id))?.json()?;
    let (circuit, proof) = (&task["circuit"], &task["proof"]["base64"]);
    let proof = proof.as_str().context("no proof")?;
    // Another first point: as long as a proof, and none.
    let junk = format!("AAAA{}", &proof[4..]);
    let junk = json!({"public_inputs": task["public_inputs"], "proof": junk});
    let junk = json!({"circuit": circuit, "proofs": vec![junk; BATCH]}).to_string();
    let claim = json!({"circuit": circuit, "public_inputs": task["public_inputs"], "proof": proof});
    let hostile = key_of(node.url(), "hostile", Role::Submitter).await?.secret;
    let beside = key_of(node.url(), "beside", Role::Submitter).await?.secret;
    let path = "/api/v1/proofs/verify:batch";
    let all = beside_a_flood(
        [node.url(), &hostile, path, &junk],
        |report| report["valid"] == false,
        || works(node.url(), &beside, &claim),
    )?;
    eprintln!("{BATCH} proofs of junk at a time were answered by status: {all:?}");
    ensure!(
        all.keys().eq(&[200]),
        "the flood did not wait in its queue: {all:?}"
    );
    is_unharmed(&node)
}

#[tokio::test]
async fn checks_of_one_tenant_keep_no_other_from_a_check() -> anyhow::Result<()> {
    let options = Options {
        unlimited: true,
        ..Options::default()
    };
    let node = Node::start_with(options)?.having(&["preimage"]).await?;
    let client = node.client()?;
    client.share_plugin("preimage", &Sharing::Public).await?;
    let plugin = client.plugin("preimage", Duration::ZERO).await?;
    let circuit = plugin.default_circuit.context("no default circuit")?;
    let path = format!("/api/v1/circuits/{circuit}/check");
    let check = json!({"input": preimage_input(1)}).to_string();
    let hostile = key_of(node.url(), "hostile", Role::Submitter).await?.secret;
    let beside = key_of(node.url(), "beside", Role::Submitter).await?.secret;
    let all = beside_a_flood(
        [node.url(), &hostile, &path, &check],
        |report| report["satisfied"] == true,
        || {
            for _ in 0..CHECKS {
                let answer = post(node.url(), &beside, &path, &check)?;
                ensure!(answer.status == 200, "the neighbour's check: {answer:?}");
                ensure!(answer.json()?["satisfied"] == true, "{answer:?}");
            }
            Ok(())
        },
    )?;
    eprintln!("checks of a flood were answered by status: {all:?}");
    ensure!(
        all.keys().eq(&[200]),
        "the flood did not wait in its queue: {all:?}"
    );
    is_unharmed(&node)
}
