//! Verifies proofs in child processes that never prove, so that no process checks its own proof.

mod repeater;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use async_trait::async_trait;
use aureole_coordinator::{CircuitKey, Claim, Verdict, Verifier, VerifyError};
use aureole_ledger::{CircuitFacts, Completion, Digest};
use aureole_worker_engine::{Contract, Provers, Verdicts};
use parking_lot::Mutex;

pub use self::repeater::Repeater;

/// The program, as receipts name it.
const PROGRAM: &str = concat!("aureole ", env!("CARGO_PKG_VERSION"));

/// Circuits whose build is remembered, at about 150 bytes each. A full cache is cleared.
const BUILDS_MAX: usize = 4096;

/// From this k on, loading a circuit or verifying a proof over Pasta may hold a process for seconds.
pub(crate) const LARGE_K: u32 = 18;

/// Begins the error for a key that differs from the ledger's. That error names no path, so callers may read it.
pub(crate) const OTHER_KEY: &str =
    "this node has other public parameters than the circuit was prepared with";

/// Verifies in child processes of its own.
#[derive(Debug)]
pub struct ChildVerifier {
    provers: Provers,
    large_provers: Provers,
    /// The ledger limits the number of circuits.
    large_circuits: Mutex<BTreeSet<Digest>>,
    builds: Mutex<BTreeMap<Digest, String>>,
    repeater: Option<Repeater>,
}

// === impl ChildVerifier ===

impl ChildVerifier {
    /// `provers` must not be shared with a worker.
    pub fn new(provers: Provers) -> Self {
        Self {
            large_provers: provers.clone(),
            large_circuits: Mutex::default(),
            provers,
            builds: Mutex::default(),
            repeater: None,
        }
    }

    /// Gives large circuits to other processes, so that proofs of small ones never wait behind them.
    #[must_use]
    pub fn with_large(mut self, provers: Provers) -> Self {
        self.large_provers = provers;
        self
    }

    /// Lets it run plugins, to check the circuits that workers report.
    #[must_use]
    pub fn with_repeater(mut self, repeater: Repeater) -> Self {
        self.repeater = Some(repeater);
        self
    }

    fn repeater(&self) -> Result<&Repeater, VerifyError> {
        let repeater = self.repeater.as_ref();
        repeater.ok_or_else(|| failed("it has no sandboxes"))
    }

    pub(crate) fn provers(&self, circuit: &Digest) -> &Provers {
        match self.large_circuits.lock().contains(circuit) {
            true => &self.large_provers,
            false => &self.provers,
        }
    }

    /// Returns the verifying key for a proof file.
    pub(crate) async fn key_for_file(
        &self,
        circuit: Digest,
    ) -> Result<Option<Vec<u8>>, VerifyError> {
        let key = self.provers(&circuit).key_for_file(&circuit).await;
        key.map_err(failed)
    }

    /// Returns the file of a circuit's public parameters.
    pub(crate) async fn params_file(&self, circuit: Digest) -> Result<Vec<u8>, VerifyError> {
        let file = self.provers(&circuit).params_file(&circuit).await;
        file.map_err(failed)
    }

    /// Writes the contract that verifies a circuit's proofs on Ethereum.
    pub(crate) async fn contract(&self, circuit: Digest) -> Result<Contract, VerifyError> {
        let written = self.provers(&circuit).contract(&circuit).await;
        written.map_err(failed)
    }
}

fn failed(error: impl Display) -> VerifyError {
    VerifyError {
        reason: format!("{error}"),
    }
}

/// Refuses a key that differs from the ledger's.
pub(crate) fn same_key(made: Digest, expected: Digest) -> Result<(), VerifyError> {
    if made == expected {
        return Ok(());
    }
    let reason = format!(
        "{OTHER_KEY}: its key is {made}, not {expected}; start it with the earlier parameters, and give \
         `--unsafe-setup` a data folder of its own"
    );
    Err(VerifyError { reason })
}

