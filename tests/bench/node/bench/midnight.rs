//! Requests to a default node, by turns with the library call that Midnight's proof server makes.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, Stdio};
use std::time::Instant;
use std::{fs, thread};

use anyhow::{Context as _, anyhow, ensure};
use aureole_kernels::Arithmetic;
use aureole_tests::midnight::{self, Midnight, hashes, post, request};
use aureole_tests::{Node, Options};
use serde_json::{Value, json};

use crate::figures::{median, rounded, seconds};

/// Each built-in circuit's name, its title in the manual, and its k.
const CIRCUITS: [(&str, &str, u32); 4] = [
    ("zswap-output", "output", 14),
    ("zswap-sign", "sign", 13),
    ("dust-spend", "dust, of ledger 8", 13),
    ("zswap-spend", "spend, with test parameters", 15),
];

/// Above this k, their crates ship no parameters, so both sides use forgeable ones.
const SHIPPED_K: u32 = 14;

/// Both servers, with one request.
struct Sides {
    node: Node,
    peer: Child,
    body: Vec<u8>,
}

/// The highest ratio of each kind of figure.
struct Ratios(Value);

/// Measures the circuits that are named, or all. It prints the manual's table.
pub(crate) async fn run(rounds: u32, only: &[String]) -> anyhow::Result<Value> {
    let files = Midnight::open(Path::new("target/midnight/bench"))?;
    let is_wanted = |name| only.is_empty() || only.iter().any(|it| it == name);
    let mut ratios = Ratios(json!({"bench": "midnight"}));
    println!(
        "{}",
        json!([
            "circuit",
            "our arithmetic",
            "processor seconds of a later request",
            "processor seconds of the first request",
            "the prover's peak memory, MiB"
        ])
    );
    // Each kind of vector instructions that this processor has, the widest first. Doubles do not cover this curve.
    let mut all = Arithmetic::all();
    all.retain(|arithmetic| !arithmetic.name().starts_with("fma"));
    let arithmetics = all.iter().skip(usize::from(all.len() > 1)).rev();
    for (index, arithmetic) in arithmetics.map(|it| it.name()).enumerate() {
        for circuit in CIRCUITS.into_iter().filter(|it| is_wanted(it.0)) {
            built_in(
                &files,
                circuit,
                (arithmetic, index == 0),
                rounds,
                &mut ratios,
            )
            .await?;
        }
    }
    if is_wanted("contract") {
        contract(&files, &mut ratios).await?;
    }
    if let Some(rate) = ratios.0["per_second"].as_f64() {
        let sentence = format!(
            "With a long queue of outputs, Aureole answers {rate:.1} times as many requests a second."
        );
        println!("{}", json!(sentence));
    }
    Ok(ratios.0)
}

async fn built_in(
    files: &Midnight,
    (name, title, k): (&str, &str, u32),
    (arithmetic, is_widest): (&str, bool),
    rounds: u32,
    ratios: &mut Ratios,
) -> anyhow::Result<()> {
    let mut sides = Sides::start(files, name, &request(name), k, arithmetic).await?;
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
    let warm = (median(&ours)?, median(&theirs)?);
    println!(
        "{}",
        json!([
            title,
            format!("`{arithmetic}`"),
            ratios.cell(&format!("warm_{arithmetic}"), warm, 2),
            ratios.cell("first", first, 2),
            ratios.cell("peak", sides.peaks()?, 0)
        ])
    );
    if name == CIRCUITS[0].0 && is_widest {
        ratios.cell("per_second", sides.rates(rounds)?, 2);
    }
    // This closes its input, which ends it.
    sides.peer.wait()?;
    Ok(())
}

/// A contract of 2^18 rows. Midnight's side takes minutes, so it proves once.
async fn contract(files: &Midnight, ratios: &mut Ratios) -> anyhow::Result<()> {
    let arithmetic = Arithmetic::fastest().name();
    let ((zkir, body), request) = (hashes(64), files.folder.join("contract.request"));
    fs::write(files.folder.join("contract.bzkir"), &zkir)?;
    fs::write(&request, body)?;
    let mut sides = Sides::start(files, "contract", &request, 18, arithmetic).await?;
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
    println!(
        "{}",
        json!([
            "a contract of 64 hashes at k = 18, with test parameters",
            format!("`{arithmetic}`"),
            format!("{second:.1}, ours alone"),
            ratios.cell("first", first, 1),
            ratios.cell("peak", peaks, 0)
        ])
    );
    let k = ratios.cell("k", (our_k, their_k), 1);
    println!(
        "{}",
        json!(["the route `/k` for that contract", "–", "–", k, "–"])
    );
    Ok(())
}

impl Ratios {
    /// Notes our figure and theirs, and shows both with so many decimals.
    fn cell(&mut self, kind: &str, (ours, theirs): (f64, f64), decimals: usize) -> String {
        let (ratio, highest) = (ours / theirs, &mut self.0[kind]);
        *highest = rounded(ratio.max(highest.as_f64().unwrap_or_default())).into();
        format!("{ours:.decimals$} / {theirs:.decimals$} = **{ratio:.2}**")
    }
}

impl Sides {
    async fn start(
        files: &Midnight,
        name: &str,
        request: &Path,
        k: u32,
        arithmetic: &str,
    ) -> anyhow::Result<Self> {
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
            through: vec!["env".into(), format!("AUREOLE_ARITHMETIC={arithmetic}")],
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
