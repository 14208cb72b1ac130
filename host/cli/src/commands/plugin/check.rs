//! `aureole plugin check`: runs on this machine the checks that a node runs on upload.

use std::process::ExitCode;

use aureole_ir::Lint;
use aureole_prover::K_MAX;
use aureole_runtime::{Description, ScanReport};
use aureole_worker_engine::Problem;
use clap::Args;
use serde::Serialize;
use serde_json::{Value, json};

use super::pin::{self, Outcome, PinOptions};
use super::source::Source;
use super::{accumulator, examples};
use crate::context::Context;
use crate::files;
use crate::host::{Answer, Host, KeyedCircuit, Schemas, check_contract, nondeterministic};
use crate::workbench::Purpose;
use crate::{print, progress};

/// Say what a node would say of a plugin on upload.
///
/// Looks at the component's imports, exports and size, compiles it, asks it for its description,
/// compiles its schemas, records its default circuit twice, checks that it keeps the rules of
/// circuits, and makes its keys: with a node's default limits, in a node's sandbox. Exits 0 if a
/// node would take it and inputs can be proved.
///
/// For a plugin whose proofs are for Ethereum, it shows the size and the gas of the contract instead, and
/// exits 0 if Ethereum takes the contract.
#[derive(Debug, Args)]
pub(crate) struct Check {
    #[command(flatten)]
    source: Source,
    /// JSON file with parameters to check the circuit of, in place of the plugin's defaults
    #[arg(long, value_name = "FILE")]
    params: Option<std::path::PathBuf>,
    /// Largest k that the node takes: `k_max` in [limits] of its configuration
    #[arg(
        long,
        value_name = "K",
        default_value_t = K_MAX,
        value_parser = clap::value_parser!(u32).range(4..=i64::from(K_MAX))
    )]
    k_max: u32,
    #[command(flatten)]
    pin: PinOptions,
}

/// The step that is listed only if no input can be proved.
const INPUTS: &str = "inputs";

/// The step that is listed only if `shape` and `assign` differ.
const LAYOUTS: &str = "layouts";

/// The step that only plugins for Ethereum have.
const CONTRACT: &str = "contract";

/// The step that is listed only with `--pinned`.
const PIN: &str = "pin";

/// What one step came to.
#[derive(Debug, Serialize)]
struct Finding {
    step: &'static str,
    ok: bool,
    detail: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    path: Option<String>,
}

/// The steps so far, in order.
#[derive(Debug, Default)]
pub(super) struct Findings {
    steps: Vec<Finding>,
    /// The digest of the circuit's key. A key that needs a ceremony has none here, because the trial has no ceremony.
    pub(super) key_digest: Option<String>,
    /// The line that pins the circuit's key in a file.
    pin: Option<String>,
}

impl Check {
    /// The check with a node's defaults.
    pub(super) fn of(source: Source, pinned: Option<std::path::PathBuf>) -> Self {
        Self {
            source,
            params: None,
            k_max: K_MAX,
            pin: PinOptions::comparing(pinned),
        }
    }
}

