//! A short search for missing constraints in each example that gave a proof. It only warns.

use std::time::Duration;

use aureole_audit::Report;

use super::Bench;
use crate::commands::Context;
use crate::commands::plugin::audit::{AuditFile, Auditor, merged};

/// The time for each example. It suffices for a million cells, and an author runs the test after each edit.
const TIME: Duration = Duration::from_secs(5);

/// The report for all examples, if one gave a proof, and its warnings.
pub(super) async fn search(
    context: &Context,
    bench: &Bench,
    file: &AuditFile,
) -> (Option<Report>, Vec<String>) {
    let auditor = Auditor {
        context,
        host: &bench.host,
        time: Some(TIME),
        reveal: false,
    };
    let (mut reports, mut warnings) = (Vec::new(), Vec::new());
    for (recording, samples) in bench
        .circuits
        .values()
        .filter(|(_, samples)| !samples.is_empty())
    {
        let inputs = Vec::from_iter(samples.iter().map(|sample| sample.input.clone()));
        let mut report = auditor
            .search(recording, &inputs)
            .await
            .unwrap_or_else(|error| {
                warnings.push(format!(
                    "the search for missing constraints failed: {error:#}"
                ));
                Report::default()
            });
        file.accepted.apply(&recording.params, &mut report);
        reports.push(report);
    }
    let report = (!reports.is_empty()).then(|| merged(reports));
    warnings.extend(
        report
            .iter()
            .flat_map(Report::open)
            .map(ToString::to_string),
    );
    if report.as_ref().is_some_and(|report| !report.finished) {
        warnings.push("the search for missing constraints is unfinished: `aureole plugin fuzz` runs it to the end".to_owned());
    }
    (report, warnings)
}

/// What the test's last line adds about the search.
pub(super) fn summary(report: &Report) -> &'static str {
    match report.open().next() {
        Some(_) => {
            ", but the circuit may lack a constraint: mend it, or accept the warning with `aureole plugin fuzz`"
        }
        None if report.finished => "",
        None => ", but the search for missing constraints is unfinished",
    }
}
