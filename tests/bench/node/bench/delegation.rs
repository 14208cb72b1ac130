//! `delegation N`: a node's whole processor time for a circuit of others, over their own proof with Zakura.
//!
//! Both sides start from a wallet's note, so the witness counts for both. The crate's verifier judges the node's proofs.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, ensure};
use aureole_tests::{Node, Options, build_plugin};
use serde_json::{Value, json};

use crate::figures::{median, rounded, seconds};

/// Proofs of each side in one turn. Linux counts processor time in hundredths of a second.
const PROOFS: u32 = 3;

pub(crate) async fn run(rounds: u32) -> anyhow::Result<Value> {
    let component = build_plugin("bench/voting/plugin")?;
    // The crate asks for a newer Rust than it needs.
    let mut peer = Command::new(env!("CARGO"))
        .args(["run", "--release", "--locked", "--ignore-rust-version"])
        .arg("--manifest-path=tests/bench/voting/Cargo.toml")
        .arg("--target-dir=target/voting")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    ask(&mut peer, &[])?;
    let node = Node::start_with(Options::as_by_default())?;
    node.upload(component).await?;
    let circuit = node.circuit("delegation", json!({})).await?;
    let prove = async || {
        let task = node.submit(&circuit.id, json!({})).await?;
        node.done(&task.id).await
    };
    // After these the node has its tables.
    for _ in 0..PROOFS {
        let proof = node.client()?.proof(&prove().await?.id).await?;
        ask(&mut peer, &proof).context("the crate's verifier refuses our proof")?;
    }

    // The node's time is read only once a round, so it includes the masks that the node makes while it waits.
    let totals = |peer: &Child| anyhow::Ok([seconds(node.id())?, seconds(peer.id())?]);
    let (mut before, mut ratios) = (totals(&peer)?, Vec::new());
    for round in 1..=rounds {
        let mut witness = 0.0;
        for _ in 0..PROOFS {
            let times = prove().await?.timings_ms;
            witness += times.and_then(|times| times.witness).unwrap_or_default();
            ask(&mut peer, &[])?;
        }
        let after = totals(&peer)?;
        let [ours, theirs] = [0, 1].map(|side| (after[side] - before[side]) / f64::from(PROOFS));
        println!(
            "round {round}, processor seconds: the node {ours:.2} with {:.0} ms for the witness, Zakura {theirs:.2}",
            witness / f64::from(PROOFS)
        );
        ratios.push(ours / theirs);
        before = after;
    }
    // This closes its input, which ends it.
    peer.wait()?;
    Ok(json!({"bench": "delegation", "ratio": rounded(median(&ratios)?)}))
}

/// Sends a proof, which the peer verifies. If the proof is empty, the peer makes one of its own.
fn ask(peer: &mut Child, proof: &[u8]) -> anyhow::Result<()> {
    let pipes = peer.stdin.as_mut().zip(peer.stdout.as_mut());
    let (input, output) = pipes.context("the peer has no pipes")?;
    writeln!(input, "{}", hex::encode(proof))?;
    let answer = BufReader::new(output).skip_until(b'\n')?;
    ensure!(answer > 0, "the peer ended");
    Ok(())
}
