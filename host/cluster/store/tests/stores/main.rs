//! The promises of a blob store hold on a disk and in MinIO alike, and a prefix has one owner.
#![cfg(feature = "services")]
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod lines;
mod providers;

use std::io::Cursor;
use std::sync::Arc;
use std::time::{Duration, Instant};

use aureole_servers::Minio;
use aureole_store::{
    AccessKey, BlobStore, Blobs as _, Bucket, Depot, DepotError, Digest, S3Config,
    SMALL_BLOB_BYTES_MAX,
};
use bytes::Bytes;
use tempfile::TempDir;

const HOUR: Duration = Duration::from_secs(60 * 60);

/// A coordinator's folder.
struct Machine {
    depot: Depot,
    folder: TempDir,
}

impl Machine {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let depot = Depot::open(folder.path()).unwrap();
        Self { depot, folder }
    }

    fn bucket(&self, minio: &Minio, prefix: &str, owner: &str) -> Bucket {
        self.bucket_with(&config(minio, prefix), owner)
    }

    fn bucket_with(&self, config: &S3Config, owner: &str) -> Bucket {
        let record = self.folder.path().join("moved");
        Bucket::new(config, owner.to_owned(), self.depot.clone(), record).unwrap()
    }
}

fn config(minio: &Minio, prefix: &str) -> S3Config {
    S3Config {
        url: format!("s3://{}/{prefix}", Minio::BUCKET),
        endpoint: Some(minio.endpoint()),
        region: Some("us-east-1".to_owned()),
        key: Some(AccessKey {
            id: Minio::KEY_ID.to_owned(),
            secret: Minio::SECRET.to_owned(),
            id_file: None,
            secret_file: None,
        }),
    }
}

async fn returns_what_it_was_given(store: &dyn BlobStore) {
    let large = (0..=250_u8).collect::<Vec<_>>().repeat(70_000);
    assert!(large.len() as u64 > SMALL_BLOB_BYTES_MAX);
    for bytes in [Bytes::new(), "small".into(), large.into()] {
        let (digest, length) = (Digest::of(&bytes), bytes.len() as u64);
        assert!(!store.contains(&digest).await.unwrap());
        assert_eq!(store.missing(vec![digest]).await.unwrap(), [digest]);
        let absent = store.get(&digest, length).await;
        assert!(matches!(absent, Err(DepotError::NotFound { .. })));
        assert_eq!(store.put(bytes.clone()).await.unwrap(), digest);
        assert!(store.missing(vec![digest]).await.unwrap().is_empty());
        assert!(store.get(&digest, length).await.unwrap() == bytes);
        let file = store.file(&digest).await.unwrap();
        assert!(file.whole(&digest).await.unwrap() == bytes);
        let listed = store.list().await.unwrap();
        let listed: Vec<_> = listed.iter().map(|it| (it.digest, it.bytes)).collect();
        assert_eq!(listed, [(digest, length)]);
        assert!(store.remove(&digest).await.unwrap());
        assert!(!store.remove(&digest).await.unwrap());
    }
}

async fn keeps_its_limits(store: &dyn BlobStore) {
    let source = || Box::pin(Cursor::new(b"12345"));
    let refused = store.put_stream(source(), 4).await;
    assert!(matches!(refused, Err(DepotError::TooLarge { max: 4 })));
    assert!(store.list().await.unwrap().is_empty());
    let (digest, _) = store.put_stream(source(), 5).await.unwrap();
    let refused = store.get(&digest, 4).await;
    assert!(matches!(refused, Err(DepotError::TooLarge { max: 4 })));
    assert_eq!(store.part(&digest, 3, 9).await.unwrap(), "45");
    store.remove(&digest).await.unwrap();
}

async fn never_returns_damaged_bytes(store: &dyn BlobStore, damage: impl Fn(&str)) {
    let digest = store.put("right".into()).await.unwrap();
    damage(&digest.to_string());
    let (read, opened) = (store.get(&digest, 9).await, store.file(&digest).await);
    assert!(matches!(read, Err(DepotError::Corrupt { .. })));
    assert!(matches!(opened, Err(DepotError::Corrupt { .. })));
    store.put("right".into()).await.unwrap();
    assert_eq!(store.get(&digest, 9).await.unwrap(), "right");
    store.remove(&digest).await.unwrap();
}

