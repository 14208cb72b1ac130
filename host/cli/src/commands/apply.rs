//! `aureole apply`: makes a cluster match a file, entry by entry, and reports each entry.
//!
//! Each entry reads the cluster first, and writes only what differs. So a run can be repeated at any point.
//!
//! A new version is uploaded on standby. Its name moves after its circuits are ready, and old versions are retired
//! last. So callers of a name see no gap, wherever a run fails or is killed.

#[cfg(feature = "evm")]
mod ceremony;
mod file;
mod impact;
mod name;
mod plugin;
mod required;
mod tenant;
mod trial;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use aureole_client::rest::{Me, Role};
use aureole_client::{Client, Error};
use clap::Args;
use serde_json::{Map, Value, json};

use self::plugin::Version;
use crate::context::Context;
use crate::duration::duration;
use crate::output::Output;
use crate::{print, progress};

/// The pause before a cluster that is unavailable is asked again: about one election.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Make a cluster match a file of tenants, plugins, circuits and ceremonies.
///
/// Everything that the file does not mention stays as it is, and a second run changes nothing. A failed entry does
/// not stop the others, but a plugin's name moves and its old versions are retired only after its new version is
/// ready. Exits 1 if any entry failed.
#[derive(Debug, Args)]
pub(crate) struct Apply {
    /// TOML file; its relative paths start at its own folder. `-` reads standard input
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Show the changes without making them. New files are still fetched and checked, and plugins run in a local sandbox
    #[arg(long)]
    dry_run: bool,
    /// How long to wait for a cluster that is starting or unavailable, such as 10m
    #[arg(long, value_name = "TIME", default_value = "0s", value_parser = duration)]
    wait: Duration,
    /// Time limit for each entry
    #[arg(long, value_name = "TIME", default_value = "30m", value_parser = duration)]
    timeout: Duration,
    /// One coordinator's folder of public parameters; only new ceremonies need it
    #[cfg(feature = "evm")]
    #[arg(long, value_name = "DIR")]
    params_dir: Option<PathBuf>,
}

/// The differences between an entry and the cluster, each in a few words. A dry run only finds them.
type Changes = Vec<String>;

/// What every entry needs.
struct Run {
    client: Client,
    options: Apply,
    output: Output,
    file: file::Declared,
    /// The caller, before any change.
    me: Me,
    /// What the current entry reports besides its changes.
    notes: RefCell<Notes>,
    /// The documents of the finished entries.
    entries: RefCell<Vec<Value>>,
}

#[derive(Default)]
struct Notes {
    /// The name and version that the entry's digest stands for.
    plugin: Option<String>,
    /// The digest of the circuit's verifying key, or of the plugin's default circuit's.
    key_digest: Option<String>,
    /// What a name's move means for its callers, as further fields of the entry.
    impact: Map<String, Value>,
    warnings: Vec<String>,
}

/// Applies the file. Tenants and ceremonies come first, because plugins and circuits refer to them.
pub(super) async fn run(context: &Context, options: Apply) -> anyhow::Result<ExitCode> {
    let run = Run::open(context, options).await?;
    for it in &run.file.tenant {
        let apply = async || tenant::apply(&run, it).await;
        run.entry("tenant", it.name.to_string(), apply).await;
    }
    for it in &run.file.ceremony {
        let name = format!("{} k={}", it.name, it.k);
        #[cfg(feature = "evm")]
        let import = async || ceremony::apply(&run, it).await;
        #[cfg(not(feature = "evm"))]
        let import = async || anyhow::bail!("this build of aureole lacks the feature `evm`");
        run.entry("ceremony", name, import).await;
    }
    let mut versions = Vec::new();
    for it in run.file.plugin.iter().filter(|it| !it.retired) {
        let version = install(&run, it, &versions).await;
        versions.push(version);
    }
    let names: BTreeSet<_> = versions.iter().filter_map(Version::name).collect();
    for name in names {
        let settle = async || name::settle(&run, name, &versions).await;
        run.entry(name::KIND, name.to_owned(), settle).await;
    }
    for it in run.file.plugin.iter().filter(|it| it.retired) {
        let retire = async || plugin::retire(&run, it, &versions).await;
        run.entry("plugin", it.source.to_string(), retire).await;
    }
    let entries = run.entries.take();
    let [changed, unchanged, failed] = [run.changed(), "unchanged", "failed"]
        .map(|status| entries.iter().filter(|it| it["status"] == status).count());
    print::result(run.output, &json!({"entries": entries}), |_| {
        print::line(format_args!(
            "{changed} {}, {unchanged} unchanged, {failed} failed",
            run.changed()
        ));
    })?;
    Ok(ExitCode::from(u8::from(failed > 0)))
}

