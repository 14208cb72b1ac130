//! A timeout for a transfer that counts from its last progress.

use std::fmt;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::stream::BoxStream;
use futures::{Stream, StreamExt as _};
use tokio::sync::Notify;
use tokio::time::error::Elapsed;
use tokio::time::timeout;

/// Ends a transfer that has stopped moving, however long it has taken so far.
#[derive(Debug, Default)]
pub struct IdleTimer(Arc<Notify>);

/// A stream that reports its progress. With a bare `BoxStream`, rustc cannot show that a gRPC call is `Send`.
pub struct Watched<T>(BoxStream<'static, T>);

impl<T> Stream for Watched<T> {
    type Item = T;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<T>> {
        self.0.poll_next_unpin(context)
    }
}

impl<T> fmt::Debug for Watched<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Watched").finish_non_exhaustive()
    }
}

impl IdleTimer {
    /// Returns the stream. Each item that is taken from it counts as progress.
    pub fn watch<T>(&self, stream: impl Stream<Item = T> + Send + 'static) -> Watched<T> {
        let progress = Arc::clone(&self.0);
        Watched(stream.inspect(move |_| progress.notify_one()).boxed())
    }

    /// Runs a transfer.
    ///
    /// # Errors
    /// It made no progress for `silence`.
    pub async fn run<F: Future>(
        &self,
        silence: Duration,
        transfer: F,
    ) -> Result<F::Output, Elapsed> {
        let mut transfer = pin!(transfer);
        loop {
            tokio::select! {
                biased;
                done = &mut transfer => return Ok(done),
                progress = timeout(silence, self.0.notified()) => progress?,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_transfer_fails_on_one_long_pause_and_not_on_many_short_ones() {
        for (pauses, arrived) in [(vec![9; 100], Some(100)), (vec![1, 11], None)] {
            let timer = IdleTimer::default();
            let parts = futures::stream::iter(pauses)
                .map(Duration::from_secs)
                .then(tokio::time::sleep);
            let done = timer.run(Duration::from_secs(10), timer.watch(parts).count());
            assert_eq!(done.await.ok(), arrived);
        }
    }
}
