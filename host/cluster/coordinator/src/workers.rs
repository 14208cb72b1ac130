//! The gRPC service for workers: joining, heartbeats, progress and results.
//!
//! Only the leader answers; other members name the leader in their refusal. A Join waits shortly
//! for an election, so that a worker that lost its leader finds the next one at once.

mod certificate;
mod complete;
mod confirm;
mod fail;
mod measured;
mod offers;
mod parked;
mod sealed;
mod twins;
mod verifier;
mod weigh;

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use aureole_consensus::{Event, ProposeError};
use aureole_ledger::commands::{ExpireLease, RenewLeases};
use aureole_ledger::limits::RENEWALS_MAX;
use aureole_ledger::{AttemptRef, Command, Expiry, Millis, Outcome, WorkerId};
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::workers_server::Workers;
use aureole_protocol::leader::Redirect;
use aureole_telemetry::TRACEPARENT;
use futures::Stream;
use futures::stream::Empty;
use tokio::sync::mpsc;
use tonic::{Request, Response, Status, Streaming};
use tracing::Instrument as _;

use crate::hub::{Assigned, JoinRefusal};
use crate::inner::Inner;
use crate::limits::{JOIN_PATIENCE, WORKERS_MAX};
use crate::wire;

/// The service for workers of one coordinator.
#[derive(Clone)]
pub struct WorkersService {
    inner: Arc<Inner>,
    /// Whether only a worker in this process can call it.
    is_local: bool,
}

impl fmt::Debug for WorkersService {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WorkersService").finish_non_exhaustive()
    }
}

/// A worker's assignments. Dropping it is how the coordinator learns that the worker left.
pub struct Assignments {
    inner: Arc<Inner>,
    worker: WorkerId,
    number: u64,
    stream: mpsc::Receiver<Assigned>,
}

impl fmt::Debug for Assignments {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Assignments")
            .field("worker", &self.worker)
            .finish_non_exhaustive()
    }
}

impl Stream for Assignments {
    type Item = Assigned;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Assigned>> {
        self.stream.poll_recv(context)
    }
}

impl Drop for Assignments {
    fn drop(&mut self) {
        let now = self.inner.consensus.now();
        self.inner.hub.leave(&self.worker, self.number, now);
        tracing::info!(worker = %self.worker, "a worker disconnected");
    }
}

// === impl WorkersService ===

impl WorkersService {
    pub(crate) const fn new(inner: Arc<Inner>, is_local: bool) -> Self {
        Self { inner, is_local }
    }

    fn check_leader(&self) -> Result<(), Box<Status>> {
        if self.inner.is_leader() {
            return Ok(());
        }
        Err(Box::new(self.inner.redirect().into_status()))
    }

    /// Waits up to `JOIN_PATIENCE` until this member serves workers as the leader. Redirects as
    /// soon as another member leads, unless that is the leader that the worker just lost.
    async fn wait_to_preside(&self, lost_leader: &str) -> Result<(), Box<Status>> {
        let mut presides = self.inner.hub.presides();
        let mut leader = self.inner.consensus.leader().clone();
        let me = self.inner.consensus.id();
        let decided = async {
            loop {
                if *presides.borrow_and_update() && self.inner.is_leader() {
                    return true;
                }
                let other = leader.now();
                if other.is_some_and(|other| other.id != me && other.address != lost_leader) {
                    return false;
                }
                tokio::select! {
                    Ok(()) = presides.changed() => {}
                    Ok(_) = leader.next() => {}
                    // Both watches have ended, because this member stopped.
                    else => return false,
                }
            }
        };
        match tokio::time::timeout(JOIN_PATIENCE, decided).await {
            Ok(true) => Ok(()),
            Ok(false) | Err(_) => Err(Box::new(self.inner.redirect().into_status())),
        }
    }

