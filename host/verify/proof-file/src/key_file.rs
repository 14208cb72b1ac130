//! The key file: a verifying key that a recipient keeps, so that proof files need no circuit.

use serde::{Deserialize, Serialize};

use crate::file::Head;
use crate::limits::KEY_FILE_BYTES_MAX;
use crate::text::quoted;
use crate::{Bytes, CircuitBytes, Error, FORMAT, Presentation};

/// Names the format of key files. A reader refuses any other.
pub const KEY_FORMAT: &str = "aureole-key/1";

/// The verifying key of a circuit over BN254 or BLS12-381. Its recipient trusts all of it, so it must not come with the proof.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeyFile {
    /// [`KEY_FORMAT`].
    pub format: String,
    /// The digest of the key, in 64 hex digits. A verifier computes it again from the other members.
    pub key_digest: String,
    /// The digest of the whole circuit, in 64 hex digits.
    pub circuit_digest: String,
    /// The name or fingerprint of the key's ceremony.
    pub ceremony: String,
    /// How the plugin's public inputs read, and which of them to compare.
    #[serde(default, skip_serializing_if = "Presentation::is_empty")]
    pub presentation: Presentation,
    /// As in a proof file.
    pub verifying_key: Bytes,
    /// The circuit without its fixed cells and copies.
    pub outline: CircuitBytes,
}

impl KeyFile {
    /// Reads a file in UTF-8, or in UTF-16 with a byte-order mark.
    ///
    /// # Errors
    /// [`Error::KeyFile`].
    pub fn read(bytes: &[u8]) -> Result<Self, Error> {
        if bytes.len() > KEY_FILE_BYTES_MAX {
            let fault = format!("it has more than {KEY_FILE_BYTES_MAX} bytes");
            return Err(Error::KeyFile(fault));
        }
        let text =
            aureole_text::decode(bytes).map_err(|error| Error::KeyFile(error.to_string()))?;
        let malformed = |error: serde_json::Error| Error::KeyFile(quoted(&error.to_string()));
        let head: Head = serde_json::from_str(&text).map_err(malformed)?;
        match head.format.as_str() {
            KEY_FORMAT => serde_json::from_str(&text).map_err(malformed),
            FORMAT => Err(Error::KeyFile(
                "it is a proof file, and a proof cannot vouch for its own key".to_owned(),
            )),
            other => Err(Error::KeyFile(format!(
                "its format is `{}`, and this version reads `{KEY_FORMAT}`",
                quoted(other)
            ))),
        }
    }

    /// Writes the file as indented JSON, with a line end.
    ///
    /// # Errors
    /// [`Error::KeyFile`] for a file that [`KeyFile::read`] would refuse for its size.
    pub fn write(&self) -> Result<String, Error> {
        match serde_json::to_string_pretty(self) {
            Ok(json) if json.len() < KEY_FILE_BYTES_MAX => Ok(json + "\n"),
            _ => Err(Error::KeyFile(format!(
                "it would have more than {KEY_FILE_BYTES_MAX} bytes"
            ))),
        }
    }
}
