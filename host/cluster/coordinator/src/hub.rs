//! The connected workers: their streams, slots and progress. Kept only in the leader's memory. It
//! may be lost at any time, because workers join again.
//!
//! The hub has workers only while this member is the leader. From the previous leader it knows only
//! which leases it took over; see `planner.rs`.

use std::collections::{BTreeMap, BTreeSet};

use aureole_ledger::{
    AttemptRef, Digest, Millis, Stage, TaskId, TrustRecord, WorkerGpu, WorkerId, WorkerView,
};
use aureole_protocol::internal::v1;
use parking_lot::Mutex;
use tokio::sync::{mpsc, watch};
use tonic::Status;

use crate::failures::Failures;
use crate::limits::{
    ASSIGNMENTS_QUEUED_MAX, DUPLICATE_ID_SILENCE_MS, LOST_LISTED_MS, MISSED_MAX, MISSED_MS,
    STAGES_REMEMBERED_MAX, WARM_CIRCUITS_MAX, WORKERS_MAX, WORKERS_REJOIN,
};

/// An item of a worker's stream: an assignment or an error.
pub(crate) type Assigned = Result<v1::Assignment, Status>;

/// A joined worker, for health pages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkerStatus {
    /// Its name.
    pub id: WorkerId,
    /// Cores it may use.
    pub cores: u32,
    /// Memory it may use.
    pub memory_bytes: u64,
    /// Attempts it runs at a time.
    pub slots: u32,
    /// Proving backends it has.
    pub backends: BTreeSet<String>,
    /// Circuits whose keys it has in memory.
    pub warm: BTreeSet<Digest>,
    /// Whether it asked for no further assignments.
    pub draining: bool,
    /// The ledger's record of its invalid proofs and quarantine.
    pub distrust: TrustRecord,
    /// The largest k of a circuit that it accepts; 0 if it did not report one.
    pub k_max: u32,
    /// The version of its program; empty if it did not report one.
    pub version: String,
    /// The code of its last failure, from when it is set aside until it completes a task again.
    pub set_aside: Option<String>,
    /// Its GPUs that have passed their test.
    pub gpus: Vec<WorkerGpu>,
}

impl WorkerStatus {
    /// Whether it gets tasks, which it does unless it is draining, set aside or in quarantine.
    pub fn takes_tasks(&self) -> bool {
        !self.draining && self.set_aside.is_none() && self.distrust.quarantined_at.is_none()
    }
}

/// A worker that asks to join.
#[derive(Clone, Debug)]
pub(crate) struct JoiningWorker {
    pub(crate) id: WorkerId,
    /// Identifies the worker's process.
    pub(crate) instance: Vec<u8>,
    pub(crate) cores: u32,
    pub(crate) memory_bytes: u64,
    pub(crate) slots: u32,
    pub(crate) backends: BTreeSet<String>,
    pub(crate) warm: BTreeSet<Digest>,
    pub(crate) draining: bool,
    pub(crate) k_max: u32,
    pub(crate) version: String,
    pub(crate) gpus: Vec<WorkerGpu>,
    pub(crate) failures: Failures,
}

/// Why a worker may not join.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JoinRefusal {
    /// Another process with this id is connected. Its last message came `heard_ms` ago.
    DuplicateId { heard_ms: Millis },
    /// There are too many workers.
    Full,
    /// This member does not lead any more.
    NotLeader,
}

#[derive(Debug)]
struct Session {
    number: u64,
    worker: JoiningWorker,
    heard_at: Millis,
    stream: mpsc::Sender<Assigned>,
}

/// A worker that left, and may only be restarting.
#[derive(Debug)]
struct DepartedWorker {
    worker: JoiningWorker,
    left_at: Millis,
}

#[derive(Debug, Default)]
struct Inner {
    sessions: BTreeMap<WorkerId, Session>,
    /// Workers that disconnected from this leader. Some may have been gone too long to count.
    missed: BTreeMap<WorkerId, DepartedWorker>,
    joined: u64,
    quiet: bool,
    stages: BTreeMap<TaskId, (u32, Stage)>,
    /// Leases found in the ledger when this member began to lead.
    inherited: BTreeSet<AttemptRef>,
    /// When this member last began to serve workers.
    leads_since: Option<tokio::time::Instant>,
    /// Leases that are granted and not yet in their worker's stream.
    on_their_way: BTreeSet<AttemptRef>,
    /// Attempts whose proofs wait for a batch.
    parked: BTreeSet<AttemptRef>,
}

