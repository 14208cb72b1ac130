//! `aureole plugin build`: builds a plugin's component. The bytes do not depend on the folder.

#[cfg(feature = "evm")]
pub(super) mod circom;
#[cfg(feature = "evm")]
mod circomkit;

use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use aureole_build::{Component, Locked};
use clap::Args;
use serde_json::json;

use super::source;
use crate::bundle::Chain;
use crate::context::Context;
use crate::print;

/// Build a plugin's component from a crate or from a circom circuit.
///
/// From circom, the same files always give the same key, and each build checks that no constraint is lost.
///
/// From a crate, the bytes depend only on the sources, Cargo.lock and the toolchain, so the digest shows which sources a
/// node runs. Compilers, flags and profiles from the environment and from cargo's configuration files are
/// ignored. A ported crate keeps the locked versions, patches, features and settings of its own workspace.
#[derive(Debug, Args)]
pub(crate) struct Build {
    /// Folder of the plugin's crate or of a circomkit project, or circom's FILE.r1cs, or FILE.circom if circom is installed
    #[arg(value_name = "PATH", default_value = ".")]
    path: PathBuf,
    /// Write the component here [default: in the crate's target folder, or FILE.wasm in the current folder]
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
    #[command(flatten)]
    circom: Circom,
}

/// What only a circuit from circom takes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Args)]
#[command(next_help_heading = "For circom")]
struct Circom {
    /// The circuit of a circomkit project, by its name in circuits.json
    #[arg(long, value_name = "NAME")]
    circuit: Option<String>,
    /// Folder in which circom looks for included files; may be repeated
    #[arg(short = 'l', long = "library", value_name = "DIR")]
    libraries: Vec<PathBuf>,
    /// The prime for which circom compiles a .circom file: bls12381 or bn128 [default: the compiler's own]
    #[arg(long, value_name = "NAME")]
    prime: Option<String>,
    /// The plugin's name [default: that of the file]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// The plugin's version. A published version cannot be changed [default: 0.1.0]
    #[arg(long, value_name = "VERSION")]
    version: Option<String>,
    /// circom's witness module [default: FILE_js/FILE.wasm beside FILE.r1cs]
    #[arg(long, value_name = "FILE")]
    witness: Option<PathBuf>,
    /// circom's list of signals [default: FILE.sym beside FILE.r1cs]
    #[arg(long, value_name = "FILE")]
    sym: Option<PathBuf>,
    /// Give a public signal another name, if two would get the same; may be repeated. It changes the key
    #[arg(long = "public-name", value_name = "SIGNAL=NAME")]
    public_names: Vec<String>,
    /// A public signal that every verifier must compare, such as a root; may be repeated. Commas join signals that count only together
    #[arg(long = "compare", value_name = "SIGNAL")]
    compared: Vec<String>,
    /// Put a receipt into each proof file from a node. It names the task and the time, so the proofs are not anonymous
    #[arg(long)]
    receipts: bool,
}

/// Builds and says what came of it.
pub(super) async fn run(context: &Context, options: &Build) -> anyhow::Result<()> {
    let ending = options.path.extension().unwrap_or_default();
    let is_file = !options.path.is_dir();
    ensure!(
        !(ending == "zkey" && is_file),
        "{} is a key of snarkjs, which Aureole does not need: give the circuit's .r1cs file, beside the .sym file and \
         the _js folder that `circom --r1cs --wasm --sym` writes",
        options.path.display()
    );
    let has = |file: &str| options.path.join(file).is_file();
    let is_circomkit = (has("circuits.json") || has("circomkit.json"))
        && (options.circom.circuit.is_some() || !has("Cargo.toml"));
    let (component, path) = if is_circomkit || ((ending == "r1cs" || ending == "circom") && is_file)
    {
        from_circom(context, options).await?
    } else {
        from_crate(options)?
    };
    show(context, &component, &path)
}

#[cfg(feature = "evm")]
async fn from_circom(context: &Context, options: &Build) -> anyhow::Result<(Component, PathBuf)> {
    let (given, out) = (&options.circom, options.out.as_deref());
    if !options.path.is_dir() {
        ensure!(
            given.circuit.is_none(),
            "--circuit is for the folder of a circomkit project"
        );
        return circom::build(context, &options.path, given, out).await;
    }
    let folder = tempfile::tempdir().context("could not create a temporary folder")?;
    let (file, options) = circomkit::circuit(&options.path, given, folder.path())?;
    circom::build(context, &file, &options, out).await
}

#[cfg(not(feature = "evm"))]
async fn from_circom(_: &Context, _: &Build) -> anyhow::Result<(Component, PathBuf)> {
    anyhow::bail!(
        "this program was built without the feature `evm`, which circom's circuits need: install the whole program \
         with `cargo install --locked --path host/cli`"
    )
}

fn from_crate(options: &Build) -> anyhow::Result<(Component, PathBuf)> {
    ensure!(
        options.circom == Circom::default(),
        "-l, --circuit, --name, --version, --witness, --sym, --prime, --public-name, --compare and --receipts are for a .r1cs or .circom file, and {} is neither",
        options.path.display()
    );
    let locked = if options.locked {
        Locked::Yes
    } else {
        Locked::No
    };
    let source::Built {
        component,
        mut path,
        ..
    } = source::build(&options.path, options.sdk.as_deref(), options.chain, locked)?;
    if let Some(out) = &options.out {
        component.write(out)?;
        path.clone_from(out);
    }
    Ok((component, path))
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
