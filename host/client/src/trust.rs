//! TLS settings: which certificate authorities the client trusts.

use std::io;
use std::path::Path;
use std::sync::Arc;

use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use tokio_rustls::rustls::crypto::{self, WebPkiSupportedAlgorithms, aws_lc_rs};
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::{
    self, CertificateError, ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme,
};

use crate::Error;

/// The variable that names a PEM file of authorities to trust for the node, in place of the machine's.
const CA_FILE: &str = "AUREOLE_CA_FILE";

/// Verifies as rustls does, but also accepts a server that presents one of the trusted certificates itself.
///
/// `openssl req -x509` marks a self-signed certificate as an authority, and rustls refuses that mark on a server.
#[derive(Debug)]
struct Verifier {
    trusted: Vec<CertificateDer<'static>>,
    roots: RootCertStore,
    algorithms: WebPkiSupportedAlgorithms,
}

/// Builds the TLS settings for a node. Reads the certificate authorities only if they are needed.
pub(crate) fn for_node(secure: bool, authorities: Option<&[u8]>) -> Result<ClientConfig, Error> {
    let file = std::env::var_os(CA_FILE).filter(|file| !file.is_empty());
    let trusted = match (authorities, file) {
        (Some(pem), _) => certificates(pem),
        (None, _) if !secure => Ok(Vec::new()),
        (None, Some(file)) => std::fs::read(&file)
            .map_err(|error| error.to_string())
            .and_then(|pem| certificates(&pem))
            .map_err(|why| format!("{CA_FILE} names {}: {why}", Path::new(&file).display())),
        (None, None) => return of_machine(),
    };
    trusting(trusted.map_err(|reason| Error::Authorities { reason })?)
}

/// Builds the TLS settings for any other server, such as a registry or a mirror.
pub(crate) fn of_machine() -> Result<ClientConfig, Error> {
    trusting(rustls_native_certs::load_native_certs().certs)
}

fn trusting(trusted: Vec<CertificateDer<'static>>) -> Result<ClientConfig, Error> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(trusted.iter().cloned());
    let provider = aws_lc_rs::default_provider();
    let verifier = Verifier {
        trusted,
        roots,
        algorithms: provider.signature_verification_algorithms,
    };
    let config = ClientConfig::builder_with_provider(Arc::new(provider))
        .with_safe_default_protocol_versions()
        .map_err(|error| Error::Authorities {
            reason: error.to_string(),
        })?;
    Ok(config
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth())
}

fn certificates(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let pem = aureole_text::decode(pem)
        .map_err(|error| format!("there is no certificate in PEM form: {error}"))?;
    let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
    let all = all.map_err(|error| error.to_string())?;
    for certificate in &all {
        let added = RootCertStore::empty().add(certificate.clone());
        added.map_err(|error| error.to_string())?;
    }
    if all.is_empty() {
        return Err("there is no certificate in PEM form".to_owned());
    }
    Ok(all)
}

/// What to add to the error of a connection that failed because of the TLS settings, which no retry mends.
pub(crate) fn advice(error: &reqwest::Error) -> Option<&'static str> {
    let mut cause: &(dyn std::error::Error + 'static) = error;
    let tls = loop {
        if let Some(tls) = cause.downcast_ref::<rustls::Error>() {
            break tls;
        }
        // An `io::Error` does not name the error that it holds as its source.
        cause = match cause.downcast_ref().and_then(io::Error::get_ref) {
            Some(held) => held,
            None => cause.source()?,
        };
    };
    match tls {
        rustls::Error::InvalidCertificate(
            CertificateError::UnknownIssuer
            | CertificateError::BadSignature
            | CertificateError::Other(_),
        ) => Some(
            ", because its certificate is from an unknown authority; set AUREOLE_CA_FILE to that \
             authority's certificate, such as admin/ca.pem of `aureole cluster init`",
        ),
        rustls::Error::InvalidCertificate(_) => Some(", because its certificate is not valid"),
        rustls::Error::InvalidMessage(_) => {
            Some(", because it does not speak TLS; check the port, or use http://")
        }
        _ => None,
    }
}

// === impl Verifier ===

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let (parsed, all) = (ParsedCertificate::try_from(own)?, self.algorithms.all);
        match verify_server_cert_signed_by_trust_anchor(
            &parsed,
            &self.roots,
            intermediates,
            now,
            all,
        ) {
            // webpki has checked the certificate's dates before it gives this error.
            Err(rustls::Error::InvalidCertificate(CertificateError::Other(error)))
                if error.0.downcast_ref() == Some(&webpki::Error::CaUsedAsEndEntity)
                    && self.trusted.contains(own) => {}
            verdict => verdict?,
        }
        verify_server_name(&parsed, name)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
