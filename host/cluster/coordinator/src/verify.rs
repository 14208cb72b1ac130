//! The interfaces that the coordinator needs from its process: a verifier, and the keys of sealed
//! inputs.

mod shared;

use std::error::Error;
use std::fmt;

use async_trait::async_trait;
use aureole_ledger::{CircuitFacts, Completion, Digest, TaskId};
use thiserror::Error;

pub use self::shared::SharedVerifier;

/// A proof and its claimed public inputs.
#[derive(Clone, Debug)]
pub struct Claim {
    /// The digest of the verifying key that the ledger names. A verdict from any other key is an error.
    pub key: Digest,
    /// 32 bytes each, in the circuit's order.
    pub public_inputs: Vec<u8>,
    /// The proof's bytes.
    pub proof: Vec<u8>,
}

/// The result of verifying a proof.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The proof is valid for this circuit and these public inputs.
    Valid,
    /// The proof is invalid.
    Invalid {
        /// Why, for people.
        reason: String,
    },
}

/// The identity of a circuit's verifying key, and the exact length of its proofs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CircuitKey {
    /// Identity of the key.
    pub digest: Digest,
    /// Identity of halo2's own key and of the accumulator. Unlike `digest`, it covers no names.
    pub halo2: Digest,
    /// Bytes of every proof.
    pub proof_bytes: u32,
}

/// The verifier failed. The proof or circuit may still be valid.
#[derive(Debug, Error)]
#[error("the verifier failed: {reason}")]
pub struct VerifyError {
    /// What happened.
    pub reason: String,
}

/// Verifies proofs before they are accepted.
///
/// It must run in another process than the one that made the proof, must check the exact length of
/// the proof and of the public inputs first, and must verify under the key that the claim names.
#[async_trait]
pub trait Verifier: Send + Sync + fmt::Debug + 'static {
    /// Names this build of the verifier, so that the proofs it accepted can be found if it turns
    /// out to be faulty.
    fn build(&self) -> &str;

    /// Names the build that verifies the proofs of one circuit, if proof systems have different ones.
    async fn build_for(&self, _circuit: Digest) -> Result<String, VerifyError> {
        Ok(self.build().to_owned())
    }

    /// Names a circuit's key and report, before other calls for that circuit. If the report has the verifying key with
    /// that digest, the verifier may read it instead of making it.
    fn expect_key(&self, _facts: &CircuitFacts) {}

    /// Checks that a verifier can be started. It tells a fault of this machine from a proof that crashes the verifier.
    async fn check(&self) -> Result<(), VerifyError> {
        Ok(())
    }

    /// Runs a plugin, and says whether a worker's inspection has its description, name and default parameters.
    async fn describes(
        &self,
        _plugin: Digest,
        _inspection: &Completion,
    ) -> Result<bool, VerifyError> {
        Err(runs_no_plugins())
    }

    /// Runs a plugin with these parameters, and says whether a worker has reported the resulting circuit and key.
    async fn makes(
        &self,
        _plugin: Digest,
        _params: Digest,
        _facts: &CircuitFacts,
    ) -> Result<bool, VerifyError> {
        Err(runs_no_plugins())
    }

    /// Makes the key of the circuit whose canonical bytes have this digest, or returns it from a
    /// cache. A worker's key is accepted only if it equals this one.
    async fn key(&self, circuit: Digest) -> Result<CircuitKey, VerifyError>;

    /// Verifies up to 256 proofs of the circuit whose canonical bytes have this digest, together
    /// where that is cheaper. Returns a verdict for each, in order: a bad proof changes no other's.
    async fn verify(&self, circuit: Digest, claims: &[Claim]) -> Result<Vec<Verdict>, VerifyError>;
}

fn runs_no_plugins() -> VerifyError {
    VerifyError {
        reason: "it cannot run plugins".to_owned(),
    }
}

/// A key could not be read; it may exist.
pub type KeyError = Box<dyn Error + Send + Sync>;

/// Keeps the keys of sealed inputs.
#[async_trait]
pub trait InputKeys: Send + Sync + fmt::Debug + 'static {
    /// Returns the key of a task's sealed input, which the ledger names; `None` when it was
    /// destroyed.
    ///
    /// # Errors
    /// The key could not be read. Another attempt may succeed.
    async fn key(&self, task: TaskId, input: Digest) -> Result<Option<[u8; 32]>, KeyError>;
}
