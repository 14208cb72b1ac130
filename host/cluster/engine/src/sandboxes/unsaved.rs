//! Compiled code that the cache on disk could not keep. It stays in memory, so that a worker with a
//! full disk does not compile a plugin again for each call.

use std::collections::VecDeque;

use aureole_store::Digest;
use bytes::Bytes;
use parking_lot::Mutex;

use crate::limits::UNSAVED_CODE_BYTES;

/// Code by component, the most recently compiled first.
#[derive(Debug, Default)]
pub(super) struct Unsaved(Mutex<VecDeque<(Digest, Bytes)>>);

// === impl Unsaved ===

impl Unsaved {
    pub(super) fn get(&self, component: &Digest) -> Option<Bytes> {
        let kept = self.0.lock();
        let found = kept.iter().find(|(known, _)| known == component);
        found.map(|(_, code)| code.clone())
    }

    /// Keeps code, and drops the oldest above the limit.
    pub(super) fn put(&self, component: Digest, code: Bytes) {
        let mut kept = self.0.lock();
        kept.push_front((component, code));
        let mut bytes = 0;
        kept.retain(|(_, code)| {
            bytes += code.len();
            bytes <= UNSAVED_CODE_BYTES
        });
    }
}
