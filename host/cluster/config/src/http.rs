//! The settings of the API's port.

use std::net::SocketAddr;
use std::path::PathBuf;

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

/// The REST API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Http {
    /// Address and port; port 0 takes a free one.
    pub listen: SocketAddr,
    /// Whether the port serves HTTPS. Either of the two files turns it on too.
    pub tls: bool,
    /// The PEM file of the certificate and its chain. Default: `api.pem` in the folder of certificates.
    pub certificate_file: Option<PathBuf>,
    /// The PEM file of its key. Default: `api.key` in that folder.
    pub key_file: Option<PathBuf>,
    /// Networks of the reverse proxies in front of the node, such as `10.0.0.0/8`. Only their
    /// X-Forwarded-For is trusted, and the address in it appears in log lines. Any other address
    /// may hold at most half of the connections.
    pub trusted_proxies: Vec<IpNet>,
    /// The origins whose web pages may call the API, written as in `midnight.origins`. Default: none.
    pub origins: Vec<String>,
    /// How long a connection may be idle between two requests, in milliseconds. It must exceed the
    /// proxy's idle timeout, or the proxy sometimes answers 502.
    pub idle_ms: u64,
    /// Whether this gateway verifies its callers' proofs. Otherwise the leader does.
    pub verify: bool,
}

// === impl Http ===

impl Default for Http {
    fn default() -> Self {
        Self {
            listen: SocketAddr::from(([127, 0, 0, 1], 8080)),
            tls: false,
            certificate_file: None,
            key_file: None,
            trusted_proxies: Vec::new(),
            origins: Vec::new(),
            idle_ms: 75_000,
            verify: false,
        }
    }
}

impl Http {
    /// Whether the port serves HTTPS.
    #[must_use]
    pub const fn has_tls(&self) -> bool {
        self.tls || self.certificate_file.is_some() || self.key_file.is_some()
    }
}
