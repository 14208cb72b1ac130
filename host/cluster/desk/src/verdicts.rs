//! Verifies proofs that callers send, in other child processes than those that verify workers'
//! proofs.
//!
//! ```text
//! request ─▸ its tenant's queue ─▸ a batch of one tenant and circuit ─┬─▸ the child for a few small proofs
//!                                                                     ├─▸ the child for batches
//!                                                                     └─▸ the child for large circuits
//! ```
//!
//! A tenant has one batch at the children at a time, so tenants take turns there. Batches never mix tenants, because
//! invalid proofs make a batch slower.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use aureole_api::{Problem, codes};
use aureole_coordinator::{CircuitKey, Claim, SharedVerifier, Verdict, Verifier, VerifyError};
use aureole_ledger::{CircuitFacts, Digest, TenantId};
use aureole_telemetry::VerifyMeters;
use aureole_worker_engine::{Contract, Provers};
use parking_lot::Mutex;

use crate::questions::Screened;
use crate::queue::{Queue, Queues, Ticket};
use crate::storage;
use crate::verifier::{ChildVerifier, LARGE_K, OTHER_KEY, same_key, verdicts_on};

/// Most contracts, keys and parameters that are being written at once, including those that wait for the child.
const FILES_MAX: usize = 16;

/// The estimated time to write one of them.
const FILE_TIME: Duration = Duration::from_millis(100);

/// The most proofs, and the largest k, for the express child. They hold it for a fraction of a second.
const EXPRESS_PROOFS_MAX: usize = 4;
const EXPRESS_K_MAX: u32 = 14;

/// A smaller batch takes much longer for each proof, so it says nothing about the time of a long queue.
const TIMED_PROOFS_MIN: usize = 16;

/// The batchers that have work, by tenant and circuit.
type Batchers = BTreeMap<(TenantId, Digest), (Weak<SharedVerifier>, Weak<InTurn>)>;

/// Verifies callers' proofs. It has its own child processes, so these requests never delay the
/// completion of a task.
#[derive(Clone, Debug)]
pub struct Verifications {
    verifier: Arc<ChildVerifier>,
    /// Lets a lone request pass another tenant's flood.
    express: Arc<ChildVerifier>,
    small: Arc<Queues>,
    large: Arc<Queues>,
    files: Arc<Queues>,
    batchers: Arc<Mutex<Batchers>>,
    meters: VerifyMeters,
}

/// A request that has room in its tenant's queue.
#[derive(Debug)]
pub struct Queued {
    batcher: Arc<SharedVerifier>,
    in_turn: Arc<InTurn>,
    ticket: Ticket,
    proofs: Vec<Screened>,
    entered: Instant,
}

/// Verifies the batches of one tenant and circuit, each in a turn of that tenant.
#[derive(Debug)]
struct InTurn {
    all: Verifications,
    queue: Arc<Queue>,
    facts: CircuitFacts,
    /// When the last batch ended.
    ended: Mutex<Instant>,
}

// === impl Verifications ===

impl Verifications {
    /// The children must not be shared with anything else. Those of `express` should have a higher priority.
    pub fn new(verifier: ChildVerifier, express: Provers, meters: VerifyMeters) -> Self {
        Self {
            verifier: Arc::new(verifier),
            express: Arc::new(ChildVerifier::new(express)),
            small: Queues::new("proofs", 2),
            large: Queues::new("proofs of large circuits", 2),
            files: Queues::new("files", FILES_MAX),
            batchers: Arc::default(),
            meters,
        }
    }

    /// As [`Verifier::expect_key`]. The children's depot must have the circuit's report.
    pub fn expect_key(&self, facts: &CircuitFacts) {
        self.verifier.expect_key(facts);
        self.express.expect_key(facts);
    }

    /// Makes a circuit's verifying key, and compares it with the ledger's.
    ///
    /// # Errors
    /// When the key cannot be made here, or is another.
    pub async fn check_key(&self, facts: &CircuitFacts) -> Result<(), VerifyError> {
        let made = self.verifier.key(facts.circuit_digest).await?.digest;
        same_key(made, facts.key_digest)
    }

    /// Takes room for a request's proofs.
    ///
    /// # Errors
    /// `node.busy`, if the tenant's queue is full.
    pub fn enter(
        &self,
        tenant: &TenantId,
        facts: &CircuitFacts,
        proofs: Vec<Screened>,
    ) -> Result<Queued, Problem> {
        let claims = proofs.iter().flatten();
        let bytes = claims.map(|it| it.proof.len() + it.public_inputs.len());
        let queues = if facts.k < LARGE_K {
            &self.small
        } else {
            &self.large
        };
        let ticket = queues.enter(tenant, bytes.sum(), estimate(facts, proofs.len()));
        let ticket = ticket.inspect_err(|_| self.meters.count("refused", proofs.len()))?;
        let (name, entered) = ((tenant.clone(), facts.circuit_digest), Instant::now());
        let mut batchers = self.batchers.lock();
        let running = batchers
            .get(&name)
            .and_then(|it| it.0.upgrade().zip(it.1.upgrade()));
        let (batcher, in_turn) = running.unwrap_or_else(|| {
            let in_turn = Arc::new(InTurn {
                all: self.clone(),
                queue: Arc::clone(&ticket.queue),
                facts: *facts,
                ended: Mutex::new(entered),
            });
            let batcher = Arc::new(SharedVerifier::for_callers(in_turn.clone()));
            batchers.retain(|_, (batcher, _)| batcher.strong_count() > 0);
            batchers.insert(name, (Arc::downgrade(&batcher), Arc::downgrade(&in_turn)));
            (batcher, in_turn)
        });
        Ok(Queued {
            batcher,
            in_turn,
            ticket,
            proofs,
            entered,
        })
    }

