//! The worker: gets tasks from the leader, runs them, and returns the results.
//!
//! ```text
//! leader ── Join stream ──▸ join loop ──▸ one task an attempt ──▸ Complete or Fail
//!    ▴                          │               │ stages
//!    │    follows, or doubts ── route           │
//!    ├──────── Progress ◂───────┼───────────────┘
//!    └──────── Heartbeat ◂── a thread of its own, with a runtime of its own
//! ```
//!
//! A worker is stateless: if it dies, its work is done again under the next lease. When the leader
//! changes, running attempts continue under their leases, and the worker lists them when it joins
//! the new leader. A lost lease, or a cancel, kills the attempt's child processes. A draining
//! worker takes no more leases, lets running attempts finish within a timeout, and hands the rest
//! back.

mod admission;
mod attempt;
mod backoff;
mod fitness;
mod heartbeat;
mod join;
mod offer;
mod report;
mod route;
mod running;

use std::hash::{BuildHasher, Hasher, RandomState};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use aureole_ledger::codes;
use aureole_protocol::internal::v1::lease;
use aureole_store::SharedBlobs;
use aureole_telemetry::{Ended as Counted, WorkerMeters};
use tokio::sync::Mutex;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use zeroize::Zeroize as _;

use crate::Dial;
use crate::Error;
use crate::Provers;
use crate::Sandboxes;
use crate::limits::{EXIT_TIMEOUT, HAND_BACK_TIMEOUT};
use aureole_channels::Channels;
use heartbeat::{Heartbeat, HeartbeatSender};
use report::Reporter;
use route::Route;
use running::{Ended, Running};

/// A worker's identity, capacity and drain timeout.
#[derive(Clone, Debug)]
pub struct WorkerConfig {
    /// The worker's name, unique in the cluster. A second process with the same name is refused
    /// while the first one is alive.
    pub id: String,
    /// Addresses of coordinators, `host:port`. One that answers is enough: it names the others.
    pub coordinators: Vec<String>,
    /// Concurrent attempts. If this exceeds the pools' sizes, attempts wait for each other.
    pub slots: u32,
    /// Cores that the worker may use. The scheduler divides them into threads per attempt.
    pub cores: u32,
    /// Memory that the worker may use. The scheduler places attempts by their estimated memory.
    pub memory_bytes: u64,
    /// The largest k that the provers accept. The scheduler places larger circuits elsewhere.
    pub k_max: u32,
    /// The metrics of attempts. The default records nothing.
    pub meters: WorkerMeters,
    /// How long draining waits for running attempts before it hands them back. A stop takes up to
    /// seven seconds more.
    pub drain: Duration,
    /// Set while this machine's disk hangs.
    pub disk_hangs: Arc<AtomicBool>,
    /// How long an attempt may make no progress while the disk hangs. Its estimated time is added.
    pub hang_timeout: Duration,
}

/// A running worker. Dropping it stops it at once, without handing anything back.
#[derive(Debug)]
pub struct Worker {
    context: Arc<Context>,
    attempts: TaskTracker,
    stop: CancellationToken,
    joined: JoinHandle<()>,
    reporting: JoinHandle<()>,
    heartbeat: Heartbeat,
}

/// The state that all parts of the worker share.
#[derive(Debug)]
struct Context {
    config: WorkerConfig,
    /// A random id of this process: see `JoinRequest.instance`.
    instance: [u8; 16],
    depot: SharedBlobs,
    sandboxes: Sandboxes,
    provers: Provers,
    running: Arc<Running>,
    reporter: Reporter,
    route: Arc<Route>,
    channels: Channels,
    /// Locked from the start of a Join until its answer is stored in `route`.
    joining: Mutex<()>,
    recording: admission::KeptRecording,
    fitness: fitness::HealthMonitor,
}

/// A read-only view of a worker's current state. Cheap to clone.
#[derive(Clone, Debug)]
pub struct WorkerMonitor {
    running: Arc<Running>,
    route: Arc<Route>,
    slots: u32,
    trouble: tokio::sync::watch::Receiver<Option<&'static str>>,
}

