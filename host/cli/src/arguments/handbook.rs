//! Checks that the commands in the manual and the examples in the help exist.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a test that cannot go on fails"
)]

use std::fs;
use std::path::Path;

use clap::error::ErrorKind;
use clap::{CommandFactory as _, Parser as _};

use super::Arguments;
use crate::duration::duration;

/// Splits a command into words as a shell would, up to a comment, pipe or redirection. A variable
/// is replaced with placeholder text.
fn words(line: &str) -> Vec<String> {
    let line = line.split(" #").next().unwrap_or_default();
    let mut words = Vec::new();
    let mut is_quoted = false;
    let split = line.split(|it: char| {
        is_quoted ^= it == '\'';
        it.is_whitespace() && !is_quoted
    });
    for word in split.filter(|it| !it.is_empty()) {
        if matches!(word, "|" | ">" | ">>" | "<" | "&&" | "||" | ";" | "&") {
            break;
        }
        words.push(word.trim_matches(['"', '\'']).replace('$', ""));
    }
    words
}

/// The lines of fenced blocks that run this binary.
fn commands(page: &str) -> Vec<&str> {
    let mut fenced = false;
    let mut found = Vec::new();
    for line in page.lines() {
        if line.trim_start().starts_with("```") {
            fenced = !fenced;
        } else if fenced && line.trim_start().starts_with("aureole ") {
            found.push(line.trim());
        }
    }
    found
}

#[test]
fn every_command_of_the_handbook_and_the_guides_parses() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut count = 0;
    let mut pages = vec![root.join("README.md")];
    for folder in ["docs", "docs/operating"] {
        let files = fs::read_dir(root.join(folder)).unwrap();
        let files = files.map(|file| file.unwrap().path());
        pages.extend(files.filter(|file| file.extension().is_some_and(|end| end == "md")));
    }
    for page in pages {
        let text = fs::read_to_string(&page).unwrap();
        let text = text.replace("\\\n", " ");
        for command in commands(&text) {
            count += 1;
            let Err(error) = Arguments::try_parse_from(words(command)) else {
                continue;
            };
            // The manual does not repeat flags that an operator sets once in the environment.
            let is_set_elsewhere = error.kind() == ErrorKind::MissingRequiredArgument
                && error.to_string().contains("--coordinator");
            // The folder of a crate to port exists only on the reader's machine.
            let is_readers_folder = error.kind() == ErrorKind::ValueValidation
                && error.to_string().contains("'votes' for '--from");
            assert!(
                is_set_elsewhere || is_readers_folder,
                "{}: {command}\n{error}",
                page.display()
            );
        }
    }
    assert!(count > 20, "only {count} commands were found");
}

/// The example durations in the help of a command and its subcommands.
fn spans(command: &clap::Command) -> Vec<String> {
    let is_span = |word: &&str| {
        let unit = word.trim_start_matches(|c: char| c.is_ascii_digit());
        let has_both = !unit.is_empty() && unit.len() < word.len();
        has_both && unit.chars().all(|c| c.is_ascii_alphabetic())
    };
    let mut found = Vec::new();
    for argument in command.get_arguments() {
        let help = argument.get_help().map(ToString::to_string);
        let help = help.unwrap_or_default();
        let words = help.split([' ', ',', ';']).filter(is_span);
        found.extend(words.map(str::to_owned));
    }
    found.extend(command.get_subcommands().flat_map(spans));
    found
}

#[test]
fn every_span_of_time_that_the_help_names_is_read() {
    let found = spans(&Arguments::command());
    assert!(found.len() > 5, "{found:?}");
    for span in found {
        assert!(duration(&span).is_ok(), "{span}");
    }
}

#[test]
fn a_newcomers_guesses_lead_to_the_right_commands() {
    assert!(Arguments::try_parse_from(words("aureole plugin audit circles")).is_ok());
    for guess in ["aureole init", "aureole new", "aureole plugin init"] {
        let error = Arguments::try_parse_from(words(guess)).err().unwrap();
        let told = super::help::with_tip(error).to_string();
        assert!(told.contains("'plugin new', 'cluster init'"), "{told}");
    }
}

#[test]
fn the_examples_of_the_main_commands_parse() {
    let all = Arguments::command();
    let main = ["dev", "plugin", "circuit", "prove", "verify", "task"];
    let main = main.map(|name| all.find_subcommand(name).unwrap());
    for command in main.into_iter().chain([&all]) {
        let examples = command.get_after_help().unwrap();
        for example in examples.to_string().lines().skip(1) {
            assert!(
                Arguments::try_parse_from(words(example)).is_ok(),
                "{example}"
            );
        }
    }
}
