//! `kzg N`: proofs for Ethereum beside stock halo2-axiom with field arithmetic in assembly.
//!
//! By turns: stock `create_proof`, the platform's prover alone, and a node from the submission to the proof's bytes.
//! The first two run in the example `speed` of `aureole-kzg`. The circuit is a chain of halo2-base's Poseidon hashes.

use anyhow::Context as _;
use aureole_client::rest::CircuitRequest;
use aureole_tests::{Node, Options, fixture};
use serde_json::{Value, json};

use crate::beside::StockProcess;
use crate::figures::{median, rounded};
use crate::overhead::{WAIT, parts, submitted};

/// Rounds that are not counted.
const WARM_UP: u32 = 2;

/// Proofs that are verified together.
const BATCH: u32 = 64;

/// The least gas of a Groth16 verifier for one public input, by Ethereum's prices (EIP-1108, EIP-2028): the
/// transaction, 288 bytes of calldata, a multiple of a point and a sum, and four pairings.
const GROTH16_GAS: u64 = 21_000 + 288 * 16 + 6_000 + 150 + 45_000 + 4 * 34_000;

pub(crate) async fn run(rounds: u32) -> anyhow::Result<Value> {
    let node = Node::start_with(Options {
        unsafe_setup: true,
        log: "warn",
        ..Options::default()
    })?;
    node.upload(fixture("base")?).await?;
    let client = node.client()?;
    let request = CircuitRequest {
        plugin: "base".parse()?,
        params: None,
    };
    let (circuit, _) = client.put_circuit(&request, WAIT).await?;
    let circuit = client.circuit(&circuit.id, WAIT).await?;
    let gas = circuit.contract.context("the circuit has no contract")?.gas;

    let mut beside = StockProcess::start(&[])?;
    let requests = ["stock", "prover", "verify 1", &format!("verify {BATCH}")];
    let (mut times, mut proofs) = (requests.map(|_| Vec::new()), Vec::new());
    for _ in 0..WARM_UP + rounds {
        for (times, request) in times.iter_mut().zip(requests) {
            times.push(beside.time(request)?);
        }
        proofs.push(
            submitted(&client, &circuit.id, &json!({"secret": 5}))
                .await?
                .1,
        );
    }
    let proofs = proofs.split_off(WARM_UP as usize);
    let whole = median(&proofs.iter().map(|proof| proof.whole).collect::<Vec<_>>())?;
    let [stock, prover, alone, together] = times.map(|times| median(&times[WARM_UP as usize..]));
    let (stock, prover, alone, together) = (stock?, prover?, alone?, together? / f64::from(BATCH));
    println!("verified alone in {alone:.2} ms, {BATCH} together in {together:.2} ms each");
    println!("stock {stock:.0} ms, the platform's prover {prover:.0} ms, a node {whole:.0} ms");
    Ok(json!({
        "bench": "kzg",
        "rounds": rounds,
        "stock_ms": rounded(stock),
        "ratio": rounded(whole / stock),
        "prover_ratio": rounded(prover / stock),
        "parts_ms": parts(&proofs)?,
        "verify_ms": rounded(alone),
        "batch_speedup": rounded(alone / together),
        "gas": gas,
        "gas_over_groth16": rounded(gas as f64 / GROTH16_GAS as f64),
    }))
}
