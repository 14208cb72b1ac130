//! Runs plugins in child processes.
//!
//! ```text
//! describe, circuit, annotate, witness ──▸ sandbox child (kept, loaded plugins warm)
//!                                               │ the code is not in the cache
//!                                               ▾
//!                      component from the depot ──▸ compile child (one-shot) ──▸ code cache
//! ```
//!
//! If there are two or more sandboxes, one component never uses all of them. So a plugin that never
//! returns blocks its own calls, but not those of other plugins.
//!
//! Only this process and the sandbox children know the secret that authenticates cached code. The
//! compile child reads untrusted components, so it does not get the secret.

mod code;
mod large;
mod recording;
mod share;
mod unsaved;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use aureole_runtime::{Description, Limits};
use aureole_store::{Digest, Secret, SharedBlobs};
use aureole_telemetry::WorkerMeters;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::child::Kind;
use crate::error::Error;
use crate::frame::Blobs;
use crate::lent::{SharedMemory, SharedMemorySlices};
use crate::limits::{
    CLOCK_PER_CPU, COMPILE_TIMEOUT, HANG_TIMEOUT, MESSAGE_BYTES_MAX, SANDBOX_BYTES_MAX,
    SANDBOX_GRACE,
};
use crate::message::{Key, Reply, Request, Role, Start};
use crate::pool::{Lease, Pool};
use crate::process::ChildCommand;
use crate::witness_handle::{WitnessHandle, WitnessStorage};
use code::Code;
use large::{Room, Turn};
pub use recording::SecondRun;
use share::Shares;

/// How plugins are run.
#[derive(Clone, Debug)]
pub struct SandboxesConfig {
    /// How children are started.
    pub command: ChildCommand,
    /// Concurrent calls, each in its own process. One component may use all processes but one. So
    /// if this exceeds the number of concurrent attempts, no plugin waits for another.
    pub size: u32,
    /// The resource limits of a plugin.
    pub limits: Limits,
    /// Folder of the compiled code.
    pub code_dir: PathBuf,
    /// A coordinator's depot on the same disk. Compiled code leaves its reserve free.
    pub shares_disk_with: Option<aureole_store::Depot>,
    /// Wall-clock timeout of one compilation; its processor time has a separate limit.
    pub compile_timeout: Duration,
    /// Wall-clock timeout of one plugin call: see [`SandboxesConfig::with_call_time`].
    pub call_timeout: Duration,
    /// How long a process may be stopped or wait for a disk.
    pub hang_timeout: Duration,
    /// Address space of a sandbox child.
    pub memory_bytes: u64,
    /// Memory for all calls together that need more than `limits` allow: see [`SandboxesConfig::within`].
    pub large_bytes: u64,
    /// The metrics of code cache lookups. The default records nothing.
    pub meters: WorkerMeters,
    /// Added to the children's niceness.
    pub nice: i32,
    /// Whether panic messages of plugins are shown, and their printed lines go to standard error. Both may contain
    /// parts of the input, so this is only for the user who provided it, on their own machine. Default: false.
    pub show_panics: bool,
}

/// Plugins by the digest of their component; clones share the processes.
#[derive(Clone, Debug)]
pub struct Sandboxes {
    pool: Pool,
    room: Room,
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    config: SandboxesConfig,
    code: Code,
    shares: Shares,
    /// The free part of `large_bytes`, in MiB.
    large: Semaphore,
    /// The processes for the latest large circuit's witnesses, with their plugins' memory.
    large_pool: Mutex<Option<(u64, Pool)>>,
}

/// A result, and the time the plugin took for it.
#[derive(Debug)]
pub struct Timed<T> {
    /// The result.
    pub value: T,
    /// Wall time inside the plugin.
    pub took: Duration,
}

/// An idle process and its component's permit, released in this order: so a waiting call finds the
/// idle process instead of starting another.
struct Called {
    lease: Lease,
    _place: Option<OwnedSemaphorePermit>,
}

const WITNESS: &str = "computing the witness";

// === impl SandboxesConfig ===

impl SandboxesConfig {
    /// One sandbox with default limits.
    #[must_use]
    pub fn new(command: ChildCommand, code_dir: PathBuf) -> Self {
        let limits = Limits::default();
        let call_time = limits.call_time;
        let config = Self {
            command,
            size: 1,
            limits,
            code_dir,
            shares_disk_with: None,
            compile_timeout: COMPILE_TIMEOUT,
            call_timeout: Duration::ZERO,
            hang_timeout: HANG_TIMEOUT,
            // For the result, its encoding and the mapped code of 32 plugins. The child adds the linear memory.
            memory_bytes: 3 << 30,
            large_bytes: SANDBOX_BYTES_MAX,
            meters: WorkerMeters::default(),
            nice: 10,
            show_panics: false,
        };
        config.with_call_time(call_time)
    }

