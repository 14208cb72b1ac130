//! Distributes the ceremonies' parameters, which proofs for Ethereum need, from the coordinator that
//! imported them to all processes of the cluster.
//!
//! ```text
//! aureole params import ─▸ folder ─▸ depot, ledger ─▸ the folders of the other coordinators
//!                                                 └─▸ with each lease, the folder of its worker
//! ```

use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use aureole_coordinator::Coordinator;
use aureole_ledger::CeremonyParams;
use aureole_relay::Relay;
use aureole_store::{BLOB_BYTES_MAX, Digest, SharedBlobs};
use aureole_telemetry::causes;
use aureole_verbs::KeepCeremony;
use aureole_worker_engine::{CeremonyFile, ceremony_files, fetch_ceremony};
use tokio_util::sync::CancellationToken;

/// How often the folder and the ledger are compared. Short, because a plugin upload often follows
/// an import at once.
const ROUND: Duration = Duration::from_secs(1);

type Failure = Box<dyn Error + Send + Sync>;

/// Keeps one coordinator's folder and the ledger in sync.
pub(super) struct CeremonySync {
    pub(super) coordinator: Coordinator,
    pub(super) relay: Arc<Relay>,
    pub(super) depot: SharedBlobs,
    pub(super) folder: PathBuf,
}

// === impl CeremonySync ===

impl CeremonySync {
    /// Runs until `stop` is cancelled. A lasting problem is logged once.
    pub(super) async fn run(self, stop: CancellationToken) {
        let mut logged = None;
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(ROUND) => {}
            }
            let problem = self.compare().await.err().map(|error| causes(&*error));
            if let Some(problem) = problem
                .as_ref()
                .filter(|problem| logged.as_ref() != Some(*problem))
            {
                tracing::warn!(
                    problem,
                    "a ceremony's parameters are not shared with the cluster yet"
                );
            }
            logged = problem;
        }
    }

    /// A file that fails does not hold up the others.
    async fn compare(&self) -> Result<(), Failure> {
        let known: Vec<_> = self.coordinator.read(|state| {
            let known = state.ceremonies();
            known
                .map(|(name, params)| (name.to_owned(), params))
                .collect()
        });
        let mut result = Ok(());
        for (name, params) in &known {
            let fetched = fetch_ceremony(&self.folder, &self.depot, name, &params.digest).await;
            result = result.and(fetched.map_err(Failure::from));
        }
        for file in ceremony_files(&self.folder)? {
            let is_known = known
                .iter()
                .any(|(name, params)| *name == file.ceremony && params.k == file.k);
            if !is_known {
                let shared = tokio::select! {
                    biased;
                    never = self.announce() => never,
                    shared = self.share(file) => shared,
                };
                result = result.and(shared);
            }
        }
        result
    }

    /// A large file takes long to store. Circuits that lack the parameters wait while this runs.
    async fn announce(&self) -> Result<(), Failure> {
        loop {
            self.coordinator.expect_params();
            tokio::time::sleep(ROUND).await;
        }
    }

    /// Stores imported parameters in the depot, and names them in the ledger.
    async fn share(&self, file: CeremonyFile) -> Result<(), Failure> {
        // Until a new cluster has its level, each round would store the file in vain.
        self.coordinator.permits(CeremonyParams::LEVEL)?;
        let source = tokio::fs::File::open(&file.path).await?;
        let (digest, _) = self
            .depot
            .put_stream(Box::pin(source), BLOB_BYTES_MAX)
            .await?;
        if digest != Digest::from_bytes(file.digest) {
            return Err(format!("{} is damaged: import it again", file.path.display()).into());
        }
        let (name, params) = (file.ceremony, CeremonyParams { k: file.k, digest });
        Ok(self
            .relay
            .tell_leader(KeepCeremony { name, params })
            .await?)
    }
}
