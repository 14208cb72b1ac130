//! Puts a report into the words of circom: signals, templates and lines in place of cells.

use aureole_audit::{Finding, FoundCell, Report};

use super::{Auditor, sources::Sources};
use crate::host::Recording;

/// The rules that suspect a value without a forged proof.
const SUSPICIONS: [&str; 7] = [
    "apart", "untied", "small", "free", "together", "unread", "gate_off",
];

/// A cell's name, as the plugin gives it.
#[derive(Clone, Copy)]
pub(super) struct Signal<'a> {
    /// Its path from the main component, or for an input its JSON pointer.
    pub(super) name: &'a str,
    template: Option<&'a str>,
}

impl<'a> Signal<'a> {
    pub(super) fn of(name: &'a str) -> Self {
        match name
            .strip_suffix(')')
            .and_then(|it| it.rsplit_once(" (template "))
        {
            Some((name, template)) => Self {
                name,
                template: Some(template),
            },
            None => Self {
                name,
                template: None,
            },
        }
    }

    fn line(self, sources: &Sources) -> Option<super::sources::Line<'_>> {
        sources.line(self.template?, self.name)
    }
}

fn is_input(cell: &FoundCell) -> bool {
    cell.name.as_ref().is_some_and(|name| name.starts_with('/'))
}

/// Rewrites the findings around so many good examples.
pub(super) async fn translate(
    auditor: &Auditor<'_>,
    recording: &Recording,
    sources: &Sources,
    good: usize,
    report: &mut Report,
) {
    // A prover may choose the input, so a suspicion that moves it means nothing while the result is unique.
    if report.with_one_result == good {
        report.findings.retain(|finding| {
            let moves_inputs = finding
                .places
                .iter()
                .all(|cells| cells.iter().any(is_input));
            // Two equal values may be a forgotten `===`, and the search has judged those itself.
            let is_about_equals = ["apart", "untied"].contains(&finding.rule);
            let is_harmless =
                SUSPICIONS.contains(&finding.rule) && !is_about_equals && moves_inputs;
            !is_harmless || finding.forgery().is_some()
        });
    }
    for finding in &mut report.findings {
        if let Some(forgery) = finding
            .forgery()
            .filter(|_| ["second_result", "unchecked_value", "impossible"].contains(&finding.rule))
        {
            let cells = forgery.differing_cells().to_vec();
            let names = auditor
                .host
                .cell_names(recording, &cells)
                .await
                .unwrap_or_default();
            begin_with_hint(finding, cells.into_iter().zip(names), sources);
        }
        rewrite(finding, sources);
    }
}

/// Of the signals that a forgery changes, one that the author assigns with `<--` is the cause, and the others follow.
fn begin_with_hint(
    finding: &mut Finding,
    mut differing: impl Iterator<Item = ((u32, u32), String)>,
    sources: &Sources,
) {
    let is_own_hint = |name: &str| {
        Signal::of(name)
            .line(sources)
            .is_some_and(|line| line.is_hint && !line.is_in_library)
    };
    let Some(cells) = finding.places.first_mut() else {
        return;
    };
    let Some(first) = cells
        .first()
        .filter(|cell| !cell.name.as_deref().is_some_and(is_own_hint))
    else {
        return;
    };
    if let Some(((column, row), name)) = differing.find(|(_, name)| is_own_hint(name)) {
        let mut cause = first.clone();
        (cause.kind, cause.column, cause.row, cause.name) = ("advice", column, row, Some(name));
        (cause.region, cause.offset, cause.value) = (None, None, None);
        finding.title = finding
            .title
            .replacen(&first.to_string(), &cause.to_string(), 1);
        cells.retain(|cell| cell.name != cause.name);
        cells.insert(0, cause);
    }
}

fn rewrite(finding: &mut Finding, sources: &Sources) {
    let mut is_hint = None;
    for cell in finding.places.iter_mut().flatten() {
        let given = cell.name.clone().unwrap_or_default();
        let signal = Signal::of(&given);
        let line = signal.line(sources);
        is_hint.get_or_insert(line.as_ref().is_some_and(|line| line.is_hint));
        let (words, source) = match (signal.name, signal.template, line) {
            ("", ..) => (
                "a sum of signals".to_owned(),
                format!(
                    "a sum of signals in {}",
                    cell.region.as_deref().unwrap_or("the circuit")
                ),
            ),
            (name, Some(template), Some(line)) => (
                format!("`{name}` in {template}"),
                format!(
                    "template {template}, {}:{}",
                    line.file.display(),
                    line.number
                ),
            ),
            (name, Some(template), None) => (
                format!("`{name}` in {template}"),
                format!("template {template}"),
            ),
            (name, ..) if is_input(cell) => (format!("the input `{name}`"), "an input".to_owned()),
            (name, ..) if cell.kind == "instance" => {
                (format!("`{name}`"), "a public signal".to_owned())
            }
            (name, ..) => (format!("`{name}`"), "a signal".to_owned()),
        };
        finding.title = finding.title.replacen(&cell.to_string(), &words, 1);
        (cell.name, cell.source) = (
            Some(signal.name.to_owned()).filter(|it| !it.is_empty()),
            Some(source),
        );
    }
    // There is one gate, and the author has not written it.
    finding.readers.clear();
    finding.why = finding
        .why
        .replace("these cells", "these signals")
        .replace("gate or lookup that is on", "constraint");
    finding.title = finding
        .title
        .replace("the cells that hold", "the signals that hold")
        .replace("the input's cells", "the input's signals")
        .replace(" advice cells", " values");
    finding.cure = match finding.rule {
        "unbound" => "compute an output with `<==`, and use each public input in a constraint",
        "impossible" => "add a `===` or a range check that rules the example out",
        Finding::NOT_SEARCHED if finding.region.starts_with('/') => {
            "compile with `--O1`, and give an input whose numbers are all different"
        }
        rule if rule != "second_result" && !SUSPICIONS.contains(&rule) => finding.cure,
        _ if is_hint == Some(true) => {
            "write `<==` in place of `<--`, or add a `===` or a range check that leaves the signal only one value"
        }
        _ => "add a `===` or a range check that leaves the signal only one value",
    };
}
