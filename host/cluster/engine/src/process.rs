//! A child process, seen from its parent: start, one call at a time, and exit.
//!
//! After an interrupted call (an error or a dropped future), half a message may be on a pipe, so
//! the process must not be used again. Dropping it kills it.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use rustix::process::{Pid, getpriority_process, setpriority_process};
use tokio::io::AsyncReadExt;
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command};
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::activity;
use crate::child::Kind;
use crate::error::{Error, ExitReport};
use crate::frame::{self, Blobs, FrameError};
use crate::limits::{EXIT_TIMEOUT, NICE_MOST, START_TIMEOUT, STDERR_TAIL_BYTES};
use crate::message::{Reply, Request, Role, Stage, Start, Usage};
use crate::processor_time;
use crate::provers::CoreShare;

tokio::task_local! {
    static QUIET: ();
}

/// Runs the work without showing what plugins print for it.
pub async fn quietly<T>(work: impl Future<Output = T>) -> T {
    QUIET.scope((), work).await
}

/// How child processes are started: a program, and arguments before the child's kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChildCommand {
    /// The program.
    pub program: PathBuf,
    /// Its first arguments; the kind (`compile`, `sandbox`, `prover`, `schema`) follows them.
    pub args: Vec<String>,
}

/// A running child.
#[derive(Debug)]
pub(crate) struct Process {
    kind: Kind,
    start: Start,
    /// The estimated time of its current work. It may hang that much longer, because a large key takes long to write.
    pub(crate) estimate: Duration,
    /// The share of the cores that its current work follows.
    pub(crate) cores: Weak<CoreShare>,
    /// Killed when this is dropped.
    child: Child,
    stdin: ChildStdin,
    stdout: ChildStdout,
    stderr: Arc<Mutex<Vec<u8>>>,
    stderr_reader: JoinHandle<()>,
}

/// A callback for each progress message of a call.
pub(crate) type OnReply<'a> = &'a mut (dyn FnMut(Progress) + Send);

/// A message that a child sends before its final reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// A stage was reached.
    Stage(Stage),
    /// Parameters of this k are being generated.
    Params(u32),
    /// The work's peak memory and the warm keys.
    Usage(Usage),
}

/// Lets halo2-axiom make keys for every circuit that is accepted. It reads the highest degree from the
/// environment, and stops at 5 without it.
const DEGREE_MAX: [(&str, &str); 1] = [("MAX_DEGREE", "129")];

/// Has mimalloc return a block of more than 64 MiB to the system when it is freed. It returns other memory only
/// during later allocations, so an idle child would keep the gigabytes that a large circuit has passed through.
const LARGE_BLOCKS: [(&str, &str); 1] = [("MIMALLOC_ARENA_MAX_OBJECT_SIZE", "64MiB")];

/// Names the instructions that a prover uses. Each child gets this process's choice, which its log and metrics show.
const ARITHMETIC: &str = "AUREOLE_ARITHMETIC";

/// The operation of a child that has not set itself up yet, in errors.
pub(crate) const START: &str = "its start";

/// This process's own executable on Linux, even if its file is gone.
const OWN_EXECUTABLE: &str = "/proc/self/exe";

/// Held while a child starts on macOS, which marks a new pipe as close-on-exec in a second step. A child that started
/// in between would keep another's pipe open, and hide that one's crash.
static SPAWNING: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

// === impl ChildCommand ===

impl ChildCommand {
    /// The current executable, with the hidden subcommand `child`.
    ///
    /// # Errors
    /// If the executable's path cannot be determined.
    pub fn current() -> std::io::Result<Self> {
        Ok(Self {
            program: std::env::current_exe()?,
            args: vec!["child".to_owned()],
        })
    }

    /// The file to start. After an upgrade has removed or replaced this process's executable, children still start
    /// from the running build.
    fn executable(&self) -> &Path {
        let mut removed = self.program.clone().into_os_string();
        removed.push(" (deleted)");
        match std::fs::read_link(OWN_EXECUTABLE) {
            Ok(own) if own.as_os_str() == removed => Path::new(OWN_EXECUTABLE),
            _ => &self.program,
        }
    }
}

// === impl Process ===

