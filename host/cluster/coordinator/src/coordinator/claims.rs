//! Makes claims on shared services, and tells this cluster's claims from those of its copies.

use std::sync::Arc;

use aureole_ledger::commands::{RecordMarker, SharedService};
use thiserror::Error;

use super::Coordinator;
use crate::receipts::CopyCheck;
use crate::{MayBeStale, ProposeError};

/// Why a member can neither make nor judge a claim now.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum ClaimError {
    /// The ledger may still have the original's claims.
    #[error(
        "this coordinator's folder is a copy, and the cluster has not recorded the restore yet: try again"
    )]
    Restored,
    /// The ledger may lack the newest claim.
    #[error(transparent)]
    Behind(#[from] MayBeStale),
    /// The claim was not committed.
    #[error(transparent)]
    Propose(#[from] ProposeError),
    /// The operating system gave no randomness.
    #[error("the operating system gave no randomness for a claim")]
    Randomness(#[from] getrandom::Error),
}

// === impl Coordinator ===

impl Coordinator {
    /// See [`aureole_consensus::Consensus::own_entry`].
    pub fn own_entry(&self) -> Option<(u64, u64)> {
        self.inner.consensus.own_entry()
    }

    pub(crate) fn attach_folder(&self, folder: Arc<CopyCheck>) {
        let _ = self.inner.folder.set(folder);
    }

    /// Refuses while this member's folder is a copy whose restore the ledger may lack.
    ///
    /// # Errors
    /// [`ClaimError::Restored`].
    pub fn check_settled(&self) -> Result<(), ClaimError> {
        match self.inner.folder.get() {
            Some(folder) if folder.is_copy() => Err(ClaimError::Restored),
            _ => Ok(()),
        }
    }

    /// Returns those of a service's claims that other copies of the cluster wrote.
    ///
    /// # Errors
    /// [`ClaimError::Restored`], [`ClaimError::Behind`].
    pub async fn foreign_claims(
        &self,
        service: SharedService,
        found: &[u64],
    ) -> Result<Vec<u64>, ClaimError> {
        self.check_settled()?;
        let unknown = || {
            let mut unknown = found.to_vec();
            self.read(|state| unknown.retain(|it| !state.ownership_markers(service).contains(it)));
            unknown
        };
        if !unknown().is_empty() {
            self.caught_up().await?;
        }
        Ok(unknown())
    }

    /// Commits a new claim, which the caller then writes in place of the `standing` ones.
    ///
    /// # Errors
    /// [`ClaimError`].
    pub async fn new_claim(
        &self,
        service: SharedService,
        standing: Vec<u64>,
    ) -> Result<u64, ClaimError> {
        self.check_settled()?;
        let claim = getrandom::u64()?;
        let _ = self
            .propose(RecordMarker {
                service,
                marker: claim,
                standing,
            })
            .await?;
        Ok(claim)
    }
}
