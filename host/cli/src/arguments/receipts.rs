//! The arguments of `aureole receipts`, `verifying-key` and `worker`.

use std::path::PathBuf;

use clap::Subcommand;

/// Receipts of accepted proofs, and the log of proofs.
#[derive(Debug, Subcommand)]
pub(crate) enum Receipts {
    /// Fetch the receipt of a task's proof
    Show {
        /// Task id (tsk_...)
        id: String,
        /// File for the receipt [default: standard output]
        #[arg(short = 'o', long = "out", value_name = "FILE")]
        out: Option<PathBuf>,
    },
    /// Check a receipt offline; exits 1 if it is invalid
    Verify {
        /// File of the receipt
        file: PathBuf,
        /// The log's key, as `aureole receipts key` shows it
        #[arg(long, visible_alias = "log-key", value_name = "VKEY", required = true)]
        key: Vec<String>,
        /// A verification bundle; checks that the receipt is for its proof
        #[arg(long, value_name = "DIR")]
        bundle: Option<PathBuf>,
    },
    /// Check a whole log: every leaf against the tiles and the signed root; exits 1 if it finds a
    /// fault
    Audit {
        /// A folder with a log, such as a coordinator's `receipts` [default: the node's log]
        folder: Option<PathBuf>,
        /// The log's key
        #[arg(long, visible_alias = "log-key", value_name = "VKEY", required = true)]
        key: Vec<String>,
        /// An earlier checkpoint; detects whether the log was rewritten since
        #[arg(long, value_name = "FILE")]
        since: Option<PathBuf>,
        /// File in which to save the checkpoint for the next audit, if no fault is found
        #[arg(long, value_name = "FILE")]
        keep: Option<PathBuf>,
    },
    /// Check that the node's log continues an earlier checkpoint
    Consistency {
        /// File of the earlier checkpoint
        checkpoint: PathBuf,
        /// The log's key
        #[arg(long, visible_alias = "log-key", value_name = "VKEY", required = true)]
        key: Vec<String>,
        /// File in which to save the newer checkpoint, if the check succeeds
        #[arg(long, value_name = "FILE")]
        keep: Option<PathBuf>,
    },
    /// Check that the node's current log contains a receipt's leaf; exits 1 if it does not
    Inclusion {
        /// File of the receipt
        file: PathBuf,
        /// The log's key
        #[arg(long, visible_alias = "log-key", value_name = "VKEY", required = true)]
        key: Vec<String>,
    },
    /// Fetch the newest signed checkpoint
    Checkpoint,
    /// Fetch the key of the node's log
    Key,
}

/// Export, publish, rotate and revoke verifying keys.
#[derive(Debug, Subcommand)]
pub(crate) enum VerifyingKey {
    // No doc comment here: it would replace the help text of the command's own struct.
    #[cfg(feature = "evm")]
    Export(super::Export),
    /// List the published keys, and the revoked ones
    List,
    /// Show the keys of a name, or the key of a circuit
    Show {
        /// A name, or a circuit's id (cir_...)
        key: String,
    },
    /// Publish a circuit's key as the current one of a name. Earlier keys of the name still verify
    /// their proofs
    Publish {
        /// The name
        name: String,
        /// The circuit's id (cir_...)
        circuit: String,
    },
    /// Revoke a circuit's key, and all other digests of the same halo2 key: their proofs are no longer valid. This cannot be undone
    Revoke {
        /// The circuit's id (cir_...)
        circuit: String,
        /// The reason; it is shown with every such proof
        #[arg(long)]
        reason: String,
    },
}

/// List workers, and lift a worker's quarantine.
#[derive(Debug, Subcommand)]
pub(crate) enum Worker {
    /// List the workers that are connected, lost or in quarantine, and what each can do
    List,
    /// Give tasks again to a worker that is in quarantine or set aside
    Trust {
        /// The worker's name
        name: String,
    },
}
