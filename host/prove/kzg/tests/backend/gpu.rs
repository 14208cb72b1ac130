//! With the same randomness, a GPU writes the processor's proof byte for byte.
//!
//! The GPU is the emulated one, unless `AUREOLE_TEST_GPU` has the number of a card.

use std::sync::{Arc, LazyLock};

use aureole_backend::JobWitness;
use aureole_circuits::Dice;
use aureole_gpu::{Cuda, Emulated, Gpu};
use aureole_ir::{CheckedCircuit, FieldElement, Witness};
use aureole_kernels::{Arithmetic, device::Fault};
use aureole_kzg::{Forgeable, Params, ProofFormat, ProvingKeys};
use aureole_plonk::Randomness;

use crate::{
    conformance::{K, params},
    degree::with_max_degree,
    random::{Spec, SpecCircuit},
    record,
};

static DEVICE: LazyLock<Arithmetic> = LazyLock::new(|| match std::env::var("AUREOLE_TEST_GPU") {
    Ok(number) => Gpu::arithmetic(Box::leak(Box::new(
        Cuda::open(number.parse().unwrap()).unwrap(),
    ))),
    Err(_) => Gpu::arithmetic(&Emulated),
});

struct Seeded(Dice);

impl Randomness for Seeded {
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), aureole_plonk::Error> {
        let words = bytes.as_chunks_mut().0;
        words.fill_with(|| self.0.number().to_le_bytes());
        Ok(())
    }
}

/// A proof to compare.
pub(crate) struct Comparison<'a> {
    pub(crate) circuit: &'a CheckedCircuit,
    pub(crate) params: &'a Arc<Params<Forgeable>>,
    pub(crate) witnesses: &'a [&'a Witness],
    pub(crate) second: &'a (dyn Fn(&[FieldElement]) -> Option<Witness> + Sync),
    /// With any, a second proof is compared too, which has the tables.
    pub(crate) table_bytes: u64,
}

impl Comparison<'_> {
    fn proof(&self, keys: &ProvingKeys<Forgeable>) -> Vec<u8> {
        let witnesses = self.witnesses.iter().map(|it| JobWitness::borrowed(it));
        let (second, mut seeded) = (Box::new(self.second), Seeded(Dice::new(7)));
        let proof = keys.prove_all(
            witnesses.collect(),
            second,
            ProofFormat::Halo2,
            Some(&mut seeded),
        );
        proof.unwrap().bytes
    }

    /// The GPU's key and proofs must be the processor's, and halo2-axiom must accept them.
    pub(crate) fn run(&self) {
        let (circuit, params) = (Arc::new(self.circuit.clone()), Arc::clone(self.params));
        let processor = ProvingKeys::new(Arc::clone(&circuit), Arc::clone(&params)).unwrap();
        let expected = self.proof(&processor);
        let compared = Fault::catch(|| {
            let keys = ProvingKeys::on_device(circuit, params, *DEVICE, self.table_bytes).unwrap();
            assert_eq!(keys.digest(), processor.digest());
            for proof in 0..1 + usize::from(self.table_bytes > 0) {
                assert!(self.proof(&keys) == expected, "proof {proof} differs");
            }
        });
        compared.unwrap();
        let public = Vec::from_iter(
            self.witnesses
                .iter()
                .flat_map(|it| it.public_inputs.clone()),
        );
        let (count, claims) = (self.witnesses.len() as u32, [(&*public, &*expected)]);
        let mut verdicts =
            processor
                .verifying()
                .verify_batch_of(count, &claims, ProofFormat::Halo2);
        verdicts.remove(0).unwrap();
    }
}

/// Compares the proof of one witness of one phase, without tables.
pub(crate) fn compare(
    circuit: &CheckedCircuit,
    params: &Arc<Params<Forgeable>>,
    witness: &Witness,
) {
    let comparison = Comparison {
        circuit,
        params,
        witnesses: &[witness],
        second: &|_| None,
        table_bytes: 0,
    };
    comparison.run();
}

/// Each circuit has one to three witnesses, or nine, and no tables, some or all.
fn random_circuits(test: &str, seeds: std::ops::Range<u64>) {
    with_max_degree(test, 129, || {
        for seed in seeds {
            eprintln!("circuit {seed}");
            let spec = Arc::new(Spec::new(seed));
            let made = |known| SpecCircuit {
                spec: Arc::clone(&spec),
                known,
            };
            let witness = record::witness(&made(true), &spec.instance);
            let comparison = Comparison {
                circuit: &record::circuit(&made(false), K, &spec.instance, seed.is_multiple_of(2)),
                params: &params(),
                witnesses: &vec![&witness; [1, 1, 2, 1, 3, 1, 1, 1, 1, 1, 9][seed as usize % 11]],
                second: &|_| None,
                table_bytes: [0, 50 << 10, 1 << 30][seed as usize % 3],
            };
            comparison.run();
        }
    });
}

#[test]
fn a_few_random_circuits_have_the_processors_proofs() {
    random_circuits(
        "gpu::a_few_random_circuits_have_the_processors_proofs",
        0..11,
    );
}

mod suite_gpu {
    use super::*;

    #[test]
    fn many_more_random_circuits_have_the_processors_proofs() {
        random_circuits(
            "gpu::many_more_random_circuits_have_the_processors_proofs",
            11..300,
        );
    }
}
