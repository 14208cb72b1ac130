//! [`Halo2Ipa`] as a [`Backend`].

use aureole_backend::{
    Backend, Contract, Cost, KeyFiles, Proof, ProofJob, ThreadPool, Verdict, WarmKeys, within,
    witness_count,
};
use aureole_ir::{CheckedCircuit, Shape};

use crate::{Error, Halo2Ipa, KeyFacts, estimate::cost, rebuild::supports};

impl Backend for Halo2Ipa {
    fn name(&self) -> &'static str {
        aureole_ir::Backend::Halo2Ipa.name()
    }

    fn cost(&self, shape: &Shape, witnesses: u32) -> Cost {
        cost(shape, witnesses, self.options().prover)
    }

    fn keygen(&self, circuit: &CheckedCircuit) -> Result<KeyFacts, Error> {
        Ok(self.proving(circuit)?.facts())
    }

    fn verifying_key(&self, circuit: &CheckedCircuit) -> Result<KeyFacts, Error> {
        Ok(self.verifying(circuit)?.facts())
    }

    fn has_verifying_key(&self, circuit: &CheckedCircuit) -> bool {
        self.keys.verifying.get(&circuit.digest()).is_some()
    }

    fn keep_keys_in(&mut self, files: KeyFiles) {
        self.keys.files = files;
    }

    fn create_proof(&self, circuit: &CheckedCircuit, job: ProofJob<'_>) -> Result<Proof, Error> {
        supports(circuit.circuit())?;
        witness_count(circuit, job.witnesses.len())?;
        let (witnesses, stock) = (job.witnesses, job.stock);
        // The scope of `run` is opened inside, on the pool's own thread.
        within(job.pool, || {
            let make = |prover| self.new_keys(circuit, prover);
            self.keys.prove(circuit, stock, make, |keys| {
                keys.prove(circuit, witnesses, None)
            })
        })
    }

    fn prepare(&self, circuit: &CheckedCircuit, pool: Option<&ThreadPool>) -> Result<(), Error> {
        within(pool, || self.proving(circuit)?.prepare())
    }

    fn verify_proofs(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
        proofs: &[(&[u8], &[u8])],
    ) -> Result<Vec<Verdict>, Error> {
        witness_count(circuit, witnesses as usize)?;
        self.verifying(circuit)?
            .verify_batch(circuit, witnesses, proofs)
    }

    fn contract_for(&self, circuit: &CheckedCircuit, _: u32) -> Result<Option<Contract>, Error> {
        supports(circuit.circuit())?;
        Ok(None)
    }
}

impl WarmKeys for Halo2Ipa {
    aureole_backend::warm_keys!();
}
