//! Checks this member's disk for the blobs of archived tasks, and fetches those that it lacks.
//!
//! The archive is read in pages, from the task that ended last. An audit reads all of it: at the
//! start, every hour, and after a blob was found lost or damaged. The checks in between go back only
//! to the oldest task that was still in the ledger at the last check, or whose blob is still missing.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use async_trait::async_trait;
use aureole_ledger::{ArchiveMark, Digest, Millis, State};
use aureole_store::Cursor;
use futures::{StreamExt as _, stream};
use tokio::time::{Instant, sleep};

use super::pull::{PullOutcome, absent};
use super::{Count, Shared};
use crate::blobs::collect::RootsError;
use crate::blobs::limits::{ARCHIVE_OVERLAP_MS, ARCHIVE_PULLS_AT_ONCE, ARCHIVE_SHARE};

/// The blobs that archived tasks need.
#[async_trait]
pub trait ArchivedBlobs: Send + Sync + fmt::Debug + 'static {
    /// Returns the blobs of the tasks after a cursor. The task that ended last comes first.
    ///
    /// # Errors
    /// The archive cannot be read, or is not the cluster's.
    async fn page(&self, after: Option<Cursor>) -> Result<ArchivedPage, RootsError>;
}

/// The blobs of a run of archived tasks.
#[derive(Clone, Debug, Default)]
pub struct ArchivedPage {
    /// Each blob, with the time at which its task ended.
    pub blobs: Vec<(Millis, Digest)>,
    /// Where the next page starts; `None` at the end.
    pub next: Option<Cursor>,
}

/// Decides when the archive is read, and how far back.
struct Checker {
    shared: Arc<Shared>,
    archive: Arc<dyn ArchivedBlobs>,
    /// The ledger's mark of the archive at the last complete check.
    mark: Option<ArchiveMark>,
    /// The blobs of all tasks that ended before this time are on this disk.
    since: Millis,
    /// When the next audit is due.
    audit_at: Instant,
    /// The earliest time of an audit ahead of schedule.
    rested_at: Instant,
    /// Whether the last check failed, so that an outage is logged once.
    failing: bool,
}

/// The result of one complete check.
#[derive(Debug, Default)]
struct Findings {
    /// Blobs that are still missing here, the lost ones included.
    missing: u64,
    lost: u64,
    /// When the oldest task with a missing blob ended.
    oldest: Option<Millis>,
    /// The time spent waiting for the archive.
    reading: Duration,
}

/// Runs until it is stopped.
pub(super) async fn run(shared: Arc<Shared>, archive: Arc<dyn ArchivedBlobs>) {
    let mut checker = Checker {
        shared: Arc::clone(&shared),
        archive,
        mark: None,
        since: 0,
        audit_at: Instant::now(),
        rested_at: Instant::now(),
        failing: false,
    };
    let work = async {
        shared.coordinator.wait_for_group().await;
        loop {
            checker.round().await;
            tokio::select! {
                () = sleep(shared.config.repair_every) => {}
                () = shared.archive_due.notified() => {}
            }
        }
    };
    tokio::select! {
        biased;
        () = shared.stop.cancelled() => {}
        () = work => {}
    }
}

/// Returns the archive's mark, and a time before which every ended task has left the ledger.
fn position(state: &State) -> (Option<ArchiveMark>, Millis) {
    let oldest = state.finished_tasks().next();
    let oldest = oldest.and_then(|task| task.finished_at);
    let time = oldest.unwrap_or_else(|| state.time());
    (state.archive(), time.saturating_sub(ARCHIVE_OVERLAP_MS))
}

/// Whether the archive has only grown between two marks. An operator may have accepted another one.
fn continues(before: Option<ArchiveMark>, now: Option<ArchiveMark>) -> bool {
    before.is_none_or(|before| {
        now.is_some_and(|now| now.archive == before.archive && now.through >= before.through)
    })
}

// === impl Checker ===

