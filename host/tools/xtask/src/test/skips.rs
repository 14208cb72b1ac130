//! Tells skipped tests from failed ones in a test program's output, and sums them up.

use std::collections::BTreeMap;
use std::fmt;

use anyhow::{Context as _, ensure};
use aureole_servers::Need;

/// The line before the failed tests' output, and again before the list of their names.
const FAILURES: &str = "failures:";

/// How many lines of a test's error are repeated at the end of a run, and how many characters of each.
const CAUSE_LINES: usize = 4;
const CAUSE_WIDTH: usize = 300;

/// A test that did not run.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Skip {
    pub(super) test: String,
    pub(super) need: Need,
}

/// What a test program said of its failed tests.
#[derive(Default)]
pub(super) struct Report {
    /// The lines `test NAME ... FAILED`.
    verdicts: Vec<String>,
    /// Everything from the first [`FAILURES`] on.
    details: Vec<String>,
}

/// A report in which skipped tests are no failures.
pub(super) struct Sorted {
    pub(super) text: String,
    pub(super) skips: Vec<Skip>,
    /// Each failed test's name, with the first lines of its error.
    pub(super) causes: Vec<String>,
    /// Whether tests failed, and all of them for a missing need.
    pub(super) only_skips: bool,
}

// === impl Skip ===

impl Skip {
    /// Reads what `Display` wrote.
    pub(super) fn parse(line: &str) -> anyhow::Result<Self> {
        let skip = line.split_once(" needs ").and_then(|(test, name)| {
            let need = Need::ALL.into_iter().find(|need| need.name() == name)?;
            let test = test.to_owned();
            Some(Self { test, need })
        });
        skip.with_context(|| format!("malformed line in the list of skipped tests: {line}"))
    }
}

impl fmt::Display for Skip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} needs {}", self.test, self.need.name())
    }
}

// === impl Report ===

impl Report {
    /// Keeps a line that is about failed tests, and says whether it did.
    pub(super) fn holds_back(&mut self, line: &str) -> bool {
        if line == FAILURES || !self.details.is_empty() {
            self.details.push(line.to_owned());
        } else if line.starts_with("test ") && line.ends_with(" ... FAILED") {
            self.verdicts.push(line.to_owned());
        } else {
            return false;
        }
        true
    }

    pub(super) fn sort(&self) -> Sorted {
        let (mut skips, mut causes, mut failed) = (Vec::new(), Vec::new(), String::new());
        for (test, output) in self.outputs() {
            let test = test.to_owned();
            match Need::missed_in(&output) {
                Some(need) => skips.push(Skip { test, need }),
                None => {
                    failed += &format!("\n---- {test} stdout ----\n{output}");
                    causes.push(test + &cause(&output));
                }
            }
        }
        let Some((passed, failures)) = self.counts().filter(|_| !skips.is_empty()) else {
            let lines = self.verdicts.iter().chain(&self.details);
            return Sorted {
                text: lines.map(|line| format!("{line}\n")).collect(),
                skips: Vec::new(),
                causes,
                only_skips: false,
            };
        };
        let mut text = String::new();
        for verdict in &self.verdicts {
            let test = verdict.split(' ').nth(1);
            text += &match skips.iter().find(|skip| Some(&*skip.test) == test) {
                Some(Skip { test, need }) => {
                    format!("test {test} ... skipped: needs {}\n", need.name())
                }
                None => format!("{verdict}\n"),
            };
        }
        let (skipped, only_skips) = (skips.len(), failures == skips.len());
        let result = if only_skips { "ok" } else { "FAILED" };
        let failures = failures.saturating_sub(skipped);
        text += &format!(
            "{failed}\ntest result: {result}. {passed} passed; {failures} failed; {skipped} skipped\n\n"
        );
        Sorted {
            text,
            skips,
            causes,
            only_skips,
        }
    }

    /// Each failed test that printed something, with its output.
    fn outputs(&self) -> Vec<(&str, String)> {
        let end = self.details.iter().rposition(|line| line == FAILURES);
        let mut outputs: Vec<(&str, String)> = Vec::new();
        for line in self.details.iter().take(end.unwrap_or_default()) {
            let heading = line.strip_prefix("---- ");
            if let Some(test) = heading.and_then(|rest| rest.strip_suffix(" stdout ----")) {
                outputs.push((test, String::new()));
            } else if let Some((_, output)) = outputs.last_mut() {
                *output += &format!("{line}\n");
            }
        }
        outputs
    }

