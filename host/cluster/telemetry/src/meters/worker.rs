//! Metrics of a worker's attempts.

use std::sync::Arc;
use std::time::Duration;

use prometheus::{HistogramVec, IntCounter, IntCounterVec, Registry};

use super::{counters, histograms};
use crate::MeterError;
use crate::capped::CappedLabel;
use crate::limits::{CODES_MAX, STAGE_BUCKETS};

/// The worker's meters. The default is silent.
#[derive(Clone, Debug, Default)]
pub struct WorkerMeters(Option<Arc<Families>>);

#[derive(Debug)]
struct Families {
    /// Three kinds of work, five ends.
    attempts: IntCounterVec,
    refusals: IntCounterVec,
    codes: CappedLabel,
    stages: HistogramVec,
    /// Three caches, two results.
    caches: IntCounterVec,
    fallbacks: IntCounter,
    /// Two devices.
    proofs: IntCounterVec,
}

/// How an attempt ended on its worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// With a result.
    Done,
    /// The plugin, its parameters or the input is to blame.
    Refused,
    /// Something failed that may go well elsewhere.
    Failed,
    /// It was told to stop.
    Stopped,
}

// === impl Ended ===

impl Ended {
    const fn name(self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Refused => "refused",
            Self::Failed => "failed",
            Self::Stopped => "stopped",
        }
    }
}

// === impl WorkerMeters ===

impl WorkerMeters {
    pub(super) fn new(registry: &Registry) -> Result<Self, MeterError> {
        let families = Families {
            attempts: counters(
                registry,
                (
                    "aureole_worker_attempts_total",
                    "Attempts that ended on this worker.",
                ),
                &["work", "ended"],
            )?,
            refusals: counters(
                registry,
                (
                    "aureole_sandbox_refusals_total",
                    "Attempts that failed because of the plugin, its circuit or the input.",
                ),
                &["reason"],
            )?,
            codes: CappedLabel::new(CODES_MAX),
            stages: histograms(
                registry,
                (
                    "aureole_worker_stage_duration_seconds",
                    "Time that successful attempts spent in each stage on this worker.",
                ),
                &["stage"],
                &STAGE_BUCKETS,
            )?,
            caches: counters(
                registry,
                (
                    "aureole_worker_cache_requests_total",
                    "Look-ups in this worker's caches of keys, code and blobs.",
                ),
                &["cache", "result"],
            )?,
            // Exported from the start, so that an alert sees the first increase.
            fallbacks: counters(
                registry,
                (
                    "aureole_worker_stock_fallbacks_total",
                    "Proofs of Aureole's prover that the verifier refused and stock halo2 made again.",
                ),
                &[],
            )?
            .with_label_values::<&str>(&[]),
            proofs: counters(
                registry,
                (
                    "aureole_worker_proofs_total",
                    "Proofs that this worker has made, on a GPU or on the processor.",
                ),
                &["device"],
            )?,
        };
        Ok(Self(Some(Arc::new(families))))
    }

    /// Counts an attempt's end.
    pub fn attempt(&self, work: &'static str, ended: Ended) {
        if let Some(families) = &self.0 {
            let labels = [work, ended.name()];
            families.attempts.with_label_values(&labels).inc();
        }
    }

    /// Counts a refusal by its code, which may be a child's word.
    pub fn refused(&self, code: &str) {
        let Some(families) = &self.0 else { return };
        let labels = [families.codes.name(code)];
        families.refusals.with_label_values(&labels).inc();
    }

    /// Counts a proof that stock halo2 makes again.
    pub fn fell_back(&self) {
        if let Some(families) = &self.0 {
            families.fallbacks.inc();
        }
    }

    /// Counts a proof by the device that made it.
    pub fn proved(&self, is_from_gpu: bool) {
        let Some(families) = &self.0 else { return };
        let labels = [if is_from_gpu { "gpu" } else { "cpu" }];
        families.proofs.with_label_values(&labels).inc();
    }

    /// Counts the time of a stage.
    pub fn stage(&self, stage: &'static str, took: Duration) {
        if let Some(families) = &self.0 {
            let seconds = families.stages.with_label_values(&[stage]);
            seconds.observe(took.as_secs_f64());
        }
    }

    /// Counts a look into a cache.
    pub fn looked(&self, cache: &'static str, hit: bool) {
        if let Some(families) = &self.0 {
            let labels = [cache, if hit { "hit" } else { "miss" }];
            families.caches.with_label_values(&labels).inc();
        }
    }
}
