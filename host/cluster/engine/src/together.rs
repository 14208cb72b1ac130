//! One proof for many inputs.
//!
//! The number of inputs is a parameter of the circuit. [`mark`] puts it in front of the circuit's
//! parameters and of its canonical bytes, so the circuit's id and digest depend on it. The plugin
//! and the proof system never see the marker: the keys are those of a single proof, and revoking
//! them revokes both kinds of proof. The task's sealed input has one input on each line.

use std::fmt::Write as _;
use std::time::Duration;

use aureole_api::rest::TOGETHER_INPUTS_MAX;
use aureole_ir::PublicInput;
use aureole_ledger::codes;
use aureole_store::Secret;
use serde_json::Value;
use tracing::{Instrument as _, Span};

use crate::error::Error;
use crate::message::Stage;
use crate::pipeline::{Pipeline, ProvedInput};
use crate::problem::{Problem, library_problem};
use crate::provers::Session;
use crate::sandboxes::Timed;
use crate::spans;
use crate::unsatisfied::Unsatisfied;
use crate::witness_handle::{WitnessHandle, WitnessSource};

/// No JSON and no circuit begins like this. The first byte is not UTF-8, so a worker of an earlier
/// build refuses such parameters before a plugin can misread them.
const MARKER: &[u8; 16] = b"\xffaureole inputs1";

/// The first input that does not satisfy the circuit.
#[derive(Debug)]
pub struct BadInput {
    /// Its index, from 0.
    pub index: usize,
    /// The constraints that it breaks.
    pub unsatisfied: Unsatisfied,
}

/// Puts the marker and the number of inputs, as four little-endian bytes, in front of parameters or
/// a circuit. Without a number, the bytes stay as they are.
#[must_use]
pub fn mark(inputs: Option<u32>, bytes: Vec<u8>) -> Vec<u8> {
    match inputs {
        Some(inputs) => [&MARKER[..], &inputs.to_le_bytes(), &bytes].concat(),
        None => bytes,
    }
}

/// Undoes [`mark`]. With a number out of range the marker stays, so that decoding the bytes fails.
#[must_use]
pub fn split(bytes: &[u8]) -> (Option<u32>, &[u8]) {
    let marked = bytes
        .strip_prefix(MARKER)
        .and_then(<[u8]>::split_first_chunk);
    match marked.map(|(inputs, rest)| (u32::from_le_bytes(*inputs), rest)) {
        Some((inputs @ 1..=TOGETHER_INPUTS_MAX, rest)) => (Some(inputs), rest),
        _ => (None, bytes),
    }
}

/// A list of inputs as [`Pipeline::prove_together`] reads it. Compact JSON has no line breaks.
#[must_use]
pub fn lines(inputs: &[Value]) -> Secret {
    let mut lines = String::new();
    for input in inputs {
        // Writing to a string cannot fail.
        let _ = writeln!(lines, "{input}");
    }
    Secret::new(lines.into_bytes())
}

/// Adds an input's place in the list to its problem.
fn of_input(index: usize, problem: Problem) -> Problem {
    let path = format!("/inputs/{index}{}", problem.path.unwrap_or_default());
    Problem {
        report: problem.report,
        ..library_problem(&problem.code, problem.detail, Some(&path))
    }
}

/// As [`aureole_ir::calldata`], for a proof of any number of inputs. `flat` has their public inputs
/// one after another, and so has the calldata.
#[must_use]
pub fn calldata(public_inputs: &[PublicInput], flat: &[u8], proof: &[u8]) -> Vec<u8> {
    let rows: usize = public_inputs.iter().map(|input| input.rows as usize).sum();
    let each = flat.chunks(rows.saturating_mul(32).max(1));
    let words = each.flat_map(|flat| aureole_ir::calldata(public_inputs, flat, &[]));
    words.chain(proof.iter().copied()).collect()
}

// === impl Pipeline ===

