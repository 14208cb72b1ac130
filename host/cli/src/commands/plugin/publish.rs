//! `aureole plugin publish`: build, check, sign, upload.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use anyhow::bail;
use aureole_prover::K_MAX;
use aureole_runtime::Description;
use clap::Args;

use super::audit::{self, AuditFile, Auditor};
use super::check::{Findings, steps};
use super::source::Source;
use super::{examples, key, registry};
use crate::artifact::{Artifact, signature};
use crate::commands::Context;
use crate::host::{Host, Schemas, failure};
use crate::workbench::Purpose;
use crate::{print, progress};

/// Build and check a plugin, then upload it to a node or an OCI registry.
///
/// Nothing is sent that the check refuses. A short search for missing constraints warns of what it
/// finds. With --signing-key the component's digest is signed, and the
/// node shows who published the plugin; a node may take plugins of trusted signers only.
#[derive(Debug, Args)]
pub(crate) struct Publish {
    #[command(flatten)]
    source: Source,
    /// Key to sign with, made by `aureole plugin key new` [default: send the signature beside FILE.wasm, if any]
    #[arg(long, visible_alias = "signing-key", value_name = "FILE")]
    key: Option<PathBuf>,
    /// Push to `oci://REGISTRY/REPOSITORY[:TAG]` in place of a node, with docker's credentials. The default tag is
    /// the plugin's version
    #[cfg(feature = "oci")]
    #[arg(long, value_name = "ADDRESS")]
    to: Option<String>,
}

/// Publishes.
pub(super) async fn run(context: &Context, options: &Publish) -> anyhow::Result<()> {
    #[cfg(feature = "oci")]
    let to = options.to.as_deref().map(str::parse).transpose()?;
    let bytes = options.source.component()?;
    // The node says itself which k it takes.
    let host = Host::open(bytes.clone(), K_MAX, Purpose::Trial).await?;
    let spinner = progress::spinner(context.output, "checking");
    let mut findings = Findings::default();
    let description = steps(&host, None, &mut findings).await;
    spinner.finish_and_clear();
    let Some(description) = description else {
        bail!(findings.refusal());
    };
    search(context, options, &host, &description).await?;
    let signature = match &options.key {
        Some(file) => Some(key::sign(file, host.component().as_bytes())?),
        None => signature::beside(&options.source.path)?,
    };
    let digest = aureole_ledger::Digest::of(&bytes);
    signature
        .iter()
        .try_for_each(|it| signature::check(it, &digest))?;
    let artifact = Artifact {
        component: bytes,
        signature,
    };
    #[cfg(feature = "oci")]
    if let Some(to) = to {
        use crate::artifact::oci;
        let (name, version) = (&description.name, &description.version);
        let pushed = oci::push(to, artifact, name, version).await;
        let source = pushed.map_err(|error| error.context("could not push the plugin"))?;
        let document = serde_json::json!({"name": name, "version": version, "source": source, "digest": digest});
        return print::result(context.output, &document, |_| {
            print::remark(format_args!(
                "pushed {name}@{version}; `aureole apply` installs it with this entry"
            ));
            print::line(format_args!(
                "[[plugin]]\nsource = \"{source}\"\nsha256 = \"{digest}\""
            ));
        });
    }
    let name = format!("{}@{}", description.name, description.version);
    registry::send(context, artifact, &name).await
}

/// Shows what a short search for missing constraints finds. Only different layouts of key and witness are an error.
async fn search(
    context: &Context,
    options: &Publish,
    host: &Host,
    description: &Description,
) -> anyhow::Result<()> {
    let warn = |text: &dyn Display| print::remark(format_args!("warning: {text}"));
    let failed = |error: anyhow::Error| {
        warn(&format!(
            "the search for missing constraints failed: {error:#}"
        ))
    };
    let folder = options.source.folder();
    let read = || {
        let all = [
            audit::examples_in(folder)?,
            examples::of_plugin(description),
        ]
        .concat();
        anyhow::Ok((
            AuditFile::read(folder.unwrap_or(Path::new(".")))?,
            audit::by_params(all, description)?,
        ))
    };
    let Ok((file, circuits)) = read().map_err(failed) else {
        return Ok(());
    };
    let auditor = Auditor {
        context,
        host,
        schemas: &Schemas::compile(description).map_err(failure)?,
        description,
        accepted: &file.accepted,
        time: Some(audit::SHORT_TIME),
        reveal: false,
    };
    let mut reports = Vec::new();
    for (params, examples) in circuits {
        let Ok(recording) = host
            .recording(params)
            .await
            .map_err(failure)
            .map_err(failed)
        else {
            continue;
        };
        auditor.check_layouts(&recording, &examples).await?;
        if let Ok(mut report) = auditor.search(&recording, &examples).await.map_err(failed) {
            file.accepted.apply(&recording.params, &mut report);
            reports.push(report);
        }
    }
    let report = audit::merged(reports);
    report.open().for_each(|it| warn(it));
    if report.open().next().is_some() {
        warn(
            &"the circuit may lack a constraint, and a published version cannot be replaced: see `aureole plugin fuzz`",
        );
    }
    Ok(())
}
