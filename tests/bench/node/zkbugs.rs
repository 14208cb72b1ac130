//! `zkbugs CHECKOUT [NUMBER...]`: how many bugs of the data set `zksecurity/zkbugs` the command `plugin fuzz` finds.
//!
//! `zkbugs.json` lists them in the order of zkhydra's report. The last line is one JSON object; what comes before is
//! for people.
#![allow(clippy::print_stdout, reason = "the table is this program's output")]

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use aureole_tests::circom::{self, Compiler};
use aureole_tests::cli::{self, CommandOutput};
use serde::Deserialize;
use serde_json::{Value, json};
use tempfile::TempDir;
use walkdir::WalkDir;

/// circom 2.2 refuses unused templates in some of the circuits.
const COMPILER: Compiler = Compiler {
    release: "2.1",
    optimisation: "--O1",
    ..Compiler::USUAL
};

/// The time for the whole command, which also compiles the plugin.
const TIME_MAX: Duration = Duration::from_secs(60);

/// The part of that for the search.
const SEARCH_SECONDS: &str = "50";

/// Parameters for 2^14 rows have room for each circuit in which a proof was forged.
const K: u32 = 14;

#[derive(Deserialize)]
struct Bug {
    /// Below `dataset/circom`.
    folder: PathBuf,
    /// The release of circom, if the circuit needs another one.
    circom: Option<&'static str>,
    /// Words that a finding has if it is this bug. `None` if only a specification could show the bug.
    finding: Option<Vec<String>>,
    /// For a bug that the search misses by itself, if one statement can say what was meant.
    property: Option<Property>,
    /// An ordinary input, or the name of a file of the folder that has one.
    input: Value,
}

#[derive(Deserialize)]
struct Property {
    /// circom for the end of the main template.
    statement: String,
    /// Words that a finding has if it is about this statement.
    finding: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    Missed,
    Found,
    /// `aureole verify` accepts a proof of the finding's claim.
    Forged,
}

fn main() -> anyhow::Result<()> {
    let mut arguments = std::env::args().skip(1);
    let checkout = fs::canonicalize(arguments.next().context("name a checkout of zkbugs")?)?;
    let only = Vec::from_iter(arguments);
    let bugs: Vec<Bug> = serde_json::from_str(include_str!("zkbugs.json"))?;
    let folder = tempfile::tempdir()?;
    circom::own_ceremony(folder.path(), K)?;
    let (mut outcomes, mut stated) = (Vec::new(), Vec::new());
    for (number, bug) in (1..).zip(&bugs) {
        if only.is_empty() || only.contains(&format!("{number}")) {
            eprintln!("{number}: {}", bug.folder.display());
            let circuits = checkout.join("dataset/circom").join(&bug.folder);
            let circuits = circuits.join("circuits");
            let outcome = match &bug.finding {
                Some(words) => bug.search(&circuits, words, folder.path())?,
                None => Outcome::Missed,
            };
            eprintln!("{number}: {outcome:?}");
            outcomes.push((number, outcome));
            if let Some(property) = &bug.property {
                let copy = property.added_to(&circuits)?;
                let outcome = bug.search(copy.path(), &property.finding, folder.path())?;
                eprintln!("{number}, with a property: {outcome:?}");
                stated.push((number, outcome));
            }
        }
    }
    println!(
        "{}",
        json!(["real bugs", "found", "with a forged proof", "missed"])
    );
    let at_least = |outcomes: &[(u32, Outcome)], least| {
        let good = outcomes.iter().filter(|(_, outcome)| *outcome >= least);
        good.count()
    };
    let (odd, even): (Vec<_>, Vec<_>) = outcomes.iter().partition(|(number, _)| number % 2 == 1);
    for (title, group) in [
        ("odd numbers, used for tuning", odd),
        ("even numbers", even),
        (
            "missed ones again, with an `assert` by an author who knows the bug",
            stated,
        ),
    ] {
        let missed = group
            .iter()
            .filter(|(_, outcome)| *outcome == Outcome::Missed);
        println!(
            "{}",
            json!([
                title,
                format!("{}/{}", at_least(&group, Outcome::Found), group.len()),
                at_least(&group, Outcome::Forged),
                Vec::from_iter(missed.map(|(number, _)| number.to_string())).join(", ")
            ])
        );
    }
    let found = at_least(&outcomes, Outcome::Found);
    let figures = json!({
        "bench": "zkbugs",
        "cores": std::thread::available_parallelism()?.get(),
        "found": found,
        "forged": at_least(&outcomes, Outcome::Forged) as f64 / found.max(1) as f64,
    });
    println!("{figures}");
    Ok(())
}