/// Returns a child's verdicts, if they come from the key that each claim names.
pub(crate) fn verdicts_on(claims: &[Claim], found: Verdicts) -> Result<Vec<Verdict>, VerifyError> {
    for claim in claims {
        same_key(found.key, claim.key)?;
    }
    Ok(found.verdicts.into_iter().map(verdict).collect())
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
        if let Some(build) = self.builds.lock().get(&circuit) {
            return Ok(build.clone());
        }
        let crates = self.provers(&circuit).crates(&circuit).await;
        let crates = crates.map_err(failed)?;
        let build = format!("{}, {crates}", self.build());
        let mut builds = self.builds.lock();
        if builds.len() >= BUILDS_MAX {
            builds.clear();
        }
        builds.insert(circuit, build.clone());
        Ok(build)
    }

    async fn check(&self) -> Result<(), VerifyError> {
        let started = self.provers.check_start().await;
        started.map_err(|error| {
            let cause = std::error::Error::source(&error).map(|cause| format!(": {cause}"));
            VerifyError {
                reason: format!("{error}{}", cause.unwrap_or_default()),
            }
        })
    }

    fn expect_key(&self, facts: &CircuitFacts) {
        if facts.k >= LARGE_K {
            self.large_circuits.lock().insert(facts.circuit_digest);
        }
        self.provers(&facts.circuit_digest).expect_key(
            facts.circuit_digest,
            facts.key_digest,
            facts.report,
        );
    }

    async fn describes(
        &self,
        plugin: Digest,
        inspection: &Completion,
    ) -> Result<bool, VerifyError> {
        let described = self.repeater()?.describes(&plugin, inspection);
        described.await.map_err(failed)
    }

    async fn makes(
        &self,
        plugin: Digest,
        params: Digest,
        facts: &CircuitFacts,
    ) -> Result<bool, VerifyError> {
        // The circuit is not confirmed yet, so it is not remembered as a large one.
        let provers = match facts.k >= LARGE_K {
            true => &self.large_provers,
            false => &self.provers,
        };
        let made = self.repeater()?.makes(&plugin, &params, facts, provers);
        made.await.map_err(failed)
    }

    async fn key(&self, circuit: Digest) -> Result<CircuitKey, VerifyError> {
        let key = self
            .provers(&circuit)
            .verifying_key(&circuit)
            .await
            .map_err(failed)?;
        let digest = key
            .key_digest
            .parse()
            .map_err(|_| failed("the verifying key's digest is malformed"))?;
        // Declaring a forgotten accumulator mends a circuit, and leaves halo2's key as it is.
        let halo2 = format!("{} {:?}", key.pinned_sha256, key.accumulator);
        Ok(CircuitKey {
            digest,
            halo2: Digest::of(halo2.as_bytes()),
            proof_bytes: key.proof_bytes,
        })
    }

    async fn verify(&self, circuit: Digest, claims: &[Claim]) -> Result<Vec<Verdict>, VerifyError> {
        let pairs: Vec<(&[u8], &[u8])> = claims
            .iter()
            .map(|claim| (claim.public_inputs.as_slice(), claim.proof.as_slice()))
            .collect();
        let verdicts = self.provers(&circuit).verify_batch(&circuit, &pairs).await;
        let verdicts = verdicts.map_err(failed)?;
        verdicts_on(claims, verdicts)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use aureole_store::Depot;
    use aureole_worker_engine::{ChildCommand, ProversConfig};

    use super::*;

    #[tokio::test]
    async fn a_large_circuit_goes_to_another_process_than_a_small_one() {
        let folder = tempfile::tempdir().unwrap();
        let depot = Depot::open(&folder.path().join("depot")).unwrap();
        // The programs are missing, so each error names the one that was chosen.
        let provers = |name: &str| {
            let command = ChildCommand {
                program: folder.path().join(name),
                args: Vec::new(),
            };
            let config = ProversConfig::new(command, folder.path().to_owned(), 1);
            Provers::new(config, depot.clone().into())
        };
        let verifier = ChildVerifier::new(provers("for-small")).with_large(provers("for-large"));
        for (k, name) in [(LARGE_K, "for-large"), (LARGE_K - 1, "for-small")] {
            let digest = Digest::of(name.as_bytes());
            verifier.expect_key(&CircuitFacts {
                circuit_digest: digest,
                key_digest: digest,
                report: digest,
                k,
                proof_bytes: 0,
                memory_bytes: 0,
                work: 0,
            });
            let error = verifier.key(digest).await.unwrap_err();
            assert!(error.reason.contains(name), "{error}");
        }
    }
}
