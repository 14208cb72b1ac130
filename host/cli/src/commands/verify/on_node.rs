//! Verifies bundles on a node, with the node's own keys.
//!
//! A bundle names its circuit by digest, a node by id. So the node's circuit is looked up by the
//! bundle's plugin name and parameters, or by `--circuit`. Its bytes must equal those in the bundle.
//! A sender can name any plugin that the user's tenant sees, so the user must have chosen the key here too.

use std::collections::{BTreeMap, btree_map::Entry};
use std::path::Path;

use anyhow::{Context as _, ensure};
use aureole_client::Client;
use aureole_client::rest::{
    BATCH_PROOFS_MAX, Circuit, Elements, ProofClaim, PublicInputs, Verdict, VerifyBatchRequest,
    VerifyRequest,
};
use aureole_proof_file::{Compared, Comparisons};
use aureole_receipts::Digest;
use aureole_verify::{KnownPlugin, known_plugins};
use aureole_worker_engine::together;
use base64::{Engine as _, prelude::BASE64_STANDARD};

use super::{BundleVerdict, UNKNOWN_KEY};
use crate::arguments::Verify;
use crate::bundle::{Bundle, Manifest, of_each_input};
use crate::commands::circuit;
use crate::context::Context;
use crate::order::InputOrder;
use crate::own_keys::{self, PluginKey};
use crate::{progress, statement};

/// What is asked of the node, by circuit: the places of the bundles, and their proofs.
type Claims = BTreeMap<String, Vec<(usize, ProofClaim)>>;

/// The node's circuits with the comparisons that they need, by name, parameters and number of inputs.
type Circuits = BTreeMap<(String, Option<String>, Option<u32>), (Circuit, Comparisons)>;

/// Has the node verify; proofs of one circuit go together.
pub(super) async fn judge(
    context: &Context,
    options: &Verify,
    keys: Option<&[String]>,
) -> anyhow::Result<Vec<anyhow::Result<BundleVerdict>>> {
    let client = context.client()?;
    let (mut circuits, mut claims, mut prepared) = (Circuits::new(), Claims::new(), Vec::new());
    for (place, path) in options.bundles.iter().enumerate() {
        let one = of_bundle(prepare(context, options, keys, path, &mut circuits).await)?;
        prepared.push(one.map(|(circuit, claim, known)| {
            claims.entry(circuit).or_default().push((place, claim));
            known
        }));
    }
    let spinner = progress::spinner(context.output, "verifying on the node");
    let mut verdicts = ask(&client, claims).await?;
    spinner.finish_and_clear();
    let judged = prepared.into_iter().enumerate().map(|(place, known)| {
        let (known, verdict) = (known?, verdicts.remove(&place));
        let verdict =
            verdict.context("the node returned fewer verdicts than proofs were sent")??;
        Ok(BundleVerdict {
            valid: verdict.valid && known.reason.is_none(),
            is_senders_choice: verdict.valid && known.is_senders_choice,
            revoked: verdict.revoked,
            reason: verdict.reason.or(known.reason),
            trusted_ceremony: verdict.trusted_ceremony,
            ..known
        })
    });
    Ok(judged.collect())
}

/// Keeps an error as one bundle's result, unless the node is unreachable or refuses the API key.
fn of_bundle<T>(result: anyhow::Result<T>) -> anyhow::Result<anyhow::Result<T>> {
    let ends_all =
        |error: &aureole_client::Error| error.problem().is_none_or(|it| it.status() == 401);
    match result {
        Err(error) if error.downcast_ref().is_some_and(ends_all) => Err(error),
        result => Ok(result),
    }
}

