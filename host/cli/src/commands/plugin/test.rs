//! `aureole plugin test`: runs the author's examples in the real sandbox, prover and verifier.

mod constraints;
mod native;
mod streams;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use aureole_audit::Verdict;
use aureole_build::Locked;
use aureole_client::codes;
use aureole_client::rest::Failure;
use aureole_ir::{FieldElement, parse_element};
use aureole_prover::K_MAX;
use aureole_runtime::Description;
use aureole_worker_engine::{Problem, Proved};
use clap::Args;
use serde::Serialize;
use serde_json::{Value, json};

use self::native::Comparison;
use self::streams::Streams;
use super::accumulator;
use super::audit::AuditFile;
use super::audit::forged::Evidence;
use super::check::{Findings, steps};
use super::examples::{self, Elements, Example, Expectation};
use super::source::{self, Built, Source};
use crate::bundle::named_public_inputs;
use crate::commands::recorded::whole_witness;
use crate::commands::unsatisfied;
use crate::context::Context;
use crate::host::{Answer, Host, Recording, Schemas, failure};
use crate::workbench::Purpose;
use crate::{print, progress};

/// Try a plugin's examples: good inputs prove, bad ones are refused as expected.
///
/// Examples stand in `examples/*.json` of the crate, or in `aureole-tests.json`. Each has a `name`,
/// an `input`, perhaps `params`, and `expect`: "proves", {"proves": {NAME: ELEMENT}},
/// {"refused": {"code": CODE, "path": POINTER}} or "impossible". They run as on a node: schemas, sandbox, witness
/// check, proof, verification. Exits 0 if all came out as expected. It also searches briefly for
/// missing constraints, as `plugin fuzz` does: a forged proof fails the test, and other findings are warnings.
///
/// For an impossible example a solver looks for any witness, with the input and the public inputs
/// held; `public` gives those by name. The example passes only if it is refuted. If `open` lists parts
/// of the input that a forger may choose, it also passes if the solver finds no such values.
///
/// A ported crate is also built natively, and its own key and verifier must accept each proof. That
/// runs the crate's code outside the sandbox. A public input must not depend on predictable randomness.
#[derive(Debug, Args)]
pub(crate) struct Test {
    #[command(flatten)]
    source: Source,
    /// Folder of the crate with the examples, where PATH is a component's file
    #[arg(long, value_name = "DIR", default_value = ".")]
    examples: PathBuf,
    /// JSON file with an input that must give a proof, in place of the examples
    #[arg(long, value_name = "FILE")]
    input: Option<PathBuf>,
    /// Do not build a ported crate natively to compare its key with the plugin's
    #[arg(long)]
    no_compare: bool,
    #[command(flatten)]
    evidence: Evidence,
}

/// What an impossible example expects.
const REFUTED: &str = "refuted: the constraints rule out every witness";

/// What became of an example.
#[derive(Debug, Default, Serialize)]
struct Outcome {
    name: String,
    ok: bool,
    came_out: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    expected: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    what_to_do: Option<&'static str>,
    /// Only for an impossible example.
    #[serde(skip_serializing_if = "Option::is_none")]
    verdict: Option<Verdict>,
    /// The finding of a forged example, as text. The JSON has it under `audit`.
    #[serde(skip)]
    cells: Option<String>,
}

/// The constraints that an example breaks.
struct Broken {
    /// The key of its circuit in [`Bench::circuits`].
    circuit: String,
    failures: Vec<Failure>,
    more: u64,
}

/// A proof's public inputs, for comparing.
type PublicInputs = BTreeMap<String, Vec<String>>;

/// A proof that was made and verified, in words, with its public inputs.
struct Proof {
    words: String,
    public_inputs: PublicInputs,
}

/// An example that gave a proof.
struct Sample {
    /// Its position among all examples.
    example: usize,
    input: Value,
    proved: Proved,
}

