//! Has a ported crate's own key and verifier judge the proofs of the examples.

use std::path::Path;

use aureole_build::NativeVerifier;
use aureole_ir::Transcript;
use aureole_prover::{K_MAX, circuit_limits};
use serde::Serialize;

use super::{Bench, Outcome, Sample};
use crate::commands::plugin::{checkout, source::Built};
use crate::host::{Host, Recording, failure};

/// The result of the comparison.
#[derive(Debug, Serialize)]
pub(super) struct Comparison {
    compared: bool,
    pub(super) detail: String,
}

impl Comparison {
    pub(super) fn skipped(reason: &str) -> Self {
        Self {
            compared: false,
            detail: format!("the key was not compared with a native build: {reason}"),
        }
    }
}

/// Fails each example whose proof the native verifier refuses. Returns nothing for a plugin that is no port.
pub(super) async fn compare(
    Built {
        workspace, package, ..
    }: &Built,
    bench: &Bench,
    outcomes: &mut [Outcome],
) -> anyhow::Result<Option<Comparison>> {
    let mut circuits = bench
        .circuits
        .values()
        .map(|(made, _)| made.circuit.circuit());
    let is_kzg = circuits.any(|circuit| circuit.backend.transcript().is_some());
    let proved = Vec::from_iter(
        bench
            .circuits
            .values()
            .filter(|(_, samples)| !samples.is_empty()),
    );
    anyhow::ensure!(!proved.is_empty(), "no example gave a proof");
    let sdk = package.folder.join(checkout::PLACE);
    let Some(mut verifier) = workspace.native_verifier(package, &sdk, is_kzg)? else {
        return Ok(None);
    };
    let mut is_same = true;
    for (made, samples) in proved {
        let refusals = refusals(&mut verifier, &bench.host, made, samples).await?;
        for (sample, refusal) in samples.iter().zip(refusals) {
            if let Some(refusal) = refusal {
                is_same = false;
                outcomes[sample.example].fail(&format!(
                    "the ported crate's own verifier refuses the proof ({refusal})"
                ));
            }
        }
    }
    let mut detail = format!(
        "the ported crate's own key and verifier, built natively with {}, ",
        verifier.halo2
    );
    detail += match is_same {
        true => "accept each proof",
        false => {
            "refuse the plugin's proofs. Look for a changed halo2, an entry of `may-differ`, a missing Cargo.lock, \
             or code that depends on the target or on an environment variable"
        }
    };
    if !verifier.differences.is_empty() {
        detail += ". For the plugin's dependencies, that build had to take ";
        detail += &verifier.differences.join(", ");
    }
    Ok(Some(Comparison {
        compared: true,
        detail,
    }))
}

async fn refusals(
    verifier: &mut NativeVerifier,
    host: &Host,
    made: &Recording,
    samples: &[Sample],
) -> anyhow::Result<Vec<Option<String>>> {
    let circuit = made.circuit.circuit();
    // halo2 itself reads neither Keccak nor Poseidon, and its key is the same for all transcripts.
    let again = match circuit.backend.transcript() {
        None | Some(Transcript::Blake2b) => None,
        Some(_) => Some(with_blake2b(host, made).await?),
    };
    let mut proofs = Vec::new();
    for Sample { input, proved, .. } in samples {
        let proved = match &again {
            None => proved,
            Some(made) => {
                let verified = host.prove(made, input, |_| {}).await.map_err(failure)?;
                &verified
                    .map_err(|broken| failure(broken.to_problem()))?
                    .proved
            }
        };
        proofs.push((proved.public_inputs.clone(), proved.proof.clone()));
    }
    let setup = verifier.setup_file();
    if circuit.backend.transcript().is_some() {
        write_setup(circuit.k, &setup)?;
    }
    let params = aureole_client::ceremony::for_plugin(&made.params).to_string();
    let columns = circuit.constraint_system.instance_columns;
    let refusals = verifier.refusals(&params, circuit.k, columns, &proofs);
    // The file can have gigabytes.
    drop(std::fs::remove_file(setup));
    Ok(refusals?)
}

async fn with_blake2b(host: &Host, made: &Recording) -> anyhow::Result<Recording> {
    let mut circuit = made.circuit.circuit().clone();
    circuit.backend = circuit.backend.with_transcript(Transcript::Blake2b);
    let bytes = circuit.encode();
    Ok(Recording {
        params: made.params.clone(),
        circuit: circuit.check(&circuit_limits(K_MAX))?,
        digest: host.bench.depot.put(bytes.clone()).await?,
        bytes,
    })
}

/// Writes the forgeable parameters with which the examples were proved.
#[cfg(feature = "evm")]
fn write_setup(k: u32, path: &Path) -> anyhow::Result<()> {
    use std::io::Write as _;

    use anyhow::Context as _;
    use aureole_kzg::{ParamsSource as _, UnsafeSetup};

    let imported = crate::cache::or_temporary(crate::cache::imported_dir())?;
    let params = UnsafeSetup::beside(&imported).get(k)?;
    let file = std::fs::File::create(path).map(std::io::BufWriter::new);
    file.and_then(|mut file| {
        params
            .write_forgeable(&mut file)
            .and_then(|()| file.flush())
    })
    .with_context(|| format!("could not write {}", path.display()))
}

#[cfg(not(feature = "evm"))]
fn write_setup(_: u32, _: &Path) -> anyhow::Result<()> {
    anyhow::bail!("this program was built without the feature `evm`")
}