/// Reads a bundle. Returns its circuit's id, the question for the node, and the rest of its verdict.
async fn prepare(
    context: &Context,
    options: &Verify,
    keys: Option<&[String]>,
    path: &Path,
    circuits: &mut Circuits,
) -> anyhow::Result<(String, ProofClaim, BundleVerdict)> {
    let bundle = Bundle::read(path)?;
    let manifest = &bundle.manifest;
    let name = options.circuit.as_deref().unwrap_or(&manifest.plugin);
    // A circuit's id includes its parameters.
    let params = bundle.params.as_ref().filter(|_| !name.starts_with("cir_"));
    let inputs = bundle.inputs();
    let (circuit, demanded) =
        match circuits.entry((name.to_owned(), params.map(ToString::to_string), inputs)) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => {
                let found = circuit::ready_for(context, name, params.cloned()).await?;
                let demanded = comparisons(context, &found).await?;
                new.insert((circuit::together(context, found, inputs).await?, demanded))
            }
        };
    check_circuit(circuit, name, &bundle)?;
    if let Some(keys) = keys {
        let which = if keys.len() == 1 {
            "the one"
        } else {
            "one of those"
        };
        let key = &manifest.key_digest;
        ensure!(
            keys.contains(key),
            "the bundle's key is {key}, not {which} asked for"
        );
    }
    let claim = ProofClaim {
        public_inputs: public_inputs(manifest),
        proof: BASE64_STANDARD.encode(&bundle.proof),
    };
    let has_unknown_key = keys.is_none()
        && !is_chosen(circuit, &bundle)
        && !is_named(context, options, circuit).await;
    let unknown = has_unknown_key
        .then(|| format!("{UNKNOWN_KEY}, or give the id of the node's circuit with --circuit"));
    let declared = bundle.file.iter().map(|file| &file.presentation.compare);
    let open = declared
        .chain([&*demanded])
        .find_map(|it| it.unmet(&Compared::default()));
    let unknown = unknown
        .or(open.map(|why| format!("{why}, with --published or --expect in place of --on-node")));
    let known = BundleVerdict {
        is_senders_choice: unknown.is_some(),
        reason: bundle.calldata_fault()?.or(unknown),
        forgeable: circuit.is_forgeable(),
        plugin: circuit.plugin.clone(),
        order: InputOrder::of_view(circuit),
        together: of_each_input(&manifest.public_inputs, inputs),
        claimed_plugin: bundle.manifest.plugin,
        key_digest: bundle.manifest.key_digest,
        public_inputs: bundle.manifest.public_inputs,
        ..BundleVerdict::default()
    };
    Ok((circuit.id.clone(), claim, known))
}

/// Whether `--circuit` chooses this key. A plugin's name stands for its default parameters, because others come from
/// the bundle. A first-party name stands for Aureole's own plugin.
async fn is_named(context: &Context, options: &Verify, found: &Circuit) -> bool {
    match options.circuit.as_deref() {
        Some(id) if id.starts_with("cir_") => true,
        Some(plugin) if !own_keys::has_first_party_name(plugin) => {
            let default = circuit::ready_for(context, plugin, None).await;
            default.is_ok_and(|it| it.key_digest == found.key_digest)
        }
        _ => false,
    }
}

/// Whether the node's circuit, which is the bundle's too, is first-party or one of the user's own.
fn is_chosen(circuit: &Circuit, bundle: &Bundle) -> bool {
    let key = PluginKey {
        plugin: circuit.plugin.as_deref().unwrap_or_default(),
        component_digest: &circuit.component,
        circuit_digest: &circuit_digest(circuit, bundle),
        key_digest: &bundle.manifest.key_digest,
    };
    key.is_first_party() || own_keys::find(key.plugin, key.key_digest, &bundle.proof).is_some()
}

/// The comparisons that the proofs of a node's circuit need.
async fn comparisons(context: &Context, circuit: &Circuit) -> anyhow::Result<Comparisons> {
    let has_circuit = |it: &&KnownPlugin| {
        it.circuits
            .iter()
            .any(|it| Some(&it.circuit) == circuit.circuit_digest.as_ref())
    };
    let known = known_plugins().iter().find(has_circuit);
    let name = known
        .map(|it| it.name.as_str())
        .or_else(|| circuit.plugin.as_deref()?.split('@').next());
    let has_input = |name: &str| circuit.public_inputs.iter().any(|it| it.name == name);
    let first_party = Comparisons::of_first_party(name.unwrap_or_default(), has_input);
    match first_party.is_empty() && known.is_none() {
        true => Ok(statement::presentation(&context.client()?, circuit)
            .await?
            .compare),
        false => Ok(first_party),
    }
}

