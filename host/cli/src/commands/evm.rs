//! Proofs that contracts on Ethereum verify, made and verified on this machine.

mod proof;
mod trial;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, bail, ensure};
use aureole_ir::CheckedCircuit;
use aureole_kzg::{
    CONTRACT_BYTES_MAX, Error, Params, ParamsDir, ProofFormat, ProvingKeys, VerifyingKeys, supports,
};
use aureole_prover::{Values, explain};
use serde_json::{Value, json};

pub(crate) use self::trial::Trial;
use super::recorded::Recorded;
use super::{Context, unsatisfied};
use crate::bundle::{Bundle, Chain, Kzg, Manifest, named_public_inputs};
use crate::workbench::params_dir;
use crate::{print, progress};

/// Where the ceremonies' parameters are that this user has imported.
pub(super) fn imported_dir() -> anyhow::Result<PathBuf> {
    Ok(params_dir()?.join("bn254"))
}

/// The ceremonies' parameters that this user has imported.
pub(super) fn imported() -> anyhow::Result<ParamsDir> {
    Ok(ParamsDir::open(imported_dir()?)?)
}

/// The imported parameters for a circuit.
pub(super) fn params_for(circuit: &CheckedCircuit) -> anyhow::Result<Arc<Params>> {
    supports(circuit)?;
    let found = imported()?.get(circuit.shape().k);
    match found {
        Err(Error::NoParams { .. }) => {
            found.context("import parameters first, with `aureole params import FILE`")
        }
        found => Ok(found?),
    }
}

/// Proves an input with a component. The folder gets a bundle and the calldata for the contract.
pub(super) async fn prove(
    context: &Context,
    component: Vec<u8>,
    params: Option<Value>,
    input: &Value,
    out: Option<&Path>,
) -> anyhow::Result<()> {
    let recorded = Recorded::record(context, component, params).await?;
    let plugin = recorded.label();
    let params = params_for(&recorded.circuit)?;
    let spinner = progress::spinner(context.output, "computing the witness");
    let (first, second) = recorded.first_phase(input).await?;
    let witness = recorded.complete(first.clone(), &second).await?;
    let names = &recorded.annotations;
    if let Err(broken) = explain(&recorded.circuit, names, &witness, Values::Hidden) {
        spinner.finish_and_clear();
        return Err(unsatisfied::refusal(
            context.output,
            broken,
            recorded.circuit.circuit(),
        ));
    }
    let circuit = Arc::new(recorded.circuit);
    spinner.set_message("making keys");
    let (keygen, keys) = timed(|| ProvingKeys::new(Arc::clone(&circuit), params));
    let keys = keys?;
    spinner.set_message("proving");
    let (prove, proof) = timed(|| proof::prove(&keys, &circuit, &first, &second));
    let proof = proof.map_err(|problem| anyhow!("{}: {}", problem.code, problem.detail));
    let (proof, keys) = (proof?, keys.verifying());
    spinner.set_message("verifying");
    let public_inputs = &witness.public_inputs;
    let (verify, verified) = timed(|| keys.verify(public_inputs, &proof, ProofFormat::Evm));
    verified.context("the proof that was made does not verify")?;
    let calldata = keys.calldata(public_inputs, &proof)?;
    let contract = keys.contract()?;
    spinner.finish_and_clear();

    let mut manifest = Manifest::new(
        plugin,
        circuit.digest().to_string(),
        hex::encode(keys.digest()),
        named_public_inputs(circuit.circuit(), public_inputs),
    );
    let params_digest = keys.params().digest().to_string();
    let milliseconds = |took: Duration| took.as_secs_f64() * 1000.0;
    let document = json!({
        "plugin": manifest.plugin,
        "circuit_digest": manifest.circuit_digest,
        "key_digest": manifest.key_digest,
        "params_digest": params_digest,
        "public_inputs": manifest.public_inputs,
        "proof_bytes": proof.len(),
        "calldata_bytes": calldata.len(),
        "gas": contract.gas,
        "contract_bytes": contract.code_bytes,
        "timings_ms": {
            "keygen": milliseconds(keygen),
            "prove": milliseconds(prove),
            "verify": milliseconds(verify),
        },
    });
    manifest.kzg = Some(Kzg {
        params_digest,
        proof_for: Chain::Evm,
    });
    if let Some(folder) = out {
        let circuit = recorded.bytes;
        Bundle {
            manifest,
            circuit,
            proof,
            calldata: Some(format!("0x{}", hex::encode(&calldata))),
            params: serde_json::from_slice(&recorded.params).ok(),
        }
        .write(folder)?;
    }
    print::result(context.output, &document, |document| {
        print::line(serde_json::to_string_pretty(document).unwrap_or_default());
        if let Some(folder) = out {
            print::written(folder);
            print::call(folder);
        }
    })?;
    if contract.code_bytes > CONTRACT_BYTES_MAX {
        print::remark(format_args!("warning: {}", too_large(contract.code_bytes)));
    }
    Ok(())
}

/// Verifies a bundle's proof and returns why it is invalid, if it is. `accept` checks the key's digest first.
pub(super) fn verify(
    circuit: &CheckedCircuit,
    made_with: &Kzg,
    public_inputs: &[u8],
    proof: &[u8],
    accept: impl FnOnce(&str) -> anyhow::Result<()>,
) -> anyhow::Result<Option<String>> {
    let params = params_for(circuit);
    let is_known = |params: &Arc<Params>| params.digest().to_string() == made_with.params_digest;
    if !params.as_ref().is_ok_and(is_known) {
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
    match keys.verify(public_inputs, proof, ProofFormat::Evm) {
        Ok(()) => Ok(None),
        Err(error @ (Error::Invalid | Error::ProofLength { .. })) => Ok(Some(error.to_string())),
        Err(error) => bail!(error),
    }
}

/// The problem of a contract that Ethereum does not take.
pub(super) fn too_large(code_bytes: u64) -> String {
    format!(
        "the contract for this circuit would have about {code_bytes} bytes of code, and Ethereum \
         takes at most {CONTRACT_BYTES_MAX}: give the circuit fewer columns, lookups or \
         constraints"
    )
}

fn timed<T>(run: impl FnOnce() -> T) -> (Duration, T) {
    let start = Instant::now();
    let result = run();
    (start.elapsed(), result)
}
