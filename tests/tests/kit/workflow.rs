//! The workflow that `plugin new` writes, and the pin that it compares the key with.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};
use aureole_tests::{binary, cli::CommandOutput};

use crate::author::{Author, checkout, ran};

/// The script of each `run` in a workflow, in their order.
fn scripts(workflow: &str) -> Vec<String> {
    let steps = workflow.split("\n      - ").skip(1);
    let scripts = steps.filter_map(|step| Some(step.split_once("\n        run: ")?.1));
    // The shell ignores the indentation, and a comment before the next step.
    scripts
        .map(|script| script.trim_start_matches('|').to_owned())
        .collect()
}

/// Runs the workflow in the folder `clone`, as a runner does. Returns the output of the first step that fails.
fn run_workflow(author: &Author) -> anyhow::Result<Option<CommandOutput>> {
    let clone = author.path().join("clone");
    let workflow = fs::read_to_string(clone.join(".github/workflows/plugin.yaml"))?;
    let scripts = scripts(&workflow);
    ensure!(scripts.len() == 6, "{scripts:?}");
    let added = author.path().join("path");
    fs::write(&added, "")?;
    for script in scripts {
        let path = fs::read_to_string(&added)?.replace('\n', ":") + &std::env::var("PATH")?;
        let mut bash = author.program(Path::new("bash"))?;
        bash.args(["-eo", "pipefail", "-c", &script])
            .current_dir(&clone)
            .env("PATH", path)
            .env("GITHUB_PATH", &added)
            .env("RUNNER_TEMP", author.path())
            .env("SOURCE_URL", "");
        let output = ran(&mut bash)?;
        if output.code != Some(0) {
            return Ok(Some(output));
        }
    }
    Ok(None)
}

#[test]
fn a_copy_of_a_first_party_plugin_pins_the_key_of_its_original() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    for name in ["merkle", "range", "member"] {
        author
            .run(&["plugin", "new", name, "--from", name])?
            .text()?;
        let original = format!("{}/plugins/bundled/{name}.wasm", checkout()?.display());
        let pin = format!("{name}/key.digest");
        author
            .run(&["plugin", "check", &original, "--pinned", &pin])?
            .text()?;
    }
    Ok(())
}

#[test]
fn a_pin_changes_only_on_request_and_never_replaces_another_file() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    let plugin = format!("{}/plugins/bundled/range.wasm", checkout()?.display());
    let check = |more: &[&str]| {
        author.run(&[&["plugin", "check", &plugin, "--pinned", "pin"], more].concat())
    };
    let pin = || fs::read_to_string(author.path().join("pin"));

    let missing = check(&[])?;
    assert_eq!(missing.code, Some(1));
    assert!(missing.stderr.contains("no key is pinned"), "{missing:?}");
    check(&["--update-pin"])?.text()?;
    check(&[])?.text()?;
    let first = pin()?;
    let report = author.json(&["plugin", "check", &plugin])?;
    assert_eq!(report["key_digest"], first.trim());

    author.write("narrow.json", r#"{"bits": 8}"#)?;
    let changed = check(&["--params", "narrow.json"])?;
    assert_eq!(changed.code, Some(1));
    assert!(changed.stdout.contains(first.trim()), "{changed:?}");
    author.write("bad.json", r#"{"bits": 0}"#)?;
    assert_eq!(
        check(&["--params", "bad.json", "--update-pin"])?.code,
        Some(1)
    );
    assert_eq!(pin()?, first);
    check(&["--params", "narrow.json", "--update-pin"])?.text()?;
    assert_ne!(pin()?, first);

    author.write("pin", "a secret")?;
    for more in [&[][..], &["--update-pin"]] {
        let refused = check(more)?;
        assert_eq!(refused.code, Some(1));
        assert!(refused.stderr.contains("is not a pin"), "{refused:?}");
        assert!(!refused.stderr.contains("a secret"), "{refused:?}");
    }
    assert_eq!(pin()?, "a secret");
    Ok(())
}

mod suite_kit {
    use super::*;

    #[test]
    fn the_workflow_passes_in_a_fresh_clone_and_fails_when_the_key_changes() -> anyhow::Result<()> {
        let author = Author::new(None)?;
        // The tests share a target folder, so another test's crate of the same name could pass for this one.
        author.run(&["plugin", "new", "pushed"])?.text()?;
        let push = "cd pushed; git init -q; git add -A; \
                git -c user.name=a -c user.email=a@example.org commit -qm first; git clone -q . ../clone";
        ran(author.program(Path::new("bash"))?.args(["-ec", push]))?.text()?;
        // The example is small, so optimising halo2 for `cargo test` would take minutes and save seconds.
        let unoptimised = "[profile.dev]\ndebug = false\npackage.'*'.opt-level = 0\n";
        fs::create_dir(author.path().join(".cargo"))?;
        author.write(".cargo/config.toml", unoptimised)?;
        let failed = run_workflow(&author)?.context("no program and no address")?;
        assert!(failed.stderr.contains("AUREOLE_REPOSITORY"), "{failed:?}");

        // The runner's cache has the program, which spares this test a release build.
        let cached = author.path().join("aureole/bin");
        fs::create_dir_all(&cached)?;
        std::os::unix::fs::symlink(binary()?, cached.join("aureole"))?;
        let failed = run_workflow(&author)?;
        assert!(failed.is_none(), "{failed:?}");

        author.edit(
            "clone/src/circuit.rs",
            "meta.create_gate(\"",
            "meta.create_gate(\"the ",
        )?;
        let failed = run_workflow(&author)?.context("a renamed gate changes the key")?;
        assert!(failed.stdout.contains("--update-pin"), "{failed:?}");
        Ok(())
    }

    #[test]
    fn the_example_for_ethereum_is_pinned_by_its_circuit() -> anyhow::Result<()> {
        let author = Author::new(None)?;
        let sdk = checkout()?.display().to_string();
        let new = ["plugin", "new", "onchain", "--for", "evm", "--sdk", &sdk];
        author.run(&new)?.text()?;
        let check = [
            "plugin",
            "check",
            "onchain",
            "--pinned",
            "onchain/key.digest",
        ];
        let said = author.run(&check)?.text()?;
        assert!(said.contains("key.digest has circuit:"), "{said}");
        Ok(())
    }
}