async fn collects_only_old_unused_blobs(store: &dyn BlobStore) {
    let used = store.put("used".into()).await.unwrap();
    let unused = store.put("unused".into()).await.unwrap();
    let collect = async |grace, dry_run| {
        let is_used = Arc::new(move |digest: &Digest| *digest == used);
        store.collect(is_used, grace, dry_run).await.unwrap()
    };
    let spared = collect(HOUR, false).await;
    assert_eq!((spared.bytes(), spared.referenced, spared.young), (0, 1, 1));
    let (grace, begun) = (Duration::from_secs(2), Instant::now());
    while collect(grace, true).await.removed.is_empty() {
        assert!(begun.elapsed() < 30 * grace, "the blob never grows old");
        tokio::time::sleep(grace / 20).await;
    }
    assert!(store.contains(&unused).await.unwrap(), "a dry run removed");
    store.put("unused".into()).await.unwrap();
    assert_eq!(collect(grace, false).await.young, 1, "a put renews the age");
    while collect(Duration::ZERO, false).await.removed != [(unused, 6)] {
        assert!(begun.elapsed() < 30 * grace, "the blob is never removed");
        tokio::time::sleep(grace / 20).await;
    }
    assert_eq!(store.missing(vec![used, unused]).await.unwrap(), [unused]);
}

async fn keeps_the_promises(store: &dyn BlobStore, damage: impl Fn(&str)) {
    returns_what_it_was_given(store).await;
    keeps_its_limits(store).await;
    never_returns_damaged_bytes(store, damage).await;
    collects_only_old_unused_blobs(store).await;
}

#[tokio::test]
async fn a_disk_keeps_the_promises_of_a_store() {
    let machine = Machine::new();
    keeps_the_promises(&machine.depot, |digest| {
        let (folder, file) = digest.split_at(2);
        let path = machine.folder.path().join(format!("blobs/{folder}/{file}"));
        std::fs::write(path, "wrong").unwrap();
    })
    .await;
}

#[tokio::test]
async fn a_bucket_keeps_the_promises_of_a_store() {
    let (minio, machine) = (Minio::start().unwrap(), Machine::new());
    let bucket = machine.bucket(&minio, "one", "us");
    keeps_the_promises(&bucket, |digest| {
        let path = format!("{}/one/blobs/{digest}", Minio::BUCKET);
        minio.request("PUT", &path, b"wrong").unwrap();
    })
    .await;
    let digest = Digest::of(b"used");
    for (offset, part) in [(1, "se"), (3, "d"), (4, "")] {
        let range = bucket.range(&digest, offset, 2).await.unwrap();
        assert_eq!(range, (4, part.into()));
    }
}

#[tokio::test]
async fn a_prefix_has_one_owner_and_becomes_home_when_all_members_know_it() {
    let minio = Minio::start().unwrap();
    let [first, second, other] = [(); 3].map(|()| Machine::new());
    let [one, two] = [&first, &second].map(|machine| machine.bucket(&minio, "one", "us"));
    assert_eq!(one.become_home(1, vec![2], 7).await.unwrap(), [2]);
    assert!(!one.is_home());
    assert!(two.become_home(2, vec![1], 7).await.unwrap().is_empty());
    one.attach().await.unwrap();
    assert!(one.is_home() && two.is_home());
    one.confirm_move(1).await.unwrap();
    // A member that joins after the move has nothing to confirm.
    for (member, is_awaited) in [(1, false), (2, true), (3, false)] {
        assert_eq!(two.awaits(member).await.unwrap(), is_awaited);
    }

    let refusal = async |bucket: Bucket| bucket.put("x".into()).await.unwrap_err().to_string();
    let told = refusal(other.bucket(&minio, "one", "them")).await;
    assert!(told.contains("belongs to the cluster"), "{told}");
    let told = refusal(first.bucket(&minio, "mistyped", "us")).await;
    assert!(told.contains("blobs have moved"), "{told}");
    let neighbour = other.bucket(&minio, "one-more", "them");
    neighbour.put("theirs".into()).await.unwrap();
    assert!(one.list().await.unwrap().is_empty());
    let mark = format!("{}/one-more/owner", Minio::BUCKET);
    minio.request("DELETE", &mark, b"").unwrap();
    let told = refusal(other.bucket(&minio, "one-more", "a third")).await;
    assert!(told.contains("another cluster's blobs"), "{told}");

    assert!(!one.is_ruled_by(8).await.unwrap());
    two.take_over(8).await.unwrap();
    assert!(one.is_ruled_by(8).await.unwrap() && !one.is_ruled_by(7).await.unwrap());
}

