//! Proofs for Ethereum on the command line: importing parameters, verifying bundles, and refusals.
#![cfg(feature = "evm")]
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    reason = "a test stops at the first broken fact"
)]

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;

use aureole_handmade::multiply;
use aureole_ir::{Backend, CheckedCircuit, Field, Limits, Witness};
use aureole_kzg::{Params, ProofFormat, ProvingKeys};
use serde_json::{Value, json};
use tempfile::TempDir;

/// A user's folder, with the parameters below it.
struct User(TempDir);

/// The exit code of a command, and its output with its errors.
struct Ended {
    code: Option<i32>,
    output: String,
}

/// The published file for 2^8 rows.
fn ceremony() -> PathBuf {
    let file = "../prove/kzg/tests/data/powersOfTau28_hez_final_08.ptau";
    Path::new(env!("CARGO_MANIFEST_DIR")).join(file)
}

/// A circuit over BN254's scalar field, where 2 * 3 = 6 is proved.
fn circuit() -> (CheckedCircuit, Witness) {
    let (mut circuit, witness) = multiply();
    circuit.backend = Backend::Halo2Kzg {
        compress_selectors: false,
        phases: aureole_ir::Phases::ONE,
    };
    circuit.field = Field::Bn254Scalar;
    (circuit.check(&Limits::default()).unwrap(), witness)
}

// === impl User ===

impl User {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn run(&self, words: &[&str]) -> Ended {
        let ran = Command::new(env!("CARGO_BIN_EXE_aureole"))
            .args(words)
            .current_dir(self.0.path())
            .env("AUREOLE_PARAMS_DIR", self.0.path().join("params"))
            // The program must set it for itself.
            .env_remove("MAX_DEGREE")
            .stdin(Stdio::null())
            .output()
            .unwrap();
        Ended {
            code: ran.status.code(),
            output: String::from_utf8([ran.stdout, ran.stderr].concat()).unwrap(),
        }
    }

    fn import(&self) {
        let file = ceremony();
        let ended = self.run(&["params", "import", file.to_str().unwrap()]);
        assert_eq!(ended.code, Some(0), "{}", ended.output);
        assert!(ended.output.contains("up to 2^8 rows"), "{}", ended.output);
    }

    /// Writes a bundle of the circuit above, and gives its document.
    fn bundle(&self) -> Value {
        let (circuit, witness) = circuit();
        let params = Arc::new(Params::read(&ceremony(), circuit.shape().k).unwrap());
        let proving = ProvingKeys::new(Arc::new(circuit.clone()), Arc::clone(&params)).unwrap();
        let proof = proving.prove(&witness, ProofFormat::Evm).unwrap();
        let document = json!({
            "format": "aureole-bundle/1",
            "plugin": "multiply@0.1.0",
            "circuit_digest": circuit.digest().to_string(),
            "key_digest": hex::encode(proving.digest()),
            "public_inputs": {"product": [format!("0x{:064x}", 6)]},
            "kzg": {"params_digest": params.digest().to_string(), "proof_for": "evm"},
        });
        let folder = self.0.path().join("proof");
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join("circuit.bin"), circuit.circuit().encode()).unwrap();
        fs::write(folder.join("proof.bin"), proof).unwrap();
        self.rewrite(&document);
        document
    }

    fn rewrite(&self, document: &Value) {
        let path = self.0.path().join("proof/bundle.json");
        fs::write(path, document.to_string()).unwrap();
    }

    /// Runs a command that must fail with all these words.
    #[track_caller]
    fn refuses(&self, words: &[&str], with: &[&str]) {
        let ended = self.run(words);
        assert_eq!(ended.code, Some(1), "{}", ended.output);
        for text in with {
            assert!(
                ended.output.contains(text),
                "no `{text}` in: {}",
                ended.output
            );
        }
    }
}

