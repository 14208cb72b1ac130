//! Runs openraft's own test suite on our log and state machine, and tests damaged files and
//! reopening.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test fails by panicking"
)]

use std::sync::Arc;

use aureole_channels::NoDialer;
use openraft::RaftLogReader as _;
use openraft::RaftSnapshotBuilder as _;
use openraft::storage::{RaftLogStorage as _, RaftLogStorageExt as _, RaftStateMachine as _};
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::testing::{blank_ent, membership_ent};
use openraft::{EntryPayload, Vote};
use tempfile::TempDir;

use aureole_ledger::commands::RegisterPlugin;
use aureole_ledger::{Command, Digest, Outcome, TaskId, TenantId};
use aureole_store::TileLog;

use crate::identity::Identity;
use crate::limits::SNAPSHOT_BYTES_MAX;
use crate::log::{
    LogError, LogStore, appended_for_tests, encode_for_tests, newer_for_tests, records_for_tests,
};
use crate::machine::Machine;
use crate::network::Network;
use crate::raft::{Batch, Entry, LogId, Member, Snapshot, Types};
use crate::snapshot::{SnapshotError, SnapshotFile, SnapshotState, Stored};

/// Bytes by which a log's file grows.
const CHUNK: usize = 1024 * 1024;

struct Builder;

impl StoreBuilder<Types, LogStore, Machine, TempDir> for Builder {
    async fn build(&self) -> Result<(TempDir, LogStore, Machine), openraft::StorageError<Types>> {
        let dir = tempfile::tempdir().unwrap();
        let log = LogStore::open(dir.path()).unwrap();
        let machine = machine(&dir).unwrap();
        Ok((dir, log, machine))
    }
}

fn machine(dir: &TempDir) -> Result<Machine, SnapshotError> {
    open(dir, None)
}

/// A state machine whose log is purged up to `index`.
fn purged(dir: &TempDir, index: u64) -> Result<Machine, SnapshotError> {
    open(dir, Some(position(index)))
}

fn open(dir: &TempDir, purged: Option<LogId>) -> Result<Machine, SnapshotError> {
    let tiles = TileLog::open(dir.path().join("receipts")).unwrap();
    let file = SnapshotFile::open(dir.path()).unwrap();
    Machine::open(file, Arc::new(tiles), purged)
}

fn position(index: u64) -> LogId {
    openraft::testing::log_id::<Types>(1, 1, index)
}

fn register(index: u64, component: &str) -> Entry {
    let command = Command::from(RegisterPlugin {
        component: Digest::of(component.as_bytes()),
        bytes: 10,
        task: TaskId::from_bytes([u8::try_from(index).unwrap(); 16]),
        now: index,
        tenant: TenantId::default(),
    });
    Entry {
        log_id: position(index),
        payload: EntryPayload::Normal(batch(command)),
    }
}

fn batch(command: Command) -> Batch {
    let encoded = command.encode(aureole_ledger::LEVEL).unwrap();
    Batch::of(vec![command], &[encoded])
}

#[tokio::test]
async fn the_stores_pass_openrafts_suite() {
    Suite::test_all(Builder).await.unwrap();
}

#[tokio::test]
async fn entries_and_the_vote_survive_reopening_the_log() {
    let dir = tempfile::tempdir().unwrap();
    let entries = vec![
        membership_ent::<Types>(1, 1, 1, vec![[1].into()]),
        register(2, "a"),
        blank_ent::<Types>(1, 1, 3),
    ];
    {
        let mut log = LogStore::open(dir.path()).unwrap();
        log.save_vote(&Vote::new_committed(1, 1)).await.unwrap();
        log.blocking_append(entries.clone()).await.unwrap();
    }
    let mut log = LogStore::open(dir.path()).unwrap();
    assert_eq!(
        log.read_vote().await.unwrap(),
        Some(Vote::new_committed(1, 1))
    );
    assert_eq!(log.try_get_log_entries(..).await.unwrap(), entries);
    assert_eq!(
        log.get_log_state().await.unwrap().last_log_id,
        Some(position(3))
    );
}

