//! Verifies waiting proofs of the same circuit together.
//!
//! If no verification of the circuit is running, a proof is verified at once. Proofs that arrive
//! meanwhile share the next verification: 64 proofs together cost a tenth of 64 single ones.
//! A caller may also let its proof wait for others: see `workers/parked.rs`.
//!
//! The coordinator has one for workers' results, and the desk has one for each queue of the API's callers.

use std::any::Any;
use std::collections::BTreeMap;
use std::slice;
use std::sync::Arc;
use std::time::Duration;

use aureole_ledger::{CircuitFacts, Completion, Digest};
use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, timeout, timeout_at};
use tracing::{Instrument as _, Span};

use super::{CircuitKey, Claim, Verdict, Verifier, VerifyError};
use crate::limits::{
    VERIFY_BATCH_BYTES_MAX, VERIFY_BATCH_ENOUGH, VERIFY_BATCH_MAX, VERIFY_BATCH_PATIENCE,
};

/// Most proofs in a batch of the API's callers. Other tenants' batches wait for it.
const CALLERS_BATCH_MAX: usize = 128;

/// So many proofs of the API's callers wait for no others.
const CALLERS_ENOUGH: usize = 64;

/// The longest wait for the callers of the last batch to send their next proofs.
const LINGER_MAX: Duration = Duration::from_millis(30);

type Answer = Result<Verdict, VerifyError>;

/// Wraps the verifier so that each circuit has at most one call running.
#[derive(Debug)]
pub struct SharedVerifier {
    verifier: Arc<dyn Verifier>,
    /// The timeout for a batch of several proofs.
    patience: Duration,
    batch_max: usize,
    /// See [`SharedVerifier::linger`].
    linger_max: Duration,
    /// Proofs that wait. A circuit has an entry as long as a verification runs for it.
    circuits: Mutex<BTreeMap<Digest, Vec<PendingProof>>>,
    /// Wakes the verifications that wait for more proofs.
    arrived: Notify,
}

/// A proof that waits for its verdict.
#[derive(Debug)]
struct PendingProof {
    claim: Claim,
    answer: oneshot::Sender<Answer>,
    /// When it stops waiting for more proofs.
    due: Instant,
    /// Dropped when its verification begins.
    _queued: Option<oneshot::Sender<()>>,
    /// Dropped when its verification ends, even if its caller has left before.
    held: Option<Arc<dyn Any + Send + Sync>>,
    /// The trace of its completion.
    span: Span,
}

// === impl SharedVerifier ===

impl SharedVerifier {
    pub(crate) fn new(verifier: Arc<dyn Verifier>) -> Self {
        Self {
            verifier,
            patience: VERIFY_BATCH_PATIENCE,
            batch_max: VERIFY_BATCH_MAX,
            linger_max: Duration::ZERO,
            circuits: Mutex::default(),
            arrived: Notify::new(),
        }
    }

    /// Batches the proofs of the API's callers. The verifier must have timeouts of its own.
    pub fn for_callers(verifier: Arc<dyn Verifier>) -> Self {
        Self {
            patience: Duration::MAX,
            batch_max: CALLERS_BATCH_MAX,
            linger_max: LINGER_MAX,
            ..Self::new(verifier)
        }
    }

    /// As [`Verifier::build_for`].
    pub(crate) async fn build_for(&self, circuit: Digest) -> Result<String, VerifyError> {
        self.verifier.build_for(circuit).await
    }

    /// As [`Verifier::expect_key`].
    pub(crate) fn expect_key(&self, facts: &CircuitFacts) {
        self.verifier.expect_key(facts);
    }

    /// As [`Verifier::check`].
    pub(crate) async fn check(&self) -> Result<(), VerifyError> {
        self.verifier.check().await
    }

    /// As [`Verifier::describes`].
    pub(crate) async fn describes(
        &self,
        plugin: Digest,
        inspection: &Completion,
    ) -> Result<bool, VerifyError> {
        self.verifier.describes(plugin, inspection).await
    }

    /// As [`Verifier::makes`].
    pub(crate) async fn makes(
        &self,
        plugin: Digest,
        params: Digest,
        facts: &CircuitFacts,
    ) -> Result<bool, VerifyError> {
        self.verifier.makes(plugin, params, facts).await
    }

    /// As [`Verifier::key`].
    pub(crate) async fn key(&self, circuit: Digest) -> Result<CircuitKey, VerifyError> {
        self.verifier.key(circuit).await
    }

