//! One attempt to deliver an event: resolve the name, check the addresses, connect, send, and read
//! the status.
//!
//! It follows no redirects, uses no proxy, sends no cookies or credentials, and discards the
//! response body. Each connection is used once.

use std::fmt;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use aureole_ledger::{Failure, TenantId};
use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::header::{CONNECTION, CONTENT_TYPE, HOST, HeaderValue, RETRY_AFTER, USER_AGENT};
use hyper::{Request, Response, client::conn::http1};
use hyper_util::rt::TokioIo;
use thiserror::Error;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, pem::PemObject as _};
use tokio_rustls::rustls::{self, ClientConfig, RootCertStore, crypto::aws_lc_rs};
use tokio_util::task::AbortOnDropHandle;
use url::Host;

use crate::guard::{Denied, Rules, Target};
use crate::limits::{
    ADDRESSES_TRIED_MAX, ANSWER_BYTES_MAX, ANSWER_END_MAX, ANSWER_FIELDS_MAX, ATTEMPT_MAX,
    CHECK_MAX, RETRY_AFTER_MAX,
};
use crate::resolve::{Resolve, ResolveError};
use crate::sign::SigningKey;

/// Makes attempts.
#[derive(Clone)]
pub struct Sender {
    rules: Arc<Rules>,
    resolver: Arc<dyn Resolve>,
    tls: TlsConnector,
    patience: Duration,
    /// The tenant that look-ups count for.
    tenant: TenantId,
}

/// What is sent.
#[derive(Clone, Debug)]
pub struct Notification<'a> {
    /// Names the event over all attempts; holds no full stop.
    pub id: &'a str,
    /// JSON.
    pub body: Bytes,
    /// Each signs it.
    pub keys: &'a [SigningKey],
}

/// Why an attempt did not succeed.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum SendError {
    /// The receiver may not be reached.
    #[error("the URL of the webhook is not allowed")]
    Denied(#[from] Denied),
    /// No connection.
    #[error("cannot connect to {address}")]
    Connect {
        /// The last address that was tried.
        address: SocketAddr,
        /// The cause.
        #[source]
        source: io::Error,
    },
    /// No TLS: most often a certificate that is not good for the name.
    #[error("the TLS connection to {name} failed")]
    Tls {
        /// The name that was asked for.
        name: String,
        /// The cause.
        #[source]
        source: io::Error,
    },
    /// The answer is no HTTP, or larger than any.
    #[error("the receiver did not send a valid HTTP response")]
    Answer(#[source] hyper::Error),
    /// No answer in time.
    #[error("the receiver did not answer within {} ms", limit.as_millis())]
    Timeout {
        /// How long an attempt may take.
        limit: Duration,
    },
    /// An answer without success, such as a redirect.
    #[error("the receiver answered {status}")]
    Status {
        /// The status.
        status: u16,
        /// How long the receiver asks to be left alone.
        retry_after: Option<Duration>,
    },
}

/// Why a file of authorities cannot be used.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum TrustError {
    /// The algorithms of this build allow no version of TLS.
    #[error("TLS cannot be set up")]
    Tls(#[from] rustls::Error),
    /// It cannot be read, or is no PEM.
    #[error("{path}: {reason}")]
    File {
        /// The file.
        path: PathBuf,
        /// What is wrong with it.
        reason: String,
    },
    /// It holds no certificate.
    #[error("{path} has no certificate")]
    Empty {
        /// The file.
        path: PathBuf,
    },
}

/// The head of an answer, and what its body comes by.
type Answer = (Response<Incoming>, AbortOnDropHandle<()>);

// === impl Sender ===

impl Sender {
    /// A sender that trusts the public authorities, the machine's and, where a file is given, those in it.
    ///
    /// # Errors
    /// [`TrustError`] when the file cannot be used.
    pub fn new(
        rules: Rules,
        resolver: Arc<dyn Resolve>,
        authorities: Option<&Path>,
    ) -> Result<Self, TrustError> {
        let mut roots = RootCertStore::empty();
        roots.extend(webpki_roots::TLS_SERVER_ROOTS.iter().cloned());
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        if let Some(path) = authorities {
            add_file(&mut roots, path)?;
        }
        let config = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots)
            .with_no_client_auth();
        Ok(Self {
            rules: Arc::new(rules),
            resolver,
            tls: TlsConnector::from(Arc::new(config)),
            patience: ATTEMPT_MAX,
            tenant: TenantId::default(),
        })
    }

    /// The same sender, whose look-ups count for another tenant.
    pub(crate) fn of(&self, tenant: &TenantId) -> Self {
        Self {
            tenant: tenant.clone(),
            ..self.clone()
        }
    }

    /// The same sender with another limit on an attempt's time.
    #[must_use]
    pub fn with_patience(mut self, patience: Duration) -> Self {
        self.patience = patience;
        self
    }

    /// Checks a URL and where it leads now, without a connection.
    ///
    /// # Errors
    /// [`Denied`]: what is wrong with it, as a stranger may know it.
    pub async fn check(&self, url: &str) -> Result<(), Denied> {
        let target = self.rules.target(url)?;
        let limit = self.patience.min(CHECK_MAX);
        let found = tokio::time::timeout(limit, self.look_up(&target)).await;
        let found = found.unwrap_or_else(|_| {
            Err(Denied::Unresolved {
                reason: "the resolver does not answer".to_owned(),
            })
        });
        found.map(drop).map_err(|denied| target.told(denied))
    }

    /// Makes one attempt; answers with the status of a success.
    ///
    /// # Errors
    /// [`SendError`]. Whether the receiver has the notification is certain only for a success.
    pub async fn send(&self, url: &str, notification: &Notification<'_>) -> Result<u16, SendError> {
        let limit = self.patience;
        let attempt = tokio::time::timeout(limit, self.attempt(url, notification)).await;
        let (response, _connection) = attempt.map_err(|_| SendError::Timeout { limit })??;
        let status = response.status();
        let retry_after = response.headers().get(RETRY_AFTER).and_then(retry_after);
        // What came of it is known; the rest is politeness, and bounded like everything.
        let rest = tokio::time::timeout(ANSWER_END_MAX, drain(response.into_body()));
        drop(rest.await);
        if status.is_success() {
            Ok(status.as_u16())
        } else {
            Err(SendError::Status {
                status: status.as_u16(),
                retry_after,
            })
        }
    }

    async fn attempt(
        &self,
        url: &str,
        notification: &Notification<'_>,
    ) -> Result<Answer, SendError> {
        let target = self.rules.target(url)?;
        let addresses = self.look_up(&target).await?;
        let stream = connect(&addresses, target.port).await?;
        let request = request(&target, notification)?;
        if !target.tls {
            return post(stream, request).await;
        }
        let name = server_name(&target.host)?;
        let tls = self.tls.connect(name, stream).await;
        let stream = tls.map_err(|source| SendError::Tls {
            name: target.host.to_string(),
            source,
        })?;
        post(stream, request).await
    }

    /// The addresses that a target leads to now, each of them allowed.
    async fn look_up(&self, target: &Target) -> Result<Vec<IpAddr>, Denied> {
        let addresses = match (&target.host, target.address()) {
            (_, Some(address)) => vec![address],
            (host, None) => {
                let name = host.to_string();
                let found = self
                    .resolver
                    .resolve(&self.tenant, &name, target.port)
                    .await;
                found.map_err(|error| match error {
                    ResolveError::Busy { max } => Denied::Busy { max },
                    error => Denied::Unresolved {
                        reason: error.to_string(),
                    },
                })?
            }
        };
        self.rules.addresses(target, &addresses)?;
        Ok(addresses)
    }
}

