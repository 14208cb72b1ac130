//! Reports stages, results and failures to the coordinators.
//!
//! A result is sent to the current leader until it is accepted, refused, or too old. A stage is
//! sent without retries: it is repeated while its attempt makes progress.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use aureole_channels::Channel;
use aureole_ledger::codes;
use aureole_protocol::internal::v1::workers_client::WorkersClient;
use aureole_protocol::internal::v1::{self, complete_request};
use aureole_protocol::leader::Redirect;
use aureole_telemetry::{TRACEPARENT, traceparent};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tonic::{Code, Request, Response, Status};
use tracing::Span;

use super::backoff::Backoff;
use super::route::Route;
use super::running::{AttemptKey, Ended, Guard, Running};
use crate::Error;
use crate::Problem;
use crate::Stage;
use crate::limits::{CALL_TIMEOUT, COMPLETE_TIMEOUT, REPORT_TIMEOUT};
use aureole_channels::Channels;

/// Most stages queued for reporting. An attempt has six, and each is sent within a millisecond.
const STAGES_MAX: usize = 256;

/// A finished attempt.
#[derive(Debug)]
pub(super) struct FinishedAttempt {
    pub(super) result: complete_request::Result,
    pub(super) timings: Vec<(Stage, Duration)>,
    /// Its prover's peak resident memory; 0 if unknown.
    pub(super) peak_bytes: u64,
    /// Threads that it used.
    pub(super) threads: u32,
    /// The factor by which the leader may take longer for it than for a small circuit's result.
    pub(super) patience: u32,
    /// Whether a GPU has made its proof.
    pub(super) on_gpu: bool,
}

/// Reports to the coordinators for all attempts.
#[derive(Debug)]
pub(super) struct Reporter {
    worker_id: String,
    route: Arc<Route>,
    channels: Channels,
    running: Arc<Running>,
    stages: mpsc::Sender<v1::ProgressRequest>,
}

// === impl Reporter ===

impl Reporter {
    /// Returns a reporter, and the future that sends stages until the reporter is dropped.
    pub(super) fn new(
        worker_id: String,
        route: Arc<Route>,
        channels: Channels,
        running: Arc<Running>,
    ) -> (Self, impl Future<Output = ()> + Send + 'static) {
        let (stages, queue) = mpsc::channel(STAGES_MAX);
        let telling = tell_stages(Arc::clone(&route), channels.clone(), queue);
        (
            Self {
                worker_id,
                route,
                channels,
                running,
                stages,
            },
            telling,
        )
    }

    /// Reports that an attempt has reached a stage.
    pub(super) fn stage(&self, key: &AttemptKey, stage: Stage) {
        self.running.set_stage(key, stage);
        self.send_stage(key, stage);
    }

    /// Tells a new leader the stages, because one stage of a large proof lasts minutes.
    pub(super) fn repeat_stages(&self) {
        self.running
            .each_stage(|key, stage| self.send_stage(key, stage));
    }

    /// Tells the leader that an attempt makes progress within its stage.
    pub(super) fn repeat_stage(&self, key: &AttemptKey) {
        self.running.each_stage(|other, stage| {
            if other == key {
                self.send_stage(key, stage);
            }
        });
    }

    /// Tells the leader that proofs may begin with a preparation's keys, and leaves the attempt's slot to them.
    /// If the call fails, they begin after the preparation.
    pub(super) async fn offer_key(&self, key: &AttemptKey, prepared: &v1::CircuitPrepared) {
        let leader = self.route.leader();
        let Some(mut client) =
            leader.and_then(|it| self.channels.to(&it.address).map(WorkersClient::new).ok())
        else {
            return;
        };
        self.running.free_slot(key);
        let request = v1::ProgressRequest {
            offer: Some(prepared.clone()),
            ..self.progress(key, Stage::Keygen)
        };
        if !matches!(
            timeout(CALL_TIMEOUT, client.progress(request.with_headers())).await,
            Ok(Ok(_))
        ) {
            tracing::debug!(task = %key.task, "could not offer a key");
        }
    }

