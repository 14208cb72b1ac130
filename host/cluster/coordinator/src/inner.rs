//! What the parts of a coordinator share, and how each of them proposes a command.

use std::sync::{Arc, OnceLock};

use aureole_consensus::{Consensus, ProposeError};
use aureole_ledger::{AttemptRef, Command, Outcome};
use aureole_protocol::internal::v1;
use aureole_store::SharedBlobs;

use crate::command_metrics::{CommandSummary, count_times};
use crate::config::Config;
use crate::fallbacks::Fallbacks;
use crate::hub::Hub;
use crate::parts::Parts;
use crate::placement::Placement;
use crate::proof_locks::ProofLocks;
use crate::receipts::CopyCheck;
use crate::stalls::StallDetector;
use crate::traces::TraceContexts;
use crate::verify::{InputKeys, SharedVerifier};

/// What the parts of a coordinator share.
pub(crate) struct Inner {
    /// Whether the member's folder is a copy. Set when its signer is made.
    pub(crate) folder: OnceLock<Arc<CopyCheck>>,
    pub(crate) config: Config,
    pub(crate) hub: Hub,
    pub(crate) placement: Placement,
    pub(crate) stalls: StallDetector,
    pub(crate) traces: TraceContexts,
    pub(crate) proof_locks: Arc<ProofLocks>,
    pub(crate) fallbacks: Fallbacks,
    pub(crate) depot: SharedBlobs,
    pub(crate) verifier: Arc<SharedVerifier>,
    pub(crate) keys: Arc<dyn InputKeys>,
    pub(crate) parts: Arc<Parts>,
    /// The last field, because Raft's tasks must end after all other users of this member.
    pub(crate) consensus: Consensus,
}

// === impl Inner ===

impl Inner {
    /// Says whether this member leads the group, as far as it knows.
    pub(crate) fn is_leader(&self) -> bool {
        self.consensus.leads()
    }

    /// Proposes a command, updates the metrics, and tells workers to stop the attempts that it
    /// ended.
    pub(crate) async fn propose(&self, command: Command) -> Result<Outcome, ProposeError> {
        let meters = &self.config.meters;
        let note = match meters.is_silent() {
            true => CommandSummary::Nothing,
            false => CommandSummary::of(&command),
        };
        let outcome = self.consensus.propose(command).await?;
        if let Some(done) = note.count(&outcome, meters) {
            self.consensus
                .read(|state| count_times(state, done, meters));
        }
        for attempt in outcome.to_stop() {
            self.stop_attempt(*attempt);
        }
        Ok(outcome)
    }

    /// Tells the worker that has, or had, an attempt to stop it. A worker that is not
    /// reached learns it from its next heartbeat.
    fn stop_attempt(&self, attempt: AttemptRef) {
        let worker = self.consensus.read(|state| {
            let task = state.task(&attempt.task)?;
            let mut records = task.attempts.iter();
            let record = records.find(|record| record.attempt == attempt.attempt)?;
            Some(record.worker.clone())
        });
        if let Some(worker) = worker {
            let cancel = v1::assignment::Assignment::Cancel(crate::wire::attempt_id(attempt));
            self.hub.send(
                &worker,
                v1::Assignment {
                    assignment: Some(cancel),
                },
            );
        }
    }
}
