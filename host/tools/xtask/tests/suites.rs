//! `cargo xtask test` in a small workspace: what it compiles, runs, records and reports.

use std::fs;
use std::process::Command;

use tempfile::TempDir;

const TABLE: &str = r#"
waiting = ["waits"]
computing = ["computes"]

[main]
about = "the first"
gate = true
covers = ["."]
tests = ["waits early::"]

[core]
about = "the rest"
gate = true
covers = ["."]
commands = ["echo test command; test $FAIL != command"]
finally = ["echo test last; test $FAIL != last"]

[slow]
about = "the slow ones"
covers = ["tests/computes.rs"]
tests = ["computes"]
"#;

struct Workspace(TempDir);

/// A run's verdict, the sorted names of its tests, and its messages.
struct Run {
    passed: bool,
    tests: String,
    messages: String,
}

/// A test that fails if the variable `FAIL` names it.
fn test(name: &str) -> String {
    format!("#[test] fn {name}() {{ assert_ne!(std::env::var(\"FAIL\").unwrap(), {name:?}); }}")
}

impl Workspace {
    fn new() -> anyhow::Result<Self> {
        let workspace = Self(tempfile::tempdir()?);
        for (file, text) in [
            (".gitignore", "target"),
            (
                "Cargo.toml",
                "[workspace]\n[package]\nname = 'small'\nedition = '2024'",
            ),
            ("src/lib.rs", &test("unit")),
            (
                "tests/waits.rs",
                &format!("mod early {{ {} }} {}", test("first"), test("unlisted")),
            ),
            ("tests/computes.rs", &test("slow")),
            ("tests/suites.toml", TABLE),
            ("tests/passes.toml", ""),
        ] {
            workspace.write(file, text)?;
        }
        for (program, verb) in [("git", "init"), (env!("CARGO"), "generate-lockfile")] {
            let output = Command::new(program)
                .arg(verb)
                .current_dir(&workspace.0)
                .output()?;
            assert!(output.status.success(), "{output:?}");
        }
        Ok(workspace)
    }

    fn write(&self, file: &str, text: &str) -> anyhow::Result<()> {
        let path = self.0.path().join(file);
        fs::create_dir_all(path.with_file_name(""))?;
        Ok(fs::write(path, text)?)
    }

    fn commit(&self) -> anyhow::Result<()> {
        let commit = "-c user.name=A -c user.email=a@example.org commit --no-gpg-sign -m Change";
        for line in ["add --all", commit] {
            let mut git = Command::new("git");
            let output = git.args(line.split(' ')).current_dir(&self.0).output()?;
            assert!(output.status.success(), "{output:?}");
        }
        Ok(())
    }

    fn run(&self, arguments: &[&str], failing: &str) -> anyhow::Result<Run> {
        let output = Command::new(env!("CARGO_BIN_EXE_aureole-xtask"))
            .arg("test")
            .args(arguments)
            .env("CARGO_MANIFEST_DIR", self.0.path().join("host/tools/xtask"))
            .env("CARGO_TARGET_DIR", self.0.path().join("target"))
            .env("FAIL", failing)
            .output()?;
        let printed = String::from_utf8(output.stdout)?;
        // A name loses its module, and the line `test result:` gives an empty one.
        let names = printed.lines().filter_map(|it| {
            it.strip_prefix("test ")?
                .split(' ')
                .next()?
                .rsplit(':')
                .next()
        });
        let mut names = Vec::from_iter(names.filter(|name| !name.is_empty()));
        names.sort_unstable();
        Ok(Run {
            passed: output.status.success(),
            tests: names.join(" "),
            messages: String::from_utf8(output.stderr)?,
        })
    }
}

impl Run {
    #[track_caller]
    fn is(&self, passed: bool, tests: &str, message: &str) {
        assert_eq!(
            (self.passed, &*self.tests),
            (passed, tests),
            "{}",
            self.messages
        );
        assert!(self.messages.contains(message), "{}", self.messages);
    }
}

#[test]
fn a_long_run_repeats_only_the_suites_that_have_not_passed_with_these_files() -> anyhow::Result<()>
{
    let (workspace, core) = (Workspace::new()?, "command last unit unlisted");
    workspace
        .run(&[], "none")?
        .is(true, "first", "the slow ones");
    for step in core.split(' ') {
        workspace
            .run(&["--gate"], step)?
            .is(false, core, "failed suites: core");
    }
    workspace
        .run(&["--gate"], "none")?
        .is(true, core, "processor  core: small");
    workspace
        .run(&["--suite=slow"], "none")?
        .is(true, "slow", "PASSED");
    workspace.run(&["--all"], "none")?.is(true, "", "PASSED");
    let end = "failed suites: slow\nFAILED: slow: computes\n  slow\n    thread 'slow'";
    workspace
        .run(&["--suite=slow"], "slow")?
        .is(false, "slow", end);
    workspace
        .run(&["--all"], "none")?
        .is(true, "slow", "PASSED");

    workspace.write("README.md", "new")?;
    let all = "command first last slow unit unlisted";
    workspace
        .run(&["--all"], "first")?
        .is(false, all, "failed suites: main\n");
    Ok(())
}

#[test]
fn a_suite_runs_again_once_its_files_have_changed_since_its_recorded_pass() -> anyhow::Result<()> {
    let (workspace, gate) = (Workspace::new()?, "command first last unit unlisted");
    workspace
        .run(&["--record"], "none")?
        .is(false, "", "commit your changes first");
    workspace.commit()?;
    workspace.run(&["--stale", "--within=60"], "none")?.is(
        true,
        "",
        "had no time: main, core, slow",
    );
    workspace.run(&["--all", "--record"], "none")?.is(
        true,
        "command first last slow unit unlisted",
        "PASSED",
    );
    workspace.commit()?;

    workspace.write("README.md", "new")?;
    workspace
        .run(&["--stale"], "none")?
        .is(true, gate, "PASSED");
    workspace.write("tests/computes.rs", &test("changed"))?;
    workspace.run(&["--gate"], "none")?.is(true, gate, "PASSED");
    workspace
        .run(&["--stale", "--within=0"], "none")?
        .is(true, "", "had no time: slow");
    workspace.run(&["--stale", "--within=60"], "changed")?.is(
        false,
        "changed",
        "failed suites: slow",
    );
    Ok(())
}

#[test]
#[cfg(target_os = "linux")]
fn a_broken_program_a_stale_entry_and_a_skip_in_main_each_fail_their_run() -> anyhow::Result<()> {
    let workspace = Workspace::new()?;
    workspace.write("tests/computes.rs", "does not compile")?;
    workspace.run(&[], "none")?.is(true, "first", "PASSED");
    workspace
        .run(&["--suite=slow"], "none")?
        .is(false, "", "FAILED: the build");

    workspace.write("tests/waits.rs", &test("renamed"))?;
    for arguments in [&[][..], &["--list"]] {
        workspace
            .run(arguments, "none")?
            .is(false, "", "no test of `waits` begins with");
    }

    let missing = aureole_servers::Need::Mount.missing().to_string();
    workspace.write(
        "tests/waits.rs",
        &format!("mod early {{ #[test] fn first() {{ panic!({missing:?}) }} }}"),
    )?;
    workspace
        .run(&[], "none")?
        .is(false, "first", "skipped tests: 1");
    Ok(())
}
