//! What an X.509 certificate says, as far as a cluster uses it.

use std::net::IpAddr;
use std::time::{SystemTime, UNIX_EPOCH};

use aureole_ledger::{CertificateId, CertificateOrigin};
use sha2::{Digest as _, Sha256};
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use x509_parser::extensions::GeneralName;
use x509_parser::prelude::{FromDer as _, X509Certificate};

use crate::Name;

/// How the alternative name begins that says how a process got its certificate. Earlier releases ignore it.
const ORIGIN: &str = "aureole-origin:";

/// How an alternative name begins that has the id of an earlier certificate of the same process.
pub(crate) const REPLACES: &str = "aureole-replaces:";

/// The origin of a certificate that was made with the authority's key, in place of a token's id.
const OPERATOR: &str = "operator";

/// Certificates are valid from an hour before their signature, because machines' clocks can differ by minutes.
pub(crate) const BACKDATED_SECONDS: u64 = 3_600;

/// A parsed certificate. Nothing in it is verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    pub(crate) der: CertificateDer<'static>,
    /// The `SubjectPublicKeyInfo`, DER.
    pub(crate) public_key: Vec<u8>,
    uris: Vec<String>,
    hosts: Vec<String>,
    /// In seconds since 1970.
    pub(crate) valid_from: u64,
    expires_at: u64,
}

// === impl Certificate ===

impl Certificate {
    /// Parses a DER certificate.
    #[must_use]
    pub fn from_der(der: &[u8]) -> Option<Self> {
        let (_, parsed) = X509Certificate::from_der(der).ok()?;
        let (mut uris, mut hosts) = (Vec::new(), Vec::new());
        let names = parsed.subject_alternative_name().ok()?;
        for name in names.iter().flat_map(|names| &names.value.general_names) {
            match *name {
                GeneralName::URI(uri) => uris.push(uri.to_owned()),
                GeneralName::DNSName(host) => hosts.push(host.to_owned()),
                GeneralName::IPAddress(bytes) => {
                    let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
                    let address = v4.or(<[u8; 16]>::try_from(bytes).map(IpAddr::from));
                    hosts.extend(address.ok().map(|address| address.to_string()));
                }
                _ => {}
            }
        }
        let seconds = |time: x509_parser::time::ASN1Time| time.timestamp().try_into().unwrap_or(0);
        Some(Self {
            der: der.to_vec().into(),
            public_key: parsed.public_key().raw.to_vec(),
            uris,
            hosts,
            valid_from: seconds(parsed.validity().not_before),
            expires_at: seconds(parsed.validity().not_after),
        })
    }

    /// Parses all certificates of a PEM text. `None` if one is malformed or cut off.
    pub(crate) fn all_in(pem: &str) -> Option<Vec<Self>> {
        let all = CertificateDer::pem_slice_iter(pem.as_bytes());
        all.map(|der| Self::from_der(&der.ok()?)).collect()
    }

    /// Parses the first certificate of a PEM text.
    #[must_use]
    pub fn from_pem(pem: &str) -> Option<Self> {
        Self::all_in(pem)?.into_iter().next()
    }

    /// The certificate, DER.
    #[must_use]
    pub fn der(&self) -> &[u8] {
        &self.der
    }

    /// Its id, which depends only on its key.
    #[must_use]
    pub fn id(&self) -> CertificateId {
        let digest: [u8; 32] = Sha256::digest(&self.public_key).into();
        CertificateId::from_bytes(digest.first_chunk().copied().unwrap_or_default())
    }

    /// The process that it names. An authority's certificate and the API's name none.
    #[must_use]
    pub fn name(&self) -> Option<Name> {
        self.uris.iter().find_map(|uri| uri.parse().ok())
    }

    /// The cluster that an authority's certificate names.
    pub(crate) fn cluster(&self) -> Option<&str> {
        let named = self.uris.iter();
        let mut named = named.filter_map(|uri| uri.strip_prefix("aureole://"));
        named.find(|cluster| !cluster.contains('/'))
    }

    /// Whether it can serve the API: it is neither a process's nor the authority's.
    #[must_use]
    pub fn is_for_api(&self) -> bool {
        self.name().is_none() && self.cluster().is_none()
    }

    /// How its holder got it.
    #[must_use]
    pub fn origin(&self) -> CertificateOrigin {
        match self.uris.iter().find_map(|uri| uri.strip_prefix(ORIGIN)) {
            None => CertificateOrigin::Unstated,
            Some(origin) => origin
                .parse()
                .map_or(CertificateOrigin::Operator, CertificateOrigin::Token),
        }
    }

    /// The certificates that it has replaced in its folder, newest first. Its revocation covers them.
    #[must_use]
    pub fn replaces(&self) -> Vec<CertificateId> {
        let ids = self
            .uris
            .iter()
            .filter_map(|uri| uri.strip_prefix(REPLACES));
        ids.filter_map(|id| id.parse().ok()).collect()
    }

    /// The host names and IP addresses that it is valid for.
    #[must_use]
    pub fn hosts(&self) -> &[String] {
        &self.hosts
    }

    /// When it expires, in seconds since 1970.
    #[must_use]
    pub const fn expires_at(&self) -> u64 {
        self.expires_at
    }

    /// The part of its life that has passed, from 0 to 1 while it is valid.
    #[must_use]
    pub fn age(&self) -> f64 {
        let life = self.expires_at.saturating_sub(self.valid_from).max(1);
        now().saturating_sub(self.valid_from) as f64 / life as f64
    }

    /// The common name of the authority that signed it, or the empty text.
    pub(crate) fn issuer(&self) -> String {
        let parsed = X509Certificate::from_der(&self.der).ok();
        let name = parsed.and_then(|(_, own)| {
            let name = own.issuer().iter_common_name().next()?;
            name.as_str().ok().map(str::to_owned)
        });
        name.unwrap_or_default()
    }

    /// Whether the key of an authority's certificate has signed it.
    #[must_use]
    pub fn is_signed_by(&self, authority: &Self) -> bool {
        let both = X509Certificate::from_der(&self.der)
            .and_then(|(_, own)| Ok((own, X509Certificate::from_der(&authority.der)?.1)));
        both.is_ok_and(|(own, signer)| own.verify_signature(Some(signer.public_key())).is_ok())
    }
}

/// The alternative name that states an origin.
pub(crate) fn origin_uri(origin: CertificateOrigin) -> String {
    match origin {
        CertificateOrigin::Token(token) => format!("{ORIGIN}{token}"),
        CertificateOrigin::Operator | CertificateOrigin::Unstated => format!("{ORIGIN}{OPERATOR}"),
    }
}

/// This machine's time, in seconds since 1970.
#[must_use]
pub fn now() -> u64 {
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH);
    elapsed.map_or(0, |elapsed| elapsed.as_secs())
}