    /// Returns the verdict on one proof, and the part of `wait` that it spent waiting for more proofs.
    ///
    /// # Cancel safety
    /// A call that is dropped before its proof's verification begins has no effect.
    pub(crate) async fn verify(
        self: &Arc<Self>,
        circuit: Digest,
        claim: Claim,
        wait: Duration,
    ) -> (Answer, Duration) {
        let (start, (queued, begun)) = (Instant::now(), oneshot::channel());
        let (answer, answered) = oneshot::channel();
        let waiting = PendingProof {
            claim,
            answer,
            due: start + wait,
            _queued: Some(queued),
            held: None,
            span: Span::current(),
        };
        self.add(circuit, vec![waiting]);
        let _ = begun.await;
        let waited = start.elapsed().min(wait);
        (received(answered).await, waited)
    }

    /// Returns the verdicts on a request's proofs. `held` is kept for as long as one of them is in memory.
    ///
    /// # Errors
    /// When the verifier fails on one of these proofs alone.
    pub async fn verify_all(
        self: &Arc<Self>,
        circuit: Digest,
        claims: Vec<Claim>,
        held: Arc<dyn Any + Send + Sync>,
    ) -> Result<Vec<Verdict>, VerifyError> {
        let (mut waiting, mut answers) = (Vec::new(), Vec::new());
        for claim in claims {
            let (answer, answered) = oneshot::channel();
            answers.push(answered);
            waiting.push(PendingProof {
                claim,
                answer,
                due: Instant::now(),
                _queued: None,
                held: Some(Arc::clone(&held)),
                span: Span::current(),
            });
        }
        self.add(circuit, waiting);
        let mut verdicts = Vec::with_capacity(answers.len());
        for answered in answers {
            verdicts.push(received(answered).await?);
        }
        Ok(verdicts)
    }

    /// Adds proofs to those that wait, and starts their verification unless one runs.
    fn add(self: &Arc<Self>, circuit: Digest, waiting: Vec<PendingProof>) {
        let mut circuits = self.circuits.lock();
        let is_first = !circuits.contains_key(&circuit);
        circuits.entry(circuit).or_default().extend(waiting);
        drop(circuits);
        if is_first {
            tokio::spawn(Arc::clone(self).run(circuit));
        }
        self.arrived.notify_waiters();
    }

    /// Verifies a circuit's proofs until none waits.
    async fn run(self: Arc<Self>, circuit: Digest) {
        while let Some(batch) = self.gather(&circuit).await {
            // The first proof's trace shows the work.
            let span = batch
                .first()
                .map_or_else(Span::none, |first| first.span.clone());
            let begun = Instant::now();
            let judged = Arc::clone(&self).judge(circuit, batch);
            // In a task of its own, so that a panic fails these proofs and not the next ones.
            if let Ok(callers @ 2..) = tokio::spawn(judged.instrument(span)).await {
                self.linger(&circuit, callers, begun.elapsed() / 2).await;
            }
        }
    }

    /// Waits briefly until so many proofs wait again. A busy caller sends its next proof as soon as it has a verdict.
    /// Without this wait, such callers would take turns in two batches of half the size.
    async fn linger(&self, circuit: &Digest, proofs: usize, longest: Duration) {
        let until = Instant::now() + longest.min(self.linger_max);
        while Instant::now() < until {
            let arrived = self.arrived.notified();
            if self.count(circuit) >= proofs.min(CALLERS_ENOUGH) {
                return;
            }
            let _ = timeout_at(until, arrived).await;
        }
    }

    fn count(&self, circuit: &Digest) -> usize {
        self.circuits.lock().get(circuit).map_or(0, Vec::len)
    }

    /// Takes the next batch once a proof is due, or enough proofs wait.
    async fn gather(&self, circuit: &Digest) -> Option<Vec<PendingProof>> {
        loop {
            let arrived = self.arrived.notified();
            let due = self
                .circuits
                .lock()
                .get(circuit)
                .filter(|all| all.len() < VERIFY_BATCH_ENOUGH)
                .and_then(|all| all.iter().map(|waiting| waiting.due).min());
            match due {
                Some(due) if due > Instant::now() => _ = timeout_at(due, arrived).await,
                _ => return self.next(circuit),
            }
        }
    }

    /// Takes the next batch, oldest first. Proofs of disconnected workers and callers are dropped, because
    /// these send them again.
    fn next(&self, circuit: &Digest) -> Option<Vec<PendingProof>> {
        let mut circuits = self.circuits.lock();
        let waiting = circuits.get_mut(circuit)?;
        waiting.retain(|waiting| !waiting.answer.is_closed());
        if waiting.is_empty() {
            circuits.remove(circuit);
            return None;
        }
        let mut bytes = 0;
        let fitting = waiting.iter().take(self.batch_max).take_while(|next| {
            bytes += next.claim.public_inputs.len() + next.claim.proof.len();
            bytes <= VERIFY_BATCH_BYTES_MAX
        });
        let count = fitting.count().max(1);
        Some(waiting.drain(..count).collect())
    }