impl Checker {
    /// Checks the archive, if anything may have changed.
    async fn round(&mut self) {
        let shared = Arc::clone(&self.shared);
        if shared.replicated.take_miss() {
            shared.everything.notify_one();
            self.audit_at = self.audit_at.min(self.rested_at);
        }
        let (upkeep, mark) = (
            *shared.upkeep.borrow(),
            shared.coordinator.read(State::archive),
        );
        // A cluster of level 0 archives tasks without marks.
        let has_grown = mark.is_none() || mark != self.mark;
        let is_due = has_grown
            || upkeep.archive_unchecked
            || upkeep.archived > 0
            || shared.is_count_due(&upkeep);
        if !(is_due || Instant::now() >= self.audit_at) || !shared.has_caught_up().await {
            return;
        }
        let (doubts, ledger_count) = (shared.doubts.load(Ordering::SeqCst), upkeep.ledger_count);
        let (mark, next) = shared.coordinator.read(position);
        let is_audit = Instant::now() >= self.audit_at || !continues(self.mark, mark);
        let found = match self.check(if is_audit { 0 } else { self.since }).await {
            Ok(found) => found,
            Err(error) => return self.failed(&error, has_grown),
        };
        if found.lost > upkeep.archived_lost {
            tracing::error!(
                blobs = found.lost,
                "blobs of archived tasks are lost: no coordinator has an intact copy"
            );
        }
        shared.upkeep.send_modify(|upkeep| {
            (upkeep.archived, upkeep.archived_lost) = (found.missing, found.lost);
            upkeep.archive_unchecked = shared.doubts.load(Ordering::SeqCst) != doubts;
            upkeep.whole_count = ledger_count.map(|count| Count {
                unfetched: count.unfetched + found.missing - found.lost,
                ..count
            });
        });
        (self.mark, self.failing) = (mark, false);
        self.since = found.oldest.map_or(next, |oldest| oldest.min(next));
        let every = shared.config.audit_every;
        let rest = found.reading.saturating_mul(ARCHIVE_SHARE).min(every);
        if is_audit {
            (self.audit_at, self.rested_at) = (Instant::now() + every, Instant::now() + rest);
        }
        // The next check reads as far back again, which must not keep the database busy.
        if found.missing > 0 {
            sleep(rest).await;
        }
    }

    /// The last result stays valid only if no task was archived since.
    fn failed(&mut self, error: &RootsError, has_grown: bool) {
        if has_grown {
            let unchecked = |upkeep: &mut super::Upkeep| upkeep.archive_unchecked = true;
            self.shared.upkeep.send_modify(unchecked);
        }
        if !std::mem::replace(&mut self.failing, true) {
            tracing::warn!(
                error = &**error as &dyn std::error::Error,
                "the blobs of archived tasks cannot be checked"
            );
        }
    }

    /// Fetches the missing blobs of the tasks that ended at `since` or later.
    async fn check(&self, since: Millis) -> Result<Findings, RootsError> {
        let (mut found, mut after) = (Findings::default(), None);
        loop {
            let begun = Instant::now();
            let mut page = self.archive.page(after).await?;
            found.reading += begun.elapsed();
            page.blobs.retain(|(ended, _)| *ended >= since);
            self.repair(&page.blobs, &mut found).await?;
            after = page.next.filter(|next| next.at_ms >= since);
            if after.is_none() {
                return Ok(found);
            }
        }
    }

    async fn repair(
        &self,
        blobs: &[(Millis, Digest)],
        found: &mut Findings,
    ) -> Result<(), RootsError> {
        let shared = &*self.shared;
        let wanted = blobs.iter().map(|(_, digest)| *digest).collect();
        let missing = absent(shared.replicated.home(), wanted, &shared.damaged()).await?;
        if missing.is_empty() {
            return Ok(());
        }
        // The count only falls when the check is complete.
        let seen = found.missing + missing.len() as u64;
        let raise = |upkeep: &mut super::Upkeep| upkeep.archived = upkeep.archived.max(seen);
        shared.upkeep.send_modify(raise);
        let can_pull = shared.can_pull().await;
        let pull = |digest: Digest| async move {
            match can_pull {
                true => (digest, shared.pull(&digest, ARCHIVE_PULLS_AT_ONCE).await),
                false => (digest, PullOutcome::Failed),
            }
        };
        let pulls = stream::iter(missing).map(pull);
        let pulls: Vec<_> = pulls
            .buffer_unordered(ARCHIVE_PULLS_AT_ONCE)
            .collect()
            .await;
        for (digest, pulled) in pulls {
            if pulled == PullOutcome::Here {
                continue;
            }
            found.missing += 1;
            found.lost += u64::from(pulled == PullOutcome::Lost);
            let needing = blobs.iter().filter(|(_, named)| *named == digest);
            found.oldest = needing.map(|(ended, _)| *ended).chain(found.oldest).min();
        }
        Ok(())
    }
}
