//! The log of proofs on several members: missing tiles are fetched from a peer, and the leader
//! signs a checkpoint only if it extends the previous one.

use std::sync::Arc;
use std::time::Duration;

use aureole_coordinator::receipts::{
    CheckpointSigner, LogMaintainer, LogMaintainerConfig, SignerError,
};
use aureole_ledger::commands::{CompleteTask, LeaseTask};
use aureole_ledger::{Acceptance, Command, Completion, Digest, Salt, Timings, WorkerId};
use aureole_receipts::{Checkpoint, Head, Log, SignerKey, Tree, audit, verify_consistency};

use crate::town::{BlobCluster, Member, task_id, until};

pub(crate) const ORIGIN: &str = "log.example";

/// Has every member accept a proof of each of these tasks.
async fn accept(town: &mut BlobCluster, tasks: std::ops::RangeInclusive<u8>) {
    for task in tasks {
        town.submit(task, Digest::of(b"input")).await;
        let (worker, now) = (WorkerId::new("w").unwrap(), 1_000_002);
        let (task, attempt) = (task_id(task), 1);
        town.tell(Command::from(LeaseTask {
            task,
            attempt,
            worker: worker.clone(),
            expires_at: u64::MAX,
            now,
            threads: 1,
            memory_bytes: 0,
            speculative: false,
        }))
        .await;
        let salt = Salt::from_bytes([task.as_bytes()[0]; 32]);
        town.tell(Command::from(CompleteTask {
            task,
            attempt,
            worker,
            completion: Completion::Proved {
                proof: Digest::of(task.as_bytes()),
                public_inputs: Digest::of(b"public inputs"),
            },
            timings: Timings::new(),
            now,
            peak_memory_bytes: None,
            acceptance: Acceptance {
                verifier: "a test".to_owned(),
                salt,
            },
            processor_ms: None,
        }))
        .await;
    }
}

async fn town(members: u64, proofs: u8) -> BlobCluster {
    let mut town = BlobCluster::of(members).await;
    town.make_ready().await;
    accept(&mut town, 1..=proofs).await;
    town
}

fn checkpoint_signer(member: &Member) -> CheckpointSigner {
    member.signer.clone()
}

fn keep(member: &Member) -> LogMaintainer {
    let config = LogMaintainerConfig {
        every: Duration::from_millis(20),
    };
    let peers = Arc::clone(&member.peers);
    LogMaintainer::start(
        config,
        member.coordinator.clone(),
        peers,
        checkpoint_signer(member),
    )
}

fn tree(member: &Member) -> Tree {
    member.coordinator.read(|state| state.log().clone())
}

async fn has_all(member: &Member) -> bool {
    let (log, tree) = (member.coordinator.log(), tree(member));
    (log.size(), log.root()) == (tree.size(), tree.root())
}

#[tokio::test]
async fn members_that_apply_the_same_have_the_same_log_and_a_restart_loses_none_of_it() {
    let mut town = town(2, 5).await;
    assert_eq!(tree(town.member(1)), tree(town.member(2)));
    assert_eq!(tree(town.member(1)).size(), 5);
    // Nothing was written yet: the leaves come again with the entries.
    town.stop(1).await;
    town.start(1).await;
    let log = town.member(1).coordinator.log();
    assert_eq!(log.settle().unwrap(), 5);
    // A snapshot is behind the leaves: the entries are gone, the leaves stay.
    town.member(1).coordinator.compact().await.unwrap();
    town.stop(1).await;
    town.start(1).await;
    assert!(has_all(town.member(1)).await);
}

#[tokio::test]
async fn a_snapshot_is_written_only_behind_its_leaves() {
    let town = town(1, 3).await;
    let member = town.member(1);
    assert_eq!(member.coordinator.log().size(), 0);
    member.coordinator.compact().await.unwrap();
    assert_eq!(member.coordinator.log().size(), 3);
}

#[tokio::test]
async fn a_member_without_its_tiles_gets_them_from_another() {
    let mut town = town(2, 7).await;
    town.member(1).coordinator.log().settle().unwrap();
    town.member(2).coordinator.compact().await.unwrap();
    town.stop(2).await;
    std::fs::remove_dir_all(town.receipts_of(2)).unwrap();
    town.start(2).await;
    let poor = town.member(2);
    assert_eq!((poor.coordinator.log().size(), tree(poor).size()), (0, 7));
    let maintainer = keep(poor);
    until("the tiles to be there", || has_all(poor)).await;
    maintainer.stop().await;
    // And what is applied from then on follows.
    accept(&mut town, 8..=9).await;
    assert_eq!(town.member(2).coordinator.log().settle().unwrap(), 9);
}

#[tokio::test]
async fn a_member_that_has_not_written_its_leaves_sends_them_all_the_same() {
    let mut town = town(2, 7).await;
    town.member(2).coordinator.compact().await.unwrap();
    town.stop(2).await;
    std::fs::remove_dir_all(town.receipts_of(2)).unwrap();
    town.start(2).await;
    assert_eq!(town.member(1).coordinator.log().size(), 0);
    let poor = town.member(2);
    let maintainer = keep(poor);
    until("the tiles to be there", || has_all(poor)).await;
    maintainer.stop().await;
    assert_eq!(town.member(1).coordinator.log().size(), 7);
}

