//! One proof for many inputs.

use std::time::Duration;

use aureole_api::rest::{Circuit, Task, TogetherCircuitRequest, TogetherRequest};

use crate::client::{WAIT_MAX, path, wait_query};
use crate::{Client, Error, retry::Idempotency};

// === impl Client ===

impl Client {
    /// Submits a task that makes one proof of all inputs, without waiting for the proof. The
    /// finished task has each input's public inputs in [`Task::together`]. A problem with an input
    /// has a path that begins with `/inputs/` and its index.
    pub async fn submit_together(&self, request: &TogetherRequest) -> Result<Task, Error> {
        let key = self.fresh_key()?;
        self.submitted(&["tasks:together"], request, key.as_deref())
            .await
    }

    /// As [`Client::submit_together`], with the caller's own idempotency key.
    pub async fn submit_together_once(
        &self,
        key: &str,
        request: &TogetherRequest,
    ) -> Result<Task, Error> {
        self.submitted(&["tasks:together"], request, Some(key))
            .await
    }

    /// Registers the circuit whose proofs cover `inputs` inputs of another, and waits for it. Its
    /// id gives the contract for such proofs, and verifies them.
    pub async fn together_circuit(
        &self,
        circuit: &str,
        inputs: u32,
        wait: Duration,
    ) -> Result<Circuit, Error> {
        let (request, mut wait) = (TogetherCircuitRequest { inputs }, wait);
        loop {
            let part = wait.min(WAIT_MAX);
            wait = wait.saturating_sub(part);
            let (path, query) = (path(&["circuits", circuit, "together"]), wait_query(part));
            let answer = self
                .http
                .post(&path, &query, &request, part, Idempotency::Idempotent);
            let circuit: Circuit = answer.await?.document()?;
            if wait.is_zero() || circuit.is_settled() {
                return Ok(circuit);
            }
        }
    }
}
