//! Has a second worker confirm a verifying key that the leader will read instead of making it.
//!
//! The first worker's attempt ends with a problem that names its key, so the scheduler gives the task to another
//! worker. A result counts when an attempt of another worker names the same key. The attempts are in the ledger, so a
//! new leader goes on where the old one stopped.

use aureole_api::codes::task::KEY_UNCONFIRMED;
use aureole_api::internal::v1;
use aureole_ledger::commands::OutgrowWorker;
use aureole_ledger::limits::CIRCUIT_REPORT_BYTES_MAX;
use aureole_ledger::{CircuitFacts, Outcome, Problem, WorkerId, has_second_worker};
use serde_json::Value;

use super::complete::{KEY_MISMATCH, Reported, missing};
use crate::inner::Inner;
use crate::proposer::ProposeError;
use crate::wire;

/// Whether a key needs the word of another worker.
pub(super) enum Confirmation {
    /// The verifier makes the key itself, or two workers agree, or only this worker can make it.
    Enough,
    Needed(CircuitFacts),
}

/// Begins the detail of an attempt that made this key. The key's digest covers the circuit's. Later builds compare
/// stored details with it, so the words must stay.
fn claim(facts: &CircuitFacts) -> String {
    format!("the worker made key {}", facts.key_digest)
}

impl Inner {
    /// Compares a stored key with those that other workers made for the same task.
    pub(super) async fn confirm(
        &self,
        reported: &Reported,
        facts: &CircuitFacts,
    ) -> Result<Confirmation, Problem> {
        let report = self
            .depot
            .get(&facts.report, CIRCUIT_REPORT_BYTES_MAX)
            .await;
        let report = report.map_err(|error| missing("report", &error))?;
        let report: Value = serde_json::from_slice(&report).unwrap_or_default();
        if report["verifying_key"].is_null() {
            return Ok(Confirmation::Enough);
        }
        let (claim, others) = (claim(facts), self.claims_of_others(reported));
        if others.iter().any(|(_, detail)| detail.starts_with(&claim)) {
            return Ok(Confirmation::Enough);
        }
        if let Some((other, _)) = others.last() {
            return Err(Problem::new(
                KEY_MISMATCH,
                format!("{claim}, and worker {other} made another"),
            ));
        }
        if !self.has_second_worker(reported) {
            self.hub.workers_returned().await;
        }
        Ok(match self.has_second_worker(reported) {
            true => Confirmation::Needed(*facts),
            false => Confirmation::Enough,
        })
    }

    /// Records the worker's key and queues the task again. The attempt is no strike.
    pub(super) async fn ask_second_worker(
        &self,
        reported: Reported,
        facts: &CircuitFacts,
    ) -> Result<v1::CompleteReply, ProposeError> {
        let detail = format!("{}, which a second worker has to confirm", claim(facts));
        let command = OutgrowWorker {
            task: reported.attempt.task,
            attempt: reported.attempt.attempt,
            worker: reported.worker,
            problem: Problem::new(KEY_UNCONFIRMED.code, detail),
            // Not the need in its result: a false one would rule out the second worker.
            needed_bytes: 0,
            now: self.clock.now(),
        };
        Ok(match self.propose(command.into()).await? {
            Outcome::Refused(refusal) => wire::refused(&refusal),
            _ => v1::CompleteReply::default(),
        })
    }

    /// Returns the other workers that made a key for the task, each with the detail that names it.
    fn claims_of_others(&self, reported: &Reported) -> Vec<(WorkerId, String)> {
        self.facts.read(|state| {
            let attempts = state
                .task(&reported.attempt.task)
                .into_iter()
                .flat_map(|task| &task.attempts);
            let claims = attempts
                .filter(|it| it.worker != reported.worker)
                .filter_map(|attempt| {
                    let problem = attempt.problem.as_ref()?;
                    let has_key = [KEY_UNCONFIRMED.code, KEY_MISMATCH].contains(&&*problem.code);
                    has_key.then(|| (attempt.worker.clone(), problem.detail.clone()))
                });
            claims.collect()
        })
    }

    fn has_second_worker(&self, reported: &Reported) -> bool {
        let (workers, backends) = (self.hub.views(self.clock.now()), self.placement.backends());
        self.facts.read(|state| {
            let task = state.task(&reported.attempt.task);
            task.is_some_and(|task| {
                has_second_worker(state, task, &reported.worker, &workers, &backends)
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use aureole_ledger::Digest;

    use super::*;

    #[test]
    fn a_claim_has_the_words_that_released_leaders_stored() {
        let facts = CircuitFacts {
            circuit_digest: Digest::from_bytes([1; 32]),
            key_digest: Digest::from_bytes([0xab; 32]),
            report: Digest::from_bytes([2; 32]),
            k: 4,
            proof_bytes: 0,
            memory_bytes: 0,
            work: 0,
        };
        let stored = format!("the worker made key {}", "ab".repeat(32));
        assert_eq!(claim(&facts), stored);
    }
}
