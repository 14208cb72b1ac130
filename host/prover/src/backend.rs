//! The interface of a proof system.

use std::fmt;

use aureole_ir::{CheckedCircuit, CircuitDigest, Witness};
use rayon::ThreadPool;
use serde::{Deserialize, Serialize};

use crate::{Error, KeyDigest, Proof, Verdict};

/// What is known of a circuit once it has keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyFacts {
    /// Identity of the key.
    pub key_digest: KeyDigest,
    /// SHA-256 of the key as stock halo2 writes it: `format!("{:?}", key.pinned())`.
    pub pinned_sha256: [u8; 32],
    /// Length of every proof.
    pub proof_bytes: u64,
    /// Bytes a proving key takes in memory.
    pub memory_bytes: u64,
    /// Bytes a verifying key takes in memory, about.
    pub verifying_bytes: u64,
}

/// A contract that verifies a circuit's proofs on a chain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contract {
    /// Its source, in Solidity.
    pub solidity: String,
    /// Its interface, as JSON.
    pub abi: String,
    /// The version of solc that it is for.
    pub solc_version: String,
    /// The `settings` of solc's JSON input.
    pub solc_settings: String,
    /// What it takes on the chain.
    pub cost: ContractCost,
}

/// What a contract takes on the chain, and what its proofs depend on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContractCost {
    /// Bytes of its code, within 2%.
    pub code_bytes: u64,
    /// The most that the chain takes.
    pub code_bytes_max: u64,
    /// The one length of a call.
    pub calldata_bytes: u64,
    /// Gas of a transaction that has a proof verified, within 2%.
    pub gas: u64,
    /// SHA-256 of the public parameters, in hex.
    pub params_digest: String,
    /// The parameters' secret is known: proofs can be forged.
    pub forgeable: bool,
}

/// A proof system over the circuit's IR. All calls block, and may be made from any thread.
///
/// An implementation refuses a circuit of another backend, checks exact lengths before it
/// verifies, draws blinding from the operating system only, and catches its library's panics.
/// Whether a witness satisfies its circuit is no matter of the proof system: see [`check`](crate::check()).
pub trait Backend: WarmKeys + fmt::Debug + Send + Sync {
    /// A witness as field elements: what remains of it once its bytes are wiped.
    type Assigned;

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

    /// Looks at a witness's shape and turns it into field elements, on the given threads or on rayon's
    /// global ones.
    ///
    /// # Errors
    /// [`Error::Refused`] for a witness of another shape.
    fn assign<V: AsRef<[u8]> + Sync>(
        &self,
        circuit: &CheckedCircuit,
        witness: &Witness<V>,
        pool: Option<&ThreadPool>,
    ) -> Result<Self::Assigned, Error>;

    /// Proves, on the given threads or on rayon's global ones. The witness is not checked for
    /// satisfaction first, and the proof not verified afterwards.
    ///
    /// # Errors
    /// If the library fails.
    fn prove_assigned(
        &self,
        circuit: &CheckedCircuit,
        witness: Self::Assigned,
        pool: Option<&ThreadPool>,
    ) -> Result<Proof, Error>;

    /// Verifies proofs of one circuit together, each against flat public inputs of 32 bytes each; a verdict
    /// for each, in order.
    ///
    /// # Errors
    /// If there can be no key; a bad proof is a verdict, not an error.
    fn verify_batch(
        &self,
        circuit: &CheckedCircuit,
        proofs: &[(&[u8], &[u8])],
    ) -> Result<Vec<Verdict>, Error>;

    /// Writes the contract that verifies the circuit's proofs, if there can be one.
    ///
    /// # Errors
    /// As [`Backend::keygen`].
    fn contract(&self, circuit: &CheckedCircuit) -> Result<Option<Contract>, Error>;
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
