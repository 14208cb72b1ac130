//! `aureole plugin publish`: build, check, sign, upload.

mod hazards;

use std::path::PathBuf;

use anyhow::{Context as _, bail, ensure};
use aureole_audit::{Finding, Report};
use aureole_build::Locked;
use aureole_prover::K_MAX;
use aureole_runtime::Description;
use clap::Args;
use serde_json::Value;

use super::audit::{self, AuditFile, Auditor};
use super::check::{Findings, steps};
use super::examples::{Example, Expectation};
use super::source::{self, Source};
use super::{examples, key, registry};
use crate::artifact::{Artifact, signature};
use crate::context::Context;
use crate::host::{Host, Schemas, failure};
use crate::workbench::Purpose;
use crate::{print, progress};

/// Build and check a plugin, then upload it to a node or an OCI registry.
///
/// Nothing is sent if the check refuses the plugin, if a short search forges a proof or cannot run, or if the
/// plugin has an unsound gadget or an undeclared accumulator. `audit.toml` can accept all but the first. The
/// search's other findings are warnings. With --signing-key the component's digest is signed, and the
/// node shows who published the plugin; a node may take plugins of trusted signers only.
#[derive(Debug, Args)]
pub(crate) struct Publish {
    #[command(flatten)]
    source: Source,
    /// Folder of the crate with the examples and `audit.toml`, where PATH is a component's file
    #[arg(long, value_name = "DIR", default_value = ".")]
    examples: PathBuf,
    /// JSON file with a good input for the search, beside the examples; may be repeated
    #[arg(long = "input", value_name = "FILE")]
    inputs: Vec<PathBuf>,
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
    let Source { sdk, chain, .. } = &options.source;
    let (bytes, unsound) = match options.source.folder() {
        Some(folder) => {
            let built = source::build(folder, sdk.as_deref(), *chain, Locked::No)?;
            (built.component.bytes, built.unsound)
        }
        None => {
            let bytes = options.source.component()?;
            let unsound = hazards::gadgets_in(&bytes);
            (bytes, unsound)
        }
    };
    // The node says itself which k it takes.
    let host = Host::open(bytes.clone(), K_MAX, Purpose::Trial).await?;
    let spinner = progress::spinner(context.output, "checking");
    let mut findings = Findings::default();
    let description = steps(&host, None, &mut findings).await;
    spinner.finish_and_clear();
    let Some(description) = description else {
        bail!(findings.refusal());
    };
    let searched = search(context, options, &host, &description, &unsound).await;
    searched.context("the plugin was not published")?;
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
        let document = serde_json::json!({
            "name": name, "version": version, "source": source, "digest": digest, "key_digest": findings.key_digest,
        });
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

/// Fails if the plugin's proofs can be forged, or if the search for a forgery cannot run. Other findings are warnings.
async fn search(
    context: &Context,
    options: &Publish,
    host: &Host,
    description: &Description,
    unsound: &[String],
) -> anyhow::Result<()> {
    let folder = options.source.folder().unwrap_or(&options.examples);
    let file = AuditFile::read(folder)?;
    let given = options
        .inputs
        .iter()
        .map(|file| Example::of_file(file, None));
    let all = [
        given.collect::<anyhow::Result<_>>()?,
        audit::examples_in(folder)?,
        examples::of_plugin(description),
    ];
    let mut circuits = audit::by_params(all.concat(), description)?;
    let defaults = description.default_params.clone();
    let defaults = defaults.filter(|it| circuits.iter().all(|(params, _)| params != it));
    circuits.extend(defaults.map(|it| (it, Vec::new())));
    let mut auditor = Auditor {
        context,
        host,
        schemas: &Schemas::compile(description).map_err(failure)?,
        description,
        accepted: &file.accepted,
        time: Some(audit::SHORT_TIME),
        persists: false,
        reveal: false,
        folder,
    };
    let (mut reports, mut known) = (Vec::new(), Report::default());
    known.findings = hazards::of_gadgets(unsound);
    let mut every = circuits.iter().flat_map(|(_, examples)| examples);
    if every.all(|it| it.expect == Expectation::Impossible) {
        known.findings.push(hazards::of_no_example());
    }
    for (params, examples) in circuits {
        let recording = host.recording(params).await.map_err(failure)?;
        auditor.check_layouts(&recording, &examples).await?;
        if !examples.is_empty() {
            // On a slow machine, the time can end before the search for a forgery begins. That is no search.
            let mut report = loop {
                let searched = auditor.search(&recording, &examples).await;
                let report = searched
                    .context("the search for a forged proof failed: see `aureole plugin test`")?;
                let cannot = report
                    .findings
                    .iter()
                    .any(|it| it.rule == Finding::NOT_SEARCHED);
                if report.finished || report.has_asked || cannot {
                    break report;
                }
                auditor.time = auditor.time.map(|time| 4 * time);
            };
            file.accepted.apply(&recording.params, &mut report);
            reports.push(report);
        }
        let found = hazards::of_accumulator(host, auditor.schemas, &recording, &examples);
        known.findings.extend(found.await?);
    }
    file.accepted.apply(&Value::Null, &mut known);

    // Before the merge, in which a finding with more places replaces one with a forgery.
    let open = reports.iter().flat_map(Report::open);
    let forged = Vec::from_iter(
        open.filter(|it| it.forgery().is_some())
            .map(ToString::to_string),
    );
    ensure!(
        forged.is_empty(),
        "a proof can be forged:\n{}\nMend the circuit. If a forgery is harmless, accept it with `aureole plugin fuzz \
         --accept WORDS --reason TEXT`, or remove the impossible example that it is about",
        forged.join("\n")
    );
    let skipped = reports
        .iter()
        .flat_map(Report::open)
        .filter(|it| it.rule == Finding::NOT_SEARCHED);
    let skipped = skipped.map(|it| format!("{it}\nTo publish without that search, use `aureole plugin fuzz --accept WORDS --reason TEXT`"));
    let mut unaccepted = Vec::from_iter(known.open().map(hazards::explain).chain(skipped));
    unaccepted.dedup();
    ensure!(unaccepted.is_empty(), "{}", unaccepted.join("\n"));

    let report = audit::merged(reports);
    for finding in report.open() {
        print::remark(format_args!("warning: {finding}"));
    }
    if report.open().next().is_some() {
        print::remark(
            "warning: the circuit may lack a constraint, and a published version cannot be replaced: see `aureole plugin fuzz`",
        );
    }
    Ok(())
}
