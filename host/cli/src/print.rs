//! Prints results as text, or as one JSON document on standard output.
//!
//! With `--output json`, only [`result`], [`json_part`] and [`announcement`] reach standard output. Any line of text
//! goes to standard error then, so no command can spoil its document.
//!
//! The reader may close the output early (`aureole plugin list | head -1`). Then a command ends
//! silently, and a node keeps running.

mod admin;
mod advice;
mod cures;

use std::fmt::Display;
use std::io::{self, Write as _};
use std::sync::atomic::{AtomicBool, Ordering};

use aureole_client::codes::access;
use aureole_client::{Problem, rest};
use serde::Serialize;
use serde_json::{Value, json};

pub(crate) use self::admin::{audit, bill, key, me, tenant, usage};
pub(crate) use self::advice::{with_commands, without_retries};
pub(crate) use self::cures::cure;
use crate::order::InputOrder;
use crate::output::Output;

/// The exit status of a command whose reader went: 128 and the number of SIGPIPE, as a shell shows a
/// command that the signal ended.
const READER_GONE: i32 = 141;

/// The exit status of a command whose output cannot be written: `EX_IOERR`.
const NOT_WRITTEN: i32 = 74;

/// How this program is given a key: the table of codes speaks of requests.
const SHOW_A_KEY: &str = "Give the file with the key in --key-file or AUREOLE_KEY_FILE, or the \
     key itself in AUREOLE_KEY. `aureole dev` stores its first key in .aureole/admin.key, in the \
     folder where it was started.";

/// The warning wherever a proof from `--unsafe-setup` is made, shown or judged.
pub(crate) const FORGEABLE: &str =
    "the node runs with --unsafe-setup: anybody can forge its proofs for Ethereum";

/// Whether standard output takes only JSON. Like the stream, this belongs to the whole process.
static ONLY_JSON: AtomicBool = AtomicBool::new(false);

/// Prints a line of a command's result, formatted.
macro_rules! say {
    ($($text:tt)*) => { line(format_args!($($text)*)) };
}

/// Sets what standard output takes from here on.
pub(crate) fn set_output(output: Output) {
    ONLY_JSON.store(output == Output::Json, Ordering::Relaxed);
}

/// Prints a result: as JSON, or with the function for people.
pub(crate) fn result<T: Serialize>(
    output: Output,
    value: &T,
    text: impl FnOnce(&T),
) -> anyhow::Result<()> {
    match output {
        Output::Json => exit_unless_written(out(serde_json::to_string(value)?)),
        Output::Text => text(value),
    }
    Ok(())
}

/// Prints a part of a JSON document that is too long to hold in memory. The last part ends the line.
pub(crate) fn json_part(text: impl Display) {
    exit_unless_written(write!(io::stdout(), "{}", escaped(text, LAYOUT)));
}

/// A document of the API, with the digest of its circuit's verifying key if the command knows that.
#[derive(Serialize)]
pub(crate) struct WithKey<T> {
    #[serde(flatten)]
    pub(crate) document: T,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) key_digest: Option<String>,
}

/// Prints a line of a command's result. If the reader has closed the output, the command ends here.
pub(crate) fn line(text: impl Display) {
    exit_unless_written(out_as_text(text));
}

fn exit_unless_written(written: io::Result<()>) {
    let Err(error) = written else {
        return;
    };
    if error.kind() == io::ErrorKind::BrokenPipe {
        std::process::exit(READER_GONE);
    }
    remark(format_args!(
        "error: standard output cannot be written: {error}"
    ));
    std::process::exit(NOT_WRITTEN);
}

/// Prints a node's messages. If the reader has closed the output, the node continues.
pub(crate) fn announce(text: impl Display) {
    let _ = out_as_text(text);
}

/// Announces a document: as JSON, or with the function for people.
pub(crate) fn announcement<T: Serialize>(
    output: Output,
    value: &T,
    text: impl FnOnce(&T),
) -> anyhow::Result<()> {
    match output {
        Output::Json => drop(out(serde_json::to_string(value)?)),
        Output::Text => text(value),
    }
    Ok(())
}

