//! One proof with warm keys, by turns: the platform's, stock `create_proof` as the platform builds it, and stock
//! with field arithmetic in assembly. `cargo xtask bench kzg` builds and runs it.
//!
//! The circuit is one of halo2-base. The platform has its recorded form, and checks the witness before it proves.
//! `speed ROUNDS` compares. `speed stock` proves once for each line that it reads, and prints the milliseconds:
//! the same program, built with halo2-axiom's feature `asm`, whose path is in `AUREOLE_STOCK`.
#![allow(
    clippy::expect_used,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a program for developers"
)]

#[path = "../tests/backend/stock.rs"]
#[allow(dead_code, reason = "the tests use more of it")]
mod stock;

use std::{
    io::{BufRead as _, BufReader, Write as _},
    process::{Child, ChildStdin, ChildStdout, Command, Stdio},
    sync::Arc,
    time::Instant,
};

use aureole_axiom::{Axiom, from_axiom};
use aureole_ir::{Limits, PublicInput};
use aureole_kzg::{Forgeable, Params, ProofFormat, ProvingKeys};
use aureole_prover::check;
use aureole_sdk::record;
use halo2_axiom::halo2curves::bn256::Fr;
use halo2_base::{
    gates::{
        RangeInstructions as _,
        circuit::{CircuitBuilderStage, builder::BaseCircuitBuilder},
    },
    poseidon::hasher::{PoseidonHasher, spec::OptimizedPoseidonSpec},
};
use serde_json::json;

use stock::Stock;

/// The allocator of the platform's programs.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A proof takes a second or so on two cores.
const K: u32 = 13;
/// Each hashes the one before it.
const HASHES: usize = 16;
/// Proofs that are verified together.
const BATCH: usize = 64;
/// Rounds that are not counted.
const WARM_UP: usize = 1;

/// Stock halo2-axiom in a process of its own.
struct Assembly {
    child: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
}

fn main() {
    match std::env::args().nth(1).as_deref() {
        Some("stock") => prove_for_each_line(),
        rounds => compare(rounds.map_or(15, |rounds| rounds.parse().unwrap())),
    }
}

/// The author's circuit, with its witness.
fn circuit() -> BaseCircuitBuilder<Fr> {
    let mut builder = BaseCircuitBuilder::from_stage(CircuitBuilderStage::Mock)
        .use_k(K as usize)
        .use_lookup_bits(K as usize - 1)
        .use_instance_columns(1);
    let chip = builder.range_chip();
    let ctx = builder.main(0);
    let mut hasher = PoseidonHasher::new(OptimizedPoseidonSpec::<Fr, 3, 2>::new::<8, 57, 0>());
    hasher.initialize_consts(ctx, chip.gate());
    let mut hash = ctx.load_witness(Fr::from(5));
    for _ in 0..HASHES {
        hash = hasher.hash_fix_len_array(ctx, chip.gate(), &[hash, hash]);
    }
    builder.assigned_instances[0] = vec![hash];
    builder.calculate_params(Some(9));
    builder
}

fn public(circuit: &BaseCircuitBuilder<Fr>) -> Fr {
    *circuit.assigned_instances[0][0].value()
}

/// One proof of stock halo2-axiom; the time to build the circuit does not count.
fn prove_stock(stock: &Stock<'_>) -> f64 {
    let circuit = circuit();
    let instance = vec![vec![public(&circuit)]];
    millis(|| stock.prove(circuit, &instance).unwrap()).0
}

fn prove_for_each_line() {
    let params: Params<Forgeable> = Params::make_forgeable(K).unwrap();
    let stock = Stock::new(params.halo2(), &circuit(), true);
    for line in std::io::stdin().lines() {
        line.unwrap();
        println!("{}", prove_stock(&stock));
    }
}

fn compare(rounds: usize) {
    let public = public(&circuit());
    let inputs = vec![PublicInput::new("result", 0, 1)];
    let rows = aureole_sdk::K::Fixed(K);
    let recorded = record::circuit_over(&Axiom::new(circuit()), rows, inputs).unwrap();
    let values = vec![vec![from_axiom(public)]];
    let witness = record::witness_over(&Axiom::new(circuit()), &recorded, &values).unwrap();
    let recorded = Arc::new(recorded.check(&Limits::default()).unwrap());
    let params: Arc<Params<Forgeable>> = Arc::new(Params::make_forgeable(K).unwrap());
    let keys = ProvingKeys::new(Arc::clone(&recorded), Arc::clone(&params)).unwrap();
    let stock = Stock::new(params.halo2(), &circuit(), true);
    let mut assembly = Assembly::start();

    let mut times = [const { Vec::new() }; 3];
    let mut proof = Vec::new();
    for _ in 0..WARM_UP + rounds {
        let platform = millis(|| {
            check(&recorded, &witness).unwrap();
            keys.prove(&witness, ProofFormat::Halo2).unwrap()
        });
        proof = platform.1;
        let others = [prove_stock(&stock), assembly.prove()];
        for (times, took) in times.iter_mut().zip([platform.0, others[0], others[1]]) {
            times.push(took);
        }
    }
    assembly.end();
    let [platform, plain, assembly] = times.map(|mut times| median(&mut times[WARM_UP..]));
    println!(
        "k = {K}: platform {platform:.0} ms, stock {plain:.0} ms, stock with assembly {assembly:.0} ms"
    );

    let verifying = keys.verifying();
    let proofs = vec![(witness.public_inputs.as_slice(), proof.as_slice()); BATCH];
    let verify = |count: usize| {
        let mut times = [0.0; 9].map(|_| {
            let (took, results) =
                millis(|| verifying.verify_batch(&proofs[..count], ProofFormat::Halo2));
            assert!(results.iter().all(Result::is_ok));
            took / count as f64
        });
        median(&mut times)
    };
    let (alone, together) = (verify(1), verify(BATCH));
    println!("verified alone in {alone:.2} ms, {BATCH} together in {together:.2} ms each");
    let contract = verifying.contract().unwrap();
    println!(
        "{}",
        json!({
            "bench": "kzg",
            "rounds": rounds,
            "k": K,
            "platform_ms": platform,
            "stock_ms": plain,
            "stock_assembly_ms": assembly,
            "ratio": platform / assembly,
            "over_plain": platform / plain,
            "verify_ms": alone,
            "batch_speedup": alone / together,
            "gas": contract.gas,
        })
    );
}

/// What the work took, in milliseconds.
fn millis<T>(work: impl FnOnce() -> T) -> (f64, T) {
    let begun = Instant::now();
    let result = work();
    (begun.elapsed().as_secs_f64() * 1e3, result)
}

fn median(times: &mut [f64]) -> f64 {
    times.sort_by(f64::total_cmp);
    times[times.len() / 2]
}

// === impl Assembly ===

impl Assembly {
    /// Starts the program, which ends with its input.
    fn start() -> Self {
        let program = std::env::var_os("AUREOLE_STOCK")
            .expect("AUREOLE_STOCK names no program; `cargo xtask bench kzg` builds one");
        let mut child = Command::new(program)
            .arg("stock")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        Self {
            input: child.stdin.take().unwrap(),
            output: BufReader::new(child.stdout.take().unwrap()),
            child,
        }
    }

    fn end(mut self) {
        drop(self.input);
        self.child.wait().unwrap();
    }

    fn prove(&mut self) -> f64 {
        let mut line = String::new();
        self.input.write_all(b"\n").unwrap();
        self.output.read_line(&mut line).unwrap();
        line.trim().parse().unwrap()
    }
}
