//! Verifies bundles on a node, with the node's own keys.
//!
//! A bundle names its circuit by digest, a node by id. So the node's circuit is looked up by the
//! bundle's plugin name and parameters, or by `--circuit`. Its bytes must equal those in the bundle.

use std::collections::{BTreeMap, btree_map::Entry};

use anyhow::{Context as _, ensure};
use aureole_client::Client;
use aureole_client::rest::{
    BATCH_PROOFS_MAX, Circuit, Elements, ProofClaim, PublicInputs, Verdict, VerifyBatchRequest,
    VerifyRequest,
};
use aureole_receipts::Digest;
use base64::{Engine as _, prelude::BASE64_STANDARD};

use super::{BundleVerdict, check_key};
use crate::arguments::Verify;
use crate::bundle::{Bundle, Manifest, of_each_input};
use crate::commands::{Context, circuit};
use crate::order::InputOrder;
use crate::progress;

/// What is asked of the node, by circuit: the places of the bundles, and their proofs.
type Claims = BTreeMap<String, Vec<(usize, ProofClaim)>>;

/// Has the node verify; proofs of one circuit go together.
pub(super) async fn judge(
    context: &Context,
    options: &Verify,
    bundles: Vec<Bundle>,
) -> anyhow::Result<Vec<BundleVerdict>> {
    let client = context.client()?;
    let mut circuits: BTreeMap<(String, Option<String>, Option<u32>), Circuit> = BTreeMap::new();
    let (mut claims, mut known) = (Claims::new(), Vec::new());
    for (place, mut bundle) in bundles.into_iter().enumerate() {
        let manifest = &bundle.manifest;
        let name = options.circuit.as_deref().unwrap_or(&manifest.plugin);
        // A circuit's id includes its parameters.
        let params = bundle.params.as_ref().filter(|_| !name.starts_with("cir_"));
        let inputs = bundle.inputs();
        let circuit =
            match circuits.entry((name.to_owned(), params.map(ToString::to_string), inputs)) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => {
                    let found = circuit::ready_for(context, name, params.cloned()).await?;
                    new.insert(circuit::together(context, found, inputs).await?)
                }
            };
        check_circuit(circuit, name, &bundle)?;
        check_key(&manifest.key_digest, options.key.as_deref())?;
        let calldata_fault = bundle.calldata_fault()?;
        let claim = ProofClaim {
            public_inputs: public_inputs(manifest),
            proof: BASE64_STANDARD.encode(&bundle.proof),
        };
        let of_circuit = claims.entry(circuit.id.clone()).or_default();
        of_circuit.push((place, claim));
        let forgeable = circuit.contract.as_ref().is_some_and(|cost| cost.forgeable);
        bundle.manifest.order = InputOrder::of_view(circuit);
        known.push((
            circuit.plugin.clone(),
            forgeable,
            bundle.manifest,
            calldata_fault,
            inputs,
        ));
    }
    let spinner = progress::spinner(context.output, "verifying on the node");
    let verdicts = ask(&client, claims).await?;
    spinner.finish_and_clear();
    let judged = known.into_iter().enumerate();
    let judged = judged.map(
        |(place, (plugin, forgeable, manifest, calldata_fault, inputs))| {
            let verdict = verdicts.get(&place);
            let verdict =
                verdict.context("the node returned fewer verdicts than proofs were sent")?;
            Ok(BundleVerdict {
                valid: verdict.valid && calldata_fault.is_none(),
                revoked: verdict.revoked.clone(),
                reason: verdict.reason.clone().or(calldata_fault),
                forgeable,
                trusted_ceremony: verdict.trusted_ceremony.clone(),
                plugin,
                claimed_plugin: manifest.plugin,
                key_digest: manifest.key_digest,
                order: manifest.order,
                together: of_each_input(&manifest.public_inputs, inputs),
                public_inputs: manifest.public_inputs,
                verdict: None,
            })
        },
    );
    judged.collect()
}

/// The verdicts by the places of the bundles.
async fn ask(client: &Client, claims: Claims) -> anyhow::Result<BTreeMap<usize, Verdict>> {
    let mut verdicts = BTreeMap::new();
    for (circuit, claims) in claims {
        for together in claims.chunks(BATCH_PROOFS_MAX as usize) {
            let told = match together {
                [(_, claim)] => {
                    let request = VerifyRequest {
                        circuit: circuit.clone(),
                        public_inputs: claim.public_inputs.clone(),
                        proof: claim.proof.clone(),
                    };
                    vec![client.verify(&request).await?]
                }
                claims => {
                    let request = VerifyBatchRequest {
                        circuit: circuit.clone(),
                        proofs: claims.iter().map(|(_, claim)| claim.clone()).collect(),
                    };
                    client.verify_batch(&request).await?.verdicts
                }
            };
            verdicts.extend(together.iter().map(|(place, _)| *place).zip(told));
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
    ensure!(
        has == digest,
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
    let ceremony = circuit.contract.as_ref().map(|cost| &*cost.params_digest);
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
