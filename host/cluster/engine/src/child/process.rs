//! Pipes, limits and panic messages of a child process.

use std::fs::File;
use std::io::{self, BufReader, Read};
use std::os::fd::OwnedFd;
use std::process;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, SyncSender, TrySendError};
use std::thread;
use std::time::Duration;

use aureole_ir::Witness;
use parking_lot::Mutex;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use zeroize::Zeroize;

use crate::frame::{self, Blobs, FrameError};
use crate::lent::ReceivedBytes;
use crate::message::{Reply, Request, Role, Start};

/// The size of each pipe's buffer. The kernel's default costs a wake-up for every 64 KiB.
#[cfg(target_os = "linux")]
const PIPE_BYTES: usize = 1 << 20;

/// Exit codes that identify the cause even without a message on standard error.
const EXIT_PARENT_GONE: i32 = 0;
const EXIT_PROTOCOL: i32 = 65;

/// Requests from and replies to the parent.
#[derive(Clone)]
pub(super) struct Connection {
    requests: Arc<Mutex<Receiver<(Request, Blobs)>>>,
    replies: Arc<File>,
}

// === impl Connection ===

impl Connection {
    /// Takes over standard input and output.
    pub(super) fn open() -> Result<Self, String> {
        let pipe = take_stdout()
            .map_err(|error| format!("standard output could not be opened: {error}"))?;
        widen(&pipe);
        // Capacity one: the parent sends the next request only after the reply to this one.
        let (sender, requests) = mpsc::sync_channel(1);
        thread::Builder::new()
            .name("requests".to_owned())
            .spawn(move || read_requests(&sender))
            .map_err(|error| format!("the reader thread could not be started: {error}"))?;
        Ok(Self {
            requests: Arc::new(Mutex::new(requests)),
            replies: Arc::new(File::from(pipe)),
        })
    }

    /// Waits for the next request. The process exits when its standard input ends.
    pub(super) fn next(&mut self) -> Option<(Request, Blobs)> {
        self.requests.lock().recv().ok()
    }

    /// Waits for the next request, for a limited time.
    pub(super) fn next_within(&mut self, limit: Duration) -> Option<(Request, Blobs)> {
        self.requests.lock().recv_timeout(limit).ok()
    }

    /// Sends a reply.
    pub(super) fn send(&mut self, reply: &Reply, blobs: &[&[u8]]) -> Result<(), String> {
        frame::write(&mut self.replies, reply, blobs)
            .map_err(|error| format!("a reply could not be sent: {error}"))
    }

    /// Sends an intermediate reply. A broken pipe is reported when the final reply is sent.
    pub(super) fn notify(&mut self, reply: &Reply) {
        let _ = self.send(reply, &[]);
    }
}

/// Reads requests until standard input ends, which means that the parent is gone. Then it ends the
/// process, even during a proof.
fn read_requests(sender: &SyncSender<(Request, Blobs)>) {
    let stdin = io::stdin();
    widen(&stdin);
    let mut stdin = BufReader::new(UnlockedStdin(stdin));
    loop {
        match frame::read(&mut stdin) {
            Ok(message) => match sender.try_send(message) {
                Ok(()) => {}
                Err(TrySendError::Full(_)) => {
                    eprintln!("a request came before the previous one was answered");
                    process::exit(EXIT_PROTOCOL);
                }
                // The main thread has finished, and sets the exit code.
                Err(TrySendError::Disconnected(_)) => return,
            },
            Err(FrameError::Closed) => process::exit(EXIT_PARENT_GONE),
            Err(error) => {
                eprintln!("a request could not be read: {error}");
                process::exit(EXIT_PROTOCOL);
            }
        }
    }
}

/// Standard input without its lock, which the exit would otherwise wait for.
struct UnlockedStdin(io::Stdin);

impl Read for UnlockedStdin {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        rustix::io::read(&self.0, buffer).map_err(io::Error::from)
    }
}

/// Reserves standard output for replies. Anything that a library prints goes to standard error.
fn take_stdout() -> io::Result<OwnedFd> {
    let pipe = rustix::io::fcntl_dupfd_cloexec(io::stdout(), 3)?;
    rustix::stdio::dup2_stdout(io::stderr())?;
    Ok(pipe)
}

/// Asks for a larger pipe; a smaller one works as well.
#[cfg(target_os = "linux")]
fn widen(pipe: &impl std::os::fd::AsFd) {
    let _ = rustix::pipe::fcntl_setpipe_size(pipe, PIPE_BYTES);
}

#[cfg(not(target_os = "linux"))]
fn widen(_: &impl std::os::fd::AsFd) {}

