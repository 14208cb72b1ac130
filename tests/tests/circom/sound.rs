//! The search reports nothing for sound circuits: the templates of circomlib, and the corpus.

use std::collections::BTreeSet;
use std::fs;

use anyhow::Context as _;
use aureole_tests::circom::{self, Compiler};
use num_bigint::BigUint;
use serde_json::{Map, Value, json};

use crate::user::User;

const CIRCOMLIB: &str = include_str!("../../circom/circomlib.txt");

/// The titles of the findings around an input.
fn findings(user: &User, plugin: &str, input: &Value) -> anyhow::Result<Vec<String>> {
    user.write("input.json", input.to_string())?;
    let output = user.run(&format!(
        "plugin fuzz {plugin}.wasm --input input.json --output json"
    ))?;
    let report: Value = serde_json::from_str(&output.stdout).context(output.stderr)?;
    assert_eq!(report["finished"], true, "{input}");
    let findings = report["findings"].as_array().context("no findings")?;
    Ok(findings.iter().map(|it| it["title"].to_string()).collect())
}

/// The input that a line of `circomlib.txt` describes. Each `N` is another number with these first digits.
fn input(signals: &str, digits: &str) -> anyhow::Result<Value> {
    let mut last = 5;
    let mut number = |text: &str| {
        last += 2;
        text.replace('N', &format!("{digits}{last}"))
    };
    let mut input = Map::new();
    for (name, value) in signals.split(' ').filter_map(|it| it.split_once('=')) {
        let values = if let Some((count, text)) = value.split_once(':') {
            let number: BigUint = number(text).parse()?;
            Vec::from_iter((0..count.parse()?).map(|at| json!(u8::from(number.bit(at)))))
        } else if let Some(count) = value.strip_prefix("N*") {
            Vec::from_iter((0..count.parse::<u32>()?).map(|_| json!(number("N"))))
        } else {
            Vec::from_iter(value.split(',').map(|text| json!(number(text))))
        };
        input.insert(name.to_owned(), values.into());
    }
    Ok(input.into())
}

#[test]
fn no_sound_template_of_circomlib_gets_a_finding_with_small_or_large_numbers() -> anyhow::Result<()>
{
    let mut blamed = Vec::new();
    for line in CIRCOMLIB.lines() {
        let [file, main, signals] = *Vec::from_iter(line.split('|').map(str::trim)) else {
            continue;
        };
        let user = User::alone()?;
        let text =
            format!("pragma circom 2.1.5; include \"{file}.circom\"; component main = {main};");
        Compiler::USUAL.compile(&user.write("main.circom", text)?, &[])?;
        user.run("plugin build main.r1cs")?.text()?;
        let sizes = ["", "441012929933232", &"7182818284".repeat(7)];
        for digits in &sizes[..if signals.contains('N') { 3 } else { 1 }] {
            let titles = findings(&user, "main", &input(signals, digits)?)?;
            blamed.extend(
                titles
                    .iter()
                    .map(|title| format!("{main}, {digits}: {title}")),
            );
        }
    }
    assert!(blamed.is_empty(), "{blamed:#?}");
    Ok(())
}

#[test]
fn each_template_of_circomlib_is_searched_or_has_a_reason() -> anyhow::Result<()> {
    let listed = BTreeSet::from_iter(CIRCOMLIB.split([' ', '(', '\n']));
    let circuits = circom::packages()?.join("node_modules/circomlib/circuits");
    let mut count = 0;
    for folder in ["", "sha256", "smt"] {
        for entry in fs::read_dir(circuits.join(folder))? {
            let path = entry?.path();
            if path.extension().is_some_and(|it| it == "circom") {
                let text = fs::read_to_string(path)?;
                for rest in text.lines().filter_map(|it| it.strip_prefix("template ")) {
                    let name = rest.split([' ', '(']).next().unwrap_or_default();
                    assert!(listed.contains(name), "{name}");
                    count += 1;
                }
            }
        }
    }
    assert!(count > 100);
    Ok(())
}

/// `hashes` and `shapes` lack constraints on purpose.
#[test]
fn no_sound_circuit_of_the_corpus_gets_a_finding() -> anyhow::Result<()> {
    for name in ["wide", "semaphore", "eddsa", "sha256", "rsa", "email"] {
        let user = User::alone()?;
        user.build(name, Compiler::USUAL)?;
        let input = serde_json::from_slice(&fs::read(circom::input(name))?)?;
        assert_eq!(findings(&user, name, &input)?, [""; 0], "{name}");
    }
    Ok(())
}
