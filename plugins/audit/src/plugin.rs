//! The search for missing constraints as one call, for a plugin's tests.

use std::marker::PhantomData;
use std::{fmt, fs, io, panic};

use aureole_ir::Witness;
use aureole_sdk::{AnyPlugin, Plugin, native, phases};

use crate::{
    Accepted, Document, Effort, Example, Forge, Report, Search, Verdict, Witnesses, numbers_in,
    public_inputs_in,
};

/// Why an audit failed. `Debug` gives the same text as `Display`, so `unwrap` prints readable findings.
#[derive(thiserror::Error)]
#[non_exhaustive]
pub enum Failure {
    /// The report has findings that are not accepted.
    #[error(
        "the circuit may lack constraints:\n\n{}\
         Accept a harmless finding with `aureole plugin fuzz --accept WORDS --reason TEXT`.",
        String::from_iter(.0.open().map(|it| format!("{}: {it}\n\n", it.mark())))
    )]
    Findings(Box<Report>),
    /// The search could not run, for this reason.
    #[error("{0}")]
    NotRun(String),
}

/// The plugin `P` with these parameters, without the sandbox.
struct Native<'a, P> {
    params: &'a str,
    refused_at: Option<String>,
    plugin: PhantomData<P>,
}

/// Looks for missing constraints around the witness of one input, as `aureole plugin fuzz` does. It reads `audit.toml`
/// in the current folder, which under `cargo test` is the crate's.
///
/// # Errors
/// If there is a finding that the file does not accept, such as a solver that could not start, if the input gives no valid witness, or if `shape` and `assign`
/// lay out different circuits.
pub fn audit<P: AnyPlugin>(params_json: &str, input_json: &str) -> Result<Report, Failure> {
    let accepted = accepted()?;
    let circuit = native::check::<P>(params_json).map_err(not_run)?;
    let annotations = native::annotate::<P>(params_json).map_err(not_run)?;
    let phase = || native::witness::<P>(params_json, input_json).map_err(not_run);
    let (mut witness, phases) = (phase()?, circuit.circuit().phases());
    if let Ok(Some(difference)) = native::layout_difference::<P>(params_json, input_json) {
        return Err(Failure::NotRun(difference));
    }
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
    let examples = [example::<P>("the given input", input_json)?];
    let forge = Forge::new(&circuit, &annotations, params_json, &examples);
    finish::<P>(forge, &accepted, &mut report)?;
    match report.passes() {
        true => Ok(report),
        false => Err(Failure::Findings(Box::new(report))),
    }
}

/// Looks for any witness of an input that must have no proof, as `aureole plugin test` does for an example that expects
/// `"impossible"`. `public_json` gives public inputs by name, or is `{}`.
///
/// If the plugin refuses the input, one of [`Plugin::EXAMPLES`] must fit these parameters and have the same fields.
///
/// # Errors
/// Unless the example is refuted: [`Failure::Findings`] if it is forged, and [`Failure::NotRun`] if it is undecided.
pub fn impossible<P: AnyPlugin>(
    params_json: &str,
    input_json: &str,
    public_json: &str,
) -> Result<(), Failure> {
    impossible_with_open::<P>(params_json, input_json, public_json, &[])
}

/// As [`impossible`], but a forger may choose the parts of the input at these JSON pointers.
///
/// # Errors
/// As [`impossible`], but the example also passes if the solver finds no such values and cannot rule them out.
pub fn impossible_with_open<P: AnyPlugin>(
    params_json: &str,
    input_json: &str,
    public_json: &str,
    open: &[&str],
) -> Result<(), Failure> {
    let circuit = native::check::<P>(params_json).map_err(not_run)?;
    let annotations = native::annotate::<P>(params_json).map_err(not_run)?;
    let public = public_inputs_in(&public_json.parse().map_err(not_run)?);
    let mut examples = vec![Example {
        impossible: Some(public.map_err(Failure::NotRun)?),
        open: open.iter().map(|pointer| (*pointer).to_owned()).collect(),
        ..example::<P>("the given input", input_json)?
    }];
    for good in P::Plugin::EXAMPLES {
        examples.push(example::<P>("EXAMPLES", good)?);
    }
    let (forge, mut report) = (
        Forge::new(&circuit, &annotations, params_json, &examples),
        Report::default(),
    );
    finish::<P>(forge, &accepted()?, &mut report)?;
    report.findings.retain(|it| it.rule == "impossible");
    match report.judgements() {
        [only] if only.verdict.passes() => Ok(()),
        [only] if only.verdict == Verdict::Undecided => Err(Failure::NotRun(only.detail.clone())),
        _ => Err(Failure::Findings(Box::new(report))),
    }
}

fn example<P: AnyPlugin>(name: &str, input_json: &str) -> Result<Example, Failure> {
    let schema = native::describe::<P>().map_err(not_run)?.input_schema;
    let input = Document::new(
        &input_json.parse().map_err(not_run)?,
        &schema.parse().map_err(not_run)?,
    );
    Ok(Example {
        is_private: !P::Plugin::EXAMPLES.contains(&input_json),
        ..Example::new(name.to_owned(), input)
    })
}

/// Adds the counterexamples, applies the file, and names the cells.
fn finish<P: AnyPlugin>(
    forge: Forge<'_>,
    accepted: &Accepted,
    report: &mut Report,
) -> Result<(), Failure> {
    let (params, input_cells) = (forge.params, &accepted.input_cells());
    let mut plugin = Native::<P> {
        params,
        refused_at: None,
        plugin: PhantomData,
    };
    Forge {
        input_cells,
        ..forge
    }
    .run::<P::Field>(&mut plugin, &|_| true, report);
    accepted.apply(&params.parse().map_err(not_run)?, report);
    if report.open().next().is_some() {
        report.set_names(plugin.cell_names(&report.advice_cells()));
    }
    Ok(())
}

/// Reads only UTF-8. A dependency for other encodings would outdate the lock file of every existing plugin.
fn accepted() -> Result<Accepted, Failure> {
    let accepted = match fs::read_to_string(Accepted::FILE) {
        Ok(text) => text.parse().map_err(not_run),
        Err(error) => match error.kind() {
            io::ErrorKind::NotFound => Ok(Accepted::default()),
            io::ErrorKind::InvalidData => Err(Failure::NotRun("save the file as UTF-8".to_owned())),
            _ => Err(not_run(error)),
        },
    };
    accepted.map_err(|error| Failure::NotRun(format!("could not read {}: {error}", Accepted::FILE)))
}

impl<P: AnyPlugin> Witnesses for Native<'_, P> {
    fn witness(&mut self, input: &str) -> Result<Option<Witness>, String> {
        let params = self.params;
        let witness = panic::catch_unwind(|| native::witness::<P>(params, input)).ok();
        self.refused_at = match &witness {
            Some(Err(native::Error::Input(problem))) => Some(problem.path.clone()),
            _ => None,
        };
        Ok(witness.and_then(Result::ok))
    }

    fn refused_at(&self) -> Option<&str> {
        self.refused_at.as_deref()
    }

    fn cell_names(&mut self, cells: &[(u32, u32)]) -> Vec<String> {
        native::cell_names::<P>(self.params, cells).unwrap_or_default()
    }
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
