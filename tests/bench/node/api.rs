//! `api SECONDS`: submissions and status reads a second through a gateway, over a bare axum echo
//! server in the same run.
//!
//! The same connections send to both, turn by turn: to the node with an administrator's key, whose
//! rate is not limited there. No proof is waited for; the node's prover works beside on what was
//! submitted, as it would. The last line is one JSON object; what comes before is for people.
//!
//! A second node serves HTTPS and takes its turns too. Its rates are also given as parts of the first node's.
#![allow(clippy::print_stdout, reason = "the figures are this program's output")]

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use aureole_tests::{KEY, Node, Options, preimage_input};
use axum::{Router, body::Bytes, routing::post};
use serde_json::json;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::{CertificateDer, pem::PemObject as _};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, crypto::aws_lc_rs};

/// Connections that ask at the same time.
const CONNECTIONS: usize = 16;

/// Turns of each server. The number is even, so that each node comes first equally often.
const ROUNDS: u32 = 6;

/// A connection with or without TLS.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// What a server did in one turn, or in all.
#[derive(Default)]
struct Load {
    seconds: f64,
    millis: Vec<f64>,
}

/// A node with what it has done so far.
struct Subject {
    _node: Node,
    address: SocketAddr,
    tls: Option<TlsConnector>,
    /// The task whose status is read.
    task: String,
    /// The body of a submission.
    body: String,
    reads: Load,
    submissions: Load,
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let seconds: f64 = match std::env::args().nth(1) {
        Some(text) => text
            .parse()
            .context("give the seconds of a turn, such as 5")?,
        None => 5.0,
    };
    ensure!(seconds > 0.0, "give a time to measure");
    let turn = Duration::from_secs_f64(seconds / f64::from(ROUNDS));
    let (mut plain, mut secure) = (Subject::start(false).await?, Subject::start(true).await?);
    // A turn that does not count gives both provers work. Otherwise only the first node's reads would have idle cores.
    for subject in [&mut plain, &mut secure] {
        subject.take_turn(turn).await?;
        (subject.reads, subject.submissions) = Default::default();
    }
    let (echo, echoed) = (echo().await?, request("POST", "/echo", &plain.body));

    let mut echoes = Load::default();
    for round in 1..=ROUNDS {
        echoes.add(load(echo, None, &echoed, turn).await?);
        let mut subjects = [&mut plain, &mut secure];
        // Each turn leaves its prover more work, so neither node may always come first.
        if round % 2 == 0 {
            subjects.reverse();
        }
        for subject in subjects {
            subject.take_turn(turn).await?;
        }
        println!("  turn {round} of {ROUNDS}");
    }
    let (mut reads, mut submissions) = (plain.reads, plain.submissions);
    let (echoed, read, submitted) = (echoes.rate(), reads.rate(), submissions.rate());
    for (what, load) in [
        ("echo", &mut echoes),
        ("status reads", &mut reads),
        ("submissions", &mut submissions),
    ] {
        let (rate, p50, p99) = (load.rate(), load.at(0.5), load.at(0.99));
        println!("  {what}: {rate:.0}/s, p50 {p50:.2} ms, p99 {p99:.2} ms");
    }
    let mut report = json!({
        "bench": "api",
        "connections": CONNECTIONS,
        "echo_per_s": echoed,
        "echo_p99_ms": echoes.at(0.99),
        "status_reads_per_s": read,
        "status_reads_p99_ms": reads.at(0.99),
        "submissions_per_s": submitted,
        "submissions_p99_ms": submissions.at(0.99),
        "ratio": read / echoed,
        "submissions_ratio": submitted / echoed,
    });
    for (name, load, of_plain) in [
        ("status_reads", secure.reads, read),
        ("submissions", secure.submissions, submitted),
    ] {
        let (rate, what) = (load.rate(), name.replace('_', " "));
        let ratio = rate / of_plain;
        println!("  {what} with TLS: {rate:.0}/s, {ratio:.2} of those without");
        report[format!("tls_{name}_per_s")] = json!(rate);
        report[format!("tls_{name}_ratio")] = json!(ratio);
    }
    println!("{report}");
    Ok(())
}

/// A server that answers with what it got.
async fn echo() -> anyhow::Result<SocketAddr> {
    let router = Router::new().route("/echo", post(|body: Bytes| async move { body }));
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    tokio::spawn(async move { axum::serve(listener, router).await });
    Ok(address)
}

fn request(method: &str, path: &str, body: &str) -> Vec<u8> {
    let length = body.len();
    format!(
        "{method} {path} HTTP/1.1\r\nhost: bench\r\nauthorization: Bearer {KEY}\r\n\
         content-type: application/json\r\ncontent-length: {length}\r\n\r\n{body}"
    )
    .into_bytes()
}

