//! One connection: HTTP/1.1 or HTTP/2, with or without TLS, and with a deadline for everything that a
//! peer can delay.
//!
//! hyper's own header timeout covers HTTP/1 once the protocol is known. It misses a peer that sends
//! nothing, opens no HTTP/2 stream, or does not read its response. This module covers those cases.
//! The first request must arrive within [`Config::head_timeout`]. After that, the connection is
//! closed when it has had no active request for [`Config::idle_timeout`], and dropped if closing
//! takes longer than [`Config::flush_time_max`]. Frames that are not requests do not reset these
//! timers.

use std::{convert::Infallible, io, net::IpAddr, pin::pin, time::Duration};

use axum::{Router, body::Body};
use hyper::{Request, body::Incoming, service::service_fn};
use hyper_util::{
    rt::{TokioExecutor, TokioIo, TokioTimer},
    server::conn::auto,
};
use tokio::{net::TcpStream, sync::watch, task::coop::unconstrained, time::timeout};
use tokio_rustls::{TlsAcceptor, server::TlsStream};
use tokio_util::{either::Either, sync::CancellationToken};
use tower::ServiceExt as _;

use super::{
    linger::{RecoverableStream, StreamHandle, linger},
    slots::Slot,
    stream::{Streaming, hold},
    tls,
};
use crate::{Config, client_address::Peer, limits, tenant_connections::ConnectionUsers};

/// A connection after its handshake, if it has one.
type Stream = Either<RecoverableStream, Box<TlsStream<RecoverableStream>>>;

/// A connection, the handle that recovers its socket, and the router for its requests.
type Opened = (Stream, StreamHandle, Router);

/// The state shared by all connections.
#[derive(Clone)]
pub(super) struct Connections {
    builder: auto::Builder<TokioExecutor>,
    router: Router,
    tls: Option<TlsAcceptor>,
    stopping: CancellationToken,
    dropping: CancellationToken,
    head_max: Duration,
    idle_max: Duration,
    flush_max: Duration,
    stall_max: Duration,
}

/// The requests of a connection.
#[derive(Clone, Debug)]
struct Activity(watch::Sender<Requests>);

#[derive(Clone, Copy, Debug, Default)]
struct Requests {
    active: u32,
    /// Whether the connection has had a request.
    begun: bool,
}

/// Counts one request as active until it is dropped.
#[derive(Debug)]
struct ActiveRequest(Activity);

/// How a connection ended.
enum Ended {
    /// hyper or the peer ended the connection.
    Itself,
    /// The gateway dropped it at a deadline.
    Dropped,
}

// === impl Connections ===

impl Connections {
    pub(super) fn new(router: Router, config: &Config, stopping: CancellationToken) -> Self {
        let mut builder = auto::Builder::new(TokioExecutor::new());
        builder
            .http1()
            .timer(TokioTimer::new())
            // This timeout also runs between two requests.
            .header_read_timeout(config.idle_timeout)
            .max_buf_size(limits::HEAD_MAX as usize)
            .max_headers(limits::HEADERS_MAX as usize);
        builder
            .http2()
            .timer(TokioTimer::new())
            // Pings detect a vanished peer even when there is no other traffic.
            .keep_alive_interval(config.heartbeat)
            .keep_alive_timeout(config.stream_stall_max)
            .max_concurrent_streams(limits::STREAMS_MAX)
            .max_header_list_size(limits::HEAD_MAX)
            .max_pending_accept_reset_streams(limits::RESETS_MAX)
            .max_local_error_reset_streams(limits::REFUSALS_MAX)
            .initial_connection_window_size(limits::WINDOW)
            .initial_stream_window_size(limits::WINDOW);
        Self {
            builder,
            router,
            tls: config
                .tls
                .as_ref()
                .map(|it| tls::acceptor(it, &["h2", "http/1.1"])),
            stopping,
            dropping: CancellationToken::new(),
            head_max: config.head_timeout,
            idle_max: config.idle_timeout,
            flush_max: config.flush_time_max,
            stall_max: config.stream_stall_max,
        }
    }

    /// Ends every connection at once.
    pub(super) fn drop_all(&self) {
        self.dropping.cancel();
    }

