//! A witness in the prover process: how it arrives, how its second phase is fetched, and its check.

use aureole_ir::{CheckedCircuit, FieldElement, Witness};
use aureole_prover::{Fault, Unsatisfied};

use super::loaded::Loaded;
use super::process::{Connection, wipe, wipe_witness};
use super::take;
use crate::frame::Blobs;
use crate::lent::{ReceivedBytes, SharedMemorySlices};
use crate::message::{Reply, Request};
use crate::problem::library_problem;

/// Decodes a witness from the request or from shared memory, and wipes copies of its bytes. Its shape is not checked.
pub(super) fn receive(
    lent: Option<&SharedMemorySlices>,
    blobs: Blobs,
) -> Result<Witness<ReceivedBytes>, Reply> {
    let decoded = match lent {
        Some(loan) => {
            let (values, around) = loan.read().map_err(|error| Reply::Failed {
                detail: format!("the witness in shared memory cannot be read: {error}"),
            })?;
            let [before, behind] = take(around)?;
            let decoded = Witness::decode_around([&before, &behind], values);
            wipe(vec![before, behind]);
            decoded
        }
        None => {
            let [bytes] = take(blobs)?;
            let decoded = Witness::decode(&bytes);
            wipe(vec![bytes]);
            decoded.map(|witness| witness.map_values(ReceivedBytes::from))
        }
    };
    decoded.map_err(|error| Reply::Failed {
        detail: format!("the witness's bytes are malformed: {error}"),
    })
}

/// Receives the witnesses of one proof: each from shared memory, or else from the next blob.
pub(super) fn receive_all(
    circuit: &Loaded,
    lent: &[Option<SharedMemorySlices>],
    blobs: Blobs,
) -> Result<Vec<Witness<ReceivedBytes>>, Reply> {
    let mut blobs = blobs.into_iter();
    let mut witnesses = Vec::new();
    let received = lent.iter().try_for_each(|loan| {
        let own = blobs.by_ref().take(usize::from(loan.is_none())).collect();
        witnesses.push(receive(loan.as_ref(), own)?);
        Ok(())
    });
    wipe(blobs.collect());
    let (found, expected) = (witnesses.len(), circuit.witnesses() as usize);
    let refusal = match received {
        Ok(()) if found == expected => return Ok(witnesses),
        Ok(()) => Reply::Failed {
            detail: format!("the task has {found} inputs, its circuit takes {expected}"),
        },
        Err(refusal) => refusal,
    };
    witnesses.iter_mut().for_each(wipe_witness);
    Err(refusal)
}

/// Asks the parent for the second phase that belongs to these challenges, and joins it with the first.
pub(super) fn both_phases(
    circuit: &CheckedCircuit,
    first: &Witness<ReceivedBytes>,
    challenges: &[FieldElement],
    parent: &mut Connection,
) -> Result<Witness, Reply> {
    let challenges: Vec<u8> = challenges.iter().flat_map(|value| value.0).collect();
    let asked = parent.send(&Reply::NeedSecondPhase, &[&challenges]);
    asked.map_err(|detail| Reply::Failed { detail })?;
    let blobs = match parent.next() {
        Some((Request::Resume, blobs)) if !blobs.is_empty() => blobs,
        _ => {
            let detail = "the second phase of the witness did not arrive".to_owned();
            return Err(Reply::Failed { detail });
        }
    };
    let mut second = receive(None, blobs)?;
    let joined = circuit.join_phases(first, &second);
    wipe_witness(&mut second);
    joined.map_err(|refusal| Reply::Refused(library_problem(refusal.code, &refusal, None)))
}

/// Checks a witness with `check`, and wipes it. Challenges take their placeholder values.
pub(super) fn judge(
    circuit: &CheckedCircuit,
    mut witness: Witness<ReceivedBytes>,
    parent: &mut Connection,
    check: impl FnOnce(&CheckedCircuit, &Witness<ReceivedBytes>) -> Result<(), Unsatisfied>,
) -> Result<(Reply, Blobs), Reply> {
    let phases = circuit.circuit().phases();
    if phases.has_second() {
        let whole = both_phases(circuit, &witness, &phases.early_placeholders(), parent);
        wipe_witness(&mut witness);
        witness = whole?.map_values(ReceivedBytes::from);
    }
    let public_inputs = witness.public_inputs.clone();
    let result = check(circuit, &witness);
    wipe_witness(&mut witness);
    result.map_err(unsatisfied_reply)?;
    Ok((Reply::Checked, vec![public_inputs]))
}

pub(super) fn unsatisfied_reply(unsatisfied: Unsatisfied) -> Reply {
    match unsatisfied.failures.first().map(|failure| &failure.fault) {
        // The plugin is to blame, not the input.
        Some(Fault::Malformed { code, detail }) => {
            Reply::Refused(library_problem(code, detail, None))
        }
        _ => Reply::Unsatisfied(Box::new(unsatisfied)),
    }
}
