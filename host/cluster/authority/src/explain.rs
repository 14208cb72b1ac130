//! Turns TLS errors into messages that say what to do.
//!
//! A TLS error is usually nested in other errors, so this searches the chain of causes.

use std::error::Error;
use std::io;

use tokio_rustls::rustls::{AlertDescription, CertificateError, Error as TlsError};

/// Explains why a connection failed, if the cause is a TLS error.
#[must_use]
pub fn explain(error: &(dyn Error + 'static)) -> Option<String> {
    tls_error(error).map(words)
}

/// As [`explain`], but only if either side refused the other's certificate.
pub(crate) fn certificate_fault(error: &(dyn Error + 'static)) -> Option<String> {
    let is_refusal = |tls: &&TlsError| {
        matches!(
            tls,
            TlsError::InvalidCertificate(_) | TlsError::AlertReceived(_)
        )
    };
    tls_error(error).filter(is_refusal).map(words)
}

fn tls_error<'a>(mut error: &'a (dyn Error + 'static)) -> Option<&'a TlsError> {
    loop {
        if let Some(tls) = error.downcast_ref() {
            return Some(tls);
        }
        // An io::Error's source() skips the error it holds.
        error = match error.downcast_ref().and_then(io::Error::get_ref) {
            Some(held) => held,
            None => error.source()?,
        };
    }
}

fn words(error: &TlsError) -> String {
    match error {
        TlsError::InvalidCertificate(certificate) => match certificate {
            CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
                "the other side's certificate has expired, or this machine's clock is ahead"
            }
            CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
                "the other side's certificate is not valid yet: this machine's clock is behind"
            }
            CertificateError::UnknownIssuer | CertificateError::BadSignature => {
                "the other side's certificate belongs to another cluster, or the authority was replaced: its \
                 authority is not in this process's ca.pem"
            }
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                "the other side is not a coordinator: its certificate is for another role"
            }
            other => return format!("the other side's certificate is not accepted: {other:?}"),
        }
        .to_owned(),
        TlsError::AlertReceived(alert) => match alert {
            AlertDescription::UnknownCA | AlertDescription::DecryptError => {
                "the other side does not know this process's authority: the certificate \
                 belongs to another cluster, or the authority was replaced"
            }
            AlertDescription::CertificateExpired => {
                "the other side says that this process's certificate has expired; check both clocks"
            }
            AlertDescription::CertificateRequired => "the other side asks for a certificate",
            AlertDescription::BadCertificate | AlertDescription::CertificateUnknown => {
                "the other side does not accept this process's certificate"
            }
            other => return format!("the other side ended the handshake: {other:?}"),
        }
        .to_owned(),
        TlsError::InvalidMessage(_) => {
            "the other side does not speak TLS: is tls.enabled the same on both?".to_owned()
        }
        other => format!("the secure connection failed: {other}"),
    }
}

#[cfg(test)]
mod tests {
    //! Nested TLS errors are found, and each gets its own message.

    use super::explain;
    use std::io;
    use tokio_rustls::rustls::{AlertDescription, CertificateError, Error as TlsError};

    #[test]
    fn a_tls_error_is_found_within_an_io_error() {
        let hidden = TlsError::InvalidCertificate(CertificateError::Expired);
        let error = io::Error::new(io::ErrorKind::InvalidData, hidden);
        let words = explain(&error);
        assert!(words.is_some_and(|words| words.contains("clock")));
    }

    #[test]
    fn the_usual_mistakes_are_told_apart() {
        let cases = [
            (CertificateError::NotValidYet, "behind"),
            (CertificateError::UnknownIssuer, "another cluster"),
            (CertificateError::NotValidForName, "another role"),
            (CertificateError::Revoked, "not accepted"),
        ];
        for (error, expected) in cases {
            let words = explain(&TlsError::InvalidCertificate(error)).unwrap_or_default();
            assert!(words.contains(expected), "{words}");
        }
        let alerts = [
            (AlertDescription::UnknownCA, "another cluster"),
            (AlertDescription::CertificateExpired, "clocks"),
            (AlertDescription::CertificateRequired, "asks for"),
            (AlertDescription::BadCertificate, "does not accept"),
            (AlertDescription::HandshakeFailure, "ended the handshake"),
        ];
        for (alert, expected) in alerts {
            let words = explain(&TlsError::AlertReceived(alert)).unwrap_or_default();
            assert!(words.contains(expected), "{words}");
        }
    }

    #[test]
    fn other_errors_get_no_explanation() {
        assert_eq!(
            explain(&io::Error::from(io::ErrorKind::ConnectionRefused)),
            None
        );
    }
}
