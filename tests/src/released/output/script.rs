//! Reads and runs the scripts in this folder. Each line has the arguments of one command.
//!
//! - `{name}` stands for a value that the test defines, or that an earlier line has printed.
//! - `=> name=/pointer` after a command takes such a value from its document, and also writes it to the file `name`.
//! - `!` before a command says that it exits with 1. The comment above it says why it cannot succeed here.

use std::fmt::Display;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use crate::cli::{self, CommandOutput};

pub(super) struct Line {
    pub(super) command: String,
    pub(super) exit_code: i32,
    /// The values to take from the document, each as `name=/pointer`.
    takes: String,
}

/// The folder and the node of a script, and the values that its lines know.
pub(super) struct Terminal {
    folder: PathBuf,
    url: String,
    values: Vec<(String, String)>,
}

pub(super) fn read(name: &str) -> anyhow::Result<Vec<Line>> {
    let path = format!(
        "{}/src/released/output/{name}.txt",
        env!("CARGO_MANIFEST_DIR")
    );
    let script = fs::read_to_string(&path).with_context(|| format!("could not read {path}"))?;
    let lines = script
        .lines()
        .filter(|text| !text.is_empty() && !text.starts_with('#'));
    let lines = lines.map(|text| {
        let (command, takes) = text.split_once(" => ").unwrap_or((text, ""));
        Line {
            command: command.trim_start_matches("! ").to_owned(),
            exit_code: command.starts_with('!').into(),
            takes: takes.to_owned(),
        }
    });
    Ok(lines.collect())
}

// === impl Terminal ===

impl Terminal {
    /// Writes the files that the scripts name.
    pub(super) fn open(folder: &Path, url: &str) -> anyhow::Result<Self> {
        let example = json!({"name": "good", "input": {"x": 3}, "expect": "proves"});
        fs::create_dir(folder.join("examples"))?;
        fs::write(folder.join("examples/good.json"), example.to_string())?;
        fs::write(folder.join("input.json"), example["input"].to_string())?;
        fs::write(folder.join("apply.toml"), "[[tenant]]\nname = 'applied'")?;
        fs::write(folder.join("accounts.csv"), "account,balance\nada,7\n")?;
        Ok(Self {
            folder: folder.to_owned(),
            url: url.to_owned(),
            values: Vec::new(),
        })
    }

    pub(super) fn define(&mut self, name: &str, value: impl Display) {
        self.values.push((format!("{{{name}}}"), value.to_string()));
    }

    /// Runs a line with `--output json`.
    pub(super) fn run(&self, line: &Line) -> anyhow::Result<CommandOutput> {
        let words = line.command.split(' ').map(|word| {
            let values = self.values.iter();
            values.fold(word.to_owned(), |word, (name, value)| {
                word.replace(name, value)
            })
        });
        // A script imports a ceremony, which other tests must not find.
        let params = self.folder.join("params");
        let mut command = cli::command(&params, Some(&self.url), &self.folder)?;
        cli::run(command.args(["--output", "json"]).args(words))
    }

    /// Returns the one document that a line has printed, and takes the line's values from it. A command that fails
    /// without a result prints its error's document on standard error.
    pub(super) fn check(&mut self, line: &Line, ran: &CommandOutput) -> anyhow::Result<Value> {
        let command = &line.command;
        ensure!(
            ran.code == Some(line.exit_code),
            "aureole {command}: {ran:?}"
        );
        let printed = match line.exit_code != 0 && ran.stdout.is_empty() {
            true => ran.stderr.lines().last().unwrap_or_default(),
            false => &ran.stdout,
        };
        let document: Value = serde_json::from_str(printed)
            .with_context(|| format!("aureole {command} does not print one document: {ran:?}"))?;
        for take in line.takes.split_whitespace() {
            let (name, pointer) = take.split_once('=').context("expected name=/pointer")?;
            let value = document.pointer(pointer).and_then(Value::as_str);
            let value = value.with_context(|| format!("aureole {command} prints no {pointer}"))?;
            fs::write(self.folder.join(name), value)?;
            self.define(name, value);
        }
        Ok(document)
    }
}
