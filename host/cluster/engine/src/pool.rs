//! A pool of child processes, which are started in advance and reused.
//!
//! The number of simultaneous calls is limited to the pool's size; further callers wait in order. A
//! caller gets a process that already has its key in memory, otherwise an idle one, otherwise a new
//! one. If a call fails or is dropped, its process is killed and replaced. The pool also reports
//! which keys the provers have in memory, for the scheduler.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tracing::Instrument as _;

use crate::activity;
use crate::child::Kind;
use crate::error::Error;
use crate::frame::Blobs;
use crate::limits::STARTED_AHEAD_MAX;
use crate::message::{Key, Reply, Request, Start};
use crate::process::{ChildCommand, OnReply, Process, Progress};
use crate::provers::CoreShare;
use crate::spans;

/// A pool of children of one kind; clones share it.
#[derive(Clone, Debug)]
pub(crate) struct Pool {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    command: ChildCommand,
    kind: Kind,
    start: Start,
    permits: Arc<Semaphore>,
    /// The longest idle first.
    idle: Mutex<Vec<WarmProcess>>,
    /// Most bytes of warm keys in all idle processes together.
    idle_key_bytes: AtomicU64,
    /// The estimated memory of the work in the leased processes.
    busy_bytes: AtomicU64,
    kept: Arc<WarmKeyLoads>,
}

/// The warm keys that each process last reported.
#[derive(Debug, Default)]
struct WarmKeyLoads(Mutex<BTreeMap<u64, Load>>);

/// The warm keys of one process, and their size.
#[derive(Debug, Default)]
struct Load {
    keys: Vec<Key>,
    bytes: u64,
}

/// A process and the keys that it is known to have warm.
#[derive(Debug)]
struct WarmProcess {
    process: Process,
    keys: BTreeSet<Key>,
    /// The process's entry in `kept`, removed when the process is dropped.
    number: u64,
    kept: Arc<WarmKeyLoads>,
}

/// The use of one process, until dropped.
#[derive(Debug)]
pub(crate) struct Lease {
    inner: Arc<Inner>,
    permit: Option<OwnedSemaphorePermit>,
    /// Empty only while a process could not be started.
    warm: Option<WarmProcess>,
    /// A call is running, or has left the process unusable.
    dirty: bool,
    /// The process is in the middle of a request, and waits for [`Request::Resume`].
    waiting: bool,
    /// The peak resident memory during this lease's calls.
    peak_bytes: u64,
    /// This lease's part of the pool's `busy_bytes`.
    busy_bytes: u64,
}

// === impl Pool ===

impl Pool {
    /// A pool without processes yet.
    pub(crate) fn new(command: ChildCommand, kind: Kind, start: Start, size: u32) -> Self {
        let permits = Arc::new(Semaphore::new(usize::try_from(size).unwrap_or(1).max(1)));
        let idle = Mutex::default();
        Self {
            inner: Arc::new(Inner {
                command,
                kind,
                start,
                permits,
                idle,
                idle_key_bytes: AtomicU64::new(u64::MAX),
                busy_bytes: AtomicU64::new(0),
                kept: Arc::default(),
            }),
        }
    }

    /// Ends the longest idle processes whenever all idle ones together keep more bytes of keys.
    pub(crate) fn limit_idle_keys(&self, bytes: u64) {
        self.inner.idle_key_bytes.store(bytes, Ordering::Relaxed);
    }

    /// The warm keys that the processes reported, without duplicates.
    pub(crate) fn kept(&self) -> BTreeSet<Key> {
        self.inner.kept.all()
    }

    /// Total bytes of the reported warm keys. A key that two processes keep counts twice.
    pub(crate) fn kept_bytes(&self) -> u64 {
        self.inner.kept.bytes()
    }

    /// Starts `processes` processes, at most the pool's size and [`STARTED_AHEAD_MAX`], so that as many
    /// concurrent calls need not wait for a start.
    pub(crate) async fn fill(&self, processes: u32) -> Result<(), Error> {
        let mut leases = Vec::new();
        for _ in 0..processes.min(STARTED_AHEAD_MAX) {
            let Ok(permit) = Arc::clone(&self.inner.permits).try_acquire_owned() else {
                break;
            };
            leases.push(self.inner.lease(permit, None).await?);
        }
        Ok(())
    }

