//! Circuits from circom through a node, beside rapidsnark and snarkjs. `tests/bench/README.md` has the method.

mod groth16_key;
mod watch;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_tests::circom::{self, Compiler};
use aureole_tests::{Node, Options, cli, params_dir, verify_on_chain};
use serde_json::{Value, json};

use self::watch::{NodeTime, Used};

const CIRCUITS: [&str; 5] = ["semaphore", "eddsa", "sha256", "rsa", "email"];

/// Groth16 is fastest without linear constraints.
const FOR_GROTH16: Compiler = Compiler {
    optimisation: "--O2",
    ..Compiler::USUAL
};

/// The fastest arithmetic of a processor without AVX-512.
const WITHOUT_AVX512: &str = "AUREOLE_ARITHMETIC=fma";

/// A turn has as many proofs as take about this long, because the system counts processor time in steps of 10 ms.
const TURN: Duration = Duration::from_secs(2);

/// Prints the processor seconds of `fullProve`. A small circuit is proved twice, so that Node.js has compiled its code.
const SNARKJS: &str =
    "const [input, module, key, calls] = process.argv.slice(1), snarkjs = require('snarkjs');
    (async () => {
        let start;
        for (let call = 0; call < calls; call++) {
            start = process.cpuUsage();
            await snarkjs.groth16.fullProve(require(input), module, key);
        }
        const { user, system } = process.cpuUsage(start);
        process.stdout.write(`${(user + system) / 1e6}`, () => process.exit());
    })();";

/// One circuit's figures. Times are the processor seconds of one warm proof.
struct Row {
    name: &'static str,
    build: Used,
    ours: NodeTime,
    ours_without_avx512: NodeTime,
    peak_mib: u64,
    rapidsnark: f64,
    rapidsnark_mib: u64,
    snarkjs: f64,
    gas: u64,
}

/// A node that has proved the circuit.
struct Ours<'a> {
    node: Node,
    name: &'a str,
    folder: &'a Path,
}

pub(crate) fn run(rounds: u32, arguments: &[String]) -> anyhow::Result<Value> {
    let (rapidsnark, only) = arguments
        .split_first()
        .context("name the program of rapidsnark")?;
    let rapidsnark =
        fs::canonicalize(rapidsnark).with_context(|| format!("could not find {rapidsnark}"))?;
    let mut rows = Vec::new();
    for name in CIRCUITS
        .into_iter()
        .filter(|name| only.is_empty() || only.iter().any(|wanted| wanted == name))
    {
        eprintln!("measuring {name}");
        rows.push(measure(name, rounds, &rapidsnark)?);
    }

    println!(
        "| circuit | Aureole, s | rapidsnark, s | ratio | ratio without AVX-512 | whole task / snarkjs | MiB, Aureole / rapidsnark | gas | build |"
    );
    println!("|---|---|---|---|---|---|---|---|---|");
    let ratio = |row: &Row| row.ours.proof / row.rapidsnark;
    let without_avx512 = |row: &Row| row.ours_without_avx512.proof / row.rapidsnark;
    let whole_task = |row: &Row| (row.ours.proof + row.ours.witness) / row.snarkjs;
    for row in &rows {
        println!(
            "| `{}` | {:.3} | {:.3} | {:.2} | {:.2} | {:.2} | {} / {} | {} | {:.1} s, {} MiB |",
            row.name,
            row.ours.proof,
            row.rapidsnark,
            ratio(row),
            without_avx512(row),
            whole_task(row),
            row.peak_mib,
            row.rapidsnark_mib,
            row.gas,
            row.build.seconds,
            row.build.peak_mib
        );
    }
    let mean = |of: &dyn Fn(&Row) -> f64| {
        (rows.iter().map(|row| of(row).ln()).sum::<f64>() / rows.len() as f64).exp()
    };
    println!(
        "| geometric mean | | | {:.2} | {:.2} | {:.2} | | | |",
        mean(&ratio),
        mean(&without_avx512),
        mean(&whole_task)
    );
    let row = |name: &str| rows.iter().find(|row| row.name == name);
    Ok(json!({
        "bench": "circom",
        "semaphore": row("semaphore").map(ratio),
        "mean": mean(&ratio),
        "mean_without_avx512": mean(&without_avx512),
        "whole_task": rows.iter().map(whole_task).fold(0.0, f64::max),
        "gas": row("semaphore").map(|row| row.gas),
        "build_seconds": row("email").map(|row| row.build.seconds),
        "build_mib": row("email").map(|row| row.build.peak_mib),
    }))
}

