//! Contracts, compiled by solc and run in an EVM: each accepts its circuit's proofs and nothing else.

use std::{path::Path, sync::Arc};

use aureole_check::check;
use aureole_ir::{Field, Limits, PublicInput};
use aureole_kzg::{
    CONTRACT_BYTES_MAX, Contract, Forgeable, Params, ParamsDir, ProofFormat, ProvingKeys,
    VerifyingKeys,
};
use aureole_power::{K, Power};
use halo2_axiom::halo2curves::bn256::Fr;

use crate::{
    conformance::{K as RANDOM_K, params},
    degree::with_max_degree,
    evm::call,
    random::{Spec, SpecCircuit},
    record,
    wide::{self, Wide},
};

/// A few of the random circuits: with and without gates, lookups and instance columns, and with higher
/// degrees than they need (5, 8 and 27).
const SEEDS: [u64; 4] = [0, 5, 8, 27];

#[test]
fn a_contract_accepts_only_its_proof_in_its_one_encoding() {
    let name = "contract::a_contract_accepts_only_its_proof_in_its_one_encoding";
    with_max_degree(name, 6, || {
        let circuit = Power::fifth(Some(3));
        let recorded = record::circuit(&circuit, K, &circuit.instance(), false);
        let params: Arc<Params<Forgeable>> = Arc::new(Params::make_forgeable(K).unwrap());
        let proving = ProvingKeys::new(Arc::new(recorded), params).unwrap();
        let witness = record::witness(&circuit, &circuit.instance());
        let proof = proving.prove(&witness, ProofFormat::Evm).unwrap();

        let keys = proving.verifying();
        let contract = keys.contract().unwrap();
        let right = keys.calldata(&witness.public_inputs, &proof).unwrap();
        assert_eq!(right.len() as u64, contract.calldata_bytes);

        // Every part of the calldata: the input, a commitment, an evaluation, an opening.
        let mut wrong: Vec<Vec<u8>> = [31, 60, right.len() / 2, right.len() - 200, right.len() - 1]
            .into_iter()
            .map(|at| {
                let mut changed = right.clone();
                changed[at] ^= 1;
                changed
            })
            .collect();
        wrong.push([right.as_slice(), &[0]].concat());
        wrong.push([right.as_slice(), &[0; 32]].concat());
        wrong.push(right[..right.len() - 1].to_vec());
        wrong.push(Vec::new());
        // The same numbers in another encoding, with the field's modulus added. Stock snark-verifier accepts them.
        let words = 0..right.len() / 32;
        wrong.extend(words.map(|word| with_modulus_added(&right, word * 32)));

        let calls = [vec![right], wrong].concat();
        let gas = call(&contract, &calls);
        assert!(gas[0].is_some());
        assert!(gas[1..].iter().all(Option::is_none), "{gas:?}");
    });
}

#[test]
fn a_contract_for_twenty_advice_columns_still_fits_ethereum() {
    let circuit = Wide {
        secret: Some(Fr::from(3)),
    };
    let recorded = record::circuit(&circuit, wide::K, &circuit.instance(), true);
    let params: Arc<Params<Forgeable>> = Arc::new(Params::make_forgeable(wide::K).unwrap());
    let proving = ProvingKeys::new(Arc::new(recorded), params).unwrap();
    let witness = record::witness(&circuit, &circuit.instance());
    let proof = proving.prove(&witness, ProofFormat::Evm).unwrap();
    let keys = proving.verifying();
    let contract = keys.contract().unwrap();
    assert!(contract.code_bytes <= CONTRACT_BYTES_MAX);
    let right = keys.calldata(&witness.public_inputs, &proof).unwrap();
    let forged = [31, right.len() / 2, right.len() - 1].map(|at| {
        let mut forged = right.clone();
        forged[at] ^= 1;
        forged
    });
    let gas = call(&contract, &[vec![right], forged.to_vec()].concat());
    assert!(matches!(gas[..], [Some(_), None, None, None]), "{gas:?}");
}

/// The contract of a small circuit with 2^k rows and these public inputs.
fn contract_with(k: u32, inputs: &[PublicInput]) -> Contract {
    let power = Power {
        exponent: 3,
        secret: Some(7),
        claim: None,
    };
    let mut circuit = record::circuit(&power, k, &power.instance(), false)
        .circuit()
        .clone();
    circuit.public_inputs = inputs.to_vec();
    let circuit = Arc::new(circuit.check(&Limits::default()).unwrap());
    let params = Arc::new(Params::make_forgeable(k).unwrap());
    VerifyingKeys::new(circuit, params)
        .unwrap()
        .contract()
        .unwrap()
}

#[test]
fn names_that_solidity_refuses_get_an_underscore() {
    let names = ["address", "uint8", "a-b", "a_b", "proof", "days"];
    let contract = contract_with(K, &names.map(|name| PublicInput::new(name, 0, 2)));
    let members = contract
        .source
        .lines()
        .filter_map(|line| line.trim().strip_prefix("uint256[2] "));
    assert_eq!(
        String::from_iter(members),
        "address_;uint8_;a_b;a_b_;proof;days_;"
    );
    assert_eq!(call(&contract, &[Vec::new()]), [None]);
}

