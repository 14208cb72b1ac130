//! Lingering close, so that the peer can read its response.
//!
//! A peer that is refused early may still be sending. Closing with unread bytes resets the
//! connection, and the reset discards the response: the peer sees a broken pipe instead of the
//! reason. So the gateway reads and discards the remaining bytes for a moment.

use std::{
    io,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use parking_lot::Mutex;
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, ReadBuf},
    net::TcpStream,
    time::timeout,
};

/// How long to keep reading after the response.
const LINGER: Duration = Duration::from_secs(1);

/// Shuts down the write half, then reads until the peer closes or [`LINGER`] has passed.
pub(super) async fn linger(mut stream: TcpStream) {
    let read_out = async {
        stream.shutdown().await?;
        let mut sink = [0; 4096];
        while stream.read(&mut sink).await? > 0 {}
        io::Result::Ok(())
    };
    let _peer_may_be_gone = timeout(LINGER, read_out).await;
}

/// A stream that can be recovered after hyper has dropped it. Its lock never blocks: the [`StreamHandle`] uses the
/// stream only after this is dropped.
#[derive(Debug)]
pub(super) struct RecoverableStream(Arc<Mutex<TcpStream>>);

/// The handle that recovers a [`RecoverableStream`] stream.
#[derive(Debug)]
pub(super) struct StreamHandle(Arc<Mutex<TcpStream>>);

// === impl RecoverableStream ===

impl RecoverableStream {
    pub(super) fn new(stream: TcpStream) -> (Self, StreamHandle) {
        let shared = Arc::new(Mutex::new(stream));
        (Self(Arc::clone(&shared)), StreamHandle(shared))
    }
}

impl AsyncRead for RecoverableStream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.0.lock()).poll_read(cx, buf)
    }
}

impl AsyncWrite for RecoverableStream {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut *self.0.lock()).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut *self.0.lock()).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.0.lock().is_write_vectored()
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.0.lock()).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.0.lock()).poll_shutdown(cx)
    }
}

// === impl StreamHandle ===

impl StreamHandle {
    /// The stream, unless it is still in use.
    pub(super) fn take_back(self) -> Option<TcpStream> {
        let stream = Arc::into_inner(self.0)?;
        Some(stream.into_inner())
    }
}
