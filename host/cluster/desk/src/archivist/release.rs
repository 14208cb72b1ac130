//! Tells the ledger which circuits of retired plugins have no task left in the archive, so that they stop counting
//! towards their tenant's limits.

use std::error::Error;
use std::time::{Duration, Instant};

use aureole_coordinator::Coordinator;
use aureole_ledger::commands::{ReleaseCandidate, ReleaseCircuits};
use aureole_ledger::{CircuitId, Digest};
use aureole_store::{ArchiveError, SharedArchive, TaskFilter};

/// Walks through those circuits, one page in each of the leader's rounds.
#[derive(Debug)]
pub(super) struct Releaser {
    /// The pause between two passes.
    pause: Duration,
    progress: Progress,
}

#[derive(Clone, Copy, Debug)]
enum Progress {
    /// The next pass begins at this time.
    Resting(Instant),
    /// A pass has come to this circuit.
    After((Digest, CircuitId)),
}

impl Releaser {
    pub(super) fn new(pause: Duration) -> Self {
        Self {
            pause,
            progress: Progress::Resting(Instant::now()),
        }
    }

    /// Handles the next page. The archive must be the cluster's, and have all its history.
    pub(super) async fn step(&mut self, coordinator: &Coordinator, archive: &SharedArchive) {
        let after = match self.progress {
            Progress::Resting(until) if Instant::now() < until => return,
            Progress::Resting(_) => None,
            Progress::After(place) => Some(place),
        };
        // The ledger is read first: a task leaves it only after the archive has that task.
        let page = coordinator.read(|state| state.release_candidates(after));
        self.progress = match page.next {
            Some(place) => Progress::After(place),
            None => Progress::Resting(Instant::now() + self.pause),
        };
        if let Err(error) = release(coordinator, archive, page.candidates).await {
            let error: &dyn Error = &*error;
            tracing::warn!(
                error,
                "cannot release retired plugins whose tasks have expired; the next pass tries again"
            );
        }
    }
}

async fn release(
    coordinator: &Coordinator,
    archive: &SharedArchive,
    candidates: Vec<ReleaseCandidate>,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let mut circuits = Vec::new();
    for candidate in candidates {
        if !has_task(archive, candidate.circuit).await? {
            tracing::info!(circuit = %candidate.circuit, "releasing a retired plugin's circuit: its tasks have expired");
            circuits.push(candidate);
        }
    }
    if !circuits.is_empty() {
        // The command is never refused.
        let _ = coordinator.propose(ReleaseCircuits { circuits }).await?;
    }
    Ok(())
}

async fn has_task(archive: &SharedArchive, circuit: CircuitId) -> Result<bool, ArchiveError> {
    let filter = TaskFilter {
        circuit: Some(circuit.to_string()),
        limit: 1,
        ..TaskFilter::default()
    };
    let page = archive.list(&filter).await?;
    Ok(!page.tasks.is_empty() || page.next.is_some())
}
