//! The certificate with which a gateway serves HTTPS. It may come from any authority.
//!
//! A file may have several certificates for its key, as those of the cluster's authority do. Each handshake shows the
//! current one.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use tokio::sync::watch;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::CertificateDer;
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
    current: watch::Sender<Series>,
}

/// The certificates of one key, each with the file's chain.
#[derive(Debug)]
struct Series {
    /// The one that begins first.
    first: Entry,
    /// The others, in the order of their starts.
    later: Vec<Entry>,
}

type Entry = (Certificate, Arc<CertifiedKey>);

/// How long a certificate has been valid before it replaces the previous one. A client's clock may be behind.
const SETTLED_SECONDS: u64 = 7 * 86_400;

// === impl ApiCertificate ===

impl ApiCertificate {
    /// Reads the files of the certificate with its chain, and of the key. See also [`Self::check_dates`].
    ///
    /// # Errors
    /// [`PemError`] names the file and what is wrong with it.
    pub fn open(files: [PathBuf; 2]) -> Result<Self, PemError> {
        let current = watch::Sender::new(Series::read(&files)?);
        Ok(Self { files, current })
    }

    /// Checks that clients can accept the certificate today.
    ///
    /// # Errors
    /// [`PemError`]: it has expired, or is not valid yet.
    pub fn check_dates(&self) -> Result<(), PemError> {
        self.current.borrow().check_dates(&self.files[0])
    }

    /// Reads the files again, for the next handshakes. Returns whether they have changed.
    ///
    /// # Errors
    /// [`PemError`]. The old certificate stays in use.
    pub fn reload(&self) -> Result<bool, PemError> {
        let new = Series::read(&self.files)?;
        if new.chains().eq(self.current.borrow().chains()) {
            return Ok(false);
        }
        new.check_dates(&self.files[0])?;
        self.current.send_replace(new);
        Ok(true)
    }

    /// The files of the certificate and of the key.
    #[must_use]
    pub const fn files(&self) -> &[PathBuf; 2] {
        &self.files
    }

    /// The last certificate of the files in use. The API needs new files when that expires.
    #[must_use]
    pub fn certificate(&self) -> Certificate {
        let series = self.current.borrow();
        series.later.last().unwrap_or(&series.first).0.clone()
    }

    /// The settings of a server that shows the newest certificate.
    ///
    /// # Errors
    /// None with the algorithms of this build.
    pub fn server(self: Arc<Self>) -> Result<ServerConfig, rustls::Error> {
        let builder = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
        let builder = builder.with_safe_default_protocol_versions()?;
        Ok(builder.with_no_client_auth().with_cert_resolver(self))
    }
}

impl ResolvesServerCert for ApiCertificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.current.borrow().at(now()).1))
    }
}

// === impl Series ===

impl Series {
    fn read([file, key_file]: &[PathBuf; 2]) -> Result<Self, PemError> {
        let all = read_certificates(file)?;
        let (own, key) = pem::pair((file, all.clone()), (key_file, &pem::text(key_file)?))?;
        let (mut series, chain): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|it| it.id() == own.id());
        if !series.iter().all(Certificate::is_for_api) {
            let reason = "is for use inside a cluster: make one for the API with `aureole cluster certificate --https`";
            return Err(wrong(file, reason));
        }
        series.sort_by_key(|it| it.valid_from);
        let entry = |own: Certificate| {
            let chain = std::iter::once(&own).chain(&chain).map(|it| it.der.clone());
            let signer = CertifiedKey::new(chain.collect(), Arc::clone(&key.key));
            (own, Arc::new(signer))
        };
        let mut series = series.into_iter();
        Ok(Self {
            first: entry(series.next().unwrap_or(own)),
            later: series.map(entry).collect(),
        })
    }

    /// The entry to show at a time, in seconds since 1970.
    fn at(&self, now: u64) -> &Entry {
        self.later.iter().fold(&self.first, |shown, next| {
            let is_due = now
                >= shown
                    .0
                    .expires_at()
                    .min(next.0.valid_from + SETTLED_SECONDS);
            if is_due { next } else { shown }
        })
    }

    fn chains(&self) -> impl Iterator<Item = &Vec<CertificateDer<'static>>> {
        let all = std::iter::once(&self.first).chain(&self.later);
        all.map(|(_, signer)| &signer.cert)
    }

    fn check_dates(&self, file: &Path) -> Result<(), PemError> {
        let now = now();
        let (own, _) = self.at(now);
        let reason = if now >= own.expires_at() {
            let days = (now - own.expires_at()) / 86_400;
            format!("expired {days} days ago: renew it")
        } else if now < own.valid_from {
            let seconds = own.valid_from - now;
            format!("becomes valid in {seconds} seconds: check this machine's clock")
        } else {
            return Ok(());
        };
        Err(wrong(file, reason))
    }
}

#[cfg(test)]
mod tests {
    //! The series of the cluster's authority has no gap.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{API_CERTIFICATE, API_KEY, Series};
    use crate::{Authority, now};

    #[test]
    fn on_every_day_of_the_authoritys_life_the_api_shows_one_valid_certificate_of_a_year() {
        const DAY: u64 = 86_400;
        let (authority, folder) = (Authority::new().unwrap(), tempfile::tempdir().unwrap());
        authority.issue_api(&[], folder.path()).unwrap();
        let files = [API_CERTIFICATE, API_KEY].map(|name| folder.path().join(name));
        let series = Series::read(&files).unwrap();
        for time in (0..3_650).map(|day| now() + day * DAY) {
            let (shown, signer) = series.at(time);
            assert!(shown.valid_from < time && time + 30 * DAY < shown.expires_at());
            assert!(shown.expires_at() - shown.valid_from < 398 * DAY);
            assert_eq!(signer.cert, std::slice::from_ref(&shown.der));
        }
    }
}
