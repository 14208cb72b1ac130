//! The replies for the prover's errors.

use aureole_ledger::codes;
use aureole_prover::Error;

use super::ProverStep;
use crate::message::Reply;
use crate::problem::{clean_problem, library_problem};

pub(in crate::child) fn malformed(error: &aureole_ir::DecodeError) -> Reply {
    Reply::Refused(clean_problem(codes::ir::MALFORMED, error))
}

/// Converts an error to a reply that blames the circuit or the node. The message of a panic during
/// a proof is hidden, because it may contain witness values.
pub(in crate::child) fn refusal(error: &Error, during: ProverStep) -> Reply {
    match error {
        Error::Refused(refusal) => Reply::Refused(library_problem(refusal.code, refusal, None)),
        Error::K { .. } => Reply::Refused(clean_problem(codes::ir::K, error)),
        Error::Rotation { .. } => Reply::Refused(clean_problem(codes::ir::ROTATION, error)),
        Error::Backend { .. } => Reply::Refused(library_problem(error.code(), error, None)),
        Error::Params { code, .. } if *code == codes::circuit::CEREMONY_MISSING => {
            Reply::Refused(library_problem(error.code(), error, None))
        }
        Error::Halo2 { .. } | Error::Panicked { .. } if during == ProverStep::Keygen => {
            Reply::Refused(clean_problem(codes::circuit::KEYGEN, error))
        }
        Error::Panicked { during, .. } => Reply::Failed {
            detail: format!("halo2 panicked during {during}"),
        },
        error => failed(error),
    }
}

/// Blames the node for an error, and gives its causes.
pub(super) fn failed(error: &dyn std::error::Error) -> Reply {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text.push_str(": ");
        text.push_str(&error.to_string());
        cause = error.source();
    }
    Reply::Failed { detail: text }
}
