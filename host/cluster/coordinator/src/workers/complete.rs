//! Checks the results of workers before they are accepted.
//!
//! All blobs of a result must be stored, and a proof must have the exact length and be valid for
//! the circuit's key. An invalid result costs the task one attempt. A verifier that cannot be started costs
//! it none: the worker offers the result again, to this leader or the next.

#![allow(
    clippy::result_large_err,
    reason = "a refusal is told at once, a few times a second at most"
)]

use std::sync::Arc;
use std::time::{Duration, Instant};

use aureole_consensus::ProposeError;
use aureole_ledger::commands::{CompleteTask, FailAttempt};
use aureole_ledger::{
    Acceptance, AttemptRef, CircuitFacts, Command, Completion, Digest, Outcome, Problem, Refusal,
    Salt, Stage, State, TaskId, TaskKind, Timings, WorkerId, codes,
};
use aureole_protocol::internal::v1;
use aureole_store::{DepotError, SEALED_OVERHEAD_BYTES, open_input};
use aureole_telemetry::{adopt, is_on};
use futures::FutureExt as _;
use tracing::{Instrument as _, Span};

use super::confirm::{Confirmation, Sender};
use super::verifier::NO_VERIFIER;
use crate::inner::Inner;
use crate::limits::{PUBLIC_INPUT_BYTES_MAX, VERIFIER_WAIT};
use crate::proof_locks::ProofGuard;
use crate::verify::{Claim, Verdict};
use crate::wire;

/// The span for handling a result, if the worker sent the attempt's trace.
pub(super) fn span(parent: Option<&str>) -> Span {
    if parent.is_none() || !is_on() {
        return Span::none();
    }
    let span = tracing::info_span!(
        "complete",
        otel.kind = "server",
        trace_id = tracing::field::Empty
    );
    adopt(&span, parent);
    span
}

/// The span for the verification, within the span of the result.
fn verify_span() -> Span {
    match Span::current().is_none() {
        true => Span::none(),
        false => tracing::info_span!("verify"),
    }
}

/// The result that a worker reports.
pub(super) struct Reported {
    pub(super) worker: WorkerId,
    pub(super) sender: Sender,
    pub(super) attempt: AttemptRef,
    pub(super) timings: Timings,
    pub(super) completion: Completion,
    /// The most memory that its processes had at once, if the worker knows.
    pub(super) peak_memory_bytes: Option<u64>,
    /// The proof is by Aureole's own prover, and the worker can make another with stock halo2.
    pub(super) own_prover: bool,
    /// A GPU has made the proof, by the worker's word.
    pub(super) on_gpu: bool,
    /// The processor time that the worker claims.
    pub(super) processor_ms: Option<u64>,
}

// === impl Inner ===

impl Inner {
    /// Returns `None` if the result cannot be checked now, so that the worker must send it again.
    pub(super) async fn complete(
        self: &Arc<Self>,
        reported: Reported,
    ) -> Result<Option<v1::CompleteReply>, ProposeError> {
        self.wait_for_key(&reported).await;
        // Lock the proof: the ledger knows its task only after the completion is applied.
        let turn = match &reported.completion {
            Completion::Proved { proof, .. } => Some(self.proof_locks.take(*proof).await),
            _ => None,
        };
        let prechecked = self.consensus.read(|state| look(state, &reported));
        let facts = match prechecked {
            Ok(Precheck::Fresh(facts)) => facts,
            Ok(Precheck::Repeated) => return Ok(Some(v1::CompleteReply::default())),
            Err(refusal @ Refusal::CompletionMismatch(_)) => {
                let problem = Problem::new(refusal.code(), refusal.to_string());
                return self.refuse(reported, problem).await.map(Some);
            }
            Ok(Precheck::Copied(other)) => {
                let problem = invalid(&format!("it is the proof of task {other}"));
                return self.refuse(reported, problem).await.map(Some);
            }
            // Refuse here rather than propose unverified: the worker may hold the lease a moment
            // later.
            Err(refusal) => return Ok(Some(wire::refused(&refusal))),
        };
        self.stalls.note_result(reported.attempt);
        let parked = facts.and_then(|_| self.park(reported.attempt));
        let wait = parked.as_ref().map_or(Duration::ZERO, |parked| parked.wait);
        let checked = match (&reported.completion, facts) {
            (
                Completion::Proved {
                    proof,
                    public_inputs,
                },
                Some(facts),
            ) => {
                self.report_stage(reported.attempt, Stage::Verify);
                let started = Instant::now();
                let checked =
                    self.check_proof(reported.attempt.task, &facts, proof, public_inputs, wait);
                let checked = checked.instrument(verify_span()).await;
                // The wait for a batch is no work, and must not be charged or predicted as such.
                checked
                    .map(|(acceptance, waited)| (Some(micros_since(started + waited)), acceptance))
            }
            (Completion::Proved { .. }, None) => Err(invalid("its circuit is not known")),
            _ => match self.check_prepared(&reported).await {
                Ok(Confirmation::Enough) => Ok((None, Acceptance::none())),
                Ok(Confirmation::Needed(claim)) => {
                    return self.ask_second_worker(reported, &claim).await.map(Some);
                }
                Err(problem) => Err(problem),
            },
        };
        let reply = match checked {
            Ok((verify_micros, acceptance)) => {
                let mut reported = reported;
                // Replace the worker's value with the coordinator's own measurement.
                reported.timings.remove(&Stage::Verify);
                reported
                    .timings
                    .extend(verify_micros.map(|micros| (Stage::Verify, micros)));
                self.decide(reported, acceptance, turn).await
            }
            Err(problem) if self.forgives(&reported, &problem) => {
                let AttemptRef { task, attempt } = reported.attempt;
                tracing::error!(%task, attempt, worker = %reported.worker, detail = problem.detail,
                    "refused a proof of Aureole's prover; the worker proves again with stock halo2");
                Ok(v1::CompleteReply {
                    prove_with_stock: true,
                    ..wire::reply_with(&problem)
                })
            }
            Err(problem) if problem.code == NO_VERIFIER => {
                if self.parts.verifier_down() < Some(VERIFIER_WAIT) {
                    return Ok(None);
                }
                let problem = Problem::new(codes::task::HANDED_BACK, problem.detail);
                self.refuse(reported, problem).await
            }
            Err(problem) => self.refuse(reported, problem).await,
        };
        reply.map(Some)
    }

