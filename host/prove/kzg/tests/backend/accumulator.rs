//! A declared accumulator is decided by the prover, the verifier and the contract.

use std::sync::Arc;

use aureole_backend::{Backend as _, JobWitness, ProofJob, Verdict};
use aureole_ir::{Accumulator, CheckedCircuit, Limits, Witness};
use aureole_kzg::{Halo2Kzg, Params, UnsafeSetup, VerifyingKeys};
use aureole_power::{K, Power};
use halo2_axiom::{
    halo2curves::{bn256::Fr, ff::PrimeField as _},
    poly::commitment::ParamsProver as _,
};

use crate::{evm::call, record};

const POWER: Power = Power {
    exponent: 3,
    secret: Some(7),
    claim: None,
};

/// The circuit's own public input, then the limbs of two powers of the parameters' secret. They pass the pairing
/// check if the left exponent is the right one plus 1.
fn instance(exponents: [usize; 2]) -> Vec<Vec<Fr>> {
    let params = Params::make_forgeable(K).unwrap();
    let mut instance = POWER.instance();
    for point in exponents.map(|exponent| params.halo2().get_g()[exponent]) {
        for coordinate in [point.x, point.y] {
            let limb = |bytes: &[u8]| {
                Fr::from_u128(
                    bytes
                        .iter()
                        .rfold(0, |limb, byte| limb << 8 | u128::from(*byte)),
                )
            };
            instance[0].extend(coordinate.to_repr().chunks(11).map(limb));
        }
    }
    instance
}

/// A good accumulator; one that fails the pairing; one off the curve; and the good one with a limb that is too wide.
fn witnesses() -> [Witness; 4] {
    let [good, bad, mut off_curve, mut wide] = [[3, 2], [3, 1], [3, 2], [3, 2]].map(instance);
    off_curve[0][1] += Fr::one();
    wide[0][1] += Fr::from_u128(1 << 88);
    wide[0][2] -= Fr::one();
    [good, bad, off_curve, wide].map(|instance| record::witness(&POWER, &instance))
}

/// The circuit without and with the declaration. halo2 has one key for both.
fn circuits() -> [CheckedCircuit; 2] {
    let plain = record::circuit(&POWER, K, &instance([1, 0]), false);
    let mut declared = plain.circuit().clone();
    declared.accumulator = Some(Accumulator::at(0, 1));
    [plain, declared.check(&Limits::default()).unwrap()]
}

fn backend() -> Halo2Kzg<UnsafeSetup> {
    Halo2Kzg::new(UnsafeSetup::default(), 1 << 24)
}

/// Proves each group as a dishonest prover would, and expects that only the first proof is accepted.
fn accepts_only_the_first<const N: usize>(groups: &[[&Witness; N]]) {
    let ([plain, declared], backend) = (circuits(), backend());
    let prove = |group: &[&Witness; N]| {
        let proof = backend.create_proof(&plain, ProofJob::new(group.map(JobWitness::borrowed)));
        (
            group.map(|witness| witness.public_inputs.clone()).concat(),
            proof.unwrap().bytes,
        )
    };
    let proofs = Vec::from_iter(groups.iter().map(prove));
    let claims = Vec::from_iter(
        proofs
            .iter()
            .map(|(inputs, proof)| (&inputs[..], &proof[..])),
    );
    let valid = |circuit| {
        let verdicts = backend.verify_proofs(circuit, N as u32, &claims).unwrap();
        Vec::from_iter(verdicts.iter().map(|verdict| *verdict == Verdict::Valid))
    };
    let expected = Vec::from_iter((0..groups.len()).map(|index| index == 0));
    assert_eq!(valid(&plain), vec![true; groups.len()]);
    assert_eq!(valid(&declared), expected);

    let calls = Vec::from_iter(claims.iter().map(|(inputs, proof)| {
        let words = inputs.chunks(32).flat_map(|word| word.iter().rev());
        words.chain(*proof).copied().collect()
    }));
    let keys = VerifyingKeys::new(
        Arc::new(declared),
        Arc::new(Params::make_forgeable(K).unwrap()),
    )
    .unwrap();
    let small = (N == 1).then(|| keys.small_contract().unwrap());
    assert!(
        small
            .iter()
            .all(|small| small.source.contains("data \"table\""))
    );
    for contract in small
        .into_iter()
        .chain([keys.contract_for(N as u32).unwrap()])
    {
        assert_eq!(
            Vec::from_iter(call(&contract, &calls).iter().map(Option::is_some)),
            expected
        );
    }
}

#[test]
fn a_batch_and_the_contracts_refuse_bad_accumulators_that_halo2_accepts() {
    accepts_only_the_first(&witnesses().each_ref().map(|witness| [witness]));
}

#[test]
fn each_accumulator_in_a_proof_of_two_witnesses_is_decided() {
    let [good, bad, ..] = &witnesses();
    accepts_only_the_first(&[[good, good], [good, bad], [bad, good]]);
}

#[test]
fn the_prover_refuses_a_bad_accumulator_as_a_fault_of_the_input() {
    let ([_, declared], backend) = (circuits(), backend());
    let [good, bad @ ..] = witnesses().map(|witness| {
        backend.create_proof(&declared, ProofJob::new([JobWitness::borrowed(&witness)]))
    });
    good.unwrap();
    for refusal in bad.map(Result::unwrap_err) {
        assert_eq!(refusal.code(), "witness.unsatisfied");
        assert!(refusal.to_string().contains("accumulator"), "{refusal}");
    }
}