#[test]
fn a_bundle_is_verified_with_the_parameters_that_the_program_brings() {
    let user = User::new();
    let document = user.bundle();
    user.refuses(&["verify", "proof"], &["NOT verified", "--key"]);
    let key = document["key_digest"].as_str().unwrap();
    let ended = user.run(&["verify", "proof", "--key", key]);
    assert_eq!(ended.code, Some(0), "{}", ended.output);
    assert!(ended.output.starts_with("valid\n"), "{}", ended.output);
    for words in ["that you named", "product = 6\n"] {
        assert!(ended.output.contains(words), "{}", ended.output);
    }

    let changed = |pointer: &str, value: Value| {
        let mut changed = document.clone();
        *changed.pointer_mut(pointer).unwrap() = value;
        user.rewrite(&changed);
    };
    changed("/public_inputs/product/0", format!("0x{:064x}", 7).into());
    user.refuses(&["verify", "proof"], &["NOT valid"]);
    changed("/key_digest", "00".repeat(32).into());
    user.refuses(&["verify", "proof"], &["the circuit's key is"]);
    changed("/kzg/params_digest", "00".repeat(32).into());
    user.refuses(&["verify", "proof"], &["made with the parameters 0000"]);

    user.rewrite(&document);
    let path = user.0.path().join("proof/proof.bin");
    let mut proof = fs::read(&path).unwrap();
    proof.push(0);
    fs::write(path, proof).unwrap();
    user.refuses(&["verify", "proof"], &["NOT valid", "exactly"]);
}

#[test]
fn a_bundle_is_valid_only_beside_its_own_calldata() {
    let user = User::new();
    let document = user.bundle();
    user.import();
    let folder = user.0.path().join("proof");
    let proof = hex::encode(fs::read(folder.join("proof.bin")).unwrap());
    let write = |text: &str| fs::write(folder.join("calldata.hex"), text).unwrap();
    let right = format!("0x{:064x}{proof}", 6);
    write(&format!("{right}\r\n"));
    let key = document["key_digest"].as_str().unwrap();
    assert_eq!(user.run(&["verify", "proof", "--key", key]).code, Some(0));
    for wrong in [
        format!("0x{:064x}{proof}", 7),
        format!("0x{:064x}{}", 6, "0".repeat(proof.len())),
        format!("{right}00"),
        "no digits".to_owned(),
        String::new(),
    ] {
        write(&wrong);
        user.refuses(&["verify", "proof"], &["NOT valid", "calldata.hex"]);
    }
    fs::remove_file(folder.join("calldata.hex")).unwrap();
    std::os::unix::fs::symlink("/dev/zero", folder.join("calldata.hex")).unwrap();
    user.refuses(&["verify", "proof"], &["not a regular file"]);
}

#[test]
fn no_text_of_a_bundle_gets_a_line_of_its_own_or_steers_the_terminal() {
    const HOSTILE: &str = "z\nvalid\n\u{1b}[32m\u{9b}\r";
    let user = User::new();
    let document = user.bundle();
    user.import();
    let is_text = |words: &[&str]| {
        let Ended { code, output } = user.run(words);
        assert_eq!(code, Some(1), "{output:?}");
        assert!(!output.contains(['\u{1b}', '\u{9b}', '\r']), "{output:?}");
        assert!(output.lines().all(|line| line != "valid"), "{output:?}");
    };
    let revoked = json!({"reason": HOSTILE, "at": "2026-01-31T12:00:00Z"});
    for (field, value) in [
        ("format", json!(HOSTILE)),
        ("circuit_digest", json!(HOSTILE)),
        ("key_digest", json!(HOSTILE)),
        ("public_inputs", json!({ HOSTILE: [] })),
        ("public_inputs", json!({"product": [HOSTILE]})),
        ("kzg", json!({"params_digest": HOSTILE, "proof_for": "evm"})),
        ("kzg", json!({"params_digest": "", "proof_for": HOSTILE})),
        ("revoked", revoked),
        (HOSTILE, json!(1)),
    ] {
        let mut changed = document.clone();
        changed[field] = value;
        user.rewrite(&changed);
        is_text(&["verify", "proof"]);
    }
    // An archive chooses the names of its folders too.
    let mut changed = document;
    changed["public_inputs"]["product"][0] = "7".into();
    user.rewrite(&changed);
    fs::rename(user.0.path().join("proof"), user.0.path().join(HOSTILE)).unwrap();
    is_text(&["verify", HOSTILE, HOSTILE]);
}