    /// Whether the attempt goes on with stock halo2 after this refusal.
    fn forgives(&self, reported: &Reported, problem: &Problem) -> bool {
        let Completion::Proved { proof, .. } = reported.completion else {
            return false;
        };
        reported.own_prover
            && problem.code == codes::proof::INVALID
            && self.consensus.read(|state| {
                let is_running =
                    |task: &TaskId| state.task(task).is_some_and(|task| task.lease().is_some());
                self.fallbacks.forgives(reported.attempt, proof, is_running)
            })
    }

    /// Proposes a completion, and holds the proof's lock until it is decided. This continues if the
    /// worker disconnects, because the proposal may still be applied.
    async fn decide(
        self: &Arc<Self>,
        reported: Reported,
        acceptance: Acceptance,
        turn: Option<ProofGuard>,
    ) -> Result<v1::CompleteReply, ProposeError> {
        let inner = Arc::clone(self);
        let proposed = async move {
            let prepared = prepared_circuit(&reported.completion).copied();
            let reply = inner.propose_completion(reported, acceptance).await;
            drop(turn);
            // A key that was revoked since the check could not find this circuit, which was not ready yet.
            if let Some(facts) = prepared.filter(|_| reply.is_ok())
                && let Err(problem) = inner.revoke_if_twin(&facts).await
            {
                tracing::error!(key = %facts.key_digest, detail = problem.detail,
                    "could not compare a new key with the revoked ones; repeat the newest revocations");
            }
            reply
        };
        let decided = tokio::spawn(proposed.in_current_span()).await;
        decided.unwrap_or_else(|error| {
            Err(ProposeError::Stopped {
                reason: error.to_string(),
            })
        })
    }

    async fn propose_completion(
        &self,
        reported: Reported,
        acceptance: Acceptance,
    ) -> Result<v1::CompleteReply, ProposeError> {
        self.weigh(reported.attempt.task, &reported.completion)
            .await?;
        let billed = self.billable(&reported.worker, reported.attempt, reported.processor_ms);
        let on_gpu = self.time_on_gpu(&reported);
        let Reported {
            worker,
            attempt: AttemptRef { task, attempt },
            mut timings,
            completion,
            peak_memory_bytes,
            ..
        } = reported;
        timings.extend(on_gpu.map(|micros| (Stage::Gpu, micros)));
        let now = self.consensus.now();
        let complete = CompleteTask {
            task,
            attempt,
            worker: worker.clone(),
            completion,
            timings,
            now,
            peak_memory_bytes,
            acceptance,
            processor_ms: billed,
        };
        let overtaken = self.stalls.overtaken(task).filter(|it| *it != worker);
        match self.propose(complete.into()).await? {
            Outcome::Refused(refusal) => Ok(wire::refused(&refusal)),
            _ => {
                if let Some(stalled) = overtaken {
                    self.count_stall(&stalled, task, now);
                }
                self.count_success(&worker, &task, now);
                Ok(v1::CompleteReply::default())
            }
        }
    }

