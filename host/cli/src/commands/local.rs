//! `aureole prove --local`: proves on this machine, with the same sandbox, prover and verifier as a
//! node.

use std::path::Path;

use anyhow::{Context as _, bail};
use aureole_ir::{Circuit, Limits};
use aureole_prover::K_MAX;
use aureole_store::Secret;
use serde_json::{Value, json};

use super::{Context, unsatisfied};
use crate::bundle::{Bundle, Chain, Manifest, named_public_inputs};
use crate::workbench::Workbench;
use crate::{print, progress};

/// Proves an input with a component on this machine.
pub(crate) async fn run(
    context: &Context,
    component: Vec<u8>,
    params: Option<Value>,
    input: Value,
    out: Option<&Path>,
) -> anyhow::Result<()> {
    aureole_runtime::scan(&component, &aureole_runtime::Limits::default())
        .context("the component is not a plugin")?;
    let bench = Workbench::open()?;
    let component = bench.depot.put(component).await?;
    let spinner = progress::spinner(context.output, "compiling the component");
    let described = bench.sandboxes.describe(&component).await?.value;
    let Some(params) = params.or(described.default_params) else {
        bail!(
            "plugin {} has no default parameters: give --params FILE",
            described.name
        );
    };
    let params = params.to_string().into_bytes();

    spinner.set_message("recording the circuit");
    let circuit_bytes = bench.sandboxes.circuit(&component, &params).await?.value;
    // A node's operator sets its k; here it is the user's own machine.
    let limits = Limits {
        k_max: K_MAX,
        ..Limits::default()
    };
    let circuit = Circuit::decode(&circuit_bytes)
        .context("the plugin's circuit cannot be read")?
        .check(&limits)
        .context("the plugin's circuit is refused")?;
    if Chain::of(circuit.circuit()).is_some() {
        bail!(
            "contracts on Ethereum verify the proofs of {}: make them with `aureole plugin prove \
             --for evm`",
            described.name
        );
    }
    spinner.set_message("making keys");
    let prepared = bench.provers.prepare(&circuit_bytes).await?;
    let digest = bench.depot.put(circuit_bytes.clone()).await?;

    spinner.set_message("witness");
    let input = Secret::new(input.to_string().into_bytes());
    let witness = bench.sandboxes.witness(&component, &params, &input).await?;
    let stages = spinner.clone();
    let proved = bench
        .provers
        .prove(&digest, &witness.value, move |stage| {
            stages.set_message(stage.name())
        })
        .await?;
    let proved = match proved {
        Ok(proved) => proved,
        Err(unsatisfied) => {
            let named = bench
                .explain(&component, &params, &digest, &witness.value)
                .await?;
            let broken = named.unwrap_or(unsatisfied);
            spinner.finish_and_clear();
            return Err(unsatisfied::refusal(
                context.output,
                broken.0,
                circuit.circuit(),
            ));
        }
    };
    spinner.set_message("verify");
    let (verdict, took) = bench
        .verifier
        .verify(&digest, &proved.public_inputs, &proved.proof)
        .await?;
    spinner.finish_and_clear();
    anyhow::ensure!(
        verdict.is_valid(),
        "the proof that was made does not verify"
    );

    let public_inputs = named_public_inputs(circuit.circuit(), &proved.public_inputs);
    let plugin = format!("{}@{}", described.name, described.version);
    let document = json!({
        "plugin": plugin,
        "circuit_digest": prepared.circuit_digest,
        "key_digest": prepared.key_digest,
        "public_inputs": public_inputs,
        "proof_bytes": proved.proof.len(),
        "timings_ms": {
            "witness": witness.took.as_secs_f64() * 1000.0,
            "check": proved.check.as_secs_f64() * 1000.0,
            "keygen": prepared.keygen_micros as f64 / 1000.0,
            "prove": proved.prove.as_secs_f64() * 1000.0,
            "verify": took.as_secs_f64() * 1000.0,
        },
    });
    if let Some(folder) = out {
        let manifest = Manifest::new(
            plugin,
            prepared.circuit_digest,
            prepared.key_digest,
            public_inputs,
        );
        Bundle {
            manifest,
            circuit: circuit_bytes,
            proof: proved.proof,
            calldata: None,
            params: serde_json::from_slice(&params).ok(),
        }
        .write(folder)?;
    }
    print::result(context.output, &document, |document| {
        print::line(serde_json::to_string_pretty(document).unwrap_or_default());
        if let Some(folder) = out {
            let folder = folder.display();
            print::line(format_args!(
                "bundle written; verify it with `aureole verify {folder}`"
            ));
        }
    })
}
