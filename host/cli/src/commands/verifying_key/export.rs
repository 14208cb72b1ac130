//! `aureole verifying-key export`: writes the key file with which a recipient verifies small proof files.

use std::fs;
use std::sync::Arc;

use anyhow::{Context as _, bail, ensure};
use aureole_ir::{CheckedCircuit, Circuit};
use aureole_kzg::{CeremonyName, Params, VerifyingKeys};
use aureole_proof_file::{KeyFile, Presentation};
use aureole_prover::{K_MAX, circuit_limits};
use aureole_verify::known_plugins;
use aureole_worker_engine::together;
use serde_json::json;

use crate::arguments::Export;
use crate::bundle::{Bundle, Chain};
use crate::commands::recorded::Recorded;
use crate::commands::{circuit, evm, task};
use crate::context::Context;
use crate::files;
use crate::workbench::Purpose;
use crate::{own_keys, print, progress};

pub(super) async fn run(context: &Context, options: &Export) -> anyhow::Result<()> {
    let path = &options.source.path;
    let is_component = path.extension().is_some_and(|ending| ending == "wasm");
    let mut key = if options.on_node || !(path.exists() || is_component) {
        of_node(context, options).await?
    } else if path.join("bundle.json").exists() || (path.is_file() && !is_component) {
        of_proof(options)?
    } else {
        of_plugin(context, options).await?
    };
    if let Some(named) = &options.key {
        ensure!(
            named.trim().eq_ignore_ascii_case(&key.key_digest),
            "the key's digest is {}, not the one asked for",
            key.key_digest
        );
    }
    // Every verifier knows a first-party plugin's presentation, so its key file is the same from each source.
    let mut known = known_plugins().iter().flat_map(|plugin| &plugin.circuits);
    if known.any(|circuit| circuit.key.as_ref() == Some(&key.key_digest)) {
        key.presentation = Presentation::default();
    }
    let (text, whole) = (key.write()?, aureole_verify::key_file_digest(&key)?);
    let file = options.out.display().to_string();
    fs::write(&options.out, &text).with_context(|| format!("could not write {file}"))?;
    let document = json!({
        "file": file,
        "bytes": text.len(),
        "key_digest": key.key_digest,
        "key_file_digest": whole,
        "ceremony": key.ceremony,
    });
    print::result(context.output, &document, |_| {
        print::line(format_args!("key       {}", key.key_digest));
        print::line(format_args!("key file  {whole}"));
        print::line(format_args!("ceremony  {}", key.ceremony));
        print::line(format_args!(
            "key file written; use it with `aureole verify PROOF --key {file}`"
        ));
    })
}

/// Makes the key on this machine.
async fn of_plugin(context: &Context, options: &Export) -> anyhow::Result<KeyFile> {
    let component = options.source.component_for(Some(Chain::Evm))?;
    let params = options.params.as_deref().map(files::json).transpose()?;
    let recorded = Recorded::record(context, component, params, Purpose::Real).await?;
    let recording = &recorded.recording;
    check_field(&recording.circuit)?;
    let spinner = progress::spinner(context.output, "making the key");
    let verifier = &recorded.host.bench.verifier;
    let stored = verifier.key_for_file(&recording.digest).await;
    spinner.finish_and_clear();
    let stored = stored?.context("the circuit has no key for a file")?;
    Ok(KeyFile {
        presentation: recorded.presentation(),
        ..aureole_verify::key_file(&recording.circuit, &stored)?
    })
}

