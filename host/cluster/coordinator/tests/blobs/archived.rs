//! Blobs that only archived tasks need are counted and fetched, and reported if no member has them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
use aureole_coordinator::blobs::{ArchivedBlobs, ArchivedPage, BlobMaintainer, RootsError};
use aureole_ledger::Digest;
use aureole_store::{Blobs, Cursor};

use crate::town::{BlobCluster, task_id, until};

/// Proofs of tasks that ended at the times 0, 1, 2 and so on. A page has one.
#[derive(Debug)]
struct Proofs {
    digests: Vec<Digest>,
    is_down: AtomicBool,
}

#[async_trait]
impl ArchivedBlobs for Proofs {
    async fn page(&self, after: Option<Cursor>) -> Result<ArchivedPage, RootsError> {
        if self.is_down.load(Ordering::SeqCst) {
            return Err("the database is down".into());
        }
        let at_ms = after.map_or(self.digests.len() as u64, |after| after.at_ms) - 1;
        let id = task_id(1);
        Ok(ArchivedPage {
            blobs: vec![(at_ms, self.digests[at_ms as usize])],
            next: (at_ms > 0).then_some(Cursor { at_ms, id }),
        })
    }
}

/// Three members, of which only the first has three archived proofs. The ledger's time is much later.
async fn town() -> (BlobCluster, Arc<Proofs>) {
    let mut town = BlobCluster::of(3).await;
    let named = town.make_ready().await;
    for digest in &named {
        until("on all disks", async || {
            town.holders(digest).await.len() == 3
        })
        .await;
    }
    let mut digests = Vec::new();
    for proof in ["oldest", "older", "old"] {
        let disk = town.member(1).replicated.local();
        digests.push(disk.put(proof).await.unwrap());
    }
    let is_down = AtomicBool::new(false);
    (town, Arc::new(Proofs { digests, is_down }))
}

/// Waits until a member reports so many missing blobs, and so many lost ones among them.
async fn reports(maintainer: &BlobMaintainer, missing: u64, lost: u64) {
    let upkeep = maintainer.upkeep();
    until(&format!("{missing} missing, {lost} lost"), async || {
        let upkeep = *upkeep.borrow();
        (upkeep.lacks(), upkeep.lost()) == (Some(missing), Some(lost))
    })
    .await;
}

#[tokio::test]
async fn a_member_reports_no_missing_blobs_only_when_it_has_those_of_every_page() {
    let (town, proofs) = town().await;
    proofs.is_down.store(true, Ordering::SeqCst);
    let maintainer = town.member(2).keep_with(Some(proofs.clone()));
    let mut upkeep = maintainer.upkeep();
    let checked = *upkeep.wait_for(|upkeep| upkeep.rounds > 2).await.unwrap();
    assert_eq!(checked.lacks(), None, "the archive was not read");
    proofs.is_down.store(false, Ordering::SeqCst);
    reports(&maintainer, 0, 0).await;
    for digest in &proofs.digests {
        assert_eq!(town.holders(digest).await, [1, 2]);
    }
    maintainer.stop().await;
}

#[tokio::test]
async fn a_full_member_counts_old_proofs_as_missing_and_fetches_them_when_it_has_room() {
    let (town, proofs) = town().await;
    town.member(2).gauge.0.store(0, Ordering::SeqCst);
    let maintainer = town.member(2).keep_with(Some(proofs.clone()));
    reports(&maintainer, 3, 0).await;
    town.member(2).gauge.0.store(1 << 39, Ordering::SeqCst);
    reports(&maintainer, 0, 0).await;
    assert_eq!(town.holders(&proofs.digests[0]).await, [1, 2]);
    maintainer.stop().await;
}

#[tokio::test]
async fn a_proof_on_a_member_that_is_down_is_missing_and_one_on_no_member_is_lost() {
    let (mut town, proofs) = town().await;
    let first = town.member(1).replicated.local().clone();
    first.remove(&proofs.digests[0]).await.unwrap();
    drop(first);
    town.stop(1).await;
    let maintainer = town.member(2).keep_with(Some(proofs.clone()));
    reports(&maintainer, 3, 0).await;
    town.start(1).await;
    reports(&maintainer, 1, 1).await;
    // As from a backup.
    let third = town.member(3).replicated.local();
    third.put("oldest").await.unwrap();
    reports(&maintainer, 0, 0).await;
    maintainer.stop().await;
}

#[tokio::test]
async fn a_proof_that_is_damaged_on_every_disk_is_lost() {
    let (town, proofs) = town().await;
    let damaged = proofs.digests[1];
    town.member(2).replicated.fetch(&damaged).await.unwrap();
    town.member(1).flip(&damaged);
    town.member(2).flip(&damaged);
    let maintainer = town.member(2).keep_with(Some(proofs));
    reports(&maintainer, 1, 1).await;
    let read = town.member(3).replicated.get(&damaged, 100).await;
    assert!(read.unwrap_err().is_lost());
    maintainer.stop().await;
}

#[tokio::test]
async fn a_single_coordinator_reports_a_blob_of_its_ledger_that_is_gone_as_lost() {
    let mut town = BlobCluster::of(1).await;
    let named = town.make_ready().await;
    let member = town.member(1);
    member.replicated.remove(&named[0]).await.unwrap();
    let maintainer = member.keep();
    reports(&maintainer, 1, 1).await;
    maintainer.stop().await;
}

#[tokio::test]
async fn a_copy_that_the_disk_refuses_is_not_fetched() {
    let (town, proofs) = town().await;
    let member = town.member(2);
    member.gauge.0.store(0, Ordering::SeqCst);
    let refused = member.replicated.fetch(&proofs.digests[0]).await;
    assert_eq!(refused.unwrap_err().code().code, "node.disk_full");
    let read = member.replicated.get(&proofs.digests[0], 100).await;
    assert_eq!(read.unwrap().as_ref(), b"oldest");
}
