//! Trace spans of an attempt, its stages, and the calls to child processes. They are made only if a
//! trace collector is configured.
//!
//! Spans name the task, the attempt, the stage and the child process. They contain nothing from the
//! input.

use aureole_store::TaskId;
use aureole_telemetry::{adopt, is_on};
use tracing::Span;
use tracing::field::Empty;

use crate::child::Kind;
use crate::message::Stage;

/// The span of an attempt, in the trace that its lease names. An empty traceparent names no trace.
pub fn attempt(task: TaskId, attempt: u32, work: &'static str, traceparent: &str) -> Span {
    if !is_on() {
        return Span::none();
    }
    let span = tracing::info_span!("attempt", %task, attempt, work, trace_id = Empty);
    adopt(&span, Some(traceparent));
    span
}

/// The span of a stage, as a child of `within`.
pub fn stage(within: &Span, stage: Stage) -> Span {
    if !is_on() {
        return Span::none();
    }
    let stage = stage.name();
    tracing::info_span!(parent: within, "stage", otel.name = stage, stage)
}

/// A call of a child process: the sandbox's or the prover's part of a stage.
pub(crate) fn child(kind: Kind, during: &'static str) -> Span {
    if !is_on() {
        return Span::none();
    }
    tracing::info_span!("child", otel.name = %kind, child = %kind, during)
}
