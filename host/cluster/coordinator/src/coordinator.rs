//! A coordinator: one member of the Raft group, with its public interface.

mod claims;
mod faults;

use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use aureole_consensus::{
    Clock, ClusterStatus, Consensus, DiskUse, Event, LeaderWatch, MayBeStale, MemberError, Members,
    MembersService, ProposeError, RaftService, StartError,
};
use aureole_ledger::{
    AuditAction, Ceiling, Command, Digest, Millis, Outcome, PluginBackends, Stage, State,
    StateError, TaskId, TaskRecord, TenantId, WorkerId, WorkerView,
};
use aureole_protocol::internal::v1::members_server::MembersServer;
use aureole_protocol::internal::v1::raft_server::RaftServer;
use aureole_protocol::internal::v1::workers_server::WorkersServer;
use aureole_protocol::leader::Redirect;
use aureole_store::{SharedBlobs, TileLog};
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::broadcast::{self, error::RecvError};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

pub use self::claims::ClaimError;
use crate::Dial;
use crate::blobs::{Counter, InputStatus, KeyRing, Links, Membership, Upkeep};
use crate::config::Config;
use crate::fallbacks::Fallbacks;
use crate::hub::{Hub, WorkerStatus};
use crate::inner::Inner;
use crate::parts::Parts;
use crate::placement::Placement;
use crate::planner;
use crate::stalls::StallDetector;
use crate::traces::TraceContexts;
use crate::verify::{InputKeys, SharedVerifier, Verifier};
use crate::workers::WorkersService;

/// A task and what it is doing right now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskView {
    /// The task's record in the ledger.
    pub task: TaskRecord,
    /// The running attempt's stage, if its worker reported one to this leader.
    pub stage: Option<Stage>,
}

/// One member of the group. Cheap to clone; all clones are one member.
#[derive(Clone)]
pub struct Coordinator {
    inner: Arc<Inner>,
    stop: CancellationToken,
    planner: Arc<Mutex<Option<JoinHandle<()>>>>,
}

impl fmt::Debug for Coordinator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Coordinator")
            .field("config", &self.inner.config)
            .finish_non_exhaustive()
    }
}

// === impl Coordinator ===

impl Coordinator {
    /// Starts a member.
    ///
    /// With [`crate::Founding::Alone`], it returns when this member is the leader and has applied its
    /// whole log. The first start in a folder creates a group of one; later starts continue it.
    /// Otherwise it returns at once, and the group forms while the services of
    /// [`Self::raft_service`] and [`Self::members_service`] are reachable at its address.
    /// Leases from before a restart stay valid, and their workers have one lease period after the
    /// election to reconnect.
    ///
    /// # Errors
    /// [`StartError`]: the folder is in use, damaged, not writable or belongs to another member, or
    /// a group of one could not elect itself.
    pub async fn start(
        config: Config,
        depot: SharedBlobs,
        verifier: Arc<dyn Verifier>,
        keys: Arc<dyn InputKeys>,
        clock: Arc<dyn Clock>,
        dial: Arc<dyn Dial>,
    ) -> Result<Self, StartError> {
        let consensus = Consensus::start(&config.consensus, clock, dial).await?;
        let verifier = Arc::new(SharedVerifier::new(verifier));
        let parts = Arc::new(Parts::new(&verifier));
        consensus.watch_health(parts.clone());
        consensus.attach_inventory(parts.clone());
        let inner = Arc::new(Inner {
            folder: OnceLock::new(),
            hub: Hub::default(),
            placement: Placement::default(),
            stalls: StallDetector::default(),
            traces: TraceContexts::default(),
            proof_locks: Arc::default(),
            fallbacks: Fallbacks::default(),
            depot,
            verifier,
            keys,
            parts,
            consensus,
            config,
        });
        let stop = CancellationToken::new();
        let planner = planner::start(Arc::clone(&inner), stop.clone());
        Ok(Self {
            inner,
            stop,
            planner: Arc::new(Mutex::new(Some(planner))),
        })
    }

    /// Proposes a command. Returns its outcome once it is committed, on disk and applied.
    ///
    /// # Errors
    /// [`ProposeError::Invalid`], [`ProposeError::Level`] and [`ProposeError::NotLeader`] changed
    /// nothing. After [`ProposeError::Stopped`] and [`ProposeError::Undecided`] the command may or may
    /// not be committed: propose it again.
    ///
    /// # Cancel safety
    /// A proposal whose future is dropped may or may not be committed.
    pub async fn propose(&self, command: impl Into<Command>) -> Result<Outcome, ProposeError> {
        self.inner.propose(command.into()).await
    }

