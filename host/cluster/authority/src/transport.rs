//! Connections between the processes of a cluster: TLS, or plain on the loopback interface.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use aureole_channels::{Dial, DialError};
use aureole_consensus::MemberTls;
use aureole_gateway::limits;
use aureole_ledger::{CertificateId, Denylist};
use futures::{Stream, StreamExt as _};
use tokio::io::{AsyncRead, AsyncWrite};
use tonic::transport::server::{Connected, TcpConnectInfo};
use tonic::transport::{Channel, Server};

use super::handshake::{self, ClientTls, Purpose};
use super::{
    Certificate, Credentials, Endpoint, Guard, Identity, Link, Role, Token, lazy_channel, resolve,
};

/// The ping interval and timeout of an idle connection. A peer that is cut off is noticed within
/// their sum, long before TCP would notice.
const KEEPALIVE: Duration = Duration::from_secs(2);
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(3);

/// The ping timeout of a connection for blobs. A ping waits behind HTTP/2's window of 1 MiB: eight seconds at 1 Mbit/s.
const BULK_KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(9);

/// Most open streams on one connection: twice the requests and watchers that a gateway relays over
/// its single connection. By default tonic sets no limit, even for peers without a certificate.
const STREAMS_MAX: u32 = 2 * (limits::REQUESTS_MAX + limits::WATCHERS_MAX);

/// Most streams that may be reset for a peer's error before its connection is closed. Late bytes
/// for a refused call count too, and a gateway keeps its connection for weeks. By default tonic
/// sets no limit.
const FAULTS_MAX: usize = 10_000;

/// How this process connects to the others and accepts their connections.
#[derive(Clone, Debug)]
pub enum Transport {
    /// Without encryption or authentication: loopback only, by explicit choice.
    Plain,
    /// Mutually authenticated.
    Tls(Arc<Credentials>),
    /// One of the others, with a replacement for each address that it may connect to.
    Confined(Box<Self>, BTreeMap<String, String>),
    /// One of the others, for connections that carry blobs.
    Bulk(Box<Self>),
    /// One of the others, with this interval and timeout of pings.
    Pinged(Box<Self>, Duration, Duration),
    /// One of the others, for connections with this purpose.
    For(Box<Self>, Purpose),
}

/// Why a connection cannot be set up.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TransportError {
    /// The address is invalid.
    #[error("`{address}` is not a valid address: give HOST:PORT")]
    Address {
        /// The invalid address.
        address: String,
    },
    /// A connection without TLS would leave this machine.
    #[error(
        "{address} is not on the loopback interface: connections to other machines need TLS; turn \
         TLS on (tls.enabled) and see `aureole cluster init`"
    )]
    PlainNotLoopback {
        /// The address.
        address: String,
    },
    /// A trial would connect to a coordinator of the original cluster.
    #[error("{address} is not in cluster.routes: add the address to use in its place")]
    NoRoute {
        /// The address.
        address: String,
    },
}

// === impl Transport ===

impl Transport {
    /// Mutually authenticated connections with this identity.
    #[must_use]
    pub fn tls(identity: Identity) -> Self {
        Self::Tls(Arc::new(Credentials::new(identity)))
    }

    /// Connects only along these routes, if there are any. A restored ledger names the original's
    /// coordinators, and those would take the copy's messages for their peers'.
    #[must_use]
    pub fn confined_to(self, routes: &BTreeMap<String, String>) -> Self {
        match routes.is_empty() {
            true => self,
            false => Self::Confined(Box::new(self), routes.clone()),
        }
    }

    /// This process's credentials, if it uses TLS.
    #[must_use]
    pub fn credentials(&self) -> Option<&Arc<Credentials>> {
        match self {
            Self::Plain => None,
            Self::Tls(credentials) => Some(credentials),
            Self::Confined(inner, _)
            | Self::Bulk(inner)
            | Self::Pinged(inner, ..)
            | Self::For(inner, _) => inner.credentials(),
        }
    }