impl fmt::Debug for Sender {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sender")
            .field("rules", &self.rules)
            .finish_non_exhaustive()
    }
}

// === impl SendError ===

impl SendError {
    /// The failure as the ledger notes it.
    pub fn failure(&self) -> Failure {
        match self {
            Self::Denied(Denied::Unresolved { .. }) => Failure::Unresolved,
            // The check was not made, so this is not a failure of the receiver.
            Self::Denied(Denied::Busy { .. }) => Failure::Unattempted,
            Self::Denied(_) => Failure::Denied,
            Self::Connect { .. } => Failure::Connect,
            Self::Tls { .. } => Failure::Tls,
            Self::Answer(_) => Failure::Answer,
            Self::Timeout { .. } => Failure::Timeout,
            Self::Status { status, .. } => Failure::Status(*status),
        }
    }

    /// How long the receiver asks to be left alone.
    pub(crate) const fn retry_after(&self) -> Option<Duration> {
        match self {
            Self::Status { retry_after, .. } => *retry_after,
            _ => None,
        }
    }
}

/// Connects to one of the addresses that were checked, and to no other.
async fn connect(addresses: &[IpAddr], port: u16) -> Result<TcpStream, SendError> {
    let mut last = None;
    for &address in addresses.iter().take(ADDRESSES_TRIED_MAX) {
        let address = SocketAddr::new(address, port);
        match TcpStream::connect(address).await {
            Ok(stream) => return Ok(stream),
            Err(source) => last = Some(SendError::Connect { address, source }),
        }
    }
    Err(last.unwrap_or_else(|| {
        SendError::Denied(Denied::Unresolved {
            reason: "it has no address".to_owned(),
        })
    }))
}

fn server_name(host: &Host<String>) -> Result<ServerName<'static>, SendError> {
    let name = match host {
        Host::Domain(name) => ServerName::try_from(name.trim_end_matches('.').to_owned()).ok(),
        Host::Ipv4(address) => Some(ServerName::from(IpAddr::from(*address))),
        Host::Ipv6(address) => Some(ServerName::from(IpAddr::from(*address))),
    };
    name.ok_or_else(|| {
        SendError::Denied(Denied::NoUrl {
            reason: format!("TLS does not support the host name {host}"),
        })
    })
}