#[test]
fn a_log_is_open_once() {
    let dir = tempfile::tempdir().unwrap();
    let _open = LogStore::open(dir.path()).unwrap();
    let error = LogStore::open(dir.path()).unwrap_err();
    assert!(matches!(error, LogError::InUse { .. }), "{error}");
    assert!(error.to_string().contains("stop it first"));
}

#[test]
fn a_file_that_is_no_log_is_refused_by_name() {
    for (content, expected) in [
        (b"not a log".to_vec(), "it was truncated"),
        (vec![0; CHUNK], "does not begin as a log"),
        (vec![0x5a; CHUNK], "a checksum differs"),
    ] {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("log"), content).unwrap();
        let error = LogStore::open(dir.path()).unwrap_err();
        assert!(matches!(error, LogError::Rotten { .. }), "{error}");
        let path = dir.path().join("log").display().to_string();
        let shown = error.to_string();
        assert!(shown.contains(expected) && shown.contains(&path), "{shown}");
    }
}

#[test]
fn a_folder_that_cannot_be_made_is_refused_by_name() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("file");
    std::fs::write(&file, b"").unwrap();
    let error = LogStore::open(&file.join("log")).unwrap_err();
    assert!(matches!(error, LogError::Folder { .. }), "{error}");
}

/// A way to damage bytes.
type Damage = fn(Vec<u8>) -> Vec<u8>;

/// A folder whose log has one valid record, with these bytes as entry 2.
fn tampered(bytes: Vec<u8>) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    records_for_tests(dir.path(), &[appended_for_tests(&[(2, bytes)])]);
    dir
}

#[test]
fn a_damaged_entry_is_an_error_not_an_entry() {
    let cases: [(&str, Damage); 3] = [
        ("checksum", |mut bytes| {
            bytes[20] ^= 1;
            bytes
        }),
        ("only 3 bytes", |bytes| bytes[..3].to_vec()),
        ("checksum", |bytes| bytes[..bytes.len() - 1].to_vec()),
    ];
    let (_, good) = encode_for_tests(&register(2, "a"));
    LogStore::open(tampered(good.clone()).path()).unwrap();
    for (expected, change) in cases {
        let dir = tampered(change(good.clone()));
        let error = LogStore::open(dir.path()).unwrap_err().to_string();
        assert!(
            error.contains(expected) && error.contains("log entry 2"),
            "{error}"
        );
    }
}

#[test]
fn an_entry_at_another_entrys_place_is_an_error() {
    let (_, third) = encode_for_tests(&register(3, "b"));
    let error = LogStore::open(tampered(third).path()).unwrap_err();
    assert!(
        matches!(error, LogError::Damaged { index: 2, .. }),
        "{error}"
    );
    assert!(error.to_string().contains("its index is 3"), "{error}");
}

#[test]
fn an_entry_of_a_newer_build_stops_the_start_and_says_so() {
    let (_, newer) = newer_for_tests(position(2));
    let error = LogStore::open(tampered(newer).path()).unwrap_err();
    assert!(
        matches!(error, LogError::Unknown { index: 2, .. }),
        "{error}"
    );
    assert!(error.to_string().contains("newer build"), "{error}");
}

#[tokio::test]
async fn a_missing_entry_is_noticed() {
    let dir = tempfile::tempdir().unwrap();
    {
        let mut log = LogStore::open(dir.path()).unwrap();
        let entries = vec![register(1, "a"), register(3, "c")];
        log.blocking_append(entries).await.unwrap();
    }
    let error = LogStore::open(dir.path()).unwrap_err();
    assert!(
        matches!(
            error,
            LogError::Gap {
                expected: 2,
                found: 3
            }
        ),
        "{error}"
    );
}

