//! The group's status reports what is missing from each member's disk, and a full disk only delays a snapshot.

use std::sync::Arc;
use std::time::Duration;

use aureole_coordinator::NoDialer;
use aureole_coordinator::blobs::{
    BlobMaintainer, BlobMaintainerConfig, Collector, KeyRing, Links, Replicated, references,
};
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::members_client::MembersClient;
use aureole_store::InputVault;

use crate::group::{Group, PATIENCE, until};

/// The upkeep of a member that can pull from no other.
fn keep(group: &Group, id: u64) -> BlobMaintainer {
    let links = Arc::new(Links::new(Arc::new(NoDialer)));
    let depot = group.depots[&id].clone();
    let vault = group.dir.path().join(format!("vault-{id}"));
    let config = BlobMaintainerConfig {
        repair_every: Duration::from_millis(100),
        ..BlobMaintainerConfig::default()
    };
    BlobMaintainer::start(
        config,
        group.member(id),
        Replicated::new(depot.clone(), links.clone()),
        KeyRing::new(InputVault::open(&vault).unwrap(), links),
        Collector::new(depot, Vec::new()),
        None,
    )
}

#[tokio::test]
async fn any_member_tells_what_the_disk_of_each_lacks() {
    let group = Group::of(3).await;
    group.agree().await;
    let leader = group.leader().await;
    let mut wanted = leader.read(references);
    wanted.sort_unstable();
    wanted.dedup();
    let all = wanted.len() as u64;
    let component = group.depots[&2].put(b"component".to_vec()).await.unwrap();
    assert!(wanted.contains(&component));
    // The third has no upkeep, which is not the same as having everything.
    let maintainers = [keep(&group, 1), keep(&group, 2)];

    let follower = group.member(leader.id() % 3 + 1);
    let operator = MembersClient::new(follower.members_service());
    let told = until("two disks to be looked through", || {
        let mut operator = operator.clone();
        async move {
            let status = operator.status(v1::MembersRequest::default()).await;
            let members = status.unwrap().into_inner().members.into_iter();
            let told = members.map(|member| (member.id, member.missing_blobs));
            let told: Vec<_> = told.collect();
            let looked = told.iter().filter(|(_, missing)| missing.is_some());
            (looked.count() == 2).then_some(told)
        }
    })
    .await;
    assert_eq!(told, [(1, Some(all)), (2, Some(all - 1)), (3, None)]);
    for maintainer in maintainers {
        maintainer.stop().await;
    }
    group.shutdown().await;
}

#[tokio::test]
async fn a_member_that_has_read_nothing_yet_does_not_say_that_it_has_everything() {
    let mut group = Group::of(3).await;
    group.agree().await;
    for id in 1..=3 {
        group.stop(id).await;
    }
    // Its log is complete but not applied: no leader has told it what is committed.
    group.start(1).await;
    let maintainer = keep(&group, 1);
    let mut upkeep = maintainer.upkeep();
    let first = async {
        let told = upkeep.wait_for(|upkeep| upkeep.lacks().is_some()).await;
        told.map(|upkeep| upkeep.lacks()).unwrap()
    };
    let first = tokio::time::timeout(PATIENCE, first);
    let (first, _) = tokio::join!(first, group.start(2));
    let first = first.unwrap();
    assert!(first.is_some_and(|missing| missing > 0), "{first:?}");
    maintainer.stop().await;
    group.shutdown().await;
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_snapshot_waits_for_room_on_a_full_disk_and_its_member_goes_on() {
    let group = Group::of(3).await;
    group.submit(crate::group::numbered(1)).await;
    let leader = group.leader().await;
    // Every write to this device finds no room. The member removes the link with the failed snapshot.
    let temporary = group.config(leader.id()).consensus.dir.join("snapshot.new");
    std::os::unix::fs::symlink("/dev/full", &temporary).unwrap();
    leader.compact().await.unwrap();
    assert!(!temporary.is_symlink());
    group.submit(crate::group::numbered(2)).await;
    assert_eq!(group.agree().await, 2);
    drop(leader);
    group.shutdown().await;
}
