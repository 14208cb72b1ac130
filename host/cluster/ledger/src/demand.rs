//! Decides which workers may run a task.
//!
//! A worker needs the task's backend, its k and its memory. Earlier attempts narrow the choice:
//! - After a refusal, the task goes to a worker that can do more than the one that refused it.
//! - After a failure, the task goes to another worker, and waits for it if it is busy.
//!
//! The task's own record has these attempts, so a new leader decides in the same way.

use std::collections::{BTreeMap, BTreeSet};

use crate::codes::{Code, Family};
use crate::limits::{CEREMONY_WAIT_MS, REFUSED_PROOF_WAIT_MS};
use crate::{
    Attempt, Digest, MemoryNeed, Millis, ProvingSpeed, State, TaskKind, TaskRecord, WorkerGpu,
    WorkerHealth, WorkerId, WorkerView, codes,
};

/// The backend that a task is assumed to need while its plugin's backend is unknown.
const USUAL_BACKEND: &str = "halo2-ipa";

/// Begins the names of the backends that a GPU serves: those over BN254.
const GPU_BACKENDS: &str = "halo2-kzg";

/// Refusals that depend on a worker's build or configuration. A proof's circuit was accepted
/// before, so these never blame a proof.
const WORKER_REFUSALS: [Code; 4] = [
    codes::circuit::BACKEND,
    codes::ir::K,
    codes::circuit::CEREMONY_MISSING,
    codes::plugin::WORLD_MISMATCH,
];

/// The groups of codes with which a worker refuses a plugin or a circuit. A newer version may
/// accept both.
const REFUSAL_GROUPS: [Family; 4] = [Family::PLUGIN, Family::CIRCUIT, Family::IR, Family::LIMITS];

/// Ends of an attempt that are no reason to avoid its worker.
const BLAMELESS: [Code; 6] = [
    codes::task::HANDED_BACK,
    codes::task::WORKER_RESTARTED,
    codes::task::NODE_RESTARTED,
    codes::task::SUPERSEDED,
    codes::node::INPUT_KEY,
    codes::node::VERIFIER_FAILED,
];

/// The backend of each plugin, by component. The leader reads it from the plugin's description.
pub type PluginBackends = BTreeMap<Digest, String>;

/// Why a worker does not get a task.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum UnmetRequirement {
    /// The worker's build lacks this backend.
    Backend(String),
    /// The worker's largest k is too small.
    K {
        /// The circuit's k.
        needed: u32,
        /// The worker's largest k.
        largest: u32,
    },
    /// The worker is set aside after repeated failures.
    Health,
    /// This worker, or one like it, refused the task with this code.
    Refusal(String),
}

/// What a task needs from a worker.
#[derive(Debug)]
pub(crate) struct Demand<'a> {
    pub(crate) memory: MemoryNeed,
    /// See [`State::is_long`].
    pub(crate) is_long: bool,
    /// The most threads that the task can use.
    pub(crate) threads_max: u32,
    backend: &'a str,
    /// 0 until the circuit is prepared.
    k: u32,
    /// The workers that earlier attempts leave; `None` if no attempt has failed.
    among: Option<BTreeSet<&'a WorkerId>>,
}

/// An attempt that ended with a problem.
#[derive(Clone, Copy)]
struct FailedAttempt<'a> {
    worker: &'a WorkerId,
    code: &'a str,
    at: Millis,
}

/// Says whether a worker's final refusal may be its own, so that the task deserves another attempt.
pub fn is_workers_refusal(
    state: &State,
    task: &TaskRecord,
    (worker, code): (&WorkerId, &str),
    workers: &[WorkerView],
    backends: &PluginBackends,
) -> bool {
    if matches!(task.kind, TaskKind::Prove { .. }) && codes::is_among(code, &WORKER_REFUSALS) {
        return true;
    }
    if !is_refusal(code) || !workers.iter().any(|view| view.id == *worker) {
        return false;
    }
    let mut failed_attempts = failed_attempts(task);
    failed_attempts.push(FailedAttempt {
        worker,
        code,
        at: 0,
    });
    let demand = Demand::of_kind(state, &task.kind, state.need_of(task), backends);
    let able = demand.able(state, workers);
    able.iter()
        .any(|view| outdoes_refusers(view, &failed_attempts, workers))
}

/// Says whether a worker other than `worker` could repeat a task.
pub fn has_second_worker(
    state: &State,
    task: &TaskRecord,
    worker: &WorkerId,
    workers: &[WorkerView],
    backends: &PluginBackends,
) -> bool {
    let mut demand = Demand::of_kind(state, &task.kind, state.need_of(task), backends);
    let mut refusals = failed_attempts(task);
    demand.admit_second(state, task, worker, workers);
    refusals.retain(|it| it.worker != worker && it.code != codes::circuit::CEREMONY_MISSING);
    demand.able(state, workers).iter().any(|view| {
        view.id != *worker && view.takes_tasks() && outdoes_refusers(view, &refusals, workers)
    })
}

// === impl Demand ===

