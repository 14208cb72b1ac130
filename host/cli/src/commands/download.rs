//! `aureole plugin download` and `aureole circuit setup`: save the files with which a browser proves.

use std::path::Path;

use anyhow::Context as _;
use aureole_receipts::Digest;
use serde_json::json;

use crate::context::Context;
use crate::print;

pub(super) async fn component(context: &Context, plugin: &str, out: &Path) -> anyhow::Result<()> {
    save(context, &context.client()?.component(plugin).await?, out)
}

pub(super) async fn setup(context: &Context, circuit: &str, out: &Path) -> anyhow::Result<()> {
    save(
        context,
        &context.client()?.circuit_setup(circuit).await?,
        out,
    )
}

/// Writes the file, and prints its digest as `sha256sum` does.
fn save(context: &Context, bytes: &[u8], out: &Path) -> anyhow::Result<()> {
    let (digest, file) = (Digest::of(bytes), out.display().to_string());
    std::fs::write(out, bytes).with_context(|| format!("could not write {file}"))?;
    let document = json!({"file": file, "digest": digest, "bytes": bytes.len()});
    print::result(context.output, &document, |_| {
        print::line(format_args!("{digest}  {file}"))
    })
}