#[test]
fn a_contract_for_thousands_of_public_inputs_fits_ethereum_and_refuses_each_wrong_one() {
    for (k, count) in [(9, 256), (12, 4000)] {
        let power = Power {
            exponent: 3,
            secret: Some(7),
            claim: None,
        };
        let mut instance = power.instance();
        instance[0].extend((1..count).map(|row| -Fr::from(row)));
        let recorded = Arc::new(record::circuit(&power, k, &instance, false));
        let params = Arc::new(Params::make_forgeable(k).unwrap());
        let proving = ProvingKeys::new(recorded, params).unwrap();
        let witness = record::witness(&power, &instance);
        let proof = proving.prove(&witness, ProofFormat::Evm).unwrap();
        let keys = proving.verifying();
        let contract = keys.contract().unwrap();
        assert!(contract.code_bytes <= CONTRACT_BYTES_MAX);

        let right = keys.calldata(&witness.public_inputs, &proof).unwrap();
        let mut calls = vec![right.clone()];
        for row in [0, 1, count / 2, count - 1].map(|row| 32 * row as usize) {
            let mut changed = right.clone();
            changed[row + 31] ^= 2;
            calls.extend([changed, with_modulus_added(&right, row)]);
        }
        let gas = call(&contract, &calls);
        // With 4,000 inputs, the floor for calldata decides.
        assert!(
            gas[0].unwrap().abs_diff(contract.gas) <= contract.gas / 50,
            "{count}: {gas:?}, {}",
            contract.gas
        );
        assert!(gas[1..].iter().all(Option::is_none), "{count}: {gas:?}");
    }
}

#[test]
fn a_contract_that_fits_without_loops_has_none() {
    for (count, has_loops) in [(1, false), (100, false), (256, true)] {
        let contract = contract_with(9, &[PublicInput::new("values", 0, count)]);
        assert_eq!(
            contract.source.contains("calldatacopy"),
            has_loops,
            "{count}"
        );
    }
}

/// Adds the modulus to the big-endian number that begins there.
fn with_modulus_added(calldata: &[u8], at: usize) -> Vec<u8> {
    let mut changed = calldata.to_vec();
    let number = changed[at..at + 32].iter_mut().rev();
    let mut carry = 0_u16;
    for (byte, added) in number.zip(Field::Bn254Scalar.modulus()) {
        carry += u16::from(*byte) + u16::from(added);
        *byte = carry as u8;
        carry >>= 8;
    }
    assert_eq!(carry, 0, "the number fits 32 bytes");
    changed
}

mod suite_circuits {
    use super::*;

    #[test]
    fn from_a_ceremonys_file_to_a_contract_that_tells_a_proof_from_a_forged_one() {
        let folder = tempfile::tempdir().unwrap();
        let kept = ParamsDir::open(folder.path()).unwrap();
        let file = "tests/data/powersOfTau28_hez_final_08.ptau";
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(file);
        kept.import(&file, None).unwrap();

        let circuit = Power {
            exponent: 3,
            secret: Some(7),
            claim: None,
        };
        let recorded = Arc::new(record::circuit(&circuit, K, &circuit.instance(), false));
        let witness = record::witness(&circuit, &circuit.instance());
        check(&recorded, &witness).unwrap();
        let params = kept.get(recorded.shape().k).unwrap();
        let proving = ProvingKeys::new(recorded, params).unwrap();
        let proof = proving.prove(&witness, ProofFormat::Evm).unwrap();

        let keys = proving.verifying();
        let contract = keys.contract().unwrap();
        assert!(contract.source.contains("\ncontract Halo2Verifier {"));
        let right = keys.calldata(&witness.public_inputs, &proof).unwrap();
        // Another public input, and another proof.
        let forged = [31, right.len() - 1].map(|at| {
            let mut forged = right.clone();
            forged[at] ^= 1;
            forged
        });
        let gas = call(&contract, &[vec![right], forged.to_vec()].concat());
        assert!(matches!(gas[..], [Some(_), None, None]), "{gas:?}");
    }

    #[test]
    fn contracts_of_random_circuits_accept_their_proofs() {
        let name = "contract::contracts_of_random_circuits_accept_their_proofs";
        with_max_degree(name, 129, || {
            for seed in SEEDS {
                let spec = Arc::new(Spec::new(seed));
                let made = |known| SpecCircuit {
                    spec: Arc::clone(&spec),
                    known,
                };
                let recorded = record::circuit(&made(false), RANDOM_K, &spec.instance, false);
                let proving = ProvingKeys::new(Arc::new(recorded), params()).unwrap();
                let witness = record::witness(&made(true), &spec.instance);
                let proof = proving.prove(&witness, ProofFormat::Evm).unwrap();
                let keys = proving.verifying();
                let right = keys.calldata(&witness.public_inputs, &proof).unwrap();
                let mut wrong = right.clone();
                wrong[right.len() / 2] ^= 1;
                let calls = [right, wrong];
                let (contract, small) = (keys.contract(), keys.small_contract());
                for contract in [contract.unwrap(), small.unwrap()] {
                    let gas = call(&contract, &calls);
                    assert!(gas[0].is_some() && gas[1].is_none(), "{seed}: {gas:?}");
                }
            }
        });
    }
}