    fn pool(&self, at_first: Option<Limits>) -> Pool {
        let start = Start {
            memory_bytes: self.memory_bytes,
            cpu_seconds: None,
            nice: self.nice,
            hang_timeout: self.hang_timeout,
            role: Role::Sandbox {
                limits: self.limits.clone(),
                code_dir: self.code_dir.clone(),
                show_panics: self.show_panics,
                at_first: at_first.map(Box::new),
            },
        };
        Pool::new(self.command.clone(), Kind::Sandbox, start, self.size)
    }

    /// Sets the processor time of one plugin call, and a far longer wall-clock timeout. Only a
    /// child that is stuck, or gets no processor time, reaches the timeout.
    #[must_use]
    pub fn with_call_time(mut self, time: Duration) -> Self {
        self.limits.call_time = time;
        self.call_timeout = time.saturating_mul(CLOCK_PER_CPU) + SANDBOX_GRACE;
        self
    }
}

// === impl Sandboxes ===

impl Sandboxes {
    /// Opens the code cache. No process is started yet: see [`Sandboxes::fill`].
    ///
    /// # Errors
    /// [`Error::CodeCache`].
    pub fn new(config: SandboxesConfig, depot: SharedBlobs) -> Result<Self, Error> {
        let code = Code::open(config.clone(), depot)?;
        let pool = config.pool(None);
        let shares = Shares::new(config.size);
        Ok(Self {
            pool,
            room: Room::usual(&config),
            inner: Arc::new(Inner {
                large: Semaphore::new(large::mebibytes(config.large_bytes) as usize),
                large_pool: Mutex::default(),
                config,
                code,
                shares,
            }),
        })
    }

    /// Returns new processes for checks against schemas, which start as the sandboxes do.
    #[must_use]
    pub fn schema_processes(&self) -> crate::SchemaProcesses {
        crate::SchemaProcesses::new(&self.inner.config)
    }

    /// Starts a few processes, so that the first calls need not wait for them. The spare process for
    /// other components starts only when all others are busy, and most workers never need it.
    ///
    /// # Errors
    /// [`Error::Spawn`], [`Error::Crashed`] and the like.
    pub async fn fill(&self) -> Result<(), Error> {
        self.pool.fill(self.inner.shares.each()).await
    }

    /// Checks that a new process can be started.
    ///
    /// # Errors
    /// As [`Sandboxes::fill`].
    pub async fn check_start(&self) -> Result<(), Error> {
        self.pool.check_start().await
    }

    /// Scans and compiles a component from the depot, unless that was done before. Returns the
    /// time it took, zero if there was nothing to do.
    ///
    /// # Errors
    /// [`Error::Refused`] with a `plugin.*` code, and the errors of a child process.
    pub async fn compile(&self, component: &Digest) -> Result<Duration, Error> {
        self.inner.code.ensure(component).await
    }

    /// Returns a plugin's description, after checking it.
    ///
    /// # Errors
    /// [`Error::Refused`], and the errors of a child process.
    pub async fn describe(&self, component: &Digest) -> Result<Timed<Description>, Error> {
        let during = "describing the plugin";
        let key = Key(*component.as_bytes());
        let request = Request::Describe { component: key };
        let (mut called, reply, _) = self.call(component, &request, &[], during).await?;
        match reply {
            Reply::Described {
                description,
                log,
                micros,
            } => {
                show(component, &log);
                Ok(Timed {
                    value: *description,
                    took: Duration::from_micros(micros),
                })
            }
            _ => Err(called.lease.unexpected(during)),
        }
    }

    /// The encoded names of a circuit's regions.
    ///
    /// # Errors
    /// [`Error::Refused`], and the errors of a child process.
    pub async fn annotate(
        &self,
        component: &Digest,
        params: &[u8],
    ) -> Result<Timed<Vec<u8>>, Error> {
        let request = Request::Annotate {
            component: Key(*component.as_bytes()),
        };
        self.make(component, &request, &[params], "naming the regions")
            .await
    }

    /// The author's name for each pair of advice column and row, as a JSON array.
    ///
    /// # Errors
    /// [`Error::Refused`], and the errors of a child process.
    pub async fn cell_names(
        &self,
        component: &Digest,
        params: &[u8],
        cells: &[(u32, u32)],
    ) -> Result<Timed<Vec<u8>>, Error> {
        let request = Request::CellNames {
            component: Key(*component.as_bytes()),
            cells: cells.to_vec(),
        };
        self.make(component, &request, &[params], "naming the cells")
            .await
    }

    /// How the key's circuit differs from the one that computes this input's witness. The text is empty if it does not.
    ///
    /// # Errors
    /// [`Error::Refused`], and the errors of a child process.
    pub async fn layout_difference(
        &self,
        component: &Digest,
        params: &[u8],
        input: &Secret,
    ) -> Result<Timed<Vec<u8>>, Error> {
        let request = Request::LayoutDifference {
            component: Key(*component.as_bytes()),
        };
        let blobs = [params, input.expose()];
        self.make(component, &request, &blobs, "comparing the layouts")
            .await
    }

