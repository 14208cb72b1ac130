//! The main program of a child process: the node's own binary, started with a hidden subcommand.
//!
//! ```text
//!            stdin                         channel of one
//! parent ───────────▸ reader thread ─────────────────────▸ main thread: one request at a time
//!    ▴                     │ end of file: exit, whatever the main thread is doing
//!    └──────────────────── │ ───────────────────────────────── stdout: replies
//! ```
//!
//! A child process sets its own limits (address space, processor time, no core files) before it
//! reads any untrusted data. Its parent lowers its priority after the start. It opens no sockets.
//! It exits when its parent exits, because that closes the pipe. It can be killed at any moment,
//! because it writes every file under a temporary name first.

mod addresses;
mod ceremony;
mod compile;
mod drawing;
mod key_makers;
mod loaded;
mod lru;
mod pools;
mod process;
mod prover;
mod regions;
mod sandbox;
mod schema;
mod witness;

use std::fmt;
use std::process::ExitCode;
use std::str::FromStr;

use aureole_prover::Backends;
use serde::{Deserialize, Serialize};

use crate::frame::Blobs;
use crate::limits::IDLE_AFTER;
use crate::message::{Reply, Request, Role};
use process::Connection;

/// The kind of a child process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// Scans and compiles one component, then ends.
    Compile,
    /// Runs plugins.
    Sandbox,
    /// Makes keys and proofs, and verifies proofs.
    Prover,
    /// Checks documents against plugins' schemas.
    Schema,
}

/// The request handler of one kind of child process.
trait Service {
    /// Does the work and returns the final reply, with its blobs.
    fn handle(&mut self, request: Request, blobs: Blobs, parent: &mut Connection)
    -> (Reply, Blobs);

    /// Whether it has work for a time without requests.
    fn has_idle_work(&self) -> bool {
        false
    }

    /// Does that work.
    fn idle(&mut self) {}
}

/// Runs a child process until its standard input ends. The hidden subcommand calls this first.
///
/// Takes over standard input and output, the panic hook and the process's limits.
/// The process exits from within when standard input ends.
pub fn run(kind: Kind) -> ExitCode {
    match serve(kind) {
        Ok(()) => ExitCode::SUCCESS,
        Err(detail) => {
            // The parent keeps the last line of standard error for its report.
            eprintln!("{kind} process: {detail}");
            ExitCode::FAILURE
        }
    }
}

fn serve(kind: Kind) -> Result<(), String> {
    aureole_allocator::share_heaps(addresses::HEAPS);
    process::hide_panic_values();
    let mut connection = Connection::open()?;
    let Some((Request::Start(start), _)) = connection.next() else {
        return Err("the first message must be a start message".to_owned());
    };
    process::limit(&start)?;
    let mut service: Box<dyn Service> = match (kind, start.role) {
        (Kind::Compile, Role::Compile { limits }) => Box::new(compile::Compiler::new(limits)),
        (
            Kind::Sandbox,
            Role::Sandbox {
                limits,
                code_dir,
                show_panics,
                at_first,
            },
        ) => {
            let plugins = sandbox::Plugins::new(limits, &code_dir, show_panics)?;
            if let Some(at_first) = at_first {
                plugins.begin_small(*at_first, connection.clone());
            }
            Box::new(plugins)
        }
        (
            Kind::Prover,
            Role::Prover {
                params_dir,
                ceremony_dir,
                threads,
                options,
                key_files,
                shared_key_bytes,
                verifies_only,
                prepares_next,
                limits,
                setup,
                gpus,
            },
        ) => {
            let backends = Backends::open(&params_dir, &ceremony_dir, setup, options);
            let mut backends = backends.map_err(|error| error.to_string())?;
            if let Some(settings) = &gpus {
                backends = backends.with_gpus(&settings.gpus, settings.k_min);
            }
            let settings = prover::Settings {
                threads: usize::try_from(threads).unwrap_or(1).max(1),
                limits,
                table_bytes: options.table_bytes,
                shared_key_bytes,
                verifies_only,
                prepares_next,
                gpus,
            };
            Box::new(prover::Prover::new(
                backends.with_key_files(key_files),
                settings,
            ))
        }
        (Kind::Schema, Role::Schema) => Box::new(schema::Schemas::new()),
        (kind, _) => {
            return Err(format!(
                "this is a {kind} process, but its settings are for another kind"
            ));
        }
    };
    connection.send(&Reply::Ready, &[])?;
    while let Some((request, blobs)) = next_request(&mut connection, &mut *service) {
        let before = crate::processor_time::of_this_process();
        let (reply, blobs) = service.handle(request, blobs, &mut connection);
        let micros = micros(crate::processor_time::of_this_process().saturating_sub(before));
        connection.notify(&Reply::Spent { micros });
        let slices: Vec<&[u8]> = blobs.iter().map(Vec::as_slice).collect();
        connection.send(&reply, &slices)?;
        process::wipe(blobs);
    }
    Ok(())
}

/// Waits for a request. If none comes soon, the service does its idle work first.
fn next_request(
    connection: &mut Connection,
    service: &mut dyn Service,
) -> Option<(Request, Blobs)> {
    if service.has_idle_work() {
        match connection.next_within(IDLE_AFTER) {
            None => service.idle(),
            request => return request,
        }
    }
    connection.next()
}

/// The reply to a request that is not for this kind of child.
fn foreign() -> (Reply, Blobs) {
    (
        Reply::Failed {
            detail: "requests of this kind belong to another process".to_owned(),
        },
        Blobs::new(),
    )
}

/// A reply without blobs.
fn plain(reply: Reply) -> (Reply, Blobs) {
    (reply, Blobs::new())
}

/// Takes exactly `N` blobs.
fn take<const N: usize>(blobs: Blobs) -> Result<[Vec<u8>; N], Reply> {
    let found = blobs.len();
    blobs.try_into().map_err(|_| Reply::Failed {
        detail: format!("the request has {found} byte strings, expected {N}"),
    })
}

fn micros(duration: std::time::Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

// === impl Kind ===

impl Kind {
    /// The kind's name as an argument of the hidden subcommand.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Compile => "compile",
            Self::Sandbox => "sandbox",
            Self::Prover => "prover",
            Self::Schema => "schema",
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Kind {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        [Self::Compile, Self::Sandbox, Self::Prover, Self::Schema]
            .into_iter()
            .find(|kind| kind.name() == text)
            .ok_or_else(|| "expected compile, sandbox, prover or schema".to_owned())
    }
}
