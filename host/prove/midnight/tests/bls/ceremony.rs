//! The real parameters, which one of Midnight's crates ships. Cargo downloads it.

use std::{fs, path::PathBuf, process::Command};

use super::*;

fn shipped() -> PathBuf {
    let output = Command::new(env!("CARGO"))
        .current_dir(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../../plugins/zkir"
        ))
        .args([
            "metadata",
            "--locked",
            "--format-version=1",
            "--filter-platform=wasm32-unknown-unknown",
        ])
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let metadata: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    let mut packages = metadata["packages"].as_array().unwrap().iter();
    let package = packages
        .find(|it| it["name"] == "midnight-transient-crypto")
        .unwrap();
    Path::new(package["manifest_path"].as_str().unwrap()).with_file_name("static/bls_midnight_2p14")
}

#[test]
fn smaller_parameters_are_cut_to_their_published_digest_and_a_changed_file_is_refused() {
    let (folder, shipped) = (tempfile::tempdir().unwrap(), shipped());
    let dir = ParamsDir::within(folder.path());
    let whole = dir.import(&shipped, None).unwrap();
    dir.import(&shipped, Some(7)).unwrap();
    assert_eq!(
        dir.import(&shipped, Some(15)).unwrap_err().code(),
        "ceremony.too_small"
    );
    let backend = Midnight::new(ParamsDir::within(folder.path()), Options::new(0));
    let refusal = || backend.keygen(&circuit(|_| ())).unwrap_err().code();
    // The sample's key is that of other parameters.
    assert_eq!(refusal(), "circuit.backend");
    assert_eq!(Vec::from_iter(dir.list().map(|file| file.k)), [4, 7, 14]);

    for path in dir.list().map(|file| dir.path(file)) {
        let mut bytes = fs::read(&path).unwrap();
        bytes[200] ^= 1;
        fs::write(path, bytes).unwrap();
    }
    assert_eq!(refusal(), "ceremony.unknown");
    for k in [None, Some(5)] {
        assert_eq!(
            dir.import(&dir.path(whole), k).unwrap_err().code(),
            "ceremony.unknown"
        );
    }
}
