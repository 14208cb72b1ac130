//! Contracts that the command line writes, in an EVM.

use std::{fs, path::Path};

use anyhow::{Context as _, ensure};
use aureole_servers::{Call, Deployed, Solidity};
use serde_json::Value;

/// Deploys a contract, and calls it with a proof and with three changed ones. `written` is the document that
/// `aureole circuit contract` printed in this folder, and `proof` the folder with the proof.
///
/// # Errors
/// If the contract refuses the proof or accepts another one.
pub fn verify_on_chain(folder: &Path, written: &Value, proof: &str) -> anyhow::Result<Deployed> {
    let text = |name: &str| written[name].as_str().with_context(|| format!("no {name}"));
    let calldata = fs::read_to_string(folder.join(proof).join("calldata.hex"))?;
    let right = hex::decode(calldata.trim().trim_start_matches("0x"))?;
    let changed = |at: usize| {
        let mut changed = right.clone();
        if let Some(byte) = changed.get_mut(at) {
            *byte ^= 1;
        }
        changed
    };
    let calls = [
        right.clone(),
        // Another public input, another proof, and a byte too many.
        changed(31),
        changed(right.len() - 1),
        [&right[..], &[0]].concat(),
    ];
    let solidity = Solidity {
        source: &fs::read_to_string(folder.join(text("file")?))?,
        solc: text("solc_version")?,
        settings: &written["solc_settings"].to_string(),
    };
    let deployed = solidity.deploy(&calls)?;
    let (accepted, refused) = deployed.calls.split_first().context("no calls")?;
    ensure!(accepted.gas().is_some(), "{accepted:?}");
    ensure!(refused.iter().all(Call::is_reverted), "{refused:?}");
    eprintln!(
        "{accepted:?}, {} B of calldata, {} B of code",
        right.len(),
        deployed.code_bytes
    );
    Ok(deployed)
}