/// Takes the key of a proof. Its sender chose it, so the user must have chosen it too.
fn of_proof(options: &Export) -> anyhow::Result<KeyFile> {
    ensure!(
        options.params.is_none(),
        "--params goes with a plugin; a proof has its own"
    );
    let bundle = Bundle::read(&options.source.path)?;
    let circuit = checked(bundle.decode()?)?;
    let file = bundle.file.as_ref();
    ensure!(
        bundle.manifest.revoked.is_none() && file.is_none_or(|file| file.revoked.is_none()),
        "the proof says that its key was revoked: ask the circuit's author for the current key"
    );
    let stored = match (&bundle.verifying_key, &bundle.manifest.kzg) {
        (Some(digits), _) => hex::decode(digits.trim_ascii())?,
        (None, Some(made_with)) => made(&circuit, evm::params_of_bundle(&circuit, made_with)?)?,
        (None, None) => {
            let stored = file.and_then(|file| file.verifying_key.clone());
            let lacking = "the proof has no `verifying_key`: get its file from the node again";
            stored.context(lacking)?.0
        }
    };
    let mut key = aureole_verify::key_file(&circuit, &stored)?;
    let own = own_keys::find(&bundle.manifest.plugin, &key.key_digest, &[]);
    key.presentation = own.clone().unwrap_or_default();
    let mut known = known_plugins().iter().flat_map(|plugin| &plugin.circuits);
    ensure!(
        options.key.is_some()
            || known.any(|circuit| circuit.key.as_ref() == Some(&key.key_digest))
            || own.is_some(),
        "the proof's key is unknown, and its sender may have chosen a circuit that accepts anything: get the key's \
         digest from the circuit's author, and give it with --key"
    );
    Ok(key)
}

/// Takes the node's key. A node stores only a large circuit's, so any other is made here from the node's parameters.
async fn of_node(context: &Context, options: &Export) -> anyhow::Result<KeyFile> {
    let client = context.client()?;
    let name = options.source.path.to_string_lossy();
    let mut view = circuit::ready(context, &name, options.params.as_deref()).await?;
    if !view.is_settled() {
        let spinner = progress::spinner(context.output, "waiting for the circuit's keys");
        view = client.circuit(&view.id, task::FOLLOW).await?;
        spinner.finish_and_clear();
    }
    if let Some(problem) = view.problem.take() {
        return Err(problem.into());
    }
    ensure!(
        !view.is_forgeable(),
        "the node was started with `--unsafe-setup`, so anybody can forge proofs for its key: use a node with a \
         ceremony's parameters"
    );
    if let Some(revoked) = client.circuit_key(&view.id).await?.revoked {
        own_keys::forget(&revoked.key_digest)?;
        let reason = print::foreign(revoked.reason);
        bail!("the key was revoked at {}: {reason}", revoked.at);
    }
    let bytes = client.circuit_ir(&view.id).await?;
    let circuit = checked(Circuit::decode(together::split(&bytes).1)?)?;
    let stored = match &view.verifying_key {
        Some(digits) => hex::decode(digits)?,
        None => {
            let file = client.circuit_setup(&view.id).await?;
            let ceremony = CeremonyName::of(circuit.circuit())?;
            let params = Params::from_bytes(&file, ceremony, circuit.shape().k);
            let params = params.context("the node's public parameters are refused")?;
            made(&circuit, Arc::new(params))?
        }
    };
    let mut key = aureole_verify::key_file(&circuit, &stored)?;
    key.presentation = crate::statement::presentation(&client, &view).await?;
    ensure!(
        view.key_digest.as_ref() == Some(&key.key_digest),
        "the node's circuit gives the key {}, and the node names another: use the node's version of this program",
        key.key_digest
    );
    Ok(key)
}

fn checked(circuit: Circuit) -> anyhow::Result<CheckedCircuit> {
    let circuit = circuit.check(&circuit_limits(K_MAX))?;
    check_field(&circuit)?;
    Ok(circuit)
}

fn check_field(circuit: &CheckedCircuit) -> anyhow::Result<()> {
    ensure!(
        aureole_kzg::supports(circuit).is_ok(),
        "only a circuit over BN254, or circom's over BLS12-381, has a key file, and this one is for {}: send whole proof files, and verify them \
         with --key DIGEST",
        circuit.circuit().backend.name()
    );
    Ok(())
}

/// The key that upstream halo2 makes of a circuit, as a proof file has it.
fn made(circuit: &CheckedCircuit, params: Arc<Params>) -> anyhow::Result<Vec<u8>> {
    Ok(VerifyingKeys::new(Arc::new(circuit.clone()), params)?.export())
}
