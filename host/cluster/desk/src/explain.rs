//! Explains why a task is waiting, and refuses proofs that are too large for every worker.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::{
    Basis, CircuitId, Explanation, Outage, State, TaskPhase, UnmetRequirement, Wait, admit, explain,
};
use aureole_verbs::{Caller, ExplainTask};

use super::{Desk, Handle, api_problem};

// === impl Desk ===

impl Handle<ExplainTask> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        ExplainTask { task: id }: ExplainTask,
    ) -> Result<rest::Explanation, Problem> {
        let workers = self.coordinator.worker_views();
        let backends = self.coordinator.plugin_backends();
        let now = self.coordinator.now();
        let explanation = self
            .coordinator
            .read(|state| explain(state, now, &id, &workers, &backends));
        if let Some(explanation) = explanation.filter(|_| self.owns(caller, &id)) {
            let mut view = view(&explanation);
            if let Some(cause) = self.storage_wait(&explanation) {
                view.summary = match explanation.wait {
                    Wait::BackOff { until, .. } => {
                        let until = rest::Timestamp::from_millis(until);
                        format!("{cause}; the next attempt starts at {until}")
                    }
                    _ => format!("{}; {cause}", view.summary),
                };
                view.ends_in_ms = None;
            }
            return Ok(view);
        }
        let task = self.task_anywhere(caller, id).await?;
        let detail = format!("task {id} has ended already: {}", task.state);
        Err(Problem::new(codes::task::FINISHED, detail))
    }
}

impl Desk {
    /// Names the storage that holds a task up: by the leader's own test, or by the task's last attempt.
    fn storage_wait(&self, explanation: &Explanation) -> Option<String> {
        let fault = self.upkeep.borrow().fault;
        let last = |state: &State| state.task(&explanation.task)?.attempts.last()?.outage();
        let cause = match (&explanation.wait, fault) {
            (Wait::Ended, _) => return None,
            (_, Some(fault)) => fault.to_string(),
            (Wait::BackOff { .. }, None) => match self.coordinator.read(last)? {
                Outage::Storage => "the object store or a disk failed",
                Outage::DiskFull => "a disk was full",
                Outage::NoMajority => "too few coordinators could store its result",
                Outage::Vault => "the key of its input could not be read",
            }
            .to_owned(),
            _ => return None,
        };
        Some(format!("it waits for the cluster's storage: {cause}"))
    }

    /// Refuses a proof that no joined worker has the memory for, or that is above its tenant's limits.
    pub(super) fn admit_proof(&self, caller: &Caller, circuit: &CircuitId) -> Result<(), Problem> {
        let workers = self.coordinator.worker_views();
        let backends = self.coordinator.plugin_backends();
        self.coordinator
            .read(|state| {
                self.coordinator
                    .ceiling(&caller.tenant)
                    .admit(state, circuit)?;
                admit(state, circuit, &workers, &backends)
            })
            .map_err(|problem| api_problem(&problem))
    }
}

fn view(explanation: &Explanation) -> rest::Explanation {
    let (wait, mut summary) = words(&explanation.wait);
    if explanation.has_gpu && matches!(explanation.wait, Wait::Result { .. } | Wait::Nothing) {
        summary += ", with a GPU";
    }
    let deadline = explanation.deadline.map(rest::Timestamp::from_millis);
    rest::Explanation {
        task: explanation.task.to_string(),
        state: state(explanation.phase),
        wait,
        summary,
        tenant: explanation.tenant.to_string(),
        weight: explanation.weight,
        tenant_running: explanation.tenant_running,
        ahead: explanation.position.map(|position| position.ahead),
        ahead_is_more: explanation.position.is_some_and(|position| !position.exact),
        queued: explanation.queued,
        estimate: rest::Estimate {
            duration_ms: explanation.estimate.duration_ms,
            memory_bytes: explanation.estimate.memory.bytes,
            threads: explanation.threads,
            basis: basis(explanation.estimate.basis),
        },
        starts_in_ms: explanation.starts_in_ms,
        ends_in_ms: explanation.ends_in_ms,
        deadline,
    }
}

