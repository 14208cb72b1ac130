//! Verifies a bundle on this machine with `aureole-verify`, and this user's parameters.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, bail, ensure};
use aureole_client::rest::Revocation;
use aureole_ir::CheckedCircuit;
use aureole_proof_file::Bytes;
use aureole_prover::{LARGE_KEY_CELLS, ParamsDir, key_cells, verifying_bytes};
use aureole_receipts::Digest;
use aureole_verify::{
    Cause, Options, Outcome, Parameters, PastaParams, Published, ReasonCode, Recipient,
};
use aureole_worker_engine::together;

use super::{BundleVerdict, NamedKeys, UNKNOWN_GROUP, UNKNOWN_KEY};
use crate::arguments::Verify;
use crate::bundle::{Bundle, Kzg, VERIFYING_KEY, of_each_input};
use crate::cache::{or_temporary, params_dir};
#[cfg(feature = "evm")]
use crate::commands::evm;
use crate::context::Context;
use crate::order::InputOrder;
use crate::{files, own_keys, print, progress};

/// The parameters in this user's cache.
struct UserParameters {
    /// What a folder says about its ceremony's parameters.
    made_with: Option<Kzg>,
    has_stored_key: bool,
}

/// Verifies each bundle. Only one is in memory at a time.
pub(super) fn judge(
    context: &Context,
    options: &Verify,
    keys: &NamedKeys,
) -> anyhow::Result<Vec<anyhow::Result<BundleVerdict>>> {
    let mut demands = Options::default();
    let has_scope = options.expect.iter().any(|it| it.name == "scope");
    let read = |path: &Path| match path.join("ballot.json") {
        // The folder's other files fit every vote of the group.
        ballot if !has_scope && ballot.is_file() => published(&ballot),
        _ => published(path),
    };
    demands.published = options.published.as_deref().map(read).transpose()?;
    demands.max_work = Some(options.max_work);
    let mut recipient = Recipient {
        expect: options.expect.clone(),
        one_of: options.one_of.clone(),
        log_keys: options.log_key.clone(),
        ..Recipient::default()
    };
    match keys {
        NamedKeys::Files(files) => demands.key_files = Some(files.clone()),
        _ => recipient.keys = keys.digests(),
    }
    let each = options.bundles.iter();
    Ok(each
        .map(|path| judge_one(context, &recipient, &demands, Bundle::read(path)?))
        .collect())
}

/// Reads a published file, or that of a folder.
pub(crate) fn published(path: &Path) -> anyhow::Result<Published> {
    let mut file = path.to_owned();
    if path.is_dir() {
        file.push("published.json");
        if !file.exists() {
            // Each member's path has the group's root and last index too.
            let mut entries = path.read_dir().into_iter().flatten().flatten();
            let member = entries.find(|it| it.file_name().as_encoded_bytes().starts_with(b"0x"));
            file = member.map_or(file, |it| it.path());
        }
    }
    let published = files::text(&file)?.parse::<Published>();
    published.with_context(|| print::foreign(file.display()))
}

