//! Stores that refuse what MinIO accepts, played by a relay in front of it; and a rotated key.

use std::fs;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use aureole_servers::Minio;
use aureole_store::{AccessKey, Blobs as _, Bucket, S3Config};
use tokio::io::{self, AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::{Machine, config, returns_what_it_was_given};

/// Returns the status with which to refuse a request, given its head in lower case.
type Rule = dyn Fn(&str) -> Option<u16> + Send + Sync;

async fn behind(minio: &Minio, prefix: &str, rule: Arc<Rule>) -> S3Config {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = Some(format!("http://{}", listener.local_addr().unwrap()));
    let store = minio.endpoint().replace("http://", "");
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(relay(client, store.clone(), Arc::clone(&rule)));
        }
    });
    S3Config {
        endpoint,
        ..config(minio, prefix)
    }
}

async fn relay(client: TcpStream, store: String, rule: Arc<Rule>) -> io::Result<()> {
    let (mut client, mut head) = (BufReader::new(client), String::new());
    while client.read_line(&mut head).await? > "\r\n".len() {}
    let lower = head.to_lowercase();
    let length = lower
        .lines()
        .find_map(|it| it.strip_prefix("content-length: "));
    let mut body = vec![0; length.map_or(0, |it| it.parse().unwrap())];
    client.read_exact(&mut body).await?;
    let closing = |head: &str| format!("{}\r\nconnection: close\r\n\r\n", head.trim_end());
    if let Some(status) = rule(&lower) {
        let refusal = closing(&format!("HTTP/1.1 {status} Refused"));
        return client.write_all(refusal.as_bytes()).await;
    }
    let mut store = TcpStream::connect(store).await?;
    store.write_all(closing(&head).as_bytes()).await?;
    store.write_all(&body).await?;
    io::copy(&mut store, &mut client).await.map(drop)
}

fn failures(bucket: &Bucket) -> u64 {
    bucket.requests().values().map(|it| it.failed).sum()
}

#[tokio::test]
async fn a_store_without_conditional_writes_is_used_and_keeps_its_owner() {
    let minio = Minio::start().unwrap();
    for status in [501, 400] {
        let rule = move |head: &str| head.contains("if-none-match").then_some(status);
        let config = behind(&minio, &status.to_string(), Arc::new(rule)).await;
        let (ours, theirs) = (Machine::new(), Machine::new());
        let bucket = ours.bucket_with(&config, "us");
        bucket.put("ours".into()).await.unwrap();
        assert_eq!(failures(&bucket), 0);
        let refused = theirs.bucket_with(&config, "them").put("x".into()).await;
        assert!(refused.unwrap_err().to_string().contains("belongs to"));
    }
}

#[tokio::test]
async fn a_store_that_demands_checksums_gets_them_and_one_that_refuses_them_gets_none() {
    let (minio, machine) = (Minio::start().unwrap(), Machine::new());
    for demands in [true, false] {
        let rule = move |head: &str| {
            (head.starts_with("put") && head.contains("x-amz-checksum-") != demands).then_some(400)
        };
        let config = behind(&minio, &demands.to_string(), Arc::new(rule)).await;
        let bucket = machine.bucket_with(&config, "us");
        returns_what_it_was_given(&bucket).await;
        assert_eq!(failures(&bucket), 0);
    }
}

#[tokio::test]
async fn a_write_that_is_throttled_for_a_second_succeeds() {
    let (minio, machine, first) = (Minio::start().unwrap(), Machine::new(), OnceLock::new());
    let rule = move |head: &str| {
        let is_early = || first.get_or_init(Instant::now).elapsed() < Duration::from_secs(1);
        (head.starts_with("put") && is_early()).then_some(429)
    };
    let bucket = machine.bucket_with(&behind(&minio, "one", Arc::new(rule)).await, "us");
    let digest = bucket.put("late".into()).await.unwrap();
    assert!(bucket.contains(&digest).await.unwrap());
}

#[tokio::test]
async fn a_key_that_may_only_read_or_only_write_fails_the_test_and_is_counted() {
    let (minio, machine) = (Minio::start().unwrap(), Machine::new());
    machine
        .bucket(&minio, "one", "us")
        .check_health(1)
        .await
        .unwrap();
    for operation in ["put", "get"] {
        let rule = move |head: &str| head.starts_with(operation).then_some(403);
        let bucket = machine.bucket_with(&behind(&minio, "one", Arc::new(rule)).await, "us");
        assert!(bucket.check_health(1).await.unwrap_err().is_outage());
        assert_eq!(
            (bucket.requests()[operation].failed, failures(&bucket)),
            (1, 1)
        );
    }
}

#[tokio::test]
async fn a_rotated_key_is_used_and_outlasts_unusable_files() {
    let (minio, machine) = (Minio::start().unwrap(), Machine::new());
    let [id, secret] = ["id", "secret"].map(|name| machine.folder.path().join(name));
    let mut config = config(&minio, "one");
    config.key = Some(AccessKey {
        id: "revoked".to_owned(),
        secret: "revoked".to_owned(),
        id_file: Some(id.clone()),
        secret_file: Some(secret.clone()),
    });
    let bucket = machine.bucket_with(&config, "us");
    bucket.check_health(1).await.unwrap_err();
    fs::write(&id, Minio::KEY_ID).unwrap();
    fs::write(&secret, format!("{}\n", Minio::SECRET)).unwrap();
    let rotated = Instant::now();
    while let Err(error) = bucket.check_health(1).await {
        assert!(rotated.elapsed() < Duration::from_secs(30), "{error:?}");
    }
    fs::write(&id, "two\nlines").unwrap();
    fs::remove_file(&secret).unwrap();
    let broken = Instant::now();
    while broken.elapsed() < Duration::from_millis(1500) {
        bucket.check_health(1).await.unwrap();
    }
}
