//! Signed notes (C2SP signed-note): a text and the signatures under it.
//!
//! ```text
//! any text, ending in a newline
//!
//! — example.com/log Uw2QOkn8srV1yJGh...      em dash, name, base64 of the key's id and signature
//! ```
//!
//! Parsing does not verify a note. Check its signatures with [`crate::TrustedKeys`].

use std::fmt;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use thiserror::Error;

use crate::SignerKey;
use crate::key::is_name;
use crate::limits::{NOTE_BYTES_MAX, SIGNATURES_MAX};

/// What each line of a signature starts with.
const DASH: &str = "— ";

/// Why a signed note is malformed.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[non_exhaustive]
pub enum NoteError {
    /// It is longer than a note may be.
    #[error("the note has {bytes} bytes, the limit is {max}")]
    TooLong {
        /// Its length.
        bytes: u64,
        /// The most allowed.
        max: u64,
    },
    /// It holds a control character other than a newline.
    #[error("the note contains the control character {code:#04x}")]
    Control {
        /// The character.
        code: u32,
    },
    /// The text does not end in a newline.
    #[error("a note's text must end in a newline")]
    Unterminated,
    /// No empty line separates the text from the signatures.
    #[error("the note lacks an empty line before its signatures")]
    NoSignatures,
    /// A line after the text is not a signature.
    #[error("line {line} after the note's text is not a valid signature")]
    Signature {
        /// Which, counted from 1.
        line: u64,
    },
    /// There are too many signatures.
    #[error("the note has {found} signatures, the limit is {max}")]
    TooMany {
        /// How many.
        found: u64,
        /// The most allowed.
        max: u64,
    },
}

/// One unverified signature of a note.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteSignature {
    pub(crate) name: String,
    pub(crate) id: u32,
    pub(crate) signature: Vec<u8>,
}

/// A text with signatures, well formed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    text: String,
    signatures: Vec<NoteSignature>,
}

// === impl NoteSignature ===

impl NoteSignature {
    /// Returns the name of the key that is said to have signed.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the id of that key.
    pub fn id(&self) -> u32 {
        self.id
    }

    /// Returns the signature's bytes, of a form that the key's type decides.
    pub fn signature(&self) -> &[u8] {
        &self.signature
    }

    fn parse(line: &str) -> Option<Self> {
        let (name, encoded) = line.strip_prefix(DASH)?.split_once(' ')?;
        if !is_name(name) {
            return None;
        }
        let bytes = STANDARD.decode(encoded).ok()?;
        let (id, signature) = bytes.split_first_chunk::<4>()?;
        if signature.is_empty() {
            return None;
        }
        Some(Self {
            name: name.to_owned(),
            id: u32::from_be_bytes(*id),
            signature: signature.to_vec(),
        })
    }
}

impl fmt::Display for NoteSignature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut bytes = self.id.to_be_bytes().to_vec();
        bytes.extend_from_slice(&self.signature);
        writeln!(f, "{DASH}{} {}", self.name, STANDARD.encode(bytes))
    }
}

// === impl Note ===

impl Note {
    /// Signs a text with every key given.
    ///
    /// # Errors
    /// [`NoteError`] if the text or the number of signatures makes no note.
    pub fn sign(text: &str, keys: &[&SignerKey]) -> Result<Self, NoteError> {
        if !text.ends_with('\n') {
            return Err(NoteError::Unterminated);
        }
        let note = Self {
            text: text.to_owned(),
            signatures: Vec::new(),
        };
        note.and_sign(keys)
    }

    /// Appends signatures of more keys. Earlier signatures of the same keys are replaced.
    ///
    /// # Errors
    /// [`NoteError`] if there are then too many.
    pub fn and_sign(mut self, keys: &[&SignerKey]) -> Result<Self, NoteError> {
        for key in keys {
            let signature = key.sign(&self.text);
            self.signatures
                .retain(|old| (&old.name, old.id) != (&signature.name, signature.id));
            self.signatures.push(signature);
        }
        if self.signatures.is_empty() {
            return Err(NoteError::NoSignatures);
        }
        check_count(self.signatures.len())?;
        check_bytes(&self.to_string())?;
        Ok(self)
    }

    /// Returns the text, with its last newline. Do not trust it before a trusted key's signature
    /// was verified.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the signatures in their order.
    pub fn signatures(&self) -> &[NoteSignature] {
        &self.signatures
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.text)?;
        self.signatures
            .iter()
            .try_for_each(|signature| fmt::Display::fmt(signature, f))
    }
}

impl FromStr for Note {
    type Err = NoteError;

    fn from_str(note: &str) -> Result<Self, NoteError> {
        check_bytes(note)?;
        let body = note.strip_suffix('\n').ok_or(NoteError::Unterminated)?;
        // Split at the last empty line, because the text may contain empty lines too.
        let (text, lines) = body.rsplit_once("\n\n").ok_or(NoteError::NoSignatures)?;
        check_count(lines.split('\n').count())?;
        let signatures = lines.split('\n').zip(1..).map(|(line, number)| {
            NoteSignature::parse(line).ok_or(NoteError::Signature { line: number })
        });
        Ok(Self {
            signatures: signatures.collect::<Result<_, _>>()?,
            text: format!("{text}\n"),
        })
    }
}

fn check_bytes(note: &str) -> Result<(), NoteError> {
    if note.len() > NOTE_BYTES_MAX {
        return Err(NoteError::TooLong {
            bytes: note.len() as u64,
            max: NOTE_BYTES_MAX as u64,
        });
    }
    let control = |c: &char| *c < ' ' && *c != '\n';
    match note.chars().find(control) {
        Some(found) => Err(NoteError::Control {
            code: u32::from(found),
        }),
        None => Ok(()),
    }
}

fn check_count(signatures: usize) -> Result<(), NoteError> {
    if signatures > SIGNATURES_MAX {
        return Err(NoteError::TooMany {
            found: signatures as u64,
            max: SIGNATURES_MAX as u64,
        });
    }
    Ok(())
}
