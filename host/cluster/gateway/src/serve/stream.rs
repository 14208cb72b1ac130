//! Streaming responses. Their request stays active until the last byte, as long as the client
//! reads.
//!
//! hyper polls a body only while the peer keeps reading, and a stream has data at every heartbeat.
//! So a long time without a poll means that the peer has stopped reading. The request then counts
//! as ended, and the connection's own deadlines close it.

use std::{
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use axum::body::{Body, Bytes};
use hyper::body::{Frame, SizeHint};
use tokio::{sync::Notify, time::timeout};
use tokio_util::task::AbortOnDropHandle;

use crate::{tenant_connections::ConnectionUse, watch::slots::WatcherSlot};

/// A response extension that marks a stream. It holds the watcher's slot as long as the client
/// reads.
#[derive(Clone, Debug)]
pub(crate) struct Streaming {
    _slot: Arc<WatcherSlot>,
    connection: Option<ConnectionUse>,
}

/// A body that keeps a value alive as long as it is polled.
#[derive(Debug)]
struct GuardedBody {
    body: Body,
    polled: Arc<Notify>,
    _watchdog: AbortOnDropHandle<()>,
}

// === impl Streaming ===

impl Streaming {
    pub(crate) fn new(slot: WatcherSlot) -> Self {
        Self {
            _slot: Arc::new(slot),
            connection: None,
        }
    }

    /// Counts the connection for the watcher's tenant as long as the stream lasts.
    pub(crate) fn keep(&mut self, connection: ConnectionUse) {
        self.connection = Some(connection);
    }
}

/// Keeps `what` alive until the body ends, is dropped, or is not polled for `stall_max`.
pub(super) fn hold<T: Send + 'static>(body: Body, what: T, stall_max: Duration) -> Body {
    let polled = Arc::new(Notify::new());
    let seen = Arc::clone(&polled);
    let watchdog = tokio::spawn(async move {
        while timeout(stall_max, seen.notified()).await.is_ok() {}
        drop(what);
    });
    Body::new(GuardedBody {
        body,
        polled,
        _watchdog: AbortOnDropHandle::new(watchdog),
    })
}

impl hyper::body::Body for GuardedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        self.polled.notify_one();
        Pin::new(&mut self.body).poll_frame(cx)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    //! How long a body keeps its value alive.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on should stop")]

    use std::time::Instant;

    use futures::{StreamExt as _, stream};
    use tokio::time::{interval, sleep};

    use super::*;

    const STALL: Duration = Duration::from_millis(200);

    /// A value, and a future that resolves when it is dropped.
    fn held() -> (Arc<()>, impl Future<Output = ()>) {
        let held = Arc::new(());
        let weak = Arc::downgrade(&held);
        let gone = async move {
            while weak.strong_count() > 0 {
                sleep(Duration::from_millis(5)).await;
            }
        };
        (held, gone)
    }

    #[tokio::test]
    async fn a_stalled_response_body_releases_its_guard() {
        let (what, gone) = held();
        let endless = stream::pending::<Result<Bytes, std::io::Error>>();
        let start = Instant::now();
        let body = hold(Body::from_stream(endless), what, STALL);
        timeout(STALL * 50, gone).await.unwrap();
        assert!(start.elapsed() >= STALL);
        drop(body);
    }

    #[tokio::test]
    async fn a_response_body_keeps_its_guard_while_it_is_read() {
        let (what, gone) = held();
        let ticks = interval(STALL / 10);
        let parts = stream::unfold(ticks, |mut ticks| async move {
            ticks.tick().await;
            Some((Ok::<_, std::io::Error>(Bytes::from_static(b".")), ticks))
        });
        let seen = Arc::downgrade(&what);
        let body = hold(Body::from_stream(parts.take(40)), what, STALL);
        let mut parts = body.into_data_stream();
        while parts.next().await.is_some() {
            assert_eq!(seen.strong_count(), 1);
        }
        drop(parts);
        timeout(STALL * 50, gone).await.unwrap();
    }
}
