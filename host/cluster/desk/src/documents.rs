//! A cache of parsed JSON documents from the depot: descriptions, parameters and reports.
//!
//! Blobs never change, so an entry stays valid for as long as there is room for it.

use std::collections::BTreeMap;
use std::sync::Arc;

use aureole_api::{Problem, codes};
use aureole_ledger::Digest;
use aureole_store::SharedBlobs;
use aureole_worker_engine::together;
use parking_lot::Mutex;
use serde_json::Value;

use crate::storage;

/// Size of the cache: the descriptions, default parameters and reports of about eighty plugins.
const KEPT_MAX: usize = 256;

/// Largest document: two schemas of 64 KiB each, with escapes, plus the other fields.
pub(crate) const DOCUMENT_BYTES_MAX: u64 = 1 << 20;

/// A document. The parameters of a circuit for several inputs have their number beside it.
type Entry = (Option<u32>, Arc<Value>);

/// Reads and caches documents.
#[derive(Debug)]
pub(crate) struct Documents {
    depot: SharedBlobs,
    kept: Mutex<BTreeMap<Digest, Entry>>,
}

// === impl Documents ===

impl Documents {
    pub(crate) fn new(depot: SharedBlobs) -> Self {
        Self {
            depot,
            kept: Mutex::new(BTreeMap::new()),
        }
    }

    /// The document with this digest.
    pub(crate) async fn get(&self, digest: &Digest) -> Result<Arc<Value>, Problem> {
        Ok(self.entry(digest).await?.1)
    }

    /// The number of inputs that the circuit with these parameters proves together, if it does.
    pub(crate) async fn inputs(&self, params: &Digest) -> Result<Option<u32>, Problem> {
        Ok(self.entry(params).await?.0)
    }

    async fn entry(&self, digest: &Digest) -> Result<Entry, Problem> {
        if let Some(document) = self.kept.lock().get(digest) {
            return Ok(document.clone());
        }
        let bytes = self.depot.get(digest, DOCUMENT_BYTES_MAX).await;
        let bytes = bytes.map_err(|error| storage(&error, "a stored document cannot be read"))?;
        let (inputs, bytes) = together::split(&bytes);
        let document: Arc<Value> =
            serde_json::from_slice(bytes)
                .map(Arc::new)
                .map_err(|error| {
                    tracing::error!(%digest, %error, "a stored document is not valid JSON");
                    Problem::new(codes::node::STORAGE, "a stored document is damaged")
                })?;
        let mut kept = self.kept.lock();
        if kept.len() >= KEPT_MAX {
            kept.clear();
        }
        kept.insert(*digest, (inputs, document.clone()));
        Ok((inputs, document))
    }
}
