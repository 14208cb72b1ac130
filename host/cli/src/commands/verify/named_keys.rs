//! The keys that `--key` and `--key-name` name.

use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use aureole_client::rest::VerifyingKeyVersion;
use aureole_proof_file::{KeyFile, limits::KEY_FILE_BYTES_MAX};
use aureole_verify::{Outcome, Reason, ReasonCode};

use super::BundleVerdict;
use crate::arguments::Verify;
use crate::bundle::read_bounded;
use crate::context::Context;
use crate::print;

/// The keys that count in place of the first-party ones and the user's own.
pub(super) enum NamedKeys {
    None,
    Digests(Vec<String>),
    Files(Vec<KeyFile>),
    /// The versions of a published name, newest first.
    Published(Vec<VerifyingKeyVersion>),
}

impl NamedKeys {
    pub(super) async fn read(context: &Context, options: &Verify) -> anyhow::Result<Self> {
        if let Some(name) = &options.key_name {
            return published(context, name).await;
        }
        let (mut digests, mut files) = (Vec::new(), Vec::new());
        for argument in &options.key {
            // 64 hex digits are always a digest, so that a sender's file of that name cannot stand in for it.
            let parts = argument.split(',').map(str::trim);
            if parts.clone().any(is_digest) {
                for part in parts {
                    ensure!(
                        is_digest(part),
                        "`{}` in the list of --key is not a digest: write 64 hex digits between the commas",
                        part.escape_debug()
                    );
                    digests.push(part.to_ascii_lowercase());
                }
            } else {
                files.push(key_file(Path::new(argument))?);
            }
        }
        Ok(match (digests.is_empty(), files.is_empty()) {
            (true, true) => Self::None,
            (false, true) => Self::Digests(digests),
            (true, false) => Self::Files(files),
            (false, false) => bail!(
                "give digests or key files with --key, and not both: a digest does not vouch for all of a key file"
            ),
        })
    }

    /// The digests of the keys, if the user has named any.
    pub(super) fn digests(&self) -> Option<Vec<String>> {
        Some(match self {
            Self::None => return None,
            Self::Digests(digests) => digests.clone(),
            Self::Files(files) => files.iter().map(|file| file.key_digest.clone()).collect(),
            Self::Published(versions) => versions
                .iter()
                .map(|version| version.key_digest.clone())
                .collect(),
        })
    }

    /// Adds what the node has said of a published key: its version, and a revocation that the file may hide.
    pub(super) fn complete(&self, judged: &mut BundleVerdict) {
        let Self::Published(versions) = self else {
            return;
        };
        let Some(version) = versions
            .iter()
            .find(|version| version.key_digest == judged.key_digest)
        else {
            return;
        };
        judged.key_version = Some(version.version);
        let Some(revoked) = &version.revoked else {
            return;
        };
        judged.revoked = Some(revoked.clone());
        if !judged.valid {
            return;
        }
        let message = format!(
            "the proof verifies, but its key is revoked: {}",
            revoked.reason
        );
        judged.valid = false;
        judged.reason = Some(message.clone());
        if let Some(verdict) = &mut judged.verdict {
            let code = ReasonCode::Revoked;
            verdict.outcome = Outcome::Invalid;
            verdict.reason = Some(Reason { code, message });
        }
    }
}

fn is_digest(text: &str) -> bool {
    text.len() == 64 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn key_file(path: &Path) -> anyhow::Result<KeyFile> {
    ensure!(
        path.exists(),
        "the key that you named is not a digest, and no file has that name: write its 64 hex digits or the path of a \
         key file, or give a published name with --key-name"
    );
    let key = KeyFile::read(&read_bounded(path, KEY_FILE_BYTES_MAX as u64)?);
    key.with_context(|| print::foreign(path.display()))
}

async fn published(context: &Context, name: &str) -> anyhow::Result<NamedKeys> {
    let client = context.client()?;
    let published = client.verifying_key(name).await?;
    // An administrator also finds other tenants' names, and any tenant can publish any circuit.
    ensure!(
        published.tenant == client.me().await?.tenant,
        "your tenant has published no key under `{}`: publish one, or give the digests with --key",
        name.escape_debug()
    );
    for revoked in published
        .versions
        .iter()
        .flat_map(|version| &version.revoked)
    {
        crate::own_keys::forget(&revoked.key_digest)?;
    }
    Ok(NamedKeys::Published(published.versions))
}