fn aureole(folder: &Path, arguments: &[&str]) -> anyhow::Result<CommandOutput> {
    cli::aureole_with(&folder.join("params"), None, folder, arguments)
}

impl Property {
    /// A copy of the sources that has the statement. It lies beside them, where their includes still lead somewhere.
    fn added_to(&self, circuits: &Path) -> anyhow::Result<TempDir> {
        let main = fs::read_to_string(circuits.join("circuit.circom"))?;
        let (_, main) = main.rsplit_once('=').context("no main component")?;
        let (name, _) = main.trim().split_once('(').context("no main template")?;
        let copy = tempfile::tempdir_in(circuits.with_file_name(""))?;
        for entry in WalkDir::new(circuits).min_depth(1) {
            let entry = entry?;
            let target = copy.path().join(entry.path().strip_prefix(circuits)?);
            if entry.file_type().is_dir() {
                fs::create_dir(target)?;
                continue;
            }
            let mut text = fs::read_to_string(entry.path())?;
            if let Some(start) = text.find(&format!("template {name}(")) {
                let length = text[start..]
                    .find("\n}")
                    .context("no end of the template")?;
                text.insert_str(start + length, &format!("\n{}", self.statement));
            }
            fs::write(target, text)?;
        }
        Ok(copy)
    }
}

impl Bug {
    fn search(&self, circuits: &Path, words: &[String], folder: &Path) -> anyhow::Result<Outcome> {
        self.build(circuits, folder)?;
        let fuzz =
            "plugin fuzz plugin.wasm --input input.json --params params.json --output json --time";
        let mut fuzz = Vec::from_iter(fuzz.split(' ').chain([SEARCH_SECONDS]));
        let start = Instant::now();
        let output = aureole(folder, &fuzz)?;
        let time = start.elapsed();
        let report: Value = serde_json::from_str(&output.stdout).context(output.stderr)?;
        let findings = report["findings"].as_array().context("no findings")?;
        let is_this_bug = |finding: &&Value| {
            // A finding of another rule gets the forged proof of a second result in its cell.
            let is_second = finding["forgery"]["claim"]
                .to_string()
                .contains("verifies with another");
            let text = format!("{finding} {}", if is_second { "second_result" } else { "" });
            words.iter().all(|word| text.contains(word))
        };
        let (mine, others): (Vec<_>, Vec<_>) = findings.iter().partition(is_this_bug);
        eprintln!("  {time:.1?}");
        for (mark, findings) in [("this bug", &mine), ("other", &others)] {
            for finding in findings {
                eprintln!("  {mark}: {} {}", finding["title"], finding["forgery"]);
            }
        }
        if mine.is_empty() || time > TIME_MAX {
            return Ok(Outcome::Missed);
        }
        let Some(claim) = mine.iter().find_map(|it| it["forgery"]["claim"].as_str()) else {
            return Ok(Outcome::Found);
        };
        // The command writes the proof of the first finding that is not accepted.
        let titles = others.iter().filter_map(|other| other["title"].as_str());
        fuzz.extend(titles.flat_map(|title| ["--accept", title]));
        fuzz.extend(["--forge", "forged"]);
        let is_written = aureole(folder, &fuzz)?.stderr.contains(claim);
        Ok(match aureole(folder, &["verify", "forged"])?.code {
            Some(0) if is_written => Outcome::Forged,
            _ => Outcome::Found,
        })
    }

    /// Writes `plugin.wasm` and `input.json`.
    fn build(&self, circuits: &Path, folder: &Path) -> anyhow::Result<()> {
        let input = match &self.input {
            Value::String(file) => fs::read_to_string(circuits.with_file_name(file))?,
            input => input.to_string(),
        };
        fs::write(folder.join("input.json"), input)?;
        // The build of circom for Node.js finds no includes of a file outside the current folder.
        let release = self.circom.unwrap_or(COMPILER.release);
        let compiler = Compiler {
            release,
            ..COMPILER
        };
        let mut circom = circom::node()?;
        circom.current_dir("/").arg(compiler.script()?);
        circom.arg(circuits.join("circuit.circom"));
        circom.args(["--r1cs", "--wasm", "--sym", COMPILER.optimisation, "-o"]);
        circom::succeed(circom.arg(folder))?;
        aureole(
            folder,
            &["plugin", "build", "circuit.r1cs", "-o", "plugin.wasm"],
        )?
        .text()?;
        Ok(())
    }
}
