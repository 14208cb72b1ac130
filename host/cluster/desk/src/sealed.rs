//! Sealed tasks, whose results and causes of failure only their submitter can read.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::{Completion, Digest, TaskId, TaskState, codes::may_describe_input};
use aureole_store::{InputKey, open_input};
use aureole_verbs::{Blob, Caller, Labelled, OpenProof, SubmitSealed};
use bytes::Bytes;

use super::{Desk, Handle, api_problem};

impl Handle<SubmitSealed> for Desk {
    async fn handle(&self, caller: &Caller, verb: SubmitSealed) -> Result<rest::Task, Problem> {
        let key = InputKey::from_bytes(verb.key.0.to_vec());
        let labelled = Labelled {
            submission: verb.submission,
            labels: rest::Labels::new(),
        };
        self.submit(caller, labelled, None, key).await
    }
}

impl Handle<OpenProof> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        OpenProof { task, key }: OpenProof,
    ) -> Result<Blob, Problem> {
        let ended = self.coordinator.read(|state| {
            let record = state.task(&task).filter(|it| caller.sees(&it.tenant))?;
            (!state.erasures().contains_key(&task)).then(|| record.state.clone())
        });
        let missing = || {
            let detail = format!("task {task} has no proof that this key opens; submit it again");
            Problem::new(codes::task::NO_PROOF, detail)
        };
        let open = async |digest: &Digest| {
            let sealed = self.proof_blob(digest).await?;
            open_input(&key.0, task, &sealed).map_err(|_| missing())
        };
        let proof = match ended {
            Some(TaskState::Done(Completion::Proved { proof, .. })) => open(&proof).await?,
            Some(TaskState::Failed(problem)) => {
                let cause = open(&problem.report.ok_or_else(missing)?).await?;
                let cause = serde_json::from_slice(cause.expose()).map_err(|_| missing())?;
                return Err(api_problem(&cause).of_task(task));
            }
            _ => return Err(missing()),
        };
        Ok(Blob {
            digest: Digest::of(proof.expose()),
            bytes: Bytes::copy_from_slice(proof.expose()),
        })
    }
}

/// Removes from a sealed task's document what may describe its input. Earlier versions stored such texts.
pub(super) fn conceal(id: TaskId, task: &mut rest::Task) {
    // A task without an attempt failed with its circuit, before anything read its input.
    if !id.is_sealed() || task.attempts.is_empty() {
        return;
    }
    let attempts = task.attempts.iter_mut().map(|attempt| &mut attempt.problem);
    for problem in attempts.chain([&mut task.error]).flatten() {
        if may_describe_input(problem.code()) {
            let concealed = Problem::named(problem.code(), aureole_ledger::Problem::CONCEALED);
            *problem = match problem.task() {
                Some(_) => concealed.of_task(id),
                None => concealed,
            };
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use serde_json::json;

    use super::*;

    #[test]
    fn the_cause_that_an_earlier_version_stored_for_a_sealed_task_is_not_shown() {
        let (at, problem) = (
            "2026-01-31T12:00:00.000Z",
            Problem::named("input.invalid", "instruction 7"),
        );
        let shown = |id: TaskId| {
            let mut task: rest::Task = serde_json::from_value(json!({
                "id": id, "tenant": "wallets", "kind": "prove", "state": "failed", "priority": 5,
                "submitted_at": at, "error": problem.clone().of_task(id),
                "attempts": [{"attempt": 1, "worker": "w", "leased_at": at, "problem": problem}],
            }))
            .unwrap();
            conceal(id, &mut task);
            let text = serde_json::to_string(&task).unwrap();
            text.matches("instruction 7").count()
        };
        assert_eq!(shown(TaskId::sealed([1; 16])), 0);
        assert_eq!(shown(TaskId::from_bytes([1; 16])), 2);
    }
}
