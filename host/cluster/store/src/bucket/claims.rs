//! The claims on a prefix: one small object for each copy of the cluster that has used it.
//!
//! Each name is written once, by one leader, so the store needs no conditional writes.

use futures::TryStreamExt as _;

use super::{Bucket, failed};
use crate::depot::DepotError;

pub(super) const CLAIMS: &str = "claims";

// === impl Bucket ===

impl Bucket {
    /// Lists the claims.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn claims(&self) -> Result<Vec<u64>, DepotError> {
        let listed = self.objects().await?.list(CLAIMS).try_collect().await;
        let listed: Vec<_> = listed.map_err(failed("list the claims"))?;
        Ok(listed
            .iter()
            .filter_map(|it| it.name.parse().ok())
            .collect())
    }

    /// Writes a claim.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn add_claim(&self, claim: u64) -> Result<(), DepotError> {
        let written = self.objects().await?.put(&key(claim), "\n".into()).await;
        written.map_err(failed("write a claim"))
    }

    /// Removes claims.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn remove_claims(&self, claims: &[u64]) -> Result<(), DepotError> {
        for claim in claims {
            let removed = self.objects().await?.delete(&key(*claim)).await;
            removed.map_err(failed("remove a claim"))?;
        }
        Ok(())
    }
}

fn key(claim: u64) -> String {
    format!("{CLAIMS}/{claim}")
}
