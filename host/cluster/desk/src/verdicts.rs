//! Verifies proofs that callers send, in other child processes than those that verify workers'
//! proofs.
//!
//! Concurrency is limited and shared fairly among tenants (see `permits`). Proofs of one circuit
//! are verified as a batch.

use std::sync::Arc;

use aureole_api::{Problem, rest};
use aureole_coordinator::{Claim, Verdict, Verifier as _, VerifyError};
use aureole_ledger::{CircuitFacts, TenantId};
use aureole_verbs::{Caller, VerifyProofs};
use aureole_worker_engine::Contract;

use super::{
    Desk, Handle,
    permits::Permits,
    proofs::{flat, verdict, wrong_length},
    storage,
};
use crate::verifier::ChildVerifier;

/// Most concurrent verifications for callers, including those that wait for the single child. One
/// proof takes tens of milliseconds and a full batch about a second. Sixteen finish within the
/// gateway's timeout; more would only wait and then time out.
const VERIFICATIONS_MAX: usize = 16;

/// Verifies callers' proofs. It has its own child process, so these requests never delay the
/// completion of a task.
#[derive(Clone, Debug)]
pub struct Verifications {
    verifier: Arc<ChildVerifier>,
    permits: Arc<Permits>,
}

// === impl Verifications ===

impl Verifications {
    /// `verifier` must not be shared with anything else.
    pub fn new(verifier: ChildVerifier) -> Self {
        Self {
            verifier: Arc::new(verifier),
            permits: Permits::new("verifications", VERIFICATIONS_MAX),
        }
    }

    /// Verifies one proof.
    pub(super) async fn one(
        &self,
        tenant: &TenantId,
        facts: &CircuitFacts,
        public_inputs: Vec<u8>,
        proof: Vec<u8>,
    ) -> Result<Verdict, Problem> {
        let claim = Claim {
            public_inputs,
            proof,
        };
        let mut verdicts = self.many(tenant, facts, vec![claim]).await?;
        verdicts.pop().ok_or_else(|| {
            let reason = "it returned no verdict".to_owned();
            storage(&VerifyError { reason }, "the verifier failed")
        })
    }

    /// Verifies many proofs of a circuit, each with its public inputs.
    async fn many(
        &self,
        tenant: &TenantId,
        facts: &CircuitFacts,
        claims: Vec<Claim>,
    ) -> Result<Vec<Verdict>, Problem> {
        self.verifier.expect_key(facts);
        let (verifier, circuit) = (Arc::clone(&self.verifier), facts.circuit_digest);
        let work = async move { verifier.verify(circuit, &claims).await };
        self.run(tenant, work).await
    }

    /// Writes the contract that verifies a circuit's proofs.
    pub(super) async fn contract(
        &self,
        tenant: &TenantId,
        facts: &CircuitFacts,
    ) -> Result<Contract, Problem> {
        self.verifier.expect_key(facts);
        let (verifier, circuit) = (Arc::clone(&self.verifier), facts.circuit_digest);
        self.run(tenant, async move { verifier.contract(circuit).await })
            .await
    }

    /// Returns the verifying key for a proof file.
    pub(super) async fn key_for_file(
        &self,
        tenant: &TenantId,
        facts: &CircuitFacts,
    ) -> Result<Option<Vec<u8>>, Problem> {
        self.verifier.expect_key(facts);
        let (verifier, circuit) = (Arc::clone(&self.verifier), facts.circuit_digest);
        self.run(tenant, async move { verifier.key_for_file(circuit).await })
            .await
    }

    /// Returns the file of a circuit's public parameters.
    pub(super) async fn params_file(
        &self,
        tenant: &TenantId,
        facts: &CircuitFacts,
    ) -> Result<Vec<u8>, Problem> {
        self.verifier.expect_key(facts);
        let (verifier, circuit) = (Arc::clone(&self.verifier), facts.circuit_digest);
        self.run(tenant, async move { verifier.params_file(circuit).await })
            .await
    }

    /// Runs the work if the tenant gets a permit.
    async fn run<T: Send + 'static>(
        &self,
        tenant: &TenantId,
        work: impl Future<Output = Result<T, VerifyError>> + Send + 'static,
    ) -> Result<T, Problem> {
        let done = self.permits.run(tenant, work).await?;
        done.map_err(|error| storage(&error, "the verifier failed"))
    }
}

// === impl Desk ===

