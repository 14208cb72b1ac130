//! The search for missing constraints as one call, for a plugin's tests.

use std::{fmt, fs, io};

use aureole_sdk::{AnyPlugin, Plugin, native, phases};

use crate::{Accepted, Effort, Report, Search, numbers_in};

/// Why an audit failed. `Debug` gives the same text as `Display`, so `unwrap` prints readable findings.
#[derive(thiserror::Error)]
#[non_exhaustive]
pub enum Failure {
    /// The report has findings that are not accepted.
    #[error(
        "the circuit may lack constraints:\n\n{}\
         Accept a harmless finding with `aureole plugin fuzz --accept WORDS --reason TEXT`.",
        String::from_iter(.0.open().map(|it| format!("SUSPICIOUS: {it}\n\n")))
    )]
    Findings(Box<Report>),
    /// The search could not run, for this reason.
    #[error("{0}")]
    NotRun(String),
}

/// Looks for missing constraints around the witness of one input, as `aureole plugin fuzz` does. It reads `audit.toml`
/// in the current folder, which under `cargo test` is the crate's.
///
/// # Errors
/// If there is a finding that the file does not accept, or if the input gives no valid witness.
pub fn audit<P: AnyPlugin>(params_json: &str, input_json: &str) -> Result<Report, Failure> {
    let accepted = match fs::read_to_string(Accepted::FILE) {
        Ok(text) => text.parse::<Accepted>().map_err(not_run),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Accepted::default()),
        Err(error) => Err(not_run(error)),
    };
    let accepted = accepted
        .map_err(|error| Failure::NotRun(format!("could not read {}: {error}", Accepted::FILE)))?;
    let circuit = native::check::<P>(params_json).map_err(not_run)?;
    let annotations = native::annotate::<P>(params_json).map_err(not_run)?;
    let phase = || native::witness::<P>(params_json, input_json).map_err(not_run);
    let (mut witness, phases) = (phase()?, circuit.circuit().phases());
    if phases.has_second() {
        let second = phases::second(&phases.early_placeholders(), phase)?;
        witness = circuit.join_phases(&witness, &second).map_err(not_run)?;
    }
    let input = &numbers_in(&input_json.parse().map_err(not_run)?);
    let search = Search {
        input,
        ..Search::new(&circuit, &annotations, &witness)
    };
    let mut report = search
        .run::<P::Field>(&Effort::unbounded())
        .map_err(not_run)?;
    accepted.apply(&params_json.parse().map_err(not_run)?, &mut report);
    if report.passes() {
        return Ok(report);
    }
    report
        .set_names(native::cell_names::<P>(params_json, &report.advice_cells()).map_err(not_run)?);
    Err(Failure::Findings(Box::new(report)))
}

/// Runs [`audit`] on each of [`Plugin::EXAMPLES`], with the default parameters.
///
/// # Errors
/// As [`audit`], or if the plugin has no examples.
pub fn audit_examples<P: AnyPlugin>() -> Result<(), Failure> {
    let params = native::describe::<P>().map_err(not_run)?.default_params;
    match P::Plugin::EXAMPLES {
        [] => Err(Failure::NotRun(
            "the plugin has no `EXAMPLES`: add one, or call `audit`".to_owned(),
        )),
        examples => examples
            .iter()
            .try_for_each(|it| audit::<P>(params.as_deref().unwrap_or("{}"), it).map(drop)),
    }
}

fn not_run(error: impl std::error::Error) -> Failure {
    let causes = std::iter::successors(error.source(), |it| it.source());
    Failure::NotRun(causes.fold(error.to_string(), |text, cause| format!("{text}: {cause}")))
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
