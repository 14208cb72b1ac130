//! This process's resident memory, as Linux reports it.

/// A line of `/proc/self/status` in bytes: `VmRSS` now, `VmHWM` at the peak.
pub(crate) fn memory(label: &str) -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find(|line| line.starts_with(label)).unwrap();
    line.split_whitespace()
        .nth(1)
        .unwrap()
        .parse::<u64>()
        .unwrap()
        * 1024
}

/// Sets the peak to what is used now.
pub(crate) fn forget_peak() {
    std::fs::write("/proc/self/clear_refs", "5").unwrap();
}
