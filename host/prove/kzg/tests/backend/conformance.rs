//! The keys of the rebuilt circuit are those of the author's own, and proofs verify both ways.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, OnceLock},
};

use aureole_backend::JobWitness;
use aureole_check::check;
use aureole_ir::Limits;
use aureole_kzg::{Forgeable, Params, ParamsDir, ProofFormat, ProvingKeys, VerifyingKeys};
use halo2_axiom::{
    SerdeFormat,
    halo2curves::{bn256::Fr, ff::Field as _, serde::SerdeObject as _},
    plonk::{VerifyingKey, keygen_vk_custom},
};

use crate::{
    degree::with_max_degree,
    random::{Spec, SpecCircuit},
    record,
    stock::Stock,
};

/// Circuits of one run.
const CIRCUITS: u64 = 300;
/// Every so many of them are proved by stock halo2-axiom too, which takes most of the time.
const PROVED: u64 = 10;
/// Where runs without a seed of their own begin.
const SEED: u64 = 0x0a0e_0e01;
/// Rows are 2^k: more than any of these circuits has.
pub(crate) const K: u32 = 6;

/// Parameters for circuits of 2^6 rows.
pub(crate) fn params() -> Arc<Params<Forgeable>> {
    static PARAMS: OnceLock<Arc<Params<Forgeable>>> = OnceLock::new();
    Arc::clone(PARAMS.get_or_init(|| Arc::new(Params::make_forgeable(K).unwrap())))
}

#[test]
fn random_circuits_have_the_key_of_stock_halo2_axiom_and_proofs_pass_both_ways() {
    let name =
        "conformance::random_circuits_have_the_key_of_stock_halo2_axiom_and_proofs_pass_both_ways";
    with_max_degree(name, 129, || {
        let number = |name: &str| Some(std::env::var(name).ok()?.parse::<u64>().unwrap());
        if let Some(seed) = number("AUREOLE_SEED") {
            return compare(seed, true);
        }
        let count = number("AUREOLE_CIRCUITS").unwrap_or(CIRCUITS);
        for seed in SEED..SEED + count {
            let compared = catch_unwind(AssertUnwindSafe(|| compare(seed, seed % PROVED == 0)));
            assert!(
                compared.is_ok(),
                "circuit {seed} differs, see above; AUREOLE_SEED={seed} makes it again"
            );
        }
    });
}

/// The stored key with the default ceremony's point, because a key with a known secret is not read.
fn of_a_ceremony(keys: &VerifyingKeys<Forgeable>) -> Vec<u8> {
    static POINT: OnceLock<Vec<u8>> = OnceLock::new();
    let point = POINT.get_or_init(|| {
        let folder = tempfile::tempdir().unwrap();
        let params = ParamsDir::open(folder.path()).unwrap().get(1).unwrap();
        params.halo2().s_g2().to_raw_bytes()
    });
    let mut stored = keys.export();
    stored[32..160].copy_from_slice(point);
    stored
}

fn compare(seed: u64, prove: bool) {
    let spec = Arc::new(Spec::new(seed));
    let compress = seed.is_multiple_of(3);
    let made = |known| SpecCircuit {
        spec: Arc::clone(&spec),
        known,
    };
    let instance = &spec.instance;
    let circuit = Arc::new(record::circuit(&made(false), K, instance, compress));
    let witness = record::witness(&made(true), instance);
    check(&circuit, &witness).unwrap();

    let params = params();
    let stock = keygen_vk_custom(params.halo2(), &made(false), compress).unwrap();
    let verifying = VerifyingKeys::new(Arc::clone(&circuit), Arc::clone(&params)).unwrap();
    let ours = verifying.halo2();
    assert_eq!(
        format!("{:?}", ours.pinned()),
        format!("{:?}", stock.pinned())
    );
    let bytes = |key: &VerifyingKey<_>| key.to_bytes(SerdeFormat::Processed);
    assert_eq!(bytes(ours), bytes(&stock));
    let outline = aureole_kzg::outline(&circuit)
        .check(&Limits::default())
        .unwrap();
    let without_rows = VerifyingKeys::from_stored(&outline, &of_a_ceremony(&verifying)).unwrap();
    assert_eq!(
        without_rows.digest_for(circuit.digest()),
        verifying.digest()
    );
    let proving = ProvingKeys::new(circuit, Arc::clone(&params)).unwrap();
    assert_eq!(proving.digest(), verifying.digest());
    let twice = [&witness; 2].map(JobWitness::borrowed).into();
    let proof = proving
        .prove_all(twice, Box::new(|_| None), ProofFormat::Halo2, None)
        .unwrap();
    let claim = (&*witness.public_inputs.repeat(2), &*proof.bytes);
    verifying
        .verify_batch_of(2, &[claim], ProofFormat::Halo2)
        .remove(0)
        .unwrap();
    if !prove {
        return;
    }

    let stock = Stock::new(params.halo2(), &made(false), compress);
    let proof = proving.prove(&witness, ProofFormat::Halo2).unwrap();
    assert!(stock.verifies(instance, &proof), "our proof fails natively");
    assert!(stock.verifies_the_library(made(true), instance));
    let theirs = stock.prove(made(true), instance).unwrap();
    let verify = |proof: &[u8], format| verifying.verify(&witness.public_inputs, proof, format);
    verify(&theirs, ProofFormat::Halo2).unwrap();

    let for_a_chain = proving.prove(&witness, ProofFormat::Evm).unwrap();
    verify(&for_a_chain, ProofFormat::Evm).unwrap();

    for (proof, format) in [
        (theirs, ProofFormat::Halo2),
        (for_a_chain, ProofFormat::Evm),
    ] {
        let mut tampered = proof;
        let middle = tampered.len() / 2;
        tampered[middle] ^= 1;
        let error = verify(&tampered, format).unwrap_err();
        assert_eq!(error.code(), "proof.invalid");
    }
    if let Some(column) = instance.iter().position(|column| !column.is_empty()) {
        let mut other = instance.clone();
        other[column][0] += Fr::ONE;
        assert!(!stock.verifies(&other, &proof), "another input verifies");
    }
}
