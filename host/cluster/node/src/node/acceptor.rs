//! Accepts connections on the internal port and limits their number.
//!
//! Any peer that reaches the port can connect before it is authenticated. So one address gets at
//! most half of the slots, and a silent connection is closed. After `accept` fails, for example for
//! lack of file descriptors, the acceptor pauses. tonic would retry at once, on the threads that
//! answer Raft's heartbeats.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use aureole_gateway::network;
use futures::{Stream, stream};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, Sleep, sleep};
use tonic::transport::server::{Connected, TcpConnectInfo};

/// The pause after `accept` failed: file descriptors are freed when connections end.
const PAUSE: Duration = Duration::from_millis(200);

/// How long a peer may send nothing. An HTTP/2 peer answers the server's pings, which come every
/// two seconds with a timeout of three. But pings start only after the client's preface, so they
/// never catch a peer that shows no certificate and then stays silent.
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// Connections that wait in the kernel to be accepted: as many as a gateway serves.
const BACKLOG: u32 = 1024;

/// One permit of the total limit, and one of the limit for the peer's address.
type Permits = [OwnedSemaphorePermit; 2];

/// A connection that holds its permits until it is dropped.
#[derive(Debug)]
pub(super) struct Connection {
    stream: TcpStream,
    silence_max: Duration,
    /// Fires after `silence_max` without a read.
    silence: Pin<Box<Sleep>>,
    _permits: Permits,
}

struct Acceptor {
    listener: TcpListener,
    permits: Arc<Semaphore>,
    /// The semaphore of each address that has a connection.
    of_addresses: BTreeMap<IpAddr, Weak<Semaphore>>,
    of_address_max: usize,
    silence_max: Duration,
    /// Whether the last connection was refused, so that the warning is logged only once.
    full: bool,
}

/// Listens on an address. `[::]` means every address of both IP versions, or of IPv4 on a machine without IPv6.
pub(super) async fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    if address.ip() != Ipv6Addr::UNSPECIFIED {
        return TcpListener::bind(address).await;
    }
    let Ok(socket) = TcpSocket::new_v6() else {
        return TcpListener::bind((Ipv4Addr::UNSPECIFIED, address.port())).await;
    };
    socket2::SockRef::from(&socket).set_only_v6(false)?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// The stream of accepted connections, at most `most` at a time. Further ones are closed, and their
/// peers can try another member.
pub(super) fn incoming(
    listener: TcpListener,
    most: u32,
) -> impl Stream<Item = io::Result<Connection>> + Send {
    let acceptor = Acceptor::new(listener, most as usize, SILENCE_MAX);
    stream::unfold(acceptor, |mut acceptor| async move {
        let connection = acceptor.next().await;
        Some((Ok::<_, io::Error>(connection), acceptor))
    })
}

// === impl Acceptor ===

impl Acceptor {
    fn new(listener: TcpListener, most: usize, silence_max: Duration) -> Self {
        Self {
            listener,
            permits: Arc::new(Semaphore::new(most)),
            of_addresses: BTreeMap::new(),
            of_address_max: (most / 2).max(1),
            silence_max,
            full: false,
        }
    }

    async fn next(&mut self) -> Connection {
        loop {
            let (stream, peer) = match self.listener.accept().await {
                Ok(accepted) => accepted,
                // An aborted connection does not affect the others, so no pause is needed.
                Err(error) if error.kind() == io::ErrorKind::ConnectionAborted => continue,
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection on the internal port");
                    sleep(PAUSE).await;
                    continue;
                }
            };
            let Some(permits) = self.take(peer.ip()) else {
                if !self.full {
                    tracing::warn!(%peer, "refused a connection: the internal port is at its limit, in total or for this address");
                }
                self.full = true;
                continue;
            };
            self.full = false;
            // Heartbeats and verbs are small: waiting to fill a segment only delays them.
            if stream.set_nodelay(true).is_ok() {
                return Connection {
                    stream,
                    silence_max: self.silence_max,
                    silence: Box::pin(sleep(self.silence_max)),
                    _permits: permits,
                };
            }
        }
    }

    /// Takes permits for a peer, unless the total limit or its address's limit is reached.
    fn take(&mut self, peer: IpAddr) -> Option<Permits> {
        // Permits keep their address's semaphore alive. Forget addresses without connections.
        self.of_addresses
            .retain(|_, permits| permits.strong_count() > 0);
        let address = network(peer);
        let known = self.of_addresses.get(&address).and_then(Weak::upgrade);
        let of_address = known.unwrap_or_else(|| Arc::new(Semaphore::new(self.of_address_max)));
        self.of_addresses
            .insert(address, Arc::downgrade(&of_address));
        let of_all = Arc::clone(&self.permits).try_acquire_owned().ok()?;
        Some([of_all, of_address.try_acquire_owned().ok()?])
    }
}

// === impl Connection ===

impl Connected for Connection {
    type ConnectInfo = TcpConnectInfo;

    fn connect_info(&self) -> TcpConnectInfo {
        self.stream.connect_info()
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = &mut *self;
        let read = Pin::new(&mut this.stream).poll_read(cx, buf);
        if read.is_ready() {
            let until = Instant::now() + this.silence_max;
            this.silence.as_mut().reset(until);
            return read;
        }
        ready!(this.silence.as_mut().poll(cx));
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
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

#[cfg(test)]
mod tests {
    //! The connection limits and the silence timeout.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use std::pin::pin;

    use futures::StreamExt as _;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::time::timeout;

    use super::*;

    #[tokio::test]
    async fn a_connection_over_the_limit_is_closed_and_a_freed_slot_is_reused() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let mut acceptor = pin!(incoming(listener, 1));
        let _first = TcpStream::connect(address).await.unwrap();
        let connection = acceptor.next().await.unwrap().unwrap();
        let mut second = TcpStream::connect(address).await.unwrap();
        let mut bytes = Vec::new();
        let sent_away = tokio::select! {
            // A reset counts as closed too.
            _ended = second.read_to_end(&mut bytes) => true,
            _let_in = acceptor.next() => false,
        };
        assert!(sent_away, "two connections share one slot");
        drop(connection);
        let _third = TcpStream::connect(address).await.unwrap();
        acceptor.next().await.unwrap().unwrap();
    }

    #[tokio::test]
    async fn one_address_gets_at_most_half_of_the_slots() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut acceptor = Acceptor::new(listener, 8, SILENCE_MAX);
        let mut all = |peer: &str| -> Vec<Permits> {
            let peer = peer.parse().unwrap();
            std::iter::from_fn(|| acceptor.take(peer)).collect()
        };
        let held = all("203.0.113.9");
        assert_eq!(held.len(), 4);
        assert_eq!(all("203.0.113.9").len(), 0);
        assert_eq!(all("203.0.113.10").len(), 4);
        drop(held);
        assert_eq!(all("203.0.113.9").len(), 4);
    }

    #[tokio::test]
    async fn a_silent_peer_loses_its_connection() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let mut acceptor = Acceptor::new(listener, 1, Duration::from_millis(50));
        let mut peer = TcpStream::connect(address).await.unwrap();
        let mut connection = acceptor.next().await;
        peer.write_all(b"!").await.unwrap();
        assert_eq!(connection.read_u8().await.unwrap(), b'!');
        let silent = timeout(Duration::from_secs(60), connection.read_u8()).await;
        let ended = silent.unwrap().unwrap_err();
        assert_eq!(ended.kind(), io::ErrorKind::TimedOut);
    }
}
