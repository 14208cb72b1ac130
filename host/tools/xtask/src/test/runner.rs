//! Cargo's runner for test programs. It reports a test that lacks a tool or a right as skipped.
//!
//! Rust's test harness has no way to skip a test at run time. Such a test fails with
//! [`Need::missing`], and the runner finds that error in the harness's report.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, OpenOptions};
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_servers::Need;
use serde_json::json;
use tempfile::TempDir;

use super::skips::{Report, Skip};
use crate::tools;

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
    /// Install the tools that tests lack, and run those tests again
    #[arg(long)]
    install: bool,
    /// Leave out the program's long tests
    #[arg(long)]
    without_long: bool,
    program: PathBuf,
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

/// The runner as `cargo xtask test` hands it to cargo.
pub(super) struct Runner {
    folder: TempDir,
    install: bool,
    without_long: bool,
}

// === impl Runner ===

impl Runner {
    /// Copies this program, because cargo replaces it while the tests run.
    pub(super) fn new(install: bool, without_long: bool) -> anyhow::Result<Self> {
        let program = std::env::current_exe()?;
        let folder = tempfile::tempdir_in(program.with_file_name(""))?;
        fs::copy(program, folder.path().join("runner"))?;
        fs::write(folder.path().join("skips"), "")?;
        Ok(Self {
            folder,
            install,
            without_long,
        })
    }

    /// The value for cargo's `--config`.
    pub(super) fn setting(&self) -> String {
        let file = |name| self.folder.path().join(name).display().to_string();
        let (runner, skips) = (file("runner"), file("skips"));
        let mut words = vec![&runner, "run-test-program", "--skips", &skips];
        words.extend(self.install.then_some("--install"));
        words.extend(self.without_long.then_some("--without-long"));
        words.push("--");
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
    let mut first = program();
    if options.without_long {
        first.args(super::long::skips(&options.program));
    }
    let (mut passed, mut skips) = run_once(first.args(&options.arguments))?;
    let mut tried = BTreeSet::new();
    // A test names only the first thing that it lacks.
    while let Some(need) = untried(&skips, &tried).filter(|_| options.install) {
        tried.insert(need);
        tools::install(&[need]);
        if need.require().is_ok() {
            let again = skips.extract_if(.., |skip| skip.need == need);
            let again: Vec<String> = again.map(|skip| skip.test).collect();
            let (passed_again, still) = run_once(program().arg("--exact").args(again))?;
            passed &= passed_again;
            skips.extend(still);
        }
    }
    let mut file = OpenOptions::new().append(true).open(&options.skips)?;
    for skip in skips {
        writeln!(file, "{skip}")?;
    }
    ensure!(passed, "{} failed", options.program.display());
    Ok(())
}

fn untried(skips: &[Skip], tried: &BTreeSet<Need>) -> Option<Need> {
    let mut needs = skips.iter().map(|skip| skip.need);
    needs.find(|need| !tried.contains(need))
}

/// Shows a program's output, and returns whether it passed and which tests it skipped.
fn run_once(program: &mut Command) -> anyhow::Result<(bool, Vec<Skip>)> {
    let child = program.stdout(Stdio::piped()).spawn();
    let mut child = child.with_context(|| format!("could not start {program:?}"))?;
    let output = child.stdout.take().context("its output cannot be read")?;
    let (sender, lines) = mpsc::channel();
    std::thread::spawn(move || {
        let mut lines = BufReader::new(output).split(b'\n').map_while(Result::ok);
        lines.try_for_each(|line| sender.send(String::from_utf8_lossy(&line).into_owned()))
    });
    let mut report = Report::default();
    let mut has_ended = false;
    loop {
        match lines.recv_timeout(PAUSE) {
            Ok(line) if report.holds_back(&line) => {}
            Ok(line) => println!("{line}"),
            // A process that a test left behind may keep the pipe open.
            Err(RecvTimeoutError::Timeout) if !has_ended => has_ended = child.try_wait()?.is_some(),
            Err(_) => break,
        }
    }
    let status = child.wait()?;
    let sorted = report.sort();
    print!("{}", sorted.text);
    if status.code().is_none() {
        eprintln!("the test program ended with {status}");
    }
    let only_skips = status.code() == Some(TESTS_FAILED) && sorted.only_skips;
    Ok((status.success() || only_skips, sorted.skips))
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
        let (passed, skips) = run_once(&mut lacking("exit 101"))?;
        assert_eq!((passed, skips.len()), (true, 1));
        assert!(!run_once(&mut lacking("kill -KILL $$"))?.0);
        Ok(())
    }
}