    /// The encoded witness for an input, not checked yet.
    ///
    /// # Errors
    /// [`Error::Refused`], and the errors of a child process.
    ///
    /// # Cancel safety
    /// Dropping the call kills the child that works on it.
    pub async fn witness(
        &self,
        component: &Digest,
        params: &[u8],
        input: &Secret,
    ) -> Result<Timed<Secret>, Error> {
        let request = Request::Witness {
            component: Key(*component.as_bytes()),
            place: None,
            expected_bytes: 0,
        };
        let blobs = [params, input.expose()];
        let made = self.make(component, &request, &blobs, WITNESS).await?;
        Ok(Timed {
            value: Secret::new(made.value),
            took: made.took,
        })
    }

    /// As [`Sandboxes::witness`], for a prover: a large witness does not pass through this process.
    ///
    /// # Errors
    /// As [`Sandboxes::witness`].
    ///
    /// # Cancel safety
    /// As [`Sandboxes::witness`].
    pub async fn witness_for_prover(
        &self,
        component: &Digest,
        params: &[u8],
        input: &Secret,
    ) -> Result<Timed<WitnessHandle>, Error> {
        // Without shared memory, the witness comes through the pipe.
        let memory = SharedMemory::new().ok();
        let request = Request::Witness {
            component: Key(*component.as_bytes()),
            place: memory.as_ref().map(SharedMemory::place),
            expected_bytes: self.room.witness_bytes,
        };
        let blobs = [params, input.expose()];
        let (mut called, reply, blobs) = self.call(component, &request, &blobs, WITNESS).await?;
        let (held, micros) = match (reply, <[Vec<u8>; 1]>::try_from(blobs), memory) {
            (Reply::Made { micros, .. }, Ok([witness]), _) => {
                (WitnessStorage::Here(Secret::new(witness)), micros)
            }
            // Take only the pieces' lengths from the child, never their location.
            (Reply::Lent { loan, micros }, _, Some(memory))
                if loan.bytes() <= MESSAGE_BYTES_MAX =>
            {
                let place = memory.place();
                (
                    WitnessStorage::Lent(memory, SharedMemorySlices { place, ..loan }),
                    micros,
                )
            }
            _ => return Err(called.lease.unexpected(WITNESS)),
        };
        Ok(Timed {
            value: WitnessHandle(held),
            took: Duration::from_micros(micros),
        })
    }

    /// The encoded second phase of a witness, for parameters, input and challenges.
    pub(crate) async fn second_phase(
        &self,
        component: &Digest,
        blobs: [&[u8]; 3],
    ) -> Result<Secret, Error> {
        let request = Request::SecondPhase {
            component: Key(*component.as_bytes()),
        };
        let made = self.make(component, &request, &blobs, WITNESS).await?;
        Ok(Secret::new(made.value))
    }

    async fn make(
        &self,
        component: &Digest,
        request: &Request,
        blobs: &[&[u8]],
        during: &'static str,
    ) -> Result<Timed<Vec<u8>>, Error> {
        let (mut called, reply, blobs) = self.call(component, request, blobs, during).await?;
        match (reply, <[Vec<u8>; 1]>::try_from(blobs)) {
            (Reply::Made { log, micros }, Ok([value])) => {
                show(component, &log);
                Ok(Timed {
                    value,
                    took: Duration::from_micros(micros),
                })
            }
            _ => Err(called.lease.unexpected(during)),
        }
    }

    /// Calls a child, once the memory for a large call is free.
    async fn call(
        &self,
        component: &Digest,
        request: &Request,
        blobs: &[&[u8]],
        during: &'static str,
    ) -> Result<(Called, Reply, Blobs), Error> {
        self.call_in_turn(component, (request, blobs), during, Turn::Any)
            .await
    }

    /// Calls a child; compiles the component first if the child has no code for it.
    async fn call_in_turn(
        &self,
        component: &Digest,
        call: (&Request, &[&[u8]]),
        during: &'static str,
        turn: Turn,
    ) -> Result<(Called, Reply, Blobs), Error> {
        let key = Key(*component.as_bytes());
        let mut claim = self.claim(turn).await?;
        // Other calls hold memory while they wait for a permit, so a call that may wait for memory must hold none.
        let place = match self.room.grows {
            true => None,
            false => Some(self.inner.shares.take(key).await?),
        };
        let mut lease = self.pool.take(Some(key)).await?;
        let (mut reply, mut answer) = claim.call(&mut lease, call, during).await?;
        let found = !matches!(reply, Reply::NeedCode);
        self.inner.config.meters.looked("code", found);
        if !found {
            self.compile(component).await?;
            (reply, answer) = claim.call(&mut lease, call, during).await?;
        }
        if matches!(reply, Reply::NeedCode) {
            // The disk did not take the code, or the child cannot read it there.
            let code = self.inner.code.in_memory(component).await?;
            let load = Request::Load { component: key };
            claim.call(&mut lease, (&load, &[&code]), during).await?;
            (reply, answer) = claim.call(&mut lease, call, during).await?;
        }
        lease.has(key);
        let called = Called {
            lease,
            _place: place,
        };
        Ok((called, reply, answer))
    }
}

/// Forwards a plugin's log; never called for a call that had an input.
fn show(component: &Digest, log: &[String]) {
    for line in log {
        tracing::info!(%component, line, "plugin log");
    }
}
