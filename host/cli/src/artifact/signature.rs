//! A signature as a file beside its component: one line, with the text of the upload's header.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use aureole_client::rest::ComponentSignature;
use aureole_ledger::Digest;
use ed25519_dalek::{Signature, VerifyingKey};

use crate::files;

/// The signature's file for a component. cosign and GnuPG already use `.sig` for their own formats.
pub(crate) fn path(component: &Path) -> PathBuf {
    component.with_added_extension("aureole-sig")
}

/// Reads the signature beside a component, if there is one.
pub(crate) fn beside(component: &Path) -> anyhow::Result<Option<ComponentSignature>> {
    let file = path(component);
    file.exists().then(|| read(&file)).transpose()
}

/// Reads a signature's file.
pub(crate) fn read(file: &Path) -> anyhow::Result<ComponentSignature> {
    let parsed = files::text(file)?.trim().parse();
    parsed.with_context(|| format!("{} is not a signature", file.display()))
}

/// Refuses a signature of other bytes. Only a node knows whether it trusts the signer.
pub(crate) fn check(signed: &ComponentSignature, component: &Digest) -> anyhow::Result<()> {
    let message = ComponentSignature::message(component.as_bytes());
    VerifyingKey::from_bytes(&signed.signer)
        .and_then(|key| key.verify_strict(&message, &Signature::from_bytes(&signed.signature)))
        .ok()
        .with_context(|| {
            format!("the signature does not match the component {component}: sign it again with `aureole plugin sign`")
        })
}
