//! Keeps copies of the cluster out of each other's database.
//!
//! The database holds one claim. The leader replaces it before each round of writes, and only if
//! the ledger has it. See `host/decisions/0021-claims.md`.

use aureole_coordinator::Coordinator;
use aureole_ledger::commands::SharedService::Archive;
use aureole_store::SharedArchive;

use super::{History, UnusableArchive};

/// Returns the database's claim, unless another copy of the cluster wrote it.
pub(super) async fn own_claim(
    coordinator: &Coordinator,
    archive: &SharedArchive,
) -> Result<Option<u64>, UnusableArchive> {
    let Some(found) = archive.claim().await? else {
        return Ok(None);
    };
    let foreign = coordinator.foreign_claims(Archive, &[found.claim]).await?;
    match foreign.is_empty() {
        true => Ok(Some(found.claim)),
        false => Err(UnusableArchive::Claimed),
    }
}

// === impl History ===

impl History {
    /// Renews the claim on the archive, on the leader. A file needs none: each copy has its own.
    ///
    /// # Errors
    /// [`UnusableArchive`]: the leader must not write to the archive now.
    pub(crate) async fn claim(&self, coordinator: &Coordinator) -> Result<(), UnusableArchive> {
        if !self.is_shared() {
            return Ok(());
        }
        let archive = self.archive();
        let old = own_claim(coordinator, archive).await?;
        let new = coordinator.new_claim(Archive, Vec::from_iter(old)).await?;
        let is_replaced = archive.replace_claim(old, Some(new)).await?;
        is_replaced.then_some(()).ok_or(UnusableArchive::Claimed)
    }
}
