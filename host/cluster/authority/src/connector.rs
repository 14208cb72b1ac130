//! Opens the TCP connection of every internal call. It dials a name's last known address, and looks the name up beside
//! the call.

use std::io;
use std::net::{IpAddr, Shutdown, SocketAddr};
use std::os::fd::AsFd as _;
use std::time::Duration;

use aureole_store::HostName;
use hyper_util::client::legacy::connect::{HttpConnector, dns};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tonic::transport::{Channel, Uri};
use tower::{BoxError, ServiceExt as _, service_fn};

use crate::handshake::{self, ClientTls};
use crate::link::Link;

/// Short, so that the caller can try another member soon and return to this one later.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The deadline for a whole connection, with its TLS handshake. Pings begin only after that, so without a deadline a
/// peer that accepts the connection and then hangs would block the channel for good.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(6);

/// A coordinator's address, with the settings of connections to it.
#[derive(Clone, Debug)]
pub struct Endpoint {
    pub(crate) http: tonic::transport::Endpoint,
    /// Not tonic's TLS, whose certificates cannot be replaced.
    pub(crate) tls: Option<ClientTls>,
}

// === impl Endpoint ===

impl Endpoint {
    /// Sets how often a silent connection is pinged, and how long the answer may take.
    pub(crate) fn keep_alive(self, interval: Duration, timeout: Duration) -> Self {
        let http = self.http.http2_keep_alive_interval(interval);
        Self {
            http: http.keep_alive_timeout(timeout),
            ..self
        }
    }
}

/// Returns a channel that connects at its first call, and again after its connection is lost.
#[must_use]
pub fn lazy_channel(endpoint: &Endpoint) -> Channel {
    let Endpoint { http, tls } = endpoint.clone();
    let connector = service_fn(move |uri| {
        let tls = tls.clone();
        async move {
            let stream = connect(uri).await?.into_inner();
            Ok::<_, BoxError>(TokioIo::new(match tls {
                Some(tls) => handshake::connect(tls, stream).await?,
                None => Link::plain(stream),
            }))
        }
    });
    http.connect_timeout(HANDSHAKE_TIMEOUT)
        .connect_with_connector_lazy(connector)
}

/// Waits until the endpoint's address is known, so that the next call's timeout includes no look-up.
pub async fn resolve(endpoint: &Endpoint) {
    if let Some(name) = look_up(endpoint.http.uri()) {
        // The call reports an unknown name.
        let _ = name.addresses().await;
    }
}

/// Starts a look-up, unless the host is an IP address.
fn look_up(uri: &Uri) -> Option<HostName> {
    let host = uri.host()?.trim_matches(['[', ']']);
    host.parse::<IpAddr>()
        .is_err()
        .then(|| HostName::look_up(host))
}

async fn connect(uri: Uri) -> Result<TokioIo<TcpStream>, BoxError> {
    let name = look_up(&uri);
    let mut addresses = Vec::new();
    if let Some(name) = &name {
        for address in name.addresses().await? {
            addresses.push(SocketAddr::new(address, 0));
        }
    }
    let known =
        move |_: dns::Name| std::future::ready(io::Result::Ok(addresses.clone().into_iter()));
    let mut tcp = HttpConnector::new_with_resolver(service_fn(known));
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    tcp.set_connect_timeout(Some(CONNECT_TIMEOUT));
    let stream = tcp.oneshot(uri).await?;
    if let Some(name) = name {
        let socket = stream.inner().as_fd().try_clone_to_owned()?;
        tokio::spawn(close_if_moved(name, socket.into()));
    }
    Ok(stream)
}

/// Closes a connection if its name turns out to have a new address. Another member may have the old one by now.
async fn close_if_moved(name: HostName, socket: std::net::TcpStream) -> io::Result<()> {
    let peer = socket.peer_addr()?.ip();
    match name.fresh_addresses().await?.contains(&peer) {
        true => Ok(()),
        false => socket.shutdown(Shutdown::Both),
    }
}
