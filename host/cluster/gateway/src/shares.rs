//! Counts how much of a shared resource each tenant or address holds, so that one cannot take it
//! all.

use std::{collections::BTreeMap, sync::Arc};

use parking_lot::Mutex;

/// The count of each owner; clones share them. Owners with a count of zero are removed.
#[derive(Debug)]
pub(crate) struct Shares<K>(Arc<Mutex<BTreeMap<K, u32>>>);

/// An amount that one owner holds, released on drop.
#[derive(Debug)]
pub(crate) struct Share<K: Ord> {
    shares: Shares<K>,
    owner: K,
    count: u32,
}

// === impl Shares ===

impl<K> Clone for Shares<K> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<K> Default for Shares<K> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<K: Ord> Shares<K> {
    /// Takes one unit for an owner whose limit is `max`.
    ///
    /// # Errors
    /// The owner's current count, if it is at the limit.
    pub(crate) fn take(&self, owner: &K, max: u32) -> Result<Share<K>, u32>
    where
        K: Clone,
    {
        let mut share = self.open(owner);
        share.grow(1, max)?;
        Ok(share)
    }

    /// An empty share, which can grow.
    pub(crate) fn open(&self, owner: &K) -> Share<K>
    where
        K: Clone,
    {
        Share {
            shares: self.clone(),
            owner: owner.clone(),
            count: 0,
        }
    }
}

// === impl Share ===

impl<K: Ord> Share<K> {
    /// Adds `more`, if all of the owner's shares together stay within `max`.
    ///
    /// # Errors
    /// The owner's current count, if `more` would exceed the limit.
    pub(crate) fn grow(&mut self, more: u32, max: u32) -> Result<(), u32>
    where
        K: Clone,
    {
        self.grow_if(more, |has, _| has.saturating_add(more) <= max)
    }

    /// Adds `more`, if the owner then leaves about as much of `all` free as it holds. So the first
    /// owner can take half, the next one half of the rest, and two owners never take everything.
    ///
    /// # Errors
    /// The owner's current count, if the rest is kept for others.
    pub(crate) fn grow_fairly(&mut self, more: u32, all: u32) -> Result<(), u32>
    where
        K: Clone,
    {
        self.grow_if(more, |has, taken| {
            let left = all.checked_sub(taken.saturating_add(more));
            left.is_some_and(|left| has.saturating_add(more) <= left.saturating_add(1))
        })
    }

    /// Adds `more`, if `allows` accepts the owner's count and the count of all owners.
    ///
    /// # Errors
    /// The owner's current count, if it does not.
    pub(crate) fn grow_if(
        &mut self,
        more: u32,
        allows: impl FnOnce(u32, u32) -> bool,
    ) -> Result<(), u32>
    where
        K: Clone,
    {
        let mut taken = self.shares.0.lock();
        let has = taken.get(&self.owner).copied().unwrap_or(0);
        let of_all = taken.values().fold(0, |sum, it| it.saturating_add(sum));
        if !allows(has, of_all) {
            return Err(has);
        }
        taken.insert(self.owner.clone(), has.saturating_add(more));
        self.count = self.count.saturating_add(more);
        Ok(())
    }

    /// Releases the whole share.
    pub(crate) fn release(&mut self) {
        let mut taken = self.shares.0.lock();
        if let Some(count) = taken.get_mut(&self.owner) {
            *count = count.saturating_sub(self.count);
            if *count == 0 {
                taken.remove(&self.owner);
            }
        }
        self.count = 0;
    }
}

impl<K: Ord> Drop for Share<K> {
    fn drop(&mut self) {
        self.release();
    }
}

#[cfg(test)]
mod tests {
    //! Owners are counted separately.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on should stop")]

    use aureole_ledger::TenantId;

    use super::*;

    #[test]
    fn a_tenant_at_its_limit_does_not_block_other_tenants() {
        let shares = Shares::<TenantId>::default();
        let (greedy, other) = ("greedy".parse().unwrap(), "other".parse().unwrap());
        let first = shares.take(&greedy, 2).unwrap();
        let second = shares.take(&greedy, 2).unwrap();
        assert_eq!(shares.take(&greedy, 2).unwrap_err(), 2);
        drop(shares.take(&other, 2).unwrap());
        drop(first);
        drop(shares.take(&greedy, 2).unwrap());
        drop(second);
        assert!(shares.0.lock().is_empty());
    }

    #[test]
    fn all_shares_of_a_tenant_count_against_one_limit() {
        let shares = Shares::<TenantId>::default();
        let (greedy, other) = ("greedy".parse().unwrap(), "other".parse().unwrap());
        let (mut first, mut second) = (shares.open(&greedy), shares.open(&greedy));
        first.grow(6, 10).unwrap();
        assert_eq!(second.grow(5, 10), Err(6));
        second.grow(4, 10).unwrap();
        shares.open(&other).grow(10, 10).unwrap();
        first.release();
        assert_eq!(second.grow(7, 10), Err(4));
        drop((first, second));
        assert!(shares.0.lock().is_empty());
    }
}
