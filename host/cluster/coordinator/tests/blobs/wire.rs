//! The replication services accept well-formed requests and refuse the rest.

use aureole_ledger::Digest;
use aureole_ledger::codes;
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::blobs_client::BlobsClient;
use aureole_protocol::internal::v1::replicas_client::ReplicasClient;
use aureole_protocol::internal::v1::uploads_client::UploadsClient;
use aureole_protocol::transfer;
use aureole_store::{BLOB_BYTES_MAX, Blobs as _, SMALL_BLOB_BYTES_MAX};
use bytes::Bytes;
use futures::{StreamExt as _, stream};
use std::sync::atomic::Ordering;
use tonic::Code;
use tonic::transport::Channel;

use crate::town::{BlobCluster, channel};

fn client(town: &BlobCluster, member: u64) -> BlobsClient<Channel> {
    BlobsClient::new(channel(&town.member(member).address()))
}

fn put_messages(digest: &[u8; 32], bytes: &Bytes) -> transfer::PutMessages {
    let parts = stream::iter([Ok(bytes.clone())]).boxed();
    transfer::put_parts(digest, bytes.len() as u64, parts)
}

fn part(digest: &Digest, offset: u64, length: u64) -> v1::GetBlobRequest {
    v1::GetBlobRequest {
        digest: digest.as_bytes().to_vec(),
        offset,
        length,
    }
}

#[tokio::test]
async fn a_workers_blob_reaches_a_majority_and_any_member_serves_it() {
    let town = BlobCluster::of(3).await;
    let bytes = Bytes::from(vec![7; 600_000]);
    let digest = Digest::of(&bytes);
    let messages = put_messages(digest.as_bytes(), &bytes);
    client(&town, 1).put(messages).await.unwrap();
    assert!(town.holders(&digest).await.len() >= 2);
    for member in [1, 2, 3] {
        // A member that lacks the blob pulls it first.
        town.member(member)
            .replicated
            .local()
            .remove(&digest)
            .await
            .unwrap();
        let mut client = client(&town, member);
        let has = v1::HasBlobsRequest {
            digests: vec![digest.as_bytes().to_vec(), vec![0; 32]],
        };
        assert_eq!(
            client.has(has).await.unwrap().into_inner().has,
            [true, false]
        );
        let mut stream = client
            .get(part(&digest, 5, 500_000))
            .await
            .unwrap()
            .into_inner();
        let (total, read) = transfer::read_part(&mut stream, 500_000).await.unwrap();
        assert_eq!((total, read.len()), (600_000, 500_000));
    }
}

#[tokio::test]
async fn an_upload_in_parts_goes_on_over_new_connections_and_takes_each_byte_once() {
    let town = BlobCluster::of(3).await;
    let bytes = Bytes::from_iter((0..300_000_u32).map(|it| (it % 251) as u8));
    let digest = Digest::of(&bytes);
    let put = async |upload: u8, offset: u64, from: usize, to: usize| {
        let part = transfer::put_part(
            &[upload; 16],
            digest.as_bytes(),
            300_000,
            offset,
            bytes.slice(from..to),
        );
        let reply = UploadsClient::new(channel(&town.member(1).address()))
            .put_part(part)
            .await;
        reply
            .map(|it| it.into_inner().received)
            .map_err(|it| it.code())
    };
    assert_eq!(put(1, 0, 0, 100_000).await, Ok(100_000));
    assert_eq!(put(1, 0, 0, 0).await, Ok(100_000), "a question");
    assert_eq!(put(1, 0, 0, 100_000).await, Ok(100_000), "a repeat");
    assert_eq!(
        put(1, 200_000, 200_000, 300_000).await,
        Ok(100_000),
        "a gap"
    );
    assert_eq!(
        put(1, 100_000, 0, 200_001).await,
        Err(Code::InvalidArgument)
    );
    // Another sender's wrong bytes spoil only its own upload.
    assert_eq!(put(2, 100_000, 0, 200_000).await, Ok(0));
    assert_eq!(put(2, 0, 1, 100_001).await, Ok(100_000));
    assert_eq!(put(2, 100_000, 0, 200_000).await, Err(Code::DataLoss));
    assert!(town.holders(&digest).await.is_empty());
    assert_eq!(put(1, 100_000, 100_000, 300_000).await, Ok(300_000));
    assert!(town.holders(&digest).await.len() >= 2);
}

