//! Times a call, and checks by the log that our prover ran exactly if the program's argument is `patched`.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// Counts our prover's proofs.
struct Proofs(AtomicUsize);

impl log::Log for Proofs {
    fn enabled(&self, line: &log::Metadata<'_>) -> bool {
        line.target() == "aureole"
    }

    fn log(&self, line: &log::Record<'_>) {
        self.0.fetch_add(
            line.args().to_string().contains("prover=aureole").into(),
            Relaxed,
        );
    }

    fn flush(&self) {}
}

/// Runs a call that makes so many proofs. Prints its processor time, and on Linux the peak of memory so far.
pub fn call<T>(name: &str, proofs: usize, call: impl FnOnce() -> T) -> T {
    static PROOFS: Proofs = Proofs(AtomicUsize::new(0));
    let _ = log::set_logger(&PROOFS);
    log::set_max_level(log::LevelFilter::Debug);
    let start = cpu_time::ProcessTime::now();
    let (result, time) = (call(), start.elapsed());
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    eprintln!("  {name}: {time:.2?} {}", peak.unwrap_or_default().trim());
    let is_patched = std::env::args().any(|argument| argument == "patched");
    assert_eq!(
        PROOFS.0.swap(0, Relaxed),
        proofs * usize::from(is_patched),
        "proofs by our prover"
    );
    result
}
