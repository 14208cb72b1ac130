//! The command line's arguments. The folder `commands` carries them out.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use aureole_client::rest::Timestamp;
use clap::builder::FalseyValueParser;
use clap::{Args, Parser, Subcommand, ValueEnum};

use crate::bundle::{Chain, Destination};
use crate::duration::duration;
use crate::output::Output;

mod admin;
mod cluster;
#[cfg(feature = "evm")]
mod contract;
#[cfg(feature = "evm")]
mod export;
// The manual has commands that only these features bring.
#[cfg(all(test, feature = "apps", feature = "evm", feature = "top"))]
mod handbook;
pub(crate) mod help;
mod plugin;
mod receipts;
mod task;
mod webhook;

pub(crate) use admin::{Admin, Key, KeyRole, Limit, QuotaChanges, Quotas, Tenant};
pub(crate) use cluster::{
    AuthorityStep, Cluster, CoordinatorAccess, JoinToken, Revocable, Role, Serve,
};
#[cfg(feature = "evm")]
pub(crate) use contract::Contract;
#[cfg(feature = "evm")]
pub(crate) use export::Export;
pub(crate) use plugin::Plugin;
pub(crate) use receipts::{Receipts, VerifyingKey, Worker};
pub(crate) use task::{List, Order, PastTime, Submit, Task, labels};
pub(crate) use webhook::Webhook;

/// The address of a node with the default configuration.
pub(crate) const DEFAULT_URL: &str = "http://127.0.0.1:8080";

/// The heading of the options that every command takes.
const GLOBAL: &str = "Global options";

/// Zero-knowledge proofs of sandboxed halo2 circuits, on your own machines.
///
/// Start a node with `aureole dev`, upload a plugin, submit an input, and get a proof. Most other
/// commands call a node's REST API. `prove --local` and `verify` need no node.
#[derive(Parser)]
#[command(
    name = "aureole",
    version,
    arg_required_else_help = true,
    max_term_width = 100,
    after_help = "Examples:
  aureole dev                      # start a node
  aureole prove range --example    # get a proof from it
  aureole plugin new circles       # begin a circuit of your own"
)]
pub(crate) struct Arguments {
    /// Output format: text for people, or JSON for programs
    #[arg(long, global = true, help_heading = GLOBAL, value_enum, default_value_t = Output::Text)]
    pub(crate) output: Output,
    /// Address of the node
    #[arg(
        long,
        global = true,
        help_heading = GLOBAL,
        env = "AUREOLE_URL",
        default_value = DEFAULT_URL
    )]
    pub(crate) url: String,
    /// File with the API key. Without it: the key in AUREOLE_KEY, or, for a node on this machine,
    /// the key that `aureole dev` keeps in the current folder
    #[arg(
        long,
        visible_alias = "api-key-file",
        global = true,
        help_heading = GLOBAL,
        value_name = "FILE",
        env = "AUREOLE_KEY_FILE"
    )]
    pub(crate) key_file: Option<PathBuf>,
    /// The API key itself. Only the environment may set it, so that other users of the machine do
    /// not see it
    #[arg(
        long,
        global = true,
        help_heading = GLOBAL,
        hide = true,
        env = "AUREOLE_KEY",
        hide_env_values = true
    )]
    pub(crate) api_key: Option<String>,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    // No doc comment here: it would replace the help text of each command's own struct.
    #[command(after_help = "Examples:
  aureole dev
  aureole dev --nodes 3 --workers 2")]
    Dev(Dev),
    Serve(Serve),
    Migrate(Migrate),
    /// Create a cluster, show its state, and change its members
    #[command(subcommand)]
    Cluster(Cluster),
    Apply(crate::commands::apply::Apply),
    /// Write, check and publish plugins; list, show and retire the plugins of a node
    #[command(subcommand)]
    #[command(after_help = "Examples:
  aureole plugin new circles
  aureole plugin test circles
  aureole plugin publish circles")]
    Plugin(Plugin),
    /// Show circuits and check inputs against them
    #[command(subcommand)]
    #[command(after_help = "Examples:
  aureole circuit show merkle
  aureole circuit check merkle --input input.json")]
    Circuit(Circuit),
    /// Import and list the public parameters that proofs for Ethereum need
    #[cfg(feature = "evm")]
    #[command(subcommand)]
    Params(crate::commands::params::Params),
    /// Install the built-in circuits of the proof server for Midnight
    #[command(subcommand)]
    Midnight(crate::commands::midnight::Midnight),
    #[command(after_help = "Examples:
  aureole prove merkle --input input.json --file proof.json
  aureole prove --local range --example --file proof.json")]
    Prove(Prove),
    #[command(after_help = "Examples:
  aureole verify proof.json
  aureole verify small.json --key key.json")]
    Verify(Verify),
    /// Submit, list, show, watch and cancel tasks
    #[command(subcommand)]
    #[command(after_help = "Examples:
  aureole task submit merkle --input input.json
  aureole task list")]
    Task(Task),
    #[cfg(feature = "top")]
    Top(Top),
    /// Show your tenant and role, with the tenant's quotas and usage
    Me,
    /// Show whether the node accepts work, and if not, why; exits 1 if it does not
    Health,
    /// List the stable error codes, or explain one: its meaning and what to do
    Errors {
        /// A code, such as witness.unsatisfied
        code: Option<String>,
    },
    /// Manage tenants, keys and quotas; show usage and administrative acts
    #[command(subcommand)]
    Admin(Admin),
    /// Show and check receipts; audit the log of accepted proofs
    #[command(subcommand)]
    Receipts(Receipts),
    /// Export, publish, rotate and revoke verifying keys
    #[command(subcommand)]
    VerifyingKey(VerifyingKey),
    /// List workers, and lift a worker's quarantine
    #[command(subcommand)]
    Worker(Worker),
    /// Send an event to a URL when a task ends, and show the deliveries
    #[command(subcommand)]
    Webhook(Webhook),
    /// Make secrets and groups, and prove and count one vote or claim for each member
    #[cfg(feature = "apps")]
    #[command(subcommand)]
    Member(crate::commands::member::Member),
    /// Prove to each customer that their balance is counted in a published total
    #[cfg(feature = "apps")]
    #[command(subcommand)]
    Liabilities(crate::commands::liabilities::Liabilities),
    /// Print a script that lets a shell complete these commands
    ///
    /// For example: aureole completions bash > /etc/bash_completion.d/aureole
    Completions {
        /// The shell
        shell: clap_complete::Shell,
    },
    /// Write a manual page for each command
    Man {
        /// Folder for the pages, such as /usr/local/share/man/man1
        folder: PathBuf,
    },
    /// Run a node's child process; nodes start these themselves
    #[command(subcommand, hide = true)]
    Child(Child),
}

