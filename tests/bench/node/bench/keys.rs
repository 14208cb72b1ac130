//! `keys K`: the time until a new node has the keys of a large circuit over Pasta, over stock halo2's.
//!
//! Both sides make the public parameters. The node also records the circuit in a sandbox, and makes the verifying key
//! twice: the leader with stock halo2, and the worker with our prover.

#[path = "../../large/pasta/src/lib.rs"]
#[allow(unreachable_pub, reason = "it is a crate of its own too")]
mod cubes;

use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context as _, ensure};
use aureole_tests::{Native, Node, Options, build_plugin};
use halo2_proofs::poly::commitment::Params;
use serde_json::{Value, json};

use crate::figures::rounded;

pub(crate) async fn run(k: u32) -> anyhow::Result<Value> {
    let (component, params) = (build_plugin("bench/large/pasta")?, json!({"k": k}));
    let node = Node::start_with(Options {
        own_params: true,
        ..Options::as_by_default()
    })?;
    node.upload(component).await?;
    let begun = Instant::now();
    let circuit = node.circuit("large-pasta", params.clone()).await?;
    let prove = async || {
        let task = node.submit(&circuit.id, json!({"secret": 3})).await?;
        let task = node.done(&task.id).await?;
        anyhow::Ok((task, begun.elapsed().as_secs_f64()))
    };
    // The leader makes its key beside the first proof. So the keys take what a first task takes more than a warm one.
    let [(task, first), (_, second), (_, third)] = [prove().await?, prove().await?, prove().await?];
    let ours = first - (third - second);
    let proof = node.client()?.proof(&task.id).await?;
    drop(node);

    let begun = Instant::now();
    let public = Arc::new(Params::new(k));
    let parameters = begun.elapsed().as_secs_f64();
    let native = Native::<cubes::Cubes>::with(&params, public)?;
    let stock = begun.elapsed().as_secs_f64();
    let shown = task.public_inputs.context("the task shows no inputs")?;
    ensure!(
        native.verifies(&native.instance(&shown)?, &proof),
        "stock halo2 refuses our proof"
    );
    println!("the node's keys take {ours:.1} s of the {first:.1} s until its first proof");
    println!("stock's take {stock:.1} s, of which {parameters:.1} s are for parameters");
    Ok(json!({"bench": "keys", "k": k, "ratio": rounded(ours / stock)}))
}
