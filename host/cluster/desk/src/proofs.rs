//! Serves the proof of a finished task.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::Digest;
use aureole_verbs::{Blob, Caller, GetProof};
use bytes::Bytes;

use super::{Desk, Handle, erase::refuse_erased, storage};

/// Proofs are a few kilobytes; a circuit with a thousand columns stays below this.
const PROOF_BYTES_MAX: u64 = 1 << 20;

// === impl Desk ===

impl Handle<GetProof> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetProof { task: id }: GetProof,
    ) -> Result<Blob, Problem> {
        let task = refuse_erased(self.task_anywhere(caller, id).await?)?;
        match (task.state, task.error, task.proof) {
            (rest::TaskState::Done, _, Some(proof)) => {
                let digest: Digest = proof
                    .digest
                    .parse()
                    .map_err(|error| storage(&error, "a stored proof digest is malformed"))?;
                Ok(Blob {
                    digest,
                    bytes: self.proof_blob(&digest).await?,
                })
            }
            (rest::TaskState::Done, _, None) if id.is_sealed() => Err(Problem::new(
                codes::task::NO_PROOF,
                format!("the proof of task {id} went to its caller and was not kept"),
            )),
            (rest::TaskState::Done, _, None) => Err(Problem::new(
                codes::task::NO_PROOF,
                format!("task {id} has no proof: it inspected a plugin or prepared a circuit"),
            )),
            (rest::TaskState::Failed, Some(problem), _) => Err(problem),
            (rest::TaskState::Cancelled, ..) => Err(Problem::new(
                codes::task::CANCELLED,
                format!("task {id} was cancelled"),
            )),
            (state, ..) => Err(Problem::new(
                codes::task::NOT_DONE,
                format!("task {id} is {state}; wait for it with GET /api/v1/tasks/{id}?wait=30s"),
            )),
        }
    }
}

impl Desk {
    pub(super) async fn proof_blob(&self, digest: &Digest) -> Result<Bytes, Problem> {
        self.depot
            .get(digest, PROOF_BYTES_MAX)
            .await
            .map_err(|error| storage(&error, "the proof cannot be read"))
    }
}
