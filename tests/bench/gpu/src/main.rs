//! Times our prover on a GPU, halo2-axiom-gpu and our prover on the processor. See `README.md`.

mod card;
mod peer;
mod proofs;
mod steps;
mod tasks;

use std::{fs, path::Path, thread};

use anyhow::Context as _;
use aureole_kernels::Arithmetic;
use clap::Parser;
use serde_json::{Value, json};

use crate::{card::Card, proofs::Prepared, tasks::Tasks};

#[global_allocator]
static ALLOCATOR: aureole_allocator::Allocator = aureole_allocator::Allocator;

/// The circuits of the table, and then those around the size from which a card is faster than the processor.
const CIRCUITS: [&str; 4] = ["hashes-18", "ecdsa-18", "base-22", "aggregation-20"];
const SMALL_CIRCUITS: [&str; 10] = [
    "hashes-11",
    "hashes-12",
    "hashes-13",
    "hashes-14",
    "hashes-15",
    "base-11",
    "base-12",
    "base-13",
    "base-14",
    "base-15",
];

const TASKS: Tasks = Tasks {
    gpus: "all",
    base: "ecdsa-18",
    circom: "email",
};

/// What the emulated device does in a few minutes.
const EMULATED_CIRCUITS: [&str; 2] = ["hashes-11", "base-9"];
const EMULATED_TASKS: Tasks = Tasks {
    gpus: "emulated",
    base: "base-9",
    circom: "shapes",
};

/// Prints its progress on standard error, and its figures as one line of JSON
#[derive(Parser)]
struct Arguments {
    /// Measure only the proofs of these circuits, each as KIND-K. The kinds are hashes, ecdsa, base and aggregation
    circuits: Vec<String>,
    /// Measure only the tasks through a node
    #[arg(long, conflicts_with = "circuits")]
    tasks: bool,
    /// Use the emulated device, small circuits and no peer
    #[arg(long)]
    emulated: bool,
    /// Leave out the peer
    #[arg(long)]
    no_peer: bool,
    /// Timed proofs on the card, by each prover
    #[arg(long, default_value_t = 9)]
    rounds: usize,
    /// Timed proofs of a large circuit on the processor, and timed tasks
    #[arg(long, default_value_t = 3)]
    slow_rounds: usize,
}

fn median(seconds: &[f64]) -> Option<f64> {
    let mut sorted = seconds.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted.get(sorted.len() / 2).copied()
}

/// With a folder for its parameters, the peer takes part.
fn proofs(
    card: &Card,
    names: &[&str],
    peer_folder: Option<&Path>,
    rounds: [usize; 2],
) -> anyhow::Result<Vec<Value>> {
    // Nothing is timed yet, so all circuits and keys are made at once.
    let prepared = thread::scope(|scope| {
        let threads = names
            .iter()
            .map(|name| scope.spawn(move || Prepared::new(name, peer_folder)));
        let threads = Vec::from_iter(threads).into_iter();
        Vec::from_iter(threads.map(|thread| thread.join().expect("it has printed its panic")))
    });
    let rows = names.iter().zip(prepared).map(|(name, prepared)| {
        let row = prepared
            .and_then(|it| it.measure(card, rounds))
            .context(name.to_string())?;
        let [ours, peer, processor] = ["card", "peer", "processor"].map(|side| &row[side]);
        eprintln!(
            "{name}: {ours} s on the card, {peer} s by the peer, {processor} s on the processor"
        );
        Ok(row)
    });
    rows.collect()
}

fn main() -> anyhow::Result<()> {
    let Arguments {
        circuits,
        tasks,
        emulated,
        no_peer,
        rounds,
        slow_rounds,
    } = Arguments::parse();
    let (card, folder) = (Card::open(emulated)?, tempfile::tempdir()?);
    let cpuinfo = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let processor = cpuinfo
        .lines()
        .find_map(|line| line.strip_prefix("model name")?.split_once(": "));
    let mut figures = json!({
        "bench": "gpu",
        "card": card.name(),
        "processor": processor.map(|(_, name)| name),
        "cores": thread::available_parallelism()?.get(),
        "arithmetic": Arithmetic::fastest().name(),
    });

    if !tasks {
        let names = match (circuits.is_empty(), emulated) {
            (false, _) => Vec::from_iter(circuits.iter().map(String::as_str)),
            (true, true) => EMULATED_CIRCUITS.to_vec(),
            (true, false) => CIRCUITS.to_vec(),
        };
        let peer_folder = (!emulated && !no_peer).then_some(folder.path());
        figures["circuits"] = proofs(&card, &names, peer_folder, [rounds, slow_rounds])?.into();
    }
    if !tasks && circuits.is_empty() && !emulated {
        figures["small_circuits"] = proofs(&card, &SMALL_CIRCUITS, None, [rounds; 2])?.into();
    }
    if circuits.is_empty() {
        let tasks = if emulated { EMULATED_TASKS } else { TASKS };
        figures["tasks"] = tasks.measure(folder.path(), slow_rounds)?;
    }
    println!("{figures}");
    Ok(())
}