// === impl WorkerMonitor ===

impl WorkerMonitor {
    /// How many attempts run now.
    #[must_use]
    pub fn running(&self) -> usize {
        self.running.keys().len()
    }

    /// How many attempts may run at a time.
    #[must_use]
    pub const fn slots(&self) -> u32 {
        self.slots
    }

    /// Whether a leader has accepted this worker, and the worker still follows it.
    #[must_use]
    pub fn is_joined(&self) -> bool {
        self.route.leader().is_some()
    }

    /// Why this worker cannot work and takes no tasks, such as "its disk hangs".
    #[must_use]
    pub fn trouble(&self) -> Option<&'static str> {
        *self.trouble.borrow()
    }

    /// How long the newest heartbeat took, if there was one since the last call.
    #[must_use]
    pub fn take_round_trip(&self) -> Option<Duration> {
        self.route.round_trip.send_replace(None)
    }

    /// The code of this worker's last failure, while the leader has it set aside.
    #[must_use]
    pub fn set_aside(&self) -> Option<String> {
        let code = self.route.set_aside.borrow();
        (!code.is_empty()).then(|| code.clone())
    }
}

// === impl Worker ===

impl Worker {
    /// Starts the children, the heartbeats and the prove loop. Returns once the first children
    /// are set up; joining the coordinators goes on until it succeeds.
    ///
    /// # Errors
    /// [`Error::Spawn`], [`Error::Crashed`] and the like if a child does not start;
    /// [`Error::Thread`] if the heartbeats' thread does not.
    pub async fn start(
        config: WorkerConfig,
        connect: impl Dial,
        depot: SharedBlobs,
        sandboxes: Sandboxes,
        provers: Provers,
    ) -> Result<Self, Error> {
        let (sandboxes_ready, provers_ready) = tokio::join!(sandboxes.fill(), provers.fill());
        sandboxes_ready?;
        provers_ready?;
        let connect: Arc<dyn Dial> = Arc::new(connect);
        let stop = CancellationToken::new();
        let instance = draw_instance();
        let route = Arc::new(Route::new(config.coordinators.clone()));
        let channels = Channels::new(Arc::clone(&connect));
        let running = Arc::new(Running::new());
        let (reporter, progress) = Reporter::new(
            config.id.clone(),
            Arc::clone(&route),
            channels.clone(),
            Arc::clone(&running),
        );
        let reporting = tokio::spawn(progress);
        let beats = HeartbeatSender {
            worker_id: config.id.clone(),
            instance,
            connect,
            route: Arc::clone(&route),
            running: Arc::clone(&running),
            provers: provers.clone(),
        };
        let heartbeat = Heartbeat::start(beats, stop.clone())?;
        let context = Arc::new(Context {
            config,
            instance,
            depot,
            sandboxes,
            provers,
            running,
            reporter,
            route,
            channels,
            joining: Mutex::default(),
            recording: admission::KeptRecording::default(),
            fitness: fitness::HealthMonitor::default(),
        });
        let checking = fitness::keep_checking(Arc::clone(&context));
        tokio::spawn(stop.clone().run_until_cancelled_owned(checking));
        let attempts = TaskTracker::new();
        let joined = tokio::spawn(join::join_loop(
            Arc::clone(&context),
            attempts.clone(),
            stop.clone(),
        ));
        Ok(Self {
            context,
            attempts,
            stop,
            joined,
            reporting,
            heartbeat,
        })
    }

    /// Calls `tell` now and after each change with the coordinators in preferred order: the leader,
    /// then the others. For [`RemoteBlobs::prefer`](crate::RemoteBlobs::prefer).
    pub fn tell_coordinators(&self, tell: impl Fn(Vec<String>) + Send + 'static) {
        let route = Arc::clone(&self.context.route);
        tokio::spawn(tell_homes(route, self.stop.clone(), tell));
    }

