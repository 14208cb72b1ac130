//! Reads files from users: text in the encodings that editors, PowerShell and spreadsheets write,
//! and JSON with the same rules as the nodes.

use std::io::Read as _;
use std::path::Path;

use anyhow::Context as _;
use serde_json::Value;
use zeroize::Zeroizing;

/// Reads a text; `-` is standard input.
///
/// # Errors
/// A file that cannot be read or decoded.
pub(crate) fn text(path: &Path) -> anyhow::Result<String> {
    if path == Path::new("-") {
        return standard_input().context("could not read standard input");
    }
    aureole_text::read(path).with_context(|| format!("could not read {}", path.display()))
}

fn standard_input() -> anyhow::Result<String> {
    let mut bytes = Zeroizing::new(Vec::new());
    std::io::stdin().read_to_end(&mut bytes)?;
    Ok(aureole_text::decode(&bytes)?.into_owned())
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
