//! Decides what an attempt without a result costs its task.

use aureole_consensus::ProposeError;
use aureole_ledger::commands::{FailAttempt, OutgrowWorker};
use aureole_ledger::{
    AttemptRef, Command, Outcome, Problem, TaskRecord, WorkerId, codes, is_workers_refusal,
};

use super::confirm::MADE_KEY;
use crate::inner::Inner;
use crate::limits::PARAMS_WAIT_MAX_MS;
use crate::wire;

/// The failure that a worker reports.
pub(super) struct Reported {
    pub(super) worker: WorkerId,
    pub(super) attempt: AttemptRef,
    pub(super) problem: Problem,
    pub(super) retryable: bool,
    /// The memory that the task needs, if the worker has less; otherwise 0.
    pub(super) needed_bytes: u64,
    /// The processor time that the worker claims.
    pub(super) processor_ms: Option<u64>,
}

// === impl Inner ===

impl Inner {
    /// Ends the attempt. If only this worker cannot run the task, the attempt is no strike.
    pub(super) async fn fail(&self, mut reported: Reported) -> Result<(), ProposeError> {
        if reported.problem.detail.starts_with(MADE_KEY) {
            // These words would count as another worker's confirmation.
            reported.problem =
                Problem::named(&reported.problem.code, "the worker gave no usable reason");
        }
        let retryable = reported.retryable || wire::is_handed_back(&reported.problem);
        let is_unable =
            reported.needed_bytes > 0 || (!retryable && self.may_succeed_later(&reported));
        let billed = self.billable(&reported.worker, reported.attempt, reported.processor_ms);
        let Reported {
            worker,
            attempt: AttemptRef { task, attempt },
            problem,
            needed_bytes,
            ..
        } = reported;
        let problem = self.conceal(task, problem).await;
        let now = self.consensus.now();
        let command = match is_unable {
            true => Command::from(OutgrowWorker {
                task,
                attempt,
                worker,
                problem,
                needed_bytes,
                now,
            }),
            false => Command::from(FailAttempt {
                task,
                attempt,
                worker,
                problem,
                retryable,
                now,
                processor_ms: billed,
            }),
        };
        // A refusal says that the attempt has ended already, which is what the worker wants.
        let has_ended = matches!(self.propose(command).await?, Outcome::AttemptEnded { .. });
        if has_ended && retryable {
            self.count_failure(AttemptRef { task, attempt });
        }
        Ok(())
    }

    /// Says whether another worker, or this one later, may accept what this worker refused.
    fn may_succeed_later(&self, reported: &Reported) -> bool {
        let workers = self.hub.views(self.consensus.now());
        let backends = self.placement.backends();
        let code = reported.problem.code.as_str();
        self.consensus.read(|state| {
            state.task(&reported.attempt.task).is_some_and(|task| {
                is_workers_refusal(state, task, (&reported.worker, code), &workers, &backends)
                    || (code == codes::circuit::CEREMONY_MISSING && self.may_get_params(task))
            })
        })
    }

    /// Says whether imported parameters may still reach a task's next attempt. The first refusal is
    /// never final, because a coordinator may not have noticed an import yet.
    fn may_get_params(&self, task: &TaskRecord) -> bool {
        let problems = task.attempts.iter().filter_map(|it| it.problem.as_ref());
        let mut seen = problems.map(|problem| problem.code.as_str());
        if !seen.any(|code| code == codes::circuit::CEREMONY_MISSING) {
            return true;
        }
        task.lease().is_some_and(|lease| {
            lease.leased_at.saturating_sub(task.submitted_at) < PARAMS_WAIT_MAX_MS
                && self.placement.params_moved_since(lease.leased_at)
        })
    }
}