/// Prints a remark to standard error. Errors are ignored.
pub(crate) fn remark(text: impl Display) {
    let _ = writeln!(io::stderr(), "{}", escaped(text, LAYOUT));
}

/// Text from a bundle, a receipt or a file's name, which must stay within its line.
pub(crate) fn foreign(text: impl Display) -> String {
    escaped(text, &[])
}

/// The control characters that this program prints itself.
const LAYOUT: &[char] = &['\n', '\t'];

/// Escapes the characters that steer a terminal, except for `kept`. The escapes are JSON's, so a
/// document keeps its meaning.
fn escaped(text: impl Display, kept: &[char]) -> String {
    let mut plain = String::new();
    for character in text.to_string().chars() {
        if aureole_ir::unprintable(character) && !kept.contains(&character) {
            plain.push_str(&format!("\\u{:04x}", u32::from(character)));
        } else {
            plain.push(character);
        }
    }
    plain
}

fn out_as_text(text: impl Display) -> io::Result<()> {
    if ONLY_JSON.load(Ordering::Relaxed) {
        remark(text);
        return Ok(());
    }
    out(text)
}

fn out(text: impl Display) -> io::Result<()> {
    let mut stdout = io::stdout().lock();
    writeln!(stdout, "{}", escaped(text, LAYOUT))?;
    stdout.flush()
}

/// Prints what went wrong, with its causes, to standard error.
pub(crate) fn failure(output: Output, error: &anyhow::Error, is_for_author: bool) {
    let of_node = error.downcast_ref::<aureole_client::Error>();
    let problem = of_node
        .and_then(aureole_client::Error::problem)
        .or_else(|| error.downcast_ref());
    if output == Output::Json {
        remark(error_document(error, problem));
        return;
    }
    remark(with_commands(&format!("error: {error}")));
    let mut cause = error.source();
    while let Some(source) = cause {
        remark(with_commands(&format!("  because: {source}")));
        cause = source.source();
    }
    if let Some(problem) = problem
        && let Some(code) = aureole_client::codes::find(problem.code())
    {
        let what_to_do = match problem.is(access::UNAUTHENTICATED) {
            true => SHOW_A_KEY,
            false if of_node.is_none() => without_retries(code.what_to_do),
            false => code.what_to_do,
        };
        let cure = cures::own_cure(code.code, problem.detail()).filter(|_| is_for_author);
        let what_to_do = cure.unwrap_or(what_to_do);
        remark(with_commands(&format!("  what to do: {what_to_do}")));
    }
}

/// An error as JSON. Its `detail` begins with what the command adds to a problem, such as a file and a line.
fn error_document(error: &anyhow::Error, problem: Option<&Problem>) -> Value {
    let Some(problem) = problem else {
        return json!({"detail": format!("{error:#}")});
    };
    let added = error
        .chain()
        .take_while(|cause| !cause.is::<Problem>() && !cause.is::<aureole_client::Error>());
    let mut detail = Vec::from_iter(added.map(ToString::to_string));
    detail.push(problem.detail().to_owned());
    let mut document = json!(problem);
    document["detail"] = detail.join(": ").into();
    document
}

/// The warning wherever a proof depends on a ceremony that is not a known one.
pub(crate) fn trusted_ceremony(fingerprint: &str) -> String {
    let fingerprint = foreign(fingerprint);
    format!("its ceremony is not a known one: it was trusted by the fingerprint {fingerprint}")
}

/// A plugin in full.
pub(crate) fn plugin(plugin: &rest::Plugin) {
    say!("{}  {}", plugin.label(), state(plugin.state));
    fact("summary", plugin.summary.as_deref());
    fact("digest", Some(&plugin.digest));
    fact("size", Some(format!("{} bytes", plugin.bytes)));
    fact("signer", plugin.signer.as_ref());
    fact("backend", plugin.backend.as_deref());
    fact("circuit", plugin.default_circuit.as_deref());
    if plugin.default_circuit.is_none() && plugin.default_params.is_some() {
        fact(
            "circuit",
            Some(
                "prepared at its first use: the node lacked its ceremony's parameters at the upload",
            ),
        );
    }
    fact("defaults", plugin.default_params.as_ref());
    for input in &plugin.public_inputs {
        fact("public", Some(format!("{}: {}", input.name, input.summary)));
    }
    lints(&plugin.lints);
    fact("problem", plugin.problem.as_ref());
    for (name, schema) in [
        ("params", &plugin.params_schema),
        ("input", &plugin.input_schema),
    ] {
        if let Some(schema) = schema {
            say!("  {name} schema:");
            for line in serde_json::to_string_pretty(schema)
                .unwrap_or_default()
                .lines()
            {
                say!("    {line}");
            }
        }
    }
}

