//! Limits the number of sandboxes that one component uses at the same time.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::error::Error;
use crate::message::Key;

/// The sandbox permits of every component that is being called.
#[derive(Debug)]
pub(super) struct Shares {
    each: u32,
    places: Mutex<BTreeMap<Key, Weak<Semaphore>>>,
}

// === impl Shares ===

impl Shares {
    /// Each component may use all sandboxes but one, and at least one.
    pub(super) fn new(sandboxes: u32) -> Self {
        Self {
            each: sandboxes.saturating_sub(1).max(1),
            places: Mutex::default(),
        }
    }

    /// The number of permits for each component.
    pub(super) const fn each(&self) -> u32 {
        self.each
    }

    /// Waits for one of the component's permits; callers get them in order.
    pub(super) async fn take(&self, component: Key) -> Result<OwnedSemaphorePermit, Error> {
        let places = self.places(component);
        places.acquire_owned().await.map_err(|_| Error::Stopped)
    }

    fn places(&self, component: Key) -> Arc<Semaphore> {
        let mut table = self.places.lock();
        if let Some(places) = table.get(&component).and_then(Weak::upgrade) {
            return places;
        }
        // Components without callers are removed, so the table stays as short as the list of
        // callers.
        table.retain(|_, places| places.strong_count() > 0);
        let each = usize::try_from(self.each).unwrap_or(1);
        let places = Arc::new(Semaphore::new(each));
        table.insert(component, Arc::downgrade(&places));
        places
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use std::time::Duration;

    use tokio::time::timeout;

    use super::*;

    const ONE: Key = Key([1; 32]);
    const OTHER: Key = Key([2; 32]);

    /// Takes a permit, if one is free now.
    async fn at_once(shares: &Shares, component: Key) -> Option<OwnedSemaphorePermit> {
        let taken = timeout(Duration::ZERO, shares.take(component)).await;
        taken.ok().map(Result::unwrap)
    }

    #[tokio::test]
    async fn a_component_leaves_one_sandbox_to_the_others() {
        let shares = Shares::new(3);
        let _first = shares.take(ONE).await.unwrap();
        let second = shares.take(ONE).await.unwrap();
        assert!(at_once(&shares, ONE).await.is_none());
        assert!(at_once(&shares, OTHER).await.is_some());
        drop(second);
        assert!(at_once(&shares, ONE).await.is_some());
    }

    #[tokio::test]
    async fn with_one_sandbox_each_component_still_gets_a_permit() {
        let shares = Shares::new(1);
        let _place = shares.take(ONE).await.unwrap();
        assert!(at_once(&shares, ONE).await.is_none());
        assert!(at_once(&shares, OTHER).await.is_some());
    }

    #[tokio::test]
    async fn components_that_are_not_called_any_more_are_forgotten() {
        let shares = Shares::new(2);
        for number in 0..100 {
            drop(shares.take(Key([number; 32])).await.unwrap());
        }
        assert_eq!(shares.places.lock().len(), 1);
    }
}