    /// Gives each proof of a batch its verdict. Returns how many proofs, its own included, waited just before that.
    ///
    /// If the batch fails, its proofs are verified one by one. One of them may have crashed or stalled
    /// the verifier, and that must not cost the others an attempt.
    async fn judge(self: Arc<Self>, circuit: Digest, batch: Vec<PendingProof>) -> usize {
        let batch = batch.into_iter();
        let (claims, (answers, _held)): (Vec<_>, (Vec<_>, Vec<_>)) =
            batch.map(|it| (it.claim, (it.answer, it.held))).unzip();
        if claims.len() > 1 {
            let together = timeout(self.patience, self.verifier.verify(circuit, &claims)).await;
            match together {
                Ok(Ok(verdicts)) if verdicts.len() == claims.len() => {
                    let waited = claims.len() + self.count(&circuit);
                    for (answer, verdict) in answers.into_iter().zip(verdicts) {
                        let _ = answer.send(Ok(verdict));
                    }
                    return waited;
                }
                failed => tracing::warn!(%circuit, proofs = claims.len(), ?failed,
                    "verifying a batch of proofs failed; verifying each alone"),
            }
        }
        let mut waited = 0;
        for (claim, answer) in claims.iter().zip(answers) {
            if answer.is_closed() {
                continue;
            }
            let verdicts = self.verifier.verify(circuit, slice::from_ref(claim)).await;
            let verdict = verdicts.and_then(|mut verdicts| {
                verdicts.pop().ok_or_else(|| VerifyError {
                    reason: "it returned no verdict".to_owned(),
                })
            });
            waited = 1 + self.count(&circuit);
            let _ = answer.send(verdict);
        }
        waited
    }
}

