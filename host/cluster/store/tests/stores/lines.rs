//! Reads from MinIO over a line that is slow, or that breaks again and again.

use std::time::Duration;

use aureole_servers::Minio;
use aureole_store::{Blobs as _, S3Config};
use bytes::Bytes;
use tokio::io::{self, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::{Machine, config};

/// A line carries one such piece of an answer in each tick.
const PIECE_BYTES: usize = 10_000;

#[derive(Clone, Copy)]
struct Line {
    tick: Duration,
    /// A connection is closed when it has carried so many bytes of answers.
    breaks_after: u64,
}

impl Line {
    async fn to(self, minio: &Minio) -> S3Config {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = Some(format!("http://{}", listener.local_addr().unwrap()));
        let store = minio.endpoint().replace("http://", "");
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(self.carry(client, TcpStream::connect(&store).await.unwrap()));
            }
        });
        S3Config {
            endpoint,
            ..config(minio, "one")
        }
    }

    async fn carry(self, mut client: TcpStream, mut store: TcpStream) -> io::Result<()> {
        let ((mut requests, mut to_client), (answers, mut to_store)) =
            (client.split(), store.split());
        let answer = async {
            let (mut answers, mut piece) = (answers.take(self.breaks_after), [0; PIECE_BYTES]);
            while let length @ 1.. = answers.read(&mut piece).await? {
                to_client.write_all(&piece[..length]).await?;
                tokio::time::sleep(self.tick).await;
            }
            Ok(())
        };
        tokio::select! {
            ended = answer => ended,
            ended = io::copy(&mut requests, &mut to_store) => ended.map(drop),
        }
    }
}

fn blob() -> Bytes {
    Vec::from_iter(0..=250_u8).repeat(1200).into()
}

#[tokio::test]
async fn a_download_resumes_as_often_as_its_line_breaks() {
    let (minio, machine, blob) = (Minio::start().unwrap(), Machine::new(), blob());
    let stored = machine.bucket(&minio, "one", "us").put(blob.clone()).await;
    let (digest, length) = (stored.unwrap(), blob.len() as u64);
    for breaks_after in [20_000, 70_001, length] {
        let tick = Duration::ZERO;
        let bucket = machine.bucket_with(&Line { tick, breaks_after }.to(&minio).await, "us");
        assert!(bucket.get(&digest, length).await.unwrap() == blob);
        let (_, part) = bucket.range(&digest, 7, length - 9).await.unwrap();
        assert!(part == blob[7..blob.len() - 2]);
        let address = bucket.address_to_get(&digest).await.unwrap();
        let read = address.download(&machine.depot, &digest, length).await;
        assert_eq!(read.unwrap().digest(), digest);
    }
}

#[tokio::test]
async fn a_part_that_keeps_arriving_may_take_longer_than_a_silent_store_gets() {
    let (minio, machine, blob) = (Minio::start().unwrap(), Machine::new(), blob());
    let stored = machine.bucket(&minio, "one", "us").put(blob.clone()).await;
    let digest = stored.unwrap();
    // The part then takes 3, 6 and 12 s.
    let reads = [100, 200, 400].map(async |milliseconds| {
        let line = Line {
            tick: Duration::from_millis(milliseconds),
            breaks_after: u64::MAX,
        };
        let bucket = machine.bucket_with(&line.to(&minio).await, "us");
        let (_, part) = bucket.range(&digest, 0, u64::MAX).await.unwrap();
        assert!(part == blob);
    });
    futures::future::join_all(reads).await;
}
