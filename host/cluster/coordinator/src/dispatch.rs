//! Sends leased tasks to their workers.

use std::time::{Duration, UNIX_EPOCH};

use aureole_api::ceremony::{MIDNIGHT, is_fingerprint};
use aureole_ledger::commands::FailAttempt;
use aureole_ledger::{
    AttemptRef, Command, Digest, Millis, Problem, State, TaskId, TaskKind, WorkerId, codes,
};
use aureole_protocol::internal::v1;

use crate::inner::Inner;
use crate::wire;

/// What a lease is for, read from the ledger.
enum Work {
    Inspect(v1::InspectPlugin),
    Prepare(v1::PrepareCircuit),
    Prove(v1::Prove),
}

/// Why a lease cannot be handed out.
struct Undeliverable {
    problem: Problem,
    retryable: bool,
}

// === impl Inner ===

impl Inner {
    /// Sends a newly granted lease to its worker. If the worker is unreachable, the lease is handed
    /// back on its behalf.
    pub(crate) async fn deliver(&self, attempt: AttemptRef, worker: WorkerId) {
        self.hand_out(attempt, worker).await;
        // Only after an undelivered lease has been ended, because its worker may be rejoining.
        self.hub.forget(&attempt);
    }

    async fn hand_out(&self, attempt: AttemptRef, worker: WorkerId) {
        let undeliverable = match self.assignment(attempt).await {
            // The lease is gone already.
            Ok(None) => return,
            Ok(Some(assignment)) => {
                // The lease may have ended while its key was fetched. Check and send under the
                // state's lock, so that a later cancellation reaches the worker after the lease.
                let sent = self.consensus.read(|state| {
                    state.task(&attempt.task)?.lease_of(attempt.attempt)?;
                    Some(self.hub.hand_over(&attempt, &worker, assignment))
                });
                if sent.is_none_or(|sent| sent) {
                    return;
                }
                let detail = format!("worker {worker} disconnected before it received the task");
                Undeliverable {
                    problem: Problem::new(codes::task::HANDED_BACK, detail),
                    retryable: true,
                }
            }
            Err(undeliverable) => undeliverable,
        };
        let Undeliverable { problem, retryable } = undeliverable;
        tracing::warn!(task = %attempt.task, attempt = attempt.attempt, worker = %worker,
            code = problem.code, detail = problem.detail, "a task could not be sent to its worker");
        let AttemptRef { task, attempt } = attempt;
        let now = self.consensus.now();
        let command = Command::from(FailAttempt {
            task,
            attempt,
            worker,
            problem,
            retryable,
            now,
            processor_ms: None,
        });
        // If this proposal fails, the lease expires at its deadline.
        if let Err(error) = self.propose(command).await {
            tracing::warn!(%task, %error, "a task could not be taken back from its worker");
        }
    }

    async fn assignment(
        &self,
        attempt: AttemptRef,
    ) -> Result<Option<v1::Assignment>, Undeliverable> {
        // Read before the state is locked: the clock locks it too, and a waiting writer would then block both.
        let now = self.consensus.now();
        let allowance = self
            .consensus
            .read(|state| self.allowance(state, attempt, now))?;
        let backends = self.placement.backends();
        let found = self.consensus.read(|state| {
            let task = state.task(&attempt.task)?;
            let lease = task.lease_of(attempt.attempt)?;
            let backend = state.plugin_of(&task.kind).and_then(|it| backends.get(&it));
            // The parameters are large, and this backend makes its own.
            let is_needed = backend.is_none_or(|backend| backend != "halo2-ipa");
            let mut files = match is_needed {
                true => ceremony_files(state, &task.kind),
                false => Vec::new(),
            };
            if let Some(backend) = backend {
                files.retain(|file| match (backend.as_str(), file.ceremony == MIDNIGHT) {
                    (MIDNIGHT, is_midnights) => is_midnights,
                    ("kzg-bls12-381", is_midnights) => {
                        is_midnights || is_fingerprint(&file.ceremony)
                    }
                    (_, is_midnights) => !is_midnights,
                });
            }
            Some((work(state, attempt, allowance)?, lease.threads, files))
        });
        let Some((work, threads, ceremony_files)) = found else {
            return Ok(None);
        };
        let work = match work {
            Work::Inspect(inspect) => v1::lease::Work::InspectPlugin(inspect),
            Work::Prepare(prepare) => v1::lease::Work::PrepareCircuit(prepare),
            Work::Prove(mut prove) => {
                prove.input_key = self.input_key(attempt.task, &prove.input).await?;
                v1::lease::Work::Prove(prove)
            }
        };
        let trace = self.traces.of(&attempt.task);
        if let Some(trace) = &trace {
            self.record_queue_span(attempt, trace);
        }
        let lease = v1::Lease {
            traceparent: trace.unwrap_or_default(),
            attempt: Some(wire::attempt_id(attempt)),
            lease_ms: self.config.lease_ms(),
            threads,
            work: Some(work),
            ceremony_files,
        };
        let assignment = v1::assignment::Assignment::Lease(lease);
        Ok(Some(v1::Assignment {
            assignment: Some(assignment),
        }))
    }