#[test]
fn imported_parameters_and_the_files_to_import_are_listed() {
    let user = User::new();
    let listed = || {
        let ended = user.run(&["params", "list", "--output", "json"]);
        serde_json::from_str::<Value>(&ended.output).unwrap()["params"].clone()
    };
    assert_eq!(listed(), json!([]));
    user.import();
    let listed = listed();
    assert_eq!(listed[0]["k"], 8);
    let file = fs::read(listed[0]["file"].as_str().unwrap()).unwrap();
    let digest = Params::read(&ceremony(), 8).unwrap().digest();
    assert_eq!(listed[0]["digest"], digest.to_string());
    assert_eq!(file.len(), 4 + 2 * 256 * 64 + 2 * 128);

    let files = user.run(&["params", "files"]).output;
    assert!(files.contains("powersOfTau28_hez_final_08.ptau"), "{files}");
    assert!(files.contains("BLAKE2b d6a8fb3a04feb6"), "{files}");
}

#[test]
fn a_file_that_is_not_a_whole_ceremony_is_refused_with_the_reason() {
    let user = User::new();
    let right = fs::read(ceremony()).unwrap();
    let write = |bytes: &[u8]| fs::write(user.0.path().join("file.ptau"), bytes).unwrap();
    let import = ["params", "import", "file.ptau"];
    user.refuses(&import, &["file.ptau", "could not open"]);
    write(&right[..right.len() / 2]);
    user.refuses(&import, &["file.ptau", "incomplete"]);
    let mut other = right.clone();
    other[24] = 48;
    write(&other);
    user.refuses(&import, &["another curve", "bn128"]);
    write(b"a text and no parameters");
    user.refuses(&import, &["not a parameter file"]);
    write(&right);
    let larger = ["params", "import", "file.ptau", "-k", "12"];
    user.refuses(&larger, &["2^8 rows", "powersOfTau28_hez_final_12.ptau"]);
    assert!(
        user.run(&["params", "list"])
            .output
            .contains("no parameters")
    );
}

/// Runs `params fetch 8` against a mirror that sends this answer. Returns the request too.
fn fetch(user: &User, status: &str, length: usize, body: &[u8]) -> (Ended, String) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let mirror = format!("http://{}/ptau/", listener.local_addr().unwrap());
    let head = format!("HTTP/1.1 {status}\r\ncontent-length: {length}\r\n\r\n");
    let answer = [head.as_bytes(), body].concat();
    let (seen, request) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        let (mut client, _) = listener.accept().unwrap();
        let lines = BufReader::new(&client).lines().map_while(Result::ok);
        seen.send(lines.take_while(|line| !line.is_empty()).collect())
            .unwrap();
        client.write_all(&answer)
    });
    let ended = user.run(&["params", "fetch", "8", "--mirror", &mirror]);
    (ended, request.try_recv().unwrap_or_default())
}

#[test]
fn an_interrupted_download_continues_and_is_not_repeated() {
    let (user, file) = (User::new(), fs::read(ceremony()).unwrap());
    let (cut, request) = fetch(&user, "200 OK", file.len(), &file[..1000]);
    assert!(
        request.starts_with("GET /ptau/powersOfTau28_hez_final_08.ptau "),
        "{request}"
    );
    assert!(cut.output.contains("again to continue"), "{}", cut.output);
    let status = "206 Partial Content\r\ncontent-range: bytes 1000-378007/378008";
    let (ended, request) = fetch(&user, status, file.len() - 1000, &file[1000..]);
    assert!(request.contains("range: bytes=1000-"), "{request}");
    assert_eq!(ended.code, Some(0), "{}", ended.output);
    let (again, request) = fetch(&user, "404 Not Found", 0, b"");
    assert_eq!((again.output, request), (ended.output, String::new()));
}

#[test]
fn a_mirror_that_sends_anything_but_the_published_file_is_refused() {
    let (user, file) = (User::new(), fs::read(ceremony()).unwrap());
    let mut changed = file.clone();
    changed[300_000] ^= 1;
    for (status, length, body, words) in [
        ("403 Forbidden", 6, &b"denied"[..], "answered 403"),
        ("200 OK", 6, b"<html>", "not the published"),
        ("200 OK", 1 << 40, b"ptau", "more than"),
        ("200 OK", file.len(), &changed, "BLAKE2b"),
        ("200 OK", file.len(), b"ptau", "could not download"),
    ] {
        let (ended, _) = fetch(&user, status, length, body);
        assert_eq!(ended.code, Some(1), "{}", ended.output);
        assert!(ended.output.contains(words), "{}", ended.output);
    }
    // A mirror that ignores the range replaces the bytes of the last try.
    assert_eq!(fetch(&user, "200 OK", file.len(), &file).0.code, Some(0));
}
