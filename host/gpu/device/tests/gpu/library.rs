//! The library for halo2-axiom proves on a card, and finishes its caller's transcript after a fault.

use aureole_gpu::ChosenCard;
use aureole_halo2_axiom::{
    halo2curves::bn256::{Bn256, Fr},
    plonk::{Circuit, create_proof, keygen_pk2, verify_proof},
    poly::kzg::{
        commitment::KZGCommitmentScheme,
        multiopen::{ProverSHPLONK, VerifierSHPLONK},
        strategy::SingleStrategy,
    },
    setup,
    transcript::{
        Blake2bRead, Blake2bWrite, TranscriptReadBuffer as _, TranscriptWriterBuffer as _,
    },
    use_gpu,
};
use aureole_power::Power;
use aureole_shuffle::Shuffle;
use rand_core::OsRng;

use crate::faults::Unreliable;

type Kzg = KZGCommitmentScheme<Bn256>;

fn proves_despite_faults<C: Circuit<Fr>>(k: u32, circuit: C, instance: &[Vec<Fr>]) {
    let (params, circuits) = (setup(k, OsRng), [circuit]);
    let key = keygen_pk2(&params, &circuits[0], false).unwrap();
    let instance = Vec::from_iter(instance.iter().map(Vec::as_slice));
    let calls_with_fault_at = |call| {
        let (driver, mut proof) = (Unreliable::failing_at(call), Blake2bWrite::init(Vec::new()));
        use_gpu(ChosenCard::of_driver(driver));
        create_proof::<Kzg, ProverSHPLONK<_>, _, _, _, _>(
            &params,
            &key,
            &circuits,
            &[&instance],
            OsRng,
            &mut proof,
        )
        .unwrap();
        let proof = proof.finalize();
        let (strategy, mut proof) = (SingleStrategy::new(&params), Blake2bRead::init(&proof[..]));
        verify_proof::<Kzg, VerifierSHPLONK<_>, _, _, _>(
            &params,
            key.get_vk(),
            strategy,
            &[&instance],
            &mut proof,
        )
        .unwrap();
        driver.calls()
    };
    let all = calls_with_fault_at(0);
    assert!(all > 100, "the card has made only {all} calls");
    for call in (1..all).step_by(all / 16) {
        assert!(calls_with_fault_at(call) >= call);
    }
}

#[test]
fn stock_accepts_the_librarys_proof_wherever_the_card_fails() {
    // A higher degree would need `MAX_DEGREE` in the environment.
    let power = Power {
        exponent: 3,
        ..Power::fifth(Some(3))
    };
    proves_despite_faults(aureole_power::K, power, &power.instance());
    let shuffle = Shuffle {
        hidden: [9, 200, 9, 1],
        shown: [1, 9, 9, 200],
        fault: None,
    };
    proves_despite_faults(aureole_shuffle::K, shuffle, &shuffle.instance());
}
