//! Garbage collection on every member keeps the blobs that are still referenced.

use aureole_coordinator::blobs::{CollectError, Collector, Roots, RootsError, collect_everywhere};
use aureole_store::{Blobs, Depot, DigestFilter};
use std::sync::Arc;
use std::time::Duration;

use crate::town::{BlobCluster, until};

/// A root that does not know.
#[derive(Debug)]
struct FailingRoots;

#[tonic::async_trait]
impl Roots for FailingRoots {
    async fn add_roots(&self, _: &mut DigestFilter) -> Result<(), RootsError> {
        Err("the archive is on fire".into())
    }
}

/// A history that takes so long to read that a blob is stored meanwhile.
#[derive(Debug)]
struct SlowRoots(Depot);

#[tonic::async_trait]
impl Roots for SlowRoots {
    async fn add_roots(&self, _: &mut DigestFilter) -> Result<(), RootsError> {
        self.0.put(b"a new proof".to_vec()).await?;
        tokio::time::sleep(Duration::from_secs(4)).await;
        Ok(())
    }
}

#[tokio::test]
async fn a_blob_that_is_stored_while_history_is_read_stays_however_long_that_takes() {
    let folder = tempfile::tempdir().unwrap();
    let depot = Depot::open(folder.path()).unwrap();
    let roots: Vec<Arc<dyn Roots>> = vec![Arc::new(SlowRoots(depot.clone()))];
    let collector = Collector::with_grace(depot, roots, Duration::from_secs(3));
    assert_eq!(collector.collect(false).await.unwrap().young, 1);
}

#[tokio::test]
async fn every_member_collects_and_a_dry_run_says_what_would_go() {
    let mut town = BlobCluster::of(3).await;
    let named = town.make_ready().await;
    let orphan = town
        .member(1)
        .replicated
        .put("orphan".into())
        .await
        .unwrap();
    until("on all disks", async || {
        town.holders(&orphan).await.len() == 3
    })
    .await;
    let member = town.member(2);
    for dry_run in [true, false] {
        let all = collect_everywhere(&member.replicated, &member.collector, dry_run).await;
        assert_eq!(all.len(), 3);
        assert_eq!(all[0].member, 2);
        for one in all {
            let report = one.outcome.unwrap();
            assert_eq!(report.blobs, [(orphan, 6)], "member {}", one.member);
            assert_eq!((report.count, report.bytes), (1, 6));
            assert!(report.referenced >= 2);
        }
        let left = if dry_run { 3 } else { 0 };
        assert_eq!(town.holders(&orphan).await.len(), left);
    }
    let local = town.member(1).replicated.local();
    assert!(local.missing(named).await.unwrap().is_empty());
}

#[tokio::test]
async fn a_member_that_is_down_does_not_keep_the_others_from_it() {
    let mut town = BlobCluster::of(2).await;
    town.stop(2).await;
    let member = town.member(1);
    let all = collect_everywhere(&member.replicated, &member.collector, false).await;
    assert!(all[0].outcome.is_err() || all[0].member == 1);
    let down = all.iter().find(|one| one.member == 2).unwrap();
    let error = down.outcome.as_ref().unwrap_err();
    assert!(matches!(error, CollectError::Peer(_)), "{error}");
}

#[tokio::test]
async fn garbage_collection_removes_nothing_if_a_source_of_roots_fails() {
    let town = BlobCluster::of(1).await;
    let member = town.member(1);
    let orphan = member.replicated.put("orphan".into()).await.unwrap();
    let roots: Vec<Arc<dyn Roots>> =
        vec![Arc::new(member.coordinator.clone()), Arc::new(FailingRoots)];
    let local = member.replicated.local().clone();
    let collector = Collector::with_grace(local, roots, Duration::ZERO);
    let error = collector.collect(false).await.unwrap_err();
    assert!(matches!(error, CollectError::Roots(_)), "{error}");
    assert_eq!(town.holders(&orphan).await, [1]);
}

#[tokio::test]
async fn garbage_collection_fails_without_a_leader() {
    let town = BlobCluster::of(1).await;
    let member = town.member(1);
    member.coordinator.shutdown().await;
    until("no leader", async || {
        member.coordinator.leader().now().is_none()
    })
    .await;
    let error = member.collector.collect(true).await.unwrap_err();
    assert!(matches!(error, CollectError::Roots(_)), "{error}");
}

#[tokio::test]
async fn upkeep_collects_by_itself() {
    let mut town = BlobCluster::of(1).await;
    let named = town.make_ready().await;
    let member = town.member(1);
    let orphan = member.replicated.put("orphan".into()).await.unwrap();
    let config = aureole_coordinator::blobs::BlobMaintainerConfig {
        collect_every: Some(Duration::from_millis(20)),
        ..aureole_coordinator::blobs::BlobMaintainerConfig::default()
    };
    let maintainer = aureole_coordinator::blobs::BlobMaintainer::start(
        config,
        member.coordinator.clone(),
        member.replicated.clone(),
        member.keys.clone(),
        member.collector.clone(),
        None,
    );
    until("collected", async || town.holders(&orphan).await.is_empty()).await;
    maintainer.stop().await;
    assert!(
        member
            .replicated
            .local()
            .missing(named)
            .await
            .unwrap()
            .is_empty()
    );
}
