//! Finds the leader, joins it, and handles the assignments from its Join stream.
//!
//! In each round, the worker asks one coordinator after another until it would ask one a second
//! time. Pauses between rounds grow. When a long-lived stream ends, a new round begins at once,
//! because the others soon know the new leader.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use aureole_protocol::internal::v1::workers_client::WorkersClient;
use aureole_protocol::internal::v1::{self, assignment};
use aureole_protocol::leader::Redirect;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tonic::{Code, Status, Streaming};
use tracing::Instrument as _;

use super::backoff::Backoff;
use super::running::{AttemptKey, Ended, Guard};
use super::{Context, name, run_attempt};
use crate::Provers;
use crate::limits::{CALL_TIMEOUT, JOIN_TIMEOUT, STEADY, WARM_ANNOUNCED_MAX};
use crate::spans;

/// The names of this build's proving backends.
pub(super) const BACKENDS: &[&str] = aureole_prover::BACKENDS;

/// Joins, handles assignments until the stream ends, and joins again.
pub(super) async fn join_loop(
    context: Arc<Context>,
    attempts: TaskTracker,
    stop: CancellationToken,
) {
    let mut waits = Backoff::new();
    let mut rounds = 0_u32;
    loop {
        let last = tokio::select! {
            biased;
            () = stop.cancelled() => return,
            last = round(&context, &attempts, &mut waits, &mut rounds) => last,
        };
        rounds = rounds.saturating_add(1);
        // Log the first failure and then every power of two: an outage must not fill the log.
        if rounds.is_power_of_two() {
            tracing::warn!(
                rounds,
                reason = last.message(),
                "this worker could not join any coordinator; trying again"
            );
        }
        tokio::select! {
            biased;
            () = stop.cancelled() => return,
            () = sleep(waits.next()) => {}
        }
    }
}

/// Asks each coordinator once, and starts again after a long-lived stream. Returns the last error.
async fn round(
    context: &Arc<Context>,
    attempts: &TaskTracker,
    waits: &mut Backoff,
    rounds: &mut u32,
) -> Status {
    let search = &context.route.search;
    let mut asked = BTreeSet::new();
    let mut last = Status::unavailable("no coordinator is known");
    loop {
        let address = search.next();
        if !asked.insert(address.clone()) {
            return last;
        }
        let end = visit(context, attempts, &address).await;
        // The next try uses a new connection: this one may lead to a host that is gone.
        context.channels.hang_up(&address);
        match end {
            Ok(lasted) if lasted >= STEADY => {
                waits.reset();
                *rounds = 0;
                asked.clear();
            }
            Ok(_) => {
                return Status::unavailable(format!("{address} closed the connection at once"));
            }
            Err(status) => {
                search.doubt(&address, Redirect::of(&status));
                if status.code() == Code::AlreadyExists {
                    tracing::error!(
                        worker = context.config.id,
                        reason = status.message(),
                        "another process uses this worker's id; give each worker its own id"
                    );
                }
                tracing::debug!(address, %status, "a coordinator refused this worker");
                last = status;
            }
        }
    }
}

/// Joins one coordinator and stays until the stream ends or the leader is in doubt. Returns the
/// duration; an error means that the Join was refused.
async fn visit(
    context: &Arc<Context>,
    attempts: &TaskTracker,
    address: &str,
) -> Result<Duration, Status> {
    let mut client = context
        .channels
        .to(address)
        .map(WorkersClient::new)
        .map_err(|error| Status::unavailable(error.to_string()))?;
    let joining = context.joining.lock().await;
    let mut trouble = context.fitness.watch();
    let joined = timeout(JOIN_TIMEOUT, client.join(join_request(context))).await;
    let stream = joined
        .map_err(|_| Status::deadline_exceeded(format!("{address} did not answer")))??
        .into_inner();
    let since = Instant::now();
    let leader = context.route.follow(address);
    drop(joining);
    context.reporter.repeat_stages();
    tracing::info!(
        worker = context.config.id,
        leader = address,
        "joined the coordinators"
    );
    let end = tokio::select! {
        end = take_assignments(context, attempts, stream) => end,
        () = context.route.left(&leader) => Ok(()),
        // Only a Join can tell the leader that this worker takes tasks again.
        Ok(()) = trouble.changed() => {
            context.route.doubt(&leader, None);
            context.route.search.follow(address);
            return Ok(STEADY);
        }
    };
    let redirect = end.as_ref().err().and_then(Redirect::of);
    context.route.doubt(&leader, redirect);
    match end {
        Ok(()) => tracing::info!(
            leader = address,
            "the coordinator closed the connection; looking for the leader"
        ),
        Err(status) => {
            tracing::warn!(leader = address, %status,
                "lost the connection to the coordinator; looking for the leader")
        }
    }
    Ok(since.elapsed())
}