/// Plugins, a line each.
pub(crate) fn plugins(list: &rest::PluginList, defaults: &[String]) {
    if list.plugins.is_empty() {
        say!("no plugins; upload one with `aureole plugin upload FILE`");
    }
    for plugin in &list.plugins {
        let mark = match defaults.contains(&plugin.digest) {
            true => " (default)",
            false => "",
        };
        say!(
            "{:<24} {:<11} {}",
            plugin.label() + mark,
            state(plugin.state),
            plugin.summary.as_deref().unwrap_or_default()
        );
    }
}

/// A circuit in full.
pub(crate) fn circuit(circuit: &rest::Circuit) {
    say!("{}  {:?}", circuit.id, circuit.state);
    fact("plugin", circuit.plugin.as_deref());
    fact("params", Some(&circuit.params));
    fact("inputs", circuit.inputs);
    if let Some(shape) = &circuit.shape {
        fact(
            "size",
            Some(format!(
                "k = {}, {} of {} rows used",
                shape.k,
                shape.rows_used,
                1_u64 << shape.k.min(63)
            )),
        );
        fact(
            "columns",
            Some(format!(
                "{} advice, {} fixed, {} instance",
                shape.advice_columns, shape.fixed_columns, shape.instance_columns
            )),
        );
        fact("degree", Some(shape.degree));
    }
    let gates = circuit.gates.chunk_by(String::eq).map(|same| match same {
        [name, _, ..] => format!("{name} ({} times)", same.len()),
        _ => same.concat(),
    });
    fact(
        "gates",
        (!circuit.gates.is_empty()).then(|| Vec::from_iter(gates).join(", ")),
    );
    for input in &circuit.public_inputs {
        let (name, column, rows) = (&input.name, input.column, input.rows);
        fact(
            "public",
            Some(format!("{name}: column {column}, {rows} rows")),
        );
    }
    fact(
        "proof",
        circuit.proof_bytes.map(|bytes| format!("{bytes} bytes")),
    );
    fact("digest", circuit.circuit_digest.as_deref());
    fact("key", circuit.key_digest.as_deref());
    fact("backend", circuit.setup.as_ref().map(|it| &it.backend));
    fact("warning", circuit.is_forgeable().then_some(FORGEABLE));
    let trusted = aureole_client::ceremony::trusted(&circuit.params);
    fact("warning", trusted.as_deref().map(trusted_ceremony));
    lints(&circuit.lints);
    fact("problem", circuit.problem.as_ref());
}

/// A task in full, with the lines of its [statement](crate::statement).
pub(crate) fn task(task: &rest::Task, statement: &[String]) {
    say!("{}  {}", task.id, task.state);
    fact("plugin", task.plugin.as_deref());
    fact("circuit", task.circuit.as_deref());
    fact("submitted", Some(task.submitted_at));
    fact("deadline", task.deadline);
    fact("erased", task.erased_at);
    for (name, value) in &task.labels {
        fact("label", Some(foreign(format_args!("{name}={value}"))));
    }
    fact("stage", task.stage);
    fact("attempts", Some(task.attempts.len()));
    if let Some(timings) = &task.timings_ms {
        let stages = [
            ("queue", timings.queue),
            ("witness", timings.witness),
            ("check", timings.check),
            ("prove", timings.prove),
            ("verify", timings.verify),
            ("total", timings.total),
        ];
        let shown: Vec<String> = stages
            .into_iter()
            .filter_map(|(name, millis)| millis.map(|millis| format!("{name} {millis:.1} ms")))
            .collect();
        fact("times", Some(shown.join(", ")));
    }
    fact("processor", task.processor_ms.map(|ms| format!("{ms} ms")));
    fact("device", task.device.as_deref().map(foreign));
    statement.iter().for_each(line);
    if let Some(proof) = &task.proof {
        fact(
            "proof",
            Some(format!("{} bytes, sha256 {}", proof.bytes, proof.digest)),
        );
        fact("warning", proof.forgeable.then_some(FORGEABLE));
        fact(
            "warning",
            proof.trusted_ceremony.as_deref().map(trusted_ceremony),
        );
    }
    fact("error", task.error.as_ref());
}