/// The plugin, its schemas and the circuits so far: examples with equal parameters share one.
struct Bench {
    host: Host,
    schemas: Schemas,
    description: Description,
    /// Of the default circuit, as `plugin check` gives it.
    key_digest: Option<String>,
    circuits: BTreeMap<String, (Recording, Vec<Sample>)>,
    /// The positions of the impossible examples, by their circuit.
    impossible: BTreeMap<String, Vec<usize>>,
    /// By the position of the example.
    broken: BTreeMap<usize, Broken>,
}

/// Runs all examples and prints what became of them.
pub(super) async fn run(context: &Context, options: &Test) -> anyhow::Result<ExitCode> {
    let folder = options.source.folder().unwrap_or(&options.examples);
    let examples = match &options.input {
        Some(file) => vec![Example::of_file(file, None)?],
        None => examples::read(folder)?,
    };
    let file = AuditFile::read(folder)?;
    let Source { sdk, chain, .. } = &options.source;
    let build = |folder| source::build(folder, sdk.as_deref(), *chain, Locked::No);
    let built = options.source.folder().map(build).transpose()?;
    let component = match &built {
        Some(built) => built.component.bytes.clone(),
        None => options.source.component()?,
    };
    let rebuilt = match &built {
        Some(Built {
            workspace, package, ..
        }) => workspace.build_with_replaceable_source(package, &component)?,
        None => None,
    };
    let spinner = progress::spinner(context.output, "inspecting");
    let mut bench = Bench::open(component).await?;
    let mut outcomes = Vec::with_capacity(examples.len());
    for example in &examples {
        spinner.set_message(example.name.clone());
        outcomes.push(match example.expect {
            Expectation::Impossible => bench.postpone(example, outcomes.len()).await,
            _ => judge(example.clone(), bench.answer(example, outcomes.len()).await),
        });
    }
    outcomes.extend(bench.stale_examples().await);
    spinner.set_message("checking the public inputs");
    let replaceable = rebuilt.as_deref().unwrap_or(bench.host.bytes());
    let streams = Streams::open(replaceable, built.as_ref()).await?;
    let mut warnings = bench.check_public_inputs(streams, &mut outcomes).await;
    warnings.extend(built.iter().flat_map(|built| built.unsound.clone()));
    spinner.finish_and_clear();
    let (audit, suspicions, is_unsound) = constraints::search(
        context,
        &bench,
        (&file, options.evidence.reveal),
        &examples,
        &mut outcomes,
    )
    .await;
    if let Some(report) = &audit {
        options.evidence.write(context, &bench.host, report).await?;
    }
    let warnings = Vec::from_iter(warnings.into_iter().chain(suspicions));
    let key = match &built {
        None if super::audit::is_from_circom(&bench.description) => None,
        None => Some(Comparison::skipped(
            "that needs the folder of a port, not a component's file",
        )),
        Some(_) if options.no_compare => Some(Comparison::skipped("--no-compare was given")),
        Some(built) => native::compare(built, &bench, &mut outcomes)
            .await
            .unwrap_or_else(|error| Some(Comparison::skipped(&format!("{error:#}")))),
    };
    let good = outcomes.iter().filter(|outcome| outcome.ok).count();
    let ok = good == outcomes.len() && !is_unsound;
    let document = json!({
        "ok": ok, "examples": outcomes, "key": key, "key_digest": bench.key_digest, "warnings": warnings, "audit": audit,
    });
    print::result(context.output, &document, |_| {
        for (position, outcome) in outcomes.iter().enumerate() {
            bench.print(position, outcome);
        }
        for note in audit.iter().flat_map(|report| &report.notes) {
            print::line(format_args!("note: {}", print::foreign(note)));
        }
        for warning in &warnings {
            print::line(format_args!("warning: {warning}"));
        }
        if let Some(key) = &key {
            print::line(&key.detail);
        }
        print::line(format_args!(
            "{good} of {} examples as expected{}",
            outcomes.len(),
            audit.as_ref().map_or("", constraints::summary)
        ));
    })?;
    Ok(if ok {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

// === impl Outcome ===

impl Outcome {
    /// Fails an example that gave a proof.
    fn fail(&mut self, reason: &str) {
        self.ok = false;
        self.came_out.extend(["; but ", reason]);
    }
}

// === impl Bench ===

impl Bench {
    async fn open(component: Vec<u8>) -> anyhow::Result<Self> {
        let host = Host::open(component, K_MAX, Purpose::Trial).await?;
        let mut findings = Findings::default();
        // The default circuit is judged with the examples that use it.
        let Some(description) = steps(&host, None, &mut findings).await else {
            bail!(findings.refusal());
        };
        let schemas = Schemas::compile(&description)
            .map_err(|problem| anyhow::anyhow!("{problem}"))
            .context("the plugin's schemas do not compile")?;
        Ok(Self {
            host,
            schemas,
            description,
            key_digest: findings.key_digest,
            impossible: BTreeMap::new(),
            circuits: BTreeMap::new(),
            broken: BTreeMap::new(),
        })
    }

    fn print(&self, position: usize, outcome: &Outcome) {
        let Outcome { name, came_out, .. } = outcome;
        let word = if outcome.ok { "ok" } else { "FAILED" };
        print::line(format_args!("  {word:<7} {name}: {came_out}"));
        if let Some(expected) = &outcome.expected {
            print::line(format_args!("          expected: {expected}"));
        }
        // The line above has the finding's title and its claim.
        let lines = outcome.cells.iter().flat_map(|it| it.lines().skip(1));
        for line in lines.filter(|it| !it.starts_with("  = forged")) {
            print::line(format_args!("        {line}"));
        }
        if let Some(cure) = outcome.what_to_do {
            print::line(format_args!("          what to do: {cure}"));
        }
        if let Some(broken) = self.broken.get(&position).filter(|_| !outcome.ok) {
            let made = self.circuits.get(&broken.circuit);
            let circuit = made.map(|(made, _)| made.circuit.circuit());
            unsatisfied::print(&broken.failures, broken.more, circuit);
        }
    }

    /// Fails the examples whose statement depends on predictable randomness, and returns warnings.
    async fn check_public_inputs(
        &self,
        streams: Option<Streams>,
        outcomes: &mut [Outcome],
    ) -> BTreeSet<String> {
        let mut warnings = BTreeSet::new();
        for (made, samples) in self.circuits.values() {
            for Sample {
                example,
                input,
                proved,
            } in samples
            {
                let lint = accumulator::in_values(made.circuit.circuit(), &proved.public_inputs);
                warnings.extend(lint.map(|lint| format!("{}: {}", lint.code, lint.detail)));
                let Some(streams) = &streams else { continue };
                match streams.dependence(made, input, &proved.public_inputs).await {
                    Some(found) if streams.is_predictable => outcomes[*example].fail(&format!(
                        "{found}. Anyone can predict the plugin's random bytes: take salts, nonces and keys from \
                         the input"
                    )),
                    found => warnings.extend(found.map(|found| format!(
                        "{found}. That is safe only if the plugin seeds its source of random bytes from the input"
                    ))),
                }
            }
        }
        warnings
    }

    /// Makes an example's circuit, and returns its key in [`Self::circuits`].
    async fn circuit(&mut self, example: &Example) -> Answer<String> {
        let params = example
            .params
            .clone()
            .or_else(|| self.description.default_params.clone());
        let Some(params) = params else {
            let detail = "the plugin has no default parameters: give `params`";
            return Err(Problem::new(codes::circuit::PARAMS_REQUIRED, detail));
        };
        self.schemas.check_params(&params)?;
        let key = params.to_string();
        if !self.circuits.contains_key(&key) {
            let made = self.host.make(params).await?;
            self.circuits
                .insert(key.clone(), (made.recording, Vec::new()));
        }
        Ok(key)
    }

    /// Leaves an impossible example to the search. It has failed until that refutes it.
    async fn postpone(&mut self, example: &Example, position: usize) -> Outcome {
        let ready = async {
            let key = self.circuit(example).await?;
            if let Ok(input) = self.schemas.check_input(&example.input) {
                self.host
                    .check_layouts(&self.circuits[&key].0, &input)
                    .await?;
            }
            self.impossible.entry(key).or_default().push(position);
            Ok(())
        };
        let ready = ready.await;
        Outcome {
            name: example.name.clone(),
            came_out: ready.map_or_else(
                |it| refused(&it),
                |()| "undecided: the search failed".to_owned(),
            ),
            expected: Some(REFUTED.to_owned()),
            verdict: Some(Verdict::Undecided),
            ..Outcome::default()
        }
    }

    /// A failure for each entry of the plugin's `EXAMPLES` that has no valid witness. Callers get these to try.
    async fn stale_examples(&mut self) -> Vec<Outcome> {
        let mut failures = Vec::new();
        for example in examples::of_plugin(&self.description) {
            let checked = async {
                let key = self.circuit(&example).await.map_err(failure)?;
                let (made, input) = (
                    &self.circuits[&key].0,
                    self.schemas.check_input(&example.input),
                );
                let witness = whole_witness(&self.host, made, &input.map_err(failure)?).await?;
                anyhow::Ok(aureole_prover::check(&made.circuit, &witness)?)
            };
            if let Err(error) = checked.await {
                failures.push(Outcome {
                    name: example.name,
                    came_out: format!("refused: {}", print::foreign(format!("{error:#}"))),
                    what_to_do: Some(
                        "Update the constant `EXAMPLES` of the plugin, which callers get.",
                    ),
                    ..Outcome::default()
                });
            }
        }
        failures
    }

    /// What a node answers to an example.
    async fn answer(&mut self, example: &Example, position: usize) -> Answer<Proof> {
        let key = self.circuit(example).await?;
        let Some((made, samples)) = self.circuits.get_mut(&key) else {
            return Err(Problem::new(
                codes::circuit::UNKNOWN,
                "the circuit was not kept",
            ));
        };
        let input = self.schemas.check_input(&example.input)?;
        self.host.check_repeatable(made, &input).await?;
        self.host.check_layouts(made, &input).await?;
        let verified = self.host.prove(made, &input, |_| {}).await?;
        let verified = match verified {
            Ok(verified) => verified,
            Err(found) => {
                let (failures, mut problem) = (unsatisfied::failures(&found.0), found.to_problem());
                problem
                    .detail
                    .extend(unsatisfied::assigned_twice(&self.host, made, &failures).await);
                let broken = Broken {
                    circuit: key,
                    failures,
                    more: found.0.more,
                };
                self.broken.insert(position, broken);
                return Err(problem);
            }
        };
        let proved = verified.proved;
        let words = format!(
            "proved: witness {} ms, proof {} ms, {} bytes; verified in {} ms",
            verified.witness.as_millis(),
            proved.prove.as_millis(),
            proved.proof.len(),
            verified.verify.as_millis()
        );
        let public_inputs = named_public_inputs(made.circuit.circuit(), &proved.public_inputs);
        samples.push(Sample {
            example: position,
            input,
            proved,
        });
        Ok(Proof {
            words,
            public_inputs,
        })
    }
}

/// Holds what came out against what was expected.
fn judge(example: Example, answer: Answer<Proof>) -> Outcome {
    let Example { name, expect, .. } = example;
    let what_to_do = match (&expect, &answer) {
        (Expectation::Proves(_), Err(problem)) => print::cure(&problem.code, &problem.detail),
        _ => None,
    };
    let (ok, came_out) = match (&expect, answer) {
        (Expectation::Proves(expected), Ok(proof)) => {
            let differing = differing(expected, &proof.public_inputs);
            (differing.is_empty(), format!("{}{differing}", proof.words))
        }
        (Expectation::Refused { code, path }, Err(problem)) => {
            let here = path.is_none() || *path == problem.path;
            (problem.code == *code && here, refused(&problem))
        }
        (_, Ok(proof)) => (false, proof.words),
        (_, Err(problem)) => (false, refused(&problem)),
    };
    let expected = (!ok).then(|| match &expect {
        Expectation::Impossible => REFUTED.to_owned(),
        Expectation::Proves(inputs) if inputs.0.is_empty() => "a proof".to_owned(),
        Expectation::Proves(inputs) => {
            let shown: Vec<String> = inputs
                .0
                .iter()
                .map(|(name, elements)| {
                    let elements = Vec::from_iter(elements.iter().map(FieldElement::to_hex));
                    format!("{name} = {}", elements.join(", "))
                })
                .collect();
            format!("a proof with {}", shown.join("; "))
        }
        Expectation::Refused { code, path: None } => format!("refused: {code}"),
        Expectation::Refused {
            code,
            path: Some(path),
        } => format!("refused: {code} at {path}"),
    });
    Outcome {
        name,
        ok,
        came_out,
        expected,
        what_to_do,
        ..Outcome::default()
    }
}

/// The public inputs that are not as expected, in words.
fn differing(expected: &Elements, found: &PublicInputs) -> String {
    let read = |name| {
        Some(Vec::from_iter(
            found.get(name)?.iter().flat_map(|it| parse_element(it)),
        ))
    };
    expected
        .0
        .iter()
        .filter(|(name, elements)| read(*name).as_ref() != Some(elements))
        .map(|(name, _)| match found.get(name) {
            Some(elements) => format!("; but {name} = {}", elements.join(", ")),
            None => format!("; but there is no public input `{name}`"),
        })
        .collect()
}

fn refused(problem: &Problem) -> String {
    let place = problem
        .path
        .as_deref()
        .filter(|path| !path.is_empty())
        .map(|path| format!(" at {path}"))
        .unwrap_or_default();
    format!("refused: {}{place}: {}", problem.code, problem.detail)
}

#[cfg(test)]
mod tests {
    //! Tests of each way in which an example can fail.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;
    use serde::Deserialize as _;

    fn example(expect: &Value) -> Example {
        let document = json!({"name": "it", "input": null, "expect": expect});
        Example::deserialize(document).unwrap()
    }

    fn proof() -> Answer<Proof> {
        let inputs = [("product".to_owned(), vec!["0x1e".to_owned()])];
        Ok(Proof {
            words: "proved".to_owned(),
            public_inputs: inputs.into(),
        })
    }

    fn problem() -> Answer<Proof> {
        Err(Problem::new(codes::witness::INPUT_INVALID, "must be").at("/a"))
    }

    #[test]
    fn an_example_with_the_expected_result_passes() {
        for (expect, answer) in [
            (json!("proves"), proof()),
            (json!({"proves": {"product": "0x1E"}}), proof()),
            (json!({"proves": {"product": ["0x1e"]}}), proof()),
            (json!({"proves": {"product": 30}}), proof()),
            (json!({"proves": {"product": "30"}}), proof()),
            (json!({"refused": {"code": "input.invalid"}}), problem()),
            (
                json!({"refused": {"code": "input.invalid", "path": "/a"}}),
                problem(),
            ),
        ] {
            assert!(judge(example(&expect), answer).ok, "{expect}");
        }
    }

    #[test]
    fn a_failed_example_shows_the_actual_and_the_expected_result() {
        for (expect, answer, word) in [
            (json!("proves"), problem(), "input.invalid at /a"),
            (
                json!({"proves": {"product": "0x1f"}}),
                proof(),
                "but product = 0x1e",
            ),
            (
                json!({"proves": {"sum": "0x1e"}}),
                proof(),
                "no public input `sum`",
            ),
            (
                json!({"refused": {"code": "input.invalid"}}),
                proof(),
                "proved",
            ),
            (
                json!({"refused": {"code": "input.schema"}}),
                problem(),
                "input.invalid",
            ),
            (
                json!({"refused": {"code": "input.invalid", "path": "/b"}}),
                problem(),
                "at /a",
            ),
        ] {
            let outcome = judge(example(&expect), answer);
            assert!(!outcome.ok, "{expect}");
            assert!(outcome.came_out.contains(word), "{}", outcome.came_out);
            assert!(outcome.expected.is_some());
        }
    }
}