/// Run a complete node on one machine: coordinator, gateway and worker.
///
/// It listens only on the loopback interface and keeps its data in `./.aureole`. Stop it with
/// Ctrl-C: it finishes running proofs or queues them again, and loses no accepted task.
///
/// A new node has the first-party plugins, which all its tenants may use. `aureole plugin list`
/// shows them, and `aureole plugin retire` removes one for good. `aureole serve` adds no plugins:
/// in production the operator uploads them.
#[derive(Debug, Args)]
pub(crate) struct Dev {
    /// Run a cluster with this many coordinators as separate processes: 1, 3, 5 or 7. Its data is
    /// kept in ./.aureole-cluster
    #[arg(long, value_name = "N")]
    pub(crate) nodes: Option<u32>,
    /// Number of workers in that cluster
    #[arg(long, value_name = "N", default_value_t = 1, requires = "nodes")]
    pub(crate) workers: u32,
    /// Start a new node without the first-party plugins. Later starts do not add them either
    #[arg(long, env = "AUREOLE_NO_PLUGINS", value_parser = FalseyValueParser::new())]
    pub(crate) no_plugins: bool,
    /// Prove for Ethereum without a ceremony's parameters. For testing only: such proofs can be
    /// forged
    #[cfg(feature = "evm")]
    #[arg(long, conflicts_with = "nodes")]
    pub(crate) unsafe_setup: bool,
    #[command(flatten)]
    pub(crate) settings: Settings,
}

