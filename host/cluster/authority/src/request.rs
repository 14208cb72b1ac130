//! A new private key and its certificate signing request.

use std::path::Path;

use rcgen::{CertificateParams, KeyPair};
use zeroize::Zeroizing;

use super::authority::failed;
use super::identity::Texts;
use super::{AuthorityError, Identity, Name, Role, Token};

/// A key that has no certificate yet.
#[expect(missing_debug_implementations, reason = "it holds a private key")]
pub struct KeyRequest {
    key: KeyPair,
    der: Vec<u8>,
}

// === impl KeyRequest ===

impl KeyRequest {
    /// Makes a key and a request that proves that this process has it.
    pub fn new() -> Result<Self, AuthorityError> {
        let key = KeyPair::generate().map_err(failed("make a key"))?;
        let request = CertificateParams::default().serialize_request(&key);
        let der = request
            .map_err(failed("ask for a certificate"))?
            .der()
            .to_vec();
        Ok(Self { key, der })
    }

    /// The request, DER.
    pub fn der(&self) -> &[u8] {
        &self.der
    }

    /// Builds the identity from the signed certificate. `None` if it is for another key, name or
    /// role.
    pub fn identity(
        self,
        token: &Token,
        role: Role,
        process: &str,
        certificate: String,
    ) -> Option<Identity> {
        let name = Name::new(token.cluster(), role, process)?;
        let texts = Texts {
            authority: token.authority().to_owned(),
            certificate,
            key: Zeroizing::new(self.key.serialize_pem()),
        };
        let identity = Identity::parse(texts, Path::new("")).ok()?;
        (*identity.name() == name).then_some(identity)
    }
}

#[cfg(test)]
mod tests {
    //! A certificate is accepted only for the requested key and name.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::KeyRequest;
    use crate::{Authority, Role};
    use aureole_ledger::CertificateOrigin;
    use std::time::Duration;

    #[test]
    fn a_certificate_for_another_key_name_or_role_is_not_taken() {
        let authority = Authority::new().unwrap();
        let token = authority
            .token(Role::Worker, Duration::from_secs(60))
            .unwrap();
        let origin = CertificateOrigin::Token(token.id());
        let taken = |role, name: &str, swap: bool| {
            let request = KeyRequest::new().unwrap();
            let other = KeyRequest::new().unwrap();
            let asked = if swap { &other } else { &request };
            let (_, certificate) = authority.answer(role, name, asked.der(), origin).unwrap();
            request
                .identity(&token, Role::Worker, "w1", certificate)
                .is_some()
        };
        assert!(taken(Role::Worker, "w1", false));
        assert!(!taken(Role::Worker, "w1", true));
        assert!(!taken(Role::Worker, "w2", false));
        assert!(!taken(Role::Gateway, "w1", false));
        let request = KeyRequest::new().unwrap();
        assert!(
            request
                .identity(&token, Role::Worker, "w1", "none".to_owned())
                .is_none()
        );
    }
}
