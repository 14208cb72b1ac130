//! Checks of the table of codes: unique, complete, and documented in `docs/errors.md`.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on should stop")]

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

use super::{all, find, page};

#[test]
fn every_code_is_unique_and_found_by_its_name() {
    let mut seen = BTreeSet::new();
    for code in all() {
        assert!(
            seen.insert(code.code),
            "{} is in the table twice",
            code.code
        );
        assert_eq!(find(code.code).unwrap().title, code.title);
    }
    assert!(find("plugin.no_such").is_none());
}

#[test]
fn every_code_has_a_form_a_status_and_all_its_texts() {
    for code in all() {
        let plain = |c: char| c.is_ascii_lowercase() || c == '_' || c == '.';
        assert!(code.code.chars().all(plain), "{}", code.code);
        assert!((400..=599).contains(&code.status), "{}", code.code);
        let title = code.title;
        assert!(!title.is_empty() && !title.ends_with('.'), "{}", code.code);
        assert!(code.meaning.ends_with('.'), "{}", code.code);
        assert!(code.what_to_do.ends_with('.'), "{}", code.code);
    }
}

#[test]
fn the_codes_of_a_family_follow_each_other() {
    let mut closed = BTreeSet::new();
    let mut family = "";
    for code in all() {
        let of = code.code.split('.').next().unwrap();
        if of != family {
            assert!(
                closed.insert(of),
                "the codes of family {of} are in two places"
            );
            family = of;
        }
    }
}

#[test]
fn the_page_in_the_repository_is_the_generated_one() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/errors.md");
    if option_env!("AUREOLE_BLESS").is_some() {
        fs::write(path, page::markdown()).unwrap();
    }
    let committed = fs::read_to_string(path).unwrap_or_default();
    assert_eq!(committed, page::markdown(), "run with AUREOLE_BLESS=1");
}

/// Crates that also run outside a node, and give their codes as text.
const LIBRARIES: [&str; 5] = [
    "../json",
    "../prove/backend",
    "../prove/prover",
    "../sandbox/runtime",
    "../../plugins/ir",
];

/// Crates that make and compare only values of `Code`.
const TYPED: [&str; 10] = [
    "../cli",
    "../cluster/coordinator",
    "../cluster/desk",
    "../cluster/engine",
    "../cluster/ledger",
    "../cluster/node",
    "../cluster/operator",
    "../cluster/relay",
    "../cluster/store",
    "../cluster/worker",
];

/// The families that these crates use. A string with another beginning is not a code.
const WRITTEN: [&str; 16] = [
    "circuit",
    "input",
    "ir",
    "limits",
    "node",
    "params",
    "plugin",
    "proof",
    "prover",
    "public_inputs",
    "sandbox",
    "task",
    "verifying_key",
    "webhook",
    "witness",
    "worker",
];

fn sources(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            sources(&path, found);
        } else if path.extension().is_some_and(|ending| ending == "rs") {
            found.push(path);
        }
    }
}

/// Returns the texts in some crates' sources, each with its file. A file's tests are left out.
fn literals(crates: &[&str]) -> Vec<(String, PathBuf)> {
    let mut files = Vec::new();
    for folder in crates {
        sources(
            &Path::new(env!("CARGO_MANIFEST_DIR"))
                .join(folder)
                .join("src"),
            &mut files,
        );
    }
    let mut found = Vec::new();
    for file in files.into_iter().filter(|file| !file.ends_with("tests.rs")) {
        let text = fs::read_to_string(&file).unwrap();
        let product = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        found.extend(
            product
                .split('"')
                .map(|literal| (literal.to_owned(), file.clone())),
        );
    }
    found
}

#[test]
fn every_code_that_a_library_names_is_in_the_table() {
    let mut named = literals(&LIBRARIES);
    named.retain(|(literal, _)| is_code(literal));
    assert!(named.len() > 50, "has the form of codes changed? {named:?}");
    named.retain(|(literal, _)| find(literal).is_none());
    assert_eq!(named, []);
}

#[test]
fn no_crate_of_a_node_names_a_code_as_text() {
    let mut named = literals(&TYPED);
    // The code `internal` has no dot, and is also an ordinary word.
    named.retain(|(literal, _)| literal.contains('.') && find(literal).is_some());
    assert_eq!(named, []);
}

fn is_code(literal: &str) -> bool {
    let plain = |c: char| c.is_ascii_lowercase() || c == '_';
    literal.split_once('.').is_some_and(|(family, item)| {
        WRITTEN.contains(&family) && !item.is_empty() && item.chars().all(plain)
    })
}