    /// Converts the error of a proposal to a status, after which the worker retries here or at
    /// another member.
    fn unavailable(&self, error: &ProposeError) -> Status {
        match error {
            ProposeError::NotLeader { .. } => self.inner.redirect().into_status(),
            error => Status::unavailable(error.to_string()),
        }
    }

    fn turn_away(&self, worker: &WorkerId, turned: JoinRefusal) -> Status {
        tracing::warn!(%worker, ?turned, "refused a worker");
        match turned {
            JoinRefusal::DuplicateId { heard_ms } => Status::already_exists(format!(
                "another process has the worker id {worker} and sent a message {heard_ms} ms ago; \
                 give each worker its own id"
            )),
            JoinRefusal::Full => Status::resource_exhausted(format!(
                "the limit of {WORKERS_MAX} connected workers is reached"
            )),
            JoinRefusal::NotLeader => self.inner.redirect().into_status(),
        }
    }

    /// Expires the leases that a worker holds but no longer runs. A lease that still waits for its
    /// input key is kept: it will be sent on the worker's new stream.
    async fn expire_lost(
        &self,
        worker: &WorkerId,
        running: &[AttemptRef],
    ) -> Result<(), ProposeError> {
        let held: Vec<AttemptRef> = self
            .inner
            .consensus
            .read(|state| state.leases_of(worker).collect());
        for lost in held
            .into_iter()
            .filter(|attempt| !running.contains(attempt) && !self.inner.hub.is_on_its_way(attempt))
        {
            let inherited = self.inner.hub.take_inherited(&lost);
            let reason = if inherited {
                Expiry::NodeRestarted
            } else {
                Expiry::WorkerRestarted
            };
            let AttemptRef { task, attempt } = lost;
            let now = self.inner.consensus.now();
            let outcome = self
                .inner
                .propose(Command::from(ExpireLease {
                    task,
                    attempt,
                    reason,
                    now,
                    losses_max: Some(self.inner.config.losses_max),
                }))
                .await?;
            tracing::info!(%worker, %task, attempt, ?outcome,
                "a worker came back without its attempt");
        }
        Ok(())
    }

    /// Splits attempts into those that the worker holds and those that it lost. Also returns
    /// whether a lease needs renewal.
    fn sort_running(
        &self,
        worker: &WorkerId,
        running: &[AttemptRef],
    ) -> (Vec<AttemptRef>, Vec<AttemptRef>, bool) {
        let now = self.inner.consensus.now();
        let half = self.inner.config.lease_ms() / 2;
        self.inner.consensus.read(|state| {
            let (mut held, mut lost, mut stale) = (Vec::new(), Vec::new(), false);
            for attempt in running {
                let lease = state
                    .task(&attempt.task)
                    .and_then(|task| task.lease_of(attempt.attempt));
                match lease {
                    Some(lease) if lease.worker == *worker => {
                        stale |= lease.expires_at.saturating_sub(now) < half;
                        held.push(*attempt);
                    }
                    _ => lost.push(*attempt),
                }
            }
            (held, lost, stale)
        })
    }

    async fn renew(
        &self,
        worker: &WorkerId,
        held: &[AttemptRef],
    ) -> Result<Vec<AttemptRef>, ProposeError> {
        let mut all_lost = Vec::new();
        for leases in held.chunks(RENEWALS_MAX) {
            let now: Millis = self.inner.consensus.now();
            let command = Command::from(RenewLeases {
                worker: worker.clone(),
                leases: leases.to_vec(),
                expires_at: now.saturating_add(self.inner.config.lease_ms()),
                now,
            });
            if let Outcome::Renewed { lost } = self.inner.propose(command).await? {
                all_lost.extend(lost);
            }
        }
        Ok(all_lost)
    }
}

#[tonic::async_trait]
impl Workers for WorkersService {
    type JoinStream = Assignments;

