//! Reading and writing the proof file.

use aureole_proof_file::{Error, ProofFile, limits::FILE_BYTES_MAX};

use crate::vector;

#[test]
fn a_file_reads_back_as_editors_and_shells_save_it() {
    let file = vector("range");
    let text = file.write().unwrap().replace('\n', "\r\n");
    for text in [format!("\u{feff}{text}"), text] {
        let little = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        for bytes in [little, big, text.into_bytes()] {
            assert_eq!(ProofFile::read(&bytes).unwrap(), file);
        }
    }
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
        (with(r#""inputs": 0"#), "from 1 to 64"),
    ] {
        let error = ProofFile::read(bad.as_bytes()).unwrap_err().to_string();
        assert!(error.contains(fault), "{error}");
    }
    let long = vec![b' '; FILE_BYTES_MAX + 1];
    assert_eq!(ProofFile::read(&long), Err(Error::TooLong));
}