impl Process {
    /// Starts a child and waits until it has set itself up.
    pub(crate) async fn spawn(
        command: &ChildCommand,
        kind: Kind,
        mut start: Start,
    ) -> Result<Self, Error> {
        let failed = |source| Error::Spawn {
            kind,
            program: command.program.display().to_string(),
            source,
        };
        let alone = match cfg!(target_os = "macos") {
            true => Some(SPAWNING.lock().await),
            false => None,
        };
        let gpus = match &mut start.role {
            Role::Prover { gpus, .. } => {
                gpus.take_if(|_| !crate::gpus::are_trusted());
                gpus.as_deref()
            }
            _ => None,
        };
        let mut child = Command::new(command.executable())
            .arg0(&command.program)
            .args(&command.args)
            .arg(kind.name())
            // The child must not see the node's environment, above all its credentials.
            .env_clear()
            .envs(DEGREE_MAX)
            .envs(LARGE_BLOCKS)
            .envs(gpus.iter().flat_map(|gpus| gpus.variables()))
            .env(ARITHMETIC, aureole_prover::arithmetic())
            // Ctrl-C at a terminal goes to the whole process group, but only the node decides when
            // to drain.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .map_err(failed)?;
        drop(alone);
        // The parent does this, not the child: many children at once cost most while they start.
        yield_to_others(&child, start.nice);
        let no_pipe = || failed(std::io::Error::other("a pipe is missing"));
        let stdin = child.stdin.take().ok_or_else(no_pipe)?;
        let stdout = child.stdout.take().ok_or_else(no_pipe)?;
        let stderr_pipe = child.stderr.take().ok_or_else(no_pipe)?;
        let stderr = Arc::default();
        let stderr_reader = tokio::spawn(keep_tail(stderr_pipe, Arc::clone(&stderr)));
        let mut process = Self {
            kind,
            start,
            estimate: Duration::ZERO,
            cores: Weak::new(),
            child,
            stdin,
            stdout,
            stderr,
            stderr_reader,
        };
        let request = Request::Start(process.start.clone());
        let during = START;
        match process
            .call(&request, &[], during, START_TIMEOUT, &mut |_| {})
            .await?
        {
            (Reply::Ready, _) => Ok(process),
            _ => Err(process.unexpected(during)),
        }
    }

    /// Sends a request and waits for the answer.
    ///
    /// After an error, or when the call was dropped, the process must be dropped too.
    pub(crate) async fn call(
        &mut self,
        request: &Request,
        blobs: &[&[u8]],
        during: &'static str,
        limit: Duration,
        on_reply: OnReply<'_>,
    ) -> Result<(Reply, Blobs), Error> {
        let kind = self.kind;
        let (pid, waited) = (self.id(), self.start.hang_timeout + self.estimate);
        let answer = tokio::select! {
            biased;
            answer = timeout(limit, self.exchange(request, blobs, on_reply)) => answer,
            hang = activity::until_hang(pid, waited) => {
                return Err(Error::Hung { kind, during, hang, waited });
            }
        };
        activity::note_work();
        match answer {
            Ok(Ok((Reply::Refused(problem), _))) => Err(Error::Refused(problem)),
            Ok(Ok((Reply::KeyPending, _))) => Err(Error::KeyPending),
            Ok(Ok((Reply::TooSmall { detail, needed }, _))) => {
                Err(Error::TooSmall { detail, needed })
            }
            Ok(Ok((Reply::Failed { detail }, _))) => Err(Error::Failed {
                kind,
                during,
                detail,
            }),
            Ok(Ok(answer)) => Ok(answer),
            Ok(Err(error)) => Err(self.failed(error, during).await),
            Err(_) => Err(Error::Timeout {
                kind,
                during,
                limit,
            }),
        }
    }

    async fn exchange(
        &mut self,
        request: &Request,
        blobs: &[&[u8]],
        on_reply: OnReply<'_>,
    ) -> Result<(Reply, Blobs), FrameError> {
        frame::send(&mut self.stdin, request, blobs).await?;
        loop {
            match frame::receive(&mut self.stdout).await? {
                (Reply::Stage(stage), _) => on_reply(Progress::Stage(stage)),
                (Reply::Params { k }, _) => on_reply(Progress::Params(k)),
                (Reply::Usage(usage), _) => {
                    for problem in &usage.gpu_problems {
                        tracing::warn!(problem, "a prover has trouble with a GPU");
                    }
                    on_reply(Progress::Usage(usage));
                }
                (Reply::Spent { micros }, _) => processor_time::add(micros),
                (Reply::NeedThreads, _) if self.kind == Kind::Prover => {
                    let threads = self.cores.upgrade().map(|share| share.threads());
                    frame::send(&mut self.stdin, &Request::Threads { threads }, &[]).await?;
                }
                (Reply::Printed { line }, _)
                    if matches!(
                        self.start.role,
                        Role::Sandbox {
                            show_panics: true,
                            ..
                        }
                    ) =>
                {
                    // A closed standard error must not fail the proof.
                    if QUIET.try_get().is_err() {
                        let _ = writeln!(std::io::stderr(), "plugin: {line}");
                    }
                }
                answer => return Ok(answer),
            }
        }
    }