/// The joined workers.
#[derive(Debug, Default)]
pub(crate) struct Hub {
    inner: Mutex<Inner>,
    presides: watch::Sender<bool>,
}

// === impl JoiningWorker ===

impl JoiningWorker {
    /// Returns the worker as the planner sees it. A disconnected worker gets no tasks.
    fn view(&self, away: bool, now: Millis) -> WorkerView {
        WorkerView {
            id: self.id.clone(),
            slots: self.slots,
            cores: self.cores,
            memory_bytes: self.memory_bytes,
            warm: self.warm.clone(),
            draining: self.draining || away,
            backends: self.backends.clone(),
            k_max: self.k_max,
            version: self.version.clone(),
            gpus: self.gpus.clone(),
            health: self.failures.health(now),
        }
    }
}

// === impl DepartedWorker ===

impl DepartedWorker {
    const fn may_return(&self, now: Millis) -> bool {
        now.saturating_sub(self.left_at) < MISSED_MS
    }

    /// A worker that stops in order says first that it drains.
    const fn is_lost(&self, now: Millis) -> bool {
        !self.worker.draining && now.saturating_sub(self.left_at) < LOST_LISTED_MS
    }
}

// === impl Inner ===

impl Inner {
    /// Ends a worker's session, and remembers that the worker left.
    fn part(&mut self, worker: &WorkerId, now: Millis) {
        let Some(Session { worker, .. }) = self.sessions.remove(worker) else {
            return;
        };
        self.missed
            .retain(|_, missed| missed.may_return(now) || missed.is_lost(now));
        if self.missed.len() >= MISSED_MAX {
            let first = self.missed.values().min_by_key(|missed| missed.left_at);
            if let Some(first) = first.map(|missed| missed.worker.id.clone()) {
                self.missed.remove(&first);
            }
        }
        let (id, left_at) = (worker.id.clone(), now);
        self.missed.insert(id, DepartedWorker { worker, left_at });
    }
}

// === impl Hub ===

impl Hub {
    /// Starts serving workers as the leader. `inherited` are the previous leader's leases.
    pub(crate) fn start_leading(&self, inherited: BTreeSet<AttemptRef>) {
        self.inner.lock().inherited = inherited;
        self.inner.lock().leads_since = Some(tokio::time::Instant::now());
        self.presides.send_replace(true);
    }

    /// Stops serving workers. Their streams end with `refusal`, which names the new leader.
    pub(crate) fn stop_leading(&self, refusal: &Status) {
        self.presides.send_replace(false);
        let mut inner = self.inner.lock();
        inner.stages.clear();
        inner.inherited.clear();
        inner.on_their_way.clear();
        inner.missed.clear();
        for session in std::mem::take(&mut inner.sessions).into_values() {
            // If the stream is full, it ends without a status, and the worker rejoins anyway.
            let _ = session.stream.try_send(Err(refusal.clone()));
        }
    }

    /// Waits until the previous leader's workers have had the time to join this one.
    pub(crate) async fn workers_returned(&self) {
        let since = self.inner.lock().leads_since;
        if let Some(since) = since {
            tokio::time::sleep_until(since + WORKERS_REJOIN).await;
        }
    }

    /// Returns a watch on whether this member serves workers as the leader.
    pub(crate) fn presides(&self) -> watch::Receiver<bool> {
        self.presides.subscribe()
    }

    /// Frees a worker's id for the joining process, and ends the previous stream. Refuses while
    /// another process with the same id is still active.
    pub(crate) fn admit(
        &self,
        worker: &WorkerId,
        instance: &[u8],
        now: Millis,
    ) -> Result<(), JoinRefusal> {
        let mut inner = self.inner.lock();
        if let Some(session) = inner.sessions.get(worker) {
            let heard_ms = now.saturating_sub(session.heard_at);
            let is_here = !session.stream.is_closed() && heard_ms < DUPLICATE_ID_SILENCE_MS;
            if is_here && session.worker.instance != instance {
                return Err(JoinRefusal::DuplicateId { heard_ms });
            }
        }
        inner.part(worker, now);
        Ok(())
    }