    /// A server for this process's services. Its connections must come from [`Self::accept`].
    #[must_use]
    pub fn server() -> Server {
        Server::builder()
            .http2_keepalive_interval(Some(KEEPALIVE))
            .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT))
            .max_concurrent_streams(STREAMS_MAX)
            .http2_max_local_error_reset_streams(Some(FAULTS_MAX))
    }

    /// Makes the handshake of each incoming connection. Each service's [`Guard`] decides about clients without a
    /// certificate.
    pub fn accept<S, I>(&self, incoming: I) -> impl Stream<Item = io::Result<Link<S>>> + use<S, I>
    where
        S: AsyncRead
            + AsyncWrite
            + Connected<ConnectInfo = TcpConnectInfo>
            + Send
            + Unpin
            + 'static,
        I: Stream<Item = io::Result<S>>,
    {
        let credentials = self.credentials().cloned();
        let handshakes = incoming.map(move |stream| {
            let credentials = credentials.clone();
            tokio::spawn(async move {
                let stream = stream.ok()?;
                let address = stream.connect_info().remote_addr().map(|it| it.ip());
                match credentials {
                    Some(credentials) => handshake::accept(credentials, stream, address).await,
                    None => Some(Link::plain(stream)),
                }
            })
        });
        // The listener limits the number of connections.
        let done = handshakes.buffer_unordered(usize::MAX);
        done.filter_map(|done| std::future::ready(done.ok().flatten().map(Ok)))
    }

    /// The endpoint of a coordinator.
    ///
    /// # Errors
    /// [`TransportError`]: the address is invalid or not allowed.
    pub fn endpoint(&self, address: &str) -> Result<Endpoint, TransportError> {
        match self {
            Self::Confined(inner, routes) => match routes.get(address) {
                Some(instead) => inner.endpoint(instead),
                None => Err(TransportError::NoRoute {
                    address: address.escape_debug().to_string(),
                }),
            },
            Self::Bulk(inner) => Ok(inner
                .endpoint(address)?
                .keep_alive(KEEPALIVE, BULK_KEEPALIVE_TIMEOUT)),
            Self::Pinged(inner, interval, timeout) => {
                Ok(inner.endpoint(address)?.keep_alive(*interval, *timeout))
            }
            Self::For(inner, purpose) => {
                let mut endpoint = inner.endpoint(address)?;
                if let Some(ClientTls::Member(_, its)) = &mut endpoint.tls {
                    *its = *purpose;
                }
                Ok(endpoint)
            }
            Self::Plain => {
                let loopback = is_loopback(address).ok_or_else(|| bad(address))?;
                if !loopback {
                    let address = address.to_owned();
                    return Err(TransportError::PlainNotLoopback { address });
                }
                endpoint(address, None)
            }
            Self::Tls(credentials) => endpoint(
                address,
                Some(ClientTls::Member(Arc::clone(credentials), Purpose::Work)),
            ),
        }
    }

    /// What a coordinator needs of this transport, if it has TLS.
    #[must_use]
    pub fn member_tls(&self) -> Option<Arc<dyn MemberTls>> {
        Some(Arc::new(OfMember {
            credentials: Arc::clone(self.credentials()?),
            newcomers: Self::For(Box::new(self.clone()), Purpose::Newcomer),
        }))
    }

    /// A guard that restricts a service to the given roles.
    #[must_use]
    pub fn guard(&self, allowed: &'static [Role]) -> Guard {
        Guard::new(self.credentials().cloned(), allowed)
    }
}

#[async_trait::async_trait]
impl Dial for Transport {
    fn channel(&self, address: &str) -> Result<Channel, DialError> {
        let endpoint = self.endpoint(address).map_err(|error| DialError {
            address: address.to_owned(),
            reason: error.to_string(),
        })?;
        Ok(lazy_channel(&endpoint))
    }

    fn generation(&self) -> u64 {
        self.credentials().map_or(0, |it| it.generation())
    }

    async fn resolve(&self, address: &str) {
        if let Ok(endpoint) = self.endpoint(address) {
            resolve(&endpoint).await;
        }
    }
}