    async fn join(
        &self,
        request: Request<v1::JoinRequest>,
    ) -> Result<Response<Assignments>, Status> {
        let certificate = request.extensions().get().cloned();
        let request = request.into_inner();
        let running = wire::attempts(&request.running)?;
        let lost_leader = request.lost_leader.clone();
        let joining = wire::joining(request)?;
        let (worker, slots) = (joining.id.clone(), joining.slots);
        let instance = joining.instance.clone();
        self.wait_to_preside(&lost_leader)
            .await
            .map_err(|status| *status)?;
        let now = self.inner.consensus.now();
        // This ends the old session, so that no lease is granted between the check of the worker's
        // leases and its new stream.
        let admitted = self.inner.hub.admit(&worker, &instance, now);
        admitted.map_err(|turned| self.turn_away(&worker, turned))?;
        // Before the stream opens, so that no lease goes to a worker that a revocation would miss.
        let noted = self.inner.note_certificate(&worker, certificate).await;
        noted.map_err(|error| self.unavailable(&error))?;
        self.expire_lost(&worker, &running)
            .await
            .map_err(|error| self.unavailable(&error))?;
        let (number, stream) = self
            .inner
            .hub
            .join(joining, now)
            .map_err(|turned| self.turn_away(&worker, turned))?;
        let (_, lost, _) = self.sort_running(&worker, &running);
        for attempt in lost {
            let cancel = v1::assignment::Assignment::Cancel(wire::attempt_id(attempt));
            self.inner.hub.send(
                &worker,
                v1::Assignment {
                    assignment: Some(cancel),
                },
            );
        }
        tracing::info!(%worker, slots, running = running.len(), "a worker joined");
        self.inner.consensus.changes().notify_one();
        let inner = Arc::clone(&self.inner);
        Ok(Response::new(Assignments {
            inner,
            worker,
            number,
            stream,
        }))
    }

    async fn heartbeat(
        &self,
        request: Request<v1::HeartbeatRequest>,
    ) -> Result<Response<v1::HeartbeatReply>, Status> {
        self.check_leader().map_err(|status| *status)?;
        let certificate = request.extensions().get().cloned();
        let request = request.into_inner();
        let worker = wire::worker_id(&request.worker_id)?;
        let running = wire::attempts(&request.running)?;
        let instance = wire::instance(request.instance)?;
        let warm = request.warm.as_ref().map(wire::warm).transpose()?;
        let now = self.inner.consensus.now();
        if !self.inner.hub.hear(&worker, &instance, warm, now) {
            return Err(Status::failed_precondition(format!(
                "another process has joined with the worker id {worker}"
            )));
        }
        // A flood of new names may have pushed the worker's record out of the ledger.
        let noted = self.inner.note_certificate(&worker, certificate).await;
        noted.map_err(|error| self.unavailable(&error))?;
        let (held, mut lost, stale) = self.sort_running(&worker, &running);
        if stale {
            let renewed = self.renew(&worker, &held).await;
            lost.extend(renewed.map_err(|error| self.unavailable(&error))?);
        }
        let set_aside = self.inner.hub.failures(&worker, |it| it.set_aside());
        Ok(Response::new(v1::HeartbeatReply {
            set_aside: set_aside.flatten().unwrap_or_default(),
            lost: lost.into_iter().map(wire::attempt_id).collect(),
            coordinators: self.inner.redirect().coordinators,
        }))
    }

    async fn progress(
        &self,
        request: Request<v1::ProgressRequest>,
    ) -> Result<Response<v1::ProgressReply>, Status> {
        let request = v1::ProgressRequest::of(request);
        let worker = wire::worker_id(&request.worker_id)?;
        let attempt = wire::attempt(request.attempt.as_ref())?;
        let stage = wire::stage(request.stage)?;
        let (held, _, _) = self.sort_running(&worker, &[attempt]);
        // A report for an ended attempt is only late, so it is ignored.
        if !held.is_empty() {
            self.inner.stalls.note_progress(&attempt);
            if self.inner.hub.stage(&attempt.task) != Some((attempt.attempt, stage)) {
                self.inner.report_stage(attempt, stage);
            }
            if let Some(offered) = request.offer {
                let taken = self
                    .inner
                    .take_offer(attempt, worker, wire::facts(&offered)?);
                taken.await.map_err(|error| self.unavailable(&error))?;
            }
        }
        Ok(Response::new(v1::ProgressReply {}))
    }

