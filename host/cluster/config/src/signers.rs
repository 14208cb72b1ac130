//! Turns the section `plugins` into the desk's policy for signatures.

use super::{ConfigError, Plugins};
use aureole_desk::signers::{PolicyError, Signers};

impl Plugins {
    /// The policy for signatures on components.
    pub fn signers(&self) -> Result<Signers, ConfigError> {
        Signers::new(&self.trusted_signers, self.require_signature).map_err(|error| match error {
            PolicyError::Signer(value) => ConfigError::Signer { value },
            PolicyError::NoSigners => ConfigError::NoSigners,
        })
    }
}