    /// Opens a worker's stream.
    pub(crate) fn join(
        &self,
        mut worker: JoiningWorker,
        now: Millis,
    ) -> Result<(u64, mpsc::Receiver<Assigned>), JoinRefusal> {
        let mut inner = self.inner.lock();
        if !*self.presides.borrow() {
            return Err(JoinRefusal::NotLeader);
        }
        if inner.sessions.len() >= WORKERS_MAX && !inner.sessions.contains_key(&worker.id) {
            return Err(JoinRefusal::Full);
        }
        let (stream, assignments) = mpsc::channel(ASSIGNMENTS_QUEUED_MAX);
        inner.joined += 1;
        let number = inner.joined;
        let id = worker.id.clone();
        // A reconnect repairs nothing, but a restart may.
        let earlier = inner.missed.remove(&id).map(|missed| missed.worker);
        if let Some(earlier) = earlier.filter(|earlier| earlier.instance == worker.instance) {
            worker.failures = earlier.failures;
        }
        let session = Session {
            number,
            worker,
            heard_at: now,
            stream,
        };
        inner.sessions.insert(id, session);
        Ok((number, assignments))
    }

    /// Removes a worker whose stream ended, unless it has joined again since.
    pub(crate) fn leave(&self, worker: &WorkerId, number: u64, now: Millis) {
        let mut inner = self.inner.lock();
        let session = inner.sessions.get(worker);
        if session.is_some_and(|session| session.number == number) {
            inner.part(worker, now);
        }
    }

    /// Notes a message from a worker, and its warm circuits if they changed. Returns false if
    /// another process has joined with its id.
    pub(crate) fn hear(
        &self,
        worker: &WorkerId,
        instance: &[u8],
        warm: Option<BTreeSet<Digest>>,
        now: Millis,
    ) -> bool {
        let mut inner = self.inner.lock();
        let Some(session) = inner.sessions.get_mut(worker) else {
            return true;
        };
        if session.worker.instance != instance {
            return false;
        }
        session.heard_at = now;
        if let Some(warm) = warm {
            session.worker.warm = warm;
        }
        true
    }

    /// Notes that a worker has a circuit's keys, before its next heartbeat says so.
    pub(crate) fn note_warm(&self, worker: &WorkerId, circuit: Digest) {
        if let Some(session) = self.inner.lock().sessions.get_mut(worker)
            && session.worker.warm.len() < WARM_CIRCUITS_MAX
        {
            session.worker.warm.insert(circuit);
        }
    }

    /// Gives a worker no further assignments. False when it is not joined.
    pub(crate) fn drain(&self, worker: &WorkerId) -> bool {
        let mut inner = self.inner.lock();
        let Some(session) = inner.sessions.get_mut(worker) else {
            return false;
        };
        session.worker.draining = true;
        true
    }

    /// Reads or changes a joined worker's record of failures.
    pub(crate) fn failures<T>(
        &self,
        worker: &WorkerId,
        with: impl FnOnce(&mut Failures) -> T,
    ) -> Option<T> {
        let mut inner = self.inner.lock();
        let session = inner.sessions.get_mut(worker)?;
        Some(with(&mut session.worker.failures))
    }

    /// Stops all assignments.
    pub(crate) fn quiesce(&self) {
        self.inner.lock().quiet = true;
    }

    /// Ends every stream.
    pub(crate) fn close(&self) {
        self.presides.send_replace(false);
        let mut inner = self.inner.lock();
        inner.quiet = true;
        inner.missed.clear();
        inner.sessions.clear();
    }

    /// Returns the workers for the planner: the connected ones, and as draining those that may soon
    /// return, so that no task is refused that they could run. Without any connected worker,
    /// nothing is refused anyway.
    pub(crate) fn views(&self, now: Millis) -> Vec<WorkerView> {
        let inner = self.inner.lock();
        if inner.quiet || inner.sessions.is_empty() {
            return Vec::new();
        }
        let here = inner.sessions.values();
        let here = here.map(|session| session.worker.view(session.stream.is_closed(), now));
        let missed = inner.missed.values();
        let missed = missed.filter(|missed| missed.may_return(now));
        here.chain(missed.map(|missed| missed.worker.view(true, now)))
            .collect()
    }

    /// Returns the cores that a joined worker announced.
    pub(crate) fn cores_of(&self, worker: &WorkerId) -> Option<u32> {
        Some(self.inner.lock().sessions.get(worker)?.worker.cores)
    }

