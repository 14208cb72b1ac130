//! `aureole verify`: verifies bundles offline against their own circuits, or on a node.

mod on_node;

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use aureole_client::ceremony::is_fingerprint;
use aureole_client::rest::{ProvedInput, Revocation};
use aureole_ir::CheckedCircuit;
use aureole_prover::{
    Backend as _, Halo2Ipa, K_MAX, LARGE_KEY_CELLS, ParamsDir, Verdict, circuit_limits, key_cells,
    verifying_bytes,
};
use aureole_receipts::Digest;
use serde::Serialize;
use serde_json::json;

use super::Context;
#[cfg(feature = "evm")]
use super::evm;
use crate::arguments::Verify;
use crate::bundle::{Bundle, named_public_inputs, of_each_input};
use crate::order::InputOrder;
use crate::workbench::params_dir;
use crate::{print, progress};

/// The result of verifying a bundle.
#[derive(Debug, Serialize)]
struct BundleVerdict {
    valid: bool,
    revoked: Option<Revocation>,
    reason: Option<String>,
    /// Whether anybody could have made the proof. Without a node, such a proof is refused.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    forgeable: bool,
    /// The fingerprint of a ceremony that is not a known one.
    #[serde(skip_serializing_if = "Option::is_none")]
    trusted_ceremony: Option<String>,
    /// As the node knows it. Here there is no node, and the proof says nothing of a name.
    plugin: Option<String>,
    /// What the bundle calls its plugin. This name is not checked.
    claimed_plugin: String,
    key_digest: String,
    public_inputs: BTreeMap<String, Vec<String>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    together: Vec<ProvedInput>,
    #[serde(skip)]
    order: InputOrder,
}

/// Verifies; a proof that does not hold is an answer with exit code 1, not an error.
pub(crate) async fn run(context: &Context, options: &Verify) -> anyhow::Result<ExitCode> {
    let bundles: anyhow::Result<Vec<Bundle>> = options
        .bundles
        .iter()
        .map(|dir| Bundle::read(dir))
        .collect();
    let bundles = bundles?;
    let judged = if options.on_node {
        on_node::judge(context, options, bundles).await?
    } else {
        let each = bundles.into_iter().zip(&options.bundles);
        let judged = each.map(|(bundle, dir)| {
            let judged = here(context, bundle, options.key.as_deref());
            // Which one it is goes without saying while there is one.
            match options.bundles.len() {
                1 => judged,
                _ => judged.with_context(|| print::foreign(dir.display())),
            }
        });
        judged.collect::<anyhow::Result<_>>()?
    };
    show(context, options, &judged)
}

fn show(context: &Context, options: &Verify, judged: &[BundleVerdict]) -> anyhow::Result<ExitCode> {
    let valid = judged.iter().all(|one| one.valid);
    if let [one] = judged {
        print::result(context.output, one, in_full)?;
    } else {
        let document = json!({"valid": valid, "verdicts": judged});
        print::result(context.output, &document, |_| {
            for (dir, one) in options.bundles.iter().zip(judged) {
                in_short(dir, one);
            }
        })?;
    }
    Ok(match valid {
        true => ExitCode::SUCCESS,
        false => ExitCode::FAILURE,
    })
}

fn in_full(judged: &BundleVerdict) {
    if !judged.valid {
        let reason = print::foreign(judged.reason.as_deref().unwrap_or_default());
        print::line(format_args!("NOT valid: {reason}"));
        return;
    }
    print::line("valid");
    if let Some(fingerprint) = &judged.trusted_ceremony {
        print::line(format_args!(
            "  warning    {}",
            print::trusted_ceremony(fingerprint)
        ));
    }
    if judged.forgeable {
        print::line(format_args!("  warning    {}", print::FORGEABLE));
    }
    print::line(format_args!("  key        {}", judged.key_digest));
    if !judged.together.is_empty() {
        return print::together(&judged.together, &judged.order);
    }
    for (name, values) in judged.order.sorted(&judged.public_inputs) {
        let line = format!("  public     {name} = {}", values.join(", "));
        print::line(print::foreign(line));
    }
}

fn in_short(dir: &Path, judged: &BundleVerdict) {
    let dir = print::foreign(dir.display());
    match judged.valid {
        true if judged.forgeable => print::line(format_args!("valid  {dir}: {}", print::FORGEABLE)),
        true => match judged
            .trusted_ceremony
            .as_deref()
            .map(print::trusted_ceremony)
        {
            Some(warning) => print::line(format_args!("valid  {dir}: {warning}")),
            None => print::line(format_args!("valid  {dir}")),
        },
        false => {
            let reason = print::foreign(judged.reason.as_deref().unwrap_or_default());
            print::line(format_args!("NOT valid  {dir}: {reason}"));
        }
    }
}

/// Refuses a key that is not the one asked for.
fn check_key(key: &str, wanted: Option<&str>) -> anyhow::Result<()> {
    ensure!(
        wanted.is_none_or(|wanted| wanted == key),
        "the bundle's key is {key}, not the one asked for"
    );
    Ok(())
}

