//! Reads certificates and private keys from PEM files of any tool, and says what is wrong with others.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use tokio_rustls::rustls::crypto::aws_lc_rs::sign::any_supported_type;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::sign::CertifiedKey;
use zeroize::Zeroizing;

use crate::files::read_bytes;
use crate::{Certificate, FileError};

/// Why a file of certificates or of a key cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PemError {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// The file's content is wrong.
    #[error("{} {reason}", path.display())]
    Content {
        /// The file.
        path: PathBuf,
        /// What is wrong, and what to do. It never quotes the file.
        reason: String,
    },
}

pub(crate) fn wrong(path: &Path, reason: impl Into<String>) -> PemError {
    PemError::Content {
        path: path.to_owned(),
        reason: reason.into(),
    }
}

/// Reads the text of a PEM file.
pub(crate) fn text(path: &Path) -> Result<Zeroizing<String>, PemError> {
    let bytes = Zeroizing::new(read_bytes(path)?);
    let text = aureole_text::decode(&bytes).map_err(|_| {
        let reason = "is not valid text: save the file as UTF-8, or convert a binary form such as DER or \
                      PKCS#12 to PEM with `openssl`";
        wrong(path, reason)
    })?;
    let text = Zeroizing::new(text.into_owned());
    // A chain that was joined from several files has their marks inside, and each would hide a certificate.
    Ok(Zeroizing::new(text.replace('\u{feff}', "")))
}

/// Parses the certificates in a file's text. There is at least one.
pub(crate) fn certificates(path: &Path, text: &str) -> Result<Vec<Certificate>, PemError> {
    match Certificate::all_in(text) {
        None => Err(wrong(path, "has a certificate that is cut off or damaged")),
        Some(all) if !all.is_empty() => Ok(all),
        Some(_) if text.contains("PRIVATE KEY-----") => Err(wrong(
            path,
            "has a private key and no certificate: are the two files exchanged?",
        )),
        Some(_) => Err(wrong(path, "has no certificate in PEM form")),
    }
}

/// Reads the certificates of a PEM file. There is at least one.
///
/// # Errors
/// [`PemError`] names the file and what is wrong with it.
pub fn read_certificates(path: &Path) -> Result<Vec<Certificate>, PemError> {
    certificates(path, &text(path)?)
}

/// Joins a private key with its chain. Returns them with the key's own certificate, which may stand anywhere in
/// the chain.
pub(crate) fn pair(
    (chain_file, mut chain): (&Path, Vec<Certificate>),
    (key_file, key): (&Path, &str),
) -> Result<(Certificate, Arc<CertifiedKey>), PemError> {
    if key.contains("ENCRYPTED") {
        let reason = "is encrypted with a password: remove that with `openssl pkey`";
        return Err(wrong(key_file, reason));
    }
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).map_err(|_| {
        let reason = "has no whole private key in PEM form: PKCS#1, SEC1 or PKCS#8";
        wrong(key_file, reason)
    })?;
    let key = any_supported_type(&key).map_err(|_| {
        let reason = "has a key that is damaged or not supported: use RSA with 2048 to 4096 bits, \
                      ECDSA on P-256 or P-384, or Ed25519";
        wrong(key_file, reason)
    })?;
    let public_key = key.public_key().map(|key| key.to_vec());
    let is_own = |it: &Certificate| Some(&it.public_key) == public_key.as_ref();
    let Some(own) = chain.iter().position(is_own) else {
        let reason = format!("is not the key of {}", chain_file.display());
        return Err(wrong(key_file, reason + ": copy both files anew"));
    };
    let own = chain.remove(own);
    let others = chain.into_iter().map(|it| it.der);
    let chain = std::iter::once(own.der.clone()).chain(others).collect();
    Ok((own, Arc::new(CertifiedKey::new(chain, key))))
}
