//! `aureole prove --local` and `aureole plugin prove`: prove on this machine, with the same schemas,
//! sandbox, prover and verifier as a node.

use std::time::Duration;

use anyhow::bail;
use aureole_client::ceremony;
use aureole_proof_file::{Bytes, Presentation};
use aureole_worker_engine::Stage;
use serde_json::{Value, json};

use super::recorded::Recorded;
use super::unsatisfied;
use crate::bundle::{
    Bundle, Chain, Destination, Kzg, Manifest, as_in_task, named_public_inputs, of_each_input,
};
use crate::context::Context;
use crate::host::{Verified, check_contract, failure};
use crate::inputs::{Inputs, Lines, example};
use crate::order::InputOrder;
use crate::own_keys::PluginKey;
use crate::statement::Statement;
use crate::workbench::Purpose;
use crate::{print, progress};

/// Proves an input, or several together, with a component on this machine. `chain` says whose
/// contracts are to verify the proof.
pub(crate) async fn run(
    context: &Context,
    component: Vec<u8>,
    chain: Option<Chain>,
    params: Option<Value>,
    input: Inputs,
    to: &Destination,
) -> anyhow::Result<()> {
    let recorded = Recorded::record(context, component, params, Purpose::Real).await?;
    prove(context, recorded, chain, input, to).await
}

