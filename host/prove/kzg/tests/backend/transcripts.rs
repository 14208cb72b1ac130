//! Each transcript, judged by the types of halo2-axiom and snark-verifier as the manual uses them.

use aureole_backend::{Backend as _, JobWitness, ProofJob, Verdict};
use aureole_ir::{CheckedCircuit, Circuit, Limits, Transcript};
use aureole_kzg::{Halo2Kzg, Params, UnsafeSetup};
use aureole_sdk::phases;
use aureole_shuffle::{K, Shuffle};
use halo2_axiom::halo2curves::bn256::Fr;

use crate::{manual::verify, record, stock::Stock};

const ALL: [Transcript; 3] = [
    Transcript::Keccak,
    Transcript::Poseidon,
    Transcript::Blake2b,
];

/// It has two phases, so its witness depends on the transcript too.
const AUTHOR: Shuffle = Shuffle {
    hidden: [9, 200, 9, 1],
    shown: [1, 9, 9, 200],
    fault: None,
};

fn circuit(transcript: Transcript) -> CheckedCircuit {
    let mut circuit = record::circuit(&AUTHOR, K, &AUTHOR.instance(), false)
        .circuit()
        .clone();
    circuit.backend = circuit.backend.with_transcript(transcript);
    assert_eq!(Circuit::decode(&circuit.encode()).unwrap(), circuit);
    circuit.check(&Limits::default()).unwrap()
}

fn backend() -> Halo2Kzg<UnsafeSetup> {
    Halo2Kzg::new(UnsafeSetup::default(), 1 << 26)
}

fn prove(backend: &Halo2Kzg<UnsafeSetup>, circuit: &CheckedCircuit, stock: bool) -> Vec<u8> {
    let witness = || record::witness(&AUTHOR, &AUTHOR.instance());
    let first = witness();
    let mut job = ProofJob::new([JobWitness::borrowed(&first)]);
    job.second = Box::new(|drawn| {
        circuit
            .join_phases(&first, &phases::second(drawn, witness))
            .ok()
    });
    job.stock = stock;
    backend.create_proof(circuit, job).unwrap().bytes
}

#[test]
fn the_authors_verifier_accepts_both_provers_with_the_chosen_transcript_and_no_other() {
    let (backend, params) = (backend(), Params::make_forgeable(K).unwrap());
    let author = Stock::new(params.halo2(), &AUTHOR, false);
    let (right, wrong) = (AUTHOR.instance().concat(), [Fr::one(); 4]);
    for transcript in ALL {
        for stock in [false, true] {
            let proof = prove(&backend, &circuit(transcript), stock);
            let accepts = |instance: &[Fr]| {
                ["keccak", "poseidon", "blake2b"]
                    .map(|hash| verify(params.halo2(), author.key(), &[instance], &proof, hash))
            };
            assert_eq!(accepts(&right), ALL.map(|other| other == transcript));
            assert_eq!(accepts(&wrong), [false; 3]);
        }
    }
}

#[test]
fn a_proof_is_valid_only_under_its_own_transcript_and_in_one_encoding() {
    let (backend, circuits) = (backend(), ALL.map(circuit));
    let public = record::bytes(AUTHOR.instance().iter().flatten());
    let is_valid = |circuit, proof: &[u8]| {
        backend.verify_batch(circuit, &[(&public, proof)]).unwrap() == [Verdict::Valid]
    };
    for circuit in &circuits {
        let mut proof = prove(&backend, circuit, false);
        for other in &circuits {
            assert_eq!(is_valid(other, &proof), std::ptr::eq(circuit, other));
        }
        // The flag for infinity in the first point, which halo2curves ignores.
        proof[31] ^= 0x80;
        assert!(!is_valid(circuit, &proof));
    }
}

#[test]
fn only_keccak_has_a_contract_and_the_others_name_their_parameters_without_one() {
    let (backend, [keccak, others @ ..]) = (backend(), ALL.map(circuit));
    let cost = backend.contract(&keccak).unwrap().unwrap().cost;
    assert_eq!(backend.setup(&keccak).unwrap(), None);
    let key = |circuit| backend.verifying_key(circuit).unwrap();
    for circuit in &others {
        assert_eq!(backend.contract(circuit).unwrap(), None);
        let setup = backend.setup(circuit).unwrap().unwrap();
        assert_eq!(
            (&setup.params_digest, setup.forgeable),
            (&cost.params_digest, true)
        );
        assert_eq!(key(circuit).pinned_sha256, key(&keccak).pinned_sha256);
        assert_ne!(key(circuit).key_digest, key(&keccak).key_digest);
    }
}

#[test]
fn the_manual_shows_the_verifier_of_these_tests() {
    let (_, code) = include_str!("manual.rs").split_once("\n\n").unwrap();
    assert!(include_str!("../../../../../docs/ethereum.md").contains(code));
}