/// Sends the same request again and again on every connection. Opening them is not timed.
async fn load(
    server: SocketAddr,
    tls: Option<&TlsConnector>,
    request: &[u8],
    turn: Duration,
) -> anyhow::Result<Load> {
    let mut streams = Vec::<Box<dyn Stream>>::new();
    for _ in 0..CONNECTIONS {
        let stream = TcpStream::connect(server).await?;
        stream.set_nodelay(true)?;
        streams.push(match tls {
            Some(tls) => Box::new(tls.connect(server.ip().into(), stream).await?),
            None => Box::new(stream),
        });
    }
    let start = Instant::now();
    let askers: Vec<_> = streams
        .into_iter()
        .map(|stream| tokio::spawn(ask(stream, request.to_vec(), start + turn)))
        .collect();
    let mut load = Load::default();
    for asker in askers {
        load.millis.extend(asker.await??);
    }
    load.seconds = start.elapsed().as_secs_f64();
    Ok(load)
}

async fn ask(mut stream: impl Stream, request: Vec<u8>, end: Instant) -> anyhow::Result<Vec<f64>> {
    let mut times = Vec::new();
    while Instant::now() < end {
        let start = Instant::now();
        stream.write_all(&request).await?;
        stream.flush().await?;
        answer(&mut stream).await?;
        times.push(start.elapsed().as_secs_f64() * 1000.0);
    }
    Ok(times)
}

/// Reads one answer that says its length.
async fn answer(stream: &mut impl Stream) -> anyhow::Result<()> {
    let mut bytes = Vec::with_capacity(4096);
    loop {
        let count = stream.read_buf(&mut bytes).await?;
        ensure!(count > 0, "the server closed the connection");
        let Some(end) = bytes.windows(4).position(|window| window == b"\r\n\r\n") else {
            continue;
        };
        let head = std::str::from_utf8(bytes.get(..end).unwrap_or_default())?.to_lowercase();
        let ok = head.starts_with("http/1.1 20");
        ensure!(ok, "refused: {head}");
        let length = head
            .lines()
            .find_map(|line| line.strip_prefix("content-length: "))
            .context("an answer without its length")?;
        let whole = end + 4 + length.trim().parse::<usize>()?;
        while bytes.len() < whole {
            let count = stream.read_buf(&mut bytes).await?;
            ensure!(count > 0, "the server closed the connection");
        }
        return Ok(());
    }
}

// === impl Subject ===

impl Subject {
    async fn start(https: bool) -> anyhow::Result<Self> {
        let options = Options {
            unlimited: true,
            https,
            ..Options::default()
        };
        let node = Node::start_with(options)?.having(&["preimage"]).await?;
        let plugin = node.client()?.plugin("preimage", Duration::ZERO).await?;
        let circuit = plugin.default_circuit.context("preimage has no circuit")?;
        let task = node.submit(&circuit, preimage_input(7)).await?;
        node.done(&task.id).await?;
        let (_, address) = node.url().split_once("//").context("no URL")?;
        Ok(Self {
            address: address.parse()?,
            tls: https.then(|| connector(&node)).transpose()?,
            task: task.id,
            body: json!({"circuit": circuit, "input": preimage_input(7)}).to_string(),
            reads: Load::default(),
            submissions: Load::default(),
            _node: node,
        })
    }

    async fn take_turn(&mut self, turn: Duration) -> anyhow::Result<()> {
        let (address, tls) = (self.address, self.tls.as_ref());
        let read = request("GET", &format!("/api/v1/tasks/{}", self.task), "");
        self.reads.add(load(address, tls, &read, turn).await?);
        let submission = request("POST", "/api/v1/tasks", &self.body);
        self.submissions
            .add(load(address, tls, &submission, turn).await?);
        Ok(())
    }
}

fn connector(node: &Node) -> anyhow::Result<TlsConnector> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(&std::fs::read(
        node.ca_file(),
    )?)?)?;
    let settings = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    Ok(Arc::new(settings).into())
}

// === impl Load ===

impl Load {
    fn add(&mut self, turn: Self) {
        self.seconds += turn.seconds;
        self.millis.extend(turn.millis);
    }

    fn rate(&self) -> f64 {
        self.millis.len() as f64 / self.seconds.max(f64::EPSILON)
    }

    /// The time that this part of all requests took at the most.
    fn at(&mut self, part: f64) -> f64 {
        self.millis.sort_by(f64::total_cmp);
        let index = (self.millis.len().saturating_sub(1)) as f64 * part;
        self.millis.get(index as usize).copied().unwrap_or_default()
    }
}
