//! Writes log lines to standard error, and never waits for the program that reads them.
//!
//! A pipe, a socket or a terminal stops taking bytes when its reader stalls. Their lines go through a bounded queue,
//! and are dropped while it is full. A file has no reader, so it gets each line at once, even the last before a crash.

use std::fs::File;
use std::io;
use std::os::fd::AsFd as _;
use std::sync::{OnceLock, mpsc};
use std::thread;

use tracing_appender::non_blocking::{ErrorCounter, NonBlockingBuilder, WorkerGuard};
use tracing_subscriber::fmt::writer::BoxMakeWriter;

use crate::limits::{LOG_FLUSH_TIMEOUT, LOG_LINES_WAITING_MAX};

static DROPPED: OnceLock<ErrorCounter> = OnceLock::new();

/// Writes the queued lines when it is dropped, for [`LOG_FLUSH_TIMEOUT`] at the most.
pub(crate) struct LogQueue(Option<WorkerGuard>);

/// Returns how many log lines this process has dropped because its queue was full.
pub fn dropped_log_lines() -> u64 {
    DROPPED.get().map_or(0, ErrorCounter::dropped_lines) as u64
}

/// Returns the writer of the process's log lines, and its queue.
pub(crate) fn open() -> (BoxMakeWriter, LogQueue) {
    if is_file() {
        return (BoxMakeWriter::new(io::stderr), LogQueue(None));
    }
    let (writer, guard) = NonBlockingBuilder::default()
        .buffered_lines_limit(LOG_LINES_WAITING_MAX)
        .lossy(true)
        .thread_name("log")
        .finish(io::stderr());
    DROPPED.get_or_init(|| writer.error_counter());
    (BoxMakeWriter::new(writer), LogQueue(Some(guard)))
}

fn is_file() -> bool {
    let stderr = io::stderr().as_fd().try_clone_to_owned();
    let about = stderr.and_then(|stderr| File::from(stderr).metadata());
    about.is_ok_and(|about| about.is_file())
}

impl Drop for LogQueue {
    fn drop(&mut self) {
        let Some(guard) = self.0.take() else {
            return;
        };
        // The guard reports a full queue on standard output, which often has the same stalled reader.
        let (flushing, flushed) = mpsc::sync_channel::<()>(0);
        if thread::Builder::new()
            .spawn(move || drop((guard, flushing)))
            .is_ok()
        {
            let _ = flushed.recv_timeout(LOG_FLUSH_TIMEOUT);
        }
    }
}