#[derive(Debug)]
struct OfMember {
    credentials: Arc<Credentials>,
    newcomers: Transport,
}

impl MemberTls for OfMember {
    fn certificate(&self) -> CertificateId {
        self.credentials.identity().facts().id
    }

    fn follow(&self, denylist: &Denylist) {
        self.credentials.follow(denylist);
    }

    fn dial_newcomer(&self) -> Arc<dyn Dial> {
        Arc::new(self.newcomers.clone())
    }
}

/// The endpoint of a coordinator in a token's cluster, for a process that has no certificate yet.
pub fn enrolment_endpoint(address: &str, token: &Token) -> Result<Endpoint, TransportError> {
    let authorities = Certificate::all_in(token.authority()).unwrap_or_default();
    endpoint(address, Some(ClientTls::Joining(authorities)))
}

/// An endpoint with the cluster's standard timeouts.
fn endpoint(address: &str, tls: Option<ClientTls>) -> Result<Endpoint, TransportError> {
    if split(address).is_none() {
        return Err(bad(address));
    }
    // With `https`, tonic would add TLS of its own.
    let http = tonic::transport::Endpoint::from_shared(format!("http://{address}"));
    let http = http.map_err(|_| bad(address))?.keep_alive_while_idle(true);
    Ok(Endpoint { http, tls }.keep_alive(KEEPALIVE, KEEPALIVE_TIMEOUT))
}

/// Whether an address is on the loopback interface; `None` if it is invalid.
pub fn is_loopback(address: &str) -> Option<bool> {
    let (host, _) = split(address)?;
    if host == "localhost" {
        return Some(true);
    }
    Some(
        address
            .parse::<SocketAddr>()
            .is_ok_and(|address| address.ip().is_loopback()),
    )
}

/// Host and port of an address.
fn split(address: &str) -> Option<(&str, u16)> {
    let (host, port) = address.rsplit_once(':')?;
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b".-_[]:".contains(&byte);
    (!host.is_empty() && host.bytes().all(plain)).then_some((host, port.parse().ok()?))
}

fn bad(address: &str) -> TransportError {
    TransportError::Address {
        address: address.escape_debug().to_string(),
    }
}

#[cfg(test)]
mod tests {
    //! Plain connections are for loopback only, and invalid addresses are refused.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{Transport, TransportError, is_loopback};

    #[test]
    fn plain_connections_never_leave_the_machine() {
        for near in ["127.0.0.1:1", "127.9.9.9:1", "[::1]:1", "localhost:1"] {
            assert!(Transport::Plain.endpoint(near).is_ok(), "{near}");
        }
        for far in [
            "10.0.0.1:1",
            "example.com:1",
            "0.0.0.0:1",
            "localhost.example:1",
        ] {
            let refused = Transport::Plain.endpoint(far).unwrap_err();
            assert!(
                matches!(refused, TransportError::PlainNotLoopback { .. }),
                "{far}"
            );
        }
    }

    #[test]
    fn a_confined_transport_connects_only_along_its_routes() {
        let routes = [("127.0.0.1:1".to_owned(), "127.0.0.1:2".to_owned())];
        let confined = Transport::Plain.confined_to(&routes.into());
        assert_eq!(
            confined
                .endpoint("127.0.0.1:1")
                .unwrap()
                .http
                .uri()
                .port_u16(),
            Some(2)
        );
        let refused = confined.endpoint("127.0.0.1:3").unwrap_err();
        assert!(matches!(refused, TransportError::NoRoute { .. }));
    }

    #[test]
    fn invalid_addresses_are_refused() {
        for text in [
            "",
            "host",
            ":1",
            "host:99999",
            "a b:1",
            "user@host:1",
            "host/path:1",
        ] {
            let refused = Transport::Plain.endpoint(text).unwrap_err();
            assert!(matches!(refused, TransportError::Address { .. }), "{text}");
            assert_eq!(is_loopback(text), None, "{text}");
        }
    }
}