    fn progress(&self, key: &AttemptKey, stage: Stage) -> v1::ProgressRequest {
        v1::ProgressRequest {
            worker_id: self.worker_id.clone(),
            attempt: Some(key.to_proto()),
            stage: stage_to_proto(stage).into(),
            offer: None,
        }
    }

    fn send_stage(&self, key: &AttemptKey, stage: Stage) {
        if self.stages.try_send(self.progress(key, stage)).is_err() {
            tracing::debug!(task = %key.task, stage = stage.name(), "could not report a stage");
        }
    }

    /// Reports an attempt's result. Returns whether the leader asks for a proof by stock halo2, which
    /// it may if the result is a proof of Aureole's own prover.
    pub(super) async fn complete(
        &self,
        guard: &Guard,
        done: FinishedAttempt,
        own_prover: bool,
        processor_ms: u64,
    ) -> bool {
        let key = guard.key();
        let parent = traceparent(&Span::current());
        let request = v1::CompleteRequest {
            worker_id: self.worker_id.clone(),
            attempt: Some(key.to_proto()),
            timings: done
                .timings
                .iter()
                .map(|(stage, time)| v1::StageTiming {
                    stage: stage_to_proto(*stage).into(),
                    micros: u64::try_from(time.as_micros()).unwrap_or(u64::MAX),
                })
                .collect(),
            result: Some(done.result),
            peak_memory_bytes: done.peak_bytes,
            threads: done.threads,
            own_prover,
            on_gpu: done.on_gpu,
            processor_ms: Some(processor_ms),
        };
        let answer = self
            .offer(
                Some(guard),
                COMPLETE_TIMEOUT * done.patience,
                |mut leader| {
                    let request = traced(request.clone(), parent.as_deref());
                    async move { leader.complete(request).await }
                },
            )
            .await;
        if own_prover && answer.as_ref().is_some_and(|reply| reply.prove_with_stock) {
            return true;
        }
        match answer.map(|reply| reply.refused) {
            Some(None) => tracing::info!(task = %key.task, attempt = key.attempt, "attempt done"),
            Some(Some(refused)) => tracing::warn!(
                task = %key.task, attempt = key.attempt, code = refused.code,
                detail = refused.detail, "the coordinators refused the result"
            ),
            None => {
                tracing::warn!(task = %key.task, attempt = key.attempt,
                    "the result could not be delivered to the coordinators")
            }
        }
        false
    }

    /// Reports that an attempt has failed.
    pub(super) async fn fail(&self, guard: &Guard, error: &Error, processor_ms: u64) {
        let (problem, retryable) = error.to_problem();
        let request = self.failure(&guard.key(), problem, retryable);
        let request = v1::FailRequest {
            needed_memory_bytes: error.needed_memory().unwrap_or(0),
            processor_ms: Some(processor_ms),
            ..request
        };
        self.tell_failure(Some(guard), &guard.key(), request).await;
    }

    /// Returns a lease unused.
    pub(super) async fn hand_back(&self, key: &AttemptKey) {
        let problem = Problem::new(
            codes::task::HANDED_BACK,
            "the worker is stopping or has no free slot",
        );
        let request = self.failure(key, problem, true);
        self.tell_failure(None, key, request).await;
    }

    fn failure(&self, key: &AttemptKey, problem: Problem, retryable: bool) -> v1::FailRequest {
        let problem = v1::Problem {
            code: problem.code,
            detail: problem.detail,
            path: problem.path,
            report: problem.report.map(|digest| digest.as_bytes().to_vec()),
        };
        v1::FailRequest {
            worker_id: self.worker_id.clone(),
            attempt: Some(key.to_proto()),
            problem: Some(problem),
            retryable,
            needed_memory_bytes: 0,
            processor_ms: None,
        }
    }

    async fn tell_failure(
        &self,
        guard: Option<&Guard>,
        key: &AttemptKey,
        request: v1::FailRequest,
    ) {
        let answer = self
            .offer(guard, CALL_TIMEOUT, |mut leader| {
                let request = Request::new(request.clone());
                async move { leader.fail(request).await }
            })
            .await;
        if answer.is_none() {
            tracing::warn!(task = %key.task, attempt = key.attempt,
                "the failure could not be reported to the coordinators");
        }
    }

