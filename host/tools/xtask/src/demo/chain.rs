//! `cargo xtask demo --chain`: from a new plugin to a contract in an EVM on this machine, which accepts the
//! plugin's proof and reverts a forged one.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};
use aureole_servers::{Call, Solidity};
use serde_json::Value;

use super::{emptied, text};
use crate::shell;

/// The ceremony's smallest file, for circuits of up to 2^8 rows.
const CEREMONY: &str = "host/prove/kzg/tests/data/powersOfTau28_hez_final_08.ptau";
/// What the template's circuit takes: three private numbers, whose product is public.
const INPUT: &str = r#"{"factors": [3, 5, 7]}"#;

/// An author with a folder.
struct Author<'a> {
    workspace: &'a Path,
    folder: PathBuf,
}

/// Runs the author's commands, then calls the contract.
pub(super) fn run(workspace: &Path) -> anyhow::Result<()> {
    shell::step("building the program (several minutes the first time)");
    shell::run(shell::cargo(workspace).args(["build", "--workspace", "--bin=aureole"]))?;
    let folder = emptied(workspace.join("target/demo-chain"))?;
    fs::create_dir_all(&folder)?;
    fs::write(folder.join("input.json"), INPUT)?;
    let author = Author { workspace, folder };

    shell::step("a plugin for Ethereum (its first build takes a few minutes)");
    author.aureole("plugin new votes --for evm")?;
    author.aureole("plugin build votes")?;
    shell::step("a proof");
    let ceremony = workspace.join(CEREMONY).display().to_string();
    author.run(&["params", "import", &ceremony])?;
    let proved = author.aureole("plugin prove votes --for evm --input input.json -o proof")?;
    eprintln!("    proof     {} B", proved["proof_bytes"]);
    shell::step("its contract, in an EVM");
    let contract = author.aureole("circuit contract votes -o VotesVerifier.sol")?;
    let calldata = fs::read_to_string(author.folder.join("proof/calldata.hex"))?;
    let right = bytes(calldata.trim().trim_start_matches("0x"))?;
    let mut forged = right.clone();
    if let Some(last) = forged.last_mut() {
        *last ^= 1;
    }
    let solidity = Solidity {
        source: &fs::read_to_string(author.folder.join("VotesVerifier.sol"))?,
        solc: text(&contract, "/solc_version"),
        settings: &contract["solc_settings"].to_string(),
    };
    let deployed = solidity.deploy(&[right, forged])?;
    let [accepted, refused] = &deployed.calls[..] else {
        anyhow::bail!("the EVM ran {} of 2 calls", deployed.calls.len());
    };
    let gas = accepted.gas().context("the contract refused the proof")?;
    ensure!(
        Call::is_reverted(refused),
        "the contract accepted a forged proof"
    );
    eprintln!("    deployed  {} B of code", deployed.code_bytes);
    eprintln!("    accepted  the proof, for {gas} gas");
    eprintln!("    reverted  the same proof with one flipped bit");
    eprintln!("\nAll files are in {}.", author.folder.display());
    Ok(())
}

fn bytes(hex: &str) -> anyhow::Result<Vec<u8>> {
    let pairs = hex.as_bytes().chunks(2);
    let byte = |pair| Ok(u8::from_str_radix(std::str::from_utf8(pair)?, 16)?);
    pairs.map(byte).collect()
}

// === impl Author ===

impl Author<'_> {
    fn aureole(&self, line: &str) -> anyhow::Result<Value> {
        self.run(&line.split(' ').collect::<Vec<_>>())
    }

    /// Shows and runs a command, and returns the document that it prints.
    fn run(&self, arguments: &[&str]) -> anyhow::Result<Value> {
        eprintln!("    aureole {}", arguments.join(" "));
        let mut command = Command::new(self.workspace.join("target/debug/aureole"));
        command
            .args(["--output", "json"])
            .args(arguments)
            .current_dir(&self.folder)
            .env("AUREOLE_PARAMS_DIR", self.workspace.join("target/params"))
            // Where other plugins of this checkout are built: they share their dependencies.
            .env("CARGO_TARGET_DIR", self.workspace.join("target/guest"));
        let output = shell::output(&mut command)?;
        serde_json::from_str(&output).with_context(|| format!("this is not JSON: {output}"))
    }
}
