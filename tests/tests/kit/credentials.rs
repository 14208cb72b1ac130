//! `docs/credentials.md` is true: its blocks of code take an empty folder to a service's second version.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, anyhow};
use aureole_servers::Need;
use aureole_tests::Node;
use serde_json::Value;

use crate::author::{Author, checkout, ran};

/// A reader builds the whole service from one page of this length, with its code.
const WORDS_MAX: usize = 900;

/// What the page's demo does not try: each proof here is valid, and the backend must still refuse it.
const REFUSALS: &str = r#"
import { readFileSync } from "node:fs";
import { Aureole } from "aureole";
import { MerkleTree, poseidon } from "aureole/hashes";
import { admit, issue, prove } from "./service.mts";

const node = new Aureole();
const ada = readFileSync("ada.json", "utf8");
issue(poseidon([5]), 17);
console.log("another tree:", await admit(ada));

const { siblings } = new MerkleTree([poseidon([poseidon([5]), 17])], { depth: 20 }).path(0);
const minor = { secret: 5, age: 17, index: 0, siblings, min_age: 0, scope: 2027 };
console.log("another limit:", await admit(await node.proofFile(await node.prove("credential", minor))));
console.log("a minor:", await prove(5n, 17, 0, "minor").catch((error) => error.message));

const aged = issue(poseidon([6]), 121);
console.log("too old:", await prove(6n, 121, aged, "aged").catch((error) => error.message));

const adult = issue(poseidon([7]), 18);
console.log("at the limit:", await admit(await prove(7n, 18, adult, "first")));
console.log("again:", await admit(await prove(7n, 18, adult, "second")));
"#;

/// The page's blocks of code, in their order.
fn blocks(page: &str) -> Vec<&str> {
    let fenced = page.split("```").skip(1).step_by(2);
    fenced
        .filter_map(|block| Some(block.split_once('\n')?.1))
        .collect()
}

fn shell(author: &Author, script: &str) -> anyhow::Result<String> {
    let mut shell = author.program(Path::new("/bin/sh"))?;
    ran(shell.args(["-euc", script]))?.text()
}

/// A copy of the checkout's npm packages. An installation writes into their folders, which other tests read.
fn clone_of_packages() -> anyhow::Result<tempfile::TempDir> {
    let clone = tempfile::tempdir()?;
    for package in ["host/client/typescript", "host/verify/page/web"] {
        let copy = clone.path().join(package);
        fs::create_dir_all(&copy)?;
        let source = checkout()?.join(package).join(".");
        ran(Command::new("cp").arg("-R").args([source, copy]))?.text()?;
    }
    Ok(clone)
}

#[track_caller]
fn assert_says(said: &str, phrases: &[&str]) {
    for phrase in phrases {
        assert!(said.contains(phrase), "no {phrase:?} in {said}");
    }
}

#[test]
fn the_page_builds_a_service_from_an_empty_folder_to_its_second_version() -> anyhow::Result<()> {
    Need::Node.require()?;
    let page = fs::read_to_string(checkout()?.join("docs/credentials.md"))?;
    let words = page.split_whitespace().count();
    assert!(words <= WORDS_MAX, "the page has {words} words");
    let [
        setup,
        plugin,
        examples,
        service,
        demo,
        release,
        first,
        rule,
        second,
    ] = blocks(&page)
        .try_into()
        .map_err(|_| anyhow!("this test must run each block of the page"))?;
    let node = Node::start()?;
    let author = Author::new(Some(node.url()))?;

    let clone = clone_of_packages()?;
    let setup = format!("CLONE='{}'\n{setup}", clone.path().display());
    shell(&author, &setup)?;
    for (file, text) in [
        ("credential/src/lib.rs", plugin),
        ("credential/examples/ages.json", examples),
        ("service.mts", service),
        ("demo.mts", demo),
        ("release.sh", release),
    ] {
        assert_says(&page, &[&format!("`{file}`")]);
        author.write(file, text)?;
    }
    let said_first = shell(&author, first)?;
    fs::copy(
        author.path().join("cluster.toml"),
        author.path().join("earlier.toml"),
    )?;

    author.edit("credential/Cargo.toml", "0.1.0", "0.2.0")?;
    let end = "gadgets.expose";
    author.edit("credential/src/lib.rs", end, &[rule, end].concat())?;
    let said_second = shell(&author, second)?;

    let keys = fs::read_to_string(author.path().join("keys.txt"))?;
    let (old_key, new_key) = keys.trim().split_once('\n').context("two keys")?;
    assert_ne!(old_key, new_key);
    let ada = format!("ada.json admitted under {old_key}");
    let bob = format!("bob.json admitted under {new_key}");
    assert_says(&said_first, &["a minor: refuted", &ada]);
    assert_says(&said_second, &["verifying key changes", &ada, &bob]);
    let file: Value = serde_json::from_slice(&fs::read(author.path().join("bob.json"))?)?;
    assert_eq!(file["receipt"], Value::Null, "a receipt names the task");
    let listed = author.json(&["task", "list", "--label", "order=bob.json"])?;
    assert_eq!(
        listed["tasks"].as_array().map(Vec::len),
        Some(1),
        "{listed}"
    );

    author.write("refusals.mts", REFUSALS)?;
    assert_says(
        &shell(&author, "node refusals.mts")?,
        &[
            "another tree: expectation",
            "another limit: expectation",
            "check /min_age <= /age",
            "check /age <= oldest",
            "at the limit: admitted",
            "again: used",
        ],
    );

    let rollback = "aureole apply earlier.toml; node demo.mts ada.json bob.json eve.json";
    let eve = format!("eve.json admitted under {old_key}");
    assert_says(&shell(&author, rollback)?, &[&ada, &bob, &eve]);
    Ok(())
}
