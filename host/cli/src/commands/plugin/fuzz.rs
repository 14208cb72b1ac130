//! `aureole plugin fuzz`: looks for missing constraints, and fails on a finding that the author has not accepted.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::ensure;
use aureole_audit::{Finding, Report};
use aureole_ir::Witness;
use clap::Args;
use serde::Serialize;
use serde_json::Value;

use super::audit::forged::Evidence;
use super::audit::{self, AuditFile, Auditor, merged};
use super::examples::{self, Example};
use super::source::Source;
use crate::commands::recorded::Recorded;
use crate::context::Context;
use crate::files;
use crate::print;
use crate::workbench::Purpose;

/// Look for missing constraints around the witnesses of good inputs.
///
/// It reports equal cells that lack a copy constraint, gates that are off, and changes of the
/// witness that still satisfy the circuit. It also tries to forge a proof: of a second result, of an
/// input that the plugin refuses, and of each impossible example. It exits with 1 if it finds something that `audit.toml`
/// does not accept, if it does not finish, or if its solver cannot start. That file and the examples lie in
/// the crate's folder, or for a component's file in --examples. Many mistakes cannot be found this way.
#[derive(Debug, Args)]
pub(crate) struct Fuzz {
    #[command(flatten)]
    source: Source,
    /// Folder of the crate with the examples and `audit.toml`, where PATH is a component's file
    #[arg(long, value_name = "DIR", default_value = ".")]
    examples: PathBuf,
    /// JSON file with an input that satisfies the circuit, in place of the plugin's examples; `-`
    /// reads standard input
    #[arg(long, value_name = "FILE")]
    input: Option<PathBuf>,
    /// JSON file with the circuit's parameters, in place of the plugin's defaults
    #[arg(long, value_name = "FILE", requires = "input")]
    params: Option<PathBuf>,
    /// A finding that is known and meant, by words of its first line; may be repeated
    #[arg(long, value_name = "WORDS")]
    accept: Vec<String>,
    /// Why those findings are harmless. This writes them into `audit.toml`, so later runs accept them too
    #[arg(long, value_name = "TEXT", requires = "accept")]
    reason: Option<String>,
    /// Write each region's number of free cells into `audit.toml`. A later run fails if one has grown.
    /// Without --input, also remove the accepted findings that are gone
    #[arg(long)]
    save: bool,
    #[command(flatten)]
    evidence: Evidence,
    /// Seconds for each input. The solver uses all of them for a hard question, and the command fails if it could not ask each
    #[arg(long, value_name = "SECONDS")]
    time: Option<u64>,
    /// How many field elements an honest prover chooses freely. Ways to move witness and public
    /// inputs together without breaking anything are counted as well, and more of them than that
    /// are reported: a value that was witnessed twice is one
    #[arg(long, value_name = "N", requires = "input")]
    free: Option<u64>,
}

/// The answer.
#[derive(Debug, Serialize)]
struct Answer {
    plugin: String,
    /// The run fails: it has an open finding or too many directions, or it is unfinished.
    suspicious: bool,
    #[serde(skip)]
    is_circom: bool,
    #[serde(flatten)]
    report: Report,
    /// Where it was asked for.
    freedom: Option<DegreesOfFreedom>,
}

/// In how many independent ways everything can be moved together.
#[derive(Debug, Serialize)]
struct DegreesOfFreedom {
    directions: u64,
    expected: u64,
    /// One cell for each direction.
    cells: Vec<String>,
}

