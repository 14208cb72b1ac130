//! Keeps the cluster's claim on its prefix, and finds the claims of other copies of the cluster.
//!
//! No copy removes a blob while the prefix has a claim that its ledger lacks. A recent snapshot
//! knows the original's claim and replaces it. The original then writes a new one within seconds,
//! and a collection waits for that. See `host/decisions/0021-claims.md`.

use std::error::Error;

use aureole_ledger::commands::SharedService::Store;
use aureole_store::Bucket;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::collect::{CollectError, Collector};
use super::limits::{
    CLAIM_ANSWER_WAIT, CLAIM_AT_STOP_PATIENCE, CLAIM_CHECK_EVERY, CLAIM_RENEW_EVERY,
    CLAIMS_AT_RENEWAL_MAX, CLAIMS_STANDING_MAX,
};
use super::moving::history;
use crate::{ClaimError, Coordinator};

/// One member's part in the claim.
#[derive(Debug)]
pub(super) struct StoreClaim {
    pub(super) bucket: Bucket,
    pub(super) coordinator: Coordinator,
    /// The claim that this process wrote last, and when.
    written: Mutex<Option<(u64, Instant)>>,
}

/// Whether no other copy of the cluster is known to use the prefix.
pub(super) async fn is_sole_user(
    coordinator: &Coordinator,
    bucket: &Bucket,
) -> Result<bool, CollectError> {
    let found = bucket.claims().await?;
    let foreign = coordinator.foreign_claims(Store, &found).await?;
    // An original of an older build writes no claims, but `home` names its history.
    Ok(foreign.is_empty() && bucket.is_ruled_by(history(coordinator)).await?)
}

/// Removes the claims of other copies. A copy that still runs writes a new one.
pub(super) async fn take_over(
    coordinator: &Coordinator,
    bucket: &Bucket,
) -> Result<(), CollectError> {
    let found = bucket.claims().await?;
    let foreign = coordinator.foreign_claims(Store, &found).await?;
    bucket.remove_claims(&foreign).await?;
    Ok(bucket.take_over(history(coordinator)).await?)
}

/// Keeps the claim while this member leads. Stops a member that lacks the cluster's store.
pub(super) async fn run(coordinator: Coordinator, collector: Collector, stop: CancellationToken) {
    let Some(claim) = collector.claim() else {
        stop.run_until_cancelled(halt_if_claimed(&coordinator))
            .await;
        return;
    };
    let is_due = || claim.bucket.is_home() && coordinator.presides();
    let work = async {
        let mut has_failed = false;
        loop {
            if is_due() {
                let kept = claim.keep(false).await;
                if let (Err(error), false) = (&kept, has_failed) {
                    let error: &dyn Error = error.source().unwrap_or(error);
                    tracing::warn!(error, "cannot renew the claim on the object store");
                }
                has_failed = kept.is_err();
            }
            sleep(CLAIM_CHECK_EVERY).await;
        }
    };
    stop.run_until_cancelled(work).await;
    if is_due() {
        // No snapshot of the running cluster knows this claim.
        let _ = timeout(CLAIM_AT_STOP_PATIENCE, claim.keep(true)).await;
    }
}

/// A member without the store would answer that its blobs are lost.
async fn halt_if_claimed(coordinator: &Coordinator) {
    while coordinator.read(|state| state.ownership_markers(Store).is_empty()) {
        sleep(CLAIM_CHECK_EVERY).await;
    }
    coordinator.consensus().halt(
        "depot.s3 is not set, but this cluster's blobs are in an object store: set it as on the \
         other coordinators",
    );
}

// === impl StoreClaim ===

impl StoreClaim {
    pub(super) fn new(bucket: Bucket, coordinator: Coordinator) -> Self {
        Self {
            bucket,
            coordinator,
            written: Mutex::default(),
        }
    }

    /// Returns when this leader may remove blobs. With `wait`, other copies get time to answer.
    pub(super) async fn confirm(&self, wait: bool) -> Result<(), CollectError> {
        self.keep(false).await?;
        self.check().await?;
        if wait {
            sleep(CLAIM_ANSWER_WAIT).await;
            self.coordinator
                .linearizable()
                .await
                .map_err(ClaimError::from)?;
            self.check().await?;
        }
        Ok(())
    }

    /// Refuses if another copy of the cluster uses the prefix.
    pub(super) async fn check(&self) -> Result<(), CollectError> {
        let is_alone = is_sole_user(&self.coordinator, &self.bucket).await?;
        is_alone.then_some(()).ok_or(CollectError::OtherHistory)
    }

    /// Makes sure that the prefix has a claim of this process. Replaces an old one, or any if `at_once`.
    async fn keep(&self, at_once: bool) -> Result<(), CollectError> {
        let mut written = self.written.lock().await;
        let found = self.bucket.claims().await?;
        let standing = written.filter(|(claim, _)| found.contains(claim));
        if !at_once && standing.is_some_and(|(_, at)| at.elapsed() < CLAIM_RENEW_EVERY) {
            return Ok(());
        }
        let current = standing.map(|(claim, _)| claim);
        let most = match current.is_some() && !at_once {
            true => CLAIMS_AT_RENEWAL_MAX,
            false => CLAIMS_STANDING_MAX,
        };
        match self.replace(found, current, most).await {
            Ok(claim) => *written = Some((claim, Instant::now())),
            // A full store takes no new claim, and needs the collection most.
            Err(CollectError::Depot(_)) if standing.is_some() => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Writes a new claim, and removes this cluster's earlier ones. If the store refuses deletions
    /// and has `most` of them, one is written again instead: the ledger must know them all.
    async fn replace(
        &self,
        mut found: Vec<u64>,
        current: Option<u64>,
        most: usize,
    ) -> Result<u64, CollectError> {
        let coordinator = &self.coordinator;
        let foreign = coordinator.foreign_claims(Store, &found).await?;
        found.retain(|claim| !foreign.contains(claim));
        if found.len() >= most
            && let Some(kept) = current.or(found.first().copied())
        {
            found.retain(|claim| *claim != kept);
            if !self.remove(&found).await {
                self.write(kept).await?;
                return Ok(kept);
            }
            found = vec![kept];
        }
        let claim = coordinator.new_claim(Store, found.clone()).await?;
        self.write(claim).await?;
        self.remove(&found).await;
        Ok(claim)
    }

    async fn write(&self, claim: u64) -> Result<(), CollectError> {
        self.bucket.mend_marks(history(&self.coordinator)).await?;
        Ok(self.bucket.add_claim(claim).await?)
    }

    /// Returns whether the store removed the claims. A refusal does not invalidate the new one.
    async fn remove(&self, claims: &[u64]) -> bool {
        let removed = self.bucket.remove_claims(claims).await;
        if let Err(error) = &removed {
            tracing::warn!(
                error = error as &dyn Error,
                "the object store did not remove an old claim, so unused blobs may stay too: \
                 check that the coordinators have s3:DeleteObject"
            );
        }
        removed.is_ok()
    }
}