    /// Revokes the ready circuits that have the same halo2 key as a revoked one, and returns their keys' digests. The
    /// work goes on if the caller stops waiting.
    ///
    /// # Errors
    /// Why a circuit could not be compared or revoked. Another call tries again.
    pub async fn revoke_twins(&self, key: Digest, actor: String) -> Result<Vec<Digest>, String> {
        let inner = Arc::clone(&self.inner);
        let revoked = tokio::spawn(async move { inner.revoke_twins(key, &actor).await }).await;
        let revoked = revoked.map_err(|error| error.to_string())?;
        revoked.map_err(|problem| problem.detail)
    }

    /// Checks that every member's build supports a level, such as that of a command.
    ///
    /// # Errors
    /// [`ProposeError::Level`], which names the member that does not.
    pub fn permits(&self, level: u32) -> Result<(), ProposeError> {
        self.inner.consensus.permits(level)
    }

    /// Records an administrative act that happened on this member. The act itself has already
    /// happened. Returns when it is recorded, or after six seconds with a message in the log.
    pub async fn record(&self, act: AuditAction, actor: &str) {
        let _logged = self.enact(act, actor).await;
    }

    /// Records an act that takes effect by being recorded. Works on any member.
    ///
    /// # Errors
    /// Why the leader did not confirm it. It may still have taken effect.
    pub async fn enact(&self, act: AuditAction, actor: &str) -> Result<(), String> {
        self.inner.consensus.record(act, actor).await
    }

    /// Has the leader commit a withdrawal that is repeated after a restore. Works on any member.
    ///
    /// # Errors
    /// Why the leader refused it, or did not confirm it.
    pub async fn repeat(&self, command: Command) -> Result<(), String> {
        self.inner.consensus.repeat(command).await
    }

    /// Remembers the trace of a task that is about to be submitted, if it has one. Its leases and
    /// its time in the queue become spans of that trace.
    pub fn follow(&self, task: TaskId, traceparent: Option<String>) {
        if let Some(traceparent) = traceparent {
            self.inner.traces.follow(task, traceparent);
        }
    }

    /// Returns the time for a command: steady, and never behind the ledger's time. Must not be
    /// called within [`Self::read`].
    pub fn now(&self) -> Millis {
        self.inner.consensus.now()
    }

    /// Reads the applied state. `look` must be quick, because nothing is applied while it runs.
    pub fn read<R>(&self, look: impl FnOnce(&State) -> R) -> R {
        self.inner.consensus.read(look)
    }

    /// Subscribes to future changes. A receiver that is too slow misses some and gets `Lagged`.
    pub fn subscribe(&self) -> broadcast::Receiver<Event> {
        self.inner.consensus.subscribe()
    }

    /// Returns the attempt and stage of a running task, if its worker reported them.
    pub fn stage_of(&self, id: TaskId) -> Option<(u32, Stage)> {
        let (attempt, stage) = self.inner.hub.stage(&id)?;
        let runs = self.read(|state| Some(state.task(&id)?.lease_of(attempt).is_some()))?;
        runs.then_some((attempt, stage))
    }

    /// Returns a task as it is now.
    pub fn task(&self, id: TaskId) -> Option<TaskView> {
        let task = self.read(|state| state.task(&id).cloned())?;
        let stage = self
            .inner
            .hub
            .stage(&id)
            .and_then(|(attempt, stage)| task.lease_of(attempt).map(|_| stage));
        Some(TaskView { task, stage })
    }

    /// Waits until `until` accepts the task, or the timeout `patience` has passed. Returns the
    /// task's latest state in either case, or `None` if the task is unknown.
    pub async fn wait_task(
        &self,
        id: TaskId,
        until: impl Fn(&TaskView) -> bool,
        patience: Duration,
    ) -> Option<TaskView> {
        // Subscribe before the first check, so that no change is missed.
        let mut events = self.subscribe();
        let wait = async {
            loop {
                match self.task(id) {
                    Some(view) if !until(&view) => {}
                    _ => return,
                }
                if !next_change(&mut events, id).await {
                    return;
                }
            }
        };
        // A timeout is not an error: the current state is returned.
        let _ = tokio::time::timeout(patience, wait).await;
        self.task(id)
    }

    /// Returns the addresses of the leader and the members, to redirect a caller.
    pub fn redirect(&self) -> Redirect {
        self.inner.redirect()
    }

    /// Returns the service for workers.
    pub fn workers_service(&self) -> WorkersServer<WorkersService> {
        WorkersServer::new(WorkersService::new(Arc::clone(&self.inner), false))
    }

    /// Returns the service for a worker in this process, whose circuits need no confirmation.
    pub fn local_workers_service(&self) -> WorkersServer<WorkersService> {
        WorkersServer::new(WorkersService::new(Arc::clone(&self.inner), true))
    }