    /// Returns the limits of a lease. Refuses a proof above its tenant's limits, which may have been submitted
    /// before its circuit had an estimate, and a preparation whose result has no room.
    fn allowance(
        &self,
        state: &State,
        attempt: AttemptRef,
        now: Millis,
    ) -> Result<Option<v1::Allowance>, Undeliverable> {
        let Some(task) = state.task(&attempt.task) else {
            return Ok(None);
        };
        let ceiling = self.config.ceiling(&task.tenant);
        if let TaskKind::Prove { circuit, .. } = &task.kind {
            ceiling
                .admit(state, circuit)
                .map_err(|problem| Undeliverable {
                    problem,
                    retryable: false,
                })?;
        }
        if let TaskKind::PrepareCircuit { .. } = task.kind {
            let room = state.check_preparation_room(&task.tenant, now);
            room.map_err(|refusal| Undeliverable {
                problem: Problem::new(refusal.code(), refusal.to_string()),
                retryable: false,
            })?;
        }
        Ok(task.lease_of(attempt.attempt).map(|lease| v1::Allowance {
            reserved_bytes: lease.memory_bytes,
            tenant_bytes: ceiling.memory_bytes,
            tenant_seconds: ceiling.proof_seconds,
            unit_nanos: state.unit_nanos(),
        }))
    }

    /// Records the task's time in the queue as a span, from its submission or from the end of the
    /// previous attempt.
    fn record_queue_span(&self, attempt: AttemptRef, trace: &str) {
        let times = self.consensus.read(|state| {
            let task = state.task(&attempt.task)?;
            let lease = task.lease_of(attempt.attempt)?;
            let ends = task.attempts.iter().filter_map(|attempt| attempt.ended_at);
            let since = ends.max().unwrap_or(task.submitted_at);
            Some((since.min(lease.leased_at), lease.leased_at))
        });
        if let Some((since, until)) = times {
            let at = |ms| UNIX_EPOCH + Duration::from_millis(ms);
            let attributes = [
                ("task", attempt.task.to_string()),
                ("attempt", attempt.attempt.to_string()),
            ];
            aureole_telemetry::past(trace, "queue", (at(since), at(until)), &attributes);
        }
    }

    async fn input_key(&self, task: TaskId, input: &[u8]) -> Result<Vec<u8>, Undeliverable> {
        let Some(input) = Digest::from_slice(input) else {
            return Err(unreadable("the task has no valid input"));
        };
        match self.keys.key(task, input).await {
            Ok(Some(key)) => Ok(key.to_vec()),
            Ok(None) => Err(Undeliverable {
                problem: Problem::new(
                    codes::task::INPUT_LOST,
                    "the key of the task's encrypted input is lost; submit the task again",
                ),
                retryable: false,
            }),
            Err(error) => Err(unreadable(&error.to_string())),
        }
    }
}

/// The parameters that a task may need. For a proof, k is known: each ceremony's smallest that will do.
fn ceremony_files(state: &State, kind: &TaskKind) -> Vec<v1::CeremonyFile> {
    let mut files: Vec<_> = state.ceremonies().collect();
    files.sort_by_key(|(name, params)| (*name, params.k));
    files.dedup();
    if let TaskKind::Prove { circuit, .. } = kind
        && let Some((_, facts)) = state.provable_circuit(circuit)
    {
        files.retain(|(_, params)| params.k >= facts.k);
        files.dedup_by_key(|(name, _)| *name);
    }
    let files = files.into_iter().map(|(name, params)| v1::CeremonyFile {
        ceremony: name.to_owned(),
        k: params.k,
        digest: params.digest.as_bytes().to_vec(),
    });
    files.collect()
}

/// Reads the work of a leased task. `None` if the lease or its circuit is gone.
fn work(state: &State, attempt: AttemptRef, allowance: Option<v1::Allowance>) -> Option<Work> {
    let task = state.task(&attempt.task)?;
    task.lease_of(attempt.attempt)?;
    let bytes = |digest: &Digest| digest.as_bytes().to_vec();
    Some(match task.kind {
        TaskKind::InspectPlugin { plugin } => Work::Inspect(v1::InspectPlugin {
            component: bytes(&plugin),
            allowance,
        }),
        TaskKind::PrepareCircuit { circuit } => {
            let record = state.circuit(&circuit)?;
            let (component, params) = (bytes(&record.plugin), bytes(&record.params));
            Work::Prepare(v1::PrepareCircuit {
                component,
                params,
                allowance,
            })
        }
        TaskKind::Prove { circuit, input } => {
            let (record, facts) = state.provable_circuit(&circuit)?;
            Work::Prove(v1::Prove {
                component: bytes(&record.plugin),
                params: bytes(&record.params),
                circuit: bytes(&facts.circuit_digest),
                input: bytes(&input),
                input_key: Vec::new(),
            })
        }
    })
}

fn unreadable(reason: &str) -> Undeliverable {
    tracing::error!(reason, "the key of an input could not be read");
    let detail = "the key of the task's encrypted input could not be read; see the node's log";
    Undeliverable {
        problem: Problem::new(codes::node::INPUT_KEY, detail),
        retryable: true,
    }
}
