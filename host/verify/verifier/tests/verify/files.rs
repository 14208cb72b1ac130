//! Reading and writing the proof file.

use aureole_proof_file::{Error, ProofFile, limits::FILE_BYTES_MAX};
use aureole_verify::Published;

use crate::vector;

#[test]
fn a_file_reads_back_as_editors_and_shells_save_it() {
    let file = vector("range");
    let text = file.write().unwrap().replace('\n', "\r\n");
    for bytes in as_saved(&text) {
        assert_eq!(ProofFile::read(&bytes).unwrap(), file);
    }
    let error = ProofFile::read(b"{\"format\": \"\xe9\"}").unwrap_err();
    assert!(error.to_string().ends_with("save the file as UTF-8"));
}

#[test]
fn a_published_file_reads_as_editors_and_shells_save_it() {
    let text = r#"{"root": "0x12", "total": "7"}"#;
    for bytes in as_saved(text) {
        Published::read(&bytes).unwrap();
    }
    let error = Published::read(b"{\"date\": \"\xe9\"}").unwrap_err();
    assert!(error.to_string().contains("save the file as UTF-8"));
}

/// UTF-8 without and with a byte-order mark, and UTF-16 in both byte orders.
fn as_saved(text: &str) -> [Vec<u8>; 4] {
    let marked = format!("\u{feff}{text}");
    let little = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let big = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
    [text.into(), marked.into_bytes(), little, big]
}

#[test]
fn a_malformed_file_is_refused_with_its_fault() {
    let text = vector("range").write().unwrap();
    let with = |member: &str| text.replacen('{', &format!("{{{member},"), 1);
    for (bad, fault) in [
        (String::new(), "not a proof file"),
        (text[..text.len() / 2].to_owned(), "EOF"),
        (text.replace("proof/1", "proof/2"), "`aureole-proof/2`"),
        (with(r#""\u001b": 1"#), "unknown field `\\u{1b}`"),
        (with(r#""proof": """#), "duplicate field `proof`"),
        (
            with(&format!(
                r#""attachment": [{}0]"#,
                r#"{"\"":1},"#.repeat(10_000)
            )),
            "too many tiny",
        ),
        (with(r#""inputs": 0"#), "from 1 to 64"),
    ] {
        let error = ProofFile::read(bad.as_bytes()).unwrap_err().to_string();
        assert!(error.contains(fault), "{error}");
    }
    let long = vec![b' '; FILE_BYTES_MAX + 1];
    assert_eq!(ProofFile::read(&long), Err(Error::TooLong));
}