    /// Serves one connection until it ends, then frees its slot.
    pub(super) fn run(
        &self,
        stream: TcpStream,
        peer: IpAddr,
        slot: Slot,
    ) -> impl Future<Output = ()> + Send + 'static {
        let this = self.clone();
        async move {
            this.serve(stream, peer).await;
            drop(slot);
        }
    }

    async fn serve(self, stream: TcpStream, peer: IpAddr) {
        // Responses are small and written at once, so Nagle's algorithm would only delay them.
        if let Err(error) = stream.set_nodelay(true) {
            tracing::debug!(%error, "the connection went away at once");
            return;
        }
        let opened = match &self.tls {
            Some(acceptor) => tokio::select! {
                () = self.stopping.cancelled() => return,
                opened = timeout(self.head_max, self.handshake(acceptor, stream)) => {
                    opened.unwrap_or_else(|late| Err(late.into()))
                }
            },
            None => Ok(plain(stream, self.router.clone())),
        };
        let (stream, handle, router) = match opened {
            Ok(opened) => opened,
            Err(error) => return tracing::debug!(%error, %peer, "a TLS handshake failed"),
        };
        let ended = self.drive(stream, router, peer).await;
        if let (Ended::Itself, Some(stream)) = (ended, handle.take_back()) {
            tokio::select! {
                () = self.dropping.cancelled() => {}
                () = linger(stream) => {}
            }
        }
    }

    /// Makes the handshake. A client without TLS gets a router that only says so.
    async fn handshake(&self, acceptor: &TlsAcceptor, stream: TcpStream) -> io::Result<Opened> {
        if !tls::begins_handshake(&stream).await? {
            return Ok(plain(stream, tls::refusing_plain_http()));
        }
        let (stream, handle) = RecoverableStream::new(stream);
        let stream = Box::new(acceptor.accept(stream).await?);
        Ok((Either::Right(stream), handle, self.router.clone()))
    }

    async fn drive(&self, stream: Stream, router: Router, peer: IpAddr) -> Ended {
        let activity = Activity(watch::Sender::new(Requests::default()));
        let stall_max = self.stall_max;
        let service = service_fn({
            let activity = activity.clone();
            let users = ConnectionUsers::default();
            move |mut request: Request<Incoming>| {
                request.extensions_mut().insert(Peer(peer));
                request.extensions_mut().insert(users.clone());
                let (router, active) = (router.clone(), activity.begin());
                async move {
                    let Ok(mut response) = router.oneshot(request.map(Body::new)).await;
                    if let Some(streaming) = response.extensions_mut().remove::<Streaming>() {
                        let held = (active, streaming);
                        response = response.map(|body| hold(body, held, stall_max));
                    }
                    Ok::<_, Infallible>(response)
                }
            }
        });
        let mut connection = pin!(self.builder.serve_connection(TokioIo::new(stream), service));
        let mut ending = false;
        loop {
            let patience = match ending {
                true => self.flush_max,
                false => self.idle_max,
            };
            tokio::select! {
                biased;
                () = self.dropping.cancelled() => return Ended::Dropped,
                ended = connection.as_mut() => {
                    if let Err(error) = ended {
                        tracing::debug!(error = &*error, "a connection ended early");
                    }
                    return Ended::Itself;
                }
                () = self.stopping.cancelled(), if !ending => {}
                // An endless stream of frames uses up tokio's cooperative budget. Without
                // `unconstrained`, the timer would then never fire.
                () = unconstrained(activity.idle_for(self.head_max, patience)) => {
                    if ending {
                        return Ended::Dropped;
                    }
                }
            }
            ending = true;
            connection.as_mut().graceful_shutdown();
        }
    }
}

fn plain(stream: TcpStream, router: Router) -> Opened {
    let (stream, handle) = RecoverableStream::new(stream);
    (Either::Left(stream), handle, router)
}

// === impl Activity ===

impl Activity {
    fn begin(&self) -> ActiveRequest {
        self.0.send_modify(|requests| {
            requests.active = requests.active.saturating_add(1);
            requests.begun = true;
        });
        ActiveRequest(self.clone())
    }

    /// Resolves after a continuous idle period: `first` before the first request, `limit` after it.
    async fn idle_for(&self, first: Duration, limit: Duration) {
        let mut requests = self.0.subscribe();
        loop {
            let Requests { active, begun } = *requests.borrow_and_update();
            let limit = if begun { limit } else { first };
            // `self` holds a sender, so waiting for a change cannot fail.
            if active > 0 {
                let _open = requests.changed().await;
            } else if timeout(limit, requests.changed()).await.is_err() {
                return;
            }
        }
    }
}

impl Drop for ActiveRequest {
    fn drop(&mut self) {
        let Self(Activity(requests)) = self;
        requests.send_modify(|requests| requests.active = requests.active.saturating_sub(1));
    }
}
