//! Counts applied commands for the metrics.
//!
//! The values are read before a command is proposed and counted after its outcome is known, so that
//! refused or lost commands are not counted. Only the leader proposes, so the metrics of followers
//! do not change.

use std::time::Duration;

use aureole_ledger::{Command, Expiry, Outcome, State, TaskId};
use aureole_telemetry::LeaderMeters;

/// The subject of a command, for the metrics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CommandSummary {
    /// The command queues a task of this kind.
    Submits(&'static str),
    /// The command grants a lease.
    Leases,
    /// The command completes a task successfully.
    Completes(TaskId),
    /// The command ends an attempt without a result, for this reason.
    Loses(String),
    /// The command ends one or more tasks, by a request or a deadline.
    Ends,
    /// Not counted.
    Nothing,
}

// === impl CommandSummary ===

impl CommandSummary {
    /// Notes what a command is about.
    pub(crate) fn of(command: &Command) -> Self {
        match command {
            Command::SubmitTask { .. } => Self::Submits("prove"),
            Command::RegisterPlugin { .. } => Self::Submits("inspect"),
            Command::RegisterCircuit { .. } => Self::Submits("prepare"),
            Command::LeaseTask { .. } => Self::Leases,
            Command::CompleteTask(complete) => Self::Completes(complete.task),
            Command::FailAttempt(fail) => Self::Loses(fail.problem.code.clone()),
            Command::OutgrowWorker(outgrow) => Self::Loses(outgrow.problem.code.clone()),
            Command::ExpireLease(expire) => Self::Loses(lapse(expire.reason).to_owned()),
            Command::CancelTask { .. }
            | Command::ExpireTask { .. }
            | Command::RefuseTask { .. }
            | Command::RevokeVerifyingKey { .. } => Self::Ends,
            _ => Self::Nothing,
        }
    }

    /// Counts the command's outcome. Returns the task whose timings must still be counted.
    pub(crate) fn count(self, outcome: &Outcome, meters: &LeaderMeters) -> Option<TaskId> {
        match (self, outcome) {
            (
                Self::Submits(kind),
                Outcome::TaskSubmitted { created: true, .. }
                | Outcome::PluginRegistered { created: true, .. }
                | Outcome::CircuitRegistered { created: true, .. },
            ) => meters.submitted(kind),
            (Self::Leases, Outcome::Leased) => meters.leased(),
            (Self::Completes(task), Outcome::Completed { .. }) => {
                meters.ended("done", 1);
                return Some(task);
            }
            (Self::Loses(code), Outcome::AttemptEnded { requeued, .. }) => {
                meters.lost(&code, *requeued);
                if !requeued {
                    meters.ended("failed", 1);
                }
            }
            (Self::Ends, Outcome::Cancelled { .. }) => meters.ended("cancelled", 1),
            (Self::Ends, Outcome::TaskExpired { .. } | Outcome::TaskRefused) => {
                meters.ended("failed", 1);
            }
            (Self::Ends, Outcome::VerifyingKeyRevoked { failed, .. }) => {
                meters.ended("failed", *failed);
            }
            _ => {}
        }
        None
    }
}

/// The metrics' code for an expired lease, which has no problem code of its own.
const fn lapse(reason: Expiry) -> &'static str {
    match reason {
        Expiry::Deadline => "lease.expired",
        Expiry::WorkerRestarted => "lease.worker_restarted",
        Expiry::NodeRestarted => "lease.node_restarted",
    }
}

/// Records the timings of a completed task from the ledger, unless it is already forgotten.
pub(crate) fn count_times(state: &State, task: TaskId, meters: &LeaderMeters) {
    let Some(task) = state.task(&task) else {
        return;
    };
    for (stage, micros) in task
        .timings
        .iter()
        .filter(|it| *it.0 != aureole_ledger::Stage::Gpu)
    {
        meters.stage(stage.name(), Duration::from_micros(*micros));
    }
    if let Some(finished) = task.finished_at {
        let all = finished.saturating_sub(task.submitted_at);
        meters.took(Duration::from_millis(all));
    }
}

#[cfg(test)]
mod tests {
    //! A repeated or refused command counts nothing, and a lost attempt counts by its reason.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ledger::commands::{CancelTask, ExpireLease, FailAttempt};
    use aureole_ledger::{Problem, Refusal, Stage, WorkerId, codes};
    use aureole_telemetry::{Meters, Sheet};

    use super::*;

    const TASK: TaskId = TaskId::from_bytes([7; 16]);

    fn failing() -> Command {
        Command::from(FailAttempt {
            task: TASK,
            attempt: 1,
            worker: WorkerId::new("w").unwrap(),
            problem: Problem::new(codes::proof::INVALID, "the words stay here"),
            retryable: true,
            now: 1,
            processor_ms: None,
        })
    }

    fn page(counted: &[(Command, Outcome)]) -> String {
        let meters = Meters::new().unwrap();
        for (command, outcome) in counted {
            assert_eq!(
                CommandSummary::of(command).count(outcome, &meters.leader()),
                None
            );
        }
        meters.page(Sheet::default()).unwrap()
    }

    #[test]
    fn a_lost_attempt_is_counted_by_reason_and_by_whether_it_is_retried() {
        let ended = |requeued| Outcome::AttemptEnded {
            requeued,
            stop: Vec::new(),
        };
        let lapsed = Command::from(ExpireLease {
            task: TASK,
            attempt: 1,
            reason: Expiry::Deadline,
            now: 1,
            losses_max: None,
        });
        let page = page(&[(failing(), ended(true)), (lapsed, ended(false))]);
        for line in [
            "aureole_attempts_lost_total{reason=\"proof.invalid\",retried=\"true\"} 1",
            "aureole_attempts_lost_total{reason=\"lease.expired\",retried=\"false\"} 1",
            "aureole_tasks_ended_total{state=\"failed\"} 1",
        ] {
            assert!(page.contains(line), "{line} is not in\n{page}");
        }
        assert!(!page.contains("the words"), "{page}");
    }

    #[test]
    fn refused_and_duplicate_commands_change_no_metric() {
        let cancel = Command::from(CancelTask { task: TASK, now: 1 });
        let refused = Outcome::Refused(Refusal::UnknownTask(TASK));
        let known = Outcome::TaskSubmitted {
            task: TASK,
            created: false,
        };
        let page = page(&[
            (failing(), refused.clone()),
            (cancel, refused),
            (failing(), known),
        ]);
        let counted = |line: &&str| !line.starts_with('#') && !line.ends_with(" 0");
        assert_eq!(page.lines().find(counted), None, "{page}");
    }

    #[test]
    fn a_completion_names_the_task_whose_times_count() {
        let note = CommandSummary::Completes(TASK);
        let outcome = Outcome::Completed {
            stop: Vec::new(),
            leaf: None,
        };
        assert_eq!(note.count(&outcome, &LeaderMeters::default()), Some(TASK));
    }

    #[test]
    fn every_stage_has_its_series() {
        let meters = Meters::new().unwrap();
        let stages = [
            Stage::Queue,
            Stage::Compile,
            Stage::Inspect,
            Stage::Keygen,
            Stage::Witness,
            Stage::Check,
            Stage::Prove,
            Stage::Verify,
        ];
        for stage in stages {
            meters.leader().stage(stage.name(), Duration::from_secs(1));
        }
        let page = meters.page(Sheet::default()).unwrap();
        for stage in stages {
            let name = stage.name();
            let line = format!("aureole_stage_duration_seconds_count{{stage=\"{name}\"}} 1");
            assert!(page.contains(&line), "{line} is not in\n{page}");
        }
    }
}
