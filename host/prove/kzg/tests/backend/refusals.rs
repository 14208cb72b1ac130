//! What this crate refuses, and stock halo2-axiom does not.

use std::{path::Path, sync::Arc};

use aureole_check::{Fault, check};
use aureole_ir::{Backend, CheckedCircuit, Field, Limits};
use aureole_kzg::{Error, Forgeable, Params, ParamsDir, ProofFormat, ProvingKeys, VerifyingKeys};
use aureole_power::{K, Power};

use crate::{degree::with_max_degree, record, stock::Stock};

fn params(k: u32) -> Arc<Params<Forgeable>> {
    Arc::new(Params::make_forgeable(k).unwrap())
}

fn recorded(circuit: &Power) -> Arc<CheckedCircuit> {
    Arc::new(record::circuit(circuit, K, &circuit.instance(), false))
}

fn square(secret: u64) -> Power {
    Power {
        exponent: 2,
        secret: Some(secret),
        claim: None,
    }
}

/// Proves for one verifier or the other.
fn proof(keys: &ProvingKeys<Forgeable>, of: &Power, format: ProofFormat) -> Result<Vec<u8>, Error> {
    keys.prove(&record::witness(of, &of.instance()), format)
}

#[test]
fn a_proof_has_one_length_where_stock_halo2_axiom_takes_trailing_bytes() {
    let (circuit, params) = (square(3), params(K));
    let keys = ProvingKeys::new(recorded(&circuit), Arc::clone(&params)).unwrap();
    let inputs = record::bytes(circuit.instance().iter().flatten());
    for format in [ProofFormat::Halo2, ProofFormat::Evm] {
        let right = proof(&keys, &circuit, format).unwrap();
        let verify = |proof: &[u8]| keys.verifying().verify(&inputs, proof, format);
        verify(&right).unwrap();
        let longer = [right.as_slice(), &[0; 32]].concat();
        for wrong in [&longer, &right[1..], &[]] {
            assert_eq!(verify(wrong).unwrap_err().code(), "proof.length");
        }
        if format == ProofFormat::Halo2 {
            let stock = Stock::new(params.halo2(), &circuit, false);
            assert!(stock.verifies(&circuit.instance(), &longer));
        }
    }
}

#[test]
fn in_a_batch_each_proof_that_does_not_hold_is_found() {
    let keys = ProvingKeys::new(recorded(&square(3)), params(K)).unwrap();
    let few: Vec<(Vec<u8>, Vec<u8>)> = (0..7)
        .map(|secret| {
            let circuit = square(secret);
            let inputs = record::bytes(circuit.instance().iter().flatten());
            (inputs, proof(&keys, &circuit, ProofFormat::Halo2).unwrap())
        })
        .collect();
    // So many that several threads verify a part each.
    let proofs: Vec<_> = few.iter().cycle().take(40).cloned().collect();
    let verify = |proofs: &[(Vec<u8>, Vec<u8>)]| {
        let proofs: Vec<(&[u8], &[u8])> = proofs
            .iter()
            .map(|(inputs, proof)| (inputs.as_slice(), proof.as_slice()))
            .collect();
        let results = keys.verifying().verify_batch(&proofs, ProofFormat::Halo2);
        let codes = results
            .into_iter()
            .map(|result| result.err().map(|error| error.code()));
        codes.collect::<Vec<_>>()
    };
    assert_eq!(verify(&proofs), [None; 40]);
    assert!(verify(&[]).is_empty());

    let mut some_wrong = proofs;
    some_wrong[1].1.pop();
    // Another proof's input.
    some_wrong[33].0 = some_wrong[34].0.clone();
    let mut expected = [None; 40];
    expected[1] = Some("proof.length");
    expected[33] = Some("proof.invalid");
    assert_eq!(verify(&some_wrong), expected);
}

#[test]
fn public_inputs_have_one_number_and_one_encoding() {
    let circuit = square(3);
    let keys = ProvingKeys::new(recorded(&circuit), params(K)).unwrap();
    let proof = proof(&keys, &circuit, ProofFormat::Halo2).unwrap();
    let code = |inputs: &[u8]| {
        let verified = keys.verifying().verify(inputs, &proof, ProofFormat::Halo2);
        verified.unwrap_err().code()
    };
    assert_eq!(code(&[]), "public_inputs.length");
    assert_eq!(code(&[0; 64]), "public_inputs.length");
    assert_eq!(code(&[0; 32]), "proof.invalid");
    // Nine and the modulus: the same number to a verifier that reduces it.
    let mut nine = Field::Bn254Scalar.modulus();
    nine[0] += 9;
    assert_eq!(code(&nine), "public_inputs.field_non_canonical");
}

