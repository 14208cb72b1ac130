//! Performs verbs at this process's own desk.

use aureole_coordinator::Coordinator;
use aureole_desk::Desk;
use aureole_verbs::{Perform, Principal, Verb};

use super::error::RelayError;

/// The desk and the coordinator of this process.
#[derive(Clone, Debug)]
pub struct Local {
    /// The desk.
    pub desk: Desk,
    /// The coordinator.
    pub coordinator: Coordinator,
    /// This member's id.
    pub member: u64,
}

// === impl Local ===

impl Local {
    /// Performs a verb here, if this member leads.
    pub(super) async fn perform<V: Verb<By>, By: Principal>(
        &self,
        by: &By,
        verb: V,
    ) -> Result<V::Answer, RelayError>
    where
        Desk: Perform<V, By>,
    {
        self.confirm().await?;
        if let Some(caller) = by.caller() {
            self.desk
                .recheck_caller(caller)
                .map_err(RelayError::Refused)?;
        }
        let done = aureole_verbs::perform(&self.desk, by, verb).await;
        done.map_err(RelayError::Refused)
    }

    /// Confirms that this member is the leader and has applied everything committed so far.
    pub(super) async fn confirm(&self) -> Result<(), RelayError> {
        self.coordinator
            .linearizable()
            .await
            .map_err(|error| RelayError::NotLeader(error.to_string()))
    }
}
