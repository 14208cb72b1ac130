//! Tests a member's storage in the background, so that a health check never waits for it.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use aureole_leadership::{StorageFault, TimedPart};
use aureole_store::{Bucket, DepotError, RequestCounts};
use tokio::time::{Instant, sleep};

use super::Shared;
use crate::Coordinator;
use crate::blobs::limits::{
    PROBE_EVERY, QUIET_PROBE_EVERY, ROOM_TO_LEAD_BYTES, ROOM_TO_LEAD_INODES,
};

/// When the object store last passed its test, and the sum of its requests at the last look.
type LastGoodProbe = Option<(Instant, RequestCounts)>;

/// Runs until it is stopped.
pub(super) async fn run(shared: Arc<Shared>) {
    let work = async {
        let (mut passed, mut before) = (None, None);
        loop {
            let found = probe(&shared, &mut passed).await.err();
            let fault = found.as_ref().map(|(fault, _)| *fault);
            match found {
                _ if fault == before => {}
                Some((fault, error)) => tracing::error!(error = &*error as &dyn Error, "{fault}"),
                None => tracing::info!("the storage works again"),
            }
            // The fault may have lasted until this test.
            let seen_at = fault.or(before).map(|_| shared.coordinator.now());
            let rotten = shared.replicated.take_corruptions();
            if seen_at.is_some() || rotten > 0 {
                shared.upkeep.send_modify(|upkeep| {
                    upkeep.fault = fault;
                    upkeep.fault_seen_at = seen_at.or(upkeep.fault_seen_at);
                    upkeep.rotten += rotten;
                });
            }
            before = fault;
            sleep(PROBE_EVERY).await;
        }
    };
    shared.stop.run_until_cancelled(work).await;
}

async fn probe(
    shared: &Shared,
    passed: &mut LastGoodProbe,
) -> Result<(), (StorageFault, Box<dyn Error + Send + Sync>)> {
    // The check below reports a disk whose space cannot be read.
    if let Ok(space) = shared.replicated.local().space().await {
        let spare_inodes = space
            .inodes
            .map(|inodes| inodes.free.saturating_sub(inodes.reserve));
        let is_nearly_full = !space.admits(ROOM_TO_LEAD_BYTES)
            || spare_inodes.is_some_and(|spare| spare < ROOM_TO_LEAD_INODES);
        shared.coordinator.health().set_nearly_full(is_nearly_full);
    }
    let depot = shared.replicated.local().check().await;
    depot.map_err(|error| match error {
        DepotError::DiskFull { .. } | DepotError::OutOfInodes { .. } => {
            (StorageFault::DiskFull, error.into())
        }
        _ => (StorageFault::Depot, error.into()),
    })?;
    let vault = shared.keys.check().await;
    vault.map_err(|error| (StorageFault::Vault, error.into()))?;
    if let Some(bucket) = shared.replicated.bucket() {
        let store = probe_store(bucket, &shared.coordinator, passed).await;
        store.map_err(|error| (StorageFault::ObjectStore, error.into()))?;
    }
    Ok(())
}

async fn probe_store(
    bucket: &Bucket,
    coordinator: &Coordinator,
    passed: &mut LastGoodProbe,
) -> Result<(), DepotError> {
    let mut now = RequestCounts::default();
    for counts in bucket.requests().values() {
        now.total += counts.total;
        now.failed += counts.failed;
        now.time += counts.time;
    }
    let still_good = passed.filter(|(at, before)| {
        let requests = u32::try_from(now.total - before.total).unwrap_or(u32::MAX);
        let mean: Option<Duration> = (now.time - before.time).checked_div(requests);
        now.failed == before.failed
            && mean < Some(TimedPart::ObjectStore.slow_from() / 2)
            && at.elapsed() < QUIET_PROBE_EVERY
            && !coordinator.speeds().is_in_doubt(TimedPart::ObjectStore)
    });
    let tested = still_good.map_or_else(Instant::now, |(at, _)| at);
    if still_good.is_none() {
        let result = bucket.check_health(coordinator.id()).await;
        coordinator
            .speeds()
            .record(TimedPart::ObjectStore, tested.elapsed());
        result?;
    }
    *passed = Some((tested, now));
    Ok(())
}
