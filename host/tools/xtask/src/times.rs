//! Measures the clock and processor time of other programs.

use std::fmt;
use std::io;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Child, ExitStatus};
use std::time::{Duration, Instant};

/// How long a program ran.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Times {
    pub(crate) clock: Duration,
    /// Includes the descendants that were waited for, so it lacks the children of a killed node.
    pub(crate) processor: Duration,
}

/// Waits for a child that was started at `begun`.
#[allow(
    unsafe_code,
    reason = "only wait4 reports the time of one child among several"
)]
pub(crate) fn wait(child: &Child, begun: Instant) -> io::Result<(ExitStatus, Times)> {
    let id = child.id().cast_signed();
    // SAFETY: `rusage` consists of integers.
    let (mut status, mut usage) = (0, unsafe { std::mem::zeroed::<libc::rusage>() });
    // SAFETY: both pointers are valid during the call.
    while unsafe { libc::wait4(id, &raw mut status, 0, &raw mut usage) } < 0 {
        let error = io::Error::last_os_error();
        if error.kind() != io::ErrorKind::Interrupted {
            return Err(error);
        }
    }
    let seconds = |time: libc::timeval| time.tv_sec as f64 + time.tv_usec as f64 / 1e6;
    let times = Times {
        clock: begun.elapsed(),
        processor: Duration::from_secs_f64(seconds(usage.ru_utime) + seconds(usage.ru_stime)),
    };
    Ok((ExitStatus::from_raw(status), times))
}

impl fmt::Display for Times {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [clock, processor] = [self.clock, self.processor].map(|it| it.as_secs_f64());
        write!(f, "{clock:6.1} s clock {processor:6.1} s processor")
    }
}
