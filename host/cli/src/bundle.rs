//! A verification bundle: a folder with a proof that can be verified without a node.
//!
//! | file | what |
//! |---|---|
//! | `bundle.json` | format, digests, public inputs by name |
//! | `circuit.bin` | the circuit's canonical bytes |
//! | `proof.bin` | the proof |
//! | `calldata.hex` | of proofs for Ethereum: what to call the contract with |
//!
//! The content of a bundle is not trusted: the key is rebuilt from the circuit, and the digests are
//! calculated again.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use aureole_client::{json, rest::Revocation};
use aureole_ir::{Backend, Circuit, FieldElement};
use clap::ValueEnum;
use serde::{Deserialize, Serialize};

/// The file with the bytes to call a contract with.
pub(crate) const CALLDATA: &str = "calldata.hex";
/// Names the format; a reader refuses any other.
const FORMAT: &str = "aureole-bundle/1";
/// A circuit of the largest k a node accepts by default stays below this; a larger file is no
/// bundle of ours.
const CIRCUIT_BYTES_MAX: u64 = 256 << 20;
/// halo2 proofs of such circuits are a few kilobytes.
const PROOF_BYTES_MAX: u64 = 1 << 20;
/// Public inputs in hex, with room to spare.
const MANIFEST_BYTES_MAX: u64 = 16 << 20;

/// What `bundle.json` says.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Manifest {
    pub(crate) format: String,
    /// Name and version of the plugin, for people. The bundle's maker wrote it, and nothing checks it.
    pub(crate) plugin: String,
    pub(crate) circuit_digest: String,
    pub(crate) key_digest: String,
    /// Field elements by name, `0x` and 64 hex digits each, in the circuit's order.
    pub(crate) public_inputs: BTreeMap<String, Vec<String>>,
    /// That the key was revoked when the bundle was made. A reader that does not know the field
    /// refuses the bundle.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) revoked: Option<Revocation>,
    /// Only for proofs with KZG.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) kzg: Option<Kzg>,
}

/// What a proof with KZG depends on besides its circuit.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Kzg {
    /// SHA-256 of the ceremony's parameters in halo2's own form, for the circuit's number of rows.
    pub(crate) params_digest: String,
    /// The chain whose contracts verify the proof.
    pub(crate) proof_for: Chain,
}

/// A chain whose contracts can verify proofs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Chain {
    /// Ethereum, and chains with the same precompiled contracts
    Evm,
}

/// A bundle in memory.
#[derive(Debug)]
pub(crate) struct Bundle {
    pub(crate) manifest: Manifest,
    pub(crate) circuit: Vec<u8>,
    pub(crate) proof: Vec<u8>,
    /// What to call the circuit's contract on Ethereum with, in hex. `aureole verify` does not read it.
    pub(crate) calldata: Option<String>,
}

// === impl Chain ===

impl Chain {
    /// The chain whose contracts verify a circuit's proofs.
    pub(crate) fn of(circuit: &Circuit) -> Option<Self> {
        match circuit.backend {
            Backend::Halo2Kzg { .. } => Some(Self::Evm),
            _ => None,
        }
    }
}

// === impl Manifest ===

impl Manifest {
    /// A manifest of the current format.
    pub(crate) fn new(
        plugin: String,
        circuit_digest: String,
        key_digest: String,
        public_inputs: BTreeMap<String, Vec<String>>,
    ) -> Self {
        Self {
            format: FORMAT.to_owned(),
            plugin,
            circuit_digest,
            key_digest,
            public_inputs,
            revoked: None,
            kzg: None,
        }
    }

