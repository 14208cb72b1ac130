//! Batches: submits several tasks, or verifies several proofs, in one request.

use std::time::Duration;

use aureole_api::rest::{
    BatchReport, BatchRequest, TaskRequest, VerifyBatchReport, VerifyBatchRequest,
};
use reqwest::Method;

use crate::{
    Client, Error,
    client::{IDEMPOTENCY_KEY, path},
    retry::Idempotency,
};

// === impl Client ===

impl Client {
    /// Submits up to [`BATCH_TASKS_MAX`] tasks in one request, without waiting for their proofs.
    /// Returns one item for each task, in the same order. A refused task does not affect the
    /// others.
    ///
    /// A client with retries adds an idempotency key, so that the node creates each task once.
    ///
    /// # Errors
    /// [`Error::Problem`] when the whole batch is refused: then no task was created. See [`Error`]
    /// for the rest.
    ///
    /// [`BATCH_TASKS_MAX`]: aureole_api::rest::BATCH_TASKS_MAX
    ///
    /// # Examples
    /// Proves many inputs and verifies them with [`Client::verify_batch`]. The tests run this example against
    /// a node.
    ///
    /// ```no_run
    #[doc = include_str!("../examples/batch.rs")]
    /// ```
    pub async fn submit_batch(&self, tasks: Vec<TaskRequest>) -> Result<BatchReport, Error> {
        let key = self.fresh_key()?;
        self.submitted_batch(tasks, key.as_deref()).await
    }

    /// Submits a batch with the caller's own idempotency key, 1 to 124 visible characters.
    /// Repeating the batch with the same key returns the same tasks, even after the caller has
    /// restarted. Tasks that were refused earlier are tried again.
    ///
    /// # Errors
    /// As [`Client::submit_batch`].
    pub async fn submit_batch_once(
        &self,
        key: &str,
        tasks: Vec<TaskRequest>,
    ) -> Result<BatchReport, Error> {
        self.submitted_batch(tasks, Some(key)).await
    }

    async fn submitted_batch(
        &self,
        tasks: Vec<TaskRequest>,
        key: Option<&str>,
    ) -> Result<BatchReport, Error> {
        let mut request = self
            .http
            .request(Method::POST, &path(&["tasks:batch"]))
            .json(&BatchRequest { tasks });
        let idempotency = match key {
            Some(key) => {
                request = request.header(IDEMPOTENCY_KEY, key);
                Idempotency::Idempotent
            }
            None => Idempotency::NotIdempotent,
        };
        let answer = self.http.send(request, Duration::ZERO, idempotency);
        answer.await?.document()
    }

    /// Verifies up to [`BATCH_PROOFS_MAX`] proofs of one circuit together, which takes little
    /// longer than a single one. Returns one verdict for each proof, in the same order.
    ///
    /// # Errors
    /// See [`Error`]. An invalid proof is a result, not an error.
    ///
    /// [`BATCH_PROOFS_MAX`]: aureole_api::rest::BATCH_PROOFS_MAX
    pub async fn verify_batch(
        &self,
        request: &VerifyBatchRequest,
    ) -> Result<VerifyBatchReport, Error> {
        let path = path(&["proofs", "verify:batch"]);
        let answer = self
            .http
            .post(&path, &[], request, Duration::ZERO, Idempotency::Idempotent)
            .await?;
        answer.document()
    }
}