/// The public inputs of each input of one proof.
pub(crate) fn together(inputs: &[rest::ProvedInput], order: &InputOrder) {
    for (index, input) in inputs.iter().enumerate() {
        for (name, elements) in order.sorted(&input.public_inputs) {
            let elements = elements.texts().join(", ");
            fact(
                &format!("input {index}"),
                Some(foreign(format_args!("{name} = {elements}"))),
            );
        }
    }
}

/// Why a task waits.
pub(crate) fn explanation(told: &rest::Explanation) {
    say!("{}  {}", told.task, told.state);
    fact("waits", Some(&told.summary));
    let more = if told.ahead_is_more { "more than " } else { "" };
    let place = |ahead| format!("{more}{ahead} before it, {} queued", told.queued);
    fact("place", told.ahead.map(place));
    let share = format!(
        "{} (weight {}, {} running)",
        told.tenant, told.weight, told.tenant_running
    );
    fact("tenant", Some(share));
    let estimate = &told.estimate;
    let takes = format!(
        "{} ms on {} thread{}, {} MiB ({})",
        estimate.duration_ms,
        estimate.threads,
        if estimate.threads == 1 { "" } else { "s" },
        estimate.memory_bytes >> 20,
        estimate.basis
    );
    fact("takes", Some(takes));
    let from_now = |millis: u64| format!("in {millis} ms");
    fact("starts", told.starts_in_ms.map(from_now));
    fact("done", told.ends_in_ms.map(from_now));
    fact("deadline", told.deadline);
}

/// Tasks of a page, a line each.
pub(crate) fn tasks(page: &rest::TaskPage) {
    for task in &page.tasks {
        let labels = task.labels.iter();
        let labels = labels.map(|(name, value)| foreign(format_args!("  {name}={value}")));
        let erased = task.erased_at.map(|_| "  (erased)".to_owned());
        say!(
            "{}  {}  {:<9}  {}{}",
            task.id,
            task.submitted_at,
            task.state,
            task.plugin.as_deref().unwrap_or_default(),
            String::from_iter(labels.chain(erased))
        );
    }
}

fn lints(lints: &[rest::Lint]) {
    for rest::Lint { code, item, detail } in lints {
        fact("warning", Some(format!("{code}: {item}: {detail}")));
    }
}

fn fact(name: &str, value: Option<impl Display>) {
    if let Some(value) = value {
        say!("  {name:<10} {value}");
    }
}

pub(crate) fn state(state: rest::PluginState) -> &'static str {
    match state {
        rest::PluginState::Inspecting => "inspecting",
        rest::PluginState::Ready => "ready",
        rest::PluginState::Rejected => "rejected",
        rest::PluginState::Retired => "retired",
    }
}

#[cfg(test)]
mod tests {
    //! Foreign text cannot steer a terminal.

    use serde_json::{Value, json};

    use super::{LAYOUT, escaped, foreign};

    const HOSTILE: &str = "é\r\nvalid\u{1b}[32m\u{9b}\u{7f}\u{202e}";

    #[test]
    fn foreign_text_stays_in_its_line() {
        assert_eq!(
            foreign(HOSTILE),
            r"é\u000d\u000avalid\u001b[32m\u009b\u007f\u202e"
        );
    }

    #[test]
    fn an_escaped_document_means_the_same() {
        let document = json!({ HOSTILE: [HOSTILE] });
        let printed = escaped(format!("{document:#}"), LAYOUT);
        assert!(!printed.contains(['\u{9b}', '\u{202e}']), "{printed}");
        assert_eq!(serde_json::from_str::<Value>(&printed).ok(), Some(document));
    }
}
