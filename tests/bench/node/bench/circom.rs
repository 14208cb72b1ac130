//! Circuits from circom through a node, beside rapidsnark and snarkjs. `tests/bench/README.md` has the method.

mod keys;
mod watch;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use aureole_circom_check::R1cs;
use aureole_tests::circom::{self, Compiler};
use aureole_tests::{Node, Options, cli, params_dir, verify_on_chain};
use serde_json::{Value, json};

use self::watch::{NodeTime, Used};

const CIRCUITS: [&str; 5] = ["semaphore", "eddsa", "sha256", "rsa", "email"];

/// The key of a larger circuit for PLONK takes snarkjs most of an hour.
const FOR_PLONK: [&str; 3] = ["semaphore", "eddsa", "sha256"];
const PLONK_K: u32 = 18;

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
    /// With the fastest arithmetic of this processor.
    ours: NodeTime,
    ours_without_avx512: NodeTime,
    peak_mib: u64,
    rapidsnark: f64,
    rapidsnark_mib: u64,
    plonk: Option<f64>,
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
    let [prime, rapidsnark, only @ ..] = arguments else {
        bail!("name the prime and the program of rapidsnark");
    };
    let (bench, compiler) = match prime.as_str() {
        "bls12381" => ("circom-bls12-381", Compiler::BLS12_381),
        _ => ("circom", Compiler::USUAL),
    };
    let rapidsnark =
        fs::canonicalize(rapidsnark).with_context(|| format!("could not find {rapidsnark}"))?;
    let mut rows = Vec::new();
    for name in CIRCUITS
        .into_iter()
        .filter(|name| only.is_empty() || only.iter().any(|wanted| wanted == name))
    {
        eprintln!("measuring {name}");
        rows.push(measure(name, compiler, rounds, &rapidsnark)?);
    }

    println!(
        "{}",
        json!([
            "circuit",
            "Aureole, s",
            "rapidsnark, s",
            "ratio with IFMA",
            "without AVX-512",
            "that / its PLONK",
            "whole task / snarkjs",
            "MiB, Aureole / rapidsnark",
            "gas",
            "build"
        ])
    );
    let ratio = |row: &Row| row.ours.proof / row.rapidsnark;
    let without_avx512 = |row: &Row| row.ours_without_avx512.proof / row.rapidsnark;
    let plonk = |row: &Row| Some(row.ours_without_avx512.proof / row.plonk?);
    let with_ifma = |ratio: f64| has("avx512ifma").then_some(ratio);
    let shown =
        |ratio: Option<f64>| ratio.map_or("not measured".to_owned(), |it| format!("{it:.2}"));
    let whole_task = |row: &Row| (row.ours.proof + row.ours.witness) / row.snarkjs;
    for row in &rows {
        println!(
            "{}",
            json!([
                format!("`{}`", row.name),
                format!("{:.3}", row.ours.proof),
                format!("{:.3}", row.rapidsnark),
                shown(with_ifma(ratio(row))),
                shown(Some(without_avx512(row))),
                shown(plonk(row)),
                shown(Some(whole_task(row))),
                format!("{} / {}", row.peak_mib, row.rapidsnark_mib),
                row.gas,
                format!("{:.1} s, {} MiB", row.build.seconds, row.build.peak_mib)
            ])
        );
    }
    let mean = |of: &dyn Fn(&Row) -> f64| {
        (rows.iter().map(|row| of(row).ln()).sum::<f64>() / rows.len() as f64).exp()
    };
    println!(
        "{}",
        json!([
            "geometric mean",
            "",
            "",
            shown(with_ifma(mean(&ratio))),
            shown(Some(mean(&without_avx512))),
            "",
            shown(Some(mean(&whole_task))),
            "",
            "",
            ""
        ])
    );
    let row = |name: &str| rows.iter().find(|row| row.name == name);
    Ok(json!({
        "bench": bench,
        "semaphore": row("semaphore").map(ratio).and_then(with_ifma),
        "mean": with_ifma(mean(&ratio)),
        "plonk": rows.iter().filter_map(plonk).reduce(f64::max),
        "mean_without_avx512": mean(&without_avx512),
        "whole_task": rows.iter().map(whole_task).fold(0.0, f64::max),
        "gas": row("semaphore").map(|row| row.gas),
        "build_seconds": row("email").map(|row| row.build.seconds),
        "build_mib": row("email").map(|row| row.build.peak_mib),
    }))
}

/// Whether Linux lists this feature of the processor.
fn has(feature: &str) -> bool {
    fs::read_to_string("/proc/cpuinfo")
        .is_ok_and(|text| text.split_whitespace().any(|word| word == feature))
}