    async fn complete(
        &self,
        request: Request<v1::CompleteRequest>,
    ) -> Result<Response<v1::CompleteReply>, Status> {
        self.check_leader().map_err(|status| *status)?;
        let parent = request.metadata().get(TRACEPARENT);
        let span = complete::span(parent.and_then(|parent| parent.to_str().ok()));
        let sender = match self.is_local {
            true => confirm::Sender::Local,
            false => confirm::Sender::Remote(request.extensions().get().cloned()),
        };
        let request = request.into_inner();
        let reported = complete::Reported {
            sender,
            worker: wire::worker_id(&request.worker_id)?,
            attempt: wire::attempt(request.attempt.as_ref())?,
            timings: wire::timings(&request.timings)?,
            completion: wire::completion(request.result)?,
            peak_memory_bytes: (request.peak_memory_bytes > 0).then_some(request.peak_memory_bytes),
            own_prover: request.own_prover,
            on_gpu: request.on_gpu,
            processor_ms: request.processor_ms,
        };
        let reply = self
            .inner
            .complete(reported)
            .instrument(span)
            .await
            .map_err(|error| self.unavailable(&error))?;
        let no_verifier = || Status::unavailable("the leader cannot start its verifier");
        reply.map(Response::new).ok_or_else(no_verifier)
    }

    async fn fail(
        &self,
        request: Request<v1::FailRequest>,
    ) -> Result<Response<v1::FailReply>, Status> {
        self.check_leader().map_err(|status| *status)?;
        let request = request.into_inner();
        let reported = fail::Reported {
            worker: wire::worker_id(&request.worker_id)?,
            attempt: wire::attempt(request.attempt.as_ref())?,
            problem: wire::problem(request.problem)?,
            retryable: request.retryable,
            needed_bytes: request.needed_memory_bytes,
            processor_ms: request.processor_ms,
        };
        let failed = self.inner.fail(reported).await;
        failed.map_err(|error| self.unavailable(&error))?;
        Ok(Response::new(v1::FailReply {}))
    }

    type CallsStream = Empty<Result<v1::Answers, Status>>;

    /// Workers of release 646502ce try such a stream first. They make single calls after this answer.
    async fn calls(
        &self,
        _: Request<Streaming<v1::Ask>>,
    ) -> Result<Response<Self::CallsStream>, Status> {
        Err(Status::unimplemented(
            "streams are not supported; make a separate call for each request",
        ))
    }

    async fn drain(
        &self,
        request: Request<v1::DrainRequest>,
    ) -> Result<Response<v1::DrainReply>, Status> {
        let worker = wire::worker_id(&request.into_inner().worker_id)?;
        // A worker that is not joined gets no assignments anyway.
        self.inner.hub.drain(&worker);
        Ok(Response::new(v1::DrainReply {}))
    }
}

// === impl Inner ===

impl Inner {
    /// Names the leader, if it is another member, and all members.
    pub(crate) fn redirect(&self) -> Redirect {
        let me = self.consensus.id();
        let leader = self.consensus.leader().now();
        let addresses = self.consensus.members().now().addresses;
        Redirect {
            leader: leader
                .filter(|leader| leader.id != me)
                .map(|leader| leader.address),
            coordinators: addresses
                .into_values()
                .filter(|address| !address.is_empty())
                .collect(),
        }
    }

    /// Remembers and publishes the stage of an attempt.
    pub(crate) fn report_stage(&self, attempt: AttemptRef, stage: aureole_ledger::Stage) {
        self.hub.set_stage(attempt, stage);
        let AttemptRef { task, attempt } = attempt;
        self.consensus.publish(Event::Progress {
            task,
            attempt,
            stage,
        });
    }
}