    /// Returns the workers' capacities as the planner sees them. Workers that just left are
    /// included as draining. Must not be called within [`Self::read`].
    pub fn worker_views(&self) -> Vec<WorkerView> {
        self.inner.hub.views(self.now())
    }

    /// Returns the limits of each proof of a tenant.
    pub fn ceiling(&self, tenant: &TenantId) -> Ceiling {
        self.inner.config.ceiling(tenant)
    }

    /// Returns the backends of the plugins whose tasks this member has placed.
    pub fn plugin_backends(&self) -> Arc<PluginBackends> {
        self.inner.placement.backends()
    }

    /// Notes that this member is distributing imported parameters. Circuits that lack them wait.
    pub fn expect_params(&self) {
        self.inner.placement.expect_params(self.now());
    }

    /// Gives a worker that is set aside tasks again.
    pub fn forget_failures(&self, worker: &WorkerId) {
        self.inner.forget_failures(worker);
    }

    /// Returns the workers that are joined.
    pub fn workers(&self) -> Vec<WorkerStatus> {
        let mut workers = self.inner.hub.statuses();
        self.read(|state| {
            for worker in &mut workers {
                worker.distrust = state.distrust(&worker.id);
            }
        });
        workers
    }

    /// Returns the workers that vanished from this leader within the last hour, each with the time of that.
    pub fn lost_workers(&self) -> Vec<(WorkerId, Millis)> {
        self.inner.hub.lost(self.now())
    }

    /// Returns the log of accepted proofs on this member's disk.
    pub fn log(&self) -> &Arc<TileLog> {
        self.inner.consensus.proof_log()
    }

    /// Waits until a majority confirms that this member leads, and [`Self::read`] shows everything
    /// that was committed before this call. Concurrent calls share a confirmation.
    ///
    /// # Errors
    /// [`ProposeError::NotLeader`], also when too few members answer within a second, and
    /// [`ProposeError::Stopped`].
    pub async fn linearizable(&self) -> Result<(), ProposeError> {
        self.inner.consensus.linearizable().await
    }

    /// Waits until everything that was committed before this call is applied here. Works on any
    /// member. Call it before treating a missing record as nonexistent, because a member that has
    /// just started may not have read its own log yet.
    ///
    /// # Errors
    /// [`MayBeStale`]: there is no leader, the leader does not answer, or this member does not catch up in half a
    /// minute.
    pub async fn caught_up(&self) -> Result<(), MayBeStale> {
        self.inner.consensus.caught_up().await
    }

    /// Says whether this member leads the group and accepts commands.
    pub fn is_leading(&self) -> bool {
        self.inner.consensus.leads()
    }

    /// Returns whether this member is the leader and has applied everything that was committed
    /// before its election. A newly elected leader may still show an old snapshot, so callers that
    /// act on pending work must check this.
    pub fn presides(&self) -> bool {
        self.is_leading() && *self.inner.hub.presides().borrow()
    }

    /// Returns a watch on the current leader, as far as this member knows it.
    pub fn leader(&self) -> LeaderWatch {
        self.inner.consensus.leader().clone()
    }

    /// Connects blob and key replication to the members and to the ledger. Call it once, right
    /// after the start. Until then, every write fails for lack of a majority.
    pub fn attach(&self, links: &Links, keys: &KeyRing) {
        let me = self.id();
        let members = self.inner.consensus.members();
        links.attach(move || {
            let Members { voters, addresses } = members.now();
            Membership {
                me,
                voters,
                addresses,
            }
        });
        keys.attach_disk(Arc::clone(self.inner.consensus.health()));
        let ledger = self.inner.consensus.reader();
        keys.attach(move |task, input| ledger.read(|state| InputStatus::of(state, task, input)));
    }

    /// Lets the members' service report what this member's disk lacks. Only the first call counts.
    pub(crate) fn attach_upkeep(&self, upkeep: watch::Receiver<Upkeep>, counter: Counter) {
        self.inner.parts.attach_upkeep(upkeep, counter);
    }

    /// Returns how many members the group has, as far as this one knows.
    pub fn member_count(&self) -> usize {
        self.inner.consensus.members().now().addresses.len()
    }

    /// Returns the ids of the members that this one knows.
    pub fn member_ids(&self) -> Vec<u64> {
        let members = self.inner.consensus.members().now();
        members.addresses.keys().copied().collect()
    }

    /// Waits until this member belongs to a group, because the group was founded or has added it.
    pub(crate) async fn wait_for_group(&self) {
        self.inner.consensus.members().until_joined().await;
    }

