//! Requests to a default node, by turns with the library call that Midnight's proof server makes.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, Stdio};
use std::time::Instant;
use std::{fs, thread};

use anyhow::{Context as _, anyhow, ensure};
use aureole_tests::midnight::{self, Midnight, hashes, post, request};
use aureole_tests::{Node, Options};
use serde_json::{Value, json};

use crate::figures::{median, rounded, seconds};

const CIRCUITS: [(&str, u32); 4] = [
    ("zswap-output", 14),
    ("zswap-sign", 13),
    ("dust-spend", 13),
    ("zswap-spend", 15),
];

/// Above this k, their crates ship no parameters, so both sides use forgeable ones.
const SHIPPED_K: u32 = 14;

/// Both servers, with one request.
struct Sides {
    node: Node,
    peer: Child,
    body: Vec<u8>,
}

/// Measures the circuits that are named, or all built-in ones.
pub(crate) async fn run(rounds: u32, only: &[String]) -> anyhow::Result<Value> {
    let files = Midnight::open(Path::new("target/midnight/bench"))?;
    let mut line = json!({"bench": "midnight", "rounds": rounds});
    for (name, k) in CIRCUITS {
        if !only.is_empty() && !only.iter().any(|it| it == name) {
            continue;
        }
        let mut sides = Sides::start(&files, name, &request(name), k).await?;
        let first = sides.turn()?;
        // After the second proof, the node has its tables.
        let answer = post(sides.node.url(), "prove", &sides.body)?;
        let judge = if k <= SHIPPED_K {
            "judge"
        } else {
            "judge-forgeable"
        };
        files.judge_with(judge, &request(name), &answer)?;
        let (ours, theirs): (Vec<_>, Vec<_>) = (0..rounds)
            .map(|_| sides.turn())
            .collect::<anyhow::Result<_>>()?;
        line[name] = json!({
            "warm_s": compared((median(&ours)?, median(&theirs)?)),
            "first_s": compared(first),
            "peak_mib": compared(sides.peaks()?),
        });
        if name == CIRCUITS[0].0 {
            line[name]["per_second"] = compared(sides.rates(rounds)?);
        }
        println!("{name}: {}", line[name]);
        // This closes its input, which ends it.
        sides.peer.wait()?;
    }
    if only.iter().any(|it| it == "contract") {
        line["contract"] = contract(&files).await?;
        println!("contract: {}", line["contract"]);
    }
    Ok(line)
}

/// A contract of 2^18 rows. Midnight's side takes minutes, so it proves once.
async fn contract(files: &Midnight) -> anyhow::Result<Value> {
    let ((zkir, body), request) = (hashes(64), files.folder.join("contract.request"));
    fs::write(files.folder.join("contract.bzkir"), &zkir)?;
    fs::write(&request, body)?;
    let mut sides = Sides::start(files, "contract", &request, 18).await?;
    let (k, our_k) = sides.timed("k", &zkir)?;
    let before = seconds(std::process::id())?;
    ensure!(
        midnight::run(&mut files.peer("k", &request))? == k,
        "the sides differ in k"
    );
    let their_k = seconds(std::process::id())? - before;
    let first = sides.turn()?;
    let (answer, second) = sides.timed("prove", &sides.body)?;
    files.judge_with("judge-forgeable", &request, &answer)?;
    let peaks = sides.peaks()?;
    sides.peer.wait()?;
    Ok(json!({
        "k_s": compared((our_k, their_k)),
        "first_s": compared(first),
        "our_second_s": rounded(second),
        "peak_mib": compared(peaks),
    }))
}

fn compared((ours, theirs): (f64, f64)) -> Value {
    json!({"ours": rounded(ours), "theirs": rounded(theirs), "ratio": rounded(ours / theirs)})
}