    /// Repeats a call to the current leader until it is answered. Gives up when the answer no
    /// longer matters: the lease is lost, the coordinators refuse it, or too much time has passed.
    async fn offer<T, F>(
        &self,
        guard: Option<&Guard>,
        limit: Duration,
        call: impl Fn(WorkersClient<Channel>) -> F,
    ) -> Option<T>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        // Time for a second call: a new leader begins its work on the result again.
        let deadline = Instant::now() + REPORT_TIMEOUT.max(2 * limit);
        let mut waits = Backoff::new();
        loop {
            // A lost lease stops the retries only between calls. A running call is not cancelled:
            // the lease may be gone because that call was accepted.
            let leader = tokio::select! {
                leader = timeout_at(deadline, self.route.wait()) => leader.ok()?,
                () = ended(guard) => return None,
            };
            let client = self
                .channels
                .to(&leader.address)
                .map(WorkersClient::new)
                .ok()?;
            // A retry at another leader gets the same answer: a completion is accepted once.
            let answer = tokio::select! {
                answer = timeout(limit, call(client)) => answer,
                () = self.route.left(&leader) => continue,
            };
            match answer {
                Ok(Ok(answer)) => return Some(answer.into_inner()),
                Ok(Err(status)) => {
                    if let Some(redirect) = Redirect::of(&status) {
                        self.route.doubt(&leader, Some(redirect));
                    } else if is_final(status.code()) {
                        tracing::warn!(%status, "the leader refused a report of this worker");
                        return None;
                    }
                    tracing::debug!(%status, "a report failed, trying again");
                }
                Err(_) => tracing::debug!("a report was not answered, trying again"),
            }
            if Instant::now() >= deadline {
                return None;
            }
            tokio::select! {
                () = ended(guard) => return None,
                () = sleep(waits.next()) => {}
            }
        }
    }
}

/// Whether repeating the call cannot help.
fn is_final(code: Code) -> bool {
    matches!(
        code,
        Code::InvalidArgument
            | Code::NotFound
            | Code::AlreadyExists
            | Code::PermissionDenied
            | Code::FailedPrecondition
            | Code::OutOfRange
            | Code::Unimplemented
            | Code::Unauthenticated
    )
}

/// Waits until this worker no longer holds the attempt. A hand-back does not count, because the
/// result is ready.
async fn ended(guard: Option<&Guard>) {
    match guard {
        Some(guard) if guard.ended().await != Ended::HandedBack => {}
        _ => std::future::pending().await,
    }
}

/// Builds a request with its trace context, if there is one.
fn traced<T>(message: T, parent: Option<&str>) -> Request<T> {
    let mut request = Request::new(message);
    if let Some(parent) = parent.and_then(|parent| parent.parse().ok()) {
        request.metadata_mut().insert(TRACEPARENT, parent);
    }
    request
}

async fn tell_stages(
    route: Arc<Route>,
    channels: Channels,
    mut queue: mpsc::Receiver<v1::ProgressRequest>,
) {
    while let Some(request) = queue.recv().await {
        // Without a leader, the stage would not be shown either.
        let Some(leader) = route.leader() else {
            continue;
        };
        let Ok(mut client) = channels.to(&leader.address).map(WorkersClient::new) else {
            continue;
        };
        let told = tokio::select! {
            told = timeout(CALL_TIMEOUT, client.progress(request)) => told,
            () = route.left(&leader) => continue,
        };
        match told {
            Ok(Ok(_)) => {}
            Ok(Err(status)) => tracing::debug!(%status, "could not report a stage"),
            Err(_) => tracing::debug!("the report of a stage was not answered"),
        }
    }
}

fn stage_to_proto(stage: Stage) -> v1::Stage {
    match stage {
        Stage::Compile => v1::Stage::Compile,
        Stage::Inspect => v1::Stage::Inspect,
        Stage::Keygen => v1::Stage::Keygen,
        Stage::Witness => v1::Stage::Witness,
        Stage::Check => v1::Stage::Check,
        Stage::Prove => v1::Stage::Prove,
    }
}