#[test]
fn a_record_of_a_newer_build_stops_the_start_and_says_so() {
    let whole = appended_for_tests(&[encode_for_tests(&register(2, "a"))]);
    for record in [vec![99, 1, 2, 3], [whole.as_slice(), &[0]].concat()] {
        let dir = tempfile::tempdir().unwrap();
        records_for_tests(dir.path(), &[record]);
        let error = LogStore::open(dir.path()).unwrap_err();
        assert!(
            matches!(error, LogError::Record { record: 1, .. }),
            "{error}"
        );
        assert!(error.to_string().contains("newer build"), "{error}");
    }
}

#[tokio::test]
async fn a_machine_starts_from_its_snapshot() {
    let dir = tempfile::tempdir().unwrap();
    let mut first = machine(&dir).unwrap();
    let entries = vec![
        membership_ent::<Types>(1, 1, 1, vec![[1].into()]),
        register(2, "a"),
    ];
    let answers = first.apply_entries(entries).await.unwrap();
    assert!(matches!(
        answers[1].0[..],
        [Outcome::PluginRegistered { created: true, .. }]
    ));
    let snapshot = first
        .get_snapshot_builder()
        .await
        .build_snapshot()
        .await
        .unwrap();
    assert_eq!(snapshot.meta.last_log_id, Some(position(2)));
    let mut second = machine(&dir).unwrap();
    assert_eq!(
        second.applied_state().await.unwrap(),
        first.applied_state().await.unwrap()
    );
    let digest = |machine: &Machine| machine.facts.read(|state| state.digest().unwrap());
    assert_eq!(digest(&second), digest(&first));
}

#[tokio::test]
async fn an_interrupted_snapshot_is_removed_and_the_old_one_stands() {
    let dir = tempfile::tempdir().unwrap();
    let mut first = machine(&dir).unwrap();
    first.apply_entries(vec![register(1, "a")]).await.unwrap();
    first
        .get_snapshot_builder()
        .await
        .build_snapshot()
        .await
        .unwrap();
    std::fs::write(dir.path().join("snapshot.new"), b"half of a snapsh").unwrap();
    let mut second = machine(&dir).unwrap();
    assert_eq!(second.applied_state().await.unwrap().0, Some(position(1)));
    assert!(!dir.path().join("snapshot.new").exists());
}

/// A snapshot of everything that a machine applied.
async fn snapshot(machine: &mut Machine) -> Snapshot {
    let mut builder = machine.get_snapshot_builder().await;
    builder.build_snapshot().await.unwrap()
}

#[tokio::test]
async fn a_snapshot_that_was_begun_before_another_was_installed_does_not_replace_it() {
    let (here, there) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (mut member, mut leader) = (machine(&here).unwrap(), machine(&there).unwrap());
    member.apply_entries(vec![register(1, "a")]).await.unwrap();
    let entries = vec![register(1, "a"), register(2, "b")];
    leader.apply_entries(entries).await.unwrap();
    let sent = snapshot(&mut leader).await;
    let mut begun = member.get_snapshot_builder().await;
    let installed = member.install_snapshot(&sent.meta, sent.snapshot).await;
    installed.unwrap();
    let built = begun.build_snapshot().await.unwrap();
    assert_eq!(built.meta.last_log_id, Some(position(1)));
    let mut again = machine(&here).unwrap();
    assert_eq!(again.applied_state().await.unwrap().0, Some(position(2)));
}

#[tokio::test]
async fn a_member_that_was_killed_while_it_installed_a_snapshot_starts_from_it() {
    let (here, there) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (mut member, mut leader) = (machine(&here).unwrap(), machine(&there).unwrap());
    member.apply_entries(vec![register(1, "a")]).await.unwrap();
    snapshot(&mut member).await;
    let entries = vec![register(1, "a"), register(2, "b")];
    leader.apply_entries(entries).await.unwrap();
    let Snapshot { meta, snapshot } = snapshot(&mut leader).await;
    let state = snapshot.read().unwrap();
    let file = SnapshotFile::open(here.path()).unwrap();
    file.receive(&Stored { meta, state }).unwrap();
    // openraft purges the log before the snapshot is installed, and then the process ends.
    let error = purged(&here, 3).unwrap_err();
    assert!(matches!(error, SnapshotError::Damaged { .. }), "{error}");
    for _ in 0..2 {
        let mut again = purged(&here, 2).unwrap();
        assert_eq!(again.applied_state().await.unwrap().0, Some(position(2)));
    }
}