    /// Starts a process beside those of the pool, and ends it.
    pub(crate) async fn check_start(&self) -> Result<(), Error> {
        self.inner.spawn().await.map(drop)
    }

    /// Waits for a process, one that has the key warm if possible.
    pub(crate) async fn take(&self, key: Option<Key>) -> Result<Lease, Error> {
        let permit = Arc::clone(&self.inner.permits)
            .acquire_owned()
            .await
            .map_err(|_| Error::Protocol {
                kind: self.inner.kind,
                during: "waiting for a process",
                detail: "the pool was closed".to_owned(),
            })?;
        self.inner.lease(permit, key).await
    }
}

// === impl Inner ===

impl Inner {
    async fn lease(
        self: &Arc<Self>,
        permit: OwnedSemaphorePermit,
        key: Option<Key>,
    ) -> Result<Lease, Error> {
        let mut warm = match self.pick(key) {
            Some(warm) => warm,
            None => self.spawn().await?,
        };
        warm.process.estimate = Duration::ZERO;
        Ok(Lease {
            inner: Arc::clone(self),
            permit: Some(permit),
            warm: Some(warm),
            dirty: false,
            waiting: false,
            peak_bytes: 0,
            busy_bytes: 0,
        })
    }

    /// Takes a live idle process: one that has the key, else the one with the fewest warm keys.
    fn pick(&self, key: Option<Key>) -> Option<WarmProcess> {
        let mut idle = self.idle.lock();
        idle.retain_mut(|warm| warm.process.is_alive());
        let has_key = |warm: &WarmProcess| key.is_some_and(|key| warm.keys.contains(&key));
        let best = idle
            .iter()
            .enumerate()
            .min_by_key(|(_, warm)| (!has_key(warm), warm.keys.len()))
            .map(|(at, _)| at)?;
        Some(idle.remove(best))
    }

    async fn spawn(&self) -> Result<WarmProcess, Error> {
        let process = Process::spawn(&self.command, self.kind, self.start.clone()).await?;
        tracing::debug!(kind = %self.kind, pid = process.id(), "started a child process");
        Ok(WarmProcess {
            process,
            keys: BTreeSet::new(),
            number: self.kept.begin(),
            kept: Arc::clone(&self.kept),
        })
    }

    fn give_back(&self, warm: WarmProcess) {
        let mut idle = self.idle.lock();
        let all = self.idle_key_bytes.load(Ordering::Relaxed);
        self.trim(
            &mut idle,
            all.saturating_sub(self.kept.bytes_of(warm.number)),
        );
        idle.push(warm);
    }

    /// Ends the longest idle processes until the others keep at most so many bytes of keys.
    fn trim(&self, idle: &mut Vec<WarmProcess>, bytes_max: u64) {
        let bytes_of = |warm: &WarmProcess| self.kept.bytes_of(warm.number);
        let all = idle.iter().map(bytes_of).fold(0, u64::saturating_add);
        let mut excess = all.saturating_sub(bytes_max);
        idle.retain(|other| {
            let freed = bytes_of(other).min(excess);
            excess -= freed;
            freed == 0
        });
    }
}

// === impl WarmKeyLoads ===

impl WarmKeyLoads {
    /// Creates the entry for a new process, and returns its number.
    fn begin(&self) -> u64 {
        let mut list = self.0.lock();
        let number = list.last_key_value().map_or(0, |(last, _)| last + 1);
        list.insert(number, Load::default());
        number
    }

    fn set(&self, number: u64, keys: Vec<Key>, bytes: u64) {
        self.0.lock().insert(number, Load { keys, bytes });
    }

    fn end(&self, number: u64) {
        self.0.lock().remove(&number);
    }

    fn all(&self) -> BTreeSet<Key> {
        let list = self.0.lock();
        list.values().flat_map(|load| &load.keys).copied().collect()
    }

    fn bytes_of(&self, number: u64) -> u64 {
        self.0.lock().get(&number).map_or(0, |load| load.bytes)
    }

    fn bytes(&self) -> u64 {
        self.0.lock().values().map(|load| load.bytes).sum()
    }
}

// === impl WarmProcess ===

impl Drop for WarmProcess {
    fn drop(&mut self) {
        self.kept.end(self.number);
    }
}

// === impl Lease ===

