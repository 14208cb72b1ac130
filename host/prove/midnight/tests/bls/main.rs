//! What Midnight's backend promises beyond the registry's suite.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod ceremony;
mod sample;
mod tables;

use std::{collections::BTreeSet, path::Path};

use aureole_backend::{Backend as _, JobWitness, Options, ProofJob, ProverKind, WarmKeys as _};
use aureole_ir::{CheckedCircuit, Circuit, Denominator, FieldElement, Limits, Witness};
use aureole_midnight::{Midnight, ParamsDir, constraint_system};
use aureole_plonk::Randomness;
use rand_chacha::ChaCha20Rng;
use rand_core::{RngCore as _, SeedableRng as _};

const PROVERS: [ProverKind; 2] = [ProverKind::Aureole, ProverKind::Stock];

fn backend(prover: ProverKind) -> Midnight {
    let params = ParamsDir::within(Path::new(env!("CARGO_TARGET_TMPDIR")));
    Midnight::new(
        params.forgeable(),
        Options {
            prover,
            ..Options::new(1 << 30)
        },
    )
}

fn circuit(change: fn(&mut Circuit)) -> CheckedCircuit {
    let mut circuit = sample::circuit();
    change(&mut circuit);
    circuit.check(&Limits::default()).unwrap()
}

fn element(number: u64) -> FieldElement {
    FieldElement::from_limbs([number, 0, 0, 0])
}

/// Claims that 2 * (15 / 5) is the product.
fn witness(product: u64) -> JobWitness<'static> {
    JobWitness::owned(Witness {
        advice_rows: vec![1, 1, 1, 0, 0, 0, 0, 0],
        advice_values: [2, 15, product].map(|it| element(it).0).concat(),
        denominators: vec![Denominator {
            column: 1,
            row: 0,
            value: element(5),
        }],
        public_inputs: element(product).0.into(),
    })
}

fn holds(backend: &Midnight, circuit: &CheckedCircuit, product: u64, proof: &[u8]) -> bool {
    backend
        .verify_batch(circuit, &[(&element(product).0, proof)])
        .unwrap()[0]
        .is_valid()
}

/// Seeded bytes, of which one may be changed.
#[derive(Default)]
struct Tape {
    lengths: Vec<usize>,
    changed: Option<usize>,
}

impl Randomness for Tape {
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), aureole_plonk::Error> {
        let start: usize = self.lengths.iter().sum();
        self.lengths.push(bytes.len());
        ChaCha20Rng::seed_from_u64(start as u64).fill_bytes(bytes);
        for (place, byte) in (start..).zip(bytes) {
            // Midnight's prover would draw again after a value above the modulus.
            *byte = (*byte & 0x3f) ^ u8::from(self.changed == Some(place));
        }
        Ok(())
    }
}

#[test]
fn our_prover_draws_as_many_blinding_values_as_midnights_and_each_reaches_the_proof() {
    let (backend, circuit) = (backend(ProverKind::Aureole), circuit(|_| ()));
    let prove = |stock, changed| {
        let mut tape = Tape {
            changed,
            ..Tape::default()
        };
        let proof = backend
            .prove_with(&circuit, witness(6), stock, &mut tape)
            .unwrap()
            .bytes;
        assert!(holds(&backend, &circuit, 6, &proof), "{changed:?}");
        (proof, tape.lengths)
    };
    // Their value is four words, but the mask's values come from seeds. Ours is 64 bytes.
    let words = prove(true, None)
        .1
        .into_iter()
        .filter(|length| *length == 8);
    let values = words.count() / 4 + circuit.shape().rows as usize;
    let (first, lengths) = prove(false, None);
    assert_eq!(lengths.iter().sum::<usize>(), 64 * values);
    assert_eq!(prove(false, None).0, first);
    let mut proofs = BTreeSet::from([first]);
    for value in 0..values {
        assert!(
            proofs.insert(prove(false, Some(64 * value)).0),
            "value {value} is lost"
        );
    }
}

#[test]
fn midnights_verifier_accepts_the_proofs_of_both_provers_only_for_a_true_claim() {
    let circuit = circuit(|_| ());
    for backend in PROVERS.map(backend) {
        for product in [6, 7] {
            let proof = backend
                .create_proof(&circuit, ProofJob::new([witness(product)]))
                .unwrap()
                .bytes;
            assert_eq!(holds(&backend, &circuit, product, &proof), product == 6);
            assert!(!holds(
                &backend,
                &circuit,
                product,
                &vec![0xff; proof.len()]
            ));
        }
        let error = backend
            .create_proof(&circuit, ProofJob::new([witness(6), witness(6)]))
            .unwrap_err();
        assert!(error.to_string().contains("one witness"), "{error}");
    }
}

#[test]
fn a_circuit_gets_no_keys_unless_they_equal_the_verifying_key_that_came_with_it() {
    for (circuit, words) in [
        (
            circuit(|it| it.layout.fixed_cells[0].row = 1),
            "the circuit's own key",
        ),
        (
            circuit(|it| it.layout.copies.clear()),
            "the circuit's own key",
        ),
        (
            circuit(|it| it.public_inputs[0].rows = 2),
            "the circuit's own key",
        ),
        (
            circuit(|it| drop(it.constraint_system.gates.remove(0))),
            "another constraint system",
        ),
    ] {
        for backend in PROVERS.map(backend) {
            let error = backend.keygen(&circuit).unwrap_err();
            assert_eq!(error.code(), "circuit.backend");
            assert!(error.to_string().contains(words), "{error}");
            assert_eq!(backend.warm(), []);
        }
    }
    assert!(constraint_system([1; 17]).is_err());
}

#[test]
fn a_stored_key_is_read_only_if_it_is_the_circuits() {
    let (circuit, [prover, verifier]) = (circuit(|_| ()), PROVERS.map(backend));
    let key = prover.export_key(&circuit).unwrap().unwrap();
    let mut damaged = key.clone();
    damaged.bytes[17] ^= 2;
    verifier.import_key(&circuit, damaged);
    verifier.verifying_key(&circuit).unwrap_err();
    verifier.import_key(&circuit, key);
    let proof = prover
        .create_proof(&circuit, ProofJob::new([witness(6)]))
        .unwrap()
        .bytes;
    assert!(holds(&verifier, &circuit, 6, &proof));
}

#[test]
fn missing_parameters_are_named_with_the_command_that_gets_them() {
    let folder = tempfile::tempdir().unwrap();
    let backend = Midnight::new(ParamsDir::within(folder.path()), Options::new(0));
    let error = backend.keygen(&circuit(|_| ())).unwrap_err();
    assert_eq!(error.code(), "ceremony.missing");
    assert!(
        error
            .to_string()
            .contains("params fetch 4 --ceremony midnight"),
        "{error}"
    );
}
