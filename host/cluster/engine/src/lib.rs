//! Builds witnesses, and makes and verifies proofs, in child processes. Workers, the desk and the local
//! commands all use it. It knows nothing of leases or coordinators.
//!
//! ```text
//!  Pipeline ──┬── Sandboxes ── sandbox and compile children
//!             └── Provers ──── prover children
//! ```
//!
//! Plugins and halo2 run only in child processes of the same binary, with low priority and limited
//! memory and processor time. A crash becomes a typed error, cancelling kills the process, and the
//! node keeps running. [`child::run`] is the main program of such a process.

mod activity;
mod capacity;
mod ceremony;
pub mod child;
mod error;
mod frame;
mod gpus;
mod lent;
mod limits;
mod message;
mod phase;
mod pipeline;
mod pool;
mod problem;
mod process;
pub mod processor_time;
mod provers;
mod sandboxes;
mod schemas;
pub mod spans;
pub mod together;
mod unsatisfied;
mod witness_handle;

pub use activity::{Activity, Hang};
pub use aureole_prover::{CeremonyFile, Contract, Gpus, ProverKind, USES_CEREMONY, ceremony_files};
pub use capacity::{cores, memory_bytes};
pub use ceremony::fetch_ceremony;
pub use error::{Error, ExitReport};
pub use gpus::GpuSettings;
pub use limits::{HANG_TIMEOUT, VERIFY_BATCH_MAX};
pub use message::{CircuitLimits, Prepared, Setup, Size, Stage};
pub use phase::SecondPhase;
pub use pipeline::{Pipeline, ProvedInput};
pub use problem::{Problem, clean_problem, clean_problem_at, library_problem};
pub use process::{ChildCommand, quietly};
pub use provers::{FileGroup, Proved, Provers, ProversConfig, Session, SharedFiles, Verdicts};
pub use sandboxes::{Sandboxes, SandboxesConfig, SecondRun, Timed};
pub use schemas::{SchemaProcesses, SchemaRefusal, SchemaVerdict, Subject};
pub use unsatisfied::Unsatisfied;
pub use witness_handle::{WitnessHandle, WitnessSource};
