//! Gives the plugins of large circuits more memory, output and time.
//!
//! Such a call runs in a process of its own, and first takes its memory from a budget. So large plugins wait only for
//! each other, and the usual sandboxes keep their tight limits. A witness gets more only if its circuit has the cells
//! to explain it.

use std::time::Duration;

use aureole_api::codes::plugin::{MEMORY_LIMIT, OUTPUT_LIMIT};
use tokio::sync::SemaphorePermit;

use super::{Sandboxes, SandboxesConfig};
use crate::error::Error;
use crate::limits::{LARGE_SANDBOXES_PART, SANDBOX_BYTES_MAX, SANDBOX_BYTES_PER_CELL};

/// The memory and time of each call.
#[derive(Clone, Copy, Debug)]
pub(super) struct Room {
    /// The plugin's memory.
    bytes: u64,
    /// Its memory on a worker that is large enough.
    wanted: u64,
    /// The most that may be wanted.
    ceiling: u64,
    pub(super) timeout: Duration,
    /// The size of a full witness, for a call in a process of its own. Otherwise 0.
    pub(super) witness_bytes: u64,
}

/// Whether a call might succeed with larger limits.
pub(super) fn is_outgrown(error: &Error) -> bool {
    matches!(error, Error::Refused(problem) if [MEMORY_LIMIT.code, OUTPUT_LIMIT.code].contains(&&*problem.code))
}

pub(super) fn mebibytes(bytes: u64) -> u32 {
    u32::try_from(bytes >> 20).unwrap_or(u32::MAX)
}

// === impl Room ===

impl Room {
    pub(super) const fn usual(config: &SandboxesConfig) -> Self {
        Self {
            bytes: config.limits.memory_bytes,
            wanted: config.limits.memory_bytes,
            ceiling: SANDBOX_BYTES_MAX,
            timeout: config.call_timeout,
            witness_bytes: 0,
        }
    }

    /// Blames the worker instead of the plugin, if a larger worker would allow the call more.
    pub(super) fn blame(self, error: Error) -> Error {
        if self.bytes >= self.wanted || !is_outgrown(&error) {
            return error;
        }
        Error::TooSmall {
            detail: format!(
                "{error}; a worker with more memory allows up to {} bytes",
                self.wanted
            ),
            needed: self.wanted.min(2 * self.bytes) * LARGE_SANDBOXES_PART,
        }
    }
}

// === impl SandboxesConfig ===

impl SandboxesConfig {
    /// Fits the calls of large plugins to a worker's memory.
    #[must_use]
    pub const fn within(mut self, memory_bytes: u64) -> Self {
        self.large_bytes = memory_bytes / LARGE_SANDBOXES_PART;
        self
    }
}

// === impl Sandboxes ===

impl Sandboxes {
    /// The sandboxes for the witnesses and names of a circuit with so many advice cells.
    #[must_use]
    pub fn for_cells(&self, advice_cells: u64) -> Self {
        let mut raised = self.with_memory(advice_cells.saturating_mul(SANDBOX_BYTES_PER_CELL));
        if raised.room.bytes > self.room.bytes {
            raised.room.witness_bytes = advice_cells.saturating_mul(32).min(raised.room.bytes / 2);
        }
        raised
    }

    /// The same sandboxes, whose memory is raised to so many bytes at most.
    pub fn up_to(&self, bytes: u64) -> Self {
        let mut lowered = self.clone();
        lowered.room.ceiling = self.room.ceiling.min(bytes);
        lowered
    }

    /// Sandboxes whose plugins may take so much memory, as far as the worker has it. Their process ends with them.
    pub(super) fn with_memory(&self, wanted: u64) -> Self {
        let (usual, mut raised) = (&self.inner.config, self.clone());
        // Whole MiB are whole pages of WebAssembly.
        raised.room.wanted = wanted.min(self.room.ceiling) >> 20 << 20;
        let bytes = raised.room.wanted.min(usual.large_bytes >> 20 << 20);
        if bytes <= self.room.bytes {
            return raised;
        }
        let longer = bytes as f64 / usual.limits.memory_bytes.max(1) as f64;
        let mut config = usual
            .clone()
            .with_call_time(usual.limits.call_time.mul_f64(longer));
        config.size = 1;
        config.limits.memory_bytes = bytes;
        config.limits.output_bytes = usual.limits.output_bytes.max(bytes / 2);
        // The process has a result as it came, converted and encoded.
        config.memory_bytes += 3 * config.limits.output_bytes;
        (raised.room.bytes, raised.room.timeout) = (bytes, config.call_timeout);
        raised.pool = config.pool();
        raised
    }

    /// Waits for the memory of a large call. Callers get it in order.
    pub(super) async fn take_memory(&self) -> Result<Option<SemaphorePermit<'_>>, Error> {
        if self.room.bytes <= self.inner.config.limits.memory_bytes {
            return Ok(None);
        }
        let taken = self
            .inner
            .large
            .acquire_many(mebibytes(self.room.bytes))
            .await;
        taken.map(Some).map_err(|_| Error::Stopped)
    }
}