#[tokio::test]
async fn a_tile_that_cannot_be_read_keeps_the_log() {
    let mut town = town(2, 4).await;
    for member in 1..=2 {
        town.member(member).coordinator.log().settle().unwrap();
    }
    let tile = town.receipts_of(2).join("tile/0/000.p/4");
    std::fs::remove_file(&tile).unwrap();
    // Which opens and cannot be read, by root neither.
    std::fs::create_dir(&tile).unwrap();
    // No other member is left to refill what would be dropped.
    town.stop(1).await;
    let maintainer = keep(town.member(2));
    accept(&mut town, 5..=5).await;
    // The audit that a start begins with is over by then: a round comes behind it on one thread.
    until("the leaf to be there", || has_all(town.member(2))).await;
    maintainer.stop().await;
    let log = town.member(2).coordinator.log();
    assert_eq!(log.size(), 5);
}

#[tokio::test]
async fn a_member_without_others_writes_no_snapshot_before_a_leaf_that_it_lacks() {
    let town = town(1, 3).await;
    let member = town.member(1);
    let log = member.coordinator.log();
    log.settle().unwrap();
    let leaf = log.leaf(2).unwrap();
    log.append(9, leaf);
    member.coordinator.compact().await.unwrap_err();
}

#[tokio::test]
async fn a_member_without_others_makes_lost_tiles_anew_and_names_leaves_that_must_be_put_back() {
    let mut town = town(1, 5).await;
    town.member(1).coordinator.compact().await.unwrap();
    let at = |town: &BlobCluster, name: &str| town.receipts_of(1).join(name);
    // The entries are gone with the snapshot: only what is on disk can bring the leaves.
    town.stop(1).await;
    for name in ["frontier", "tile/0/000.p/5"] {
        std::fs::remove_file(at(&town, name)).unwrap();
    }
    town.start(1).await;
    let maintainer = keep(town.member(1));
    until("tiles made of the leaves", || has_all(town.member(1))).await;
    maintainer.stop().await;
    accept(&mut town, 6..=6).await;
    town.member(1).coordinator.compact().await.unwrap();

    town.stop(1).await;
    let bundle = at(&town, "tile/entries/000.p/6");
    let kept = std::fs::read(&bundle).unwrap();
    std::fs::remove_file(&bundle).unwrap();
    town.start(1).await;
    let maintainer = keep(town.member(1));
    let log = town.member(1).coordinator.log();
    until("what is wrong", || async { log.trouble().is_some() }).await;
    let told = log.trouble().unwrap();
    assert!(told.contains("receipts/tile/entries"), "{told}");
    std::fs::write(&bundle, kept).unwrap();
    until("what was put back", || has_all(town.member(1))).await;
    until("an end of it", || async { log.trouble().is_none() }).await;
    maintainer.stop().await;
    town.member(1).coordinator.compact().await.unwrap();
}

#[tokio::test]
async fn a_suspected_tile_triggers_an_audit_that_reports_it() {
    let town = town(2, 4).await;
    let log = town.member(1).coordinator.log();
    log.settle().unwrap();
    let maintainer = keep(town.member(1));
    until("the first audit", || has_all(town.member(1))).await;
    let tile = town.receipts_of(1).join("tile/0/000.p/4");
    std::fs::remove_file(&tile).unwrap();
    std::fs::create_dir(&tile).unwrap();
    log.suspect();
    until("what is wrong", || async { log.trouble().is_some() }).await;
    assert!(log.trouble().unwrap().contains("000.p/4"));
    maintainer.stop().await;
}

#[tokio::test]
async fn tiles_of_another_log_are_forgotten_and_filled() {
    let mut town = town(2, 4).await;
    town.member(1).coordinator.log().settle().unwrap();
    town.member(2).coordinator.compact().await.unwrap();
    town.stop(2).await;
    let other = tempfile::tempdir().unwrap();
    let foreign = aureole_store::TileLog::open(other.path()).unwrap();
    let mut leaf = town.member(1).coordinator.log().leaf(0).unwrap();
    for index in 0..4 {
        leaf.finished_ms += 1;
        foreign.append(index, leaf.clone());
    }
    foreign.settle().unwrap();
    drop(foreign);
    std::fs::remove_dir_all(town.receipts_of(2)).unwrap();
    std::fs::rename(other.path(), town.receipts_of(2)).unwrap();
    town.start(2).await;
    let maintainer = keep(town.member(2));
    until("the facts' log", || has_all(town.member(2))).await;
    maintainer.stop().await;
}

