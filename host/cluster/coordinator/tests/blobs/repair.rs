//! Blobs that the ledger refers to are restored after a lost disk and after corruption.

use aureole_ledger::Digest;
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::replicas_client::ReplicasClient;
use aureole_store::{Blobs, DepotError};

use crate::town::{BlobCluster, channel, until};

/// Puts a blob that one member is about to lose.
async fn precious(town: &BlobCluster) -> Digest {
    let put = town.member(1).replicated.put("precious bytes".into());
    put.await.unwrap()
}

#[tokio::test]
async fn a_member_that_lost_its_disk_gets_everything_back() {
    let mut town = BlobCluster::of(3).await;
    let mut named = town.make_ready().await;
    let sealed = town
        .member(1)
        .keys
        .seal(crate::town::task_id(1), secret())
        .await
        .unwrap();
    named.push(
        town.member(1)
            .replicated
            .put(sealed.bytes.into())
            .await
            .unwrap(),
    );
    town.submit(1, sealed.digest).await;
    town.stop(3).await;
    std::fs::remove_dir_all(town.dir.path().join("3")).unwrap();
    town.start(3).await;
    assert!(
        town.member(3)
            .replicated
            .local()
            .list()
            .await
            .unwrap()
            .is_empty()
    );

    let maintainer = town.member(3).keep();
    let local = town.member(3).replicated.local().clone();
    until("all is back", async || {
        local.missing(named.clone()).await.unwrap().is_empty()
    })
    .await;
    let mut upkeep = maintainer.upkeep();
    let idle = upkeep
        .wait_for(|upkeep| upkeep.missing == 0 && upkeep.rounds > 1)
        .await;
    assert!(idle.unwrap().pulled >= named.len() as u64);
    let key_file = format!("3/vault/keys/{}.{}", crate::town::task_id(1), sealed.digest);
    assert!(
        town.dir.path().join(key_file).exists(),
        "the key of a live task is back too"
    );
    maintainer.stop().await;
}

#[tokio::test]
async fn a_newly_referenced_blob_is_fetched_before_the_next_repair_round() {
    let mut town = BlobCluster::of(2).await;
    let maintainer = town.member(2).keep();
    let named = town.make_ready().await;
    let local = town.member(2).replicated.local().clone();
    until("all is here", async || {
        local.missing(named.clone()).await.unwrap().is_empty()
    })
    .await;
    maintainer.stop().await;
}

#[tokio::test]
async fn a_flipped_bit_is_never_served_and_is_mended_when_it_is_met() {
    let town = BlobCluster::of(3).await;
    let digest = precious(&town).await;
    until("on all disks", async || {
        town.holders(&digest).await.len() == 3
    })
    .await;
    town.member(2).flip(&digest);

    // Another member that asks the damaged one gets an error, not bytes.
    let mut client = ReplicasClient::new(channel(&town.member(2).address()));
    let request = v1::GetBlobRequest {
        digest: digest.as_bytes().to_vec(),
        offset: 0,
        length: 100,
    };
    let status = client.get(request).await.unwrap_err();
    assert_eq!(status.code(), tonic::Code::DataLoss);

    let bytes = town.member(2).replicated.get(&digest, 100).await.unwrap();
    assert_eq!(bytes.as_ref(), b"precious bytes");
    let mended = std::fs::read(town.member(2).file_of(&digest)).unwrap();
    assert_eq!(mended, b"precious bytes");
}

