//! A count of what a member lacks that is known to be recent, for a change of the voters.
//!
//! The ledger's blobs and keys are counted first, and then the archive's blobs. In the other order, a task that moves
//! to the archive in between would be in neither count.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};

use aureole_consensus::RECOUNT_PATIENCE;
use aureole_protocol::internal::v1::Recount;
use tokio::time::timeout;

use super::{Shared, Upkeep};

/// What a member could not fetch, although another may have it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Count {
    /// The last entry that was applied when the count began.
    pub(super) as_of: u64,
    pub(super) unfetched: u64,
}

/// Asks the upkeep for a count. It does not keep the upkeep alive.
#[derive(Debug)]
pub(crate) struct Counter(pub(super) Weak<Shared>);

impl Counter {
    /// Returns how many blobs and keys this member lacks; `None` if it cannot tell yet.
    pub(crate) async fn lacking(&self, Recount { wanted, needed }: Recount) -> Option<u64> {
        let shared: Arc<Shared> = self.0.upgrade()?;
        shared.count_wanted.fetch_max(wanted, Ordering::SeqCst);
        shared.everything.notify_one();
        let since =
            |upkeep: &Upkeep, index| upkeep.whole_count.filter(|count| count.as_of >= index);
        let mut seen = shared.upkeep.subscribe();
        let counted = seen.wait_for(|upkeep| since(upkeep, wanted).is_some());
        drop(timeout(RECOUNT_PATIENCE, counted).await);
        let upkeep = *shared.upkeep.borrow();
        // While it is fetching, the running figure shows the progress.
        let running = upkeep
            .lacks()
            .zip(upkeep.lost())
            .map(|(lacks, lost)| lacks.saturating_sub(lost));
        let counted = since(&upkeep, needed).map(|count| count.unfetched);
        counted.or(running.filter(|lacking| *lacking > 0))
    }
}

impl Shared {
    /// Says whether a change of the voters waits for a count of the archive's blobs.
    pub(super) fn is_count_due(&self, upkeep: &Upkeep) -> bool {
        let wanted = Some(self.count_wanted.load(Ordering::SeqCst)).filter(|index| *index > 0);
        upkeep.whole_count != upkeep.ledger_count
            && upkeep.whole_count.map(|count| count.as_of) < wanted
    }
}
