//! Verifies proofs in child processes that never prove, so that no process checks its own proof.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use async_trait::async_trait;
use aureole_coordinator::{CircuitKey, Claim, Verdict, Verifier, VerifyError};
use aureole_ledger::{CircuitFacts, Digest};
use aureole_worker::{Contract, Provers};

/// The program, as receipts name it.
const PROGRAM: &str = concat!("aureole ", env!("CARGO_PKG_VERSION"));

/// Circuits whose build is remembered, at about 150 bytes each. A full cache is cleared.
const BUILDS_MAX: usize = 4096;

/// Verifies in child processes of its own.
#[derive(Debug)]
pub struct ChildVerifier {
    provers: Provers,
    builds: Mutex<BTreeMap<Digest, String>>,
}

// === impl ChildVerifier ===

impl ChildVerifier {
    /// `provers` must not be shared with a worker.
    pub fn new(provers: Provers) -> Self {
        Self {
            provers,
            builds: Mutex::default(),
        }
    }

    fn builds(&self) -> MutexGuard<'_, BTreeMap<Digest, String>> {
        self.builds.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes the contract that verifies a circuit's proofs on Ethereum.
    pub(crate) async fn contract(&self, circuit: Digest) -> Result<Contract, VerifyError> {
        let written = self.provers.contract(&circuit).await;
        written.map_err(|error| VerifyError {
            reason: error.to_string(),
        })
    }
}

fn verdict(verdict: aureole_prover::Verdict) -> Verdict {
    match verdict {
        aureole_prover::Verdict::Valid => Verdict::Valid,
        aureole_prover::Verdict::Invalid { reason } => Verdict::Invalid {
            reason: reason.to_string(),
        },
    }
}

#[async_trait]
impl Verifier for ChildVerifier {
    fn build(&self) -> &str {
        PROGRAM
    }

    async fn build_for(&self, circuit: Digest) -> Result<String, VerifyError> {
        if let Some(build) = self.builds().get(&circuit) {
            return Ok(build.clone());
        }
        let crates = self.provers.crates(&circuit).await;
        let crates = crates.map_err(|error| VerifyError {
            reason: error.to_string(),
        })?;
        let build = format!("{}, {crates}", self.build());
        let mut builds = self.builds();
        if builds.len() >= BUILDS_MAX {
            builds.clear();
        }
        builds.insert(circuit, build.clone());
        Ok(build)
    }

    fn expect_key(&self, facts: &CircuitFacts) {
        self.provers
            .expect_key(facts.circuit_digest, facts.key_digest, facts.report);
    }

    async fn key(&self, circuit: Digest) -> Result<CircuitKey, VerifyError> {
        let failed = |reason: String| VerifyError { reason };
        let key = self
            .provers
            .verifying_key(&circuit)
            .await
            .map_err(|error| failed(error.to_string()))?;
        let digest = key
            .key_digest
            .parse()
            .map_err(|_| failed("the verifying key's digest is malformed".to_owned()))?;
        Ok(CircuitKey {
            digest,
            proof_bytes: key.proof_bytes,
        })
    }

    async fn verify(&self, circuit: Digest, claims: &[Claim]) -> Result<Vec<Verdict>, VerifyError> {
        let claims = claims.iter();
        let claims: Vec<(&[u8], &[u8])> = claims
            .map(|claim| (claim.public_inputs.as_slice(), claim.proof.as_slice()))
            .collect();
        let verdicts = self.provers.verify_batch(&circuit, &claims).await;
        let verdicts = verdicts.map_err(|error| VerifyError {
            reason: error.to_string(),
        })?;
        Ok(verdicts.verdicts.into_iter().map(verdict).collect())
    }
}
