//! The arguments of `aureole verifying-key export`.

use std::path::PathBuf;

use clap::Args;

use crate::commands::plugin::source::Source;

/// Write a circuit's verifying key as a small file, for `aureole verify --key FILE`.
///
/// With that file, a recipient verifies proof files that lack the circuit, as `aureole prove --small` writes them.
/// PATH is a component, a crate, a whole proof file or a bundle's folder. Otherwise it is a plugin or a circuit of the
/// node. The circuit must be over BN254 or BLS12-381.
#[derive(Debug, Args)]
#[command(mut_arg("path", |path| path.help("A component, a crate, a proof, or the node's plugin or circuit")))]
pub(crate) struct Export {
    #[command(flatten)]
    pub(crate) source: Source,
    /// JSON file with the circuit's parameters, in place of the plugin's defaults
    #[arg(long, value_name = "FILE")]
    pub(crate) params: Option<PathBuf>,
    /// Take the key of the node's plugin, even if a file or folder has the same name
    #[arg(long)]
    pub(crate) on_node: bool,
    /// Write only the key with this digest. A proof needs it, unless you have chosen its key before
    #[arg(long, value_name = "DIGEST")]
    pub(crate) key: Option<String>,
    /// File for the key
    #[arg(short = 'o', long = "out", value_name = "FILE")]
    pub(crate) out: PathBuf,
}