    /// The public inputs as the prover takes them: 32 bytes each, in the circuit's order.
    ///
    /// # Errors
    /// A name that is missing, superfluous, of the wrong length or no field element.
    pub(crate) fn flat_public_inputs(&self, circuit: &Circuit) -> anyhow::Result<Vec<u8>> {
        let known = |name: &String| {
            circuit
                .public_inputs
                .iter()
                .any(|input| input.name == *name)
        };
        if let Some(name) = self.public_inputs.keys().find(|name| !known(name)) {
            bail!("the bundle has a public input `{name}`, which its circuit does not have");
        }
        let mut flat = Vec::new();
        for input in &circuit.public_inputs {
            let name = &input.name;
            let values = self
                .public_inputs
                .get(name)
                .with_context(|| format!("the bundle lacks the public input `{name}`"))?;
            ensure!(
                u32::try_from(values.len()) == Ok(input.rows),
                "public input `{name}` has {} elements, its circuit needs {}",
                values.len(),
                input.rows
            );
            for (row, value) in values.iter().enumerate() {
                let element = FieldElement::from_hex(value)
                    .filter(|element| element.is_canonical(circuit.field))
                    .with_context(|| {
                        format!(
                            "element {row} of public input `{name}` is not a field element: it \
                             must be 0x and 64 hex digits, below the modulus"
                        )
                    })?;
                flat.extend_from_slice(&element.0);
            }
        }
        Ok(flat)
    }
}

/// Public inputs by name from the flat form, as a manifest holds them.
pub(crate) fn named_public_inputs(circuit: &Circuit, flat: &[u8]) -> BTreeMap<String, Vec<String>> {
    let mut elements = flat
        .as_chunks::<32>()
        .0
        .iter()
        .map(|bytes| FieldElement(*bytes).to_hex());
    circuit
        .public_inputs
        .iter()
        .map(|input| {
            (
                input.name.clone(),
                elements.by_ref().take(input.rows as usize).collect(),
            )
        })
        .collect()
}

// === impl Bundle ===

impl Bundle {
    /// Writes the bundle's files into a folder, which is made if it is not there.
    pub(crate) fn write(&self, folder: &Path) -> anyhow::Result<()> {
        fs::create_dir_all(folder)
            .with_context(|| format!("could not create the folder {}", folder.display()))?;
        let manifest = serde_json::to_vec_pretty(&self.manifest)?;
        for (name, bytes) in [
            ("bundle.json", &manifest),
            ("circuit.bin", &self.circuit),
            ("proof.bin", &self.proof),
        ] {
            let path = folder.join(name);
            fs::write(&path, bytes)
                .with_context(|| format!("could not write {}", path.display()))?;
        }
        if let Some(calldata) = &self.calldata {
            let path = folder.join(CALLDATA);
            fs::write(&path, format!("{calldata}\n"))
                .with_context(|| format!("could not write {}", path.display()))?;
        }
        Ok(())
    }

    /// Reads a bundle; nothing in it is checked yet but the format and the files' sizes.
    pub(crate) fn read(folder: &Path) -> anyhow::Result<Self> {
        if folder.is_file() {
            bail!(lone_file(folder));
        }
        let manifest = read_bounded(&folder.join("bundle.json"), MANIFEST_BYTES_MAX)?;
        let manifest: Manifest = json::read(&manifest)
            .and_then(json::typed)
            .with_context(|| format!("{} is not a bundle", folder.join("bundle.json").display()))?;
        ensure!(
            manifest.format == FORMAT,
            "the bundle's format is `{}`; this version reads `{FORMAT}`",
            manifest.format.escape_debug()
        );
        Ok(Self {
            manifest,
            circuit: read_bounded(&folder.join("circuit.bin"), CIRCUIT_BYTES_MAX)?,
            proof: read_bounded(&folder.join("proof.bin"), PROOF_BYTES_MAX)?,
            calldata: None,
        })
    }
}

/// What to do with a proof that was downloaded alone.
fn lone_file(file: &Path) -> String {
    let stem = file.file_stem().and_then(|stem| stem.to_str());
    let task = stem.filter(|stem| stem.starts_with("tsk_"));
    format!(
        "{} is a file, but verification needs a folder with the proof, its circuit and its public \
         inputs: write one with `aureole task bundle {} -o DIR`, then run `aureole verify DIR`",
        file.display(),
        task.unwrap_or("TASK")
    )
}

fn read_bounded(path: &Path, bytes_max: u64) -> anyhow::Result<Vec<u8>> {
    let shown = path.display();
    let bytes = fs::metadata(path)
        .with_context(|| format!("could not read {shown}"))?
        .len();
    ensure!(
        bytes <= bytes_max,
        "{shown} has {bytes} bytes; in a bundle it may have {bytes_max}"
    );
    fs::read(path).with_context(|| format!("could not read {shown}"))
}
