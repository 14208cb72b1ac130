//! A short search for missing constraints in each example that gave a proof, and the verdicts on the impossible
//! examples. A forged proof or a failed search fails the test, and other findings are warnings.

use aureole_audit::{Finding, Report, Verdict};

use super::{Bench, Outcome};
use crate::commands::plugin::audit::{AuditFile, Auditor, SHORT_TIME, merged};
use crate::commands::plugin::examples::{self, Example};
use crate::context::Context;
use crate::print;

/// The report for all examples, if there was one to search, its warnings, and whether the test fails.
pub(super) async fn search(
    context: &Context,
    bench: &Bench,
    (file, reveal): (&AuditFile, bool),
    examples: &[Example],
    outcomes: &mut [Outcome],
) -> (Option<Report>, Vec<String>, bool) {
    let auditor = Auditor {
        context,
        host: &bench.host,
        schemas: &bench.schemas,
        description: &bench.description,
        accepted: &file.accepted,
        time: Some(SHORT_TIME),
        persists: false,
        reveal,
        folder: file.folder(),
    };
    let (mut reports, mut warnings) = (Vec::new(), Vec::new());
    let mut fails = false;
    for (key, (recording, samples)) in &bench.circuits {
        let impossible = bench.impossible.get(key).map_or(&[][..], Vec::as_slice);
        let positions = samples.iter().map(|it| &it.example).chain(impossible);
        let mut searched = Vec::from_iter(positions.map(|at| examples[*at].clone()));
        if searched.is_empty() {
            continue;
        }
        // An input that the plugin refuses takes its cells from a good one.
        if samples.is_empty()
            && Some(&recording.params) == bench.description.default_params.as_ref()
        {
            searched.extend(examples::of_plugin(&bench.description));
        }
        let mut report = auditor
            .search(recording, &searched)
            .await
            .unwrap_or_else(|error| {
                fails = true;
                warnings.push(format!(
                    "the search for missing constraints failed: {error:#}"
                ));
                Report::default()
            });
        file.accepted.apply(&recording.params, &mut report);
        // Before the merge, in which a finding with more places replaces one with a forgery.
        fails |= report.open().any(|it| it.forgery().is_some());
        let mut forged = report.findings.iter().filter(|it| it.rule == "impossible");
        for (at, judgement) in impossible.iter().zip(report.judgements()) {
            let outcome = &mut outcomes[*at];
            (outcome.verdict, outcome.came_out) =
                (Some(judgement.verdict), print::foreign(&judgement.detail));
            match judgement.verdict {
                verdict if verdict.passes() => (outcome.ok, outcome.expected) = (true, None),
                Verdict::Forged => outcome.cells = forged.next().map(ToString::to_string),
                _ => {}
            }
        }
        reports.push(report);
    }
    let report = (!reports.is_empty()).then(|| merged(reports));
    if let Some(report) = &report {
        let open = report.open().filter(|it| it.rule != "impossible");
        warnings.extend(open.map(ToString::to_string));
        warnings.extend(file.accepted.unused(report).iter().map(print::foreign));
    }
    if report.as_ref().is_some_and(|report| !report.finished) {
        warnings.push("the search for missing constraints is unfinished: `aureole plugin fuzz` runs it to the end".to_owned());
    }
    (report, warnings, fails)
}

/// What the test's last line adds about the search.
pub(super) fn summary(report: &Report) -> &'static str {
    match report.open().next() {
        _ if report
            .open()
            .any(|it| it.rule == "impossible" || it.forgery().is_some()) =>
        {
            ", and a proof can be forged: --forge DIR writes it"
        }
        Some(first) if first.rule == Finding::NOT_SEARCHED => {
            ", but the search for a forged proof did not run: see the warning's cure"
        }
        Some(_) => {
            ", but the circuit may lack a constraint: mend it, or accept the warning with `aureole plugin fuzz`"
        }
        None if report.finished && report.undecided => {
            "; the search for a forged proof is undecided"
        }
        None if report.finished => "",
        None => ", but the search for missing constraints is unfinished",
    }
}
