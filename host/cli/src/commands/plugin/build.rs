//! `aureole plugin build`: builds a plugin's component. The bytes do not depend on the folder.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use aureole_build::{Component, Locked};
use clap::Args;
use serde_json::json;

use super::source;
use crate::bundle::Chain;
use crate::commands::Context;
use crate::print;

/// Build a plugin's component.
///
/// The bytes depend only on the sources, Cargo.lock and the toolchain, so the digest shows which sources a
/// node runs. Compilers, flags and profiles from the environment and from cargo's configuration files are
/// ignored. A ported crate keeps the locked versions, patches, features and settings of its own workspace.
#[derive(Debug, Args)]
pub(crate) struct Build {
    /// Folder of the plugin's crate
    #[arg(value_name = "DIR", default_value = ".")]
    folder: PathBuf,
    /// Copy the component here as well
    #[arg(short = 'o', long = "out", value_name = "FILE")]
    out: Option<PathBuf>,
    /// Fail if Cargo.lock, or a setting that is copied from a ported crate, would have to change
    #[arg(long)]
    locked: bool,
    /// Aureole checkout to link the crate to, in place of the SDK that this program carries
    #[arg(long, value_name = "PATH")]
    sdk: Option<PathBuf>,
    /// Chain whose contracts are to verify the proofs. A crate with the feature `evm` is built with it
    #[arg(long = "for", value_name = "CHAIN")]
    chain: Option<Chain>,
}

/// Builds and says what came of it.
pub(super) fn run(context: &Context, options: &Build) -> anyhow::Result<()> {
    let locked = if options.locked {
        Locked::Yes
    } else {
        Locked::No
    };
    let Build {
        folder, sdk, chain, ..
    } = options;
    let source::Built {
        component,
        mut path,
        ..
    } = source::build(folder, sdk.as_deref(), *chain, locked)?;
    if let Some(out) = &options.out {
        component.write(out)?;
        path.clone_from(out);
    }
    show(context, &component, &path)
}

/// Says where a component is and what it is called.
pub(super) fn show(context: &Context, component: &Component, path: &Path) -> anyhow::Result<()> {
    let path = std::path::absolute(path).context("the current folder cannot be accessed")?;
    let (bytes, sha256) = (component.bytes.len(), component.sha256());
    let document = json!({
        "package": component.package,
        "version": component.version,
        "component": path,
        "bytes": bytes,
        "sha256": sha256,
    });
    print::result(context.output, &document, |_| {
        print::line(format_args!("{} {}", component.package, component.version));
        print::line(format_args!("  component  {}", path.display()));
        print::line(format_args!("  size       {bytes} bytes"));
        print::line(format_args!("  sha256     {sha256}"));
    })
}
