//! Components of a release, for both versions of the WIT, with the bundles and contracts that its
//! program made of them. Every later program must make the same circuits, keys and calldata.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use super::ethereum::{self, PARAMS};
use super::lost;
use crate::cli;
use crate::evm::verify_on_chain;
use crate::inputs::{merkle_input, preimage_input, range_input};
use crate::place::{fixture_path, params_dir, plugin_path};

/// The folder with one folder for each component.
const COMPONENTS: &str = "components";

/// The only one that is a fixture: no first-party plugin has two phases.
const FIXTURE: &str = "shuffle";

/// What `aureole circuit contract` printed. Only components for Ethereum have it.
const CONTRACT: &str = "contract.json";

/// One component in its folder.
struct Component {
    folder: PathBuf,
    /// The folder with the ceremony's parameters, if the component is for Ethereum.
    ceremony: Option<PathBuf>,
}

/// Fills an empty folder with components and with what the program makes of them.
///
/// # Errors
/// When a component is not built, or a command fails.
pub fn record_components(root: &Path) -> anyhow::Result<()> {
    ethereum::import(&root.join(PARAMS))?;
    let leaves = [1, 2, 3].map(|leaf| format!("0x{leaf:064x}"));
    let membership = json!({"leaves": leaves, "leaf_index": 1});
    let for_pasta = [
        ("cubic-c", json!({}), json!({"x": 3})),
        ("merkle", json!({}), merkle_input()),
        ("preimage", json!({}), preimage_input(1)),
        ("range", json!({}), range_input()),
    ];
    let for_evm = ethereum::inputs().map(|(name, input)| (name, json!({}), input));
    let for_evm = for_evm
        .into_iter()
        .chain([("lean-imt", json!({"depth": 2}), membership)]);
    let all = for_pasta.into_iter().map(|each| (each, None));
    let all = all.chain(for_evm.map(|each| (each, Some(root.join(PARAMS)))));
    for ((name, params, input), ceremony) in all {
        let folder = root.join(COMPONENTS).join(name);
        fs::create_dir_all(&folder)?;
        fs::copy(built(name)?, folder.join("plugin.wasm"))?;
        fs::write(folder.join("params.json"), params.to_string())?;
        fs::write(folder.join("input.json"), input.to_string())?;
        let component = Component { folder, ceremony };
        component.prove("plugin.wasm", "proof")?;
        if component.ceremony.is_some() {
            let contract = component.contract("Verifier.sol")?;
            fs::write(component.folder.join(CONTRACT), contract.to_string())?;
        }
    }
    Ok(())
}

/// Checks this build against a folder that [`record_components`] filled.
///
/// # Errors
/// When a digest or the calldata has changed, or a proof or contract is no longer accepted.
pub fn check_components(root: &Path) -> anyhow::Result<()> {
    for entry in root.join(COMPONENTS).read_dir()? {
        let entry = entry?;
        let (name, folder) = (entry.file_name().display().to_string(), entry.path());
        let ceremony = folder.join(CONTRACT).exists().then(|| root.join(PARAMS));
        let component = Component { folder, ceremony };
        component.check(&name).with_context(|| name.clone())?;
    }
    Ok(())
}

/// This build's component of that name.
pub(super) fn built(name: &str) -> anyhow::Result<PathBuf> {
    match name {
        FIXTURE => fixture_path(name),
        _ => plugin_path(name),
    }
}

// === impl Component ===

impl Component {
    fn check(&self, name: &str) -> anyhow::Result<()> {
        let manifest: Value = serde_json::from_slice(&self.read("proof/bundle.json")?)?;
        let key = manifest["key_digest"].as_str().context("no key")?;
        let verdict = self.run(&format!("verify proof --key {key}"))?;
        ensure!(verdict["valid"] == true, "the old bundle: {verdict}");
        self.proves_as_before("plugin.wasm", "again")?;
        if self.ceremony.is_some() {
            let old = serde_json::from_slice(&self.read(CONTRACT)?)?;
            verify_on_chain(&self.folder, &old, "again").context("the old contract")?;
            let new = self.contract("Again.sol")?;
            if self.read("Again.sol")? != self.read("Verifier.sol")? {
                verify_on_chain(&self.folder, &new, "proof").context("the old calldata")?;
            }
        }
        if name == FIXTURE {
            return Ok(());
        }
        fs::copy(built(name)?, self.folder.join("rebuilt.wasm"))?;
        if self.read("rebuilt.wasm")? != self.read("plugin.wasm")? {
            self.proves_as_before("rebuilt.wasm", "rebuilt")
                .context("this build's component")?;
        }
        Ok(())
    }

    /// Proves the old input, and compares digests and public inputs with those of the old bundle.
    fn proves_as_before(&self, component: &str, out: &str) -> anyhow::Result<()> {
        self.prove(component, out)?;
        let manifest = |bundle: &str| -> anyhow::Result<Value> {
            let manifest: Value =
                serde_json::from_slice(&self.read(&format!("{bundle}/bundle.json"))?)?;
            let stays = ["circuit_digest", "key_digest", "public_inputs", "kzg"];
            let stays = stays.map(|field| (field.to_owned(), manifest[field].clone()));
            Ok(Value::Object(stays.into_iter().collect()))
        };
        let changed = lost(&manifest("proof")?, &manifest(out)?);
        ensure!(changed.is_empty(), "{}", changed.join("; "));
        Ok(())
    }

    fn prove(&self, component: &str, out: &str) -> anyhow::Result<Value> {
        let chain = self.ceremony.as_ref().map_or("", |_| " --for evm");
        self.run(&format!(
            "plugin prove {component} --params params.json --input input.json -o {out}{chain}"
        ))
    }

    fn contract(&self, out: &str) -> anyhow::Result<Value> {
        self.run(&format!(
            "circuit contract plugin.wasm --params params.json -o {out}"
        ))
    }

    fn run(&self, line: &str) -> anyhow::Result<Value> {
        let params = self.ceremony.clone().map_or_else(params_dir, Ok)?;
        let words = line.split(' ').chain(["--output", "json"]);
        let ran = cli::aureole_with(&params, None, &self.folder, words)?;
        ran.json().with_context(|| format!("aureole {line}"))
    }

    fn read(&self, file: &str) -> anyhow::Result<Vec<u8>> {
        fs::read(self.folder.join(file)).with_context(|| format!("could not read {file}"))
    }
}
