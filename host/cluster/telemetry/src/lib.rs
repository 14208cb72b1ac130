//! Metrics, logs and traces of a process.
//!
//! ```text
//!  gateway, coordinator, worker ── count ──▸ Meters ─┐
//!  node ── looks when it is asked ──────────▸ Sheet ─┴──▸ text for Prometheus
//!  all ── spans and lines of `tracing` ──▸ install ──┬──▸ OTLP, spans alone
//!                      traceparent ──▸ adopt         └──▸ standard error, text or flat JSON
//! ```
//!
//! Other crates count through handles and do not depend on Prometheus or OpenTelemetry. Labels
//! never contain a caller's text: their values are fixed words, route templates, error codes or
//! tenant ids, and [`limits`] bounds each of them. Metrics contain nothing about inputs or proofs.

mod capped;
mod causes;
mod context;
mod error;
mod install;
mod json;
pub mod limits;
mod meters;
mod sheet;
mod stderr;

pub use causes::causes;
pub use context::{TRACEPARENT, adopt, is_on, past, traceparent};
pub use error::MeterError;
pub use install::{InstallError, Installed, LogOptions, TraceOptions, install};
pub use meters::{Ended, HttpMeters, LeaderMeters, Meters, TEXT, VerifyMeters, WorkerMeters};
pub use sheet::{Kind, Sheet};
pub use stderr::dropped_log_lines;
