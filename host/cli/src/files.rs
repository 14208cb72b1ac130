//! Reads files from users: text in the encodings that editors, PowerShell and spreadsheets write,
//! and JSON with the same rules as the nodes.

use std::io::Read as _;
use std::path::Path;

use anyhow::{Context as _, ensure};
use serde_json::Value;

/// Reads a text; `-` is standard input.
///
/// # Errors
/// A file that cannot be read, or is neither UTF-8 nor UTF-16.
pub(crate) fn text(path: &Path) -> anyhow::Result<String> {
    let mut bytes = Vec::new();
    if path == Path::new("-") {
        std::io::stdin()
            .read_to_end(&mut bytes)
            .context("could not read standard input")?;
    } else {
        bytes =
            std::fs::read(path).with_context(|| format!("could not read {}", path.display()))?;
    }
    decode(bytes).with_context(|| format!("{} is not UTF-8", path.display()))
}

/// Reads a JSON document; `-` is standard input.
///
/// # Errors
/// As [`text`], and what a node refuses: a key that stands twice, a number that would lose digits.
pub(crate) fn json(path: &Path) -> anyhow::Result<Value> {
    let text = text(path)?;
    let read = aureole_client::json::read(text.as_bytes());
    read.with_context(|| format!("{} cannot be read as JSON", path.display()))
}

/// Text without its byte-order mark. What we take begins with a character of ASCII, so two bytes tell UTF-16 that
/// has no mark.
fn decode(bytes: Vec<u8>) -> anyhow::Result<String> {
    match bytes.as_slice() {
        [0xff, 0xfe, wide @ ..] => utf16(wide, u16::from_le_bytes),
        [0xfe, 0xff, wide @ ..] => utf16(wide, u16::from_be_bytes),
        [_, 0, ..] => utf16(&bytes, u16::from_le_bytes),
        [0, _, ..] => utf16(&bytes, u16::from_be_bytes),
        _ => {
            let text = String::from_utf8(bytes).map_err(|error| {
                let place = error.utf8_error().valid_up_to();
                anyhow::anyhow!("byte {place} is not valid UTF-8: save the file as UTF-8")
            })?;
            Ok(match text.strip_prefix('\u{feff}') {
                Some(plain) => plain.to_owned(),
                None => text,
            })
        }
    }
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> anyhow::Result<String> {
    let (units, rest) = bytes.as_chunks::<2>();
    let units: Vec<u16> = units.iter().map(|bytes| unit(*bytes)).collect();
    let text = String::from_utf16(&units).ok().filter(|_| rest.is_empty());
    ensure!(
        text.is_some(),
        "it is damaged UTF-16: save the file as UTF-8"
    );
    Ok(text.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    //! Tests that a file reads the same in every supported encoding.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use std::fs;

    use super::*;
    use serde_json::json;

    const PLAIN: &str = "{\r\n  \"name\": \"é\"\r\n}\r\n";

    fn wide(mark: &[u8], unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        [
            mark,
            &PLAIN.encode_utf16().flat_map(unit).collect::<Vec<_>>(),
        ]
        .concat()
    }

    fn read(bytes: &[u8]) -> anyhow::Result<Value> {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(file.path(), bytes).unwrap();
        json(file.path())
    }

    #[test]
    fn a_document_reads_the_same_however_an_editor_saved_it() {
        for saved in [
            PLAIN.as_bytes().to_vec(),
            [&b"\xef\xbb\xbf"[..], PLAIN.as_bytes()].concat(),
            wide(b"\xff\xfe", u16::to_le_bytes),
            wide(b"\xfe\xff", u16::to_be_bytes),
            wide(b"", u16::to_le_bytes),
            wide(b"", u16::to_be_bytes),
        ] {
            assert_eq!(read(&saved).unwrap(), json!({"name": "é"}), "{saved:?}");
        }
    }

    #[test]
    fn another_encoding_is_refused_with_what_to_do() {
        for saved in [
            &b"{\"name\": \"\xe9\"}"[..],
            b"\xff\xfe{\0}",
            b"\xff\xfe\0\xd8",
        ] {
            let refused = format!("{:#}", read(saved).unwrap_err());
            assert!(refused.contains("save the file as UTF-8"), "{refused}");
        }
    }

    #[test]
    fn local_files_are_read_as_strict_json_and_errors_name_the_position() {
        for (document, code, place) in [
            ("{\"lo\": 0, \"lo\": 4}", "json.duplicate_key", "/lo"),
            ("[1, 18446744073709551616]", "json.number", "/1"),
            ("{} {}", "json.syntax", "line 1"),
        ] {
            let refused = format!("{:#}", read(document.as_bytes()).unwrap_err());
            assert!(
                refused.contains(code) && refused.contains(place),
                "{refused}"
            );
        }
    }
}
