//! The arguments of `aureole task`.

use std::path::PathBuf;
use std::time::Duration;

use aureole_client::rest::{Labels, TaskState, Timestamp, split_label};
use clap::{Args, Subcommand, ValueEnum};

use super::{Deadline, deadline};
use crate::duration::duration;

#[derive(Debug, Subcommand)]
pub(crate) enum Task {
    Submit(Submit),
    List(List),
    /// Show a task: state, stages and their times, public inputs, or what failed
    Show {
        /// Task id (tsk_...)
        id: String,
    },
    /// Show why a task waits: its position, the limit that holds it back, and an estimate of the
    /// time
    Explain {
        /// Task id (tsk_...)
        id: String,
    },
    /// Cancel a task; a running proof is stopped
    Cancel {
        /// Task id (tsk_...)
        id: String,
    },
    /// Erase the proof, public inputs and labels of a finished task; this cannot be undone
    Erase {
        /// Task id (tsk_...)
        id: String,
    },
    /// Follow a task until it ends; exits 1 if it ends without a proof
    Watch {
        /// Task id (tsk_...)
        id: String,
    },
    /// Download the proof of a finished task as a verification bundle, which `aureole verify`
    /// checks offline
    #[command(mut_group("place", |group| group.required(true)))]
    Bundle {
        /// Task id (tsk_...)
        id: String,
        #[command(flatten)]
        to: crate::bundle::Destination,
    },
}

/// Submit one or more tasks without waiting for the proofs.
///
/// Prints the task's id. `aureole task watch ID` follows the task, and `aureole task bundle ID -o
/// DIR` downloads the proof. `aureole prove` does all of this at once.
#[derive(Debug, Args)]
pub(crate) struct Submit {
    /// A circuit's id (cir_...), or a plugin as NAME or NAME@VERSION
    #[arg(required_unless_present = "batch", conflicts_with = "batch")]
    pub(crate) circuit: Option<String>,
    /// JSON file with the input; `-` reads standard input
    #[arg(
        long,
        value_name = "FILE",
        required_unless_present = "batch",
        conflicts_with = "batch"
    )]
    pub(crate) input: Option<PathBuf>,
    /// JSON file with the plugin's parameters [default: the plugin's own]
    #[arg(long, value_name = "FILE", conflicts_with = "batch")]
    pub(crate) params: Option<PathBuf>,
    /// Priority from 0 to 9; tasks with a higher one run first
    #[arg(long, value_name = "N", conflicts_with = "batch")]
    pub(crate) priority: Option<u8>,
    /// Deadline, after which an unfinished task fails: a time from now such as 90s, 10m or 2h, or
    /// an instant such as 2026-01-31T12:00:00Z
    #[arg(long, value_name = "TIME", value_parser = deadline, conflicts_with = "batch")]
    pub(crate) deadline: Option<Deadline>,
    /// Your own reference on the task, such as order=7; may be given up to 8 times
    #[arg(long, value_name = "NAME=VALUE", value_parser = label, conflicts_with = "batch")]
    pub(crate) label: Vec<String>,
    /// File with one task per line, each a JSON object such as {"plugin": "merkle", "input":
    /// {...}}; `-` reads standard input. Exits 1 if any task is refused
    #[arg(long, value_name = "FILE.jsonl")]
    pub(crate) batch: Option<PathBuf>,
    /// Idempotency key: sending the same task or file again with the same key creates no new tasks
    #[arg(long, value_name = "KEY")]
    pub(crate) idempotency_key: Option<String>,
}

/// List tasks, newest first.
#[derive(Debug, Args)]
pub(crate) struct List {
    /// Only tasks in this state: queued, running, done, failed or cancelled
    #[arg(long, value_parser = state)]
    pub(crate) state: Option<TaskState>,
    /// Only tasks of this plugin: NAME, NAME@VERSION or digest
    #[arg(long)]
    pub(crate) plugin: Option<String>,
    /// Only tasks of this circuit (cir_...)
    #[arg(long)]
    pub(crate) circuit: Option<String>,
    /// Only tasks that failed with this code, such as task.deadline; `aureole errors` lists all
    /// codes
    #[arg(long)]
    pub(crate) code: Option<String>,
    /// Only tasks with this label
    #[arg(long, value_name = "NAME=VALUE", value_parser = label)]
    pub(crate) label: Option<String>,
    /// Only tasks with an attempt on one of these workers, which so had their inputs
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    pub(crate) worker: Vec<String>,
    /// Only tasks of this tenant, for administrators
    #[arg(long, value_name = "NAME")]
    pub(crate) tenant: Option<String>,
    /// Only tasks submitted after this time: how long ago, such as 10m or 2d, or an instant such as
    /// 2026-01-31T12:00:00Z
    #[arg(long, value_name = "TIME", value_parser = moment)]
    pub(crate) since: Option<PastTime>,
    /// Only tasks submitted before this time
    #[arg(long, value_name = "TIME", value_parser = moment)]
    pub(crate) until: Option<PastTime>,
    /// Order of the list
    #[arg(long, value_enum, default_value_t = Order::Newest)]
    pub(crate) sort: Order,
    /// Maximum number of tasks to show
    #[arg(long, value_name = "N", default_value_t = 20)]
    pub(crate) limit: u32,
    /// Show all matching tasks
    #[arg(long, conflicts_with = "limit")]
    pub(crate) all: bool,
    /// Continue an earlier list, with the value printed at its end
    #[arg(long, value_name = "CURSOR")]
    pub(crate) before: Option<String>,
}

/// The order of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Order {
    /// The newest first.
    Newest,
    /// The oldest first.
    Oldest,
    /// Last ended first; not together with a state, plugin, circuit, code, label or times.
    Ended,
}

/// A time in the past.
#[derive(Clone, Copy, Debug)]
pub(crate) enum PastTime {
    /// How long ago.
    Ago(Duration),
    /// An instant.
    At(Timestamp),
}

pub(super) fn label(text: &str) -> Result<String, String> {
    split_label(text).map(|_| text.to_owned())
}

/// The labels that `--label` gave.
pub(crate) fn labels(given: &[String]) -> anyhow::Result<Labels> {
    let mut labels = Labels::new();
    for text in given {
        let (name, value) = split_label(text).map_err(anyhow::Error::msg)?;
        let earlier = labels.insert(name.to_owned(), value.to_owned());
        anyhow::ensure!(
            earlier.is_none(),
            "--label names `{name}` twice: a name has one value"
        );
    }
    Ok(labels)
}

fn moment(text: &str) -> Result<PastTime, String> {
    match (text.parse(), duration(text)) {
        (Ok(instant), _) => Ok(PastTime::At(instant)),
        (_, Ok(ago)) => Ok(PastTime::Ago(ago)),
        (Err(_), Err(_)) => Err(
            "expected how long ago, such as 10m, or an instant such as 2026-01-31T12:00:00Z"
                .to_owned(),
        ),
    }
}

fn state(text: &str) -> Result<TaskState, String> {
    let known = TaskState::ALL.into_iter();
    let named = known.clone().find(|state| state.name() == text);
    named.ok_or_else(|| {
        let names: Vec<_> = known.map(TaskState::name).collect();
        format!("the states of a task are {}", names.join(", "))
    })
}
