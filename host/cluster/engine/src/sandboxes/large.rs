//! Gives the plugins of large circuits more memory, output and time.
//!
//! Such a call runs in a separate process, and first takes its memory from a budget. So large plugins wait only for
//! each other, and the usual sandboxes keep their tight limits. A witness gets more only if its circuit has the cells
//! to explain it. A recording's size is unknown, so it takes its memory only when it outgrows the usual limit.

use std::time::Duration;

use aureole_api::codes::plugin::{MEMORY_LIMIT, OUTPUT_LIMIT};
use tokio::sync::{SemaphorePermit, oneshot};

use super::{Sandboxes, SandboxesConfig};
use crate::error::Error;
use crate::frame::Blobs;
use crate::limits::{LARGE_SANDBOXES_PART, SANDBOX_BYTES_MAX, SANDBOX_BYTES_PER_CELL};
use crate::message::{Reply, Request};
use crate::pool::Lease;

/// The memory and time of each call.
#[derive(Clone, Copy, Debug)]
pub(super) struct Room {
    /// The plugin's memory.
    bytes: u64,
    /// Its memory on a worker that is large enough.
    wanted: u64,
    /// The most that may be wanted.
    ceiling: u64,
    timeout: Duration,
    /// Whether the call begins within the usual limits, and asks for the rest.
    pub(super) grows: bool,
    /// The size of a full witness, for a large call. Otherwise 0.
    pub(super) witness_bytes: u64,
}

/// The order in which two calls that began together get their memory.
pub(super) enum Turn {
    Any,
    /// Dropped when the call has its memory, or has ended.
    First {
        _signal: oneshot::Sender<()>,
    },
    Second(oneshot::Receiver<()>),
}

/// A call's part of the budget.
pub(super) struct Claim<'a> {
    sandboxes: &'a Sandboxes,
    turn: Turn,
    memory: Option<SemaphorePermit<'a>>,
}

/// Whether a call might succeed with larger limits.
fn is_outgrown(error: &Error) -> bool {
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
            grows: false,
            witness_bytes: 0,
        }
    }

    /// Blames the worker instead of the plugin, if a larger worker would allow the call more.
    fn blame(self, error: Error) -> Error {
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
        let (mut raised, config) =
            self.with_memory(advice_cells.saturating_mul(SANDBOX_BYTES_PER_CELL));
        if let Some(config) = config {
            let bytes = raised.room.bytes;
            raised.room.witness_bytes = advice_cells.saturating_mul(32).min(bytes / 2);
            let mut kept = self.inner.large_pool.lock();
            kept.take_if(|kept| kept.0 != bytes);
            raised.pool = kept
                .get_or_insert_with(|| (bytes, config.pool(None)))
                .1
                .clone();
        }
        raised
    }

    /// The sandboxes for one call of unknown size. Their process ends with them.
    pub(super) fn growing(&self) -> Self {
        let (mut raised, config) = self.with_memory(u64::MAX);
        if let Some(config) = config {
            raised.pool = config.pool(Some(self.inner.config.limits.clone()));
            raised.room.grows = true;
        }
        raised
    }

    /// The same sandboxes, whose memory is raised to so many bytes at most.
    pub fn up_to(&self, bytes: u64) -> Self {
        let mut lowered = self.clone();
        lowered.room.ceiling = self.room.ceiling.min(bytes);
        lowered
    }

    /// Sandboxes whose plugins may take so much memory, as far as the worker has it. If they need other processes,
    /// also returns the settings for those.
    fn with_memory(&self, wanted: u64) -> (Self, Option<SandboxesConfig>) {
        let (usual, mut raised) = (&self.inner.config, self.clone());
        // Whole MiB are whole pages of WebAssembly.
        raised.room.wanted = wanted.min(self.room.ceiling) >> 20 << 20;
        let bytes = raised.room.wanted.min(usual.large_bytes >> 20 << 20);
        if bytes <= self.room.bytes {
            return (raised, None);
        }
        let longer = bytes as f64 / usual.limits.memory_bytes.max(1) as f64;
        let mut config = usual
            .clone()
            .with_call_time(usual.limits.call_time.mul_f64(longer));
        config.limits.memory_bytes = bytes;
        config.limits.output_bytes = usual.limits.output_bytes.max(bytes / 2);
        // The process has a result as it came, converted and encoded.
        config.memory_bytes += 3 * config.limits.output_bytes;
        (raised.room.bytes, raised.room.timeout) = (bytes, config.call_timeout);
        (raised, Some(config))
    }

    /// Waits for the memory of a call that is known to be large.
    pub(super) async fn claim(&self, turn: Turn) -> Result<Claim<'_>, Error> {
        let mut claim = Claim {
            sandboxes: self,
            turn,
            memory: None,
        };
        if !self.room.grows && self.room.bytes > self.inner.config.limits.memory_bytes {
            claim.take_memory().await?;
        }
        Ok(claim)
    }
}

// === impl Claim ===

impl Claim<'_> {
    /// Sends a request, and lets the child go on with more memory if it asks.
    pub(super) async fn call(
        &mut self,
        lease: &mut Lease,
        (request, blobs): (&Request, &[&[u8]]),
        during: &'static str,
    ) -> Result<(Reply, Blobs), Error> {
        let room = self.sandboxes.room;
        let limit = match self.memory {
            Some(_) => room.timeout,
            None => self.sandboxes.inner.config.call_timeout,
        };
        let mut answer = lease.call(request, blobs, during, limit, &mut |_| {}).await;
        if room.grows && self.memory.is_none() && matches!(answer, Ok((Reply::NeedMemory, _))) {
            self.take_memory().await?;
            answer = lease
                .call(&Request::Resume, &[], during, room.timeout, &mut |_| {})
                .await;
        }
        answer.map_err(|error| room.blame(error))
    }

    /// Callers get their memory in order.
    async fn take_memory(&mut self) -> Result<(), Error> {
        if let Turn::Second(first) = &mut self.turn {
            // The signal is the end of the channel.
            let _ = first.await;
        }
        let Sandboxes { inner, room, .. } = self.sandboxes;
        let taken = inner.large.acquire_many(mebibytes(room.bytes)).await;
        self.memory = Some(taken.map_err(|_| Error::Stopped)?);
        self.turn = Turn::Any;
        Ok(())
    }
}
