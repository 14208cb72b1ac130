//! The contract's files are where `wit/README.md` says.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fs;
use std::path::Path;

#[test]
fn every_version_of_the_contract_is_listed_with_its_file() {
    let wit = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../wit");
    let readme = fs::read_to_string(wit.join("README.md")).unwrap();
    for (version, file) in [
        ("0.1.0", "circuit.wit"),
        ("0.2.0", "0.2.0/circuit.wit"),
        ("0.3.0", "0.3.0/circuit.wit"),
    ] {
        let text = fs::read_to_string(wit.join(file)).unwrap();
        let package = format!("package aureole:circuit@{version};");
        assert!(text.starts_with(&package), "{file}");
        let line = format!("| {version} | [`{file}`]({file}) |");
        assert!(readme.contains(&line), "{line}");
    }
}