/// The same with a circuit that is recorded already.
pub(crate) async fn prove(
    context: &Context,
    recorded: Recorded,
    chain: Option<Chain>,
    input: Inputs,
    to: &Destination,
) -> anyhow::Result<()> {
    let (count, mut inputs, lines) = match input {
        Inputs::One(input) => (None, vec![input], Lines::default()),
        Inputs::Example => {
            let input = example(&recorded.label(), &recorded.description().input_schema)?;
            (None, vec![input], Lines::default())
        }
        Inputs::Together(inputs, lines) => (Some(u32::try_from(inputs.len())?), inputs, lines),
    };
    let recorded = recorded.together(count).await?;
    let (plugin, host, recording) = (recorded.label(), &recorded.host, &recorded.recording);
    let circuit = recording.circuit.circuit();
    match (Chain::of(circuit), chain) {
        // The flag also chooses the build of a crate for both fields.
        (None, Some(Chain::Evm)) if circuit.backend.transcript().is_some() => {
            print::remark(format_args!(
                "warning: no contract can verify the proofs of {plugin}: contracts need the Keccak transcript"
            ))
        }
        (None, Some(Chain::Evm)) => bail!(
            "the proofs of {plugin} are not for Ethereum: build the plugin with `--for evm`, or \
             leave that flag out"
        ),
        _ => {}
    }
    for (index, input) in inputs.iter_mut().enumerate() {
        *input = recorded
            .check_input(input)
            .map_err(|error| lines.at(index, error))?;
    }

    let spinner = progress::spinner(context.output, "making keys and witness");
    let proving = host
        .prove_all(recording, &inputs, |stage: Stage| {
            spinner.set_message(stage.name())
        })
        .await;
    spinner.finish_and_clear();
    let Verified {
        proved,
        witness,
        verify,
    } = proving
        .map_err(|problem| lines.name(problem.path.clone().as_deref(), failure(problem)))?
        .map_err(|bad| {
            lines.at(
                bad.index,
                unsatisfied::refusal(context.output, bad.unsatisfied.0, circuit),
            )
        })?;
    // The keys are in memory by now.
    let prepared = host.keys(recording).await.map_err(failure)?;
    let key = PluginKey {
        plugin: &plugin,
        component_digest: &host.component().to_string(),
        circuit_digest: &recording.circuit.digest().to_string(),
        key_digest: &prepared.key_digest,
    };
    let presentation = recorded.presentation();
    key.note(&presentation);

    let mut manifest = Manifest::new(
        plugin,
        prepared.circuit_digest,
        prepared.key_digest,
        named_public_inputs(circuit, &proved.public_inputs),
    );
    let order = InputOrder::of(&circuit.public_inputs);
    manifest.order = order.clone();
    let statement = Statement {
        order,
        presentation,
        params: recording.params.clone(),
    };
    let stated = statement.lines(&of_each_input(&manifest.public_inputs, count.or(Some(1))))?;
    let milliseconds = |took: Duration| took.as_secs_f64() * 1000.0;
    let mut document = json!({
        "plugin": manifest.plugin,
        "circuit_digest": manifest.circuit_digest,
        "key_digest": manifest.key_digest,
        "public_inputs": as_in_task(&manifest.public_inputs),
        "proof_bytes": proved.proof.len(),
        "device": if proved.is_from_gpu { "gpu" } else { "cpu" },
        "timings_ms": {
            "witness": milliseconds(witness),
            "check": milliseconds(proved.check),
            "keygen": milliseconds(proved.keygen),
            "prove": milliseconds(proved.prove),
            "verify": milliseconds(verify),
        },
    });
    if count.is_some() {
        document["together"] = json!(of_each_input(&manifest.public_inputs, count));
    }
    let trusted = ceremony::trusted(&recording.params);
    if let Some(fingerprint) = &trusted {
        document["trusted_ceremony"] = json!(fingerprint);
    }
    let contract = prepared.report.contract;
    let mut calldata = None;
    if let Some(contract) = &contract {
        let bytes = aureole_worker_engine::together::calldata(
            &circuit.public_inputs,
            &proved.public_inputs,
            &proved.proof,
        );
        document["params_digest"] = json!(contract.params_digest);
        document["calldata_bytes"] = json!(bytes.len());
        document["gas"] = json!(contract.gas);
        document["contract_bytes"] = json!(contract.code_bytes);
        calldata = Some(format!("0x{}", hex::encode(bytes)));
        manifest.kzg = Some(Kzg {
            params_digest: contract.params_digest.clone(),
            proof_for: Some(Chain::Evm),
        });
    } else if let Some(setup) = prepared.report.setup {
        document["params_digest"] = json!(setup.params_digest);
        manifest.kzg = Some(Kzg {
            params_digest: setup.params_digest,
            proof_for: None,
        });
    }
    let fits = contract.map(|cost| check_contract(cost.code_bytes, cost.code_bytes_max));
    if to.path().is_some() {
        let bundle = Bundle {
            manifest,
            circuit: recording.bytes.clone(),
            proof: proved.proof,
            calldata,
            public_signals: None,
            verifying_key: None,
            params: Some(recording.params.clone()),
            file: None,
        };
        match &to.out {
            Some(folder) => bundle.write(folder)?,
            None => write_file(&recorded, bundle, to).await?,
        }
    }
    print::result(context.output, &document, |document| {
        if let Some(warning) = trusted.as_deref().map(print::trusted_ceremony) {
            print::remark(format_args!("warning: {warning}"));
        }
        print::line(statement.order.pretty(document).unwrap_or_default());
        // Scripts read standard output as JSON.
        stated.iter().for_each(print::remark);
        let has_contract = matches!(fits, Some(Ok(())));
        to.advice(has_contract).iter().for_each(print::remark);
    })?;
    if let Some(Err(problem)) = fits {
        print::remark(format_args!("warning: {}", problem.detail));
    }
    Ok(())
}

/// Writes a bundle as one file, with the plugin's claim and, with KZG, the verifying key.
async fn write_file(recorded: &Recorded, bundle: Bundle, to: &Destination) -> anyhow::Result<()> {
    let (recording, is_kzg) = (&recorded.recording, bundle.manifest.kzg.is_some());
    let mut whole = bundle.into_file();
    whole.presentation = Presentation::of_schema(&recorded.description().params_schema);
    whole.ceremony = ceremony::named(&recording.params).map(str::to_owned);
    if is_kzg {
        let verifier = &recorded.host.bench.verifier;
        whole.verifying_key = verifier.key_for_file(&recording.digest).await?.map(Bytes);
    }
    to.write_file(whole.write()?.as_bytes())
}
