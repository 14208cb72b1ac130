//! With the same randomness, our prover writes stock halo2's proof byte for byte. So it hides as much as stock does.

use std::{collections::BTreeSet, convert::Infallible, sync::LazyLock};

use aureole_circuits::{Dice, Plan};
use aureole_ir::{CheckedCircuit, Limits, Witness};
use aureole_kernels::Arithmetic;
use aureole_plonk::{Error, Randomness};
use aureole_prover::{Backend as _, Halo2Ipa, JobWitness, Options, ProverKind};
use getrandom::rand_core::TryRng;
use rayon::{ThreadPool, ThreadPoolBuilder};

use crate::{
    case::{Case, Native, backend, params_dir, recorded, witness},
    circuits::mixed::Mixed,
};

/// Random circuits of one run.
const CIRCUITS: u64 = 200;

/// The same stream of words for both provers.
struct Seeded(Dice);

impl Randomness for Seeded {
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), Error> {
        bytes
            .as_chunks_mut()
            .0
            .fill_with(|| self.0.number().to_le_bytes());
        Ok(())
    }
}

impl TryRng for Seeded {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        panic!("halo2 draws words of 64 bits")
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(self.0.number())
    }

    fn try_fill_bytes(&mut self, _: &mut [u8]) -> Result<(), Infallible> {
        panic!("halo2 draws words of 64 bits")
    }
}

fn seeded() -> Seeded {
    Seeded(Dice::new(7))
}

/// Proves in each arithmetic: on one thread without tables, and then on three with them.
fn assert_our_proofs_are(
    expected: &[u8],
    circuit: &CheckedCircuit,
    witnesses: &[&Witness],
    name: &str,
) {
    static POOLS: LazyLock<[ThreadPool; 2]> = LazyLock::new(|| {
        [1, 3].map(|threads| {
            ThreadPoolBuilder::new()
                .num_threads(threads)
                .build()
                .unwrap()
        })
    });
    static BACKENDS: LazyLock<Vec<Halo2Ipa>> = LazyLock::new(|| {
        let backend = |arithmetic| Halo2Ipa::new(params_dir().with_arithmetic(arithmetic), 0);
        Arithmetic::all().into_iter().map(backend).collect()
    });
    for (backend, arithmetic) in BACKENDS.iter().zip(Arithmetic::all()) {
        let keys = backend.proving(circuit).unwrap();
        for pool in &*POOLS {
            let witnesses = witnesses
                .iter()
                .map(|witness| JobWitness::borrowed(*witness))
                .collect();
            let proof = pool
                .install(|| keys.prove(circuit, witnesses, Some(&mut seeded())))
                .unwrap();
            let differs = proof
                .bytes
                .chunks(32)
                .zip(expected.chunks(32))
                .position(|(a, b)| a != b);
            let threads = pool.current_num_threads();
            assert!(
                proof.bytes == expected,
                "{name}, {arithmetic:?}, {threads} threads: element {differs:?} differs"
            );
        }
    }
}

fn proof_of_the_library<C: Case>(native: &Native) -> Vec<u8> {
    use aureole_halo2::{Prover, plonk, transcript::Blake2bWrite};

    let key = plonk::keygen_pk(&native.params, native.verifying().clone(), &C::empty()).unwrap();
    assert_eq!(key.prover(), Prover::Aureole);
    let ((circuit, instance), mut proof) = (C::filled(), Blake2bWrite::init(Vec::new()));
    let columns: Vec<_> = instance.iter().map(Vec::as_slice).collect();
    plonk::create_proof(
        &native.params,
        &key,
        &[circuit],
        &[&columns],
        seeded(),
        &mut proof,
    )
    .unwrap();
    proof.finalize()
}

pub fn proves_as_the_authors_own_code<C: Case>() {
    let circuit = recorded::<C>();
    let keys = Native::new::<C>(circuit.circuit().k);
    let native = keys.prove_with::<C>(seeded());
    assert!(proof_of_the_library::<C>(&keys) == native);
    assert_our_proofs_are(
        &native,
        &circuit,
        &[&witness::<C>(&circuit)],
        std::any::type_name::<C>(),
    );
}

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

#[test]
fn random_circuits_with_one_to_three_witnesses_have_the_proofs_of_stock_halo2() {
    for seed in 0..CIRCUITS {
        let copies = [1, 1, 1, 1, 1, 2, 3][seed as usize % 7];
        proves_as_stock_halo2(Plan::random(seed), copies, &format!("circuit {seed}"));
    }
}

#[test]
fn a_circuit_whose_constraints_are_evaluated_in_parts_has_the_proof_of_stock_halo2() {
    proves_as_stock_halo2(Plan::wide(12), 2, "wide");
}

#[test]
fn masks_that_were_made_ahead_hide_one_proof_only() {
    let circuit = recorded::<Mixed>();
    let (witness, ours) = (
        witness::<Mixed>(&circuit),
        Halo2Ipa::new(params_dir(), 1 << 30),
    );
    let prove = || {
        let keys = ours.proving(&circuit).unwrap();
        let proof = keys
            .prove(
                &circuit,
                vec![JobWitness::borrowed(&witness)],
                Some(&mut seeded()),
            )
            .unwrap();
        assert!(
            backend()
                .verify(&circuit, &witness.public_inputs, &proof.bytes)
                .unwrap()
                .is_valid()
        );
        proof.bytes
    };
    // All other blinding is the same each time, so proofs differ exactly if their masks do.
    let without = prove();
    let mut proofs = BTreeSet::from([without.clone()]);
    for _ in 0..2 {
        ours.prepare(&circuit, None).unwrap();
        assert!(proofs.insert(prove()));
        assert_eq!(prove(), without);
    }
}