#[tokio::test]
async fn a_snapshot_received_twice_stays_on_disk_until_raft_has_handled_both() {
    let (here, there) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut leader = machine(&there).unwrap();
    leader.apply_entries(vec![register(1, "a")]).await.unwrap();
    let Snapshot { meta, snapshot } = snapshot(&mut leader).await;
    let state = snapshot.read().unwrap();
    let (file, stored) = (
        SnapshotFile::open(here.path()).unwrap(),
        Stored { meta, state },
    );
    // The leader resends the snapshot while Raft installs it: the second answer comes first.
    file.receive(&stored).unwrap();
    file.receive(&stored).unwrap();
    let received = here.path().join("snapshot.received");
    file.decided().unwrap();
    assert!(received.exists());
    file.decided().unwrap();
    assert!(!received.exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_is_built_while_another_is_installed() {
    let (here, there) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (mut member, mut leader) = (machine(&here).unwrap(), machine(&there).unwrap());
    for round in 0..50 {
        let (first, second) = (2 * round + 1, 2 * round + 2);
        let entries = [first, second].map(|index| register(index, &index.to_string()));
        member
            .apply_entries(vec![entries[0].clone()])
            .await
            .unwrap();
        leader.apply_entries(entries.into()).await.unwrap();
        let sent = snapshot(&mut leader).await;
        let mut begun = member.get_snapshot_builder().await;
        let built = tokio::spawn(async move { begun.build_snapshot().await });
        let installed = member.install_snapshot(&sent.meta, sent.snapshot).await;
        installed.unwrap();
        built.await.unwrap().unwrap();
        let mut again = machine(&here).unwrap();
        let (last, _) = again.applied_state().await.unwrap();
        assert_eq!(last, Some(position(second)), "round {round}");
    }
}

#[tokio::test]
async fn a_snapshot_of_a_newer_build_stops_the_start_and_says_so() {
    let dir = tempfile::tempdir().unwrap();
    let mut first = machine(&dir).unwrap();
    first.apply_entries(vec![register(1, "a")]).await.unwrap();
    snapshot(&mut first).await;
    let path = dir.path().join("snapshot");
    let mut newer = std::fs::read(&path).unwrap();
    // The version follows the eight magic bytes.
    let state = newer.windows(8).position(|word| word == b"AURLEDGR");
    newer[state.unwrap() + 8] = u8::MAX;
    std::fs::write(&path, &newer).unwrap();
    let error = machine(&dir).unwrap_err();
    assert!(error.to_string().contains("newer build"), "{error}");
}

#[tokio::test]
async fn one_flipped_bit_in_a_snapshot_is_noticed_anywhere() {
    let dir = tempfile::tempdir().unwrap();
    let mut first = machine(&dir).unwrap();
    first.apply_entries(vec![register(1, "a")]).await.unwrap();
    first
        .get_snapshot_builder()
        .await
        .build_snapshot()
        .await
        .unwrap();
    let path = dir.path().join("snapshot");
    let good = std::fs::read(&path).unwrap();
    for place in 0..good.len() {
        let mut bad = good.clone();
        bad[place] ^= 0x04;
        std::fs::write(&path, &bad).unwrap();
        let error = machine(&dir).unwrap_err();
        assert!(
            matches!(
                error,
                SnapshotError::Damaged { .. } | SnapshotError::State { .. }
            ),
            "at {place}: {error}"
        );
    }
    for length in 0..good.len() {
        std::fs::write(&path, &good[..length]).unwrap();
        assert!(machine(&dir).is_err(), "cut at {length}");
    }
    std::fs::write(&path, &good).unwrap();
    machine(&dir).unwrap();
}

#[tokio::test]
async fn a_snapshot_is_read_lazily_and_rebuilt_if_it_is_damaged() {
    let dir = tempfile::tempdir().unwrap();
    let mut machine = machine(&dir).unwrap();
    machine.apply_entries(vec![register(1, "a")]).await.unwrap();
    snapshot(&mut machine).await;
    let path = dir.path().join("snapshot");
    let mut bytes = std::fs::read(&path).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(&path, &bytes).unwrap();
    // openraft repeats this call while a member is down, so it must be cheap.
    for _ in 0..2 {
        let told = machine.get_current_snapshot().await.unwrap().unwrap();
        assert_eq!(told.meta.last_log_id, Some(position(1)));
        assert!(matches!(told.snapshot, SnapshotState::InFile(_)));
    }
    let told = machine.get_current_snapshot().await.unwrap().unwrap();
    assert!(told.snapshot.read().is_err());
    let anew = machine.get_current_snapshot().await.unwrap().unwrap();
    anew.snapshot.read().unwrap();
    let told = machine.get_current_snapshot().await.unwrap().unwrap();
    told.snapshot.read().unwrap();
}

#[test]
fn a_snapshot_that_cannot_be_read_is_refused_by_name() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::create_dir(dir.path().join("snapshot")).unwrap();
    let error = machine(&dir).unwrap_err();
    assert!(matches!(error, SnapshotError::Io { .. }), "{error}");
    let dir = tempfile::tempdir().unwrap();
    let file = std::fs::File::create(dir.path().join("snapshot")).unwrap();
    // The size must not be the reason, because a member must start from any snapshot that it wrote.
    // The file must not be read completely either.
    file.set_len(2 * SNAPSHOT_BYTES_MAX).unwrap();
    let error = machine(&dir).unwrap_err();
    assert!(
        error
            .to_string()
            .contains("truncated or has an unknown format"),
        "{error}"
    );
}

#[tokio::test]
async fn a_damaged_snapshot_from_a_peer_changes_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let mut machine = machine(&dir).unwrap();
    machine.apply_entries(vec![register(1, "a")]).await.unwrap();
    let before = machine.applied_state().await.unwrap();
    let mut snapshot = machine
        .get_snapshot_builder()
        .await
        .build_snapshot()
        .await
        .unwrap();
    snapshot.meta.last_log_id = Some(position(9));
    let SnapshotState::Read(state) = &mut snapshot.snapshot else {
        panic!("it was just built")
    };
    state[60] ^= 1;
    let installed = machine
        .install_snapshot(&snapshot.meta, snapshot.snapshot)
        .await;
    assert!(installed.is_err());
    assert_eq!(machine.applied_state().await.unwrap(), before);
    assert_eq!(
        machine
            .get_current_snapshot()
            .await
            .unwrap()
            .unwrap()
            .meta
            .last_log_id,
        Some(position(1))
    );
}

#[tokio::test]
async fn a_member_without_an_address_is_unreachable() {
    use openraft::network::{RPCOption, RaftNetworkFactory as _, RaftNetworkV2 as _};
    let identity = Identity::draw("tests", 1).unwrap();
    let dir = tempfile::tempdir().unwrap();
    let log = LogStore::open(dir.path()).unwrap();
    let snapshots = SnapshotFile::open(dir.path()).unwrap();
    let dial = Arc::new(NoDialer);
    let mut network = Network::new(
        identity.into(),
        dial,
        log.newest(),
        snapshots,
        crate::timeouts::Timeouts::DEFAULT,
    );
    let node = Member {
        address: "10.0.0.9:1".to_owned(),
        incarnation: 0,
    };
    let mut peer = network.new_client(9, &node).await;
    let option = RPCOption::new(std::time::Duration::from_secs(1));
    let vote = openraft::raft::VoteRequest::new(Vote::new(1, 1), None);
    let error = peer.vote(vote, option).await.unwrap_err();
    assert!(
        matches!(&error, openraft::errors::RPCError::Unreachable(_)),
        "{error}"
    );
    assert!(error.to_string().contains("10.0.0.9:1"), "{error}");
}