fn request(
    target: &Target,
    notification: &Notification<'_>,
) -> Result<Request<Full<Bytes>>, SendError> {
    let path = match target.url.query() {
        Some(query) => format!("{}?{query}", target.url.path()),
        None => target.url.path().to_owned(),
    };
    let host = match target.url.port() {
        Some(port) => format!("{}:{port}", target.host),
        None => target.host.to_string(),
    };
    let seconds = wall_seconds();
    let signature = SigningKey::sign_with(
        notification.keys,
        notification.id,
        seconds,
        &notification.body,
    );
    let request = Request::post(path)
        .header(HOST, host)
        .header(CONTENT_TYPE, "application/json")
        .header(
            USER_AGENT,
            concat!("aureole-webhooks/", env!("CARGO_PKG_VERSION")),
        )
        .header(CONNECTION, "close")
        .header("webhook-id", notification.id)
        .header("webhook-timestamp", seconds)
        .header("webhook-signature", signature)
        .body(Full::new(notification.body.clone()));
    request.map_err(|error| {
        SendError::Denied(Denied::NoUrl {
            reason: error.to_string(),
        })
    })
}

/// The time that is signed. Receivers compare it with their own clocks and refuse what is minutes off: the
/// ledger's time, which never goes back and may stand still with the cluster, is not it.
fn wall_seconds() -> u64 {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
    // A clock before 1970 is not set: no receiver takes that for now.
    since.map_or(0, |since| since.as_secs())
}

async fn post<S>(stream: S, request: Request<Full<Bytes>>) -> Result<Answer, SendError>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let (mut sender, connection) = http1::Builder::new()
        .max_buf_size(ANSWER_BYTES_MAX)
        .max_headers(ANSWER_FIELDS_MAX)
        .handshake(TokioIo::new(stream))
        .await
        .map_err(SendError::Answer)?;
    let connection = tokio::spawn(async move {
        if let Err(error) = connection.await {
            tracing::debug!(%error, "a receiver's connection ended");
        }
    });
    // Dropped with the attempt: a receiver that neither answers nor closes holds no socket.
    let connection = AbortOnDropHandle::new(connection);
    let response = sender.send_request(request).await;
    Ok((response.map_err(SendError::Answer)?, connection))
}

/// Reads a `Retry-After`: seconds, or the date from which on the receiver answers again.
fn retry_after(field: &HeaderValue) -> Option<Duration> {
    let text = field.to_str().ok()?.trim();
    let wait = match text.parse() {
        Ok(seconds) => Duration::from_secs(seconds),
        Err(_) => httpdate::parse_http_date(text)
            .ok()?
            .duration_since(SystemTime::now())
            .unwrap_or_default(),
    };
    Some(wait.min(RETRY_AFTER_MAX))
}

/// Reads an answer's body up to the limit and forgets it.
async fn drain(mut body: Incoming) {
    let mut left = ANSWER_BYTES_MAX;
    while let Some(Ok(frame)) = body.frame().await {
        let bytes = frame.data_ref().map_or(0, Bytes::len);
        match left.checked_sub(bytes) {
            Some(rest) => left = rest,
            None => return,
        }
    }
}

fn add_file(roots: &mut RootCertStore, path: &Path) -> Result<(), TrustError> {
    let failed = |reason: String| TrustError::File {
        path: path.to_owned(),
        reason,
    };
    let pem = aureole_text::read(path).map_err(|error| failed(error.to_string()))?;
    let mut count = 0;
    for certificate in CertificateDer::pem_slice_iter(pem.as_bytes()) {
        let certificate = certificate.map_err(|error| failed(error.to_string()))?;
        roots
            .add(certificate)
            .map_err(|error| failed(error.to_string()))?;
        count += 1;
    }
    if count == 0 {
        return Err(TrustError::Empty {
            path: path.to_owned(),
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, SystemTime};

    use hyper::header::HeaderValue;

    use super::retry_after;
    use crate::limits::RETRY_AFTER_MAX;

    fn read(text: &str) -> Option<Duration> {
        HeaderValue::from_str(text)
            .ok()
            .as_ref()
            .and_then(retry_after)
    }

    #[test]
    fn a_retry_after_is_seconds_or_a_date_and_has_a_limit() {
        assert_eq!(read("120"), Some(Duration::from_secs(120)));
        let hour = Duration::from_secs(60 * 60);
        let later = read(&httpdate::fmt_http_date(SystemTime::now() + hour));
        assert!(
            later.is_some_and(|wait| wait <= hour && wait > hour / 2),
            "{later:?}"
        );
        assert_eq!(read("Sun, 06 Nov 1994 08:49:37 GMT"), Some(Duration::ZERO));
        assert_eq!(read("999999999999"), Some(RETRY_AFTER_MAX));
        for bad in ["", "-1", "soon", "1.5"] {
            assert_eq!(read(bad), None, "{bad:?}");
        }
    }
}
