//! The TLS handshake of an internal connection, on both sides.
//!
//! Each handshake takes the process's newest identity, and resumes no session. So it always checks the peer's
//! certificate against the authorities of that moment.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::rustls::crypto::{CryptoProvider, aws_lc_rs};
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::sign::SingleCertAndKey;
use tokio_rustls::rustls::{self, ClientConfig, CommonState, RootCertStore, ServerConfig};
use tokio_rustls::{TlsAcceptor, TlsConnector};
use tower::BoxError;

use crate::explain::{certificate_fault, explain};
use crate::link::{Caller, Link};
use crate::{COORDINATOR_NAME, Certificate, Credentials, Identity, Peer, now};

/// Timeout of a server's handshake. It takes milliseconds, or a second while provers use every core.
/// Without a timeout, a silent peer would keep its connection forever.
const HANDSHAKE_MAX: Duration = Duration::from_secs(5);

/// How long a server keeps reading after a failed handshake. Closing earlier would reset the connection, and the
/// client would miss the alert with the cause.
const LINGER: Duration = Duration::from_secs(1);

/// What a client shows and trusts.
#[derive(Clone, Debug)]
pub(crate) enum ClientTls {
    /// A process of the cluster.
    Member(Arc<Credentials>, Purpose),
    /// A process that has only the authorities of a join token.
    Joining(Vec<Certificate>),
}

/// What a process wants from the coordinator that it dials.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Any call. It waits until the process knows which coordinators to refuse.
    Work,
    /// The list of certificates to refuse.
    Denylist,
    /// One greeting of a coordinator that an operator adds, and that may have been removed before.
    Newcomer,
}

/// A failed handshake, in words that say what to do. Callers log only the outermost error.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Explained(String, #[source] io::Error);

/// Makes the server's handshake. A client certificate is optional, but must belong to this cluster.
pub(crate) async fn accept<S: AsyncRead + AsyncWrite + Unpin>(
    credentials: Arc<Credentials>,
    stream: S,
    address: Option<IpAddr>,
) -> Option<Link<S>> {
    let identity = credentials.identity();
    let acceptor = TlsAcceptor::from(Arc::new(server(&identity).ok()?));
    let accepted = timeout(HANDSHAKE_MAX, acceptor.accept(stream).into_fallible());
    match accepted.await.ok()? {
        Ok(stream) => {
            let peer = peer_of(stream.get_ref().1, &identity);
            Some(Link::watched(
                stream.into(),
                credentials,
                identity,
                Caller { peer, address },
            ))
        }
        Err((error, mut stream)) => {
            credentials.complain(address, &certificate_fault(&error)?);
            let _closed =
                timeout(LINGER, tokio::io::copy(&mut stream, &mut tokio::io::sink())).await;
            None
        }
    }
}

/// Makes the client's handshake with a coordinator.
pub(crate) async fn connect(
    tls: ClientTls,
    stream: TcpStream,
) -> Result<Link<TcpStream>, BoxError> {
    let address = stream.peer_addr().ok().map(|address| address.ip());
    let (credentials, purpose) = match tls {
        ClientTls::Member(credentials, purpose) => (credentials, purpose),
        ClientTls::Joining(authorities) => {
            let stream = open(client(&authorities, None)?, stream).await?;
            return Ok(Link::unwatched(stream.into()));
        }
    };
    let identity = credentials.identity();
    let opened = open(client(identity.authorities(), Some(&identity))?, stream).await;
    let mut stream = opened.inspect_err(|error| {
        if let Some(fault) = certificate_fault(&**error) {
            credentials.complain(address, &fault);
        }
    })?;
    let peer = peer_of(stream.get_ref().1, &identity);
    let peer = peer.ok_or("the other side's certificate names no process of the cluster")?;
    // TLS 1.3 would report our own certificate's end only after the first call has begun. The handshake was still
    // made, so that the other side's log has the cause too.
    let has_expired = now() >= identity.certificate().expires_at();
    if purpose == Purpose::Work && !has_expired {
        credentials.calls_released().await;
    }
    let refusal = match purpose {
        _ if has_expired => credentials.refusal(identity.facts()),
        Purpose::Newcomer => credentials.final_refusal(&peer.facts),
        Purpose::Work | Purpose::Denylist => credentials.refusal(&peer.facts),
    };
    if let Some(refusal) = refusal {
        credentials.complain(address, &refusal);
        let _closed = stream.shutdown().await;
        return Err(refusal.into());
    }
    if purpose == Purpose::Newcomer {
        return Ok(Link::unwatched(stream.into()));
    }
    let peer = Some(peer);
    Ok(Link::watched(
        stream.into(),
        credentials,
        identity,
        Caller { peer, address },
    ))
}

async fn open(
    settings: ClientConfig,
    stream: TcpStream,
) -> Result<tokio_rustls::client::TlsStream<TcpStream>, BoxError> {
    let name = ServerName::try_from(COORDINATOR_NAME)?;
    let opened = TlsConnector::from(Arc::new(settings)).connect(name, stream);
    opened.await.map_err(|error| match explain(&error) {
        Some(words) => Explained(words, error).into(),
        None => error.into(),
    })
}

fn peer_of(connection: &CommonState, identity: &Identity) -> Option<Arc<Peer>> {
    let certificate = Certificate::from_der(connection.peer_certificates()?.first()?)?;
    Peer::new(certificate, identity.authorities()).map(Arc::new)
}

fn server(identity: &Identity) -> Result<ServerConfig, BoxError> {
    let roots = Arc::new(roots(identity.authorities()));
    let clients = WebPkiClientVerifier::builder_with_provider(roots, provider());
    let mut settings = ServerConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(clients.allow_unauthenticated().build()?)
        .with_cert_resolver(Arc::new(SingleCertAndKey::from(identity.signer())));
    settings.alpn_protocols = vec![b"h2".to_vec()];
    settings.send_tls13_tickets = 0;
    Ok(settings)
}

fn client(
    authorities: &[Certificate],
    own: Option<&Identity>,
) -> Result<ClientConfig, rustls::Error> {
    let builder = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots(authorities));
    let mut settings = match own {
        Some(own) => {
            builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(own.signer())))
        }
        None => builder.with_no_client_auth(),
    };
    settings.alpn_protocols = vec![b"h2".to_vec()];
    Ok(settings)
}

fn roots(authorities: &[Certificate]) -> RootCertStore {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(authorities.iter().map(|it| it.der.clone()));
    roots
}

fn provider() -> Arc<CryptoProvider> {
    Arc::new(aws_lc_rs::default_provider())
}
