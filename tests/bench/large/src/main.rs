//! Proves large circuits through a node and with stock halo2, and prints a table. See `README.md`.

mod ipa;
mod kzg;
mod meter;
mod native;
mod node;
mod setup;
mod task;
mod witnesses;

use std::{fs, path::PathBuf};

use anyhow::{Context as _, bail, ensure};
use large_base::Work;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::json;

use crate::meter::Figures;

/// The private input of every proof.
const SECRET: u32 = 3;

/// Name, k and circuit.
type Row = (&'static str, u32, Kind);

const ROWS: [Row; 10] = [
    ("base-13", 13, Kind::Base(Work::Chain(3))),
    ("base-16", 16, Kind::Base(Work::Chain(4))),
    ("base-19", 19, Kind::Base(Work::Chain(3))),
    ("base-22", 22, Kind::Base(Work::Chain(4))),
    ("ecdsa", 18, Kind::Base(Work::Ecdsa(8))),
    ("pairing", 18, Kind::Base(Work::Pairing)),
    ("msm", 19, Kind::Base(Work::Msm(100))),
    ("aggregation", 20, Kind::Aggregation),
    ("pasta-12", 12, Kind::Pasta),
    ("pasta-20", 20, Kind::Pasta),
];

/// The rows of the manual's table, which run if none is named, with their titles there.
const PUBLISHED: [(&str, &str); 6] = [
    ("ecdsa", "halo2-ecc: eight ECDSA signatures"),
    ("pairing", "halo2-ecc: a BN254 pairing"),
    ("msm", "halo2-ecc: a multiexponentiation of 100 points"),
    ("base-19", "halo2-base: multiplications and range checks"),
    ("base-22", "halo2-base: ten times as many"),
    ("pasta-20", "Pasta: multiplications"),
];

/// Rows of one circuit whose cells differ by a factor of ten.
const TENFOLD: [[&str; 2]; 2] = [["base-13", "base-16"], ["base-19", "base-22"]];

#[derive(Clone, Copy)]
enum Kind {
    Base(Work),
    Aggregation,
    Pasta,
}

/// The settings of one row's run.
#[derive(Clone)]
struct Run {
    /// The program `aureole`.
    program: PathBuf,
    /// For the node's data and log, and the bundle.
    folder: PathBuf,
    /// For public parameters, which later runs use again.
    params: PathBuf,
    k: u32,
    /// Stock halo2 makes only its verifying key, and no proof.
    verify_only: bool,
    /// The node makes two proofs, and the second is timed.
    twice: bool,
    /// Stock halo2-axiom's results are those of the row's last run.
    reuse_stock: bool,
}

impl Run {
    /// Runs a step of the row that our speed has no part in, and keeps its results for `--reuse-stock`.
    fn stock<T: Serialize + DeserializeOwned>(
        &self,
        step: &str,
        work: impl FnOnce() -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let path = self.folder.with_extension(format!("{step}.json"));
        if self.reuse_stock && path.exists() {
            return Ok(serde_json::from_slice(&fs::read(path)?)?);
        }
        let results = work()?;
        fs::write(path, serde_json::to_vec(&results)?)?;
        Ok(results)
    }
}

/// The result of a row whose proof stock halo2 has verified.
struct Measured {
    /// Advice columns times rows.
    cells: usize,
    node: Figures,
    stock: Option<Figures>,
}

fn title(name: &str) -> &str {
    let published = PUBLISHED.iter().find(|row| row.0 == name);
    published.map_or(name, |row| row.1)
}

fn main() -> anyhow::Result<()> {
    let usage = format!(
        "use: aureole-large AUREOLE [sandbox|task] [--verify-only] [--twice] [--reuse-stock] [ROW...]\nrows: {}",
        ROWS.map(|row| row.0).join(" ")
    );
    let mut words = std::env::args().skip(1).peekable();
    let program = fs::canonicalize(words.next().unwrap_or_default()).context(usage.clone())?;
    let bench = words.next_if(|word| word == "sandbox" || word == "task");
    let (mut rows, mut verify_only, mut twice, mut reuse_stock) = (Vec::new(), false, false, false);
    for word in words {
        match ROWS.iter().find(|row| row.0 == word) {
            Some(row) => rows.push(*row),
            None if word == "--verify-only" => verify_only = true,
            None if word == "--twice" => twice = true,
            None if word == "--reuse-stock" => reuse_stock = true,
            None => bail!("there is no row {word}\n{usage}"),
        }
    }
    if rows.is_empty() {
        let named = |(name, _): &(&str, &str)| ROWS.into_iter().find(|row| row.0 == *name);
        rows.extend(PUBLISHED.iter().filter_map(named));
    }

    let runs = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("target/runs");
    fs::create_dir_all(runs.join("params"))?;
    let run_of = |&(name, k, _): &Row| Run {
        program: program.clone(),
        folder: runs.join(name),
        params: runs.join("params"),
        k,
        verify_only,
        twice,
        reuse_stock,
    };
    match (bench.as_deref(), &rows[0]) {
        (None, _) => table(&rows, run_of),
        (Some("sandbox"), _) => witnesses::table(&rows, run_of),
        (_, row @ (_, _, Kind::Base(work))) => task::table(&run_of(row), *work),
        _ => bail!("`task` needs a row of halo2-base or halo2-ecc"),
    }
}

fn table(rows: &[Row], run_of: impl Fn(&Row) -> Run) -> anyhow::Result<()> {
    println!(
        "{}",
        json!([
            "circuit",
            "k",
            "cells, millions",
            "keys, s",
            "proof with its witness, s",
            "peak memory, MiB"
        ])
    );
    let mut done = Vec::new();
    for row @ &(name, k, kind) in rows {
        let run = run_of(row);
        let measured = match kind {
            Kind::Base(work) => kzg::base(&run, work),
            Kind::Aggregation => kzg::aggregation(&run),
            Kind::Pasta => ipa::cubes(&run),
        };
        match measured {
            Ok(measured) => {
                let title = title(name);
                let [cells, keys, proof, memory] = measured.columns();
                println!("{}", json!([title, k, cells, keys, proof, memory]));
                done.push((name, measured));
            }
            Err(error) => eprintln!("{name} failed: {error:#}\nsee {}", run.folder.display()),
        }
    }
    for pair in TENFOLD {
        if let [Some((_, small)), Some((_, large))] =
            pair.map(|name| done.iter().find(|row| row.0 == name))
        {
            let n_log_n = |row: &Measured| row.cells as f64 * (row.cells as f64).ln();
            let sentence = format!(
                "With ten times the cells of halo2-base, n log n grows {:.1} times, the node's time {:.1} times and its memory {:.1} times.",
                n_log_n(large) / n_log_n(small),
                large.node.proof / small.node.proof,
                large.node.memory / small.node.memory
            );
            println!("{}", json!(sentence));
        }
    }
    ensure!(
        done.len() == rows.len(),
        "{} rows failed",
        rows.len() - done.len()
    );
    println!("{}", json!({"bench": "large"}));
    Ok(())
}

impl Measured {
    fn columns(&self) -> [String; 4] {
        let both = |figure: fn(&Figures) -> f64, digits: usize| {
            let node = figure(&self.node);
            match self.stock.as_ref().map(figure) {
                Some(stock) => format!("{node:.digits$} / {stock:.digits$} = {:.2}", node / stock),
                None => format!("{node:.digits$}"),
            }
        };
        [
            format!("{:.2}", self.cells as f64 / 1e6),
            both(|it| it.keys, 1),
            both(|it| it.proof, 1),
            both(|it| it.memory, 0),
        ]
    }
}
