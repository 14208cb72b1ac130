//! The queues of work that callers wait for, such as verifications and input checks.
//!
//! Each tenant has its own queue, which is limited by bytes and by estimated time. A tenant runs at most half of the
//! work that may run at once, so another tenant never waits behind its queue.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use aureole_api::{Problem, codes};
use aureole_ledger::TenantId;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The longest estimated wait. Clients time out after 30 s, and proxies after 60 s.
const WAIT_MAX: Duration = Duration::from_secs(20);

/// Bytes in all tenants' queues of one kind: eight of the largest requests. A tenant leaves as many free as it holds.
const BYTES_MAX: usize = 64 << 20;

/// The longest `Retry-After`. The Rust client gives up when it is told to wait for longer.
const RETRY_SECONDS_MAX: u32 = 5;

/// All tenants' queues for one kind of work.
#[derive(Debug)]
pub(crate) struct Queues {
    /// The name of the work in messages, in the plural.
    work: &'static str,
    at_once: usize,
    running: Arc<Semaphore>,
    bytes: Arc<AtomicUsize>,
    tenants: Mutex<BTreeMap<TenantId, Weak<Queue>>>,
}

/// One tenant's queue. It exists while the tenant has work.
#[derive(Debug)]
pub(crate) struct Queue {
    turns: Arc<Semaphore>,
    load: Mutex<Load>,
}

#[derive(Debug)]
struct Load {
    bytes: usize,
    estimate: Duration,
    /// The time that recent work took, divided by its estimate.
    pace: f64,
}

/// A request's room in a queue, released on drop.
#[derive(Debug)]
pub(crate) struct Ticket {
    pub(crate) queue: Arc<Queue>,
    all_bytes: Arc<AtomicUsize>,
    bytes: usize,
    estimate: Duration,
}

impl Queues {
    pub(crate) fn new(work: &'static str, at_once: usize) -> Arc<Self> {
        Arc::new(Self {
            work,
            at_once,
            running: Arc::new(Semaphore::new(at_once)),
            bytes: Arc::default(),
            tenants: Mutex::default(),
        })
    }

    /// Takes room for a request, or refuses it at once. An empty queue takes a request however long it is estimated.
    pub(crate) fn enter(
        &self,
        tenant: &TenantId,
        bytes: usize,
        estimate: Duration,
    ) -> Result<Ticket, Problem> {
        let mut tenants = self.tenants.lock();
        let queue = tenants.get(tenant).and_then(Weak::upgrade);
        let queue = queue.unwrap_or_else(|| {
            let queue = Arc::new(Queue::new(self.at_once / 2));
            tenants.retain(|_, queue| queue.strong_count() > 0);
            tenants.insert(tenant.clone(), Arc::downgrade(&queue));
            queue
        });
        let mut load = queue.load.lock();
        let wait = load.estimate.mul_f64(load.pace);
        let free = BYTES_MAX.saturating_sub(self.bytes.load(Ordering::Relaxed));
        if wait >= WAIT_MAX || load.bytes + bytes > free {
            let detail = format!(
                "your tenant's queue of {} is full: it has work for {} s (the limit is {} s) and {} bytes (the \
                 limit is now {free}); try again",
                self.work,
                wait.as_secs(),
                WAIT_MAX.as_secs(),
                load.bytes + bytes,
            );
            let seconds = u32::try_from(wait.as_secs() / 4).unwrap_or(u32::MAX);
            return Err(Problem::new(codes::node::BUSY, detail)
                .retry_after(seconds.clamp(1, RETRY_SECONDS_MAX)));
        }
        load.bytes += bytes;
        load.estimate += estimate;
        drop(load);
        self.bytes.fetch_add(bytes, Ordering::Relaxed);
        Ok(Ticket {
            queue,
            all_bytes: Arc::clone(&self.bytes),
            bytes,
            estimate,
        })
    }

