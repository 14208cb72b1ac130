//! The ledgers that earlier releases have stored in `tests/released` give the same records through this build.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::path::Path;
use std::process;

use aureole_ledger::commands::RaiseLevel;
use aureole_ledger::{Command, Digest, State};

use crate::batch::Batch;
use crate::log::LogStore;
use crate::snapshot::SnapshotFile;

/// The first level with field numbers.
const NUMBERED: u32 = 18;

/// A release's archive, the backup in it, and the beginnings of two digests: of the state after the log, as the last
/// build without field numbers computed it, and of that state and the log's commands with field numbers.
const LEDGERS: [(&str, &str, &str, &str); 12] = [
    (
        "646502ce/node",
        "data",
        "a9338d758281d9d4",
        "6725d201b635c273",
    ),
    (
        "646502ce/cluster",
        "c1",
        "6649a867f385324a",
        "fded3ad181fb2e78",
    ),
    (
        "0672a703/node",
        "data",
        "f2ed0c141cb34527",
        "6e586da8d1d7392b",
    ),
    (
        "0672a703/cluster",
        "c1",
        "89aebf3d6a4398b4",
        "1c16988c520a676f",
    ),
    (
        "9baaa238/node",
        "data",
        "d4fab074259f2567",
        "8fbd1036847c8919",
    ),
    (
        "9baaa238/cluster",
        "c1",
        "00e0b8faa6166a9d",
        "a0e9ebcdec290135",
    ),
    (
        "f00ce4e5/sealed",
        "data",
        "1d6a2a546f2f85fd",
        "d44456517f858ce3",
    ),
    (
        "108a77f7/applied",
        "data",
        "393be5d7be028b90",
        "cb5d6ab6a82c8145",
    ),
    (
        "8a44db60/applied",
        "data",
        "67a64a1a0bbda987",
        "8ea4e3343b78d6bf",
    ),
    (
        "f8e5762a/applied",
        "data",
        "1ec46bb12134a680",
        "3f2d24d7d8038747",
    ),
    (
        "391c729e/revoked",
        "c1",
        "23f6041739f3fda9",
        "35d5acaeeed66db5",
    ),
    (
        "839750ae/copies",
        "c1",
        "80d4b60c6adf5878",
        "9fe31525f9dbc81f",
    ),
];

fn unpack(archive: &Path, folder: &Path) {
    let mut tar = process::Command::new("tar");
    tar.arg("-xf").arg(archive).arg("-C").arg(folder);
    assert!(tar.status().unwrap().success(), "{}", archive.display());
}

/// Returns the state in a backup's snapshot, and the later entries of its log.
fn open(archive: &str, backup: &str) -> (State, Vec<Batch>) {
    let released = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/released");
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    unpack(&released.join(format!("{archive}.tar.xz")), folder);
    unpack(&folder.join(format!("backup/{backup}.tar")), folder);
    let raft = folder.join("raft");
    let snapshot = SnapshotFile::open(&raft).unwrap().read_checked().unwrap();
    let state = State::decode(&snapshot.state).unwrap();
    assert!(
        state.encode().unwrap() == snapshot.state,
        "{archive}: a record has changed on its way through today's types"
    );
    let last = snapshot.meta.last_log_id.map(|last| last.index);
    let later = LogStore::open(&raft).unwrap().batches_after(last).unwrap();
    (state, later)
}

#[test]
fn each_release_gives_the_same_records_before_and_after_they_get_field_numbers() {
    let mut found = Vec::new();
    for (archive, backup, ..) in LEDGERS {
        let (mut state, later) = open(archive, backup);
        let mut with_numbers = Vec::new();
        for batch in &later {
            let commands = batch.commands();
            let encoded = Vec::from_iter(commands.iter().map(|command| command.encode(0).unwrap()));
            let written = Batch::of(commands.to_vec(), &encoded);
            assert!(written.bytes() == batch.bytes(), "{archive}: {batch:?}");
            for command in commands {
                let _ = state.apply(command);
                let bytes = command.encode(NUMBERED).unwrap();
                assert_eq!(Command::decode(&bytes).as_ref(), Ok(command));
                with_numbers.extend(bytes);
            }
        }
        let positional = state.digest().unwrap();

        let _ = state.apply(&RaiseLevel { level: NUMBERED }.into());
        let snapshot = state.encode().unwrap();
        assert_eq!(State::decode(&snapshot).unwrap(), state, "{archive}");
        let numbered = Digest::of(&[snapshot, with_numbers].concat());
        found.push([positional, numbered].map(|digest| format!("{:.16}", digest.to_string())));
    }
    assert_eq!(
        found,
        LEDGERS.map(|(.., positional, numbered)| [positional, numbered])
    );
}