/// Refuses a verifying key that this machine cannot hold.
pub(super) fn check_memory(needed: u64) -> anyhow::Result<()> {
    let there = aureole_worker::memory_bytes();
    ensure!(
        needed <= there,
        "the circuit's verifying key needs about {needed} bytes of memory, this machine has {there}: use --on-node"
    );
    Ok(())
}

/// Checks that this machine can make the verifying key, and says if that takes long.
fn announce_keygen(circuit: &CheckedCircuit, bundle: &Bundle) -> anyhow::Result<()> {
    let needed = verifying_bytes(circuit.shape());
    check_memory(needed)?;
    if key_cells(circuit.shape()) >= LARGE_KEY_CELLS {
        let faster = match bundle.verifying_key {
            Some(_) => "--key with a digest that you trust, or --on-node,",
            None => "--on-node",
        };
        print::remark(format_args!(
            "the bundle's circuit has 2^{} rows: making its verifying key takes up to {} MiB and may take minutes, or \
             hours if its parameters have to be computed first; {faster} is faster",
            circuit.shape().k,
            needed >> 20
        ));
    }
    Ok(())
}

/// Verifies on this machine.
fn here(context: &Context, bundle: Bundle, wanted: Option<&str>) -> anyhow::Result<BundleVerdict> {
    let circuit = bundle.decode()?;
    let inputs = bundle.inputs();
    // The user chose the bundle, so only what the prover itself cannot do is refused.
    let circuit = circuit
        .check(&circuit_limits(K_MAX))
        .context("the bundle's circuit is refused")?;
    let manifest = &bundle.manifest;
    let digest = Digest::of(&bundle.circuit).to_string();
    ensure!(
        digest == manifest.circuit_digest,
        "circuit.bin has the digest {digest}, bundle.json says {}",
        manifest.circuit_digest.escape_debug()
    );
    let public_inputs = bundle.flat_public_inputs(circuit.circuit())?;
    let witnesses = inputs.unwrap_or(1);
    let accept = |key: &str| {
        ensure!(
            key == manifest.key_digest,
            "the circuit's key is {key}, bundle.json says {}: another version of the prover, or a \
             bundle that was tampered with",
            manifest.key_digest.escape_debug()
        );
        check_key(key, wanted)
    };
    // The bundle's maker could have stored any key, so it counts only if the user names its digest.
    let may_read = wanted.is_some() && manifest.kzg.is_some();
    let stored = bundle.verifying_key.as_deref().filter(|_| may_read);
    if stored.is_none() {
        announce_keygen(&circuit, &bundle)?;
    }
    let spinner = progress::spinner(context.output, "rebuilding the verifying key");
    let fault = match (&manifest.kzg, stored) {
        (None, _) => with_ipa(&circuit, witnesses, &public_inputs, &bundle.proof, accept)?,
        #[cfg(feature = "evm")]
        (Some(_), Some(key)) => {
            check_key(&manifest.key_digest, wanted)?;
            spinner.set_message("reading the verifying key");
            evm::verify_stored(&circuit, &bundle, key, &public_inputs)?
        }
        #[cfg(feature = "evm")]
        (Some(kzg), None) => evm::verify(
            &circuit,
            witnesses,
            kzg,
            &public_inputs,
            &bundle.proof,
            accept,
        )?,
        #[cfg(not(feature = "evm"))]
        (Some(_), _) => anyhow::bail!(
            "the bundle has a proof for Ethereum, which this program cannot verify: build it with \
             the feature `evm`"
        ),
    };
    spinner.finish_and_clear();
    let reason = fault.or(bundle.calldata_fault()?);
    let manifest = bundle.manifest;
    let reason = reason.or_else(|| manifest.revoked.as_ref().map(revocation));
    let public_inputs = named_public_inputs(circuit.circuit(), &public_inputs);
    Ok(BundleVerdict {
        valid: reason.is_none(),
        revoked: manifest.revoked,
        reason,
        forgeable: false,
        trusted_ceremony: circuit
            .circuit()
            .ceremony
            .clone()
            .filter(|name| is_fingerprint(name)),
        plugin: None,
        claimed_plugin: manifest.plugin,
        key_digest: manifest.key_digest,
        order: InputOrder::of(&circuit.circuit().public_inputs),
        together: of_each_input(&public_inputs, inputs),
        public_inputs,
    })
}

/// Verifies a proof and returns why it is invalid, if it is. `accept` checks the key's digest first.
fn with_ipa(
    circuit: &CheckedCircuit,
    witnesses: u32,
    public_inputs: &[u8],
    proof: &[u8],
    accept: impl FnOnce(&str) -> anyhow::Result<()>,
) -> anyhow::Result<Option<String>> {
    let prover = Halo2Ipa::new(ParamsDir::open(params_dir()?)?, u64::MAX);
    accept(&prover.verifying(circuit)?.key_digest().to_string())?;
    let mut verdicts = prover.verify_proofs(circuit, witnesses, &[(public_inputs, proof)])?;
    Ok(
        match verdicts.pop().context("the verifier gave no verdict")? {
            Verdict::Valid => None,
            Verdict::Invalid { reason } => Some(reason.to_string()),
        },
    )
}

fn revocation(revoked: &Revocation) -> String {
    format!(
        "the proof verifies, but its key was revoked at {}: {}",
        revoked.at,
        revoked.reason.escape_debug()
    )
}
