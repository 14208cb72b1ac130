//! Calls for the log of proofs, verifying keys and workers.

use std::time::Duration;

use aureole_api::codes;
use aureole_api::rest::{
    CircuitKey, LogProof, RevocationRequest, VerifyingKey, VerifyingKeyList, VerifyingKeyRequest,
    WorkerList,
};
use bytes::Bytes;
use reqwest::Method;
use serde_json::Value;

use crate::client::path;
use crate::retry::Idempotency;
use crate::{Client, Error};

/// A revocation may make the keys of other circuits, and a gateway waits this long for it.
const REVOCATION_WAIT: Duration = Duration::from_secs(60);

// === impl Client ===

impl Client {
    /// Returns the receipt of a task's proof: a JSON document that can be verified offline with the
    /// log's key.
    ///
    /// # Errors
    /// See [`Error`]; the same applies to every call.
    pub async fn receipt(&self, task: &str) -> Result<Value, Error> {
        let segments = path(&["tasks", task, "receipt"]);
        self.http.get(&segments, &[], Duration::ZERO).await
    }

    /// Returns the newest signed checkpoint of the log, without checking it.
    pub async fn log_checkpoint(&self) -> Result<Bytes, Error> {
        self.log_bytes(&["checkpoint"]).await
    }

    /// Returns the log's key. To check receipts without trusting the node, get this key in another
    /// way.
    pub async fn log_key(&self) -> Result<Bytes, Error> {
        self.log_bytes(&["key"]).await
    }

    /// Returns a tile or entry bundle of the log by its path, `tile/...`; `None` if the log does
    /// not have it.
    pub async fn log_tile(&self, tile: &str) -> Result<Option<Bytes>, Error> {
        let segments: Vec<&str> = tile.split('/').collect();
        match self.log_bytes(&segments).await {
            Err(Error::Problem { problem, .. }) if problem.is(codes::log::TILE) => Ok(None),
            read => read.map(Some),
        }
    }

    async fn log_bytes(&self, rest: &[&str]) -> Result<Bytes, Error> {
        let segments: Vec<&str> = ["log"].iter().chain(rest).copied().collect();
        let request = self.http.request(Method::GET, &path(&segments));
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .raw()
    }

    /// Returns the proof that a leaf is in the log of the given size, or of the newest checkpoint,
    /// without checking it.
    pub async fn log_inclusion(&self, index: u64, size: Option<u64>) -> Result<LogProof, Error> {
        self.log_proof("inclusion", ("index", index), ("size", size))
            .await
    }

    /// Returns the proof that the log of `to` leaves, or of the newest checkpoint, continues the
    /// log of `from` leaves, without checking it.
    pub async fn log_consistency(&self, from: u64, to: Option<u64>) -> Result<LogProof, Error> {
        self.log_proof("consistency", ("from", from), ("to", to))
            .await
    }

    async fn log_proof(
        &self,
        what: &str,
        of: (&str, u64),
        at: (&str, Option<u64>),
    ) -> Result<LogProof, Error> {
        let mut query = vec![(of.0, of.1.to_string())];
        query.extend(at.1.map(|size| (at.0, size.to_string())));
        let segments = path(&["log", what]);
        self.http.get(&segments, &query, Duration::ZERO).await
    }

    /// Lists the published keys and the revoked ones.
    pub async fn verifying_keys(&self) -> Result<VerifyingKeyList, Error> {
        let segments = path(&["verifying-keys"]);
        self.http.get(&segments, &[], Duration::ZERO).await
    }

    /// Returns the keys of a name.
    pub async fn verifying_key(&self, name: &str) -> Result<VerifyingKey, Error> {
        let segments = path(&["verifying-keys", name]);
        self.http.get(&segments, &[], Duration::ZERO).await
    }

    /// Publishes a circuit's key as the current one of a name. Earlier keys of the name still
    /// verify their proofs.
    pub async fn publish_verifying_key(
        &self,
        name: &str,
        circuit: &str,
    ) -> Result<VerifyingKey, Error> {
        let body = VerifyingKeyRequest {
            circuit: circuit.to_owned(),
        };
        let segments = path(&["verifying-keys", name]);
        let request = self.http.request(Method::PUT, &segments).json(&body);
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .document()
    }

    /// Returns a circuit's key, and whether it is revoked.
    pub async fn circuit_key(&self, circuit: &str) -> Result<CircuitKey, Error> {
        let segments = path(&["circuits", circuit, "key"]);
        self.http.get(&segments, &[], Duration::ZERO).await
    }

    /// Revokes a circuit's key. This cannot be undone.
    pub async fn revoke_verifying_key(
        &self,
        circuit: &str,
        reason: &str,
    ) -> Result<CircuitKey, Error> {
        let body = RevocationRequest {
            reason: reason.to_owned(),
        };
        let segments = path(&["circuits", circuit, "revocation"]);
        let answer = self
            .http
            .post(
                &segments,
                &[],
                &body,
                REVOCATION_WAIT,
                Idempotency::Idempotent,
            )
            .await?;
        answer.document()
    }

    /// Lists the workers that are connected, lost or in quarantine.
    pub async fn workers(&self) -> Result<WorkerList, Error> {
        let segments = path(&["workers"]);
        self.http.get(&segments, &[], Duration::ZERO).await
    }

    /// Lifts a worker's quarantine.
    pub async fn trust_worker(&self, worker: &str) -> Result<WorkerList, Error> {
        let segments = path(&["workers", worker, "quarantine"]);
        let request = self.http.request(Method::DELETE, &segments);
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .document()
    }
}