impl Handle<VerifyProofs> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        batch: VerifyProofs,
    ) -> Result<Vec<rest::Verdict>, Problem> {
        let record = self.circuit_record(caller, &batch.circuit)?;
        let facts = self.ready_facts(caller, &batch.circuit)?;
        let view = self.circuit_view(&record).await?;
        let revoked = self.revocation_of(&facts.key_digest);
        let expected = facts.proof_bytes as usize;
        // A proof of the wrong length is invalid, and never reaches the verifier.
        let mut verdicts = Vec::with_capacity(batch.claims.len());
        let mut claims = Vec::with_capacity(batch.claims.len());
        for (index, claim) in batch.claims.into_iter().enumerate() {
            let with_index = |problem: Problem| {
                let path = problem.path().unwrap_or_default().to_owned();
                problem.at(format!("/proofs/{index}{path}"))
            };
            let flat = flat(&view, &claim.public_inputs).map_err(with_index)?;
            let found = claim.proof.len();
            let is_known = found != expected;
            verdicts.push(is_known.then(|| wrong_length(&view, found, expected, revoked.clone())));
            if found == expected {
                claims.push(Claim {
                    public_inputs: flat,
                    proof: claim.proof,
                });
            }
        }
        let found = self.verifications.many(&caller.tenant, &facts, claims);
        let found = found.await?.into_iter();
        let found = found.map(|found| verdict(&view, found, revoked.clone()));
        Ok(merged(verdicts, found))
    }
}

/// Fills the gaps in `known` with the verifier's verdicts, in order.
fn merged(
    known: Vec<Option<rest::Verdict>>,
    mut found: impl Iterator<Item = rest::Verdict>,
) -> Vec<rest::Verdict> {
    let known = known.into_iter();
    known
        .filter_map(|known| known.or_else(|| found.next()))
        .collect()
}

#[cfg(test)]
mod tests {
    //! The concurrency limit, and callers that disconnect.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use std::task::{Context, Waker};

    use aureole_api::codes;
    use aureole_store::Depot;
    use aureole_worker_engine::{ChildCommand, Provers, ProversConfig};
    use tokio::sync::oneshot;

    use super::*;

    /// Verifications whose child is never started.
    fn verifications(folder: &tempfile::TempDir) -> Verifications {
        let command = ChildCommand::current().unwrap();
        let config = ProversConfig::new(command, folder.path().to_owned(), 1);
        let depot = Depot::open(&folder.path().join("depot")).unwrap();
        let provers = Provers::new(config, Arc::new(depot));
        Verifications::new(ChildVerifier::new(provers))
    }

    #[tokio::test]
    async fn one_verification_more_than_a_tenant_leaves_free_is_busy_and_another_tenants_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let verifications = verifications(&folder);
        let mut running = Vec::new();
        let (flood, beside) = (TenantId::default(), "beside".parse().unwrap());
        for _ in 0..VERIFICATIONS_MAX / 2 {
            let (end, ended) = oneshot::channel::<()>();
            let (own, work) = (verifications.clone(), async move {
                drop(ended.await);
                Ok(())
            });
            let mut run = Box::pin(async move { own.run(&TenantId::default(), work).await });
            let polled = run.as_mut().poll(&mut Context::from_waker(Waker::noop()));
            assert!(polled.is_pending());
            running.push((run, end));
        }
        let busy = verifications.run(&flood, async { Ok(()) }).await;
        assert_eq!(busy.unwrap_err().code(), codes::node::BUSY.code);
        verifications.run(&beside, async { Ok(()) }).await.unwrap();
        let (run, end) = running.pop().unwrap();
        drop(end);
        run.await.unwrap();
        verifications.run(&flood, async { Ok(()) }).await.unwrap();
    }

    #[tokio::test]
    async fn a_caller_who_goes_away_ends_no_verification_and_makes_no_room() {
        let folder = tempfile::tempdir().unwrap();
        let verifications = verifications(&folder);
        let (end, ended) = oneshot::channel::<()>();
        let (tell, done) = oneshot::channel();
        let tenant = TenantId::default();
        let mut run = Box::pin(verifications.run(&tenant, async move {
            drop(ended.await);
            tell.send(()).unwrap();
            Ok(())
        }));
        let polled = run.as_mut().poll(&mut Context::from_waker(Waker::noop()));
        assert!(polled.is_pending());
        drop(run);
        let rest = std::iter::from_fn(|| verifications.permits.take(&tenant).ok());
        assert_eq!(rest.collect::<Vec<_>>().len(), VERIFICATIONS_MAX / 2 - 1);
        drop(end);
        done.await.unwrap();
    }
}
