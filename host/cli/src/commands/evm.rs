//! The parameters that this user has imported for Ethereum, and the verification of bundles with them.

use std::sync::Arc;

use anyhow::{Context as _, bail, ensure};
use aureole_client::rest::CheckReport;
use aureole_ir::CheckedCircuit;
use aureole_kzg::{
    Error, Halo2Kzg, Params, ParamsDir, ParamsSource as _, ProofFormat, VerifyingKeys, supports,
};
use aureole_prover::{Backend as _, KeyDigest, StoredKey, Verdict};

use crate::bundle::{Bundle, Chain, Kzg, VERIFYING_KEY};
use crate::workbench::imported_dir;

/// The largest forgeable parameters that are made only to explain a refusal. Larger ones take minutes.
const FORGEABLE_K_MAX: u32 = 18;

/// The ceremonies' parameters that this user has imported.
pub(super) fn imported() -> anyhow::Result<ParamsDir> {
    Ok(ParamsDir::open(imported_dir()?)?)
}

/// The imported parameters for a circuit.
fn params_for(circuit: &CheckedCircuit) -> anyhow::Result<Arc<Params>> {
    supports(circuit)?;
    let found = imported()?.of(circuit);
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

/// Verifies a bundle's proof and returns why it is invalid, if it is. `accept` checks the key's digest first.
pub(super) fn verify(
    circuit: &CheckedCircuit,
    witnesses: u32,
    made_with: &Kzg,
    public_inputs: &[u8],
    proof: &[u8],
    accept: impl FnOnce(&str) -> anyhow::Result<()>,
) -> anyhow::Result<Option<String>> {
    let params = params_for(circuit);
    let is_known = |params: &Arc<Params>| params.digest().to_string() == made_with.params_digest;
    if !params.as_ref().is_ok_and(is_known) && circuit.shape().k <= FORGEABLE_K_MAX {
        supports(circuit)?;
        let forgeable = Params::make_forgeable(circuit.shape().k)?.digest();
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
    let keys = VerifyingKeys::new(Arc::new(circuit.clone()), params)?;
    accept(&hex::encode(keys.digest()))?;
    let Chain::Evm = made_with.proof_for;
    aureole_prover::witness_count(circuit, witnesses as usize)?;
    let mut results = keys.verify_batch_of(witnesses, &[(public_inputs, proof)], ProofFormat::Evm);
    match results.pop().unwrap_or(Err(Error::Invalid)) {
        Ok(()) => Ok(None),
        Err(error @ (Error::Invalid | Error::ProofLength { .. } | Error::Refused(_))) => {
            Ok(Some(error.to_string()))
        }
        Err(error) => bail!(error),
    }
}

/// As [`verify`], with the bundle's stored key. It must have the bundle's key digest, which the caller trusts.
pub(super) fn verify_stored(
    circuit: &CheckedCircuit,
    bundle: &Bundle,
    key: &[u8],
    public_inputs: &[u8],
) -> anyhow::Result<Option<String>> {
    let unusable = || {
        format!(
            "{VERIFYING_KEY} cannot be used; without the file, the key is made from the circuit"
        )
    };
    let mut digest = KeyDigest([0; 32]);
    hex::decode_to_slice(&bundle.manifest.key_digest, &mut digest.0)
        .context("--key must have 64 hex digits")?;
    let bytes = hex::decode(key.trim_ascii()).with_context(unusable)?;
    let backend = Halo2Kzg::new(imported()?, 0);
    backend.import_key(circuit, StoredKey { digest, bytes });
    super::verify::check_memory(backend.verifying_bytes(circuit))?;
    let (witnesses, proof) = (bundle.inputs().unwrap_or(1), bundle.proof.as_slice());
    let verdicts = backend.verify_proofs(circuit, witnesses, &[(public_inputs, proof)]);
    let verdict = verdicts.with_context(unusable)?.pop();
    Ok(match verdict.context("the verifier gave no verdict")? {
        Verdict::Valid => None,
        Verdict::Invalid { reason } => Some(reason.to_string()),
    })
}