impl<'a> Demand<'a> {
    /// Returns what any task of this kind needs.
    pub(crate) fn of_kind(
        state: &State,
        kind: &TaskKind,
        memory: MemoryNeed,
        backends: &'a PluginBackends,
    ) -> Self {
        let plugin = state.plugin_of(kind);
        let backend = plugin.and_then(|plugin| backends.get(&plugin));
        let k = match kind {
            TaskKind::Prove { circuit, .. } => state.provable_circuit(circuit).map(|(_, it)| it.k),
            TaskKind::InspectPlugin { .. } | TaskKind::PrepareCircuit { .. } => None,
        };
        Self {
            memory,
            is_long: state.is_long(kind, memory.bytes),
            threads_max: ProvingSpeed::useful_threads(state.work_of(kind)),
            backend: backend.map_or(USUAL_BACKEND, String::as_str),
            k: k.unwrap_or(0),
            among: None,
        }
    }

    /// Returns what the next attempt at a task needs.
    pub(crate) fn of(
        state: &State,
        task: &TaskRecord,
        now: Millis,
        workers: &'a [WorkerView],
        backends: &'a PluginBackends,
    ) -> Self {
        let mut demand = Self::of_kind(state, &task.kind, state.need_of(task), backends);
        let failed_attempts = failed_attempts(task);
        let Some(last) = failed_attempts.last() else {
            return demand;
        };
        if let Some(first) = failed_attempts
            .iter()
            .rfind(|it| it.code == codes::task::KEY_UNCONFIRMED)
        {
            demand.admit_second(state, task, first.worker, workers);
        }
        let mut left = demand.able(state, workers);
        left.retain(|view| {
            !failed_attempts
                .iter()
                .any(|it| it.bars(view, &task.kind, now))
        });
        // A better worker is worth waiting for even while it restarts.
        prefer(&mut left, |view| {
            outdoes_refusers(view, &failed_attempts, workers)
        });
        left.retain(|view| view.takes_tasks());
        prefer(&mut left, |view| view.health == WorkerHealth::Healthy);
        if failed_attempts.len() == 1
            && last.code == codes::task::WORKER_TOO_SMALL
            && !matches!(task.kind, TaskKind::Prove { .. })
        {
            // If it is large enough, too little was set aside, and it has kept the recorded circuit.
            prefer(&mut left, |view| view.id == *last.worker);
        }
        prefer(&mut left, |view| view.id != *last.worker);
        prefer(&mut left, |view| {
            failed_attempts
                .iter()
                .all(|failed_attempt| view.id != *failed_attempt.worker)
        });
        demand.among = Some(left.into_iter().map(|view| &view.id).collect());
        demand
    }

    /// Lets the largest other worker try to confirm the key that `first` made, whatever need `first` has reported.
    /// The need counts in full once another worker has reported it last.
    fn admit_second(
        &mut self,
        state: &State,
        task: &TaskRecord,
        first: &WorkerId,
        workers: &[WorkerView],
    ) {
        let mut newest_first = task.attempts.iter().rev();
        let last = newest_first.find_map(|it| Some((&it.worker, it.problem.as_ref()?)));
        if last
            .is_some_and(|(worker, it)| worker != first && it.code == codes::task::WORKER_TOO_SMALL)
        {
            return;
        }
        let reported = std::mem::take(&mut self.memory.least);
        let able = self.able(state, workers).into_iter();
        let others = able.filter(|view| view.id != *first && view.takes_tasks());
        let largest = others.map(|view| view.memory_bytes).max();
        self.memory.least = reported.min(largest.unwrap_or(reported));
    }

    /// Says whether the task may go to a worker that has nothing else to do.
    pub(crate) fn allows(&self, view: &WorkerView) -> bool {
        let among = self.among.as_ref();
        self.fits(view) && among.is_none_or(|among| among.contains(&view.id))
    }

    /// Returns the memory that the task takes on one of the worker's GPUs, if one can prove it. Without tables, a card
    /// holds the same columns as a processor does.
    pub(crate) fn on_gpu(&self, view: &WorkerView) -> Option<u64> {
        let bytes = self.memory.least;
        let holds = |gpu: &WorkerGpu| self.k >= gpu.k_min.max(1) && bytes <= gpu.memory_bytes;
        (self.backend.starts_with(GPU_BACKENDS) && view.gpus.iter().any(holds)).then_some(bytes)
    }

    /// Says whether the other tasks in the lane need at least as much as this one.
    pub(crate) fn holds_for_lane(&self, kind: &TaskKind) -> bool {
        // Preparations of all plugins share a lane.
        let is_proof = matches!(kind, TaskKind::Prove { .. });
        self.among.is_none() && (is_proof || self.backend == USUAL_BACKEND)
    }

    /// Returns what a worker's build or configuration lacks, apart from memory.
    pub(crate) fn lack(&self, view: &WorkerView) -> Option<UnmetRequirement> {
        if !view.backends.is_empty() && !view.backends.contains(self.backend) {
            return Some(UnmetRequirement::Backend(self.backend.to_owned()));
        }
        (view.k_max != 0 && view.k_max < self.k).then_some(UnmetRequirement::K {
            needed: self.k,
            largest: view.k_max,
        })
    }