impl Pipeline<'_> {
    /// Makes one proof of the inputs, one on each line, after checking all of them.
    ///
    /// # Errors
    /// As [`Pipeline::prove`]. The refusal of an input has its place in the path.
    ///
    /// # Cancel safety
    /// As [`Pipeline::prove`].
    pub async fn prove_together(
        self,
        inputs: Secret,
        mut on_stage: impl FnMut(Stage) + Send,
    ) -> Result<Result<ProvedInput, BadInput>, Error> {
        let mut session = self.provers.open(&self.circuit).await?;
        let size = session.size().await?;
        let sandboxes = &self.sandboxes.for_cells(size.advice_cells);
        let attempt = Span::current();
        let keys = async {
            let mut session = session.with_threads(self.threads).with_stock(self.stock);
            let keygen = session.warm().await?;
            Ok::<_, Error>((session, keygen))
        };
        // Both complete, as for a single input.
        let (witnesses, keys) = tokio::join!(
            Pipeline { sandboxes, ..self }
                .witnesses(inputs)
                .instrument(spans::stage(&attempt, Stage::Witness)),
            keys.instrument(spans::stage(&attempt, Stage::Keygen))
        );
        let (witnesses, (mut session, keygen)) = (witnesses?, keys?);

        let mut stage_span = Span::none();
        let on_stage = |stage| {
            if stage == Stage::Prove {
                witnesses.value.iter().for_each(WitnessHandle::forget);
            }
            on_stage(stage);
            stage_span = spans::stage(&attempt, stage);
        };
        let all: Vec<WitnessSource<'_>> = witnesses.value.iter().map(WitnessSource::from).collect();
        let proving = session.prove_all(&all, on_stage).await;
        drop(stage_span);
        let refusal = match proving {
            Ok(Ok(mut proved)) => {
                proved.keygen += keygen;
                let (witness, warm) = (witnesses.took, keygen.is_zero());
                return Ok(Ok(ProvedInput {
                    proved,
                    witness,
                    warm,
                    size,
                }));
            }
            Ok(Err(unsatisfied)) => Error::Refused(unsatisfied.to_problem()),
            Err(Error::Refused(problem))
                if codes::Family::WITNESS.has(&problem.code)
                    || codes::Family::PUBLIC_INPUTS.has(&problem.code) =>
            {
                Error::Refused(problem)
            }
            Err(error) => return Err(error),
        };
        let bad = self.first_bad(&mut session, &witnesses.value).await?;
        bad.map(Err).ok_or(refusal)
    }

    async fn witnesses(self, inputs: Secret) -> Result<Timed<Vec<WitnessHandle>>, Error> {
        let (mut value, mut took) = (Vec::new(), Duration::ZERO);
        let lines = inputs.expose().split(|byte| *byte == b'\n');
        let lines: Vec<&[u8]> = lines.filter(|line| !line.is_empty()).collect();
        for (index, line) in lines.into_iter().enumerate() {
            let input = Secret::new(line.to_vec());
            let witness = self
                .sandboxes
                .witness_for_prover(&self.component, self.params, &input);
            let witness = witness.await.map_err(|error| placed(index, error))?;
            value.push(witness.value);
            took += witness.took;
        }
        Ok(Timed { value, took })
    }

    /// Finds the witness at which the prover stopped. A check costs little, and only a failed task repeats it.
    async fn first_bad(
        self,
        session: &mut Session,
        witnesses: &[WitnessHandle],
    ) -> Result<Option<BadInput>, Error> {
        for (index, witness) in witnesses.iter().enumerate() {
            let checked = session.check(witness).await;
            if let Err(unsatisfied) = checked.map_err(|error| placed(index, error))? {
                let unsatisfied = self.explain(session, witness).await.unwrap_or(unsatisfied);
                return Ok(Some(BadInput { index, unsatisfied }));
            }
        }
        Ok(None)
    }
}

/// Makes an error name the input that caused it.
pub fn placed(index: usize, error: Error) -> Error {
    match error {
        Error::Refused(problem) => Error::Refused(of_input(index, problem)),
        error => error,
    }
}

#[cfg(test)]
mod tests {
    //! The marker.

    use super::*;

    #[test]
    fn the_number_of_inputs_reads_back_and_unmarked_bytes_stay_as_they_are() {
        for inputs in [None, Some(1), Some(TOGETHER_INPUTS_MAX)] {
            assert_eq!(split(&mark(inputs, b"{}".to_vec())), (inputs, &b"{}"[..]));
        }
        assert_eq!(mark(None, b"{}".to_vec()), b"{}");
        assert_eq!(
            mark(Some(3), b"{}".to_vec()),
            b"\xffaureole inputs1\x03\0\0\0{}"
        );
    }

    #[test]
    fn a_number_out_of_range_is_no_marker() {
        for inputs in [0, TOGETHER_INPUTS_MAX + 1, u32::MAX] {
            let marked = mark(Some(inputs), b"{}".to_vec());
            assert_eq!(split(&marked), (None, &marked[..]));
        }
    }
}
