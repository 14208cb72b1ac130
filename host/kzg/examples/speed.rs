//! The parts of `cargo xtask bench kzg` that need halo2-axiom. It answers each line of its input with a number.
//!
//! | line | answer |
//! |---|---|
//! | `stock` | milliseconds for stock `create_proof` of the author's circuit |
//! | `prover` | milliseconds for the platform's check and proof of the recorded circuit |
//! | `verify N` | milliseconds for verifying N proofs together |
#![allow(
    clippy::panic,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a program for developers"
)]

#[path = "../tests/backend/stock.rs"]
#[allow(dead_code, reason = "the tests use more of it")]
mod stock;

use std::{sync::Arc, time::Instant};

use aureole_base::Work;
use aureole_check::check;
use aureole_kzg::{Params, ProofFormat, ProvingKeys};
use aureole_sdk::{Over, bn254::Fr, native};
use halo2_base::gates::circuit::CircuitBuilderStage;

use stock::Stock;

/// The allocator of the platform's programs.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const PARAMS: &str = r#"{"work": "hashes"}"#;

fn main() {
    let params = Arc::new(Params::make_forgeable(Work::K).unwrap());
    let shape = Work::Hashes.circuit(CircuitBuilderStage::Keygen, 5);
    let stock = Stock::new(params.halo2(), &shape, true);
    let circuit = Arc::new(native::check::<Over<Work, Fr>>(PARAMS).unwrap());
    let witness = native::witness::<Over<Work, Fr>>(PARAMS, r#"{"secret": 5}"#).unwrap();
    let keys = ProvingKeys::new(Arc::clone(&circuit), Arc::clone(&params)).unwrap();
    let verifying = keys.verifying();
    let proof = keys.prove(&witness, ProofFormat::Evm).unwrap();

    for line in std::io::stdin().lines() {
        let took = match line.unwrap().split(' ').collect::<Vec<_>>()[..] {
            ["stock"] => {
                // halo2-base's fastest way, and building the circuit does not count.
                let circuit = Work::Hashes.circuit(CircuitBuilderStage::Prover, 5);
                let instance = [vec![*circuit.assigned_instances[0][0].value()]];
                let circuit = circuit.use_params(shape.config_params.clone());
                let circuit = circuit.use_break_points(shape.break_points());
                millis(|| drop(stock.prove(circuit, &instance).unwrap()))
            }
            ["prover"] => millis(|| {
                check(&circuit, &witness).unwrap();
                keys.prove(&witness, ProofFormat::Evm).unwrap();
            }),
            ["verify", count] => {
                let proofs = vec![(&*witness.public_inputs, &*proof); count.parse().unwrap()];
                millis(|| {
                    let results = verifying.verify_batch(&proofs, ProofFormat::Evm);
                    assert!(results.iter().all(Result::is_ok));
                })
            }
            ref other => panic!("unknown request {other:?}"),
        };
        println!("{took}");
    }
}

fn millis(work: impl FnOnce()) -> f64 {
    let begun = Instant::now();
    work();
    begun.elapsed().as_secs_f64() * 1e3
}