async fn received(answered: oneshot::Receiver<Answer>) -> Answer {
    answered.await.unwrap_or_else(|_| {
        Err(VerifyError {
            reason: "the verification ended without a verdict".to_owned(),
        })
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use std::future::pending;

    use async_trait::async_trait;
    use futures::future::join_all;
    use futures::poll;
    use tokio::sync::Semaphore;

    use super::*;

    const GOOD: &[u8] = b"good";
    const BAD: &[u8] = b"bad";
    /// Crashes the verifier.
    const POISON: &[u8] = b"poison";
    /// Stalls the verifier when it is in a batch.
    const SLOW: &[u8] = b"slow";

    /// Verifies one call for each permit, and notes how many proofs each call has.
    #[derive(Debug)]
    struct Gated {
        begun: Notify,
        gate: Semaphore,
        calls: Mutex<Vec<usize>>,
    }

    #[async_trait]
    impl Verifier for Gated {
        fn build(&self) -> &str {
            "a test"
        }

        async fn key(&self, _circuit: Digest) -> Result<CircuitKey, VerifyError> {
            unreachable!("only proofs are verified here")
        }

        async fn verify(
            &self,
            _circuit: Digest,
            claims: &[Claim],
        ) -> Result<Vec<Verdict>, VerifyError> {
            self.calls.lock().push(claims.len());
            self.begun.notify_one();
            self.gate.acquire().await.unwrap().forget();
            let has = |proof: &[u8]| claims.iter().any(|claim| claim.proof == proof);
            if has(POISON) {
                let reason = "the verifier crashed".to_owned();
                return Err(VerifyError { reason });
            }
            if has(SLOW) && claims.len() > 1 {
                return pending().await;
            }
            let verdicts = claims.iter().map(|claim| match claim.proof == BAD {
                true => invalid(),
                false => Verdict::Valid,
            });
            Ok(verdicts.collect())
        }
    }

    fn invalid() -> Verdict {
        Verdict::Invalid {
            reason: "the equation does not hold".to_owned(),
        }
    }

    /// Verifies a first proof while others arrive. Returns the others' answers and the sizes of all
    /// calls.
    async fn behind_a_first(others: &[&[u8]]) -> (Vec<Answer>, Vec<usize>) {
        let verifier = Arc::new(Gated {
            begun: Notify::new(),
            gate: Semaphore::new(0),
            calls: Mutex::default(),
        });
        let shared = Arc::new(SharedVerifier {
            patience: Duration::from_millis(20),
            ..SharedVerifier::new(verifier.clone())
        });
        let circuit = Digest::of(b"circuit");
        let verify = |proof: &[u8]| {
            let (shared, proof) = (Arc::clone(&shared), proof.to_vec());
            let public_inputs = Vec::new();
            let claim = Claim {
                key: Digest::of(b"key"),
                public_inputs,
                proof,
            };
            Box::pin(async move { shared.verify(circuit, claim, Duration::ZERO).await.0 })
        };
        let first = tokio::spawn(verify(GOOD));
        verifier.begun.notified().await;
        let mut calls: Vec<_> = others.iter().map(|proof| verify(proof)).collect();
        for call in &mut calls {
            assert!(poll!(call).is_pending());
        }
        verifier.gate.add_permits(1_000);
        let answers = join_all(calls).await;
        assert_eq!(first.await.unwrap().unwrap(), Verdict::Valid);
        let sizes = verifier.calls.lock().clone();
        (answers, sizes)
    }

    /// Lets a proof arrive every 10 ms, each willing to wait so many. Returns how long each waited, and the sizes of
    /// all calls.
    async fn one_after_another(waits: &[u64]) -> (Vec<u128>, Vec<usize>) {
        let verifier = Arc::new(Gated {
            begun: Notify::new(),
            gate: Semaphore::new(1_000),
            calls: Mutex::default(),
        });
        let shared = &Arc::new(SharedVerifier::new(verifier.clone()));
        let calls = (0..).zip(waits).map(|(index, wait)| async move {
            tokio::time::sleep(Duration::from_millis(10 * index)).await;
            let claim = Claim {
                key: Digest::of(b"key"),
                public_inputs: Vec::new(),
                proof: GOOD.to_vec(),
            };
            let (answer, waited) = shared
                .verify(Digest::of(b"circuit"), claim, Duration::from_millis(*wait))
                .await;
            assert_eq!(answer.unwrap(), Verdict::Valid);
            waited.as_millis()
        });
        let waited = join_all(calls).await;
        (waited, verifier.calls.lock().clone())
    }

    #[tokio::test(start_paused = true)]
    async fn proofs_wait_for_each_other_until_one_is_due_or_there_are_enough() {
        assert_eq!(one_after_another(&[0, 0]).await, (vec![0, 0], vec![1, 1]));
        assert_eq!(
            one_after_another(&[500, 500]).await,
            (vec![500, 490], vec![2])
        );
        assert_eq!(
            one_after_another(&[500, 500, 0]).await,
            (vec![20, 10, 0], vec![3])
        );
        assert_eq!(one_after_another(&[500; 20]).await.1, [16, 4]);
    }

    #[tokio::test]
    async fn proofs_that_arrive_during_a_verification_share_the_next_ones() {
        let (answers, sizes) = behind_a_first(&[GOOD; 300]).await;
        assert!(
            answers
                .iter()
                .all(|answer| matches!(answer, Ok(Verdict::Valid)))
        );
        assert_eq!(sizes, [1, 256, 44]);
    }

    #[tokio::test]
    async fn large_proofs_share_a_verification_only_as_far_as_their_bytes_fit() {
        let half = vec![0; VERIFY_BATCH_BYTES_MAX / 2];
        let too_large = vec![0; VERIFY_BATCH_BYTES_MAX + 1];
        let (_, sizes) = behind_a_first(&[&half, &half, GOOD, &too_large]).await;
        assert_eq!(sizes, [1, 2, 1, 1]);
    }

    #[tokio::test]
    async fn a_bad_proof_in_a_batch_is_the_only_one_refused() {
        let (answers, sizes) = behind_a_first(&[GOOD, BAD, GOOD]).await;
        let verdicts: Vec<Verdict> = answers.into_iter().map(Result::unwrap).collect();
        assert_eq!(verdicts, [Verdict::Valid, invalid(), Verdict::Valid]);
        assert_eq!(sizes, [1, 3]);
    }

    #[tokio::test]
    async fn a_proof_that_crashes_the_verifier_costs_the_others_of_its_batch_nothing() {
        let (answers, sizes) = behind_a_first(&[GOOD, POISON, GOOD]).await;
        let verdicts: Vec<_> = answers.into_iter().map(Result::ok).collect();
        assert_eq!(verdicts, [Some(Verdict::Valid), None, Some(Verdict::Valid)]);
        assert_eq!(sizes, [1, 3, 1, 1, 1]);
    }

    #[tokio::test]
    async fn a_batch_that_takes_too_long_is_verified_one_by_one() {
        let (answers, sizes) = behind_a_first(&[GOOD, SLOW]).await;
        assert!(
            answers
                .iter()
                .all(|answer| matches!(answer, Ok(Verdict::Valid)))
        );
        assert_eq!(sizes, [1, 2, 1, 1]);
    }
}
