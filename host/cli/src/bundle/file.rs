//! A bundle as one file, in the format `aureole-proof/1`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use aureole_proof_file::limits::FILE_BYTES_MAX;
use aureole_proof_file::{CircuitBytes, Error, ProofFile, PublicInput, Revocation};
use aureole_receipts::Digest;
use aureole_worker_engine::together;

use super::{Bundle, Manifest, read_bounded};
use crate::print;

/// Reads a proof file, and leaves its circuit compressed. Nothing in it is checked yet but its form.
pub(crate) fn read_compressed(path: &Path) -> anyhow::Result<ProofFile> {
    let file = match ProofFile::read(&read_bounded(path, FILE_BYTES_MAX as u64)?) {
        Err(error @ (Error::Encoding | Error::Foreign(_))) => bail!(not_a_proof(path, &error)),
        read => read.with_context(|| print::foreign(path.display()))?,
    };
    let names = BTreeSet::from_iter(file.public_inputs.iter().map(|input| &input.name));
    ensure!(
        names.len() == file.public_inputs.len(),
        "the proof file has a public input twice: get the file again"
    );
    Ok(file)
}

/// Reads a proof file with its circuit.
pub(super) fn read(path: &Path) -> anyhow::Result<Bundle> {
    let file = read_compressed(path)?;
    let circuit = match file.circuit.is_absent() {
        true => Vec::new(),
        false => file.circuit.bytes()?.into_owned(),
    };
    let circuit = together::mark(file.inputs, circuit);
    let named = file.public_inputs.iter();
    let named = BTreeMap::from_iter(named.map(|it| (it.name.clone(), it.values.clone())));
    let digest = Digest::of(&circuit).to_string();
    Ok(Bundle {
        manifest: Manifest::new(file.plugin.clone(), digest, file.key_digest.clone(), named),
        circuit,
        proof: file.proof.0.clone(),
        calldata: None,
        public_signals: None,
        params: file.params.clone(),
        verifying_key: None,
        file: Some(file),
    })
}

/// What to do with another file, such as a proof that was downloaded alone.
fn not_a_proof(path: &Path, error: &Error) -> String {
    let stem = path.file_stem().and_then(|stem| stem.to_str());
    let task = stem.filter(|stem| stem.starts_with("tsk_"));
    let task = print::foreign(task.unwrap_or("TASK"));
    format!(
        "{}: {error}. Verification needs the proof with its circuit and public inputs: write them \
         with `aureole task bundle {task} --file proof.json` or `aureole task bundle {task} -o DIR`",
        print::foreign(path.display())
    )
}

impl Bundle {
    /// The file that the bundle was read from, or one with a folder's content but its stored key.
    pub(crate) fn into_file(self) -> ProofFile {
        let inputs = self.inputs();
        let Self {
            manifest,
            mut circuit,
            proof,
            params,
            file,
            ..
        } = self;
        if let Some(file) = file {
            return file;
        }
        // In place, because a circuit may have gigabytes.
        let marker = circuit.len() - together::split(&circuit).1.len();
        circuit.drain(..marker);
        let named = manifest.order.sorted(&manifest.public_inputs).into_iter();
        let named = named.map(|(name, values)| PublicInput {
            name: name.clone(),
            values: values.clone(),
        });
        let (named, circuit) = (named.collect(), CircuitBytes::plain(circuit));
        let mut file = ProofFile::new(manifest.plugin, manifest.key_digest, circuit, named, proof);
        (file.inputs, file.params) = (inputs, params);
        file.revoked = manifest.revoked.map(|revoked| Revocation {
            at: revoked.at.to_string(),
            reason: revoked.reason,
        });
        file
    }
}
