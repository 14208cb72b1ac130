//! A verification bundle: a proof that can be verified without a node. It is one [`file`], or a folder:
//!
//! | file | what |
//! |---|---|
//! | `bundle.json` | format, digests, public inputs by name |
//! | `circuit.bin` | the circuit's canonical bytes, after the number of inputs if they were proved together |
//! | `circuit-params.json` | the plugin's parameters, by which a node finds the circuit; optional |
//! | `proof.bin` | the proof |
//! | `calldata.hex` | of proofs for Ethereum: what to call the contract with |
//! | `public.json` | of proofs with KZG: the public inputs as snarkjs lists them; optional |
//! | `verifying-key.hex` | of large circuits for Ethereum: the key that the node has stored; optional |
//!
//! The content of a bundle is not trusted: the key is rebuilt from the circuit, and the digests,
//! the calldata and `public.json` are calculated again. The stored key is read only if the user names its digest.

mod destination;
pub(crate) mod file;

use std::collections::BTreeMap;
use std::fs;
use std::io::{ErrorKind, Read as _};
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use aureole_client::{
    json,
    rest::{Elements, ProvedInput, PublicInputs, Revocation},
};
use aureole_ir::{Circuit, FieldElement, parse_element};
use aureole_proof_file::ProofFile;
use aureole_worker_engine::together;
use clap::ValueEnum;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub(crate) use self::destination::Destination;
use crate::order::InputOrder;
use crate::print;

/// The file with the bytes to call a contract with.
pub(crate) const CALLDATA: &str = "calldata.hex";
/// The file with the public inputs in decimal, in the order of the instance cells.
const PUBLIC_SIGNALS: &str = "public.json";
/// The file with the plugin's parameters. Released programs refuse unknown fields in `bundle.json`.
const PARAMS: &str = "circuit-params.json";
/// The file with a large circuit's verifying key.
pub(crate) const VERIFYING_KEY: &str = "verifying-key.hex";
/// Names the format; a reader refuses any other.
const FORMAT: &str = "aureole-bundle/1";
/// The most that a plugin may return; a larger file is no bundle of ours.
const CIRCUIT_BYTES_MAX: u64 = 2 << 30;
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
    /// Field elements by name, `0x` and 64 hex digits each, in the circuit's order. In a proof of several
    /// inputs, each name has the elements of all inputs, in order.
    pub(crate) public_inputs: BTreeMap<String, Vec<String>>,
    /// That the key was revoked when the bundle was made. A reader that does not know the field
    /// refuses the bundle.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) revoked: Option<Revocation>,
    /// Only for proofs with KZG.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) kzg: Option<Kzg>,
    /// The order in which the file lists the public inputs.
    #[serde(skip)]
    pub(crate) order: InputOrder,
}

/// What a proof with KZG depends on besides its circuit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Kzg {
    /// SHA-256 of the ceremony's parameters in halo2's own form, for the circuit's number of rows.
    pub(crate) params_digest: String,
    /// The chain whose contracts verify the proof, if any can.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) proof_for: Option<Chain>,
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
    /// Of a small proof file, only the marker for several inputs.
    pub(crate) circuit: Vec<u8>,
    pub(crate) proof: Vec<u8>,
    /// What to call the circuit's contract on Ethereum with, in hex.
    pub(crate) calldata: Option<String>,
    /// The `public.json` that the folder had. [`Bundle::write`] makes its own.
    pub(crate) public_signals: Option<Vec<u8>>,
    /// The parameters that the bundle's maker gave the plugin. Only a node can check them.
    pub(crate) params: Option<Value>,
    /// The verifying key in hex. Its maker may have taken it from another circuit.
    pub(crate) verifying_key: Option<Vec<u8>>,
    /// The file that it was read from, with the members that a folder lacks.
    pub(crate) file: Option<ProofFile>,
}

// === impl Chain ===

impl Chain {
    /// The chain whose contracts verify a circuit's proofs.
    pub(crate) fn of(circuit: &Circuit) -> Option<Self> {
        circuit.backend.has_contract().then_some(Self::Evm)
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
            order: InputOrder::default(),
        }
    }

    /// The public inputs as the prover takes them: 32 bytes each, in the circuit's order, input after input.
    ///
    /// # Errors
    /// A name that is missing, superfluous, of the wrong length or no field element.
    fn flat_public_inputs(&self, circuit: &Circuit, inputs: u32) -> anyhow::Result<Vec<u8>> {
        let known = |name: &String| {
            circuit
                .public_inputs
                .iter()
                .any(|input| input.name == *name)
        };
        if let Some(name) = self.public_inputs.keys().find(|name| !known(name)) {
            let name = print::foreign(name);
            bail!("the bundle has a public input `{name}`, which its circuit does not have");
        }
        let mut flat = vec![Vec::new(); inputs as usize];
        for input in &circuit.public_inputs {
            let name = print::foreign(&input.name);
            let values = self
                .public_inputs
                .get(&input.name)
                .with_context(|| format!("the bundle lacks the public input `{name}`"))?;
            let rows = u64::from(input.rows) * u64::from(inputs);
            ensure!(
                values.len() as u64 == rows,
                "public input `{name}` has {} elements, its circuit needs {rows}",
                values.len()
            );
            for (row, value) in values.iter().enumerate() {
                let place = || format!("element {row} of public input `{name}`");
                let element = match parse_element(value) {
                    Ok(element) if element.is_canonical(circuit.field) => element,
                    Ok(_) => bail!(
                        "{} is not a field element: it must be below the modulus",
                        place()
                    ),
                    Err(error) => bail!("{} {error}", place()),
                };
                flat[row / input.rows as usize].extend_from_slice(&element.0);
            }
        }
        Ok(flat.concat())
    }
}

