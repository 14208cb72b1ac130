//! The parameters that this user has imported for Ethereum, and what verification needs of them.

use std::sync::{Arc, OnceLock};

use anyhow::{Context as _, ensure};
use aureole_client::{ceremony, rest::CheckReport};
use aureole_ir::CheckedCircuit;
use aureole_kzg::{Curve, Error, Halo2Kzg, Params, ParamsDir, ParamsSource as _, supports};
use aureole_proof_file::ProofFile;
use aureole_prover::{Backend as _, KeyDigest, StoredKey};

use crate::bundle::Kzg;
use crate::cache::{imported_dir, or_temporary};

/// The largest forgeable parameters that are made only to explain a refusal. Larger ones take minutes.
const FORGEABLE_K_MAX: u32 = 18;

/// The ceremonies' parameters that this user has imported.
pub(super) fn imported() -> anyhow::Result<ParamsDir> {
    Ok(ParamsDir::open(or_temporary(imported_dir())?)?)
}

/// The same for a command that verifies many files, and so must read each size only once.
fn imported_and_kept() -> anyhow::Result<&'static ParamsDir> {
    static KEPT: OnceLock<ParamsDir> = OnceLock::new();
    let opened = imported()?;
    Ok(KEPT.get_or_init(|| opened))
}

/// The same for an import, whose files must last.
pub(super) fn for_import() -> anyhow::Result<ParamsDir> {
    Ok(ParamsDir::open(imported_dir()?)?)
}

/// The imported parameters for a circuit.
fn params_for(circuit: &CheckedCircuit) -> anyhow::Result<Arc<Params>> {
    supports(circuit)?;
    let found = imported_and_kept()?.of(circuit);
    match found {
        Err(Error::NoParams { .. }) => {
            found.context("import parameters first, with `aureole params import FILE`")
        }
        found => Ok(found?),
    }
}

/// Completes the check of an input by deciding its accumulator, if the circuit declares one.
pub(super) fn with_accumulator(
    report: CheckReport,
    circuit: &CheckedCircuit,
    public_inputs: &[u8],
) -> anyhow::Result<CheckReport> {
    if !report.satisfied || circuit.circuit().accumulator.is_none() {
        return Ok(report);
    }
    match Halo2Kzg::new(imported()?, 0).decide(circuit, public_inputs) {
        Ok(()) => Ok(report),
        Err(aureole_prover::Error::Refused(refusal)) => {
            Ok(CheckReport::of_accumulator(refusal.to_string()))
        }
        Err(error) => Err(error).context("could not check the accumulator"),
    }
}

/// The imported parameters that a folder's proof was made with.
pub(super) fn params_of_bundle(
    circuit: &CheckedCircuit,
    made_with: &Kzg,
) -> anyhow::Result<Arc<Params>> {
    let params = params_for(circuit);
    let is_known = |params: &Arc<Params>| params.digest().to_string() == made_with.params_digest;
    if !params.as_ref().is_ok_and(is_known) && circuit.shape().k <= FORGEABLE_K_MAX {
        let forgeable =
            Params::make_forgeable_over(Curve::of(circuit.circuit())?, circuit.shape().k)?.digest();
        ensure!(
            forgeable.to_string() != made_with.params_digest,
            "the node that made the proof was started with `--unsafe-setup`: anybody can forge such proofs"
        );
    }
    let params = params?;
    let known = params.digest().to_string();
    ensure!(
        known == made_with.params_digest,
        "the proof was made with the parameters {}, but those of the known ceremony are {known}",
        made_with.params_digest.escape_debug()
    );
    Ok(params)
}

/// The fingerprint that a proof names, if this user has imported that ceremony and so trusts it.
pub(super) fn trusted_ceremonies(file: &ProofFile) -> Vec<String> {
    let named = file.params.as_ref().and_then(ceremony::trusted);
    let is_imported = |name: &String| {
        imported_and_kept().is_ok_and(|dir| name.parse().and_then(|name| dir.load(name, 1)).is_ok())
    };
    Vec::from_iter(named.filter(is_imported))
}

/// The memory that reading a circuit's stored key takes.
pub(super) fn stored_key_bytes(circuit: &CheckedCircuit) -> anyhow::Result<u64> {
    // The estimate depends on the circuit alone, so an empty key is enough.
    let (digest, bytes) = (KeyDigest([0; 32]), Vec::new());
    let backend = Halo2Kzg::new(imported()?, 0);
    backend.import_key(circuit, StoredKey { digest, bytes });
    Ok(backend.verifying_bytes(circuit))
}
