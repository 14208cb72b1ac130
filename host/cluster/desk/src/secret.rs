//! The node's secret. It keys digests (HMAC), so that they do not reveal their input.

use std::fs;
use std::io;
use std::path::Path;

use aureole_authority::{FileError, write_private};
use aureole_ledger::Digest;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;

/// 32 random bytes, made at the first start and kept in a file that only the node's user reads.
pub struct Secret([u8; 32]);

// === impl Secret ===

impl Secret {
    /// Reads the secret, or creates it if the file is missing.
    ///
    /// # Errors
    /// If the file cannot be read or written, or has the wrong length.
    pub fn open(path: &Path) -> io::Result<Self> {
        match Self::read(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Self::create(path),
            read => read,
        }
    }

    /// Reads an existing secret.
    ///
    /// # Errors
    /// If the file cannot be read or has the wrong length.
    pub fn read(path: &Path) -> io::Result<Self> {
        fs::read(path)?
            .try_into()
            .map(Self)
            .map_err(|bytes: Vec<u8>| {
                let message = format!(
                    "has {} bytes instead of 32; remove it to make a new one",
                    bytes.len()
                );
                io::Error::new(io::ErrorKind::InvalidData, message)
            })
    }

    fn create(path: &Path) -> io::Result<Self> {
        let mut bytes = [0; 32];
        getrandom::fill(&mut bytes).map_err(io::Error::other)?;
        write_private(path, &bytes).map_err(|error| match error {
            FileError::Io { source, .. } => source,
            other => io::Error::other(other),
        })?;
        Ok(Self(bytes))
    }

    /// Computes the HMAC of a purpose and some parts, each prefixed with its length.
    pub fn digest(&self, purpose: &str, parts: &[&[u8]]) -> Digest {
        // HMAC pads keys to a block (RFC 2104). Padding here avoids the constructor for slices,
        // which is fallible for the sake of other MACs.
        let mut block = [0; 64];
        block[..32].copy_from_slice(&self.0);
        let mut mac = Hmac::<Sha256>::new(&block.into());
        for part in std::iter::once(&purpose.as_bytes()).chain(parts) {
            mac.update(&(part.len() as u64).to_le_bytes());
            mac.update(part);
        }
        Digest::from_bytes(mac.finalize().into_bytes().into())
    }
}

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret")
    }
}

#[cfg(test)]
mod tests {
    //! The secret survives a restart, differs between nodes and keeps parts apart.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::Secret;

    #[test]
    fn a_secret_is_the_same_after_a_restart_and_another_on_another_node() {
        let folder = tempfile::tempdir().unwrap();
        let digest = |name| {
            Secret::open(&folder.path().join(name))
                .unwrap()
                .digest("p", &[b"x"])
        };
        assert_eq!(digest("a"), digest("a"));
        assert_ne!(digest("a"), digest("b"));
    }

    #[test]
    fn a_digest_keeps_its_purpose_and_parts_apart() {
        let folder = tempfile::tempdir().unwrap();
        let secret = Secret::open(&folder.path().join("secret")).unwrap();
        assert_ne!(
            secret.digest("p", &[b"ab", b"c"]),
            secret.digest("p", &[b"a", b"bc"])
        );
        assert_ne!(secret.digest("p", &[b"q"]), secret.digest("q", &[b"p"]));
    }

    #[test]
    fn a_damaged_secret_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("secret");
        std::fs::write(&path, b"short").unwrap();
        assert!(
            Secret::open(&path)
                .unwrap_err()
                .to_string()
                .contains("5 bytes")
        );
    }
}