fn measure(name: &'static str, rounds: u32, rapidsnark: &Path) -> anyhow::Result<Row> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    let r1cs = Compiler::USUAL.corpus(name)?;
    let mut build = cli::command(&params_dir()?, None, folder)?;
    // An empty cache, because the build compiles the plugin.
    build.env("XDG_CACHE_HOME", folder.join("cache"));
    let build = watch::command(build.args(["plugin", "build"]).arg(r1cs))?;
    fs::copy(circom::input(name), folder.join("input.json"))?;

    let theirs = Groth16::prepare(name, folder)?;
    let usual = Ours::start(name, folder, &[])?;
    let without_avx512 = Ours::start(name, folder, &["env", WITHOUT_AVX512])?;
    let one_proof = theirs.rapidsnark(rapidsnark, 1)?;
    let proofs = (TURN.as_secs_f64() / one_proof.seconds.max(0.05)).ceil() as u32;
    let mut turns = Vec::new();
    for _ in 0..rounds {
        let further = theirs.rapidsnark(rapidsnark, 1 + proofs)?.seconds - one_proof.seconds;
        let each = further / f64::from(proofs);
        ensure!(
            each > one_proof.seconds / 4.0,
            "this rapidsnark does not repeat its proof: see tests/bench/README.md"
        );
        turns.push((
            each,
            usual.time(2 * proofs)?,
            without_avx512.time(2 * proofs)?,
        ));
    }
    let (rapidsnark, ours, ours_without_avx512) = turns
        .into_iter()
        .reduce(|best, turn| {
            (
                best.0.min(turn.0),
                best.1.least(turn.1),
                best.2.least(turn.2),
            )
        })
        .context("no round")?;
    Ok(Row {
        name,
        build,
        ours,
        ours_without_avx512,
        peak_mib: watch::prover_peak_mib(&usual.node)?,
        rapidsnark,
        rapidsnark_mib: one_proof.peak_mib,
        snarkjs: theirs.snarkjs(if proofs > 1 { 2 } else { 1 })?,
        gas: usual.gas()?,
    })
}

impl<'a> Ours<'a> {
    fn start(name: &'a str, folder: &'a Path, through: &[&str]) -> anyhow::Result<Self> {
        let node = Node::start_with(Options {
            unsafe_setup: true,
            through: through.iter().map(|&word| word.to_owned()).collect(),
            ..Options::default()
        })?;
        let ours = Self { node, name, folder };
        ours.run(&format!("plugin upload {name}.wasm"))?;
        // A prover makes its tables once a circuit has come back.
        ours.time(3)?;
        Ok(ours)
    }

    fn run(&self, line: &str) -> anyhow::Result<Value> {
        let words = line.split(' ').chain(["--output", "json"]);
        cli::aureole(Some(self.node.url()), self.folder, words)?.json()
    }

    fn time(&self, proofs: u32) -> anyhow::Result<NodeTime> {
        let prove = format!("prove {} --input input.json", self.name);
        watch::node(&self.node, proofs, || self.run(&prove).map(drop))
    }

    fn gas(&self) -> anyhow::Result<u64> {
        self.run(&format!("prove {} --input input.json -o proof", self.name))?;
        let contract = self.run(&format!("circuit contract {} -o Verifier.sol", self.name))?;
        let deployed = verify_on_chain(self.folder, &contract, "proof")?;
        deployed.calls[0]
            .gas()
            .context("the contract refused the proof")
    }
}

/// The files of a circuit for Groth16.
struct Groth16<'a> {
    folder: &'a Path,
    witness_module: PathBuf,
}

impl<'a> Groth16<'a> {
    fn prepare(name: &str, folder: &'a Path) -> anyhow::Result<Self> {
        let r1cs = FOR_GROTH16.corpus(name)?;
        circom::write_witness(
            &r1cs,
            &folder.join("input.json"),
            &folder.join("witness.wtns"),
        )?;
        fs::write(
            folder.join("timing.zkey"),
            groth16_key::for_timing(fs::read(&r1cs)?)?,
        )?;
        Ok(Self {
            folder,
            witness_module: circom::witness_module(&r1cs),
        })
    }

    fn rapidsnark(&self, program: &Path, proofs: u32) -> anyhow::Result<Used> {
        let mut rapidsnark = Command::new(program);
        rapidsnark.args([
            "timing.zkey",
            "witness.wtns",
            "groth16.json",
            "signals.json",
        ]);
        watch::command(
            rapidsnark
                .current_dir(self.folder)
                .env("PROOFS", proofs.to_string()),
        )
    }

    fn snarkjs(&self, calls: u32) -> anyhow::Result<f64> {
        let mut node = circom::node()?;
        node.args(["--max-old-space-size=8000", "-e", SNARKJS]);
        node.arg(self.folder.join("input.json"))
            .arg(&self.witness_module);
        node.arg(self.folder.join("timing.zkey"))
            .arg(calls.to_string());
        Ok(circom::succeed(&mut node)?.parse()?)
    }
}
