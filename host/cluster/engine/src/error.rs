//! Errors of work in child processes.

use std::fmt;
use std::io;
use std::time::Duration;

use aureole_ledger::codes;

use crate::activity::Hang;
use crate::child::Kind;
use crate::limits::SEEN_LINE_CHARS;
use crate::problem::{Problem, clean, clean_problem};
use crate::process::START;

/// Why a piece of work has no result.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The plugin, its parameters, the circuit or the input is invalid.
    #[error("{0}")]
    Refused(Problem),
    /// The child process could not be started.
    #[error("the {kind} process could not be started from {program}")]
    Spawn {
        /// The kind of child process.
        kind: Kind,
        /// The program.
        program: String,
        /// The system's error.
        source: io::Error,
    },
    /// The child process ended during the work.
    #[error("the {kind} process ended during {during}: {seen}")]
    Crashed {
        /// The kind of child process.
        kind: Kind,
        /// The operation that was running.
        during: &'static str,
        /// The process's exit status and last error line.
        seen: ExitReport,
    },
    /// The child process ran out of the memory it may use.
    #[error(
        "the {kind} process ran out of memory during {during}: more than the {limit} bytes it \
         may use"
    )]
    OutOfMemory {
        /// The kind of child process.
        kind: Kind,
        /// The operation that was running.
        during: &'static str,
        /// The memory limit, in bytes.
        limit: u64,
    },
    /// The child process used up its processor time.
    #[error("the {kind} process used more than {limit:?} of processor time during {during}")]
    CpuTime {
        /// The kind of child process.
        kind: Kind,
        /// The operation that was running.
        during: &'static str,
        /// The limit on processor time.
        limit: Duration,
    },
    /// The work took too long; the child was killed.
    #[error("{during} took longer than {limit:?} and was stopped")]
    Timeout {
        /// The kind of child process.
        kind: Kind,
        /// The operation that was running.
        during: &'static str,
        /// The timeout.
        limit: Duration,
    },
    /// The child process did not run for too long, and was killed.
    #[error("the {kind} process {} for {waited:?} during {during}, and was killed", match hang {
        Hang::Disk => "waited for a disk",
        Hang::Stopped => "was suspended",
    })]
    Hung {
        /// The kind of child process.
        kind: Kind,
        /// The operation that was running.
        during: &'static str,
        /// Why the process did not run.
        hang: Hang,
        /// For how long.
        waited: Duration,
    },
    /// The work made no progress while this machine's disk hung.
    #[error("the worker's disk hangs")]
    DiskHangs,
    /// A worker returns a task because a child process did not start.
    #[error("{0}")]
    CannotStart(Box<Error>),
    /// The child process sent a message that the protocol does not allow.
    #[error("the {kind} process sent an invalid message during {during}: {detail}")]
    Protocol {
        /// The kind of child process.
        kind: Kind,
        /// The operation that was running.
        during: &'static str,
        /// A description of the protocol violation.
        detail: String,
    },
    /// The child process reported a failure of the node: files, parameters or a library.
    #[error("{during} failed in the {kind} process: {detail}")]
    Failed {
        /// The kind of child process.
        kind: Kind,
        /// The operation that was running.
        during: &'static str,
        /// The child's error message.
        detail: String,
    },
    /// A request is larger than the limit.
    #[error("{item} has {value}, {limit} are allowed")]
    TooLarge {
        /// The part of the request that is too large.
        item: &'static str,
        /// The actual size.
        value: u64,
        /// The limit.
        limit: u64,
    },
    /// The process has too little memory for the circuit; another worker may have enough.
    #[error("{detail}")]
    TooSmall {
        /// A description of the needed and the available memory.
        detail: String,
        /// The bytes that are needed.
        needed: u64,
    },
    /// The depot failed, or does not have the requested blob.
    #[error("the storage for plugins, inputs and proofs failed")]
    Depot(#[from] aureole_store::DepotError),
    /// A verifier is still making the circuit's key. Never leaves this crate: the call is repeated.
    #[error("the verifying key is not ready yet")]
    KeyPending,
    /// A lease has an invalid field.
    #[error("the coordinator sent a malformed lease: {detail}")]
    Lease {
        /// A description of the invalid field.
        detail: String,
    },
    /// The heartbeats' thread or its runtime could not be started.
    #[error("the heartbeat thread could not be started")]
    Thread(#[source] io::Error),
    /// The async runtime is shutting down.
    #[error("the node is stopping")]
    Stopped,
    /// The file of a ceremony's parameters could not be written.
    #[error("the public parameters for Ethereum could not be written")]
    Ceremony(#[source] io::Error),
    /// The cache of compiled code failed.
    #[error("the cache of compiled code failed")]
    CodeCache(#[source] aureole_runtime::CacheError),
}

/// How a child process ended.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExitReport {
    /// Its exit code, if it exited.
    pub code: Option<i32>,
    /// The signal that ended it, if one did.
    pub signal: Option<i32>,
    /// The last line of its standard error, without control characters.
    pub last_line: Option<String>,
}

// === impl Error ===

impl Error {
    /// The problem to report to the coordinators, and whether another attempt may succeed.
    #[must_use]
    pub fn to_problem(&self) -> (Problem, bool) {
        match self {
            Self::Refused(problem) => (problem.clone(), false),
            Self::CpuTime { .. } => (clean_problem(codes::plugin::COMPILE_TIMEOUT, self), false),
            // A compiler or plugin that uses up its processor time gets another error. So a timeout
            // means that the machine gave the work too little processor time.
            Self::Timeout { .. } => (clean_problem(codes::task::TIMEOUT, self), true),
            // No task can cause a hang, so neither code is a strike.
            Self::Hung {
                hang: Hang::Stopped,
                ..
            } => (clean_problem(codes::task::HANDED_BACK, self), true),
            Self::Hung { .. } | Self::DiskHangs => {
                (clean_problem(codes::node::STORAGE, self), true)
            }
            Self::OutOfMemory {
                kind: Kind::Compile,
                ..
            } => (clean_problem(codes::plugin::TOO_COMPLEX, self), false),
            Self::OutOfMemory { .. } | Self::Crashed { .. } => {
                let code = match self.is_of_prover() {
                    true => codes::task::PROVER_CRASHED,
                    false => codes::task::SANDBOX_CRASHED,
                };
                (clean_problem(code, self), true)
            }
            Self::TooLarge { .. } => (clean_problem(codes::circuit::COST, self), false),
            Self::TooSmall { .. } => (clean_problem(codes::task::WORKER_TOO_SMALL, self), true),
            Self::Ceremony(error) if error.kind() == io::ErrorKind::StorageFull => {
                (clean_problem(codes::node::DISK_FULL, self), true)
            }
            // A task would wait for ever if a lost blob counted as an outage.
            Self::Depot(error) if error.is_lost() => {
                (clean_problem(codes::node::DATA_LOST, error), true)
            }
            Self::Depot(error) if error.is_outage() => (clean_problem(error.code(), self), true),
            // The remaining errors are this node's own. Its log has the details.
            Self::Spawn { .. }
            | Self::Protocol { .. }
            | Self::Failed { .. }
            | Self::KeyPending
            | Self::Lease { .. }
            | Self::Thread(_)
            | Self::Depot(_)
            | Self::Ceremony(_)
            | Self::CodeCache(_) => (clean_problem(codes::task::WORKER_FAILED, self), true),
            Self::Stopped | Self::CannotStart(_) => {
                (clean_problem(codes::task::HANDED_BACK, self), true)
            }
        }
    }

    /// Whether a child process failed before it got any work, so that the machine is at fault.
    #[must_use]
    pub fn is_failed_start(&self) -> bool {
        match self {
            Self::Spawn { .. } => true,
            Self::Crashed { during, .. }
            | Self::OutOfMemory { during, .. }
            | Self::Timeout { during, .. }
            | Self::Hung { during, .. }
            | Self::Protocol { during, .. } => *during == START,
            _ => false,
        }
    }

    /// The memory that the work needs, when this process has too little for it.
    #[must_use]
    pub const fn needed_memory(&self) -> Option<u64> {
        match self {
            Self::TooSmall { needed, .. } => Some(*needed),
            _ => None,
        }
    }

    fn is_of_prover(&self) -> bool {
        match self {
            Self::Spawn { kind, .. }
            | Self::Crashed { kind, .. }
            | Self::OutOfMemory { kind, .. }
            | Self::CpuTime { kind, .. }
            | Self::Timeout { kind, .. }
            | Self::Hung { kind, .. }
            | Self::Protocol { kind, .. }
            | Self::Failed { kind, .. } => *kind == Kind::Prover,
            Self::Refused(_)
            | Self::TooLarge { .. }
            | Self::TooSmall { .. }
            | Self::Depot(_)
            | Self::KeyPending
            | Self::Lease { .. }
            | Self::Thread(_)
            | Self::Stopped
            | Self::DiskHangs
            | Self::CannotStart(_)
            | Self::Ceremony(_)
            | Self::CodeCache(_) => false,
        }
    }
}

// === impl ExitReport ===

impl ExitReport {
    /// From an exit status and the end of standard error.
    pub(crate) fn new(status: Option<std::process::ExitStatus>, stderr: &[u8]) -> Self {
        use std::os::unix::process::ExitStatusExt;
        let text = String::from_utf8_lossy(stderr);
        let last_line = text
            .lines()
            .rev()
            .map(|line| clean(line, SEEN_LINE_CHARS))
            // Skip the note that the standard library prints after every panic.
            .find(|line| !line.is_empty() && !line.starts_with("note: "));
        Self {
            code: status.and_then(|status| status.code()),
            signal: status.and_then(|status| status.signal()),
            last_line,
        }
    }

    /// Whether the child was stopped by a failed allocation.
    pub(crate) fn ran_out_of_memory(&self) -> bool {
        self.last_line
            .as_deref()
            .is_some_and(|line| line.starts_with("memory allocation of"))
    }

    /// Whether the child was stopped by too deep a recursion.
    pub(crate) fn overflowed_its_stack(&self) -> bool {
        let line = self.last_line.as_deref().unwrap_or_default();
        line.contains("stack overflow")
            || self.signal == Some(rustix::process::Signal::SEGV.as_raw())
    }

    /// Whether the system stopped the child for its processor time.
    pub(crate) fn ran_out_of_cpu_time(&self) -> bool {
        self.signal == Some(rustix::process::Signal::XCPU.as_raw())
    }
}

impl fmt::Display for ExitReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.code, self.signal) {
            (Some(code), _) => write!(f, "exit code {code}")?,
            (None, Some(signal)) => write!(f, "signal {signal}")?,
            (None, None) => write!(f, "it closed its pipe, and the worker killed it")?,
        }
        match &self.last_line {
            Some(line) => write!(f, ", last message: {line}"),
            None => write!(f, ", without a message"),
        }
    }
}