fn measure(
    name: &'static str,
    compiler: Compiler,
    rounds: u32,
    rapidsnark: &Path,
) -> anyhow::Result<Row> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    let r1cs = compiler.corpus(name)?;
    let mut build = cli::command(&params_dir()?, None, folder)?;
    // An empty cache, because the build compiles the plugin.
    build.env("XDG_CACHE_HOME", folder.join("cache"));
    let build = watch::command(build.args(["plugin", "build"]).arg(&r1cs))?;
    fs::copy(compiler.input(name), folder.join("input.json"))?;

    let theirs = Groth16::prepare(name, compiler, folder)?;
    let usual = Ours::start(name, folder, &[])?;
    let without_avx512 = has("avx512f")
        .then(|| Ours::start(name, folder, &["env", WITHOUT_AVX512]))
        .transpose()?;
    let theirs_of = |proofs| prove(rapidsnark, folder, "groth16", proofs);
    let one_proof = theirs_of(1)?;
    let proofs = (TURN.as_secs_f64() / one_proof.seconds.max(0.05)).ceil() as u32;
    let mut turns = Vec::new();
    for _ in 0..rounds {
        let further = theirs_of(1 + proofs)?.seconds - one_proof.seconds;
        let each = further / f64::from(proofs);
        ensure!(
            each > one_proof.seconds / 4.0,
            "this rapidsnark does not repeat its proof: see tests/bench/README.md"
        );
        let ours = usual.time(2 * proofs)?;
        let without_avx512 = without_avx512
            .as_ref()
            .map_or(Ok(ours), |it| it.time(2 * proofs))?;
        turns.push((each, ours, without_avx512));
    }
    let plonk = FOR_PLONK
        .contains(&name)
        .then(|| plonk(rapidsnark, &r1cs, folder))
        .transpose()?;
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
        plonk,
        rapidsnark_mib: one_proof.peak_mib,
        snarkjs: theirs.snarkjs(if proofs > 1 { 2 } else { 1 })?,
        gas: usual.gas()?,
    })
}

/// Has rapidsnark make so many proofs from the files `SYSTEM.zkey` and `SYSTEM.wtns`.
fn prove(program: &Path, folder: &Path, system: &str, proofs: u32) -> anyhow::Result<Used> {
    let mut rapidsnark = Command::new(program);
    rapidsnark
        .args(["zkey", "wtns", "json", "signals.json"].map(|kind| format!("{system}.{kind}")));
    watch::command(
        rapidsnark
            .current_dir(folder)
            .env("PROOFS", proofs.to_string()),
    )
}

/// The processor seconds of a warm proof with rapidsnark's PLONK.
fn plonk(rapidsnark: &Path, r1cs: &Path, folder: &Path) -> anyhow::Result<f64> {
    let [input, witness, ceremony, key] =
        ["input.json", "plonk.wtns", "timing.ptau", "plonk.zkey"].map(|it| folder.join(it));
    circom::write_witness(r1cs, &input, &witness)?;
    fs::write(
        &ceremony,
        keys::ceremony(R1cs::read(fs::read(r1cs)?)?.field, PLONK_K)?,
    )?;
    circom::succeed(
        circom::snarkjs()?
            .args(["plonk", "setup"])
            .args([r1cs, &ceremony, &key]),
    )?;
    let [one, two] = [1, 2].map(|proofs| prove(rapidsnark, folder, "plonk", proofs));
    Ok(two?.seconds - one?.seconds)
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
    fn prepare(name: &str, compiler: Compiler, folder: &'a Path) -> anyhow::Result<Self> {
        // Groth16 is fastest without linear constraints.
        let r1cs = Compiler {
            optimisation: "--O2",
            ..compiler
        }
        .corpus(name)?;
        circom::write_witness(
            &r1cs,
            &folder.join("input.json"),
            &folder.join("groth16.wtns"),
        )?;
        fs::write(
            folder.join("groth16.zkey"),
            keys::groth16(fs::read(&r1cs)?)?,
        )?;
        Ok(Self {
            folder,
            witness_module: circom::witness_module(&r1cs),
        })
    }

    fn snarkjs(&self, calls: u32) -> anyhow::Result<f64> {
        let mut node = circom::node()?;
        node.args(["--max-old-space-size=8000", "-e", SNARKJS]);
        node.arg(self.folder.join("input.json"))
            .arg(&self.witness_module);
        node.arg(self.folder.join("groth16.zkey"))
            .arg(calls.to_string());
        Ok(circom::succeed(&mut node)?.parse()?)
    }
}
