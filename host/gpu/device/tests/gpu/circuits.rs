//! Two small circuits: one with a lookup in a private table, and one of two phases.

use aureole_backend::{Backend, Error, JobWitness, Proof, ProofJob};
use aureole_ir::{CheckedCircuit, FieldElement, Witness};
use aureole_memory::Memory;
use aureole_sdk::{Over, bn254::Fr, native, phases};
use aureole_shuffle::Shuffle;

pub(crate) struct Case {
    pub(crate) circuit: CheckedCircuit,
    pub(crate) witness: Witness,
    record: fn() -> Witness,
}

impl Case {
    pub(crate) fn lookup() -> Self {
        let record = || native::witness::<Over<Memory, Fr>>("{}", "[10, 20, 30, 40]").unwrap();
        Self::new(native::check::<Over<Memory, Fr>>("{}").unwrap(), record)
    }

    pub(crate) fn two_phases() -> Self {
        const INPUT: &str = r#"{"hidden": [9, 200, 9, 1], "shown": [1, 9, 9, 200]}"#;
        let record = || native::witness::<Over<Shuffle, Fr>>("{}", INPUT).unwrap();
        Self::new(native::check::<Over<Shuffle, Fr>>("{}").unwrap(), record)
    }

    fn new(circuit: CheckedCircuit, record: fn() -> Witness) -> Self {
        Self {
            circuit,
            witness: record(),
            record,
        }
    }

    /// Proves as a worker does, whose plugin computes the second phase only once.
    pub(crate) fn prove(&self, backend: &dyn Backend) -> Result<Proof, Error> {
        let mut job = ProofJob::new([JobWitness::borrowed(&self.witness)]);
        job.second = Box::new(|drawn: &[FieldElement]| {
            let second = phases::second(drawn, self.record);
            Some(self.circuit.join_phases(&self.witness, &second).unwrap())
        });
        backend.create_proof(&self.circuit, job)
    }

    pub(crate) fn is_valid(&self, judge: &dyn Backend, proof: &Proof) -> bool {
        let verdict = judge.verify_batch(
            &self.circuit,
            &[(&self.witness.public_inputs, &proof.bytes)],
        );
        verdict.unwrap()[0].is_valid()
    }
}
