//! Reads text as editors and shells save it: UTF-8 with or without a byte-order mark, and UTF-16 with its mark.
//!
//! Every file that a person saves goes through [`decode`], so that all parts of Aureole accept the same files.

use std::borrow::Cow;
use std::path::Path;
use std::{fs, io};

use zeroize::{Zeroize as _, Zeroizing};

/// The bytes are in another encoding, or damaged. The caller adds the file's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("it is not valid text: save the file as UTF-8")]
pub struct EncodingError;

/// Decodes a file's bytes. The text has no byte-order mark.
///
/// # Errors
/// [`EncodingError`].
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, EncodingError> {
    let (text, _encoding, has_errors) = encoding_rs::UTF_8.decode(bytes);
    if has_errors {
        // The readable part may be a secret.
        text.into_owned().zeroize();
        return Err(EncodingError);
    }
    Ok(text)
}

/// Reads and decodes a file. Its bytes are wiped afterwards, because they may be a secret.
///
/// # Errors
/// Those of the disk, and [`EncodingError`] as [`io::ErrorKind::InvalidData`].
pub fn read(path: &Path) -> io::Result<String> {
    let bytes = Zeroizing::new(fs::read(path)?);
    let text = decode(&bytes).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
    Ok(text.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "name = \"é 𝔽\"\r\n";

    #[test]
    fn a_text_reads_the_same_however_an_editor_saved_it() {
        let marked = format!("\u{feff}{TEXT}");
        let little_endian = Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes));
        let big_endian = Vec::from_iter(marked.encode_utf16().flat_map(u16::to_be_bytes));
        for saved in [
            TEXT.as_bytes(),
            marked.as_bytes(),
            &little_endian,
            &big_endian,
        ] {
            assert_eq!(decode(saved).as_deref(), Ok(TEXT), "{saved:?}");
        }
    }

    #[test]
    fn another_encoding_and_damaged_text_are_refused() {
        let windows_1252 = &b"name = \"\xe9\""[..];
        let half_a_character = b"\xff\xfea\0b";
        let lone_surrogate = b"\xff\xfe\0\xd8";
        for saved in [windows_1252, half_a_character, lone_surrogate] {
            assert_eq!(decode(saved), Err(EncodingError), "{saved:?}");
        }
    }
}
