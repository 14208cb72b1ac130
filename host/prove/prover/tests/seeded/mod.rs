//! Proofs over Pasta from seeded randomness, to compare with those of stock halo2 byte for byte.

use std::{
    convert::Infallible,
    sync::{Arc, LazyLock},
};

use aureole_circuits::Dice;
use aureole_ir::{CheckedCircuit, Witness};
use aureole_kernels::{Arithmetic, jobs};
use aureole_plonk::{Error, Randomness};
use aureole_prover::{Halo2Ipa, JobWitness, ParamsDir};
use getrandom::rand_core::TryRng;
use rayon::{ThreadPool, ThreadPoolBuilder};

pub fn params_dir() -> ParamsDir {
    ParamsDir::open(concat!(env!("CARGO_TARGET_TMPDIR"), "/prover-params")).unwrap()
}

/// The same stream of words for both provers.
pub struct Seeded(Dice);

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

pub fn seeded() -> Seeded {
    Seeded(Dice::new(7))
}

/// Proves in each arithmetic: on one thread without tables, and then on three with them. At last the threads change
/// at each step.
pub fn assert_our_proofs_are(
    expected: &[u8],
    circuit: &CheckedCircuit,
    witnesses: &[&Witness],
    name: &str,
) {
    static POOLS: LazyLock<[Arc<ThreadPool>; 3]> = LazyLock::new(|| {
        [1, 3, 16].map(|threads| {
            ThreadPoolBuilder::new()
                .num_threads(threads)
                .build()
                .map(Arc::new)
                .unwrap()
        })
    });
    static BACKENDS: LazyLock<Vec<Halo2Ipa>> = LazyLock::new(|| {
        let backend = |arithmetic| Halo2Ipa::new(params_dir().with_arithmetic(arithmetic), 0);
        Arithmetic::all().into_iter().map(backend).collect()
    });
    for (backend, arithmetic) in BACKENDS.iter().zip(Arithmetic::all()) {
        let keys = backend.proving(circuit).unwrap();
        for (pool, changes) in [(&POOLS[0], false), (&POOLS[1], false), (&POOLS[0], true)] {
            let witnesses = witnesses
                .iter()
                .map(|witness| JobWitness::borrowed(*witness))
                .collect();
            let mut dice = Dice::new(1);
            let next = move || {
                POOLS
                    .get(dice.number() as usize % 4)
                    .filter(|_| changes)
                    .cloned()
            };
            let prove = || keys.prove(circuit, witnesses, Some(&mut seeded()));
            let proof = pool
                .install(|| jobs::with_changing_pools(next, prove))
                .unwrap();
            let differs = proof
                .bytes
                .chunks(32)
                .zip(expected.chunks(32))
                .position(|(a, b)| a != b);
            let threads = pool.current_num_threads();
            assert!(
                proof.bytes == expected,
                "{name}, {arithmetic:?}, {threads} threads, changing: {changes}: element {differs:?} differs"
            );
        }
    }
}