#[test]
fn a_degree_that_this_process_would_cut_is_refused_by_name() {
    let name = "refusals::a_degree_that_this_process_would_cut_is_refused_by_name";
    with_max_degree(name, 5, || {
        let error = VerifyingKeys::new(recorded(&Power::fifth(Some(3))), params(K)).unwrap_err();
        assert_eq!(error.code(), "prover.max_degree");
        assert!(error.to_string().contains("MAX_DEGREE=6"), "{error}");
    });
}

#[test]
fn with_that_degree_allowed_the_same_circuit_is_proved() {
    let name = "refusals::with_that_degree_allowed_the_same_circuit_is_proved";
    with_max_degree(name, 6, || {
        let circuit = Power::fifth(Some(3));
        let keys = ProvingKeys::new(recorded(&circuit), params(K)).unwrap();
        let proof = proof(&keys, &circuit, ProofFormat::Halo2).unwrap();
        let inputs = record::bytes(circuit.instance().iter().flatten());
        let verified = keys.verifying().verify(&inputs, &proof, ProofFormat::Halo2);
        verified.unwrap();
    });
}

#[test]
fn a_witness_that_does_not_satisfy_is_explained_and_makes_no_proof_that_verifies() {
    let keys = ProvingKeys::new(recorded(&square(3)), params(K)).unwrap();
    let wrong_power = Power {
        claim: Some(10),
        ..square(3)
    };
    // Nine is the square of three, and 16 stands in no row of the table.
    for (wrong, rule) in [
        (
            wrong_power,
            "gate 0 'power' constraint 0 is not zero at row 0",
        ),
        (
            square(16),
            "lookup 0 has an input outside its table at row 0",
        ),
    ] {
        let inputs = record::bytes(wrong.instance().iter().flatten());
        let broken = check(
            &recorded(&square(3)),
            &record::witness(&wrong, &wrong.instance()),
        );
        let broken = broken.unwrap_err();
        assert!(broken.to_string().contains(rule), "{broken}");
        match proof(&keys, &wrong, ProofFormat::Halo2) {
            Ok(proof) => {
                let verified = keys.verifying().verify(&inputs, &proof, ProofFormat::Halo2);
                assert_eq!(verified.unwrap_err().code(), "proof.invalid");
            }
            Err(error) => assert_eq!(error.code(), "prover.refused", "{error}"),
        }
    }
}

#[test]
fn a_public_input_that_is_not_the_cell_that_it_belongs_to_is_a_broken_copy() {
    let circuit = square(3);
    let mut witness = record::witness(&circuit, &circuit.instance());
    check(&recorded(&circuit), &witness).unwrap();
    witness.public_inputs[0] ^= 1;
    let broken = check(&recorded(&circuit), &witness).unwrap_err();
    assert!(matches!(broken.failures[0].fault, Fault::Copy { .. }));
    for cell in ["advice column 1 row 0", "instance column 0 row 0"] {
        assert!(broken.to_string().contains(cell), "{broken}");
    }
}

#[test]
fn parameters_for_another_number_of_rows_are_refused() {
    for other in [K - 1, K + 1] {
        let error = VerifyingKeys::new(recorded(&square(3)), params(other)).unwrap_err();
        let text = format!("the circuit has 2^{K} rows, but the parameters are for 2^{other}");
        assert_eq!(error.to_string(), text);
    }
}

#[test]
fn a_circuit_for_another_proof_system_or_field_is_refused() {
    let circuit = recorded(&square(3)).circuit().clone();
    let mut others = [circuit.clone(), circuit];
    others[0].backend = Backend::Halo2Ipa;
    others[1].field = Field::PallasBase;
    for other in others {
        let other = Arc::new(other.check(&Limits::default()).unwrap());
        let error = VerifyingKeys::new(other, params(K)).unwrap_err();
        assert_eq!(error.code(), "circuit.backend", "{error}");
    }
}

#[test]
fn the_same_circuit_under_other_parameters_has_a_key_of_its_own() {
    let folder = tempfile::tempdir().unwrap();
    let kept = ParamsDir::open(folder.path()).unwrap();
    let file = "tests/data/powersOfTau28_hez_final_08.ptau";
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(file);
    kept.import(&file, None).unwrap();
    let circuit = recorded(&square(3));
    let forgeable = |params| VerifyingKeys::new(Arc::clone(&circuit), params).unwrap();
    let ceremony = VerifyingKeys::new(Arc::clone(&circuit), kept.get(K).unwrap()).unwrap();
    // Generating them twice gives the same parameters: their secret is public.
    assert_eq!(forgeable(params(K)).digest(), forgeable(params(K)).digest());
    assert_ne!(forgeable(params(K)).digest(), ceremony.digest());
}
