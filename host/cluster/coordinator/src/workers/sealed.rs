//! Encrypts why a sealed task failed. The number of a failed assertion tells something of the input,
//! so only the task's caller may read it.

use std::time::Duration;

use aureole_ledger::{Digest, Problem, TaskId, TaskKind, codes};
use aureole_store::{InputKey, seal_with};

use crate::inner::Inner;

/// Every cause is padded to this size, because its length would tell causes apart. A problem's
/// texts take 1,344 bytes at most.
const CAUSE_BYTES: usize = 2048;

/// How long the end of a task may wait for its cause to be stored. It is below a worker's timeout
/// for the report.
const STORE_PATIENCE: Duration = Duration::from_secs(2);

// === impl Inner ===

impl Inner {
    /// Returns a problem as the ledger may store it. If it may describe a sealed task's input, only
    /// its code stays readable, and its report is the encrypted problem.
    pub(super) async fn conceal(&self, task: TaskId, mut problem: Problem) -> Problem {
        if !task.is_sealed() || !codes::may_describe_input(&problem.code) {
            return problem;
        }
        problem.report = None;
        let mut concealed = Problem::named(&problem.code, Problem::CONCEALED);
        let stored = tokio::time::timeout(STORE_PATIENCE, self.store_cause(task, &problem)).await;
        concealed.report = stored.ok().flatten();
        if concealed.report.is_none() {
            tracing::debug!(%task, "the cause of a sealed task's failure was not stored");
        }
        concealed
    }

    async fn store_cause(&self, task: TaskId, problem: &Problem) -> Option<Digest> {
        let kind = self.consensus.read(|state| Some(state.task(&task)?.kind));
        let TaskKind::Prove { input, .. } = kind? else {
            return None;
        };
        let key = self.keys.key(task, input).await.ok()??;
        let key = InputKey::from_bytes(key.to_vec())?;
        let mut plain = serde_json::to_vec(problem).ok()?;
        plain.resize(plain.len().next_multiple_of(CAUSE_BYTES), b' ');
        let sealed = seal_with(key, task, &plain).ok()?;
        self.depot.put(sealed.bytes.into()).await.ok()
    }
}
