//! The arguments of `aureole circuit contract`.

use std::path::PathBuf;

use aureole_client::rest;
use clap::Args;

use crate::commands::plugin::source::Source;

/// Write the Solidity contract that verifies a circuit's proofs on Ethereum.
///
/// PATH is a crate or a component, and no node is needed then; import the parameters first, with `aureole params
/// import`. Otherwise it is a plugin or a circuit of the node. The command shows whose key the contract has,
/// its public inputs, the size of its code and the gas of a call.
#[derive(Debug, Args)]
#[command(
    override_usage = "aureole circuit contract [OPTIONS] --out <FILE.sol> [PATH]\n       \
    aureole circuit contract [OPTIONS] --foundry <DIR> [PATH]"
)]
pub(crate) struct Contract {
    #[command(flatten)]
    pub(crate) source: Source,
    /// JSON file with the circuit's parameters, in place of the plugin's defaults
    #[arg(long, value_name = "FILE")]
    pub(crate) params: Option<PathBuf>,
    /// For proofs of this many inputs, as `aureole prove --together` makes them
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=i64::from(rest::TOGETHER_INPUTS_MAX)))]
    pub(crate) together: Option<u32>,
    /// Take the key of the node's plugin, even if a file or folder has the same name
    #[arg(long)]
    pub(crate) on_node: bool,
    /// File for the contract
    #[arg(short = 'o', long = "out", value_name = "FILE.sol", required_unless_present = "foundry", conflicts_with_all = ["foundry", "proof", "nullifier", "free"])]
    pub(crate) out: Option<PathBuf>,
    /// Call the contract NAMEVerifier, so that the files of two circuits compile together
    #[arg(long, value_name = "NAME", conflicts_with = "foundry")]
    pub(crate) name: Option<String>,
    /// Write a Foundry project: the contract, an application, a deploy script and a test
    #[arg(long, value_name = "DIR")]
    pub(crate) foundry: Option<PathBuf>,
    /// Bundle with the proof for the project's test. The application accepts only its public inputs, but for the
    /// nullifier and those of --free.
    /// Default: a proof of the crate's first example
    #[arg(long, value_name = "DIR")]
    pub(crate) proof: Option<PathBuf>,
    /// Public input that the project's application accepts once; --foundry needs it
    #[arg(long, value_name = "NAME")]
    pub(crate) nullifier: Option<String>,
    /// Public inputs that may have any value in the application, such as a message
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    pub(crate) free: Vec<String>,
}
