//! The runtime for Raft: one thread with a high priority.
//!
//! Heartbeats must be sent in time even if provers use all cores and the gateway is busy. If the
//! system does not allow a high priority, the thread runs with the normal one; provers have a lower
//! one.
//!
//! A simulation has a single thread, whose clock stops while it works. There, Raft runs on the
//! caller's runtime, and blocking work is done in place.

use std::future::Future;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};

use tokio::runtime::{Builder, Handle, Runtime, RuntimeFlavor};
use tokio::sync::oneshot;
use tokio::task::JoinError;

#[cfg(target_os = "linux")]
use crate::limits::RAFT_NICE;
use crate::limits::RAFT_THREADS;

/// Raft's runtime. Dropping it ends its tasks, in the background.
#[derive(Debug)]
pub(crate) struct RaftRuntime {
    runtime: Option<Runtime>,
    handle: Handle,
}

// === impl RaftRuntime ===

impl RaftRuntime {
    pub(crate) fn start() -> io::Result<Self> {
        let runtime = Builder::new_multi_thread()
            .worker_threads(RAFT_THREADS)
            .thread_name("raft")
            .on_thread_start(prefer)
            .enable_all()
            .build()?;
        Ok(Self {
            handle: runtime.handle().clone(),
            runtime: Some(runtime),
        })
    }

    /// The runtime that the caller runs on, which outlives this member.
    pub(crate) fn callers() -> Self {
        Self {
            handle: Handle::current(),
            runtime: None,
        }
    }

    pub(crate) fn handle(&self) -> &Handle {
        &self.handle
    }
}

impl Drop for RaftRuntime {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            // Never waits, because the runtime may be dropped on a thread that must not block.
            runtime.shutdown_background();
        }
    }
}

/// Runs blocking work on the blocking thread pool. On a single-threaded runtime it runs in place,
/// so that disk timing does not affect the order of events.
///
/// # Errors
/// The work panicked, or the runtime is shutting down.
pub async fn apart<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, JoinError> {
    if has_one_thread() {
        return Ok(work());
    }
    tokio::task::spawn_blocking(work).await
}

/// Runs long background work on a separate thread with normal priority. On Raft's thread, a
/// snapshot of many tasks would delay Raft and other processes. Returns `None` if the thread
/// failed.
pub(crate) async fn behind<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    if has_one_thread() {
        return Some(work());
    }
    let (done, ended) = oneshot::channel();
    let run = move || {
        give_way();
        // The receiver may be gone.
        let _ = done.send(work());
    };
    thread::Builder::new()
        .name("snapshot".to_owned())
        .spawn(run)
        .ok()?;
    ended.await.ok()
}

/// Waits for the result of another thread. A single-threaded runtime is blocked meanwhile.
pub(crate) async fn prompt<F: Future>(future: F) -> F::Output {
    if has_one_thread() {
        return wait(tokio::task::unconstrained(future));
    }
    future.await
}

fn has_one_thread() -> bool {
    Handle::current().runtime_flavor() == RuntimeFlavor::CurrentThread
}

/// Wakes the thread that waits.
struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

fn wait<F: Future>(future: F) -> F::Output {
    let waker = Waker::from(Arc::new(Unpark(thread::current())));
    let (mut future, mut context) = (pin!(future), Context::from_waker(&waker));
    loop {
        match future.as_mut().poll(&mut context) {
            Poll::Ready(output) => return output,
            Poll::Pending => thread::park(),
        }
    }
}

/// Raises the priority of the calling thread. Without the privilege it stays as it is: see above.
pub(crate) fn prefer() {
    // Elsewhere the call changes the whole process, whose children inherit it.
    #[cfg(target_os = "linux")]
    let _ = rustix::process::nice(RAFT_NICE);
}

/// Resets the priority that the calling thread inherited to normal.
fn give_way() {
    #[cfg(target_os = "linux")]
    let _ = rustix::process::setpriority_process(None, 0);
}

#[cfg(test)]
mod tests {
    //! Tests on which thread blocking work runs.

    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use std::sync::mpsc;
    use std::thread;
    use std::time::Duration;

    use tokio::sync::oneshot;

    use super::{apart, prompt};

    async fn is_done_here() -> bool {
        let here = thread::current().id();
        apart(move || thread::current().id() == here).await.unwrap()
    }

    #[tokio::test]
    async fn blocking_work_runs_inline_on_a_single_threaded_runtime() {
        assert!(is_done_here().await);
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn blocking_work_moves_to_another_thread_on_a_multi_threaded_runtime() {
        assert!(!is_done_here().await);
    }

    /// Returns whether another task ran during the wait for a thread.
    async fn ran_meanwhile() -> bool {
        let (runs, told) = mpsc::channel();
        tokio::spawn(async move { runs.send(()) });
        let (done, waited) = oneshot::channel();
        let patience = Duration::from_secs(1);
        thread::spawn(move || done.send(told.recv_timeout(patience).is_ok()));
        prompt(waited).await.unwrap()
    }

    #[tokio::test]
    async fn on_one_thread_nothing_runs_while_another_thread_is_waited_for() {
        assert!(!ran_meanwhile().await);
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn on_several_threads_the_rest_runs_on() {
        assert!(ran_meanwhile().await);
    }
}
