//! The members of a proof file, and how it is read and written.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::limits::{CLAIM_BYTES_MAX, FILE_BYTES_MAX, INPUTS_MAX, VALUES_BYTES};
use crate::text::quoted;
use crate::{Bytes, CircuitBytes, Error, Presentation};

/// Names the format. A reader refuses any other.
pub const FORMAT: &str = "aureole-proof/1";

/// A proof with all that its verification needs. Its sender chose every member.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProofFile {
    /// [`FORMAT`].
    pub format: String,
    /// The plugin's name, with its version if that is known.
    pub plugin: String,
    /// The plugin's parameters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub params: Option<Value>,
    /// The plugin's claim, and how its public inputs read.
    #[serde(default, skip_serializing_if = "Presentation::is_empty")]
    pub presentation: Presentation,
    /// The number of inputs, if they were proved together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inputs: Option<u32>,
    /// The public inputs, in the circuit's order.
    pub public_inputs: Vec<PublicInput>,
    /// The digest of the verifying key, in 64 hex digits.
    pub key_digest: String,
    /// The key's revocation, if the node knew of one when it made the file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoked: Option<Revocation>,
    /// For Ethereum: the name or fingerprint of the circuit's ceremony.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ceremony: Option<String>,
    /// For Ethereum: whether the node used parameters with a known secret.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub forgeable: bool,
    /// An application's own data. The proof says nothing about it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attachment: Option<Value>,
    /// The receipt from the log of proofs, in the format `aureole-receipt/1`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipt: Option<Value>,
    /// The proof.
    pub proof: Bytes,
    /// For Ethereum: the verifying key, which replaces the ceremony's file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verifying_key: Option<Bytes>,
    /// The circuit's canonical bytes, without the marker for several inputs. A small file lacks them.
    #[serde(
        default = "CircuitBytes::absent",
        skip_serializing_if = "CircuitBytes::is_absent"
    )]
    pub circuit: CircuitBytes,
}

/// One named public input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PublicInput {
    /// The name that the circuit gives it.
    pub name: String,
    /// Field elements, in decimal or with `0x`. In a proof of several inputs, those of each input in turn.
    pub values: Vec<String>,
}

/// The revocation of a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Revocation {
    /// When the key was revoked, as RFC 3339.
    pub at: String,
    /// Why it was revoked.
    pub reason: String,
}

/// The one member that every version of the format has.
#[derive(Deserialize)]
#[serde(expecting = "an object")]
pub(crate) struct Head {
    pub(crate) format: String,
}

/// Refuses a text whose values would take far more memory than the text. An object of eight bytes takes 700.
fn check_density(json: &str) -> Result<(), Error> {
    let (mut bytes, mut is_quoted, mut is_escaped) = (0_usize, false, false);
    for byte in json.bytes() {
        is_quoted ^= byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        bytes = bytes.saturating_add(match byte {
            _ if is_quoted => 0,
            b'{' => 640,
            b'[' | b':' => 128,
            b',' => 64,
            _ => 0,
        });
    }
    let (base, per_byte) = VALUES_BYTES;
    match bytes <= base + per_byte * json.len() {
        true => Ok(()),
        false => Err(Error::TooDense),
    }
}

// === impl ProofFile ===

impl ProofFile {
    /// A file with the required members only.
    #[must_use]
    pub fn new(
        plugin: String,
        key_digest: String,
        circuit: CircuitBytes,
        public_inputs: Vec<PublicInput>,
        proof: Vec<u8>,
    ) -> Self {
        Self {
            format: FORMAT.to_owned(),
            plugin,
            params: None,
            presentation: Presentation::default(),
            inputs: None,
            public_inputs,
            key_digest,
            revoked: None,
            ceremony: None,
            forgeable: false,
            attachment: None,
            receipt: None,
            proof: Bytes(proof),
            verifying_key: None,
            circuit,
        }
    }

    /// Leaves out the circuit and the key, which the recipient has in a [key file](crate::KeyFile).
    ///
    /// # Errors
    /// [`Error::NoSmallForm`].
    pub fn into_small(mut self) -> Result<Self, Error> {
        if self.verifying_key.take().is_none() && !self.circuit.is_absent() {
            return Err(Error::NoSmallForm);
        }
        self.circuit = CircuitBytes::absent();
        // The 256 bits of a hash would take 20 kB with their leading zeros.
        let inputs = self.public_inputs.iter_mut();
        for value in inputs.flat_map(|input| &mut input.values) {
            if let Some(digits) = value.strip_prefix("0x") {
                *value = format!("0x{:0>1}", digits.trim_start_matches('0'));
            }
        }
        Ok(self)
    }

    /// Reads a file in UTF-8, or in UTF-16 with a byte-order mark. The circuit stays compressed.
    ///
    /// # Errors
    /// A file of another kind, above a limit, or with a missing, unknown or repeated member.
    pub fn read(bytes: &[u8]) -> Result<Self, Error> {
        if bytes.len() > FILE_BYTES_MAX {
            return Err(Error::TooLong);
        }
        let text = aureole_text::decode(bytes).map_err(|_| Error::Encoding)?;
        let cause = |error: serde_json::Error| quoted(&error.to_string());
        let head: Head = serde_json::from_str(&text).map_err(|e| Error::Foreign(cause(e)))?;
        if head.format != FORMAT {
            return Err(Error::Format(quoted(&head.format)));
        }
        check_density(&text)?;
        let file: Self = serde_json::from_str(&text).map_err(|e| Error::Malformed(cause(e)))?;
        file.check()?;
        Ok(file)
    }

    /// Writes the file as indented JSON, with a line end.
    ///
    /// # Errors
    /// A file that [`ProofFile::read`] would refuse for a limit.
    pub fn write(&self) -> Result<String, Error> {
        self.check()?;
        // Only a circuit above its limit cannot be serialised.
        let json = serde_json::to_string_pretty(self).map_err(|_| Error::CircuitTooLong)?;
        match json.len() < FILE_BYTES_MAX {
            true => check_density(&json).map(|()| json + "\n"),
            false => Err(Error::TooLong),
        }
    }

    /// Checks the limits of single members.
    ///
    /// # Errors
    /// [`Error::Inputs`] or [`Error::Claim`].
    pub fn check(&self) -> Result<(), Error> {
        if let Some(inputs) = self.inputs.filter(|n| !(1..=INPUTS_MAX).contains(n)) {
            return Err(Error::Inputs(inputs));
        }
        match self.presentation.claim.as_deref().map_or(0, str::len) {
            0..=CLAIM_BYTES_MAX => Ok(()),
            bytes => Err(Error::Claim(bytes)),
        }
    }
}