/// Verifies a file or a folder. A key other than the expected one is an error, not a verdict.
fn judge_one(
    context: &Context,
    recipient: &Recipient,
    demands: &Options,
    mut bundle: Bundle,
) -> anyhow::Result<BundleVerdict> {
    let digest = Digest::of(&bundle.circuit).to_string();
    ensure!(
        digest == bundle.manifest.circuit_digest,
        "circuit.bin has the digest {digest}, bundle.json says {}",
        bundle.manifest.circuit_digest.escape_debug()
    );
    match &demands.key_files {
        // A folder's other files are compared by its own circuit, so that must be the key's.
        Some(keys) if bundle.file.is_none() => {
            let circuit = Digest::of(together::split(&bundle.circuit).1).to_string();
            let key = keys
                .iter()
                .find(|key| key.key_digest == bundle.manifest.key_digest);
            ensure!(
                key.is_none_or(|key| key.circuit_digest == circuit),
                "the bundle's circuit is not the one of the key file"
            );
        }
        Some(_) => {}
        None => ensure!(
            !bundle.is_small(),
            "this small proof file lacks its circuit: give the circuit's key file with --key FILE. The circuit's \
             author writes it with `aureole verifying-key export`"
        ),
    }
    let calldata_fault = bundle.calldata_fault()?;
    let parameters = UserParameters {
        made_with: bundle.manifest.kzg.clone(),
        has_stored_key: bundle.verifying_key.is_some(),
    };
    // A folder's stored key counts only if the user names its digest.
    let may_read = recipient.keys.is_some() && parameters.made_with.is_some();
    let stored = bundle.verifying_key.take().filter(|_| may_read);
    let unusable = || {
        format!(
            "{VERIFYING_KEY} cannot be used; without the file, the key is made from the circuit"
        )
    };
    let stored = stored.map(|key| hex::decode(key.trim_ascii()));
    let stored = stored.transpose().with_context(unusable)?;
    let reads_stored = stored.is_some();
    let mut file = bundle.into_file();
    if let Some(stored) = stored {
        file.verifying_key = Some(Bytes(stored));
    }
    let recipient = Recipient {
        #[cfg(feature = "evm")]
        ceremonies: evm::trusted_ceremonies(&file),
        ..recipient.clone()
    };

    let mut demands = demands.clone();
    demands.own_key =
        Some(file.key_digest.clone()).filter(|key| own_keys::has(&file.plugin, key, &file.proof.0));

    let spinner = progress::spinner(context.output, "verifying");
    let verdict = aureole_verify::verify_with(&file, &recipient, &demands, &parameters);
    spinner.finish_and_clear();
    let mut verdict = match verdict {
        Err(error @ aureole_verify::Error::Key(_)) if reads_stored => {
            return Err(error).with_context(unusable);
        }
        Err(error @ aureole_verify::Error::Work { needed, .. }) => {
            bail!("{error}: if you expect so large a circuit, give --max-work {needed}")
        }
        verdict => verdict?,
    };
    match &verdict.reason {
        Some(reason) if reason.code == ReasonCode::KeyDigest && reads_stored => {
            bail!("{}: it has another key digest", unusable())
        }
        Some(reason) if matches!(reason.code, ReasonCode::KeyDigest | ReasonCode::OtherKey) => {
            bail!("{}", reason.message)
        }
        Some(reason) if reason.code == ReasonCode::UnknownCeremony => bail!(
            "{}; to trust a ceremony, import its file with `aureole params import FILE --trust \
             FINGERPRINT`",
            reason.message
        ),
        _ => {}
    }
    if let Some(message) = calldata_fault.filter(|_| verdict.outcome != Outcome::Invalid) {
        let code = ReasonCode::Proof;
        verdict.outcome = Outcome::Invalid;
        verdict.reason = Some(aureole_verify::Reason { code, message });
    }

    let mut public_inputs = std::collections::BTreeMap::<String, Vec<String>>::new();
    for value in verdict.inputs.iter().flatten() {
        let joined = public_inputs.entry(value.name.clone()).or_default();
        joined.extend_from_slice(&value.hex);
    }
    let revoked = file.revoked.and_then(|revoked| {
        let (at, reason) = (revoked.at.parse().ok()?, revoked.reason);
        let key_digest = verdict.key_digest.clone();
        Some(Revocation {
            key_digest,
            reason,
            at,
        })
    });
    let unknown = verdict.ceremony.as_ref().filter(|ceremony| !ceremony.known);
    let reason = verdict.reason.as_ref();
    Ok(BundleVerdict {
        valid: verdict.holds(),
        revoked,
        reason: match verdict.outcome {
            Outcome::UnknownKey => Some(UNKNOWN_KEY.to_owned()),
            Outcome::NotCompared => Some(UNKNOWN_GROUP.to_owned()),
            _ => reason.map(|reason| reason.message.clone()),
        },
        forgeable: reason.is_some_and(|reason| reason.code == ReasonCode::Forgeable),
        trusted_ceremony: unknown.map(|ceremony| ceremony.name.clone()),
        plugin: None,
        claimed_plugin: file.plugin,
        key_digest: verdict.key_digest.clone(),
        together: of_each_input(&public_inputs, file.inputs),
        public_inputs,
        order: InputOrder::default(),
        verdict: Some(verdict),
        ..BundleVerdict::default()
    })
}

/// Refuses a verifying key that this machine cannot hold.
fn check_memory(needed: u64) -> anyhow::Result<()> {
    let there = aureole_worker_engine::memory_bytes();
    ensure!(
        needed <= there,
        "the circuit's verifying key needs about {needed} bytes of memory, this machine has {there}: use --on-node"
    );
    Ok(())
}

// === impl UserParameters ===

impl UserParameters {
    /// Checks that this machine can make the verifying key, and says if that takes long.
    fn announce_keygen(&self, circuit: &CheckedCircuit) -> anyhow::Result<()> {
        let needed = verifying_bytes(circuit.shape());
        check_memory(needed)?;
        if key_cells(circuit.shape()) >= LARGE_KEY_CELLS {
            let faster = match self.has_stored_key {
                true => "--key with a digest that you trust, or --on-node,",
                false => "--on-node",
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
}

impl Parameters for UserParameters {
    fn has_pasta(&self, k: u32) -> bool {
        params_dir().is_ok_and(|dir| ParamsDir::open(dir).is_ok_and(|it| !it.lacks(k..=k)))
    }

    fn pasta(&self, circuit: &CheckedCircuit) -> Result<Arc<PastaParams>, Cause> {
        self.announce_keygen(circuit)?;
        Ok(ParamsDir::open(or_temporary(params_dir())?)?.get(circuit.shape().k)?)
    }

    #[cfg(feature = "evm")]
    fn ceremony(&self, circuit: &CheckedCircuit) -> Result<Arc<aureole_kzg::Params>, Cause> {
        let lacking = "the proof is for Ethereum, and has neither a verifying key nor the digest of \
                       its ceremony's parameters: get it from the node again";
        let made_with = self.made_with.as_ref().ok_or(lacking)?;
        self.announce_keygen(circuit)?;
        Ok(evm::params_of_bundle(circuit, made_with)?)
    }

    #[cfg(feature = "evm")]
    fn admit_stored_key(&self, circuit: &CheckedCircuit) -> Result<(), Cause> {
        Ok(check_memory(evm::stored_key_bytes(circuit)?)?)
    }
}
