//! Signs the certificates with which a gateway serves HTTPS.
//!
//! Some browsers refuse a certificate that is valid for much more than a year. So the file has a series for one key,
//! each beginning before the previous one ends. A gateway thus needs no signing key and no writable folder to stay valid.

use std::path::Path;
use std::time::{Duration, SystemTime};

use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, KeyPair, PublicKeyData};
use tokio_rustls::rustls::pki_types::ServerName;

use crate::authority::{DAY, LIFETIME, failed};
use crate::files::FILE_BYTES_MAX;
use crate::{
    API_CERTIFICATE, API_KEY, Authority, AuthorityError, COORDINATOR_NAME, Certificate,
    read_certificates, write_private, write_public,
};

/// The life of each certificate of a series.
const API_LIFETIME: Duration = DAY.saturating_mul(365);

/// The time from one certificate's start to the next one's.
const API_STEP: Duration = DAY.saturating_mul(300);

/// Every certificate for the API is valid on its own machine.
const LOOPBACK: [&str; 3] = ["localhost", "127.0.0.1", "::1"];

// === impl Authority ===

impl Authority {
    /// Makes a key and certificates for a gateway's API, and writes them into a folder. They are valid for these hosts
    /// and for loopback.
    ///
    /// # Errors
    /// [`AuthorityError`]. The files of an authority outside Aureole stay.
    pub fn issue_api(&self, hosts: &[String], folder: &Path) -> Result<(), AuthorityError> {
        let path = folder.join(API_CERTIFICATE);
        let old = read_certificates(&path).unwrap_or_default();
        if let Some(issuer) = old.first().map(Certificate::issuer)
            && !issuer.starts_with("aureole cluster ")
        {
            let owner = format!("the authority `{}`", issuer.escape_debug());
            return Err(AuthorityError::Occupied { path, owner });
        }
        let key = KeyPair::generate().map_err(failed("make a key"))?;
        let series = self.certify_api(hosts, &key)?;
        let key = zeroize::Zeroizing::new(key.serialize_pem());
        write_private(&folder.join(API_KEY), key.as_bytes())?;
        Ok(write_public(&path, series.as_bytes())?)
    }

    /// Returns the names that a certificate for the API at these hosts has.
    ///
    /// # Errors
    /// [`AuthorityError::Host`].
    pub fn api_names(hosts: &[String]) -> Result<Vec<String>, AuthorityError> {
        let mut names = Vec::new();
        for host in hosts.iter().map(String::as_str).chain(LOOPBACK) {
            let name = host.trim_matches(['[', ']']).trim_end_matches('.');
            let name = name.to_ascii_lowercase();
            // With the coordinators' name, the certificate's holder could pose as one of them.
            let is_internal = COORDINATOR_NAME
                .split_once('.')
                .is_some_and(|(_, domain)| name.split_once('.').is_some_and(|it| it.1 == domain));
            let is_host = ServerName::try_from(name.strip_prefix("*.").unwrap_or(&name)).is_ok();
            if is_internal || !is_host {
                let host = host.escape_debug().to_string();
                return Err(AuthorityError::Host { host });
            }
            if !names.contains(&name) {
                names.push(name);
            }
        }
        Ok(names)
    }

    /// The hosts of the API's certificate in a folder, if one of this cluster's authorities signed it.
    pub(crate) fn api_hosts_in(&self, folder: &Path) -> Option<Vec<String>> {
        let all = read_certificates(&folder.join(API_CERTIFICATE)).ok()?;
        let (own, trusted) = (all.first()?, Certificate::all_in(self.certificate_pem())?);
        let is_ours = trusted.iter().any(|it| own.is_signed_by(it));
        is_ours.then(|| own.hosts().to_vec())
    }

    /// The certificates name no process and authenticate no client, so they are of no use inside the cluster.
    pub(crate) fn certify_api(
        &self,
        hosts: &[String],
        key: &impl PublicKeyData,
    ) -> Result<String, AuthorityError> {
        let mut params =
            CertificateParams::new(Self::api_names(hosts)?).map_err(failed("name a host"))?;
        params.distinguished_name = rcgen::DistinguishedName::new();
        params
            .distinguished_name
            .push(DnType::CommonName, "aureole API");
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        let now = SystemTime::now();
        let delays = (0..).map(|number| API_STEP * number);
        let series = delays
            .take_while(|delay| *delay < LIFETIME)
            .map(|delay| self.sign(params.clone(), key, now + delay, API_LIFETIME))
            .collect::<Result<String, _>>()?;
        if series.len() as u64 > FILE_BYTES_MAX {
            return Err(AuthorityError::TooManyHosts { count: hosts.len() });
        }
        Ok(series)
    }
}

#[cfg(test)]
mod tests {
    //! What the authority refuses to sign, and to overwrite.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use crate::{API_CERTIFICATE, API_KEY, Authority, AuthorityError};

    #[test]
    fn no_certificate_of_the_api_has_the_coordinators_name() {
        for host in [
            "coordinator.aureole.internal",
            "Coordinator.Aureole.Internal.",
            "*.aureole.internal",
            "a:8080",
            "",
        ] {
            let refused = Authority::api_names(&[host.to_owned()]).unwrap_err();
            assert!(matches!(refused, AuthorityError::Host { .. }), "{host}");
        }
        let names = Authority::api_names(&["*.Example.org", "[::1]"].map(str::to_owned));
        assert_eq!(
            names.unwrap(),
            ["*.example.org", "::1", "localhost", "127.0.0.1"]
        );
    }

    #[test]
    fn a_file_that_no_process_could_read_is_not_written() {
        let folder = tempfile::tempdir().unwrap();
        let hosts = Vec::from_iter((0..300).map(|number| format!("host-{number}.example.org")));
        let refused = Authority::new().unwrap().issue_api(&hosts, folder.path());
        assert!(matches!(
            refused,
            Err(AuthorityError::TooManyHosts { count: 300 })
        ));
        assert!(!folder.path().join(API_KEY).exists());
    }

    #[test]
    fn the_key_of_another_authoritys_certificate_is_not_overwritten() {
        let (folder, hosts) = (tempfile::tempdir().unwrap(), ["a.example".to_owned()]);
        let bought = rcgen::generate_simple_self_signed(hosts.clone()).unwrap();
        std::fs::write(folder.path().join(API_CERTIFICATE), bought.cert.pem()).unwrap();
        std::fs::write(folder.path().join(API_KEY), "the only copy").unwrap();
        let refused = Authority::new().unwrap().issue_api(&hosts, folder.path());
        assert!(matches!(refused, Err(AuthorityError::Occupied { .. })));
        let key = std::fs::read_to_string(folder.path().join(API_KEY)).unwrap();
        assert_eq!(key, "the only copy");
    }
}