#[tokio::test]
async fn a_store_that_refuses_or_is_down_is_named_and_no_blob_counts_as_lost() {
    let (minio, machine) = (Minio::start().unwrap(), Machine::new());
    let bucket = machine.bucket(&minio, "one", "us");
    let digest = bucket.put("kept".into()).await.unwrap();
    let explains = |error: DepotError, cause: &str| {
        assert!(!error.is_lost() && error.code().code == "node.storage");
        let told = format!("{:#}", anyhow::Error::from(error));
        assert!(told.contains(cause), "{told}");
        assert!(!told.contains(Minio::SECRET), "{told}");
    };
    let (mut no_bucket, mut wrong_key) = (config(&minio, "one"), config(&minio, "one"));
    no_bucket.url = "s3://absent/one".to_owned();
    wrong_key.key.as_mut().unwrap().secret.push('x');
    for (config, cause) in [(no_bucket, "NoSuchBucket"), (wrong_key, "Signature")] {
        let read = machine.bucket_with(&config, "us").get(&digest, 9).await;
        explains(read.unwrap_err(), cause);
    }
    minio.set_full(true).unwrap();
    explains(bucket.put("more".into()).await.unwrap_err(), "quota");
    let collected = bucket.collect(Arc::new(|_| false), HOUR, false).await;
    assert_eq!(collected.unwrap().young, 1);
    minio.kill().unwrap();
    explains(bucket.get(&digest, 9).await.unwrap_err(), "refused");
    minio.restart().unwrap();
    assert_eq!(bucket.get(&digest, 9).await.unwrap(), "kept");
}

#[tokio::test]
async fn an_address_stores_only_the_bytes_that_it_was_made_for() {
    let (minio, machine) = (Minio::start().unwrap(), Machine::new());
    let (bucket, depot) = (machine.bucket(&minio, "one", "us"), &machine.depot);
    let file = async |bytes: &'static str| {
        let digest = depot.put(bytes).await.unwrap();
        depot.file(&digest).await.unwrap()
    };
    let digest = Digest::of(b"right");
    let put = bucket.address_to_put(&digest, 5).await.unwrap();
    put.upload(&file("right").await).await.unwrap();

    let mut unsigned = put.clone();
    unsigned.headers.remove("x-amz-checksum-sha256");
    let get = bucket.address_to_get(&digest).await.unwrap();
    let mut for_reading = unsigned.clone();
    for_reading.url.clone_from(&get.url);
    for address in [put, unsigned, for_reading] {
        let refused = address.upload(&file("wrong").await).await.unwrap_err();
        let told = format!("{:?} {address:?}", anyhow::Error::from(refused));
        assert!(
            told.contains("it answered 40") && !told.contains("Signature"),
            "{told}"
        );
    }
    let read = get.download(depot, &digest, 5).await.unwrap();
    assert_eq!(read.file().whole(&digest).await.unwrap(), "right");

    let object = format!("{}/one/blobs/{digest}", Minio::BUCKET);
    minio.request("PUT", &object, b"wrong").unwrap();
    let read = get.download(depot, &digest, 5).await;
    assert!(matches!(read, Err(DepotError::Corrupt { .. })));
}
