//! An internal connection, which ends when its peer's certificate is no longer accepted.
//!
//! TLS checks a certificate only once, and a worker keeps its connection for months.

use std::io;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::{BoxFuture, FutureExt as _, MaybeDone, maybe_done, pending};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::sleep;
use tokio_rustls::TlsStream;
use tokio_util::either::Either;
use tonic::transport::server::Connected;

use crate::explain::certificate_fault;
use crate::{Credentials, Identity, Peer};

/// How often a connection checks its certificates.
const CHECK_EVERY: Duration = Duration::from_millis(500);

/// How long a connection stays open after its peer was refused. Its calls are refused meanwhile, which tells the peer
/// the cause.
const REFUSED_GRACE: Duration = Duration::from_secs(1);

/// How long a connection stays open after this process got a new identity. Its own new calls take a new connection at
/// once. Streams, long waits and the calls of its peers are cut, and their callers repeat them.
const REPLACED_GRACE: Duration = Duration::from_secs(10);

/// A connection between two processes of a cluster.
pub struct Link<S> {
    stream: Either<S, Box<TlsStream<S>>>,
    credentials: Option<Arc<Credentials>>,
    caller: Caller,
    /// Resolves to the reason for which the connection must end.
    end: MaybeDone<BoxFuture<'static, String>>,
}

/// The extension of each request that tells who made its connection.
#[derive(Clone, Debug, Default)]
pub struct Caller {
    /// `None` without a certificate.
    pub peer: Option<Arc<Peer>>,
    /// Where the connection came from.
    pub address: Option<IpAddr>,
}

// === impl Link ===

impl<S> Link<S> {
    pub(crate) fn plain(stream: S) -> Self {
        Self::new(Either::Left(stream))
    }

    /// For one call: of a process that joins with a token, or to a coordinator that is being added.
    pub(crate) fn unwatched(stream: TlsStream<S>) -> Self {
        Self::new(Either::Right(Box::new(stream)))
    }

    fn new(stream: Either<S, Box<TlsStream<S>>>) -> Self {
        Self {
            stream,
            credentials: None,
            caller: Caller::default(),
            end: maybe_done(pending().boxed()),
        }
    }

    /// A connection between two processes, made while this one had the identity `own`.
    pub(crate) fn watched(
        stream: TlsStream<S>,
        credentials: Arc<Credentials>,
        own: Arc<Identity>,
        caller: Caller,
    ) -> Self {
        let is_client = matches!(stream, TlsStream::Client(_));
        let mut link = Self::unwatched(stream);
        if let Some(peer) = caller.peer.clone() {
            let open = credentials.sightings().note(&peer, caller.address);
            let (credentials, address) = (Arc::clone(&credentials), caller.address);
            let end = async move {
                let _open = open;
                let mut outdated_for = Duration::ZERO;
                while outdated_for <= REPLACED_GRACE {
                    if let Some(refusal) = credentials.refusal(&peer.facts) {
                        credentials.complain(address, &refusal);
                        sleep(REFUSED_GRACE).await;
                        return refusal;
                    }
                    let current = credentials.identity();
                    // A server cannot tell its clients to move, so new authorities alone end no connection there.
                    if current.certificate() != own.certificate()
                        || (is_client && !Arc::ptr_eq(&current, &own))
                    {
                        outdated_for += CHECK_EVERY;
                    }
                    sleep(CHECK_EVERY).await;
                }
                "this process has new certificate files".to_owned()
            };
            link.end = maybe_done(end.boxed());
        }
        (link.credentials, link.caller) = (Some(credentials), caller);
        link
    }

    /// Fails once the connection must end.
    fn check(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        let _ready = self.end.poll_unpin(cx);
        match Pin::new(&mut self.end).output_mut() {
            Some(reason) => Err(io::Error::new(
                io::ErrorKind::ConnectionAborted,
                reason.clone(),
            )),
            None => Ok(()),
        }
    }
}

impl<S> Connected for Link<S> {
    type ConnectInfo = Caller;

    fn connect_info(&self) -> Caller {
        self.caller.clone()
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncRead for Link<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.check(cx)?;
        let read = Pin::new(&mut self.stream).poll_read(cx, buf);
        // A server refuses a client's certificate after the client's handshake has ended. HTTP/2 then reports only
        // that the call was cancelled.
        if let (Poll::Ready(Err(error)), Some(credentials)) = (&read, &self.credentials)
            && let Some(fault) = certificate_fault(error)
        {
            credentials.complain(self.caller.address, &fault);
        }
        read
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncWrite for Link<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.check(cx)?;
        Pin::new(&mut self.stream).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.check(cx)?;
        Pin::new(&mut self.stream).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

impl<S> std::fmt::Debug for Link<S> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Link")
            .field("caller", &self.caller)
            .finish_non_exhaustive()
    }
}