/// Public inputs by name from the flat form of one or more inputs, as a manifest holds them.
pub(crate) fn named_public_inputs(circuit: &Circuit, flat: &[u8]) -> BTreeMap<String, Vec<String>> {
    let names = circuit
        .public_inputs
        .iter()
        .flat_map(|input| std::iter::repeat_n(&input.name, input.rows as usize));
    let mut named: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (name, bytes) in names.cycle().zip(flat.as_chunks::<32>().0) {
        named
            .entry(name.clone())
            .or_default()
            .push(FieldElement(*bytes).to_hex());
    }
    named
}

/// The public inputs of each input, as a task shows them. Empty for a proof of a single input.
pub(crate) fn of_each_input(
    named: &BTreeMap<String, Vec<String>>,
    inputs: Option<u32>,
) -> Vec<ProvedInput> {
    let joined = named
        .iter()
        .map(|(name, values)| (name.clone(), Elements::Many(values.clone())));
    ProvedInput::split(&joined.collect(), inputs.unwrap_or(0))
}

/// Public inputs as a task shows them: a single element has no brackets.
pub(crate) fn as_in_task(named: &BTreeMap<String, Vec<String>>) -> PublicInputs {
    let whole = of_each_input(named, Some(1)).pop();
    whole.map(|input| input.public_inputs).unwrap_or_default()
}

// === impl Bundle ===

impl Bundle {
    /// The number of inputs, if they were proved together.
    pub(crate) fn inputs(&self) -> Option<u32> {
        together::split(&self.circuit).0
    }

    /// Whether it is a proof file without its circuit.
    pub(crate) fn is_small(&self) -> bool {
        let file = self.file.as_ref();
        file.is_some_and(|file| file.circuit.is_absent())
    }

    /// Decodes the circuit. It is not checked yet.
    pub(crate) fn decode(&self) -> anyhow::Result<Circuit> {
        ensure!(
            !self.is_small(),
            "this small proof file lacks its circuit, which this command needs: get the whole file"
        );
        Circuit::decode(together::split(&self.circuit).1).context("circuit.bin is not a circuit")
    }

    /// See [`Manifest::flat_public_inputs`].
    pub(crate) fn flat_public_inputs(&self, circuit: &Circuit) -> anyhow::Result<Vec<u8>> {
        self.manifest
            .flat_public_inputs(circuit, self.inputs().unwrap_or(1))
    }

    /// Writes the bundle's files into a folder, which is made if it is not there. No file of an
    /// earlier bundle stays, and no other file is removed.
    pub(crate) fn write(&self, folder: &Path) -> anyhow::Result<()> {
        fs::create_dir_all(folder)
            .with_context(|| format!("could not create the folder {}", folder.display()))?;
        let manifest = self.manifest.order.pretty(&self.manifest)?.into_bytes();
        let params = self.params.as_ref().map(|params| format!("{params}\n"));
        let signals = self.manifest.kzg.as_ref().map(|_| {
            let signals = self.signals(&self.decode()?)?;
            // As `JSON.stringify(signals, null, 1)` writes them.
            anyhow::Ok(serde_json::to_string_pretty(&signals)?.replace("\n  ", "\n "))
        });
        let signals = signals.transpose()?;
        // Only a bundle with KZG has a `public.json`, with the values of its proof.
        let had_bundle = folder.join("bundle.json").exists();
        let earlier = Self::read(folder)
            .ok()
            .filter(|it| it.manifest.kzg.is_some());
        let had_signals = earlier.as_ref().is_some_and(Self::has_own_signals);
        ensure!(
            signals.is_none() || earlier.is_some() || !folder.join(PUBLIC_SIGNALS).exists(),
            "{} has a {PUBLIC_SIGNALS} that is no bundle's, and this one would replace it: move that file, or name \
             another folder",
            folder.display()
        );
        for (name, bytes) in [
            (PUBLIC_SIGNALS, signals.as_deref().map(str::as_bytes)),
            // Without a line end, which ethers and viem refuse.
            (CALLDATA, self.calldata.as_deref().map(str::as_bytes)),
            (PARAMS, params.as_deref().map(str::as_bytes)),
            (VERIFYING_KEY, self.verifying_key.as_deref()),
            ("bundle.json", Some(manifest.as_slice())),
            ("circuit.bin", Some(self.circuit.as_slice())),
            ("proof.bin", Some(self.proof.as_slice())),
        ] {
            let path = folder.join(name);
            let written = match bytes {
                Some(bytes) => fs::write(&path, bytes),
                None if path.exists() && had_bundle && (name != PUBLIC_SIGNALS || had_signals) => {
                    fs::remove_file(&path)
                }
                None => Ok(()),
            };
            written.with_context(|| format!("could not write {}", path.display()))?;
        }
        Ok(())
    }