    /// How many tests passed and failed, by the harness's last line.
    fn counts(&self) -> Option<(usize, usize)> {
        let mut lines = self.details.iter().rev();
        let result = lines.find_map(|line| line.strip_prefix("test result: FAILED. "))?;
        let mut numbers = result.split(' ').filter_map(|word| word.parse().ok());
        numbers.next().zip(numbers.next())
    }
}

/// The first lines of the error or panic in a failed test's output, indented.
fn cause(output: &str) -> String {
    let lines = output.lines().filter(|line| !line.trim().is_empty());
    lines
        .skip_while(|line| !line.starts_with("Error: ") && !line.contains(" panicked at "))
        .take(CAUSE_LINES)
        .map(|line| format!("\n    {line:.CAUSE_WIDTH$}"))
        .collect()
}

/// Lists the skipped tests of a run. Fails if there are any and `forbidden` is set.
pub(super) fn conclude(skips: &[Skip], forbidden: bool) -> anyhow::Result<()> {
    eprint!("{}", summary(skips));
    ensure!(
        skips.is_empty() || !forbidden,
        "tests were skipped, and --no-skips forbids that"
    );
    Ok(())
}

fn summary(skips: &[Skip]) -> String {
    let mut by_need: BTreeMap<Need, Vec<&str>> = BTreeMap::new();
    for skip in skips {
        by_need.entry(skip.need).or_default().push(&skip.test);
    }
    let mut text = format!("\n==> skipped tests: {}\n", skips.len());
    for (need, tests) in by_need {
        text += &format!(
            "\n{} without {}:\n    {}\n  On Debian, run: {}\n",
            tests.len(),
            need.name(),
            tests.join("\n    "),
            need.command()
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sorts the harness's report of failed tests, each with its output.
    fn sorted(failed: &[(&str, &str)]) -> Sorted {
        let (mut verdicts, mut outputs) = (String::new(), String::new());
        for (test, output) in failed {
            verdicts += &format!("test {test} ... FAILED\n");
            if !output.is_empty() {
                outputs += &format!("---- {test} stdout ----\n{output}\n\n");
            }
        }
        let text = format!(
            "{verdicts}failures:\n\n{outputs}failures:\n    a\n\n\
             test result: FAILED. 7 passed; {} failed; 0 ignored",
            failed.len()
        );
        let mut report = Report::default();
        assert!(!report.holds_back("test good ... ok"));
        assert!(text.lines().all(|line| report.holds_back(line)));
        report.sort()
    }

    #[test]
    fn a_test_that_lacks_a_tool_is_skipped_by_name_counted_and_given_a_command() {
        let sorted = sorted(&[("cache::a", &Need::Redis.missing().to_string())]);
        assert!(sorted.only_skips);
        assert_eq!(
            sorted.text,
            "test cache::a ... skipped: needs Redis\n\ntest result: ok. 7 passed; 0 failed; 1 skipped\n\n"
        );
        assert_eq!(
            summary(&sorted.skips),
            "\n==> skipped tests: 1\n\n1 without Redis:\n    cache::a\n  \
             On Debian, run: sudo apt-get install redis-server\n"
        );
    }

    #[test]
    fn a_failure_beside_a_skip_stays_a_failure_with_or_without_output() {
        let missing = Need::Mount.missing().to_string();
        for output in ["assertion failed", ""] {
            let sorted = sorted(&[("a", &missing), ("b", output)]);
            assert!(!sorted.only_skips);
            for part in ["test b ... FAILED", output, "1 failed; 1 skipped"] {
                assert!(sorted.text.contains(part), "{}", sorted.text);
            }
        }
    }

    #[test]
    fn the_cause_of_a_failure_leaves_out_what_the_test_printed_before_and_the_logs_after() {
        let output = format!("seed 7\nError: {}\n\n1\n2\n3\n4", "é".repeat(400));
        let cause = format!("a\n    Error: {}\n    1\n    2\n    3", "é".repeat(293));
        assert_eq!(sorted(&[("a", &output)]).causes, [cause]);
    }

    #[test]
    fn a_skip_fails_a_run_that_forbids_skips() -> anyhow::Result<()> {
        let skips = [Skip::parse("a needs PostgreSQL")?];
        assert!(conclude(&skips, true).is_err());
        conclude(&skips, false)?;
        conclude(&[], true)
    }
}
