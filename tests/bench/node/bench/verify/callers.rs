//! Callers that send prepared requests on open connections, so that they take little of the processors.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use aureole_client::rest::{Elements, Verdict, VerifyRequest};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

/// The pause before a lone request.
const PAUSE: Duration = Duration::from_millis(10);

/// A proof's request with a wrong public input, and with the right one.
#[derive(Clone)]
pub(super) struct Requests([String; 2]);

pub(super) struct Caller(BufReader<TcpStream>);

impl Requests {
    pub(super) fn new(valid: &VerifyRequest, key: &str) -> anyhow::Result<Self> {
        let mut invalid = valid.clone();
        for value in invalid.public_inputs.values_mut() {
            *value = Elements::from_big_endian(&[[1; 32]]);
        }
        let bodies = [
            serde_json::to_string(&invalid)?,
            serde_json::to_string(valid)?,
        ];
        Ok(Self(bodies.map(|body| {
            format!(
                "POST /api/v1/proofs/verify HTTP/1.1\r\nhost: bench\r\nauthorization: Bearer {key}\r\n\
                 content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
                body.len()
            )
        })))
    }
}

impl Caller {
    pub(super) async fn connect(url: &str) -> anyhow::Result<Self> {
        let stream = TcpStream::connect(url.trim_start_matches("http://")).await?;
        stream.set_nodelay(true)?;
        Ok(Self(BufReader::new(stream)))
    }

    /// Returns whether the request got a verdict. A wrong one is an error.
    async fn ask(&mut self, requests: &Requests, is_valid: bool) -> anyhow::Result<bool> {
        self.0
            .write_all(requests.0[usize::from(is_valid)].as_bytes())
            .await?;
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            ensure!(
                self.0.read_line(&mut head).await? > 0,
                "the connection was closed"
            );
        }
        let length = head
            .lines()
            .find_map(|it| it.strip_prefix("content-length: "));
        let mut body = vec![0; length.context("an answer without its length")?.parse()?];
        self.0.read_exact(&mut body).await?;
        let Ok(verdict) = serde_json::from_slice::<Verdict>(&body) else {
            eprintln!("no verdict: {}", String::from_utf8_lossy(&body));
            return Ok(false);
        };
        ensure!(verdict.valid == is_valid, "a wrong verdict: {verdict:?}");
        Ok(true)
    }

    /// The milliseconds until a lone request has its verdict.
    pub(super) async fn time(&mut self, requests: &Requests) -> anyhow::Result<f64> {
        tokio::time::sleep(PAUSE).await;
        let begun = Instant::now();
        ensure!(
            self.ask(requests, true).await?,
            "a lone request was refused"
        );
        Ok(begun.elapsed().as_secs_f64() * 1000.0)
    }
}

/// Sends `count` requests on a connection for each proof, and returns how many got a verdict. With `mixed`, one in ten
/// is invalid, at irregular distances.
pub(super) async fn flood(
    urls: &[&str],
    proofs: &[Requests],
    count: usize,
    mixed: bool,
) -> anyhow::Result<usize> {
    let mut order = Vec::from_iter(0..count);
    order.sort_by_cached_key(|number| {
        BuildHasherDefault::<DefaultHasher>::default().hash_one(number)
    });
    let shared = Arc::new((order, AtomicUsize::new(0)));
    let mut connected = Vec::new();
    for (proof, url) in proofs.iter().zip(urls.iter().cycle()) {
        connected.push((Caller::connect(url).await?, proof.clone(), shared.clone()));
    }
    let callers = connected
        .into_iter()
        .map(|(mut caller, proof, shared)| async move {
            let mut answered = 0;
            while let Some(number) = shared.0.get(shared.1.fetch_add(1, Relaxed)) {
                answered += usize::from(caller.ask(&proof, !mixed || number % 10 != 9).await?);
            }
            anyhow::Ok(answered)
        });
    JoinSet::from_iter(callers)
        .join_all()
        .await
        .into_iter()
        .sum()
}
