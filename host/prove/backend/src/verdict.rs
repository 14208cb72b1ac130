//! The outcome of a verification.

use std::fmt;

use aureole_ir::{CheckedCircuit, Refusal};
use serde::{Deserialize, Serialize};

/// Whether a proof holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "verdict", rename_all = "snake_case")]
pub enum Verdict {
    /// It does.
    Valid,
    /// It does not.
    Invalid {
        /// Why.
        reason: Reason,
    },
}

/// Why a proof does not hold. Lengths and encodings are looked at before the proof is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "reason", rename_all = "snake_case")]
#[non_exhaustive]
pub enum Reason {
    /// Stock halo2 accepts bytes after a proof; we do not.
    ProofLength {
        /// Bytes of every proof of this circuit.
        expected: u64,
        /// Bytes given.
        found: u64,
    },
    /// Wrong number of public inputs, or one that is not canonical. Stock halo2 takes missing
    /// ones for zero and accepts trailing zeros; we do neither.
    PublicInputs {
        /// The refusal's stable code.
        code: String,
        /// What and where.
        detail: String,
    },
    /// The proof does not verify under the circuit's key with these public inputs.
    Proof,
}

/// Checks the public inputs of a proof of so many witnesses, and returns those of each witness.
///
/// # Errors
/// For another length, or a value that is not canonical. The refusal names the witness, counted from 0.
pub fn split_public_inputs<'a>(
    circuit: &CheckedCircuit,
    witnesses: u32,
    flat: &'a [u8],
) -> Result<Vec<&'a [u8]>, Refusal> {
    if witnesses <= 1 {
        return circuit.check_public_inputs(flat).map(|()| vec![flat]);
    }
    let lengths = circuit.shape().instance_lengths.iter();
    let each: usize = lengths.map(|length| *length as usize).sum();
    let bytes = each.saturating_mul(32);
    if flat.len() != bytes.saturating_mul(witnesses as usize) {
        return Err(Refusal {
            code: "public_inputs.length",
            item: "public inputs".to_owned(),
            detail: format!(
                "there are {} bytes, and each of the {witnesses} witnesses has exactly {each} public inputs of 32 \
                 bytes",
                flat.len()
            ),
        });
    }
    let part = |index: usize| {
        let part = flat
            .get(index * bytes..(index + 1) * bytes)
            .unwrap_or_default();
        let checked = circuit
            .check_public_inputs(part)
            .map_err(|refusal| Refusal {
                item: format!("witness {index}, {}", refusal.item),
                ..refusal
            });
        checked.map(|()| part)
    };
    (0..witnesses as usize).map(part).collect()
}

// === impl Verdict ===

impl Verdict {
    /// Whether the proof holds.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        *self == Self::Valid
    }
}

// === impl Reason ===

impl Reason {
    /// Stable code of the reason.
    #[must_use]
    pub fn code(&self) -> &str {
        match self {
            Self::ProofLength { .. } => "proof.length",
            Self::PublicInputs { code, .. } => code,
            Self::Proof => "proof.invalid",
        }
    }
}

impl From<Refusal> for Reason {
    fn from(refusal: Refusal) -> Self {
        Self::PublicInputs {
            code: refusal.code.to_owned(),
            detail: refusal.to_string(),
        }
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ProofLength { expected, found } => {
                write!(
                    f,
                    "proof has {found} bytes, proofs of this circuit have exactly {expected}"
                )
            }
            Self::PublicInputs { detail, .. } => f.write_str(detail),
            Self::Proof => f.write_str(
                "the proof does not verify with this circuit's key and these public inputs",
            ),
        }
    }
}
