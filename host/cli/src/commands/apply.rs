//! `aureole apply`: makes a cluster match a file, entry by entry, and reports each entry.
//!
//! Each entry reads the cluster first, and writes only what differs. So a run can be repeated at any point.

#[cfg(feature = "evm")]
mod ceremony;
mod file;
mod plugin;
mod tenant;

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use aureole_client::{Client, Error};
use clap::Args;
use serde_json::{Value, json};

use super::Context;
use crate::arguments::{Output, duration};
use crate::{print, progress};

/// The pause before a cluster that is unavailable is asked again: about one election.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Make a cluster match a file of tenants, plugins, circuits and ceremonies.
///
/// Everything that the file does not mention stays as it is, and a second run changes nothing. A failed entry does
/// not stop the others. Exits 1 if any entry failed.
#[derive(Debug, Args)]
pub(crate) struct Apply {
    /// TOML file; its relative paths start at its own folder. `-` reads standard input
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Show the changes without making them. New plugins are still fetched and compared with their digests
    #[arg(long)]
    dry_run: bool,
    /// How long to wait for a cluster that is starting or unavailable, such as 10m
    #[arg(long, value_name = "TIME", default_value = "0s", value_parser = duration)]
    wait: Duration,
    /// Time limit for each entry
    #[arg(long, value_name = "TIME", default_value = "30m", value_parser = duration)]
    timeout: Duration,
    /// One coordinator's folder of public parameters; only ceremonies need it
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
}

/// Applies the file. Tenants and ceremonies come first, because plugins and circuits refer to them.
pub(super) async fn run(context: &Context, options: Apply) -> anyhow::Result<ExitCode> {
    let declared = file::read(&options.file)?;
    let run = Run {
        client: context.client()?,
        options,
        output: context.output,
    };
    // A wrong address or key is one error, and not one for each entry.
    run.retry(async || Ok(run.client.me().await?)).await?;
    let mut entries = Vec::new();
    for it in &declared.tenant {
        entries.push(
            run.entry("tenant", it.name.to_string(), async || {
                tenant::apply(&run, it).await
            })
            .await,
        );
    }
    for it in &declared.ceremony {
        let name = format!("{} k={}", it.name, it.k);
        #[cfg(feature = "evm")]
        let import = async || ceremony::apply(&run, it).await;
        #[cfg(not(feature = "evm"))]
        let import = async || anyhow::bail!("this build of aureole lacks the feature `evm`");
        entries.push(run.entry("ceremony", name, import).await);
    }
    for it in &declared.plugin {
        let entry = run
            .entry("plugin", it.source.to_string(), async || {
                plugin::apply(&run, it).await
            })
            .await;
        let has_failed = entry["status"] == "failed";
        entries.push(entry);
        for params in &it.circuits {
            let prepare = async || {
                anyhow::ensure!(!has_failed, "its plugin failed");
                plugin::prepare(&run, &it.sha256, &params.0).await
            };
            entries.push(
                run.entry("circuit", format!("{} {}", it.source, params.0), prepare)
                    .await,
            );
        }
    }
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

/// Turns the refusal with this code into `None`.
fn found<T>(answer: Result<T, Error>, unknown: &str) -> anyhow::Result<Option<T>> {
    match answer {
        Err(error) if error.code() == Some(unknown) => Ok(None),
        other => Ok(Some(other?)),
    }
}

// === impl Run ===

impl Run {
    /// The status of an entry that differed from the cluster.
    fn changed(&self) -> &'static str {
        if self.options.dry_run {
            "planned"
        } else {
            "changed"
        }
    }

    /// Applies one entry, prints its line, and returns its document.
    async fn entry(
        &self,
        kind: &str,
        name: String,
        apply: impl AsyncFn() -> anyhow::Result<Changes>,
    ) -> Value {
        let spinner = progress::spinner(self.output, &print::foreign(format!("{kind} {name}")));
        let limit = self.options.timeout;
        let result = tokio::time::timeout(limit, self.retry(apply))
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
        if self.output == Output::Text {
            print::line(print::foreign(format!("{status:<9}  {kind} {name}")));
            for detail in &details {
                print::line(format_args!("{:13}{}", "", print::foreign(detail)));
            }
        }
        json!({"kind": kind, "name": name, "status": status, "details": details})
    }

    /// Repeats a step while the cluster is unavailable, for as long as `--wait` allows.
    async fn retry<T>(&self, step: impl AsyncFn() -> anyhow::Result<T>) -> anyhow::Result<T> {
        let mut first_failure = None;
        loop {
            match step().await {
                Err(error)
                    if error.downcast_ref().is_some_and(Error::is_transient)
                        && first_failure.get_or_insert_with(Instant::now).elapsed()
                            < self.options.wait =>
                {
                    if self.output == Output::Text {
                        print::remark(format_args!("waiting for the cluster: {error}"));
                    }
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
                result => return result,
            }
        }
    }
}