/// Applies a plugin's entry and its circuits.
async fn install<'a>(run: &Run, entry: &'a file::Plugin, earlier: &[Version<'_>]) -> Version<'a> {
    let mut version = Version::new(entry);
    let apply = async || plugin::apply(run, &version, earlier).await;
    let is_installed = run.entry("plugin", entry.source.to_string(), apply).await;
    let mut is_ready = is_installed;
    for params in &entry.circuits {
        let prepare = async || {
            anyhow::ensure!(is_installed, "its plugin failed");
            plugin::prepare(run, &version, &params.0).await
        };
        let name = format!("{} {}", entry.source, params.0);
        is_ready &= run.entry("circuit", name, prepare).await;
    }
    version.finish(is_ready);
    version
}

/// Turns the refusal with this code into `None`.
fn found<T>(
    answer: Result<T, Error>,
    unknown: aureole_client::codes::Code,
) -> anyhow::Result<Option<T>> {
    match answer {
        Err(error) if error.is(unknown) => Ok(None),
        other => Ok(Some(other?)),
    }
}

// === impl Run ===

impl Run {
    /// Reads the file, and asks for the caller's role. A wrong address or key is one error, and not one for each entry.
    async fn open(context: &Context, options: Apply) -> anyhow::Result<Self> {
        let file = file::read(&options.file)?;
        let (client, output) = (context.client()?, context.output);
        let me = retry(&options, output, async || Ok(client.me().await?)).await?;
        if options.dry_run && me.role == Role::Auditor {
            print::remark(
                "warning: an auditor's key cannot apply changes, or check signers, versions and shares",
            );
        }
        Ok(Self {
            client,
            options,
            output,
            file,
            me,
            notes: RefCell::default(),
            entries: RefCell::default(),
        })
    }

    /// Adds a warning to the current entry.
    fn warn(&self, text: String) {
        self.notes.borrow_mut().warnings.push(text);
    }

    /// Whether an entry of this kind has failed, optionally one with this name.
    fn has_failed(&self, kind: &str, name: Option<&str>) -> bool {
        self.entries.borrow().iter().any(|it| {
            it["status"] == "failed"
                && it["kind"] == kind
                && name.is_none_or(|name| it["name"] == name)
        })
    }

    /// Says whether to change a plugin now. A dry run only refuses a role that could not.
    fn writes(&self) -> anyhow::Result<bool> {
        anyhow::ensure!(
            !self.options.dry_run || self.me.role != Role::Submitter,
            "a submitter cannot change plugins: use an API key with the role author or admin"
        );
        Ok(!self.options.dry_run)
    }

    /// The status of an entry that differed from the cluster.
    fn changed(&self) -> &'static str {
        if self.options.dry_run {
            "planned"
        } else {
            "changed"
        }
    }

    /// Applies one entry, prints its line, and says whether it succeeded.
    async fn entry(
        &self,
        kind: &str,
        name: String,
        apply: impl AsyncFn() -> anyhow::Result<Changes>,
    ) -> bool {
        let spinner = progress::spinner(self.output, &print::foreign(format!("{kind} {name}")));
        let limit = self.options.timeout;
        let attempt = async || {
            self.notes.take();
            apply().await
        };
        let result = tokio::time::timeout(limit, retry(&self.options, self.output, attempt))
            .await
            .ok()
            .with_context(|| {
                format!(
                    "not done after {} s: check that a worker is running, or raise --timeout",
                    limit.as_secs()
                )
            });
        spinner.finish_and_clear();
        let (status, details) = match result.flatten() {
            Ok(changes) if changes.is_empty() => ("unchanged", changes),
            Ok(changes) => (self.changed(), changes),
            Err(error) => ("failed", vec![format!("{error:#}")]),
        };
        let Notes {
            plugin,
            key_digest,
            impact,
            warnings,
        } = self.notes.take();
        // A name has no entry in the file, so it is reported only with news.
        if kind == name::KIND && details.is_empty() && warnings.is_empty() {
            return true;
        }
        if self.output == Output::Text {
            let label = plugin
                .as_ref()
                .map(|it| format!(" ({it})"))
                .unwrap_or_default();
            print::line(print::foreign(format!("{status:<9}  {kind} {name}{label}")));
            let warnings = warnings.iter().map(|it| format!("warning: {it}"));
            let key = match kind {
                "plugin" => "its default circuit's verifying key",
                _ => "its verifying key",
            };
            let key = key_digest.iter().map(|digest| format!("{key} is {digest}"));
            for detail in details.iter().cloned().chain(key).chain(warnings) {
                print::line(format_args!("{:13}{}", "", print::foreign(detail)));
            }
        }
        let mut document = json!({
            "kind": kind, "name": name, "status": status, "details": details, "plugin": plugin, "warnings": warnings,
            "key_digest": key_digest,
        });
        for (field, value) in impact {
            document[field] = value;
        }
        self.entries.borrow_mut().push(document);
        status != "failed"
    }
}

/// Repeats a step while the cluster is unavailable or being upgraded, for as long as `--wait` allows.
async fn retry<T>(
    options: &Apply,
    output: Output,
    step: impl AsyncFn() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let mut first_failure = None;
    loop {
        match step().await {
            Err(error)
                if error.downcast_ref().is_some_and(Error::is_transient)
                    && first_failure.get_or_insert_with(Instant::now).elapsed() < options.wait =>
            {
                if output == Output::Text {
                    print::remark(format_args!("waiting for the cluster: {error}"));
                }
                tokio::time::sleep(RETRY_PAUSE).await;
            }
            result => return result,
        }
    }
}
