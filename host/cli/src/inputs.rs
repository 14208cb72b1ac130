//! The inputs of one proof: a JSON document, or a file with one on each line.

use std::path::Path;

use anyhow::Context as _;
use aureole_client::{json, rest};
use serde_json::Value;

use crate::files;

/// What one proof covers.
#[derive(Clone)]
pub(crate) enum Inputs {
    One(Value),
    /// The plugin's first example.
    Example,
    Together(Vec<Value>, Lines),
}

/// The lines that the inputs came from. Blank lines are skipped, so a line is not an index.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lines {
    file: String,
    /// From 1, as editors count.
    numbers: Vec<usize>,
}

/// Reads the inputs; `-` is standard input.
///
/// # Errors
/// A line that is not JSON, or a number of inputs that one proof cannot cover.
pub(crate) fn read(path: &Path) -> anyhow::Result<Inputs> {
    let (text, file) = (files::text(path)?, path.display().to_string());
    let (mut inputs, mut numbers) = (Vec::new(), Vec::new());
    for (number, line) in (1..).zip(text.lines()) {
        if !line.trim().is_empty() {
            let input = json::read(line.as_bytes());
            inputs.push(input.with_context(|| {
                format!("line {number} of {file} is not JSON; each input must be on one line")
            })?);
            numbers.push(number);
        }
    }
    if let Err(problem) = rest::together_count(inputs.len()) {
        anyhow::bail!("{file}: {problem}");
    }
    Ok(Inputs::Together(inputs, Lines { file, numbers }))
}

/// The first example in a plugin's input schema.
pub(crate) fn example(plugin: &str, input_schema: &Value) -> anyhow::Result<Value> {
    match input_schema.pointer("/examples/0") {
        Some(example) => Ok(example.clone()),
        None => anyhow::bail!("the input schema of {plugin} has no `examples`: give --input FILE"),
    }
}

// === impl Lines ===

impl Lines {
    /// Adds the line to an error, if the path of its problem names an input.
    pub(crate) fn name(&self, path: Option<&str>, error: anyhow::Error) -> anyhow::Error {
        let index = || {
            path?
                .strip_prefix("/inputs/")?
                .split('/')
                .next()?
                .parse::<usize>()
                .ok()
        };
        match index() {
            Some(index) => self.at(index, error),
            None => error,
        }
    }

    /// Adds the line of the input with this index to an error.
    pub(crate) fn at(&self, index: usize, error: anyhow::Error) -> anyhow::Error {
        match self.numbers.get(index) {
            Some(number) => error.context(format!("line {number} of {}", self.file)),
            None => error,
        }
    }
}