/// Checks and prints the list.
pub(super) async fn run(context: &Context, options: &Check) -> anyhow::Result<ExitCode> {
    let pin = options.pin.read()?;
    let bytes = options.source.component()?;
    let params = options.params.as_deref().map(files::json).transpose()?;
    let size = bytes.len();
    let host = Host::open(bytes, options.k_max, Purpose::Trial).await?;
    let spinner = progress::spinner(context.output, "checking");
    let mut findings = Findings::default();
    // The steps after a refusal cannot be taken; the list says so by ending there.
    let is_default = params.is_none();
    if let Some(description) = steps(&host, params, &mut findings)
        .await
        .filter(|_| is_default)
        && let Err(problem) = compare_layouts(&host, &description).await
    {
        findings.take(LAYOUTS, Err(problem), |()| String::new());
    }
    spinner.finish_and_clear();
    if let Some(pin) = pin.filter(|_| findings.ok()) {
        let outcome = pin.apply(findings.pin.as_deref())?;
        findings.note_pin(outcome);
    }
    let digest = host.component().to_string();
    let ok = findings.ok();
    let document = json!({
        "ok": ok, "sha256": digest, "bytes": size, "key_digest": findings.key_digest, "steps": findings.steps,
    });
    print::result(context.output, &document, |_| {
        print::line(format_args!("component {digest}, {size} bytes"));
        findings.print();
        print::line(findings.verdict());
    })?;
    Ok(if ok {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Compares the layouts of key and witness for the plugin's own examples.
async fn compare_layouts(host: &Host, description: &Description) -> Answer<()> {
    let examples = examples::of_plugin(description);
    let Some(params) = description
        .default_params
        .clone()
        .filter(|_| !examples.is_empty())
    else {
        return Ok(());
    };
    let (schemas, recording) = (
        Schemas::compile(description)?,
        host.recording(params).await?,
    );
    for input in examples
        .iter()
        .flat_map(|it| schemas.check_input(&it.input))
    {
        host.check_layouts(&recording, &input).await?;
    }
    Ok(())
}

/// Takes the steps of an inspection until one is refused.
pub(super) async fn steps(
    host: &Host,
    params: Option<Value>,
    findings: &mut Findings,
) -> Option<Description> {
    findings.take("scan", host.scan(), scanned)?;
    findings.take("compile", host.compile().await, |took| {
        if took.is_zero() {
            return "to machine code, by an earlier command".to_owned();
        }
        format!("{} ms to machine code", took.as_millis())
    })?;
    let described = findings.take("describe", host.describe().await, |description| {
        let Description {
            name,
            version,
            summary,
            ..
        } = description;
        format!("{name}@{version}: {summary}")
    })?;
    let schemas = findings.take("schemas", Schemas::compile(&described), |_| {
        "parameters and input have a JSON Schema that compiles".to_owned()
    })?;
    for (document, schema) in [
        ("parameters", &described.params_schema),
        ("input", &described.input_schema),
    ] {
        for place in wide_integers(schema) {
            findings.warn(&Lint {
                code: "lint.wide_integer",
                item: format!("{document}{place}"),
                detail: "JSON numbers end at 64 bits, so this u128 or i128 cannot receive larger \
                     values: use `aureole_sdk::Decimal`, which also accepts a string of digits"
                    .to_owned(),
            });
        }
    }
    let again = host
        .describe()
        .await
        .and_then(|again| same(&described, &again, "descriptions"));
    let Some(params) = params.or_else(|| described.default_params.clone()) else {
        findings.take("determinism", again, |()| {
            "two descriptions are equal".to_owned()
        })?;
        findings.take("circuit", Ok(()), |()| {
            "none: the plugin has no default parameters, and no --params are given".to_owned()
        })?;
        return Some(described);
    };
    findings.take("parameters", schemas.check_params(&params), |()| {
        params.to_string()
    })?;
    let made = findings.take("circuit", host.make(params).await, recorded)?;
    // No refusal, but what a node would show with the plugin.
    for lint in made.recording.circuit.lints() {
        findings.warn(&lint);
    }
    if let Some(lint) = accumulator::in_code(made.recording.circuit.circuit(), host.bytes()) {
        findings.warn(&lint);
    }
    let prepared = &made.prepared;
    if prepared.report.contract.is_none() && prepared.report.setup.is_none() {
        findings.key_digest = Some(prepared.key_digest.clone());
    }
    let by_circuit = || format!("{}{}", pin::CIRCUIT, made.recording.circuit.digest());
    findings.pin = Some(findings.key_digest.clone().unwrap_or_else(by_circuit));
    match &prepared.report.contract {
        None => findings.take("keys", Ok(()), |()| {
            let (bytes, millis) = (prepared.proof_bytes, made.took.as_millis());
            format!(
                "proofs have {bytes} bytes; key {} in {millis} ms; stock halo2's has the SHA-256 \
                 {}",
                prepared.key_digest, prepared.pinned_sha256
            )
        }),
        Some(cost) => findings.take(CONTRACT, check_contract(cost.code_bytes, cost.code_bytes_max), |()| {
            format!(
                "about {} bytes of code, of at most {}; a call has {} bytes and takes about {} gas",
                cost.code_bytes, cost.code_bytes_max, cost.calldata_bytes, cost.gas
            )
        }),
    };
    if let Err(problem) = host.check_provable(&made.recording).await {
        findings.take(INPUTS, Err(problem), |()| String::new())?;
    }
    findings.take("determinism", again, |()| {
        "two descriptions and two recordings are equal".to_owned()
    })?;
    Some(described)
}

fn same<T: PartialEq + ?Sized>(first: &T, again: &T, what: &str) -> Answer<()> {
    if first == again {
        Ok(())
    } else {
        Err(nondeterministic(what))
    }
}

/// JSON pointers to the integers of a schema that are wider than a JSON number.
fn wide_integers(schema: &Value) -> Vec<String> {
    let mut found = Vec::new();
    let mut open = vec![(String::new(), schema)];
    while let Some((place, value)) = open.pop() {
        if let Some("uint128" | "int128") = value["format"].as_str() {
            found.push(place.clone());
        }
        match value {
            Value::Object(fields) => open.extend(
                fields
                    .iter()
                    .map(|(name, value)| (format!("{place}/{name}"), value)),
            ),
            Value::Array(items) => open.extend(
                items
                    .iter()
                    .enumerate()
                    .map(|(at, value)| (format!("{place}/{at}"), value)),
            ),
            _ => {}
        }
    }
    found.sort();
    found
}

fn scanned(report: &ScanReport) -> String {
    let limits = aureole_runtime::Limits::default();
    let imports = match &report.imports[..] {
        [] => "none".to_owned(),
        names => names.join(", "),
    };
    format!(
        "{} of {} bytes, contract {}, {} functions, imports: {imports}",
        report.bytes, limits.component_bytes, report.contract, report.functions
    )
}

fn recorded(made: &KeyedCircuit) -> String {
    let shape = made.recording.circuit.shape();
    let inputs: Vec<String> = made
        .recording
        .circuit
        .circuit()
        .public_inputs
        .iter()
        .map(|input| format!("{} ({} rows)", input.name, input.rows))
        .collect();
    format!(
        "k = {}, {} of {} rows used, {} advice columns, degree {}, public: {}",
        shape.k,
        shape.rows_used,
        shape.rows_usable,
        shape.advice_columns,
        shape.degree,
        if inputs.is_empty() {
            "nothing".to_owned()
        } else {
            inputs.join(", ")
        }
    )
}

// === impl Findings ===

impl Findings {
    /// Notes a step; its result, unless it was refused.
    fn take<T>(
        &mut self,
        step: &'static str,
        answer: Answer<T>,
        detail: impl FnOnce(&T) -> String,
    ) -> Option<T> {
        match answer {
            Ok(value) => {
                let detail = detail(&value);
                self.steps.push(Finding {
                    step,
                    ok: true,
                    detail,
                    code: None,
                    path: None,
                });
                Some(value)
            }
            Err(Problem {
                code, detail, path, ..
            }) => {
                self.steps.push(Finding {
                    step,
                    ok: false,
                    detail,
                    code: Some(code),
                    path,
                });
                None
            }
        }
    }

    /// Notes what is odd and accepted.
    fn warn(&mut self, lint: &Lint) {
        self.steps.push(Finding {
            step: "lint",
            ok: true,
            detail: format!("{}: {}", lint.item, lint.detail),
            code: Some(lint.code.to_owned()),
            path: None,
        });
    }

    fn note_pin(&mut self, outcome: Outcome) {
        let (ok, detail) = match outcome {
            Outcome::Holds(detail) => (true, detail),
            Outcome::Differs(detail) => (false, detail),
        };
        self.steps.push(Finding {
            step: PIN,
            ok,
            detail,
            code: None,
            path: None,
        });
    }

    /// Whether no step was refused.
    pub(super) fn ok(&self) -> bool {
        self.steps.iter().all(|finding| finding.ok)
    }

    /// Whether contracts on Ethereum are to verify the plugin's proofs.
    pub(super) fn is_for_evm(&self) -> bool {
        self.steps.iter().any(|finding| finding.step == CONTRACT)
    }

    /// The result in one line.
    pub(super) fn verdict(&self) -> &'static str {
        match self.steps.iter().find(|finding| !finding.ok) {
            None if self.is_for_evm() => {
                "a node with default limits takes it, and a contract can verify its proofs"
            }
            None => "a node with default limits takes it",
            Some(finding) if finding.step == CONTRACT => "Ethereum refuses its contract",
            Some(finding) if finding.step == INPUTS => {
                "a node takes it, and no input of it can be proved"
            }
            Some(finding) if finding.step == LAYOUTS => {
                "a node takes it, but its key is that of another circuit"
            }
            Some(finding) if finding.step == PIN => {
                "a node takes it, but its key is not the pinned one"
            }
            Some(_) => "a node with default limits refuses it",
        }
    }

    /// The refusal that ended the list, and what to do about it.
    pub(super) fn refusal(&self) -> String {
        let refused = self.steps.iter().find(|finding| !finding.ok);
        refused.map_or_else(
            String::new,
            |Finding {
                 step,
                 detail,
                 code,
                 path,
                 ..
             }| {
                let code = code.as_deref().unwrap_or_default();
                let place = path
                    .as_deref()
                    .filter(|path| !path.is_empty())
                    .map(|path| format!(" at {path}"))
                    .unwrap_or_default();
                let remedy = print::cure(code, detail)
                    .map(|cure| format!("; what to do: {cure}"))
                    .unwrap_or_default();
                let verdict = match *step {
                    INPUTS => "no input of the plugin can be proved",
                    _ => "a node would refuse the plugin",
                };
                format!("{verdict}: {code}{place}: {detail}{remedy}")
            },
        )
    }

    /// Prints a line a step, and what to do about a refusal.
    pub(super) fn print(&self) {
        for Finding {
            step,
            ok,
            detail,
            code,
            path,
        } in &self.steps
        {
            let word = match (*ok, code) {
                (false, _) => "REFUSED",
                (true, Some(_)) => "warning",
                (true, None) => "ok",
            };
            let place = path
                .as_deref()
                .filter(|path| !path.is_empty())
                .map(|path| format!(" at {path}"))
                .unwrap_or_default();
            let code = code
                .as_deref()
                .map(|code| format!("{code}{place}: "))
                .unwrap_or_default();
            print::line(format_args!("  {word:<8} {step:<12} {code}{detail}"));
        }
        let cure = |it: &Finding| print::cure(it.code.as_deref()?, &it.detail);
        for cure in self.steps.iter().filter_map(cure) {
            print::line(format_args!("           what to do: {cure}"));
        }
    }
}

#[cfg(test)]
mod tests {
    //! Tests of the printed report. The checks themselves are tested in `tests/tests/kit`.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    #[test]
    fn integers_that_no_json_number_holds_are_found_wherever_they_stand() {
        let integer = |format: &str| json!({"type": "integer", "format": format});
        let schema = json!({
            "properties": {"amount": integer("uint128"), "count": integer("uint64")},
            "$defs": {"Pair": {"prefixItems": [integer("uint8"), integer("int128")]}},
        });
        assert_eq!(
            wide_integers(&schema),
            ["/$defs/Pair/prefixItems/1", "/properties/amount"]
        );
    }

    #[test]
    fn answers_that_differ_are_refused_as_nondeterministic() {
        let mut findings = Findings::default();
        findings.take("determinism", same("one", "other", "circuits"), |()| {
            String::new()
        });
        assert!(!findings.ok());
        let finding = findings.steps.first().unwrap();
        assert_eq!(finding.code.as_deref(), Some("plugin.nondeterministic"));
        assert!(finding.detail.contains("different circuits"));
    }
}