    /// Queues work and runs it in its turn. Once begun, it runs to its end: a caller that disconnects must not kill a
    /// child with warm keys, or make room while the child still works.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        tenant: &TenantId,
        bytes: usize,
        estimate: Duration,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, Problem> {
        let ticket = self.enter(tenant, bytes, estimate)?;
        let turn = ticket.queue.turn().await;
        let begun = Instant::now();
        let slot = Arc::clone(&self.running).acquire_owned().await;
        let running = tokio::spawn(async move {
            let done = work.await;
            ticket.queue.note_time(estimate, begun.elapsed());
            drop((slot, turn, ticket));
            done
        });
        running.await.map_err(|error| {
            tracing::error!(%error, what = self.work, "work for a caller ended without a result");
            Problem::new(codes::node::INTERNAL, "the work could not be finished")
        })
    }
}

impl Queue {
    fn new(turns: usize) -> Self {
        Self {
            turns: Arc::new(Semaphore::new(turns)),
            load: Mutex::new(Load {
                bytes: 0,
                estimate: Duration::ZERO,
                pace: 1.0,
            }),
        }
    }

    /// Waits until the tenant may run more work. The turn ends when the result is dropped.
    pub(crate) async fn turn(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.turns).acquire_owned().await.ok()
    }

    /// Corrects the estimates by the time that some work took. One slow run, as after a start, at most doubles them.
    pub(crate) fn note_time(&self, estimate: Duration, took: Duration) {
        let mut load = self.load.lock();
        let pace = took.div_duration_f64(estimate).min(3.0 * load.pace);
        load.pace = load.pace.midpoint(pace).max(0.1);
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        let mut load = self.queue.load.lock();
        load.bytes -= self.bytes;
        load.estimate -= self.estimate;
        self.all_bytes.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use futures::poll;
    use tokio::sync::oneshot;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// Enters requests until one is refused.
    fn fill(queues: &Queues, tenant: &str, bytes: usize) -> Vec<Ticket> {
        std::iter::from_fn(|| queues.enter(&tenant.parse().unwrap(), bytes, SECOND).ok()).collect()
    }

    #[test]
    fn a_queue_holds_twenty_seconds_of_work_and_its_refusal_says_when_to_retry() {
        let queues = Queues::new("tests", 2);
        let mut full = fill(&queues, "a", 1);
        assert_eq!((full.len(), fill(&queues, "b", 1).len()), (20, 20));
        let busy = queues.enter(&"a".parse().unwrap(), 1, SECOND).unwrap_err();
        assert_eq!((busy.code(), busy.retry_seconds()), ("node.busy", Some(5)));
        full.truncate(1);
        full[0].queue.note_time(SECOND, 60 * SECOND);
        assert_eq!(fill(&queues, "a", 1).len(), 9);
    }

    #[test]
    fn a_tenant_leaves_as_many_bytes_free_as_it_holds() {
        let queues = Queues::new("tests", 2);
        let held = ["a", "b", "c"].map(|tenant| fill(&queues, tenant, 4 << 20));
        assert_eq!(held.each_ref().map(Vec::len), [8, 4, 2]);
        drop(held);
        assert_eq!(fill(&queues, "c", 4 << 20).len(), 8);
        assert_eq!(queues.tenants.lock().len(), 1);
    }

    #[tokio::test]
    async fn work_waits_for_its_own_tenant_only_even_if_that_caller_has_left() {
        let queues = Queues::new("tests", 2);
        let (flood, beside) = (TenantId::default(), "beside".parse().unwrap());
        let (end, ended) = oneshot::channel::<()>();
        assert!(poll!(Box::pin(queues.run(&flood, 1, SECOND, ended))).is_pending());
        let mut second = Box::pin(queues.run(&flood, 1, SECOND, async {}));
        assert!(poll!(&mut second).is_pending());
        queues.run(&beside, 1, SECOND, async {}).await.unwrap();
        assert!(poll!(&mut second).is_pending());
        end.send(()).unwrap();
        second.await.unwrap();
    }
}