impl Sides {
    async fn start(files: &Midnight, name: &str, request: &Path, k: u32) -> anyhow::Result<Self> {
        if !files.folder.join(format!("{name}.prover")).exists() {
            midnight::run(&mut files.peer("keys", request))?;
        }
        let (ceremony, section) = (files.folder.join("bn254"), files.section());
        if k <= SHIPPED_K {
            files.import(k, &files.folder)?;
        } else {
            // The node would otherwise make the same parameters during its first request.
            let (made, folder) = (
                files.folder.join(format!("bls_midnight_2p{k}")),
                ceremony.join("midnight"),
            );
            fs::create_dir_all(&folder)?;
            fs::copy(made, folder.join(format!("{k}.forgeable")))?;
        }
        let node = Node::start_with(Options {
            config: format!("ceremony_dir = {ceremony:?}\n[worker]\nslots = 0\n{section}"),
            unsafe_setup: k > SHIPPED_K,
            ..Options::default()
        })?;
        midnight::ready(node.url()).await?;
        let peer = files
            .peer("prove", request)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let body = fs::read(request)?;
        Ok(Self { node, peer, body })
    }

    /// The processor seconds of one request on each side.
    fn turn(&mut self) -> anyhow::Result<(f64, f64)> {
        let (_, ours) = self.timed("prove", &self.body)?;
        let before = seconds(self.peer.id())?;
        self.theirs(1, 1)?;
        Ok((ours, seconds(self.peer.id())? - before))
    }

    /// The node's answer, and its processor seconds.
    fn timed(&self, route: &str, body: &[u8]) -> anyhow::Result<(Vec<u8>, f64)> {
        let before = seconds(self.node.id())?;
        let answer = post(self.node.url(), route, body)?;
        Ok((answer, seconds(self.node.id())? - before))
    }

    /// The peak memory of our largest prover, and of theirs.
    fn peaks(&self) -> anyhow::Result<(f64, f64)> {
        let mut provers = self.node.children()?;
        provers.retain(|child| child.command.contains("child prover"));
        let ours = provers
            .iter()
            .try_fold(0.0, |most, it| anyhow::Ok(peak_mib(it.id)?.max(most)))?;
        Ok((ours, peak_mib(self.peer.id())?))
    }

    /// Requests a second on each side, with all cores busy.
    fn rates(&mut self, rounds: u32) -> anyhow::Result<(f64, f64)> {
        let cores = u32::try_from(thread::available_parallelism()?.get())?;
        // Warms each prover process.
        self.ours(4 * cores, 1)?;
        Ok((self.ours(3 * cores, rounds)?, self.theirs(cores, rounds)?))
    }

    fn ours(&self, callers: u32, each: u32) -> anyhow::Result<f64> {
        let start = Instant::now();
        let call =
            || (0..each).try_for_each(|_| post(self.node.url(), "prove", &self.body).map(drop));
        thread::scope(|scope| {
            let callers: Vec<_> = (0..callers).map(|_| scope.spawn(call)).collect();
            callers
                .into_iter()
                .try_for_each(|it| it.join().map_err(|_| anyhow!("a caller panicked"))?)
        })?;
        Ok(f64::from(callers * each) / start.elapsed().as_secs_f64())
    }

    fn theirs(&mut self, workers: u32, each: u32) -> anyhow::Result<f64> {
        let start = Instant::now();
        let pipes = self.peer.stdin.as_mut().zip(self.peer.stdout.as_mut());
        let (input, output) = pipes.context("the peer has no pipes")?;
        writeln!(input, "{workers} {each}")?;
        ensure!(
            BufReader::new(output).skip_until(b'\n')? > 0,
            "the peer ended"
        );
        Ok(f64::from(workers * each) / start.elapsed().as_secs_f64())
    }
}

fn peak_mib(process: u32) -> anyhow::Result<f64> {
    let status = fs::read_to_string(format!("/proc/{process}/status"))?;
    let kib = status
        .split_whitespace()
        .skip_while(|it| *it != "VmHWM:")
        .nth(1);
    Ok(kib.context("no peak")?.parse::<f64>()? / 1024.0)
}
