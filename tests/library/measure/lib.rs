//! Times a call, and checks by the log that our prover ran exactly if the program has the argument `patched`.

#[cfg(not(unix))]
use std::time::Instant as ProcessTime;
use std::{
    io::Write as _,
    sync::atomic::{AtomicUsize, Ordering::Relaxed},
    time::Instant,
};

#[cfg(unix)]
use cpu_time::ProcessTime;

/// Counts our prover's proofs.
struct Proofs(AtomicUsize);

static PROOFS: Proofs = Proofs(AtomicUsize::new(0));

impl log::Log for Proofs {
    fn enabled(&self, line: &log::Metadata<'_>) -> bool {
        line.target() == "aureole"
    }

    fn log(&self, line: &log::Record<'_>) {
        let line = format!("{}\n", line.args());
        self.0
            .fetch_add(line.contains("prover=aureole").into(), Relaxed);
        // A test's harness would capture `eprint!`.
        std::io::stderr().write_all(line.as_bytes()).unwrap();
    }

    fn flush(&self) {}
}

/// From now on, each proof names its prover on standard error.
pub fn listen() {
    let _ = log::set_logger(&PROOFS);
    log::set_max_level(log::LevelFilter::Debug);
}

pub fn has_argument(name: &str) -> bool {
    std::env::args().any(|argument| argument == name)
}

/// The peak of resident memory so far, on Linux.
fn peak_kib() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    status
        .split_once("VmHWM:")?
        .1
        .split_whitespace()
        .next()?
        .parse()
        .ok()
}

/// Runs a call that makes so many proofs. Prints its seconds, its processor seconds, and the peak in MiB.
pub fn call<T>(name: &str, proofs: usize, call: impl FnOnce() -> T) -> T {
    listen();
    let (before, clock, processor) = (PROOFS.0.load(Relaxed), Instant::now(), ProcessTime::now());
    let result = call();
    let [clock, processor] = [clock.elapsed(), processor.elapsed()].map(|time| time.as_secs_f64());
    eprintln!(
        "measured\t{name}\t{clock:.4}\t{processor:.4}\t{}",
        peak_kib().unwrap_or(0) >> 10
    );
    let expected = proofs * usize::from(has_argument("patched"));
    assert_eq!(
        PROOFS.0.load(Relaxed) - before,
        expected,
        "proofs by our prover"
    );
    result
}

/// Makes 10,000 proofs. The last 9,000 may raise the peak by less than 64 bytes each.
pub fn memory_is_flat<T>(mut prove: impl FnMut() -> T) {
    let [warm, last] = [1_000, 9_000].map(|proofs| {
        call("many proofs", proofs, || {
            (0..proofs).for_each(|_| drop(prove()))
        });
        peak_kib().expect("this test needs Linux")
    });
    println!("peak after 1,000 proofs: {warm} KiB; after 10,000: {last} KiB");
    assert!(last < warm + 9_000 * 64 / 1024);
}
