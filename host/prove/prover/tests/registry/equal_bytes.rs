//! With the same randomness, our prover writes stock halo2's proof of a random circuit byte for byte.

use std::{ops::Range, sync::LazyLock};

use aureole_circuits::Plan;
use aureole_ir::Limits;
use aureole_prover::{Halo2Ipa, JobWitness, Options, ProverKind};

use crate::seeded::{assert_our_proofs_are, params_dir, seeded};

fn proves_as_stock_halo2(plan: Plan, copies: usize, name: &str) {
    static STOCK: LazyLock<Halo2Ipa> = LazyLock::new(|| {
        let options = Options {
            prover: ProverKind::Stock,
            ..Options::new(0)
        };
        Halo2Ipa::with_options(params_dir(), options)
    });
    let (circuit, witness) = plan.record();
    let circuit = circuit.check(&Limits::default()).unwrap();
    let job = (0..copies).map(|_| JobWitness::borrowed(&witness));
    let keys = STOCK.proving(&circuit).unwrap();
    let expected = keys.prove(&circuit, job.collect(), Some(&mut seeded()));
    assert_our_proofs_are(
        &expected.unwrap().bytes,
        &circuit,
        &vec![&witness; copies],
        name,
    );
}

/// Each circuit has one to three witnesses.
fn random_circuits(seeds: Range<u64>) {
    for seed in seeds {
        let copies = [1, 1, 1, 1, 1, 2, 3][seed as usize % 7];
        proves_as_stock_halo2(Plan::random(seed), copies, &format!("circuit {seed}"));
    }
}

#[test]
fn a_few_random_circuits_have_the_proofs_of_stock_halo2() {
    random_circuits(0..7);
}

#[test]
fn witnesses_that_are_evaluated_in_unequal_groups_have_the_proof_of_stock_halo2() {
    proves_as_stock_halo2(Plan::random(1), 9, "nine witnesses");
}

mod suite_circuits {
    use super::*;

    #[test]
    fn many_more_random_circuits_have_the_proofs_of_stock_halo2() {
        random_circuits(7..200);
    }

    #[test]
    fn a_circuit_whose_constraints_are_evaluated_in_parts_has_the_proof_of_stock_halo2() {
        proves_as_stock_halo2(Plan::wide(12), 2, "wide");
    }
}