#[tokio::test]
async fn a_large_blob_reaches_a_majority_and_a_damaged_copy_is_replaced() {
    let town = BlobCluster::of(2).await;
    let mut bytes = b"eleven byte".repeat(usize::try_from(SMALL_BLOB_BYTES_MAX / 11).unwrap());
    bytes.extend(b"and some more");
    let (digest, bytes) = (Digest::of(&bytes), Bytes::from(bytes));
    let put = async |digest: &[u8; 32]| client(&town, 1).put(put_messages(digest, &bytes)).await;
    assert_eq!(put(&[0; 32]).await.unwrap_err().code(), Code::DataLoss);
    assert!(town.holders(&digest).await.is_empty());
    put(digest.as_bytes()).await.unwrap();
    assert_eq!(town.holders(&digest).await, [1, 2]);

    let second = &town.member(2).replicated;
    town.member(2).flip(&digest);
    assert!(second.get(&digest, BLOB_BYTES_MAX).await.unwrap() == bytes);
    second.local().file(&digest).await.unwrap();

    // A worker is told to come again, and not that the blob is lost.
    second.remove(&digest).await.unwrap();
    let early = client(&town, 2).get(part(&digest, 0, 1)).await.unwrap_err();
    assert_eq!(early.code(), Code::Unavailable);
}

#[tokio::test]
async fn bytes_that_are_not_those_announced_are_refused() {
    let town = BlobCluster::of(1).await;
    let (digest, wrong) = (Digest::of(b"right"), Bytes::from_static(b"wrong"));
    let put = async |messages: Vec<v1::PutBlobRequest>| {
        let sent = client(&town, 1).put(stream::iter(messages)).await;
        sent.unwrap_err().code()
    };
    let head = |total| v1::PutBlobRequest {
        head: Some(v1::BlobHead {
            digest: digest.as_bytes().to_vec(),
            total,
        }),
        bytes: Bytes::new(),
    };
    let body = || v1::PutBlobRequest {
        head: None,
        bytes: wrong.clone(),
    };
    assert_eq!(put(vec![head(5), body()]).await, Code::DataLoss);
    assert_eq!(put(vec![head(6), body()]).await, Code::InvalidArgument);
    assert_eq!(put(vec![head(4), body()]).await, Code::InvalidArgument);
    assert_eq!(
        put(vec![head(1 << 30), body()]).await,
        Code::InvalidArgument
    );
    assert_eq!(put(vec![body()]).await, Code::InvalidArgument);
    assert_eq!(put(vec![]).await, Code::InvalidArgument);
    assert_eq!(put(vec![head(BLOB_BYTES_MAX + 1)]).await, Code::OutOfRange);
    assert!(
        town.member(1)
            .replicated
            .local()
            .list()
            .await
            .unwrap()
            .is_empty()
    );
}

#[tokio::test]
async fn malformed_digests_task_ids_and_keys_are_refused() {
    let town = BlobCluster::of(1).await;
    let mut blobs = client(&town, 1);
    let short = v1::GetBlobRequest::default();
    assert_eq!(
        blobs.get(short).await.unwrap_err().code(),
        Code::InvalidArgument
    );
    let many = v1::HasBlobsRequest {
        digests: vec![vec![0; 32]; 1025],
    };
    assert_eq!(blobs.has(many).await.unwrap_err().code(), Code::OutOfRange);
    let unknown = blobs.get(part(&Digest::of(b"x"), 0, 1)).await.unwrap_err();
    assert_eq!(unknown.code(), Code::NotFound);

    let mut replicas = ReplicasClient::new(channel(&town.member(1).address()));
    let key = v1::PutKeyRequest {
        task_id: vec![1; 16],
        input: vec![2; 32],
        key: vec![3; 31],
    };
    let refused = replicas.put_key(key.clone()).await.unwrap_err();
    assert_eq!(refused.code(), Code::InvalidArgument);
    let no_task = v1::PutKeyRequest {
        task_id: vec![1; 15],
        key: vec![3; 32],
        ..key
    };
    let refused = replicas.put_key(no_task).await.unwrap_err();
    assert_eq!(refused.code(), Code::InvalidArgument);
    let none = v1::GetKeyRequest {
        task_id: vec![1; 16],
        input: vec![2; 32],
    };
    assert_eq!(replicas.get_key(none).await.unwrap().into_inner().key, None);
}

#[tokio::test]
async fn a_refusal_carries_the_stable_code() {
    let mut town = BlobCluster::of(3).await;
    let bytes = Bytes::from_static(b"bytes");
    let messages = || put_messages(Digest::of(&bytes).as_bytes(), &bytes);
    town.member(1).gauge.0.store(0, Ordering::SeqCst);
    let full = client(&town, 1).put(messages()).await.unwrap_err();
    assert_eq!(full.code(), Code::ResourceExhausted);
    assert_eq!(transfer::code_of(&full), Some(&codes::node::DISK_FULL));
    town.member(1).gauge.0.store(1 << 39, Ordering::SeqCst);
    town.stop(2).await;
    town.stop(3).await;
    let few = client(&town, 1).put(messages()).await.unwrap_err();
    assert_eq!(few.code(), Code::Unavailable);
    assert_eq!(transfer::code_of(&few), Some(&codes::node::NO_MAJORITY));
}
