//! `aureole midnight install`: puts Midnight's built-in circuits where a gateway reads them.

#[cfg(feature = "midnight")]
mod keys;

use std::path::PathBuf;

use anyhow::{Context as _, anyhow};
use aureole_node::midnight::{BUILT_IN, Mirror, RELEASE};
use serde_json::json;

use crate::context::Context;
use crate::{cache, print};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Midnight {
    /// Install or replace the circuits of shielded coins and fees. A running node uses them at once
    ///
    /// It first makes each circuit's verifying key, and compares it with the published one. The parameters for that
    /// come from the same source, unless they were imported before.
    Install {
        /// A URL or folder with Midnight's layout, such as ~/.cache/midnight/zk-params [default:
        /// $AUREOLE_PARAMS_MIRROR, $MIDNIGHT_PARAM_SOURCE or Midnight's server]
        #[arg(long, value_name = "SOURCE")]
        from: Option<String>,
        /// The version of the circuits: 10 for ledger 9, or 9 for ledger 8. Others are not checked against known
        /// digests
        #[arg(long, value_name = "N", default_value_t = RELEASE)]
        release: u32,
        /// The gateway's `midnight.circuits_dir` [default: where `aureole dev` looks]
        #[arg(long, value_name = "DIR")]
        to: Option<PathBuf>,
    },
}

pub(crate) async fn run(context: &Context, verb: Midnight) -> anyhow::Result<()> {
    let Midnight::Install { from, release, to } = verb;
    let to = to.map_or_else(installed_dir, Ok)?;
    let mirror = from.map_or_else(Mirror::from_env, Mirror);
    // Nothing is replaced until all files have arrived and passed.
    let mut circuits = Vec::new();
    for circuit in BUILT_IN {
        let fetched = circuit.fetch(&mirror, release, &to).await;
        circuits.push(fetched.map_err(|error| anyhow!("{error}; --from takes another source"))?);
    }
    #[cfg(feature = "midnight")]
    let skipped = keys::compare(context, &mirror, &circuits).await?;
    #[cfg(not(feature = "midnight"))]
    let skipped = BUILT_IN.map(|_| Some("this program lacks the cargo feature `midnight`"));
    for files in &circuits {
        let installed = files.install(&to);
        installed.with_context(|| format!("could not write to {}", to.display()))?;
    }
    let is_checked = circuits.iter().all(|files| files.is_checked);
    let outcomes = || BUILT_IN.iter().map(|it| it.name).zip(&skipped);
    let keys = outcomes()
        .map(|(name, why)| json!({"circuit": name, "compared": why.is_none(), "reason": why}));
    let keys = Vec::from_iter(keys);
    let document = json!({"folder": to, "release": release, "checked": is_checked, "keys": keys});
    print::result(context.output, &document, |_| {
        for (name, why) in outcomes() {
            print::line(match why {
                None => format!("{name:<13} our key equals the published one"),
                Some(why) => format!("{name:<13} the key was not compared: {why}"),
            });
        }
        let note = if is_checked {
            ""
        } else {
            ", without known digests"
        };
        print::line(format_args!(
            "installed release {release} of Midnight's four circuits in {}{note}",
            to.display()
        ));
    })
}

/// Where this user's circuits are installed.
pub(super) fn installed_dir() -> anyhow::Result<PathBuf> {
    Ok(cache::params_dir()?.join(aureole_config::Midnight::CIRCUITS))
}