#[tokio::test]
async fn scrubbing_finds_and_repairs_a_corrupt_blob() {
    let town = BlobCluster::of(2).await;
    let digest = precious(&town).await;
    town.member(2).flip(&digest);
    let maintainer = town.member(2).keep();
    let file = town.member(2).file_of(&digest);
    until("mended", async || {
        std::fs::read(&file).unwrap() == b"precious bytes"
    })
    .await;
    assert_eq!(maintainer.upkeep().borrow().rotten, 1);
    maintainer.stop().await;
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_blob_on_a_bad_sector_is_restored_from_another_member() {
    let town = BlobCluster::of(2).await;
    let digest = precious(&town).await;
    let file = town.member(2).file_of(&digest);
    // Opens, and answers a read as a bad sector does.
    let lose = || {
        std::fs::remove_file(&file).unwrap();
        std::os::unix::fs::symlink("/proc/self/mem", &file).unwrap();
    };
    lose();
    let bytes = town.member(2).replicated.get(&digest, 100).await.unwrap();
    assert_eq!(bytes.as_ref(), b"precious bytes");
    assert_eq!(std::fs::read(&file).unwrap(), b"precious bytes");

    // And without being asked for.
    lose();
    let maintainer = town.member(2).keep();
    until("mended", async || {
        std::fs::read(&file).is_ok_and(|bytes| bytes == b"precious bytes")
    })
    .await;
    // The read above counts too.
    until("counted", async || maintainer.upkeep().borrow().rotten == 2).await;
    maintainer.stop().await;
}

#[tokio::test]
async fn reading_a_blob_that_is_corrupt_on_every_disk_fails() {
    let town = BlobCluster::of(2).await;
    let digest = precious(&town).await;
    town.member(1).flip(&digest);
    town.member(2).flip(&digest);
    for id in [1, 2] {
        let error = town
            .member(id)
            .replicated
            .get(&digest, 100)
            .await
            .unwrap_err();
        let told = matches!(
            error,
            DepotError::Corrupt { .. } | DepotError::Unreachable { .. }
        );
        assert!(told, "{error}");
    }
}

#[tokio::test]
async fn a_full_disk_is_not_filled_further_by_repairs() {
    let mut town = BlobCluster::of(2).await;
    let gauge = std::sync::Arc::clone(&town.member(2).gauge);
    let named = town.make_ready().await;
    let local = town.member(2).replicated.local().clone();
    for digest in &named {
        local.remove(digest).await.unwrap();
    }
    gauge.0.store(0, std::sync::atomic::Ordering::SeqCst);
    let maintainer = town.member(2).keep();
    let mut upkeep = maintainer.upkeep();
    let looked = upkeep.wait_for(|upkeep| upkeep.rounds > 1).await;
    assert_eq!(looked.unwrap().missing, named.len() as u64);
    assert!(local.list().await.unwrap().is_empty());
    gauge.0.store(1 << 39, std::sync::atomic::Ordering::SeqCst);
    until("all is here", async || {
        local.missing(named.clone()).await.unwrap().is_empty()
    })
    .await;
    maintainer.stop().await;
}

#[tokio::test]
async fn a_member_that_cannot_look_at_its_disk_says_that_it_lacks_everything() {
    let mut town = BlobCluster::of(2).await;
    let named = town.make_ready().await;
    let file = town.member(2).file_of(&named[0]);
    let folder = file.parent().unwrap();
    std::fs::remove_dir_all(folder).unwrap();
    std::fs::write(folder, "no folder").unwrap();
    let maintainer = town.member(2).keep();
    let upkeep = maintainer.upkeep();
    until("it says so", async || {
        upkeep.borrow().missing == named.len() as u64
    })
    .await;
    maintainer.stop().await;
}

#[tokio::test]
async fn the_key_of_a_live_task_that_nobody_has_is_missing() {
    let mut town = BlobCluster::of(2).await;
    town.make_ready().await;
    let task = crate::town::task_id(1);
    let sealed = town.member(1).keys.seal(task, secret()).await.unwrap();
    let bytes = sealed.bytes.into();
    let input = town.member(1).replicated.put(bytes).await.unwrap();
    town.submit(1, input).await;
    for id in [1, 2] {
        assert!(town.member(id).keys.forget(task, input).await.unwrap());
    }
    let maintainer = town.member(2).keep();
    let mut upkeep = maintainer.upkeep();
    let looked = upkeep.wait_for(|upkeep| upkeep.rounds > 0).await;
    assert_eq!(looked.unwrap().lacks(), Some(1));
    town.cancel(1).await;
    let ended = upkeep.wait_for(|upkeep| upkeep.lacks() == Some(0)).await;
    assert_eq!(ended.unwrap().keys, 0);
    maintainer.stop().await;
}

fn secret() -> aureole_store::Secret {
    aureole_store::Secret::new(b"a private input".to_vec())
}

#[tokio::test]
async fn a_member_without_a_blob_serves_any_part_of_it() {
    let town = BlobCluster::of(3).await;
    let put = town
        .member(1)
        .replicated
        .local()
        .put(b"precious bytes".to_vec());
    let digest = put.await.unwrap();
    for (offset, expected) in [(7, "s bytes"), (0, "preciou"), (9, "bytes"), (14, "")] {
        let part = town.member(2).replicated.part(&digest, offset, 7).await;
        assert_eq!(part.unwrap(), expected);
    }
}
