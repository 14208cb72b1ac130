//! Records a new circuit, and decides from its estimate whether this attempt may make its keys.

use std::sync::Arc;
use std::time::Duration;

use aureole_api::codes::circuit::COST;
use aureole_protocol::internal::v1::Allowance;
use aureole_store::Digest;
use bytes::Bytes;
use parking_lot::Mutex;

use super::Context;
use super::running::AttemptKey;
use crate::Error;
use crate::Problem;
use crate::Size;
use crate::limits::RECORDING_KEPT;
use crate::together;
use crate::{SecondRun, Timed};

/// The last recording whose attempt had too little memory set aside. Its task usually returns to this worker.
#[derive(Clone, Debug, Default)]
pub(super) struct KeptRecording(Arc<Mutex<Option<Recording>>>);

/// A circuit after the first of its two runs.
#[derive(Debug)]
pub(super) struct Recording {
    attempt: AttemptKey,
    pub(super) circuit: Bytes,
    pub(super) digest: Digest,
    pub(super) took: Duration,
    pub(super) size: Size,
    pub(super) second: SecondRun,
}

/// Records the circuit for `params`, which may have the marker of several inputs.
pub(super) async fn record(
    context: &Context,
    key: &AttemptKey,
    component: &Digest,
    params: &[u8],
    allowance: Option<Allowance>,
) -> Result<Recording, Error> {
    let reserved = allowance.map_or(u64::MAX, |it| it.reserved_bytes);
    let allowed = allowance.and_then(|it| it.tenant_bytes).unwrap_or(u64::MAX);
    let (inputs, params) = together::split(params);
    let sandboxes = context.sandboxes.up_to(allowed);
    let kept = context
        .recording
        .0
        .lock()
        .take_if(|kept| kept.attempt.task == key.task);
    let recording = match kept {
        Some(kept) => Recording {
            attempt: *key,
            ..kept
        },
        None => {
            let (Timed { value, took }, second) = sandboxes.record(component, params).await?;
            let circuit = Bytes::from(together::mark(inputs, value));
            let digest = Digest::of(&circuit);
            let size = context
                .provers
                .load(&digest, &circuit)
                .await?
                .size()
                .await?;
            Recording {
                attempt: *key,
                circuit,
                digest,
                took,
                size,
                second,
            }
        }
    };
    let size = recording.size;
    let needed = size.preparing_bytes;
    let need = format!(
        "parameters, keys and a proof of this circuit would need about {needed} bytes of memory"
    );
    if needed > allowed {
        let detail = format!("{need}, the tenant's limit is {allowed}");
        return Err(Error::Refused(Problem::new(COST, detail)));
    }
    if let Some(Allowance {
        tenant_seconds: Some(limit),
        unit_nanos,
        ..
    }) = allowance
    {
        let seconds = size.work.saturating_mul(unit_nanos).div_ceil(1_000_000_000);
        if seconds > limit {
            let detail = format!(
                "a proof of this circuit would take about {seconds} seconds of one core, the tenant's limit is {limit}"
            );
            return Err(Error::Refused(Problem::new(COST, detail)));
        }
    }
    if needed > reserved {
        let there = context.config.memory_bytes;
        let detail = format!("{need}, this worker has {there} and had set aside {reserved}");
        if needed <= there {
            context.recording.keep(recording);
        }
        return Err(Error::TooSmall { detail, needed });
    }
    Ok(recording)
}

// === impl KeptRecording ===

impl KeptRecording {
    fn keep(&self, recording: Recording) {
        let (attempt, shared) = (recording.attempt, self.clone());
        *self.0.lock() = Some(recording);
        tokio::spawn(async move {
            tokio::time::sleep(RECORDING_KEPT).await;
            shared.0.lock().take_if(|kept| kept.attempt == attempt);
        });
    }
}
