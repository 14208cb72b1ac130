//! Verifies publishers' signatures on components before anything is registered, and stops the plugins
//! whose signers are no longer trusted.

use aureole_api::rest::ComponentSignature;
use aureole_api::{Problem, codes};
use aureole_ledger::{Digest, PluginRecord, PluginState, Signer};
use ed25519_dalek::{Signature, VerifyingKey};

/// Why a policy for signatures is invalid.
#[derive(Debug)]
pub enum PolicyError {
    /// This trusted signer is not a valid key.
    Signer(String),
    /// Signatures are required, but no signer is trusted.
    NoSigners,
}

/// A node's policy for signatures on components.
#[derive(Clone, Debug)]
pub struct Signers {
    /// If empty, any valid signature is accepted.
    trusted: Vec<VerifyingKey>,
    required: bool,
}

// === impl Signers ===

impl Signers {
    /// Reads the configuration.
    ///
    /// # Errors
    /// [`PolicyError::Signer`] if an entry is not a valid key. [`PolicyError::NoSigners`] if
    /// signatures are required but no signer is trusted.
    pub fn new(trusted: &[String], required: bool) -> Result<Self, PolicyError> {
        let key =
            |value: &String| read_key(value).ok_or_else(|| PolicyError::Signer(value.clone()));
        let trusted: Vec<_> = trusted.iter().map(key).collect::<Result<_, _>>()?;
        if required && trusted.is_empty() {
            return Err(PolicyError::NoSigners);
        }
        Ok(Self { trusted, required })
    }

    /// Checks that a component may be registered, and returns its signer.
    ///
    /// # Errors
    /// `plugin.unsigned`, `plugin.signature` or `plugin.signer_untrusted`.
    pub(crate) fn admit(
        &self,
        component: &Digest,
        signature: Option<&ComponentSignature>,
    ) -> Result<Option<Signer>, Problem> {
        let Some(signature) = signature else {
            if self.required {
                let detail = format!("component {component} has no signature of a trusted signer");
                return Err(Problem::new(codes::plugin::UNSIGNED, detail));
            }
            return Ok(None);
        };
        let signer = Signer::from_bytes(signature.signer);
        let message = ComponentSignature::message(component.as_bytes());
        let key = VerifyingKey::from_bytes(&signature.signer)
            .ok()
            .filter(|key| {
                let signature = Signature::from_bytes(&signature.signature);
                key.verify_strict(&message, &signature).is_ok()
            });
        let Some(key) = key else {
            let detail = format!("invalid signature of component {component} by {signer}");
            return Err(Problem::new(codes::plugin::SIGNATURE, detail));
        };
        if !self.trusts(key.as_bytes()) {
            let detail = format!("{signer} is not among this node's trusted signers");
            return Err(Problem::new(codes::plugin::SIGNER_UNTRUSTED, detail));
        }
        Ok(Some(signer))
    }

    /// Says whether a ready plugin has signers, and the configuration trusts none of them.
    pub(crate) fn stops(&self, plugin: &PluginRecord) -> bool {
        plugin.state == PluginState::Ready
            && plugin.signer.is_some()
            && self.trusted_signer(plugin).is_none()
    }

    /// Returns a plugin as callers see it: with its first trusted signer, or rejected for want of one.
    /// The ledger stays as it is, so trusting the key again restores the plugin with all its settings.
    pub(crate) fn judged(&self, plugin: &PluginRecord) -> PluginRecord {
        let mut judged = plugin.clone();
        judged.signer = self.trusted_signer(plugin).or(plugin.signer);
        if let Some(signer) = plugin.signer.filter(|_| self.stops(plugin)) {
            let detail = format!(
                "its signer {signer} is not among the trusted signers; upload it with a trusted signature, or retire it"
            );
            let code = codes::plugin::SIGNER_UNTRUSTED;
            judged.state = PluginState::Rejected(aureole_ledger::Problem::new(code, detail));
        }
        judged
    }