/// Update the archive's database schema, or show the missing steps.
///
/// A node also does this when it starts. Steps are numbered and cannot be undone. Several processes
/// may run this at the same time: they take turns.
#[derive(Debug, Args)]
pub(crate) struct Migrate {
    /// Show the steps without running them
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Configuration file of a coordinator; its `[archive]` names the database
    #[arg(long, value_name = "FILE", env = "AUREOLE_CONFIG")]
    pub(crate) config: Option<PathBuf>,
    /// Folder for the node's data [default: .aureole]
    #[arg(long, value_name = "DIR", env = "AUREOLE_DATA_DIR")]
    pub(crate) data_dir: Option<PathBuf>,
}

/// Flags that override the configuration file.
#[derive(Debug, Args)]
pub(crate) struct Settings {
    /// Configuration file; the flags below override it
    #[arg(long, value_name = "FILE", env = "AUREOLE_CONFIG")]
    pub(crate) config: Option<PathBuf>,
    /// Folder for the node's data [default: .aureole]
    #[arg(long, value_name = "DIR", env = "AUREOLE_DATA_DIR")]
    pub(crate) data_dir: Option<PathBuf>,
    /// Folder for the public parameters; several nodes may share it [default: params in the data
    /// folder]
    #[arg(long, value_name = "DIR")]
    pub(crate) params_dir: Option<PathBuf>,
    /// Address and port to listen on; port 0 means any free port [default: 127.0.0.1:8080]
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) listen: Option<SocketAddr>,
    /// Address and port of /metrics, which requires no key [default: off]
    #[arg(long, value_name = "ADDRESS", env = "AUREOLE_METRICS_LISTEN")]
    pub(crate) metrics_listen: Option<SocketAddr>,
    /// Be a proof server for Midnight at this address, which requires no key [default: off;
    /// without an address: 127.0.0.1:6300]
    #[arg(long, value_name = "ADDRESS", num_args = 0..=1, default_missing_value = "127.0.0.1:6300")]
    pub(crate) midnight: Option<SocketAddr>,
    /// Download Midnight's missing parameters and built-in circuits [default: only in the single node of `aureole dev`]
    #[arg(long)]
    pub(crate) midnight_fetch: bool,
    /// Whether this gateway verifies its callers' proofs. Otherwise the leader does
    #[arg(long, value_name = "BOOL", env = "AUREOLE_HTTP_VERIFY")]
    pub(crate) http_verify: Option<bool>,
    /// One of Midnight's own proof servers, which gets the requests that Aureole cannot prove, with their secrets
    /// [default: none]
    #[arg(
        long,
        value_name = "URL",
        env = "AUREOLE_MIDNIGHT_FALLBACK",
        hide_env_values = true
    )]
    pub(crate) midnight_fallback: Option<String>,
    /// Receiver of traces by OTLP over gRPC, such as http://127.0.0.1:4317 [default: none]
    #[arg(long, value_name = "URL", env = "AUREOLE_TRACES_ENDPOINT")]
    pub(crate) traces_endpoint: Option<String>,
    /// File with the hash of the administrator's first key; a gateway needs it to start
    #[arg(long, value_name = "FILE", env = "AUREOLE_BOOTSTRAP_KEY_FILE")]
    pub(crate) bootstrap_key_file: Option<PathBuf>,
    /// Number of tasks to prove at the same time [default: one more than the cores]
    #[arg(long, value_name = "N")]
    pub(crate) slots: Option<u32>,
    /// Format of log lines: for people or for programs [default: human]
    #[arg(long, value_enum)]
    pub(crate) log_format: Option<LogFormat>,
    /// Filter of log lines, such as `info` or `warn,aureole_worker=debug` [default:
    /// info,openraft=warn]
    #[arg(long, value_name = "FILTER", env = "AUREOLE_LOG")]
    pub(crate) log: Option<String>,
}