    /// Stops in order: refuses new leases, lets running attempts finish within the drain timeout,
    /// hands the rest back, then ends everything.
    pub async fn drain(mut self) {
        let context = Arc::clone(&self.context);
        context.running.refuse_new();
        self.attempts.close();
        // Run both at once, so that an unresponsive leader does not extend the drain timeout.
        let (finished, ()) = tokio::join!(
            timeout(context.config.drain, self.attempts.wait()),
            join::tell_draining(&context),
        );
        if finished.is_err() {
            tracing::info!(
                attempts = context.running.keys().len(),
                "returning attempts to the coordinators: they did not finish in time"
            );
            context.running.end_all(Ended::HandedBack);
        }
        // Also waits for leases granted while the leader was being notified. The first wait may
        // have ended before those arrived.
        let handed_back = timeout(HAND_BACK_TIMEOUT, self.attempts.wait()).await;
        if handed_back.is_err() {
            tracing::warn!(
                "some attempts could not be returned to the coordinators; their leases will expire"
            );
        }
        self.stop.cancel();
        let _ = timeout(EXIT_TIMEOUT, &mut self.joined).await;
        join::tell_end(&context).await;
        self.heartbeat.join();
    }

    /// How many attempts run now.
    #[must_use]
    pub fn running(&self) -> usize {
        self.context.running.keys().len()
    }

    /// Returns a handle for observing the worker. It does not keep the worker running.
    #[must_use]
    pub fn monitor(&self) -> WorkerMonitor {
        WorkerMonitor {
            running: Arc::clone(&self.context.running),
            route: Arc::clone(&self.context.route),
            slots: self.context.config.slots,
            trouble: self.context.fitness.watch(),
        }
    }

    /// The address of the coordinator that this worker follows; `None` while it looks for one.
    #[must_use]
    pub fn leader(&self) -> Option<String> {
        let leader = self.context.route.leader();
        leader.map(|leader| leader.address.to_string())
    }
}

/// Reports the coordinators' addresses, the leader's first, at each change of leader until the
/// worker stops.
async fn tell_homes(
    route: Arc<Route>,
    stop: CancellationToken,
    tell: impl Fn(Vec<String>) + Send + 'static,
) {
    let mut leader = route.watch();
    loop {
        if leader.borrow_and_update().is_some() {
            tell(route.search.addresses());
        }
        tokio::select! {
            () = stop.cancelled() => return,
            changed = leader.changed() => if changed.is_err() { return },
        }
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.stop.cancel();
        self.joined.abort();
        self.reporting.abort();
        // Attempts hold the context; ending them kills their children.
        self.context.running.end_all(Ended::Dropped);
    }
}

/// Sixteen random bytes that identify this process. The standard library seeds its hashers from the
/// system's randomness.
fn draw_instance() -> [u8; 16] {
    let draw = || RandomState::new().build_hasher().finish().to_le_bytes();
    let mut instance = [0; 16];
    for (place, byte) in instance.iter_mut().zip(draw().into_iter().chain(draw())) {
        *place = byte;
    }
    instance
}

/// What a worker logs before it proves again. Tests of whole nodes fail on it.
pub const FALLBACK_MESSAGE: &str =
    "the verifier refused a proof of Aureole's prover; proving again with stock halo2";

/// Does the work of one attempt and reports how it ended. If the leader refuses a proof of Aureole's
/// own prover, the same attempt proves again with stock halo2.
async fn run_attempt(
    context: &Context,
    guard: &running::Guard,
    work: lease::Work,
    threads: u32,
    ceremony: &offer::Offer,
) {
    let work = KeptWork(work);
    let threads = context
        .provers
        .threads_among(threads, context.running.keys().len());
    if run_once(context, guard, work.0.clone(), threads, ceremony, false).await {
        let key = guard.key();
        context.config.meters.fell_back();
        tracing::error!(task = %key.task, attempt = key.attempt, "{FALLBACK_MESSAGE}");
        run_once(context, guard, work.0.clone(), threads, ceremony, true).await;
    }
}

/// A lease's work, kept for a second proof. Dropping it wipes the input's key.
struct KeptWork(lease::Work);

