//! Time and memory of a proof. Memory comes from Linux's `/proc`.

use std::{fs, io, time::Instant};

use serde::{Deserialize, Serialize};

/// Seconds and MiB of one side.
#[derive(Serialize, Deserialize)]
pub struct Figures {
    pub keys: f64,
    /// From the input to the proof, with the witness.
    pub proof: f64,
    pub memory: f64,
}

pub fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let start = Instant::now();
    (work(), start.elapsed().as_secs_f64())
}

pub fn reset_peak() -> io::Result<()> {
    fs::write("/proc/self/clear_refs", "5")
}

/// The most MiB that this process has had since [`reset_peak`].
pub fn peak() -> f64 {
    status(std::process::id(), "VmHWM:").unwrap_or_default() as f64 / 1024.0
}

/// The resident MiB of a process and its children.
pub fn family(parent: u32) -> f64 {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let all = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    let family = all.filter(|id| *id == parent || status(*id, "PPid:") == Some(parent.into()));
    family.filter_map(|id| status(id, "VmRSS:")).sum::<u64>() as f64 / 1024.0
}

/// How many threads of the whole machine run or wait for a core, besides this one.
pub fn other_ready_threads() -> Option<u32> {
    let load = fs::read_to_string("/proc/loadavg").ok()?;
    let ready: u32 = load.split([' ', '/']).nth(3)?.parse().ok()?;
    ready.checked_sub(1)
}

fn status(process: u32, field: &str) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix(field))?;
    line.split_whitespace().next()?.parse().ok()
}
