//! Sealed tasks, whose results only their submitter can read.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::{Completion, Digest};
use aureole_store::{InputKey, open_input};
use aureole_verbs::{Blob, Caller, OpenProof, SubmitSealed};
use bytes::Bytes;

use super::{Desk, Handle};

impl Handle<SubmitSealed> for Desk {
    async fn handle(&self, caller: &Caller, verb: SubmitSealed) -> Result<rest::Task, Problem> {
        let key = InputKey::from_bytes(verb.key.0.to_vec());
        self.submit(caller, verb.submission, None, key).await
    }
}

impl Handle<OpenProof> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        OpenProof { task, key }: OpenProof,
    ) -> Result<Blob, Problem> {
        let completion = self.coordinator.read(|state| {
            let record = state.task(&task).filter(|it| caller.sees(&it.tenant))?;
            record.completion().cloned()
        });
        let missing = || {
            let detail = format!("task {task} has no proof that this key opens; submit it again");
            Problem::new(codes::task::NO_PROOF, detail)
        };
        let Some(Completion::Proved { proof, .. }) = completion else {
            return Err(missing());
        };
        let sealed = self.proof_blob(&proof).await?;
        let proof = open_input(&key.0, task, &sealed).map_err(|_| missing())?;
        Ok(Blob {
            digest: Digest::of(proof.expose()),
            bytes: Bytes::copy_from_slice(proof.expose()),
        })
    }
}
