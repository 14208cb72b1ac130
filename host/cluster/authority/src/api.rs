//! The certificate with which a gateway serves HTTPS. It may come from any authority.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use tokio::sync::watch;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert};
use tokio_rustls::rustls::sign::CertifiedKey;
use tokio_rustls::rustls::{self, ServerConfig};

use crate::pem::{self, PemError, read_certificates, wrong};
use crate::{Certificate, now};

/// The default name of the API's certificate, in a process's folder of certificates.
pub const API_CERTIFICATE: &str = "api.pem";

/// The default name of its key.
pub const API_KEY: &str = "api.key";

/// The API's certificate and key, as their files last had them.
#[derive(Debug)]
pub struct ApiCertificate {
    files: [PathBuf; 2],
    current: watch::Sender<(Certificate, Arc<CertifiedKey>)>,
}

// === impl ApiCertificate ===

impl ApiCertificate {
    /// Reads the files of the certificate with its chain, and of the key.
    ///
    /// # Errors
    /// [`PemError`] names the file and what is wrong with it.
    pub fn open(files: [PathBuf; 2]) -> Result<Self, PemError> {
        let current = watch::Sender::new(read(&files[0], &files[1])?);
        Ok(Self { files, current })
    }

    /// Reads the files again, for the next handshakes. Returns whether they have changed.
    ///
    /// # Errors
    /// [`PemError`]. The old certificate stays in use.
    pub fn reload(&self) -> Result<bool, PemError> {
        let new = read(&self.files[0], &self.files[1])?;
        let chain = new.1.cert.clone();
        Ok(self.current.send_replace(new).1.cert != chain)
    }

    /// The files of the certificate and of the key.
    #[must_use]
    pub const fn files(&self) -> &[PathBuf; 2] {
        &self.files
    }

    /// The certificate in use.
    #[must_use]
    pub fn certificate(&self) -> Certificate {
        self.current.borrow().0.clone()
    }

    /// The settings of a server that shows the newest certificate.
    ///
    /// # Errors
    /// None with the algorithms of this build.
    pub fn server(self: Arc<Self>) -> Result<ServerConfig, rustls::Error> {
        let builder = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()));
        let builder = builder.with_safe_default_protocol_versions()?;
        Ok(builder.with_no_client_auth().with_cert_resolver(self))
    }
}

impl ResolvesServerCert for ApiCertificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.current.borrow().1))
    }
}

fn read(chain: &Path, key: &Path) -> Result<(Certificate, Arc<CertifiedKey>), PemError> {
    let (own, key) = pem::pair((chain, read_certificates(chain)?), (key, &pem::text(key)?))?;
    let now = now();
    let reason = if !own.is_for_api() {
        "is for use inside a cluster: make one for the API with `aureole cluster certificate --https`"
            .to_owned()
    } else if now >= own.expires_at() {
        format!(
            "expired {} days ago: renew it",
            (now - own.expires_at()) / 86_400
        )
    } else if now < own.valid_from {
        let seconds = own.valid_from - now;
        format!("becomes valid in {seconds} seconds: check this machine's clock")
    } else {
        return Ok((own, key));
    };
    Err(wrong(chain, reason))
}
