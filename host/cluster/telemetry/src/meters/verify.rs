//! Metrics of the proofs that callers send. The process that verifies a proof counts it.

use std::sync::Arc;
use std::time::Duration;

use prometheus::{Histogram, IntCounter, Registry};

use super::labelled::LabelledSeries;
use super::{counters, histograms};
use crate::MeterError;
use crate::limits::{BATCH_BUCKETS, REQUEST_BUCKETS};

const RESULTS: [&str; 4] = ["valid", "invalid", "refused", "failed"];

/// The meters of a gateway or a leader that verifies. The default is silent.
#[derive(Clone, Debug, Default)]
pub struct VerifyMeters(Option<Arc<Families>>);

#[derive(Debug)]
struct Families {
    proofs: LabelledSeries<IntCounter>,
    wait: Histogram,
    batch: Histogram,
}

impl VerifyMeters {
    pub(super) fn new(registry: &Registry) -> Result<Self, MeterError> {
        let proofs = (
            "aureole_verify_proofs_total",
            "Proofs of callers: valid or invalid by the verifier, refused by a full queue, or failed with the verifier.",
        );
        let wait = (
            "aureole_verify_wait_seconds",
            "Time from a request's entry into its queue to its verdicts.",
        );
        let batch = (
            "aureole_verify_batch_proofs",
            "Proofs of callers that were verified together.",
        );
        let none: [&str; 0] = [];
        Ok(Self(Some(Arc::new(Families {
            proofs: LabelledSeries::new(&counters(registry, proofs, &["result"])?, &RESULTS),
            wait: histograms(registry, wait, &[], &REQUEST_BUCKETS)?.with_label_values(&none),
            batch: histograms(registry, batch, &[], &BATCH_BUCKETS)?.with_label_values(&none),
        }))))
    }

    /// Counts so many proofs: valid, invalid, refused or failed.
    pub fn count(&self, result: &'static str, proofs: usize) {
        if let Some(series) = self.0.as_ref().and_then(|all| all.proofs.get(result)) {
            series.inc_by(proofs as u64);
        }
    }

    /// Counts how long a request waited for its verdicts.
    pub fn waited(&self, took: Duration) {
        if let Some(families) = &self.0 {
            families.wait.observe(took.as_secs_f64());
        }
    }

    /// Counts a batch of so many proofs.
    pub fn batch(&self, proofs: usize) {
        if let Some(families) = &self.0 {
            families.batch.observe(proofs as f64);
        }
    }
}
