//! Requests to a default node, by turns with the library call that Midnight's proof server makes.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, Stdio};
use std::time::Instant;
use std::{fs, thread};

use anyhow::{Context as _, anyhow, ensure};
use aureole_tests::midnight::{self, Midnight, post, request};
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

/// Measures the circuits that are named, or all.
pub(crate) async fn run(rounds: u32, only: &[String]) -> anyhow::Result<Value> {
    let files = Midnight::open(Path::new("target/midnight/bench"))?;
    let mut line = json!({"bench": "midnight", "rounds": rounds});
    for (name, k) in CIRCUITS {
        if !only.is_empty() && !only.iter().any(|it| it == name) {
            continue;
        }
        let mut sides = Sides::start(&files, name, k).await?;
        let first = sides.turn()?;
        // After the second proof, the node has its tables.
        let answer = post(sides.node.url(), "prove", &sides.body)?;
        // The judge has only the ceremony's parameters.
        if k <= SHIPPED_K {
            files.judge(&request(name), &answer)?;
        }
        let (ours, theirs): (Vec<_>, Vec<_>) = (0..rounds)
            .map(|_| sides.turn())
            .collect::<anyhow::Result<_>>()?;
        let mut provers = sides.node.children()?;
        provers.retain(|child| child.command.contains("child prover"));
        let peak = provers
            .iter()
            .try_fold(0.0, |most, it| anyhow::Ok(peak_mib(it.id)?.max(most)))?;
        line[name] = json!({
            "warm_s": compared((median(&ours)?, median(&theirs)?)),
            // A node makes forgeable parameters during the first request.
            "first_s": (k <= SHIPPED_K).then(|| compared(first)),
            "peak_mib": compared((peak, peak_mib(sides.peer.id())?)),
        });
        if name == CIRCUITS[0].0 {
            line[name]["per_second"] = compared(sides.rates(rounds)?);
        }
        println!("{name}: {}", line[name]);
        // This closes its input, which ends it.
        sides.peer.wait()?;
    }
    Ok(line)
}

fn compared((ours, theirs): (f64, f64)) -> Value {
    json!({"ours": rounded(ours), "theirs": rounded(theirs), "ratio": rounded(ours / theirs)})
}

impl Sides {
    async fn start(files: &Midnight, name: &str, k: u32) -> anyhow::Result<Self> {
        let request = request(name);
        if !files.folder.join(format!("{name}.prover")).exists() {
            midnight::run(&mut files.peer("keys", &request))?;
        }
        if k <= SHIPPED_K {
            files.import(k, &files.folder)?;
        }
        let (ceremony, section) = (files.folder.join("bn254"), files.section());
        let node = Node::start_with(Options {
            config: format!("ceremony_dir = {ceremony:?}\n[worker]\nslots = 0\n{section}"),
            unsafe_setup: k > SHIPPED_K,
            ..Options::default()
        })?;
        midnight::ready(node.url()).await?;
        let peer = files
            .peer("prove", &request)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let body = fs::read(request)?;
        Ok(Self { node, peer, body })
    }

    /// The processor seconds of one request on each side.
    fn turn(&mut self) -> anyhow::Result<(f64, f64)> {
        let before = (seconds(self.node.id())?, seconds(self.peer.id())?);
        self.ours(1, 1)?;
        let ours = seconds(self.node.id())? - before.0;
        self.theirs(1, 1)?;
        Ok((ours, seconds(self.peer.id())? - before.1))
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