    /// Returns why a worker does not get the task, apart from memory.
    pub(crate) fn obstacle(
        &self,
        view: &WorkerView,
        task: &TaskRecord,
    ) -> Option<UnmetRequirement> {
        if let Some(lack) = self.lack(view) {
            return Some(lack);
        }
        if view.health == WorkerHealth::SetAside {
            return Some(UnmetRequirement::Health);
        }
        let refusal = failed_attempts(task)
            .into_iter()
            .rfind(|it| is_refusal(it.code))?;
        self.fits(view)
            .then(|| UnmetRequirement::Refusal(refusal.code.to_owned()))
    }

    fn fits(&self, view: &WorkerView) -> bool {
        view.slots > 0 && self.lack(view).is_none() && self.memory.on(view.memory_bytes).is_some()
    }

    fn able<'w>(&self, state: &State, workers: &'w [WorkerView]) -> Vec<&'w WorkerView> {
        let trusted = |view: &&WorkerView| state.trusts(&view.id);
        let able = workers.iter().filter(|view| self.fits(view));
        able.filter(trusted).collect()
    }
}

// === impl FailedAttempt ===

impl FailedAttempt<'_> {
    /// Says whether this refusal is so recent that the worker would repeat it.
    fn bars(&self, view: &WorkerView, kind: &TaskKind, now: Millis) -> bool {
        let age = now.saturating_sub(self.at);
        match kind {
            TaskKind::Prove { .. } => {
                view.id == *self.worker
                    && codes::is_among(self.code, &WORKER_REFUSALS)
                    && age < REFUSED_PROOF_WAIT_MS
            }
            // All workers get their parameters from the leader.
            TaskKind::InspectPlugin { .. } | TaskKind::PrepareCircuit { .. } => {
                self.code == codes::circuit::CEREMONY_MISSING && age < CEREMONY_WAIT_MS
            }
        }
    }
}

// === impl Attempt ===

impl Attempt {
    /// Says whether the attempt failed in a way that its worker may have caused.
    pub fn may_be_workers_fault(&self) -> bool {
        let problem = self.problem.as_ref();
        problem.is_some_and(|problem| !codes::is_among(&problem.code, &BLAMELESS))
    }
}

// === impl State ===

impl State {
    /// Returns the plugin whose circuit a task prepares or proves.
    pub fn plugin_of(&self, kind: &TaskKind) -> Option<Digest> {
        match kind {
            TaskKind::Prove { circuit, .. } | TaskKind::PrepareCircuit { circuit } => {
                self.circuit(circuit).map(|record| record.plugin)
            }
            TaskKind::InspectPlugin { .. } => None,
        }
    }
}

/// Returns the attempts that their workers may have spoiled, oldest first.
fn failed_attempts(task: &TaskRecord) -> Vec<FailedAttempt<'_>> {
    let failed = task.attempts.iter().filter(|it| it.may_be_workers_fault());
    let failed_attempts = failed.filter_map(|attempt| {
        Some(FailedAttempt {
            worker: &attempt.worker,
            code: &attempt.problem.as_ref()?.code,
            at: attempt.ended_at?,
        })
    });
    failed_attempts.collect()
}

fn is_refusal(code: &str) -> bool {
    codes::is_among(code, &WORKER_REFUSALS) || REFUSAL_GROUPS.iter().any(|group| group.has(code))
}

/// Keeps only the preferred workers, if there are any.
fn prefer(workers: &mut Vec<&WorkerView>, is_preferred: impl Fn(&WorkerView) -> bool) {
    if workers.iter().any(|view| is_preferred(view)) {
        workers.retain(|view| is_preferred(view));
    }
}

/// Says whether a worker can do more than each known worker that refused the task.
fn outdoes_refusers(
    view: &WorkerView,
    failed_attempts: &[FailedAttempt<'_>],
    workers: &[WorkerView],
) -> bool {
    let mut refusals = failed_attempts.iter().filter(|it| is_refusal(it.code));
    refusals.all(|refusal| {
        let refuser = workers.iter().find(|other| other.id == *refusal.worker);
        refuser.is_none_or(|refuser| outdoes(view, refuser, refusal.code))
    })
}

fn outdoes(view: &WorkerView, refuser: &WorkerView, code: &str) -> bool {
    let takes_larger_k = view.k_max > refuser.k_max || (view.k_max == 0 && refuser.k_max != 0);
    let has_more = (code == codes::circuit::BACKEND && !view.backends.is_subset(&refuser.backends))
        || (code == codes::ir::K && takes_larger_k);
    has_more || release(&view.version) > release(&refuser.version)
}

/// Returns a version's numbers. A worker that reports no version is older than all that do.
fn release(version: &str) -> Vec<u64> {
    let parts = version.split(['.', '-', '+']).take(3);
    parts.map_while(|part| part.parse().ok()).collect()
}