/// How a log line looks.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum LogFormat {
    /// Lines for people.
    Human,
    /// One JSON object a line.
    Json,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Circuit {
    /// Show a circuit: size, columns, gates, cost and digests
    Show {
        /// A circuit's id (cir_...), or a plugin as NAME or NAME@VERSION
        circuit: String,
        /// JSON file with the plugin's parameters
        #[arg(long, value_name = "FILE")]
        params: Option<PathBuf>,
    },
    /// Keep a circuit, so that the node never forgets it to make room for others
    Keep {
        /// A circuit's id (cir_...), or a plugin as NAME or NAME@VERSION
        circuit: String,
        /// JSON file with the plugin's parameters
        #[arg(long, value_name = "FILE")]
        params: Option<PathBuf>,
    },
    /// Draw the layout of a node's circuit as SVG; `plugin layout` draws a component's file
    Layout {
        /// A circuit's id (cir_...), or a plugin as NAME or NAME@VERSION
        circuit: String,
        /// JSON file with the plugin's parameters
        #[arg(long, value_name = "FILE")]
        params: Option<PathBuf>,
        /// Picture to write
        #[arg(
            short = 'o',
            long,
            value_name = "FILE.svg",
            default_value = "layout.svg"
        )]
        out: PathBuf,
    },
    /// Save a circuit's public parameters, for example to prove with them in a browser
    Setup {
        /// A circuit's id (cir_...), or a plugin as NAME or NAME@VERSION
        circuit: String,
        /// JSON file with the plugin's parameters
        #[arg(long, value_name = "FILE")]
        params: Option<PathBuf>,
        /// File to write
        #[arg(short = 'o', long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Check whether an input satisfies a circuit, and show the failed constraints; exits 1 if
    /// there are any
    Check {
        /// A circuit's id (cir_...), a plugin as NAME or NAME@VERSION, or a component's FILE.wasm,
        /// which is checked on this machine without a node
        circuit: String,
        /// JSON file with the input; `-` reads standard input
        #[arg(long, value_name = "FILE")]
        input: PathBuf,
        /// JSON file with the plugin's parameters
        #[arg(long, value_name = "FILE")]
        params: Option<PathBuf>,
        /// Show the values of cells; they can reveal the private input
        #[arg(long)]
        reveal: bool,
    },
    // No doc comment here: it would replace the help text of the command's own struct.
    #[cfg(feature = "evm")]
    Contract(Contract),
}

/// Make a proof, on a node or on this machine.
///
/// `--file proof.json` writes one file with all that verification needs, and `-o DIR` writes a folder.
/// `aureole verify` checks either offline.
#[derive(Debug, Args)]
pub(crate) struct Prove {
    /// Plugin as NAME or NAME@VERSION; not with --local
    #[arg(required_unless_present = "local", conflicts_with = "local")]
    pub(crate) plugin: Option<String>,
    /// Prove on this machine without a node, with a component's FILE.wasm or the NAME of a bundled plugin
    #[arg(long, value_name = "PLUGIN")]
    pub(crate) local: Option<PathBuf>,
    /// JSON file with the input; `-` reads standard input
    #[arg(long, value_name = "FILE", required_unless_present_any = ["inputs", "example"])]
    pub(crate) input: Option<PathBuf>,
    /// Prove the plugin's first example, with its default parameters
    #[arg(long, conflicts_with_all = ["input", "inputs", "params"])]
    pub(crate) example: bool,
    /// File with up to 64 inputs, one JSON document on each line; `-` reads standard input
    #[arg(
        long,
        value_name = "FILE.jsonl",
        conflicts_with = "input",
        requires = "together"
    )]
    pub(crate) inputs: Option<PathBuf>,
    /// Make one proof of all inputs, which is faster and smaller than a proof for each
    #[arg(long, requires = "inputs", conflicts_with = "input")]
    pub(crate) together: bool,
    /// JSON file with the plugin's parameters [default: the plugin's own]
    #[arg(long, value_name = "FILE")]
    pub(crate) params: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) to: Destination,
    /// Chain whose contracts are to verify the proof. The plugin must be built for it
    #[arg(long = "for", value_name = "CHAIN")]
    pub(crate) chain: Option<Chain>,
    /// Priority from 0 to 9; tasks with a higher one run first
    #[arg(long, value_name = "N", conflicts_with = "local")]
    pub(crate) priority: Option<u8>,
    /// Deadline, after which an unfinished task fails: a time from now such as 90s, 10m or 2h, or
    /// an instant such as 2026-01-31T12:00:00Z
    #[arg(long, value_name = "TIME", conflicts_with = "local", value_parser = deadline)]
    pub(crate) deadline: Option<Deadline>,
    /// Your own reference on the task, such as order=7; may be given up to 8 times
    #[arg(long, value_name = "NAME=VALUE", conflicts_with = "local", value_parser = task::label)]
    pub(crate) label: Vec<String>,
}