impl Lease {
    /// Makes one call. After an error that leaves the process unusable, further calls on this lease
    /// fail, and the process is replaced when the lease is dropped.
    pub(crate) async fn call(
        &mut self,
        request: &Request,
        blobs: &[&[u8]],
        during: &'static str,
        limit: Duration,
        on_reply: OnReply<'_>,
    ) -> Result<(Reply, Blobs), Error> {
        let kind = self.inner.kind;
        let broken = || Error::Protocol {
            kind,
            during,
            detail: "the process is unusable after the previous request".to_owned(),
        };
        if self.dirty {
            return Err(broken());
        }
        let warm = self.warm.as_mut().ok_or_else(broken)?;
        self.dirty = true;
        let (kept, number, peak) = (&self.inner.kept, warm.number, &mut self.peak_bytes);
        let mut listen = |progress| match progress {
            Progress::Usage(usage) => {
                *peak = usage.peak_bytes.max(*peak);
                kept.set(number, usage.warm, usage.warm_bytes);
            }
            other => on_reply(other),
        };
        let result = warm
            .process
            .call(request, blobs, during, limit, &mut listen)
            .instrument(spans::child(self.inner.kind, during))
            .await;
        self.waiting = matches!(result, Ok((Reply::NeedSecondPhase, _)));
        match &result {
            Ok(_) => self.dirty = false,
            Err(error) if Process::survives(error) => self.dirty = false,
            Err(_) => {}
        }
        result
    }

    /// The process's peak resident memory during this lease's calls; 0 if it reports none.
    pub(crate) const fn peak_bytes(&self) -> u64 {
        self.peak_bytes
    }

    /// Notes that this lease's work needs so many bytes of `memory_bytes`, and ends the idle processes whose keys no
    /// longer fit beside the work of all leases.
    pub(crate) fn make_room(&mut self, needed: u64, memory_bytes: u64) {
        let more = needed.saturating_sub(self.busy_bytes);
        self.busy_bytes += more;
        let busy = self.inner.busy_bytes.fetch_add(more, Ordering::Relaxed) + more;
        let mut idle = self.inner.idle.lock();
        self.inner
            .trim(&mut idle, memory_bytes.saturating_sub(busy));
    }

    /// Notes the estimated time of this lease's work, by which the process may wait longer for a disk.
    pub(crate) fn set_estimate(&mut self, estimate: Duration) {
        activity::note_estimate(estimate);
        if let Some(warm) = &mut self.warm {
            warm.process.estimate = estimate;
        }
    }

    /// Lets the process's threads follow a share of the cores, until that is dropped.
    pub(crate) fn follow(&mut self, share: &Arc<CoreShare>) {
        if let Some(warm) = &mut self.warm {
            warm.process.cores = Arc::downgrade(share);
        }
    }

    /// Notes that the process has this key warm.
    pub(crate) fn has(&mut self, key: Key) {
        if let Some(warm) = &mut self.warm {
            warm.keys.insert(key);
        }
    }

    /// Notes that the process does not have this key.
    pub(crate) fn lacks(&mut self, key: Key) {
        if let Some(warm) = &mut self.warm {
            warm.keys.remove(&key);
        }
    }

    /// Has the process killed and replaced when the lease is dropped.
    pub(crate) const fn condemn(&mut self) {
        self.dirty = true;
    }

    /// The error for an answer of the wrong kind.
    pub(crate) fn unexpected(&mut self, during: &'static str) -> Error {
        self.dirty = true;
        Error::Protocol {
            kind: self.inner.kind,
            during,
            detail: "the answer does not match the request".to_owned(),
        }
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        self.inner
            .busy_bytes
            .fetch_sub(self.busy_bytes, Ordering::Relaxed);
        let (Some(warm), Some(permit)) = (self.warm.take(), self.permit.take()) else {
            return;
        };
        if !self.dirty && !self.waiting {
            self.inner.give_back(warm);
            return;
        }
        tracing::debug!(kind = %self.inner.kind, pid = warm.process.id(), "killing a child process");
        drop(warm);
        // Without a runtime, the next caller starts a new process.
        let Ok(runtime) = Handle::try_current() else {
            return;
        };
        let inner = Arc::clone(&self.inner);
        runtime.spawn(async move {
            match inner.spawn().await {
                Ok(warm) => inner.give_back(warm),
                // The next caller retries, and gets the error if that fails too.
                Err(error) => tracing::warn!(%error, "a child process could not be replaced"),
            }
            drop(permit);
        });
    }
}