/// Fuzzes; something suspicious is an answer with exit code 1.
pub(super) async fn run(context: &Context, options: &Fuzz) -> anyhow::Result<ExitCode> {
    let folder = options.source.folder().unwrap_or(&options.examples);
    let mut file = AuditFile::read(folder)?;
    let (mut recorded, circuits) = open(context, options).await?;
    let (mut reports, mut freedom) = (Vec::new(), None);
    for (params, examples) in circuits {
        recorded.set_params(params.clone()).await?;
        let auditor = Auditor {
            context,
            host: &recorded.host,
            schemas: &recorded.schemas,
            description: recorded.description(),
            accepted: &file.accepted,
            time: options.time.map(Duration::from_secs),
            persists: true,
            reveal: options.evidence.reveal,
            folder: &options.examples,
        };
        auditor
            .check_layouts(&recorded.recording, &examples)
            .await?;
        reports.push((
            params,
            auditor.search(&recorded.recording, &examples).await?,
        ));
        if let (Some(expected), [example]) = (options.free, &*examples) {
            freedom =
                Some(count(&recorded, recorded.witness(&example.input).await?, expected).await?);
        }
    }
    if options.save || options.reason.is_some() {
        save(options, &mut file, &reports)?;
    }
    for (params, report) in &mut reports {
        file.accepted.apply(params, report);
    }
    let mut report = merged(reports.into_iter().map(|(_, report)| report));
    for finding in &mut report.findings {
        if options.reason.is_none()
            && finding.rule != "impossible"
            && options
                .accept
                .iter()
                .any(|words| finding.title.contains(words))
        {
            finding
                .accepted
                .get_or_insert_with(|| "--accept names it".to_owned());
        }
    }
    // One input shows only some of the findings.
    if options.input.is_none() {
        report.notes.extend(file.accepted.unused(&report));
    }
    options
        .evidence
        .write(context, &recorded.host, &report)
        .await?;
    let answer = Answer {
        plugin: recorded.label(),
        is_circom: audit::is_from_circom(recorded.description()),
        suspicious: !report.passes()
            || freedom
                .as_ref()
                .is_some_and(|it| it.directions > it.expected),
        report,
        freedom,
    };
    print::result(context.output, &answer, show)?;
    Ok(if answer.suspicious {
        ExitCode::FAILURE
    } else {
        ExitCode::SUCCESS
    })
}

/// Opens the plugin, and reads the given input, or else all the examples of the folder and of the plugin.
async fn open(
    context: &Context,
    options: &Fuzz,
) -> anyhow::Result<(Recorded, Vec<(Value, Vec<Example>)>)> {
    let mut all = match &options.input {
        Some(file) => {
            let params = options.params.as_deref().map(files::json).transpose()?;
            vec![Example::of_file(file, params)?]
        }
        None => audit::examples_in(options.source.folder().unwrap_or(&options.examples))?,
    };
    let params = all.first().and_then(|it| it.params.clone());
    let recorded =
        Recorded::record(context, options.source.component()?, params, Purpose::Trial).await?;
    if options.input.is_none() {
        all.extend(examples::of_plugin(recorded.description()));
    }
    ensure!(
        !all.is_empty(),
        "the plugin has no example that gives a proof: give --input FILE"
    );
    let circuits = audit::by_params(all, recorded.description())?;
    Ok((recorded, circuits))
}

/// Writes the accepted findings and the numbers of free cells. Only `--save` replaces numbers that the file has.
fn save(options: &Fuzz, file: &mut AuditFile, reports: &[(Value, Report)]) -> anyhow::Result<()> {
    let all = merged(reports.iter().map(|(_, report)| report.clone()));
    ensure!(
        all.finished,
        "the search is unfinished, so audit.toml stays as it is: raise --time, or leave it out"
    );
    if options.save && options.input.is_none() {
        file.drop_unused(&all);
    }
    if let Some(reason) = &options.reason {
        for words in &options.accept {
            let mut named = all
                .findings
                .iter()
                .filter(|it| it.title.contains(words) && it.rule != "impossible")
                .peekable();
            ensure!(
                named.peek().is_some(),
                "no finding has {words:?} in its first line, so audit.toml stays as it is. To accept a higher number \
                 of free cells, use --save"
            );
            named.try_for_each(|finding| file.accept(finding, reason))?;
        }
    }
    for (params, report) in reports {
        if options.save || file.accepted.key_of(params).is_none() {
            file.set_free_cells(params, report)?;
        }
    }
    file.write()
}

#[cfg(not(feature = "audit"))]
async fn count(_: &Recorded, _: Witness, _: u64) -> anyhow::Result<DegreesOfFreedom> {
    anyhow::bail!("this program was built without `--free`: build it with its default features")
}