impl Drop for KeptWork {
    fn drop(&mut self) {
        if let lease::Work::Prove(work) = &mut self.0 {
            work.input_key.zeroize();
        }
    }
}

/// Does the work and reports its end. Returns whether the leader asks for a proof by stock halo2.
async fn run_once(
    context: &Context,
    guard: &running::Guard,
    work: lease::Work,
    threads: u32,
    ceremony: &offer::Offer,
    stock: bool,
) -> bool {
    let key = guard.key();
    let meters = &context.config.meters;
    let work_name = name(&work);
    let own_prover =
        !stock && context.provers.has_own_prover() && matches!(work, lease::Work::Prove(_));
    tracing::info!(task = %key.task, attempt = key.attempt, work = work_name, threads,
        "attempt begins");
    // Boxed, because each wrapper would hold another copy of this large future.
    let working = Box::pin(attempt::run(context, &key, work, threads, ceremony, stock));
    let working = fitness::supervise(context, &key, working);
    let (result, processor_ms) = tokio::select! {
        biased;
        ended = guard.ended() => {
            meters.attempt(work_name, Counted::Stopped);
            tracing::info!(task = %key.task, attempt = key.attempt, ?ended, "attempt stopped");
            if ended == Ended::HandedBack {
                context.reporter.hand_back(&key).await;
            }
            return false;
        }
        measured = crate::processor_time::measure(working) => measured,
    };
    guard.end_work();
    match result {
        Ok(done) => {
            meters.attempt(work_name, Counted::Done);
            for (stage, took) in &done.timings {
                meters.stage(stage.name(), *took);
            }
            context
                .reporter
                .complete(guard, done, own_prover, processor_ms)
                .await
        }
        Err(error) => {
            let (problem, retryable) = error.to_problem();
            meters.attempt(work_name, counted(retryable));
            if is_refusal(&problem.code, retryable) {
                meters.refused(&problem.code);
            }
            if retryable {
                tracing::warn!(
                    task = %key.task, attempt = key.attempt, code = problem.code,
                    error = &error as &dyn std::error::Error, "attempt failed"
                );
            } else {
                tracing::info!(
                    task = %key.task, attempt = key.attempt, code = problem.code, "attempt refused"
                );
            }
            context.reporter.fail(guard, &error, processor_ms).await;
            false
        }
    }
}

const fn counted(retryable: bool) -> Counted {
    if retryable {
        Counted::Failed
    } else {
        Counted::Refused
    }
}

/// Whether the plugin or its input is to blame, or the plugin hit a limit of the sandbox. A plugin
/// that timed out or crashed may succeed elsewhere, but still counts as refused here.
fn is_refusal(code: &str, retryable: bool) -> bool {
    !retryable || codes::Family::PLUGIN.has(code) || code == codes::task::SANDBOX_CRASHED
}

fn name(work: &lease::Work) -> &'static str {
    match work {
        lease::Work::InspectPlugin(_) => "inspect_plugin",
        lease::Work::PrepareCircuit(_) => "prepare_circuit",
        lease::Work::Prove(_) => "prove",
    }
}

#[cfg(test)]
mod tests {
    //! Tests that the coordinators are notified at once, and again whenever the leader changes.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{Route, tell_homes};
    use std::sync::Arc;
    use tokio::sync::mpsc;
    use tokio_util::sync::CancellationToken;

    #[tokio::test]
    async fn the_leader_is_told_first_and_the_other_coordinators_after_it() {
        let route = Arc::new(Route::new(vec!["a:1".to_owned(), "b:1".to_owned()]));
        let stop = CancellationToken::new();
        let (told, mut heard) = mpsc::unbounded_channel();
        let tell = move |addresses| told.send(addresses).unwrap();
        let telling = tokio::spawn(tell_homes(Arc::clone(&route), stop.clone(), tell));
        for (leader, other) in [("b:1", "a:1"), ("a:1", "b:1")] {
            route.follow(leader);
            assert_eq!(heard.recv().await.unwrap(), [leader, other]);
        }
        stop.cancel();
        telling.await.unwrap();
    }
}