    /// The public inputs in decimal, in the order of the calldata.
    fn signals(&self, circuit: &Circuit) -> anyhow::Result<Vec<String>> {
        let flat = self.flat_public_inputs(circuit)?;
        let words = together::calldata(&circuit.public_inputs, &flat, &[]);
        Ok(aureole_proof_file::signals_of(&words))
    }

    /// Whether the folder has a `public.json` with this bundle's public inputs.
    fn has_own_signals(&self) -> bool {
        let own = self.decode().and_then(|circuit| self.signals(&circuit));
        let found = self
            .public_signals
            .as_ref()
            .map(|it| serde_json::from_slice::<Vec<String>>(it));
        matches!((own, found), (Ok(own), Some(Ok(found))) if own == found)
    }

    /// Says why the bundle's calldata or its `public.json` must not be used, if it has them.
    ///
    /// # Errors
    /// A circuit or public inputs that cannot be read.
    pub(crate) fn calldata_fault(&self) -> anyhow::Result<Option<String>> {
        if self.calldata.is_none() && self.public_signals.is_none() {
            return Ok(None);
        }
        let circuit = self.decode()?;
        if self.public_signals.is_some() && !self.has_own_signals() {
            return Ok(Some(format!(
                "{PUBLIC_SIGNALS} does not hold this bundle's public inputs: get the bundle again, or remove the file"
            )));
        }
        let Some(calldata) = &self.calldata else {
            return Ok(None);
        };
        if Chain::of(&circuit).is_none() {
            return Ok(Some(format!(
                "{CALLDATA} belongs to another proof, because this one is not for Ethereum: remove \
                 the file"
            )));
        }
        let flat = self.flat_public_inputs(&circuit)?;
        let expected = together::calldata(&circuit.public_inputs, &flat, &self.proof);
        let digits = calldata.strip_prefix("0x").unwrap_or(calldata);
        let is_right = hex::decode(digits).is_ok_and(|found| found == expected);
        Ok((!is_right).then(|| {
            format!(
                "{CALLDATA} does not hold this bundle's public inputs and proof: do not send it to \
                 a contract; get the bundle again, or remove the file"
            )
        }))
    }

    /// Reads a folder or a file; nothing in it is checked yet but the format and the files' sizes.
    pub(crate) fn read(folder: &Path) -> anyhow::Result<Self> {
        if folder.is_file() {
            return file::read(folder);
        }
        let manifest = read_bounded(&folder.join("bundle.json"), MANIFEST_BYTES_MAX)?;
        let manifest: Manifest =
            json::read(&manifest)
                .and_then(json::typed)
                .with_context(|| {
                    format!(
                        "{} is not a bundle",
                        print::foreign(folder.join("bundle.json").display())
                    )
                })?;
        ensure!(
            manifest.format == FORMAT,
            "the bundle's format is `{}`; this version reads `{FORMAT}`",
            manifest.format.escape_debug()
        );
        let calldata = read_optional(&folder.join(CALLDATA))?;
        let params = read_optional(&folder.join(PARAMS))?;
        let params = params.as_deref().map(json::read).transpose();
        Ok(Self {
            manifest,
            circuit: read_bounded(&folder.join("circuit.bin"), CIRCUIT_BYTES_MAX)?,
            proof: read_bounded(&folder.join("proof.bin"), PROOF_BYTES_MAX)?,
            calldata: calldata.map(|hex| String::from_utf8_lossy(&hex).trim().to_owned()),
            public_signals: read_optional(&folder.join(PUBLIC_SIGNALS))?,
            verifying_key: read_optional(&folder.join(VERIFYING_KEY))?,
            params: params.with_context(|| format!("{PARAMS} cannot be read as JSON"))?,
            file: None,
        })
    }
}

fn read_optional(path: &Path) -> anyhow::Result<Option<Vec<u8>>> {
    match fs::symlink_metadata(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        _ => read_bounded(path, MANIFEST_BYTES_MAX).map(Some),
    }
}

pub(crate) fn read_bounded(path: &Path, bytes_max: u64) -> anyhow::Result<Vec<u8>> {
    let shown = print::foreign(path.display());
    let unreadable = || format!("could not read {shown}");
    let found = fs::metadata(path).with_context(unreadable)?;
    // A pipe or a device has no length, and may never end.
    ensure!(found.is_file(), "{shown} is not a regular file");
    let bytes = found.len();
    ensure!(
        bytes <= bytes_max,
        "{shown} has {bytes} bytes; in a bundle it may have {bytes_max}"
    );
    let mut content = Vec::new();
    let file = fs::File::open(path).with_context(unreadable)?;
    let read = file.take(bytes).read_to_end(&mut content);
    read.with_context(unreadable)?;
    Ok(content)
}