    /// Fails the attempt, and returns the refusal for the worker.
    async fn refuse(
        &self,
        reported: Reported,
        problem: Problem,
    ) -> Result<v1::CompleteReply, ProposeError> {
        let Reported {
            worker,
            attempt: AttemptRef { task, attempt },
            ..
        } = reported;
        tracing::warn!(%task, attempt, %worker, code = problem.code, detail = problem.detail,
            "refused a worker's result");
        let liar = (problem.code == codes::proof::INVALID).then(|| worker.clone());
        let reply = wire::reply_with(&problem);
        let now = self.consensus.now();
        let retryable = true;
        let command = Command::from(FailAttempt {
            task,
            attempt,
            worker,
            problem,
            retryable,
            now,
            processor_ms: None,
        });
        // A refusal says that the attempt ended in the meantime.
        if let Outcome::AttemptEnded { .. } = self.propose(command).await? {
            self.count_failure(AttemptRef { task, attempt });
        }
        if let Some(worker) = liar {
            let distrust = self.consensus.read(|state| state.distrust(&worker));
            if distrust.quarantined_at.is_some() {
                tracing::error!(%worker, invalid_proofs = distrust.invalid_proofs,
                    "a worker is in quarantine: its proofs are invalid");
            }
        }
        Ok(reply)
    }

    /// Returns the verifier's build and a new salt, for the proof's leaf in the log of proofs.
    async fn acceptance(&self, facts: &CircuitFacts) -> Result<Acceptance, Problem> {
        let build = || self.verifier.build_for(facts.circuit_digest);
        let verifier = self.ask_verifier(&stored(facts), build).await?;
        let mut salt = [0; 32];
        getrandom::fill(&mut salt).map_err(|error| {
            Problem::new(
                codes::node::VERIFIER_FAILED,
                format!("the system returned no random bytes for the salt: {error}"),
            )
        })?;
        Ok(Acceptance {
            verifier,
            salt: Salt::from_bytes(salt),
        })
    }

    /// Reads the proof and verifies it under the circuit's key. Also returns how long it waited for a batch.
    async fn check_proof(
        &self,
        task: TaskId,
        facts: &CircuitFacts,
        proof: &Digest,
        public_inputs: &Digest,
        wait: Duration,
    ) -> Result<(Acceptance, Duration), Problem> {
        let overhead = u64::from(task.is_sealed()) * SEALED_OVERHEAD_BYTES as u64;
        let expected = u64::from(facts.proof_bytes) + overhead;
        let proof = match self.depot.get(proof, expected).await {
            Err(DepotError::TooLarge { .. }) => {
                return Err(invalid(&format!(
                    "it has more than the circuit's {expected} bytes"
                )));
            }
            read => read.map_err(|error| missing("proof", &error))?,
        };
        if proof.len() as u64 != expected {
            let found = proof.len();
            return Err(invalid(&format!(
                "it has {found} bytes, the circuit's have {expected}"
            )));
        }
        let read = self.depot.get(public_inputs, PUBLIC_INPUT_BYTES_MAX).await;
        let public_inputs = read.map_err(|error| missing("public inputs", &error))?;
        let mut claim = Claim {
            key: facts.key_digest,
            public_inputs: public_inputs.to_vec(),
            proof: proof.to_vec(),
        };
        if task.is_sealed() {
            claim = self.unseal(task, &claim).await?;
        }
        self.verifier.expect_key(facts);
        let verify = || {
            let verified = self
                .verifier
                .verify(facts.circuit_digest, claim.clone(), wait);
            verified.map(|(verdict, waited)| Ok((verdict?, waited)))
        };
        let (verdict, waited) = self.ask_verifier(&stored(facts), verify).await?;
        match verdict {
            Verdict::Valid => Ok((self.acceptance(facts).await?, waited)),
            Verdict::Invalid { reason } => Err(invalid(&reason)),
        }
    }

    /// Decrypts the result of a sealed task with the key of its input.
    async fn unseal(&self, task: TaskId, sealed: &Claim) -> Result<Claim, Problem> {
        let key = match self.consensus.read(|state| Some(state.task(&task)?.kind)) {
            Some(TaskKind::Prove { input, .. }) => self.keys.key(task, input).await.ok().flatten(),
            _ => None,
        };
        let detail = "the key of the task's encrypted result could not be read";
        let key = key.ok_or_else(|| Problem::new(codes::node::INPUT_KEY, detail))?;
        let open = |bytes| match open_input(&key, task, bytes) {
            Ok(plain) => Ok(plain.expose().to_vec()),
            Err(_) => Err(invalid("it is not encrypted with the task's key")),
        };
        Ok(Claim {
            key: sealed.key,
            public_inputs: open(&sealed.public_inputs)?,
            proof: open(&sealed.proof)?,
        })
    }