    /// Writes the contract that verifies a circuit's proofs.
    pub(super) async fn contract(
        &self,
        tenant: &TenantId,
        facts: &CircuitFacts,
    ) -> Result<Contract, Problem> {
        let (verifier, circuit) = (Arc::clone(&self.verifier), facts.circuit_digest);
        self.run(
            tenant,
            facts,
            async move { verifier.contract(circuit).await },
        )
        .await
    }

    /// Returns the verifying key for a proof file.
    pub(super) async fn key_for_file(
        &self,
        tenant: &TenantId,
        facts: &CircuitFacts,
    ) -> Result<Option<Vec<u8>>, Problem> {
        let (verifier, circuit) = (Arc::clone(&self.verifier), facts.circuit_digest);
        self.run(tenant, facts, async move {
            verifier.key_for_file(circuit).await
        })
        .await
    }

    /// Returns the file of a circuit's public parameters.
    pub(super) async fn params_file(
        &self,
        tenant: &TenantId,
        facts: &CircuitFacts,
    ) -> Result<Vec<u8>, Problem> {
        let (verifier, circuit) = (Arc::clone(&self.verifier), facts.circuit_digest);
        self.run(
            tenant,
            facts,
            async move { verifier.params_file(circuit).await },
        )
        .await
    }

    /// Queues the writing of a file, which must be for the ledger's key.
    async fn run<T: Send + 'static>(
        &self,
        tenant: &TenantId,
        facts: &CircuitFacts,
        work: impl Future<Output = Result<T, VerifyError>> + Send + 'static,
    ) -> Result<T, Problem> {
        self.verifier.expect_key(facts);
        let (all, facts) = (self.clone(), *facts);
        let work = async move {
            all.check_key(&facts).await?;
            work.await
        };
        let done = self.files.run(tenant, 0, FILE_TIME, work).await?;
        done.map_err(|error| {
            other_key(&error).unwrap_or_else(|| storage(&error, "the verifier failed"))
        })
    }
}

/// Tells the caller of a key that differs from the ledger's, because a retry cannot help.
fn other_key(VerifyError { reason }: &VerifyError) -> Option<Problem> {
    let problem = || Problem::new(codes::node::VERIFIER_FAILED, reason.clone());
    reason.starts_with(OTHER_KEY).then(problem)
}

/// The time of so many valid proofs in full batches on a slow core: 1.6 ms each at 3,000 bytes and k = 11.
fn estimate(facts: &CircuitFacts, proofs: usize) -> Duration {
    let nanos = 400 * u64::from(facts.proof_bytes) + (200 << facts.k.min(32));
    Duration::from_nanos(nanos * proofs as u64)
}

// === impl Queued ===

impl Queued {
    /// Returns a verdict for each proof, and a time at which all were known. The requests of a batch get the same time.
    ///
    /// # Errors
    /// `node.verifier_failed`.
    pub async fn verdicts(self) -> Result<(Vec<Verdict>, Instant), Problem> {
        let (meters, count) = (&self.in_turn.all.meters, self.proofs.len());
        let (mut claims, mut known) = (Vec::new(), Vec::new());
        for proof in self.proofs {
            known.push(proof.map(|claim| claims.push(claim)).err());
        }
        let circuit = self.in_turn.facts.circuit_digest;
        let found = self
            .batcher
            .verify_all(circuit, claims, Arc::new(self.ticket));
        let found = found.await.map_err(|error| {
            tracing::error!(%circuit, %error, "a caller's proof has no verdict");
            meters.count("failed", count);
            let detail = "the verifier failed, which says nothing about the proof; try again";
            other_key(&error).unwrap_or_else(|| Problem::new(codes::node::VERIFIER_FAILED, detail))
        })?;
        let valid = found.iter().filter(|it| **it == Verdict::Valid).count();
        meters.count("valid", valid);
        meters.count("invalid", count - valid);
        meters.waited(self.entered.elapsed());
        let mut found = found.into_iter();
        let verdicts = known.into_iter().filter_map(|known| match known {
            Some(reason) => Some(Verdict::Invalid { reason }),
            None => found.next(),
        });
        let ended = *self.in_turn.ended.lock();
        Ok((verdicts.collect(), ended.max(self.entered)))
    }
}

// === impl InTurn ===

#[async_trait]
impl Verifier for InTurn {
    fn build(&self) -> &str {
        self.all.verifier.build()
    }

    async fn key(&self, circuit: Digest) -> Result<CircuitKey, VerifyError> {
        self.all.verifier.key(circuit).await
    }

    async fn verify(&self, circuit: Digest, claims: &[Claim]) -> Result<Vec<Verdict>, VerifyError> {
        let child = match claims.len() <= EXPRESS_PROOFS_MAX && self.facts.k <= EXPRESS_K_MAX {
            true => &self.all.express,
            false => &self.all.verifier,
        };
        let proofs = Vec::from_iter(claims.iter().map(|it| [&*it.public_inputs, &*it.proof]));
        loop {
            let turn = self.queue.turn().await;
            let begun = Instant::now();
            let found = child
                .provers(&circuit)
                .verify_if_warm(&circuit, &proofs)
                .await;
            // The tenant's other circuits must not wait while a key is made.
            drop(turn);
            let found = found.map_err(|error| VerifyError {
                reason: error.to_string(),
            })?;
            let Some(found) = found else {
                child.key(circuit).await?;
                continue;
            };
            if claims.len() >= TIMED_PROOFS_MIN {
                self.queue
                    .note_time(estimate(&self.facts, claims.len()), begun.elapsed());
            }
            self.all.meters.batch(claims.len());
            *self.ended.lock() = Instant::now();
            return verdicts_on(claims, found);
        }
    }
}
