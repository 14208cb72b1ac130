//! Distributes a ceremony's parameters, which proofs for Ethereum need, from the coordinator that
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
use aureole_store::SharedBlobs;
use aureole_verbs::KeepParams;
use aureole_worker::{fetch_ceremony, largest_ceremony};
use tokio_util::sync::CancellationToken;

use crate::relay::Relay;
use crate::upkeep::causes;

/// How often the folder and the ledger are compared. Short, because a plugin upload often follows
/// an import at once.
const ROUND: Duration = Duration::from_secs(1);

/// Keeps one coordinator's folder and the ledger in sync.
pub(super) struct Sharing {
    pub(super) coordinator: Coordinator,
    pub(super) relay: Arc<Relay>,
    pub(super) depot: SharedBlobs,
    pub(super) folder: PathBuf,
}

// === impl Sharing ===

impl Sharing {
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

    async fn compare(&self) -> Result<(), Box<dyn Error + Send + Sync>> {
        let known = self.coordinator.read(|state| state.ceremony());
        let here = largest_ceremony(&self.folder)?;
        let rows = |params: Option<CeremonyParams>| params.map(|params| params.k);
        let here = here.map(|(k, digest)| CeremonyParams { k, digest });
        match (known, here) {
            (Some(known), _) if rows(here) < Some(known.k) => {
                Ok(fetch_ceremony(&self.folder, &self.depot, &known.digest).await?)
            }
            (_, Some(params)) if rows(known) < Some(params.k) => {
                // A large file takes long to store. Circuits that lack the parameters wait meanwhile.
                let announce = async {
                    loop {
                        self.coordinator.expect_params();
                        tokio::time::sleep(ROUND).await;
                    }
                };
                tokio::select! {
                    biased;
                    never = announce => never,
                    shared = self.share(params) => shared,
                }
            }
            _ => Ok(()),
        }
    }

    /// Stores imported parameters in the depot, and names them in the ledger.
    async fn share(&self, params: CeremonyParams) -> Result<(), Box<dyn Error + Send + Sync>> {
        let file = self.folder.join(format!("{}.params", params.digest));
        let stored = self.depot.put(tokio::fs::read(&file).await?.into()).await?;
        if stored != params.digest {
            return Err(format!("{} is damaged: import it again", file.display()).into());
        }
        Ok(self.relay.tell_leader(KeepParams { params }).await?)
    }
}
