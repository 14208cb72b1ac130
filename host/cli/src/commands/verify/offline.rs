//! Verifies bundles on this machine with `aureole-verify`.

use std::borrow::Cow;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use aureole_client::rest::Revocation;
use aureole_proof_file::{Bytes, ProofFile};
use aureole_receipts::Digest;
use aureole_verify::{
    Error, Options, Outcome, Published, ReasonCode, Recipient, Request, Verdict, verify_many,
};
use aureole_worker_engine::together;
use rayon::prelude::*;

use super::user_parameters::{FolderKey, Loaded, UserParameters};
use super::{BundleVerdict, NamedKeys, UNKNOWN_KEY, batches};
use crate::arguments::Verify;
use crate::bundle::{self, Bundle, VERIFYING_KEY, of_each_input};
#[cfg(feature = "evm")]
use crate::commands::evm;
use crate::context::Context;
use crate::order::InputOrder;
use crate::{files, own_keys, print};

/// What the user demands of every bundle, and the parameters that were read so far.
struct Verifier {
    recipient: Recipient,
    demands: Options,
    loaded: Loaded,
}

/// A file or a folder that is ready for the verifier.
struct Opened {
    file: ProofFile,
    folder: FolderKey,
    /// Whether the file's verifying key is the one that its folder has stored.
    reads_stored: bool,
    calldata_fault: Option<String>,
}

/// Verifies the bundles as the caller takes their results. Only one batch of them is in memory at a time.
pub(super) fn judge(
    context: &Context,
    options: &Verify,
    keys: &NamedKeys,
) -> anyhow::Result<impl Iterator<Item = anyhow::Result<BundleVerdict>>> {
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
    let verifier = Verifier {
        recipient,
        demands,
        loaded: Loaded::default(),
    };
    let batches = batches::of(&options.bundles, context.output, "verifying");
    Ok(batches.flat_map(move |batch| verifier.judge(batch)))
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

// === impl Verifier ===

impl Verifier {
    fn judge(&self, paths: &[PathBuf]) -> Vec<anyhow::Result<BundleVerdict>> {
        let recipient = &self.recipient;
        let demands = &self.demands;
        let opened = paths.par_iter().map(|path| match path.is_file() {
            true => open_file(path, demands),
            false => open_folder(path, recipient, demands),
        });
        let opened = opened.collect::<Vec<_>>().into_iter();
        let opened = Vec::from_iter(opened.map(|one| self.refuse_damaged(one?)));

        let readable = Vec::from_iter(opened.iter().flatten());
        let alike = readable.chunk_by(|one, next| one.folder == next.folder);
        let mut results = Vec::from_iter(alike.flat_map(|alike| self.verify(alike))).into_iter();
        let each = opened.into_iter().map(|one| {
            let one = one?;
            explain(one, results.next().context("it got no verdict")?)
        });
        each.collect()
    }

    /// With a key file, the verifier does not unpack a file's circuit. One at a time here, because it may be huge.
    fn refuse_damaged(&self, opened: Opened) -> anyhow::Result<Opened> {
        if self.demands.key_files.is_some() && !opened.file.circuit.is_absent() {
            opened.file.circuit.bytes()?;
        }
        Ok(opened)
    }

    /// Verifies bundles that have the same [`FolderKey`].
    fn verify(&self, bundles: &[&Opened]) -> Vec<Result<Verdict, Error>> {
        let files = bundles.iter().map(|bundle| &bundle.file);
        let trusted = Vec::from_iter(files.clone().map(|file| self.trusted_for(file)));
        let requests = files
            .zip(&trusted)
            .map(|(file, (recipient, options))| Request {
                file,
                recipient,
                options,
            });
        let parameters = UserParameters {
            folder: &bundles[0].folder,
            loaded: &self.loaded,
        };
        verify_many(&Vec::from_iter(requests), &parameters)
    }

    /// Adds the file's ceremony and key to the user's demands, if this user has chosen them before.
    fn trusted_for(&self, file: &ProofFile) -> (Recipient, Cow<'_, Options>) {
        let recipient = Recipient {
            #[cfg(feature = "evm")]
            ceremonies: evm::trusted_ceremonies(file),
            ..self.recipient.clone()
        };
        let mut demands = Cow::Borrowed(&self.demands);
        // Beside key files no other key counts, and they are too large to copy for each bundle.
        if self.demands.key_files.is_none()
            && let Some(presentation) =
                own_keys::find(&file.plugin, &file.key_digest, &file.proof.0)
        {
            demands.to_mut().own_presentation = Some(presentation);
            demands.to_mut().own_key = Some(file.key_digest.clone());
        }
        (recipient, demands)
    }
}

fn open_file(path: &Path, demands: &Options) -> anyhow::Result<Opened> {
    let file = bundle::file::read_compressed(path)?;
    ensure!(
        demands.key_files.is_some() || !file.circuit.is_absent(),
        "this small proof file lacks its circuit: give the circuit's key file with --key FILE. The circuit's \
         author writes it with `aureole verifying-key export`"
    );
    Ok(Opened {
        file,
        folder: FolderKey::default(),
        reads_stored: false,
        calldata_fault: None,
    })
}

fn open_folder(path: &Path, recipient: &Recipient, demands: &Options) -> anyhow::Result<Opened> {
    let mut bundle = Bundle::read(path)?;
    let digest = Digest::of(&bundle.circuit).to_string();
    ensure!(
        digest == bundle.manifest.circuit_digest,
        "circuit.bin has the digest {digest}, bundle.json says {}",
        bundle.manifest.circuit_digest.escape_debug()
    );
    // A folder's other files are compared by its own circuit, so that must be the key's.
    let mut key_files = demands.key_files.iter().flatten();
    if let Some(key) = key_files.find(|key| key.key_digest == bundle.manifest.key_digest) {
        ensure!(
            key.circuit_digest == Digest::of(together::split(&bundle.circuit).1).to_string(),
            "the bundle's circuit is not the one of the key file"
        );
    }
    let calldata_fault = bundle.calldata_fault()?;
    let folder = FolderKey {
        made_with: bundle.manifest.kzg.clone(),
        has_stored_key: bundle.verifying_key.is_some(),
    };
    // A folder's stored key counts only if the user names its digest.
    let may_read = recipient.keys.is_some() && folder.made_with.is_some();
    let stored = bundle.verifying_key.take().filter(|_| may_read);
    let stored = stored.map(|key| hex::decode(key.trim_ascii()));
    let stored = stored.transpose().with_context(unusable)?;
    let reads_stored = stored.is_some();
    let mut file = bundle.into_file();
    if let Some(stored) = stored {
        file.verifying_key = Some(Bytes(stored));
    }
    Ok(Opened {
        file,
        folder,
        reads_stored,
        calldata_fault,
    })
}

fn unusable() -> String {
    format!("{VERIFYING_KEY} cannot be used; without the file, the key is made from the circuit")
}

/// Puts the verifier's result in the command's words. A key other than the expected one is an error, not a verdict.
fn explain(opened: Opened, result: Result<Verdict, Error>) -> anyhow::Result<BundleVerdict> {
    let Opened {
        file,
        reads_stored,
        calldata_fault,
        ..
    } = opened;
    let mut verdict = match result {
        Err(error @ Error::Key(_)) if reads_stored => {
            return Err(error).with_context(unusable);
        }
        Err(error @ Error::Work { needed, .. }) => {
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
            Outcome::NotCompared => {
                reason.map(|it| format!("{}, with --published, --expect or --one-of", it.message))
            }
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