/// Tells the leader that this worker takes no more leases. Later Joins include that flag.
pub(super) async fn tell_draining(context: &Context) {
    let tell = async {
        // A Join that is under way may have been accepted, and a lease granted, before its answer
        // arrives. Without the answer there is no leader to tell, and that lease would expire.
        drop(context.joining.lock().await);
        let leader = context.route.leader()?;
        let mut client = context
            .channels
            .to(&leader.address)
            .map(WorkersClient::new)
            .ok()?;
        let worker_id = context.config.id.clone();
        client.drain(v1::DrainRequest { worker_id }).await.err()
    };
    match timeout(CALL_TIMEOUT.min(context.config.drain), tell).await {
        Ok(None) => {}
        Ok(Some(status)) => {
            tracing::warn!(%status, "the leader refused the message that this worker is draining")
        }
        Err(_) => {
            tracing::warn!("the leader did not answer the message that this worker is draining")
        }
    }
}

/// Joins once more to report that no attempts run here. The leader may have sent a lease just
/// before it heard that this worker stops. With this report it takes such a lease back at once.
pub(super) async fn tell_end(context: &Context) {
    let Some(leader) = context.route.leader() else {
        return;
    };
    let Ok(mut client) = context.channels.to(&leader.address).map(WorkersClient::new) else {
        return;
    };
    // A group without a leader must not make the stop longer.
    let limit = CALL_TIMEOUT.min(context.config.drain);
    let joined = timeout(limit, client.join(join_request(context))).await;
    if !matches!(joined, Ok(Ok(_))) {
        tracing::info!(
            "could not tell the leader that this worker has stopped; a lease that it sends now \
             will expire"
        );
    }
}

fn join_request(context: &Context) -> v1::JoinRequest {
    let config = &context.config;
    let running = context.running.keys();
    let gpus = context.provers.gpus().iter().map(|gpu| v1::WorkerGpu {
        name: gpu.name.clone(),
        memory_bytes: gpu.memory_bytes,
        k_min: gpu.k_min,
    });
    v1::JoinRequest {
        gpus: gpus.collect(),
        worker_id: config.id.clone(),
        cores: config.cores,
        memory_bytes: config.memory_bytes,
        slots: config.slots,
        running: running.into_iter().map(AttemptKey::to_proto).collect(),
        instance: context.instance.to_vec(),
        backends: BACKENDS.iter().map(ToString::to_string).collect(),
        warm: Some(warm(&context.provers)),
        draining: context.running.is_refusing() || context.fitness.is_unfit(),
        lost_leader: context.route.lost_leader().unwrap_or_default(),
        k_max: config.k_max,
        version: env!("CARGO_PKG_VERSION").to_owned(),
    }
}

/// The circuits whose keys are in memory, up to the limit for one message.
pub(super) fn warm(provers: &Provers) -> v1::WarmCircuits {
    let circuits = provers.warm().into_iter().take(WARM_ANNOUNCED_MAX);
    v1::WarmCircuits {
        circuits: circuits.map(|digest| digest.as_bytes().to_vec()).collect(),
    }
}

async fn take_assignments(
    context: &Arc<Context>,
    attempts: &TaskTracker,
    mut stream: Streaming<v1::Assignment>,
) -> Result<(), Status> {
    while let Some(assignment) = stream.message().await? {
        match assignment.assignment {
            Some(assignment::Assignment::Lease(lease)) => accept(context, attempts, lease),
            Some(assignment::Assignment::Cancel(attempt)) => match AttemptKey::parse(&attempt) {
                Some(key) => context.running.end(&key, Ended::Cancelled),
                None => tracing::warn!("ignoring a cancellation without a valid attempt"),
            },
            None => {
                tracing::warn!("ignoring an assignment of a kind that this version does not know")
            }
        }
    }
    Ok(())
}

/// Starts an attempt, or hands it back at once.
fn accept(context: &Arc<Context>, attempts: &TaskTracker, lease: v1::Lease) {
    let Some(key) = lease.attempt.as_ref().and_then(AttemptKey::parse) else {
        tracing::warn!("ignoring a lease without a valid attempt");
        return;
    };
    let offer = super::offer::Offer::of(&lease);
    let Some(work) = lease.work else {
        tracing::warn!(task = %key.task,
            "ignoring a lease for a kind of work that this version does not know");
        return;
    };
    let length = Duration::from_millis(lease.lease_ms);
    let context = Arc::clone(context);
    let guard: Option<Guard> = context.running.begin(key, length, context.config.slots);
    match guard {
        Some(guard) => {
            let span = spans::attempt(key.task, key.attempt, name(&work), &lease.traceparent);
            let running =
                async move { run_attempt(&context, &guard, work, lease.threads, &offer).await };
            attempts.spawn(running.instrument(span));
        }
        // The attempt is already running: the leader sent its lease again after a lost stream.
        None if context.running.contains(&key) => {}
        None => {
            attempts.spawn(async move { context.reporter.hand_back(&key).await });
        }
    }
}