    /// Returns this member's id.
    pub fn id(&self) -> u64 {
        self.inner.consensus.id()
    }

    /// Returns the service for the other members. Only they may reach it.
    pub fn raft_service(&self) -> RaftServer<RaftService> {
        self.inner.consensus.raft_service()
    }

    /// Returns the service for operators, which members pass on to the leader.
    pub fn members_service(&self) -> MembersServer<MembersService> {
        self.inner.consensus.members_service()
    }

    /// Returns Raft's high-priority runtime. The internal listener should run on it, because it
    /// receives the leader's heartbeats. Do not give it long work.
    pub fn raft_runtime(&self) -> Handle {
        self.inner.consensus.runtime().clone()
    }

    /// Returns the state of the group as the leader sees it, or as this member does without a
    /// leader.
    pub async fn status(&self) -> ClusterStatus {
        self.inner.consensus.status().await
    }

    /// Returns the state of the group from this member's own view.
    pub fn standing(&self) -> ClusterStatus {
        self.inner.consensus.standing()
    }

    /// Returns the sizes of this member's log and snapshot. Blocks for two system calls.
    pub fn disk_use(&self) -> DiskUse {
        self.inner.consensus.disk_use()
    }

    /// Writes a snapshot of everything applied so far, and waits for it.
    ///
    /// # Errors
    /// [`ProposeError::Stopped`] when the member stopped, or its disk stays full for half a minute.
    pub async fn compact(&self) -> Result<(), ProposeError> {
        self.inner.consensus.compact().await
    }

    pub(crate) fn consensus(&self) -> &Consensus {
        &self.inner.consensus
    }

    /// Adds a member, which must be running, empty and reachable at host:port. It becomes a learner,
    /// catches up, and votes when this returns. A member that belongs to the group already is
    /// recorded at its new address.
    ///
    /// # Errors
    /// [`MemberError`]. After [`MemberError::Behind`] and [`MemberError::Unsafe`] it is a learner: call again.
    pub async fn add_member(&self, id: u64, address: &str) -> Result<ClusterStatus, MemberError> {
        self.inner.consensus.add_member(id, address).await
    }

    /// Removes a member, alive or dead.
    ///
    /// # Errors
    /// [`MemberError`].
    pub async fn remove_member(&self, id: u64) -> Result<ClusterStatus, MemberError> {
        self.inner.consensus.remove_member(id).await
    }

    /// Makes another member the leader. Proposals wait for the fraction of a second that it takes.
    ///
    /// # Errors
    /// [`MemberError`]. No data is lost in any case.
    pub async fn transfer_leader(&self, id: u64) -> Result<ClusterStatus, MemberError> {
        self.inner.consensus.transfer_leader(id).await
    }

    /// Hands leadership to the best other voter, if this member leads. Only for a shutdown, because it knows no pause
    /// and takes even an unfit successor. A failure only costs an election.
    pub async fn step_aside(&self) {
        self.inner.consensus.step_aside().await;
    }

    /// Waits until this member has stopped, and returns the reason: a shutdown, a failed disk,
    /// another process with its id, or a command that this build does not know. A stopped member
    /// acknowledges nothing, so the process should exit.
    pub async fn stopped(&self) -> String {
        self.inner.consensus.stopped().await
    }

    /// Stops granting leases, as the first step of a shutdown. Running tasks may still complete.
    pub fn quiesce(&self) {
        self.inner.hub.quiesce();
    }

    /// Returns the digest of the applied state. It is equal on members that applied the same log.
    ///
    /// # Errors
    /// The state cannot be encoded, which does not happen with a state that this process built.
    pub fn state_digest(&self) -> Result<Digest, StateError> {
        self.read(State::digest)
    }

    /// Shuts down: ends the workers' streams, finishes the current write and closes the log.
    ///
    /// No data is lost without this call. With it, the folder is unlocked when it returns.
    pub async fn shutdown(&self) {
        self.stop.cancel();
        self.inner.hub.close();
        let planner = self.planner.lock().take();
        if let Some(planner) = planner
            && let Err(error) = planner.await
        {
            tracing::error!(%error, "the scheduler failed while it stopped");
        }
        self.inner.consensus.shutdown().await;
    }
}

/// Waits for a change that may concern a task. Returns false if the events have ended.
async fn next_change(events: &mut broadcast::Receiver<Event>, id: TaskId) -> bool {
    loop {
        match events.recv().await {
            Ok(Event::TaskChanged(task) | Event::Progress { task, .. }) if task == id => {
                return true;
            }
            Ok(Event::Replaced) | Err(RecvError::Lagged(_)) => return true,
            Ok(_) => {}
            Err(RecvError::Closed) => return false,
        }
    }
}