    fn trusted_signer(&self, plugin: &PluginRecord) -> Option<Signer> {
        plugin.signers().find(|it| self.trusts(it.as_bytes()))
    }

    fn trusts(&self, signer: &[u8; 32]) -> bool {
        self.trusted.is_empty() || self.trusted.iter().any(|key| key.as_bytes() == signer)
    }
}

fn read_key(text: &str) -> Option<VerifyingKey> {
    let digits = text.strip_prefix("ed25519:").unwrap_or(text).to_lowercase();
    let signer: Signer = format!("ed25519:{digits}").parse().ok()?;
    VerifyingKey::from_bytes(signer.as_bytes()).ok()
}

#[cfg(test)]
mod tests {
    //! Which signatures are accepted, and each kind of refusal.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;
    use ed25519_dalek::{Signer as _, SigningKey};

    fn key(seed: u8) -> SigningKey {
        SigningKey::from_bytes(&[seed; 32])
    }

    fn text(seed: u8) -> String {
        Signer::from_bytes(key(seed).verifying_key().to_bytes()).to_string()
    }

    fn signed(seed: u8, component: &Digest) -> ComponentSignature {
        let message = ComponentSignature::message(component.as_bytes());
        ComponentSignature {
            signer: key(seed).verifying_key().to_bytes(),
            signature: key(seed).sign(&message).to_bytes(),
        }
    }

    fn signers(trusted: &[u8], require_signature: bool) -> Signers {
        let trusted: Vec<_> = trusted.iter().map(|seed| text(*seed)).collect();
        Signers::new(&trusted, require_signature).unwrap()
    }

    fn code(refused: Result<Option<Signer>, Problem>) -> String {
        refused.unwrap_err().code().to_owned()
    }

    #[test]
    fn a_node_that_asks_for_nothing_takes_unsigned_components_and_notes_signers() {
        let component = Digest::of(b"component");
        let open = signers(&[], false);
        assert_eq!(open.admit(&component, None).unwrap(), None);
        let signer = open
            .admit(&component, Some(&signed(1, &component)))
            .unwrap();
        assert_eq!(signer.unwrap().to_string(), text(1));
    }

    #[test]
    fn a_component_without_a_signature_is_refused_where_one_is_required() {
        let component = Digest::of(b"component");
        assert_eq!(
            code(signers(&[1], true).admit(&component, None)),
            "plugin.unsigned"
        );
        assert_eq!(signers(&[1], false).admit(&component, None).unwrap(), None);
    }

    #[test]
    fn a_valid_signature_of_somebody_else_is_refused_where_signers_are_named() {
        let component = Digest::of(b"component");
        let closed = signers(&[1, 2], true);
        assert!(
            closed
                .admit(&component, Some(&signed(2, &component)))
                .unwrap()
                .is_some()
        );
        let stranger = closed.admit(&component, Some(&signed(3, &component)));
        assert_eq!(code(stranger), "plugin.signer_untrusted");
    }

    #[test]
    fn a_signature_of_other_bytes_or_another_key_is_refused_everywhere() {
        let component = Digest::of(b"component");
        let other = signed(1, &Digest::of(b"other"));
        let borrowed = ComponentSignature {
            signer: key(2).verifying_key().to_bytes(),
            ..signed(1, &component)
        };
        let no_point = ComponentSignature {
            signer: [0xff; 32],
            ..signed(1, &component)
        };
        for bad in [other, borrowed, no_point] {
            assert_eq!(
                code(signers(&[], false).admit(&component, Some(&bad))),
                "plugin.signature"
            );
        }
    }

    #[test]
    fn a_trusted_signer_is_read_with_or_without_the_name_of_its_scheme() {
        let bare = text(1).replace("ed25519:", "").to_uppercase();
        assert_eq!(read_key(&bare), Some(key(1).verifying_key()));
        assert_eq!(read_key("ed25519:00"), None);
    }
}