    /// Returns the joined workers.
    pub(crate) fn statuses(&self) -> Vec<WorkerStatus> {
        let inner = self.inner.lock();
        let workers = inner.sessions.values().map(|session| &session.worker);
        workers
            .map(|worker| WorkerStatus {
                id: worker.id.clone(),
                cores: worker.cores,
                memory_bytes: worker.memory_bytes,
                slots: worker.slots,
                backends: worker.backends.clone(),
                warm: worker.warm.clone(),
                draining: worker.draining,
                distrust: TrustRecord::default(),
                k_max: worker.k_max,
                version: worker.version.clone(),
                gpus: worker.gpus.clone(),
                set_aside: worker.failures.set_aside(),
            })
            .collect()
    }

    /// Returns the workers that vanished without draining and have not returned, each with the time of that.
    pub(crate) fn lost(&self, now: Millis) -> Vec<(WorkerId, Millis)> {
        let inner = self.inner.lock();
        let lost = inner
            .missed
            .iter()
            .filter(|(_, missed)| missed.is_lost(now));
        lost.map(|(id, missed)| (id.clone(), missed.left_at))
            .collect()
    }

    /// Puts an assignment into a worker's stream. Returns false if there is no stream or it is
    /// full.
    pub(crate) fn send(&self, worker: &WorkerId, assignment: v1::Assignment) -> bool {
        let inner = self.inner.lock();
        let session = inner.sessions.get(worker);
        session.is_some_and(|session| session.stream.try_send(Ok(assignment)).is_ok())
    }

    /// Notes that a lease is about to be granted. It is in flight until [`Self::hand_over`] puts it
    /// into its worker's stream, or [`Self::forget`] gives it up.
    pub(crate) fn expect(&self, attempt: AttemptRef) {
        self.inner.lock().on_their_way.insert(attempt);
    }

    /// Returns whether a lease is still being sent to its worker, which cannot have it yet.
    pub(crate) fn is_on_its_way(&self, attempt: &AttemptRef) -> bool {
        self.inner.lock().on_their_way.contains(attempt)
    }

    /// Notes that a lease is no longer being sent to its worker.
    pub(crate) fn forget(&self, attempt: &AttemptRef) {
        self.inner.lock().on_their_way.remove(attempt);
    }

    /// Puts a lease into its worker's stream. Returns false if there is no stream, if it is full,
    /// or if the worker has reported that it stops: then the lease still counts as not delivered.
    pub(crate) fn hand_over(
        &self,
        attempt: &AttemptRef,
        worker: &WorkerId,
        lease: v1::Assignment,
    ) -> bool {
        let mut inner = self.inner.lock();
        let session = inner.sessions.get(worker);
        let session = session.filter(|session| !session.worker.draining);
        let sent = session.is_some_and(|session| session.stream.try_send(Ok(lease)).is_ok());
        if sent {
            inner.on_their_way.remove(attempt);
        }
        sent
    }

    /// Notes whether an attempt's proof waits for a batch.
    pub(crate) fn set_parked(&self, attempt: AttemptRef, is_parked: bool) {
        match is_parked {
            true => self.inner.lock().parked.insert(attempt),
            false => self.inner.lock().parked.remove(&attempt),
        };
    }

    /// Returns the attempts whose proofs wait for a batch.
    pub(crate) fn parked(&self) -> BTreeSet<AttemptRef> {
        self.inner.lock().parked.clone()
    }

    /// Remembers the stage of an attempt.
    pub(crate) fn set_stage(&self, attempt: AttemptRef, stage: Stage) {
        let mut inner = self.inner.lock();
        if inner.stages.len() < STAGES_REMEMBERED_MAX || inner.stages.contains_key(&attempt.task) {
            inner.stages.insert(attempt.task, (attempt.attempt, stage));
        }
    }

    /// Returns the attempt and stage that were last reported for a task.
    pub(crate) fn stage(&self, task: &TaskId) -> Option<(u32, Stage)> {
        self.inner.lock().stages.get(task).copied()
    }

    /// Forgets the stages of tasks that are no longer running.
    pub(crate) fn retain_stages(&self, running: impl Fn(&TaskId) -> bool) {
        self.inner.lock().stages.retain(|task, _| running(task));
    }

    /// Returns whether a lease is from the previous leader, and forgets that it is.
    pub(crate) fn take_inherited(&self, attempt: &AttemptRef) -> bool {
        self.inner.lock().inherited.remove(attempt)
    }
}
