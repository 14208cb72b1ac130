//! The interface of a proof system.

use std::{fmt, sync::Arc};

use aureole_ir::{CheckedCircuit, CircuitDigest, Shape};
use rayon::ThreadPool;

use crate::{
    Card, CircuitSetup, Contract, Cost, Error, KeyFacts, KeyFiles, Proof, ProofJob, StoredKey,
    Verdict,
};

/// A proof system over the circuit's IR. All calls block, and may be made from any thread.
///
/// An implementation refuses a circuit of another backend, checks exact lengths before it
/// verifies, draws blinding from the operating system only, and catches its library's panics.
/// Whether a witness satisfies its circuit is no matter of the proof system: see `aureole-check`.
pub trait Backend: WarmKeys + fmt::Debug + Send + Sync {
    /// What circuits and workers call it, as [`aureole_ir::Backend::name`] does.
    fn name(&self) -> &'static str;

    /// Estimates memory and time for a proof of so many witnesses, before any key is made.
    fn cost(&self, shape: &Shape, witnesses: u32) -> Cost;

    /// Makes the keys and keeps them warm if they fit.
    ///
    /// # Errors
    /// If the backend cannot make keys for the circuit.
    fn keygen(&self, circuit: &CheckedCircuit) -> Result<KeyFacts, Error>;

    /// Makes the verifying key alone, which takes less time and memory.
    ///
    /// # Errors
    /// As [`Backend::keygen`].
    fn verifying_key(&self, circuit: &CheckedCircuit) -> Result<KeyFacts, Error>;

    /// Makes later keys and proofs on a card, if it serves this proof system. The work moves to the processor whenever
    /// the card cannot do it.
    fn use_card(&mut self, _card: Arc<dyn Card>) {}

    /// Whether the circuit's proving key is warm on a card.
    fn is_on_card(&self, _circuit: &CheckedCircuit) -> bool {
        false
    }

    /// Whether the verifying key is in memory, so that a verification begins at once.
    fn has_verifying_key(&self, circuit: &CheckedCircuit) -> bool;

    /// Has stock halo2 make the verifying key, and returns it as a few kilobytes. `None` if this proof system's verifier
    /// cannot read a key.
    ///
    /// # Errors
    /// As [`Backend::keygen`].
    fn export_key(&self, _circuit: &CheckedCircuit) -> Result<Option<StoredKey>, Error> {
        Ok(None)
    }

    /// Returns the same key as [`Backend::export_key`], for a process that proves next. A backend may take it from its
    /// proving key, if stock halo2 confirms it.
    ///
    /// # Errors
    /// As [`Backend::keygen`], or `circuit.key_mismatch`.
    fn confirmed_key(&self, circuit: &CheckedCircuit) -> Result<Option<StoredKey>, Error> {
        self.export_key(circuit)
    }

    /// The verifying key as a proof file has it. Unlike [`Backend::export_key`], this leaves the key in memory.
    ///
    /// # Errors
    /// As [`Backend::keygen`].
    fn key_for_file(&self, _circuit: &CheckedCircuit) -> Result<Option<Vec<u8>>, Error> {
        Ok(None)
    }

    /// Names the ceremony's parameters of a circuit that has no contract to name them.
    ///
    /// # Errors
    /// As [`Backend::keygen`].
    fn setup(&self, _circuit: &CheckedCircuit) -> Result<Option<CircuitSetup>, Error> {
        Ok(None)
    }

    /// From now on, reads the circuit's verifying key from `key` instead of making it.
    fn import_key(&self, _circuit: &CheckedCircuit, _key: StoredKey) {}

    /// Estimates the peak memory of verifying, which is lower with an imported key.
    fn verifying_bytes(&self, circuit: &CheckedCircuit) -> u64 {
        self.cost(circuit.shape(), 1).verifying_bytes
    }

    /// From now on, keeps the proving keys of large circuits as files too.
    fn keep_keys_in(&mut self, files: KeyFiles);

    /// Decides the accumulator in one witness's public inputs, if the circuit declares one. It needs no key.
    ///
    /// # Errors
    /// [`Error::Refused`] with `witness.unsatisfied`, or if the circuit's ceremony is missing.
    fn decide(&self, _circuit: &CheckedCircuit, _public_inputs: &[u8]) -> Result<(), Error> {
        Ok(())
    }

    /// Makes one proof of all the job's witnesses. They are not checked for satisfaction first, and the
    /// proof is not verified afterwards.
    ///
    /// # Errors
    /// [`Error::Refused`] for a witness of another shape, [`Error::Witnesses`] for a number of witnesses that
    /// the circuit cannot have, or if the library fails.
    fn create_proof(&self, circuit: &CheckedCircuit, job: ProofJob<'_>) -> Result<Proof, Error>;

    /// Does the part of the circuit's next proof that needs no witness, on the given threads or on rayon's
    /// global ones. An idle prover calls it after a proof. A proof is the same without it, only slower.
    ///
    /// # Errors
    /// As [`Backend::keygen`].
    fn prepare(&self, _circuit: &CheckedCircuit, _pool: Option<&ThreadPool>) -> Result<(), Error> {
        Ok(())
    }

    /// Verifies proofs of one circuit together, and returns a verdict for each, in order.
    ///
    /// Each proof is of `witnesses` witnesses. A pair has the public inputs of all its witnesses one after
    /// another, 32 bytes each, and the proof.
    ///
    /// # Errors
    /// If there can be no key, or no proof of so many witnesses. A bad proof is a verdict, not an error.
    fn verify_proofs(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
        proofs: &[(&[u8], &[u8])],
    ) -> Result<Vec<Verdict>, Error>;

    /// [`Backend::verify_proofs`] for proofs of one witness.
    ///
    /// # Errors
    /// As [`Backend::verify_proofs`].
    fn verify_batch(
        &self,
        circuit: &CheckedCircuit,
        proofs: &[(&[u8], &[u8])],
    ) -> Result<Vec<Verdict>, Error> {
        self.verify_proofs(circuit, 1, proofs)
    }

    /// Writes the contract that verifies the circuit's proofs of so many witnesses, if there can be one.
    ///
    /// # Errors
    /// As [`Backend::verify_proofs`].
    fn contract_for(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
    ) -> Result<Option<Contract>, Error>;

    /// [`Backend::contract_for`] proofs of one witness.
    ///
    /// # Errors
    /// As [`Backend::keygen`].
    fn contract(&self, circuit: &CheckedCircuit) -> Result<Option<Contract>, Error> {
        self.contract_for(circuit, 1)
    }
}

/// Proving keys that are kept in memory.
pub trait WarmKeys {
    /// Drops keys of other circuits, the least recently used first, until they take no more than so many
    /// bytes.
    fn make_room(&self, circuit: &CheckedCircuit, others_max: u64);

    /// The circuits whose keys are kept.
    fn warm(&self) -> Vec<CircuitDigest>;

    /// Bytes of those keys.
    fn warm_bytes(&self) -> u64;
}