const fn state(phase: TaskPhase) -> rest::TaskState {
    match phase {
        TaskPhase::Queued => rest::TaskState::Queued,
        TaskPhase::Running => rest::TaskState::Running,
        TaskPhase::Done => rest::TaskState::Done,
        TaskPhase::Failed => rest::TaskState::Failed,
        TaskPhase::Cancelled => rest::TaskState::Cancelled,
    }
}

fn basis(basis: Basis) -> String {
    match basis {
        Basis::Measured { proofs } => format!("measured {proofs} times here"),
        Basis::Shape { proofs: 0 } => "predicted from the circuit's shape".to_owned(),
        Basis::Shape { proofs } => {
            format!("predicted from the circuit's shape, at the pace of {proofs} other proofs here")
        }
        Basis::Assumed => "assumed: there is no data on it yet".to_owned(),
    }
}

fn lack(lack: &UnmetRequirement) -> String {
    match lack {
        UnmetRequirement::Backend(backend) => {
            format!("a worker was built without the backend {backend}")
        }
        UnmetRequirement::K { needed, largest } => {
            format!("the circuit has k = {needed}, and a worker's limits.k_max is {largest}")
        }
        UnmetRequirement::Health => "a worker is set aside after repeated failures".to_owned(),
        UnmetRequirement::Refusal(code) => format!("a worker refused it with {code}"),
    }
}

fn words(wait: &Wait) -> (rest::Wait, String) {
    match wait {
        Wait::Ended => (rest::Wait::Ended, "it has ended".to_owned()),
        Wait::Result { workers, since_ms } => {
            let names: Vec<&str> = workers.iter().map(|worker| worker.as_str()).collect();
            let names = names.join(" and ");
            let text = format!("worker {names} has been running it for {since_ms} ms");
            (rest::Wait::Result, text)
        }
        Wait::Circuit { circuit } => {
            let text = format!("circuit {circuit} is being prepared");
            (rest::Wait::Circuit, text)
        }
        Wait::BackOff { until, strikes } => {
            let until = rest::Timestamp::from_millis(*until);
            let text = format!("{strikes} attempts failed or expired; the next starts at {until}");
            (rest::Wait::BackOff, text)
        }
        Wait::Worker => {
            let text = "no connected worker accepts tasks".to_owned();
            (rest::Wait::Worker, text)
        }
        Wait::AbleWorker { lacks } => {
            let lacks: Vec<String> = lacks.iter().map(lack).collect();
            let text = format!("no connected worker can run it now: {}", lacks.join("; "));
            (rest::Wait::Worker, text)
        }
        Wait::LargerWorker { needed, largest } => {
            let text =
                format!("it needs {needed} bytes of memory, the largest worker has {largest}");
            (rest::Wait::LargerWorker, text)
        }
        Wait::Memory {
            worker,
            needed,
            free,
            reserved,
        } => {
            let kept = if *reserved {
                ", which accepts no other task until this one fits"
            } else {
                ""
            };
            let text =
                format!("it needs {needed} bytes of memory, {free} are free on {worker}{kept}");
            (rest::Wait::Memory, text)
        }
        Wait::GpuMemory {
            worker,
            needed,
            free,
        } => {
            let text =
                format!("it needs {needed} bytes on a GPU, {free} are free on those of {worker}");
            (rest::Wait::Memory, text)
        }
        Wait::Slot { slots } => {
            let text = format!("it is next, all {slots} slots are taken");
            (rest::Wait::Slot, text)
        }
        Wait::Turn => (rest::Wait::Turn, "others are before it".to_owned()),
        Wait::Nothing => (rest::Wait::Nothing, "it starts at once".to_owned()),
    }
}