/// The deadline of a task.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Deadline {
    /// A time from now.
    In(Duration),
    /// An instant.
    At(Timestamp),
}

/// Reads a deadline.
fn deadline(text: &str) -> Result<Deadline, String> {
    match (text.parse(), duration(text)) {
        (Ok(instant), _) => Ok(Deadline::At(instant)),
        (_, Ok(from_now)) => Ok(Deadline::In(from_now)),
        (Err(_), Err(_)) => Err(
            "expected a time from now such as 10m, or an instant such as 2026-01-31T12:00:00Z"
                .to_owned(),
        ),
    }
}

/// Verify proofs from their bundles: on this machine without a network, or on a node.
///
/// A proof passes only under a key that you chose: the one of --key, a first-party one, or that of a
/// plugin that you have proved with on this machine. With --on-node, --circuit chooses one too. The
/// node then uses its own verifying key, and verifies proofs of the same circuit together. Exits 0
/// if all proofs are valid, 1 otherwise.
#[derive(Debug, Args)]
pub(crate) struct Verify {
    /// Files or folders written by `aureole prove` or `aureole task bundle`
    #[arg(required = true, value_name = "BUNDLE")]
    pub(crate) bundles: Vec<PathBuf>,
    /// Accept only this verifying key: its digest of 64 hex digits, or a file of `aureole verifying-key export`. A
    /// small proof file needs the file. For several keys, repeat the option or put commas between the digests
    #[arg(long, visible_alias = "verifying-key", value_name = "DIGEST|FILE")]
    pub(crate) key: Vec<String>,
    /// Accept only the keys that your tenant has published under this name on the node, unless they are revoked
    #[arg(long, value_name = "NAME", conflicts_with = "key", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(crate) key_name: Option<String>,
    /// Accept only this value of a public input, such as lo=18; may be given several times
    #[arg(long, value_name = "NAME=VALUE", conflicts_with = "on_node")]
    pub(crate) expect: Vec<aureole_verify::Expectation>,
    /// Accept only one of these values of a public input, such as 'root=0x12|0x34'; may be given for several names
    #[arg(long, value_name = "NAME=VALUE|VALUE", conflicts_with = "on_node")]
    pub(crate) one_of: Vec<aureole_verify::OneOf>,
    /// Accept only a proof of this list or vote: a custodian's published.json, a ballot.json, or a group's folder
    #[arg(long, value_name = "PATH", conflicts_with = "on_node")]
    pub(crate) published: Option<PathBuf>,
    /// Refuse a circuit that is not first-party and needs more work, in estimated seconds of one core
    #[arg(long, value_name = "SECONDS", default_value_t = aureole_verify::limits::WORK_DEFAULT, conflicts_with = "on_node")]
    pub(crate) max_work: u64,
    /// Accept only a file whose receipt this log signed: a key as `aureole receipts key` shows it
    #[arg(long, value_name = "VKEY", conflicts_with = "on_node")]
    pub(crate) log_key: Vec<String>,
    /// Verify on the node
    #[arg(long)]
    pub(crate) on_node: bool,
    /// The circuit on the node: its id (cir_...), or a plugin as NAME or NAME@VERSION [default: the
    /// plugin and the parameters that the bundle names, if you have chosen their key]
    #[arg(long, requires = "on_node")]
    pub(crate) circuit: Option<String>,
}

#[cfg(feature = "top")]
/// Watch the cluster: queue, workers, throughput, failures and members. For administrators.
///
/// Tab chooses a pane, the arrow keys scroll, p pauses, q quits. Without colors if NO_COLOR is set.
#[derive(Debug, Args)]
pub(crate) struct Top {
    /// Print one frame as text and exit
    #[arg(long)]
    pub(crate) once: bool,
    /// Print one frame as a JSON document and exit
    #[arg(long)]
    pub(crate) json: bool,
    /// Time between two updates, such as 2s or 1m
    #[arg(long, value_name = "TIME", default_value = "2s", value_parser = duration)]
    pub(crate) every: Duration,
}

/// The kinds of child processes.
#[derive(Debug, Subcommand)]
pub(crate) enum Child {
    /// Compile one component
    Compile,
    /// Run plugin code
    Sandbox,
    /// Make or verify proofs
    Prover,
    /// Check documents against plugins' schemas
    Schema,
}