/// The digest of the bundle's circuit for one input. A small file has only the node's word for it.
fn circuit_digest(circuit: &Circuit, bundle: &Bundle) -> String {
    match bundle.is_small() {
        true => circuit.circuit_digest.clone().unwrap_or_default(),
        false => Digest::of(together::split(&bundle.circuit).1).to_string(),
    }
}

/// The verdicts by the places of the bundles.
async fn ask(
    client: &Client,
    claims: Claims,
) -> anyhow::Result<BTreeMap<usize, anyhow::Result<Verdict>>> {
    let mut verdicts = BTreeMap::new();
    for (circuit, claims) in claims {
        for batch in claims.chunks(BATCH_PROOFS_MAX as usize) {
            if batch.len() > 1 {
                let request = VerifyBatchRequest {
                    circuit: circuit.clone(),
                    proofs: batch.iter().map(|(_, claim)| claim.clone()).collect(),
                };
                // The node refuses a whole batch for one malformed claim. Each then goes alone.
                if let Ok(told) =
                    of_bundle(client.verify_batch(&request).await.map_err(Into::into))?
                {
                    let places = batch.iter().map(|(place, _)| *place);
                    verdicts.extend(places.zip(told.verdicts.into_iter().map(Ok)));
                    continue;
                }
            }
            for (place, claim) in batch {
                let request = VerifyRequest {
                    circuit: circuit.clone(),
                    public_inputs: claim.public_inputs.clone(),
                    proof: claim.proof.clone(),
                };
                let told = client.verify(&request).await.map_err(Into::into);
                verdicts.insert(*place, of_bundle(told)?);
            }
        }
    }
    Ok(verdicts)
}

/// Refuses a circuit of the node that is not the bundle's, byte for byte, under the same key.
fn check_circuit(circuit: &Circuit, name: &str, bundle: &Bundle) -> anyhow::Result<()> {
    let manifest = &bundle.manifest;
    let digest = Digest::of(&bundle.circuit).to_string();
    ensure!(
        digest == manifest.circuit_digest,
        "circuit.bin has the digest {digest}, bundle.json says {}",
        manifest.circuit_digest.escape_debug()
    );
    let has = circuit.circuit_digest.as_deref().unwrap_or("none");
    // The key's digest covers the circuit that a small file lacks.
    ensure!(
        has == digest || bundle.is_small(),
        "the node's circuit of `{}` has the digest {has}, the bundle's {digest}: name the circuit \
         with --circuit",
        name.escape_debug()
    );
    let key = circuit.key_digest.as_deref().unwrap_or("none");
    ensure!(
        key == manifest.key_digest,
        "the node's key of the circuit is {key}, bundle.json says {}",
        manifest.key_digest.escape_debug()
    );
    let ceremony = circuit.params_digest();
    let claimed = manifest.kzg.as_ref().map(|kzg| &*kzg.params_digest);
    // A file does not name the parameters: the key's digest covers them.
    ensure!(
        ceremony == claimed || bundle.file.is_some(),
        "the node's key was made with the ceremony's parameters {}, bundle.json says {}",
        ceremony.unwrap_or("none"),
        claimed.unwrap_or("none").escape_debug()
    );
    Ok(())
}

/// The public inputs as the API writes them.
fn public_inputs(manifest: &Manifest) -> PublicInputs {
    let named = manifest.public_inputs.iter().map(|(name, values)| {
        let elements = match values.as_slice() {
            [one] => Elements::One(one.clone()),
            many => Elements::Many(many.to_vec()),
        };
        (name.clone(), elements)
    });
    named.collect()
}
