//! Runs a test program, for a suite or for cargo. A test that lacks a tool or a right is reported as skipped.
//!
//! Rust's test harness has no way to skip a test at run time. Such a test fails with
//! [`Need::missing`], and the runner finds that error in the harness's report.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, OpenOptions};
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, ensure};
use aureole_servers::Need;
use serde_json::json;
use tempfile::TempDir;

use super::skips::{Report, Skip};
use crate::times::{self, Times};
use crate::tools;

/// Tests at a time for each processor: most of them wait for elections, leases and disks.
pub(super) const WAITING_TESTS: usize = 4;

/// The exit code of a test program in which tests failed.
const TESTS_FAILED: i32 = 101;

/// How long output may pause before the runner looks whether the program has ended.
const PAUSE: Duration = Duration::from_secs(2);

/// A test program to run.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// File to which skipped tests are appended
    #[arg(long)]
    skips: PathBuf,
    program: PathBuf,
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

/// The runner as `cargo xtask test` hands it to cargo.
pub(super) struct Runner {
    folder: TempDir,
}

/// How a program ended. The default is a failure.
#[derive(Default)]
pub(super) struct RunResult {
    /// Whether each test passed or was skipped.
    pub(super) passed: bool,
    pub(super) skips: Vec<Skip>,
    /// Each failed test's name, with the first lines of its error.
    pub(super) causes: Vec<String>,
    pub(super) times: Times,
}

// === impl Runner ===

impl Runner {
    /// Copies this program, because cargo replaces it while the tests run.
    pub(super) fn new() -> anyhow::Result<Self> {
        let program = std::env::current_exe()?;
        let folder = tempfile::tempdir_in(program.with_file_name(""))?;
        fs::copy(program, folder.path().join("runner"))?;
        fs::write(folder.path().join("skips"), "")?;
        Ok(Self { folder })
    }

    /// The value for cargo's `--config`.
    pub(super) fn setting(&self) -> String {
        let file = |name| self.folder.path().join(name).display().to_string();
        let (runner, skips) = (file("runner"), file("skips"));
        let words = [&runner, "run-test-program", "--skips", &skips, "--"];
        format!("target.'cfg(all())'.runner={}", json!(words))
    }

    /// The tests that were skipped so far.
    pub(super) fn skips(&self) -> anyhow::Result<Vec<Skip>> {
        let lines = fs::read_to_string(self.folder.path().join("skips"))?;
        lines.lines().map(Skip::parse).collect()
    }
}

/// Runs a test program, and fails if a test failed for another reason than a missing need.
pub(crate) fn run(options: &Options) -> anyhow::Result<()> {
    let program = || Command::new(&options.program);
    let mut result = run_once(program().args(&options.arguments))?;
    repeat_with_tools(&mut result, || {
        let mut again = program();
        again.arg("--include-ignored");
        again
    })?;
    eprintln!("{}  {}", result.times, options.program.display());
    let mut file = OpenOptions::new().append(true).open(&options.skips)?;
    for skip in result.skips {
        writeln!(file, "{skip}")?;
    }
    ensure!(result.passed, "{} failed", options.program.display());
    Ok(())
}

/// Sets how many tests run at a time, unless the caller's environment says it.
pub(super) fn set_threads(command: &mut Command, per_processor: usize) {
    const THREADS: &str = "RUST_TEST_THREADS";
    if std::env::var_os(THREADS).is_none() {
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        command.env(THREADS, (processors * per_processor).to_string());
    }
}

/// Installs the tools that skipped tests lack, and runs those tests again.
pub(super) fn repeat_with_tools(
    result: &mut RunResult,
    program: impl Fn() -> Command,
) -> anyhow::Result<()> {
    // Two programs that run side by side may lack the same tool.
    static INSTALLING: Mutex<()> = Mutex::new(());
    let mut tried = BTreeSet::new();
    // A test names only the first thing that it lacks.
    while let Some(need) = untried(&result.skips, &tried) {
        tried.insert(need);
        let alone = INSTALLING.lock();
        tools::install(&[need]);
        drop(alone);
        if need.require().is_ok() {
            let tests = result.skips.extract_if(.., |skip| skip.need == need);
            let again = run_once(program().arg("--exact").args(tests.map(|skip| skip.test)))?;
            result.passed &= again.passed;
            result.skips.extend(again.skips);
            result.causes.extend(again.causes);
            result.times.clock += again.times.clock;
            result.times.processor += again.times.processor;
        }
    }
    Ok(())
}

fn untried(skips: &[Skip], tried: &BTreeSet<Need>) -> Option<Need> {
    let mut needs = skips.iter().map(|skip| skip.need);
    needs.find(|need| !tried.contains(need))
}

/// Runs a test program, and shows its output.
pub(super) fn run_once(program: &mut Command) -> anyhow::Result<RunResult> {
    let begun = Instant::now();
    let child = program.stdout(Stdio::piped()).spawn();
    let mut child = child.with_context(|| format!("could not start {program:?}"))?;
    let output = child.stdout.take().context("its output cannot be read")?;
    let (sender, lines) = mpsc::channel();
    std::thread::spawn(move || {
        let mut lines = BufReader::new(output).split(b'\n').map_while(Result::ok);
        lines.try_for_each(|line| sender.send(String::from_utf8_lossy(&line).into_owned()))
    });
    let ended = std::thread::spawn(move || times::wait(&child, begun));
    let mut report = Report::default();
    let mut has_ended = false;
    loop {
        match lines.recv_timeout(PAUSE) {
            Ok(line) if report.holds_back(&line) => {}
            Ok(line) => println!("{line}"),
            // A process that a test left behind may keep the pipe open.
            Err(RecvTimeoutError::Timeout) if !has_ended => has_ended = ended.is_finished(),
            Err(_) => break,
        }
    }
    let (status, times) = ended.join().map_err(|_| anyhow!("a thread panicked"))??;
    let sorted = report.sort();
    print!("{}", sorted.text);
    if status.code().is_none() {
        eprintln!("the test program ended with {status}");
    }
    let only_skips = status.code() == Some(TESTS_FAILED) && sorted.only_skips;
    Ok(RunResult {
        passed: status.success() || only_skips,
        skips: sorted.skips,
        causes: sorted.causes,
        times,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A program whose one test lacks Redis, and which then runs `ending`.
    fn lacking(ending: &str) -> Command {
        let report = format!(
            "test a ... FAILED\n\nfailures:\n\n---- a stdout ----\nError: {}\n\nfailures:\n    a\n\n\
             test result: FAILED. 0 passed; 1 failed; 0 ignored",
            Need::Redis.missing()
        );
        let mut command = Command::new("sh");
        command.args(["-c", &format!("echo \"$0\"; {ending}"), &report]);
        command
    }

    #[test]
    fn a_program_with_only_skips_passes_unless_it_crashes() -> anyhow::Result<()> {
        let RunResult { passed, skips, .. } = run_once(&mut lacking("exit 101"))?;
        assert_eq!((passed, skips.len()), (true, 1));
        assert!(!run_once(&mut lacking("kill -KILL $$"))?.passed);
        Ok(())
    }
}