    /// Checks an inspection or a preparation: its blobs exist, it is confirmed, and the verifier has its key too.
    async fn check_prepared(&self, reported: &Reported) -> Result<Confirmation, Problem> {
        self.check_blobs(&reported.completion).await?;
        let confirmation = self.confirm(reported).await?;
        if let Confirmation::Enough = confirmation
            && let Some(facts) = prepared_circuit(&reported.completion)
        {
            self.check_key(facts).await?;
            self.revoke_if_twin(facts).await?;
        }
        Ok(confirmation)
    }

    /// Lets the verifier make or read the circuit's key and compares it. This also caches the key for the
    /// first proof.
    async fn check_key(&self, facts: &CircuitFacts) -> Result<(), Problem> {
        self.verifier.expect_key(facts);
        let key = || self.verifier.key(facts.circuit_digest);
        let key = self.ask_verifier(&stored(facts), key).await?;
        if (key.digest, key.proof_bytes) == (facts.key_digest, facts.proof_bytes) {
            self.note_halo2_key(facts, key.halo2).await;
            return Ok(());
        }
        let detail = format!(
            "the worker made key {} with proofs of {} bytes, the verifier {} with {}",
            facts.key_digest, facts.proof_bytes, key.digest, key.proof_bytes
        );
        Err(Problem::new(codes::circuit::KEY_MISMATCH, detail))
    }

    /// Checks that the blobs of an inspection or preparation are in the depot.
    async fn check_blobs(&self, completion: &Completion) -> Result<(), Problem> {
        for (name, digest) in blobs(completion) {
            match self.depot.contains(&digest).await {
                Ok(true) => {}
                Ok(false) => return Err(missing(name, &DepotError::NotFound { digest })),
                Err(error) => return Err(missing(name, &error)),
            }
        }
        Ok(())
    }
}

/// The ledger's view of a result before it is verified.
enum Precheck {
    /// It is new and acceptable. A proof must be valid for this circuit.
    Fresh(Option<CircuitFacts>),
    /// It was already accepted.
    Repeated,
    /// The proof was already accepted for this other task.
    Copied(TaskId),
}

fn look(state: &State, reported: &Reported) -> Result<Precheck, Refusal> {
    let Reported {
        worker,
        attempt,
        completion,
        ..
    } = reported;
    if state.check_completion(*attempt, worker, completion)? {
        return Ok(Precheck::Repeated);
    }
    if let Completion::Proved { proof, .. } = completion
        && let Some(other) = state.task_of_proof(proof)
    {
        return Ok(Precheck::Copied(other));
    }
    let kind = state.task(&attempt.task).map(|task| task.kind);
    let Some(TaskKind::Prove { circuit, .. }) = kind else {
        return Ok(Precheck::Fresh(None));
    };
    match state.ready_circuit(&circuit) {
        Some((_, facts)) => Ok(Precheck::Fresh(Some(*facts))),
        None => Err(Refusal::UnknownCircuit(circuit)),
    }
}

/// Returns the circuit whose key a result brings.
const fn prepared_circuit(completion: &Completion) -> Option<&CircuitFacts> {
    match completion {
        Completion::PluginInspected {
            default_circuit, ..
        } => default_circuit.as_ref(),
        Completion::CircuitPrepared(facts) => Some(facts),
        Completion::Proved { .. } => None,
    }
}

/// Returns the blobs that a result without a proof names.
fn blobs(completion: &Completion) -> Vec<(&'static str, Digest)> {
    let of_circuit =
        |facts: &CircuitFacts| [("circuit", facts.circuit_digest), ("report", facts.report)];
    match completion {
        Completion::PluginInspected {
            description,
            default_params,
            default_circuit,
            ..
        } => {
            let mut blobs = vec![("description", *description)];
            blobs.extend(default_params.map(|digest| ("default parameters", digest)));
            blobs.extend(default_circuit.iter().flat_map(of_circuit));
            blobs
        }
        Completion::CircuitPrepared(facts) => of_circuit(facts).to_vec(),
        Completion::Proved { .. } => Vec::new(),
    }
}

/// The blobs that the verifier reads for a circuit.
pub(super) const fn stored(facts: &CircuitFacts) -> [Digest; 2] {
    [facts.circuit_digest, facts.report]
}

fn invalid(reason: &str) -> Problem {
    Problem::new(
        codes::proof::INVALID,
        format!("the proof is invalid: {reason}"),
    )
}

pub(super) fn missing(name: &str, error: &DepotError) -> Problem {
    let code = match error.is_outage() {
        true => error.code(),
        false => codes::task::RESULT_MISSING,
    };
    Problem::new(code, format!("the {name} of the result: {error}"))
}

fn micros_since(started: Instant) -> u64 {
    u64::try_from(started.elapsed().as_micros()).unwrap_or(u64::MAX)
}
