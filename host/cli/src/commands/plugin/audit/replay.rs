//! Lets circom's own code evaluate each `assert` on the signals of a forged witness.
//!
//! A plugin cannot do that: it lacks the signals that its translation has replaced by sums. So a second one is built
//! from circom's output in the author's folder, when the first forgery needs it.

use std::cell::LazyCell;
use std::path::PathBuf;

use aureole_audit::Replayed;
use aureole_circom::WIRES_INPUT;
use aureole_ir::{FieldElement, Witness};
use serde_json::Value;
use tokio::runtime::Handle;

use super::{Auditor, sources::Sources};
use crate::commands::plugin::build::circom::{ReplayPlugin, for_replays, is_much_older};
use crate::commands::plugin::circom_files;
use crate::host::{Recording, secret};

/// Its calls block, so they must be made inside `block_in_place`.
pub(super) fn judge<'a>(
    auditor: &'a Auditor<'_>,
    recording: &'a Recording,
    sources: &'a Sources,
) -> impl Fn(&str, &Witness) -> Replayed + 'a {
    let plugin = LazyCell::new(|| {
        // An `assert` changes no constraint, so only its age shows that an output lacks the newest one.
        let is_current = |r1cs: &PathBuf| {
            let mut files = sources.files_with_asserts();
            files.all(|source| is_much_older(r1cs, source).is_ok_and(|is_older| !is_older))
        };
        circom_files::below(auditor.folder, "r1cs")
            .filter(is_current)
            .find_map(|r1cs| {
                let built = for_replays(&r1cs, &auditor.description.summary, &recording.circuit);
                Handle::current().block_on(built).ok()
            })
    });
    move |input, witness| {
        let plugin = (*plugin).as_ref();
        let replayed = plugin.and_then(|it| replay(it, recording, sources, input, witness));
        replayed.unwrap_or(Replayed::Unknown)
    }
}

fn replay(
    plugin: &ReplayPlugin,
    recording: &Recording,
    sources: &Sources,
    input: &str,
    witness: &Witness,
) -> Option<Replayed> {
    // A forged witness has the same number of rows in each column.
    let (cells, rows) = (
        witness.advice_values.as_chunks().0,
        *witness.advice_rows.first()?,
    );
    let cell = |column, row| FieldElement(cells[column as usize * rows as usize + row as usize]);
    let wires = aureole_circom_check::wires(&plugin.r1cs, &plugin.certificate, &cell).ok()?;
    let mut input: serde_json::Map<String, Value> = serde_json::from_str(input).ok()?;
    let wires = wires.into_iter().map(|it| Value::from(it.to_hex()));
    input.insert(WIRES_INPUT.to_owned(), wires.collect());

    let input = secret(&input.into());
    let run = aureole_worker_engine::quietly(plugin.host.witness(recording, &input));
    let Err(problem) = Handle::current().block_on(run) else {
        return Some(Replayed::Passes);
    };
    // All constraints hold, so a failure in any other line means that the replay missed a signal.
    let (template, line) = failed_line(&problem.detail)?;
    let file = sources.file_with_assert(template, line)?;
    Some(Replayed::FailsAt(format!("{}:{line}", file.display())))
}

/// circom writes `Error in template Divide_3 line: 12`, and then the same for each caller.
fn failed_line(message: &str) -> Option<(&str, usize)> {
    let (instance, rest) = message.split_once(" template ")?.1.split_once(" line: ")?;
    let digits = rest.split(|it: char| !it.is_ascii_digit()).next()?;
    Some((instance.rsplit_once('_')?.0, digits.parse().ok()?))
}
