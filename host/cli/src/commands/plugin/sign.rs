//! `aureole plugin sign`: writes a component's signature into a file beside it.

use std::fs;
use std::path::PathBuf;

use anyhow::Context as _;
use aureole_ledger::Digest;
use clap::Args;
use serde_json::json;

use super::key;
use crate::artifact::signature;
use crate::context::Context;
use crate::print;

/// Sign a component, and write the signature to FILE.wasm.aureole-sig.
///
/// `plugin upload`, `plugin publish` and `apply` send the signature that is beside a component, so they need no
/// secret key.
#[derive(Debug, Args)]
pub(crate) struct Sign {
    /// The component, as `aureole plugin build` writes it
    #[arg(value_name = "FILE.wasm")]
    component: PathBuf,
    /// Key to sign with, made by `aureole plugin key new`
    #[arg(long, visible_alias = "signing-key", value_name = "FILE")]
    key: PathBuf,
}

/// Signs.
pub(super) fn run(context: &Context, options: &Sign) -> anyhow::Result<()> {
    let shown = options.component.display();
    let bytes = fs::read(&options.component).with_context(|| format!("could not read {shown}"))?;
    aureole_runtime::scan(&bytes, &aureole_runtime::Limits::default())
        .with_context(|| format!("{shown} is not a plugin's component"))?;
    let digest = Digest::of(&bytes);
    let signed = key::sign(&options.key, digest.as_bytes())?.to_string();
    let file = signature::path(&options.component);
    fs::write(&file, format!("{signed}\n"))
        .with_context(|| format!("could not write {}", file.display()))?;
    let file = file.display().to_string();
    let document = json!({"file": file, "digest": digest, "signature": signed});
    print::result(context.output, &document, |_| {
        print::line(format_args!("sha256     {digest}\nsignature  {file}"));
    })
}