#[cfg(feature = "audit")]
async fn count(
    recorded: &Recorded,
    witness: Witness,
    expected: u64,
) -> anyhow::Result<DegreesOfFreedom> {
    let circuit = recorded.recording.circuit.clone();
    let count = match circuit.circuit().field {
        aureole_ir::Field::Bls12381Scalar => aureole_audit::freedom_over::<bls12_381::Scalar>,
        _ => aureole_audit::freedom,
    };
    let counted = tokio::task::spawn_blocking(move || count(circuit.circuit(), &witness)).await??;
    let regions = &recorded.annotations().await?.regions;
    let cells = counted.free_cells.iter().map(|cell| {
        let name = format!(
            "{} row {}",
            aureole_draw::column_name(cell.column),
            cell.row
        );
        let around = regions.iter().find(|region| {
            let rows = region.first_row..region.first_row.saturating_add(region.rows);
            rows.contains(&cell.row) && region.columns.contains(&cell.column)
        });
        around.map_or(name.clone(), |region| {
            format!("{name} in '{}'", region.name)
        })
    });
    Ok(DegreesOfFreedom {
        directions: counted.directions as u64,
        expected,
        cells: cells.collect(),
    })
}

fn show(answer: &Answer) {
    let (report, counts) = (&answer.report, answer.report.counts);
    let (not_searched, findings): (Vec<_>, Vec<_>) =
        (report.findings.iter()).partition(|finding| finding.rule == Finding::NOT_SEARCHED);
    for finding in &not_searched {
        print::line(format_args!("{}: {finding}", finding.mark()));
    }
    let padding = if answer.is_circom {
        String::new()
    } else {
        format!(", {} cells are padding", counts.padding)
    };
    print::line(format_args!(
        "{}: {} changes to {} values; {} more are pinned by a public input or a constant{padding}",
        answer.plugin, counts.changes, counts.values, counts.pinned
    ));
    if !report.free_cells.is_empty() && !answer.is_circom {
        let regions = report
            .free_cells
            .iter()
            .map(|(region, count)| format!("{count} in '{region}'"));
        print::line(format_args!(
            "free cells: {}",
            print::foreign(Vec::from_iter(regions).join(", "))
        ));
    }
    for note in &report.notes {
        print::line(format_args!("note: {}", print::foreign(note)));
    }
    for finding in findings {
        print::line(format_args!("{}: {finding}", finding.mark()));
    }
    for judgement in report.judgements() {
        let (name, detail) = (
            print::foreign(&judgement.example),
            print::foreign(&judgement.detail),
        );
        print::line(format_args!("impossible example `{name}`: {detail}"));
    }
    if report
        .open()
        .any(|it| !["more_free_cells", "impossible"].contains(&it.rule))
    {
        print::line(
            "To accept a harmless finding, add --accept WORDS --reason TEXT, with words of its first line.",
        );
    }
    if !report.finished {
        let unfinished = match counts.unseen {
            0 => "the search for a forged proof did not end".to_owned(),
            unseen => format!("{unseen} values were not reached"),
        };
        print::line(format_args!(
            "UNFINISHED: {unfinished} within the time limit: raise --time, or leave it out"
        ));
    }
    if let Some(freedom) = &answer.freedom {
        let suspicious = freedom.directions > freedom.expected;
        print::line(format_args!(
            "{}{} directions are free, {} expected: {}",
            if suspicious { "SUSPICIOUS: " } else { "" },
            freedom.directions,
            freedom.expected,
            freedom.cells.join(", ")
        ));
    }
    if !answer.suspicious {
        let has_open_example = report
            .judgements()
            .iter()
            .any(|it| it.verdict == aureole_audit::Verdict::NotForged);
        print::line(match not_searched.is_empty() {
            true if report.undecided || has_open_example => {
                "undecided: the solver gave up a question, and the other rules found nothing; --time SECONDS lets it try longer"
            }
            true => {
                "nothing suspicious around these inputs; this search does not find every missing constraint"
            }
            false => {
                "the solver did not run, which is accepted; the other rules found nothing suspicious"
            }
        });
    }
}