/// Applies a child's limits to the process.
pub(super) fn limit(start: &Start) -> Result<(), String> {
    // No core files: private inputs must not end up in a file beside the binary.
    lower(Resource::Core, 0, 0)?;
    if let Some(seconds) = start.cpu_seconds {
        // The soft limit's signal ends the process; the hard limit ends one that ignores it.
        lower(Resource::Cpu, seconds, seconds + 1)?;
    }
    let addresses = super::addresses::limit(start);
    // macOS refuses a limit below what a process has mapped at its start, which is hundreds of GiB.
    if !cfg!(target_os = "macos") {
        // A GPU's driver reserves addresses for twice the card's memory. They do not count as data.
        let resource = match start.role {
            Role::Prover { gpus: Some(_), .. } => Resource::Data,
            _ => Resource::As,
        };
        lower(resource, addresses, addresses)?;
    }
    Ok(())
}

/// Has the system end this process once it has used this much more processor time, rounded up to a whole second.
pub(super) fn allow_processor_time(more: Duration) -> Result<(), String> {
    let until = crate::processor_time::of_this_process() + more;
    // The hard limit stays, because a process cannot raise it again for its next request.
    let maximum = getrlimit(Resource::Cpu).maximum;
    let seconds = (until.as_secs() + 1).min(maximum.unwrap_or(u64::MAX));
    let current = Some(seconds);
    setrlimit(Resource::Cpu, Rlimit { current, maximum })
        .map_err(|error| format!("the limit on processor time could not be set: {error}"))
}

fn lower(resource: Resource, soft: u64, hard: u64) -> Result<(), String> {
    let old = getrlimit(resource);
    let within = |value: u64, limit: Option<u64>| limit.map_or(value, |limit| value.min(limit));
    let new = Rlimit {
        current: Some(within(soft, old.maximum)),
        maximum: Some(within(hard, old.maximum)),
    };
    setrlimit(resource, new)
        .map_err(|error| format!("limit {resource:?} could not be set to {soft}: {error}"))
}

/// Resets the measurement of the process's peak resident memory. Without permission to do so, the
/// peak counts from the process's start: too high, never too low.
#[cfg(target_os = "linux")]
pub(super) fn forget_peak() {
    /// The value that resets the peak; see `proc_pid_clear_refs(5)`.
    const PEAK: &str = "5";
    if let Err(error) = std::fs::write("/proc/self/clear_refs", PEAK) {
        tracing::debug!(%error, "could not reset the peak memory measurement");
    }
}

#[cfg(not(target_os = "linux"))]
pub(super) fn forget_peak() {}

/// Peak resident memory in bytes; 0 if the system does not report it.
#[cfg(target_os = "linux")]
pub(super) fn peak_bytes() -> u64 {
    std::fs::read_to_string("/proc/self/status").map_or(0, |status| high_water(&status))
}

#[cfg(not(target_os = "linux"))]
pub(super) fn peak_bytes() -> u64 {
    0
}

/// Reads `VmHWM` of a process's status, which is in KiB.
#[cfg(any(target_os = "linux", test))]
fn high_water(status: &str) -> u64 {
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    let kib = line.and_then(|line| line.trim().strip_suffix("kB")?.trim().parse::<u64>().ok());
    kib.map_or(0, |kib| kib.saturating_mul(1024))
}

/// Makes panics print their location, and their message only if it is a literal. A formatted
/// message may contain a witness's value, and standard error goes to the node's log.
pub(super) fn hide_panic_values() {
    std::panic::set_hook(Box::new(|info| {
        let message = info
            .payload()
            .downcast_ref::<&'static str>()
            .copied()
            .unwrap_or("(message withheld, it may show a private value)");
        match info.location() {
            Some(place) => eprintln!("panicked at {}:{}: {message}", place.file(), place.line()),
            None => eprintln!("panicked: {message}"),
        }
    }));
}

/// Overwrites byte strings that may be private.
pub(super) fn wipe(blobs: Blobs) {
    blobs
        .into_iter()
        .for_each(|blob| drop(ReceivedBytes::from(blob)));
}

/// Like [`wipe`], for a witness's private values. Values in shared memory are only unmapped.
pub(super) fn wipe_witness<V: Default + Into<ReceivedBytes>>(witness: &mut Witness<V>) {
    drop::<ReceivedBytes>(std::mem::take(&mut witness.advice_values).into());
    for denominator in &mut witness.denominators {
        denominator.value.0.zeroize();
    }
}

#[cfg(test)]
mod tests {
    use super::high_water;

    #[test]
    fn the_peak_is_read_in_kib_and_0_where_it_is_not_told() {
        let status = "Name:\taureole\nVmPeak:\t  9000 kB\nVmHWM:\t    2048 kB\nVmRSS:\t 1 kB\n";
        assert_eq!(high_water(status), 2048 * 1024);
        assert_eq!(high_water("VmHWM:\tmuch\n"), 0);
        assert_eq!(high_water(""), 0);
    }
}