    /// Whether the child is still running, according to the system.
    pub(crate) fn is_alive(&mut self) -> bool {
        let ended = self.child.try_wait();
        if let Ok(Some(status)) = ended {
            // An idle prover makes tables and masks on its GPU.
            self.note_end(std::os::unix::process::ExitStatusExt::signal(&status));
        }
        matches!(ended, Ok(None))
    }

    fn note_end(&self, signal: Option<i32>) {
        if matches!(self.start.role, Role::Prover { gpus: Some(_), .. }) {
            crate::gpus::after_crash(signal);
        }
    }

    /// Whether an error leaves the child usable: it answered, and the answer was a refusal.
    pub(crate) fn survives(error: &Error) -> bool {
        matches!(
            error,
            Error::Refused(_)
                | Error::KeyPending
                | Error::Failed { .. }
                | Error::TooLarge { .. }
                | Error::TooSmall { .. }
        )
    }

    /// The child's id, for the log.
    pub(crate) fn id(&self) -> Option<u32> {
        self.child.id()
    }

    /// The error for an answer of the wrong kind.
    pub(crate) fn unexpected(&self, during: &'static str) -> Error {
        Error::Protocol {
            kind: self.kind,
            during,
            detail: "the answer does not match the request".into(),
        }
    }

    /// Determines the cause of a pipe error.
    async fn failed(&mut self, error: FrameError, during: &'static str) -> Error {
        let kind = self.kind;
        match error {
            FrameError::TooLarge { item, value, limit } => Error::TooLarge { item, value, limit },
            FrameError::Header { detail } => Error::Protocol {
                kind,
                during,
                detail,
            },
            FrameError::Closed | FrameError::Io(_) => {
                let seen = self.post_mortem().await;
                self.note_end(seen.signal);
                if seen.ran_out_of_memory() {
                    Error::OutOfMemory {
                        kind,
                        during,
                        limit: self.start.memory_bytes,
                    }
                } else if seen.ran_out_of_cpu_time() {
                    let limit = Duration::from_secs(self.start.cpu_seconds.unwrap_or_default());
                    Error::CpuTime {
                        kind,
                        during,
                        limit,
                    }
                } else {
                    Error::Crashed { kind, during, seen }
                }
            }
        }
    }

    /// Waits for the child to exit, and collects its exit status and last error line.
    async fn post_mortem(&mut self) -> ExitReport {
        let status = match timeout(EXIT_TIMEOUT, self.child.wait()).await {
            Ok(status) => status.ok(),
            Err(_) => {
                // The child closed its pipe but still runs. Dropping the process kills it.
                None
            }
        };
        // Standard error ends with the process, because it has no child processes.
        let _ = timeout(EXIT_TIMEOUT, &mut self.stderr_reader).await;
        let stderr = self.stderr.lock();
        ExitReport::new(status, &stderr)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.stderr_reader.abort();
    }
}

/// Lowers a child's priority below this process's: interactive work and the node itself go first.
fn yield_to_others(child: &Child, nice: i32) {
    // A child without an id has ended. Passing `None` would change this process's priority.
    let Some(pid) = child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)) else {
        return;
    };
    let lowered = getpriority_process(None)
        .and_then(|own| setpriority_process(Some(pid), own.saturating_add(nice).min(NICE_MOST)));
    if let Err(error) = lowered {
        tracing::debug!(%error, "could not lower a child process's priority");
    }
}

/// Keeps the last bytes of a child's standard error.
async fn keep_tail(mut pipe: ChildStderr, tail: Arc<Mutex<Vec<u8>>>) {
    let mut chunk = [0; 1024];
    while let Ok(read @ 1..) = pipe.read(&mut chunk).await {
        let mut tail = tail.lock();
        tail.extend(chunk.iter().take(read));
        let surplus = tail.len().saturating_sub(STDERR_TAIL_BYTES);
        tail.drain(..surplus);
    }
}
