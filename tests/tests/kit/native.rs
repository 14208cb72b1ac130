//! `plugin test` has the author's own key and verifier judge the proofs of a port.

use std::fs;

use crate::author::Author;
use crate::ports::{HALO2, begin, example, fork, library, run, team, tested};

const ACCEPTS: &str = "accept each proof";
const REFUSES: &str = "own verifier refuses the proof";
const SOURCE: &str = "team/acme/src/lib.rs";

#[test]
fn a_plugin_that_has_lost_the_authors_patch_fails() -> anyhow::Result<()> {
    let author = team(&format!("{HALO2}hex = \"0.4\"\n"))?;
    let source = r#"pub fn encode([a, b]: [u8; 2]) -> String { format!("{a:02x}-{b:02x}") }"#;
    library(&author, "hex@0.4.0", "", source)?;
    author.append(
        "team/Cargo.toml",
        "[patch.crates-io]\nhex.path = \"../hex\"\n",
    )?;
    author.edit(
        SOURCE,
        "F::from(5)",
        "F::from(hex::encode([1u8, 2]).len() as u64)",
    )?;
    let lock = author.path().join("team/Cargo.lock");
    fs::remove_file(&lock)?;
    begin(&author)?;
    tested(&author, "", 0, ACCEPTS)?;

    // This turns off the copying and the check of the patch, so the plugin has the published crate.
    author.edit(
        "port/Cargo.toml",
        "system =",
        "may-differ = [\"hex\"]\nsystem =",
    )?;
    example(&author, 7, 53)?;
    tested(&author, " --no-compare", 0, "the key was not compared")?;
    tested(&author, "", 1, REFUSES)?;
    assert!(!lock.exists());
    Ok(())
}

#[test]
fn a_halo2_with_another_protocol_fails() -> anyhow::Result<()> {
    let author = team(HALO2)?;
    fork(&author)?;
    author.edit("halo2/src/plonk.rs", "Halo2-Verify-Key", "Other-Verify-Key")?;
    begin(&author)?;
    let said = tested(&author, "", 1, REFUSES)?;
    assert!(said.contains("is a fork"), "{said}");
    Ok(())
}

/// A team whose constant is 5 only with the feature that another member turns on, and with the workspace's variable.
fn team_with_settings() -> anyhow::Result<Author> {
    let author = team(&format!("{HALO2}[features]\ndeep = []\n"))?;
    library(
        &author,
        "wallet@1.0.0",
        "acme = { path = \"../acme\", features = [\"deep\"] }",
        "",
    )?;
    run(&author, ".", "mv wallet team")?;
    author.edit("team/Cargo.toml", "\"acme\"", "\"acme\", \"wallet\"")?;
    // Each `[env]` has its own target folder. This one shares that of `system.rs`.
    fs::create_dir(author.path().join("team/.cargo"))?;
    author.write("team/.cargo/config.toml", "[env]\nOF_WORKSPACE = \"3\"\n")?;
    let constant = r#"F::from(cfg!(feature = "deep") as u64 * 2 + std::env::var("OF_WORKSPACE").unwrap().parse::<u64>().unwrap())"#;
    author.edit(SOURCE, "F::from(5)", constant)?;
    Ok(author)
}

#[test]
fn the_native_build_has_the_workspaces_settings_and_finds_code_that_depends_on_the_target()
-> anyhow::Result<()> {
    let author = team_with_settings()?;
    begin(&author)?;
    tested(&author, "", 0, ACCEPTS)?;

    author.edit(SOURCE, "degree(6)", "degree(2 + size_of::<usize>())")?;
    tested(&author, "", 1, REFUSES)?;

    author.append(
        SOURCE,
        "#[cfg(unix)]\ncompile_error!(\"a library is missing\");",
    )?;
    let report = author.json(&["plugin", "test", "port"])?;
    assert!(
        report["ok"] == true && report["key"]["compared"] == false,
        "{report}"
    );
    Ok(())
}

#[test]
fn a_crate_from_git_is_compared_too() -> anyhow::Result<()> {
    let author = team_with_settings()?;
    begin(&author)?;
    for command in [
        "init",
        "add .",
        "-c user.name=Ada -c user.email=ada@example.org commit --no-gpg-sign -m first",
    ] {
        run(&author, "team", &format!("git {command}"))?;
    }
    let git = format!("git = \"file://{}/team\"", author.path().display());
    let manifest = fs::read_to_string(author.path().join("port/Cargo.toml"))?;
    author.write(
        "port/Cargo.toml",
        &manifest.replace("path = \"../team/acme\"", &git),
    )?;
    tested(&author, "", 0, ACCEPTS).map(drop)
}
