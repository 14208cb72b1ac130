//! The limit of open files of a test program.

use rustix::process::{Resource, getrlimit, setrlimit};

/// The most that macOS allows.
const WANTED: u64 = 10_240;

/// Raises the soft limit of open files. A login has 1,024 on Linux and 256 on a Mac, and tests that run side by side
/// share them.
pub fn raise_open_file_limit() {
    let mut limit = getrlimit(Resource::Nofile);
    let wanted = limit.maximum.unwrap_or(WANTED).min(WANTED);
    limit.current = limit.current.map(|current| current.max(wanted));
    if let Err(error) = setrlimit(Resource::Nofile, limit) {
        eprintln!("could not raise the limit of open files to {wanted}: {error}");
    }
}