#[tokio::test]
async fn checkpoints_follow_the_log_and_continue_each_other() {
    let mut town = town(2, 2).await;
    let maintainers = [keep(town.member(1)), keep(town.member(2))];
    for size in [3, 4] {
        accept(&mut town, size..=size).await;
        let signed = |member: u64| {
            let checkpoint_signer = checkpoint_signer(town.member(member));
            async move {
                let newest = checkpoint_signer.newest().await.unwrap();
                newest.is_some_and(|(newest, _)| newest >= u64::from(size))
            }
        };
        until("a checkpoint", || signed(1)).await;
        until("a checkpoint", || signed(2)).await;
    }
    for maintainer in maintainers {
        maintainer.stop().await;
    }
    let log = town.member(1).coordinator.log();
    let kept = log.folder().checkpoints().unwrap();
    let trusted = checkpoint_signer(town.member(1)).trusted().unwrap();
    let open = |note: &String| Checkpoint::open(note, &trusted).unwrap().checkpoint;
    let heads: Vec<Head> = kept.iter().map(|note| *open(note).head()).collect();
    for pair in heads.windows(2) {
        let proof = Log::new(&**log, pair[1].size).consistency(pair[0].size);
        verify_consistency(&pair[0], &pair[1], &proof.unwrap()).unwrap();
    }
    audit(log.folder(), &open(kept.last().unwrap()), None).unwrap();
}

#[tokio::test]
async fn a_checkpoint_covers_what_is_asked_for_and_is_signed_once() {
    let mut town = town(1, 2).await;
    let checkpoint_signer = checkpoint_signer(town.member(1));
    assert_eq!(checkpoint_signer.newest().await.unwrap(), None);
    let first = checkpoint_signer.covering(1).await.unwrap();
    assert_eq!(checkpoint_signer.covering(2).await.unwrap(), first);
    let beyond = checkpoint_signer.covering(3).await.unwrap_err();
    assert!(
        matches!(beyond, SignerError::Short { have: 2, needed: 3 }),
        "{beyond}"
    );
    accept(&mut town, 3..=3).await;
    let second = checkpoint_signer.covering(3).await.unwrap();
    assert_ne!(first, second);
    assert_eq!(checkpoint_signer.newest().await.unwrap(), Some((3, second)));
}

#[tokio::test]
async fn a_checkpoint_is_signed_only_if_it_extends_the_previous_one() {
    let mut town = town(1, 2).await;
    let checkpoint_signer = checkpoint_signer(town.member(1));
    checkpoint_signer.covering(2).await.unwrap();
    accept(&mut town, 3..=3).await;
    let file = town.receipts_of(1).join("checkpoint");
    let key = SignerKey::from_seed(ORIGIN, &[5; 32]).unwrap();
    let signed = |origin: &str, head: Head, key: &SignerKey| {
        let note = Checkpoint::new(origin, head).unwrap().sign(&[key]);
        note.unwrap().to_string()
    };
    // What the disk says was signed is of another history.
    let mut forged = tree(town.member(1)).head();
    forged.size = 2;
    std::fs::write(&file, signed(ORIGIN, forged, &key)).unwrap();
    let refused = checkpoint_signer.covering(3).await.unwrap_err();
    assert!(matches!(refused, SignerError::Inconsistent(_)), "{refused}");
    let stranger = SignerKey::from_seed("other.example", &[6; 32]).unwrap();
    std::fs::write(&file, signed("other.example", forged, &stranger)).unwrap();
    let refused = checkpoint_signer.covering(3).await.unwrap_err();
    assert!(matches!(refused, SignerError::Origin { .. }), "{refused}");
    std::fs::write(&file, "no note").unwrap();
    let refused = checkpoint_signer.covering(3).await.unwrap_err();
    assert!(matches!(refused, SignerError::Note(_)), "{refused}");
}

#[tokio::test]
async fn a_checkpoint_with_another_root_or_an_unknown_key_is_not_adopted() {
    let town = town(1, 3).await;
    let member = town.member(1);
    let checkpoint_signer = checkpoint_signer(member);
    member.coordinator.log().settle().unwrap();
    let head = tree(member).head();
    let note = |head: Head, seed: u8| {
        let key = SignerKey::from_seed(ORIGIN, &[seed; 32]).unwrap();
        let note = Checkpoint::new(ORIGIN, head).unwrap().sign(&[&key]);
        note.unwrap().to_string()
    };
    let unknown = checkpoint_signer.adopt(note(head, 9)).await.unwrap_err();
    assert!(matches!(unknown, SignerError::Checkpoint(_)), "{unknown}");
    let mut foreign = head;
    foreign.size = 2;
    let refused = checkpoint_signer.adopt(note(foreign, 5)).await.unwrap_err();
    assert!(
        matches!(refused, SignerError::Root { size: 2, .. }),
        "{refused}"
    );
    foreign.size = 99;
    checkpoint_signer.adopt(note(foreign, 5)).await.unwrap();
    assert_eq!(
        checkpoint_signer.newest().await.unwrap(),
        None,
        "it cannot be compared yet"
    );
    checkpoint_signer.adopt(note(head, 5)).await.unwrap();
    assert_eq!(
        checkpoint_signer
            .newest()
            .await
            .unwrap()
            .map(|(size, _)| size),
        Some(3)
    );
}
