//! Exit codes of commands, and the advice that their errors give.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use aureole_receipts::SignerKey;

use crate::recorder::{FAILED, KEY, Recorder, TASK, checkpoint};

/// Starts a server that opens to one key.
fn server() -> Recorder {
    let key = SignerKey::from_seed("log.example", &[7; 32]).unwrap();
    Recorder::start(checkpoint(&key))
}

/// Runs a command in a folder; gives its exit code and all that it said.
fn run(folder: &Path, words: &[&str], key: Option<&str>) -> (Option<i32>, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_aureole"));
    command
        .args(words)
        .current_dir(folder)
        .env_remove("AUREOLE_KEY")
        .env_remove("AUREOLE_KEY_FILE")
        .stdin(Stdio::null());
    if let Some(key) = key {
        command.env("AUREOLE_KEY", key);
    }
    let ran = command.output().unwrap();
    let said = [ran.stdout, ran.stderr].concat();
    (
        ran.status.code(),
        String::from_utf8_lossy(&said).into_owned(),
    )
}

#[test]
fn a_watched_task_ends_the_command_as_it_ended_itself() {
    let (server, folder) = (server(), tempfile::tempdir().unwrap());
    for (task, code) in [(TASK, 0), (FAILED, 1)] {
        for output in ["text", "json"] {
            let words = [
                "task",
                "watch",
                task,
                "--url",
                server.url(),
                "--output",
                output,
            ];
            let (ended, said) = run(folder.path(), &words, Some(KEY));
            assert_eq!(ended, Some(code), "{said}");
            assert!(said.contains(task), "{said}");
        }
    }
}

#[test]
fn without_a_key_a_command_says_how_to_give_it_one() {
    let (server, folder) = (server(), tempfile::tempdir().unwrap());
    let (ended, said) = run(
        folder.path(),
        &["task", "show", TASK, "--url", server.url()],
        None,
    );
    assert_eq!(ended, Some(1));
    for way in ["--key-file", "AUREOLE_KEY_FILE", "AUREOLE_KEY", "admin.key"] {
        assert!(said.contains(way), "{said}");
    }
    assert!(!said.contains("Authorization"), "{said}");
}

#[test]
fn a_key_file_is_read_however_it_was_saved() {
    let (server, folder) = (server(), tempfile::tempdir().unwrap());
    let wide: Vec<u8> = format!("\u{feff}{KEY}\r\n")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    let marked = format!("\u{feff}{KEY}\r\n").into_bytes();
    for saved in [KEY.as_bytes().to_vec(), marked, wide] {
        fs::write(folder.path().join("key"), &saved).unwrap();
        let words = [
            "task",
            "show",
            TASK,
            "--key-file",
            "key",
            "--url",
            server.url(),
        ];
        let (ended, said) = run(folder.path(), &words, None);
        assert_eq!(ended, Some(0), "{said}");
    }
}

#[test]
fn a_proof_alone_is_refused_with_the_way_to_its_bundle() {
    let folder = tempfile::tempdir().unwrap();
    let file = format!("{TASK}.proof");
    fs::write(folder.path().join(&file), [0; 64]).unwrap();
    let (ended, said) = run(folder.path(), &["verify", &file], None);
    assert_eq!(ended, Some(1));
    assert!(
        said.contains(&format!("aureole task bundle {TASK} -o DIR")),
        "{said}"
    );
}

#[test]
fn a_key_of_the_wrong_kind_is_neither_sent_nor_shown_nor_ignored() {
    let node = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    node.set_nonblocking(true).unwrap();
    let url = format!("http://{}", node.local_addr().unwrap());
    let folder = tempfile::tempdir().unwrap();
    let line = |line: &str, key: Option<&str>| {
        let words: Vec<_> = line.split(' ').chain(["--url", &url]).collect();
        run(folder.path(), &words, key)
    };
    line("plugin key new signing.key", None);
    line("member identity member.key", None);
    line("cluster init --dir . --coordinators 127.0.0.1:1", None);
    let token = line("cluster token new --dir . --role worker", None).1;
    let log = SignerKey::from_seed("log.example", &[7; 32])
        .unwrap()
        .to_text();
    for (file, text) in [
        ("token", &*token),
        ("log.key", &log),
        ("password", "swordfish"),
    ] {
        fs::write(folder.path().join(file), text).unwrap();
    }
    for file in [
        "signing.key",
        "member.key",
        "ca.key",
        "token",
        "log.key",
        "password",
    ] {
        let secret = fs::read_to_string(folder.path().join(file)).unwrap();
        let commands = [
            "me --api-key-file",
            "verify proof --key-file",
            "plugin publish a.wasm --to oci://localhost/a --key-file",
        ];
        let mut outcomes = commands
            .map(|it| line(&format!("{it} {file}"), None))
            .to_vec();
        if file != "password" {
            outcomes.push(line("me", Some(&secret)));
            outcomes.push(line(&format!("plugin upload {file}"), Some(KEY)));
        }
        for (code, said) in outcomes {
            assert_eq!(code, Some(1), "{file}: {said}");
            assert!(
                said.contains("was not sent") && !said.contains(secret.trim()),
                "{file}: {said}"
            );
        }
    }
    let (_, said) = line(&format!("me --key-file {KEY}"), None);
    assert!(
        said.contains("an API key itself") && !said.contains(KEY),
        "{said}"
    );
    let (_, said) = line("plugin key show admin/admin.key", None);
    assert!(said.contains("holds an API key"), "{said}");
    assert!(node.accept().is_err(), "a command called the node");
}
