//! A plugin that a release made of a circom circuit, with its key file and a small proof file.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};
use serde_json::Value;

use super::ethereum::{self, PARAMS};
use crate::circom::{self, Compiler};
use crate::cli;

/// The circuit of the corpus.
const CIRCUIT: &str = "shapes";

fn run(folder: &Path, line: &str) -> anyhow::Result<Value> {
    let words = line.split(' ').chain(["--output", "json"]);
    let ran = cli::aureole_with(&folder.join(PARAMS), None, folder, words)?;
    ran.json().with_context(|| format!("aureole {line}"))
}

fn prove(folder: &Path, file: &str) -> anyhow::Result<()> {
    let line = format!("plugin prove plugin.wasm --input input.json --small --file {file}");
    run(folder, &line).map(drop)
}

/// Builds the plugin, and writes its key file and one proof.
///
/// # Errors
/// When circom or a command fails.
pub fn record_circom(folder: &Path) -> anyhow::Result<()> {
    ethereum::import(&folder.join(PARAMS))?;
    let r1cs = Compiler::USUAL.corpus(CIRCUIT)?;
    fs::copy(circom::input(CIRCUIT), folder.join("input.json"))?;
    let build = format!("plugin build {} -o plugin.wasm", r1cs.display());
    run(folder, &build)?;
    run(folder, "verifying-key export plugin.wasm -o key.json")?;
    prove(folder, "proof.json")
}

/// Proves with the recorded plugin, and verifies both proofs under the recorded key file.
///
/// # Errors
/// Unless both are valid.
pub fn check_circom(folder: &Path) -> anyhow::Result<()> {
    prove(folder, "again.json")?;
    for file in ["proof.json", "again.json"] {
        let verdict = run(folder, &format!("verify {file} --key key.json"))?;
        ensure!(verdict["valid"] == true, "{file}: {verdict}");
    }
    Ok(())
}
