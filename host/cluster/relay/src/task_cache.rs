//! Caches finished tasks in Redis, where all gateways share them.
//!
//! A finished task changes only when it is erased, and then a mark in the cache hides its copies. So a
//! cached copy is as good as the leader's answer, and is served even while there is no leader.
//!
//! Each entry is keyed by the credential that read it, so a caller gets only what the leader has shown it. It is
//! served only while that credential is valid (see `auth_cache`). An entry holds the API's document, never an
//! input.

use std::error::Error;
use std::time::Duration;

use aureole_api::rest;
use aureole_ledger::{Digest, TaskId};
use aureole_store::Cache;
use aureole_verbs::{Blob, Caller};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

/// How long an entry lives. A client that waits for a task reads it several times in the seconds
/// after it ends. A task deleted from history stays visible for at most this long.
const KEEP: Duration = Duration::from_secs(60);

/// How long the mark of an erased task lives. It outlasts a copy whose read began before the erasure.
const KEEP_MARK: Duration = KEEP.saturating_mul(5);

/// Reads and fills the cache, if there is one.
#[derive(Clone, Debug)]
pub(crate) struct TaskCache(Option<Cache>);

// === impl TaskCache ===

impl TaskCache {
    pub(crate) fn new(cache: Option<Cache>) -> Self {
        Self(cache)
    }

    /// Returns a finished task that this caller read recently.
    pub(crate) async fn task(&self, caller: &Caller, id: TaskId) -> Option<rest::Task> {
        let cache = self.0.as_ref()?;
        let (name, mark) = (name(caller, id), erased_name(id));
        match tokio::try_join!(cache.document(&name), cache.document(&mark)) {
            Ok((document, None)) => serde_json::from_slice(&document?).ok(),
            Ok((_, Some(_))) => None,
            Err(error) => {
                let error: &dyn Error = &error;
                tracing::debug!(error, "cannot read from the cache");
                None
            }
        }
    }

    /// Returns the proof of a cached task.
    pub(crate) async fn proof(&self, caller: &Caller, id: TaskId) -> Option<Blob> {
        let proof = self.task(caller, id).await?.proof?;
        let bytes = STANDARD.decode(proof.base64?).ok()?;
        let digest = proof.digest.parse().ok()?;
        // Check the digest: an attacker who can write to the cache must then forge the whole
        // document, not just the bytes.
        (Digest::of(&bytes) == digest).then(|| Blob {
            digest,
            bytes: bytes.into(),
        })
    }

    /// Caches a task in the background, if it is finished.
    pub(crate) fn keep(&self, caller: &Caller, task: &rest::Task) {
        let (Some(cache), true) = (&self.0, task.state.is_final()) else {
            return;
        };
        let (Ok(id), Ok(document)) = (task.id.parse(), serde_json::to_vec(task)) else {
            return;
        };
        let (cache, name) = (cache.clone(), name(caller, id));
        tokio::spawn(async move {
            if let Err(error) = cache.put_document(&name, &document, KEEP).await {
                let error: &dyn Error = &error;
                tracing::debug!(error, "cannot write to the cache");
            }
        });
    }

    /// Hides the copies of an erased task from all gateways, whichever credentials they belong to.
    pub(crate) async fn hide(&self, id: TaskId) {
        let Some(cache) = &self.0 else { return };
        if let Err(error) = cache
            .put_document(&erased_name(id), b"erased", KEEP_MARK)
            .await
        {
            let error: &dyn Error = &error;
            tracing::warn!(error, task = %id, "the cache may show an erased task for another minute");
        }
    }

    /// Pings the cache. `None` if no cache is configured.
    pub(crate) async fn state(&self) -> Option<Result<(), String>> {
        let cache = self.0.as_ref()?;
        Some(cache.ping().await.map_err(|error| error.to_string()))
    }
}

/// Builds the cache key. It starts with the version, because another build may use another format.
fn name(caller: &Caller, id: TaskId) -> String {
    let version = env!("CARGO_PKG_VERSION");
    let (tenant, role, credential) = (&caller.tenant, caller.role, &caller.credential);
    format!("{version}/{tenant}/{role:?}/{credential}/{id}")
}

/// The cache key of an erased task's mark, which all builds share.
fn erased_name(id: TaskId) -> String {
    format!("erased/{id}")
}
