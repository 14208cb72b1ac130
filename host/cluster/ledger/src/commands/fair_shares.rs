//! Shares of the tenants, by start-time fair queueing. The state is part of the ledger.
//!
//! A lease starts at the tenant's `finish` or at the virtual time, whichever is later. It ends
//! after the task's cost divided by the tenant's weight. The virtual time is the start of the
//! newest lease. A tenant that had no work for a while starts at the virtual time, which is never
//! later than the next start of the busy tenants. So the first task of a returning tenant is leased
//! next.

use minicbor::{Decode, Encode};

use super::tenants::check_weight;
use super::{Step, within};
use crate::limits::{SHARES_KEPT, TENANTS_MAX, WEIGHT_DEFAULT};
use crate::{FairShare, Lease, Millis, Outcome, State, TenantId};

/// Sets a tenant's weight.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct SetWeight {
    /// The tenant.
    #[n(0)]
    pub tenant: TenantId,
    /// The tenant's share of the cluster when several tenants have queued tasks: 1 to `WEIGHT_MAX`.
    #[n(1)]
    pub weight: u32,
}

/// Units of virtual time for one thread-millisecond at the default weight. The factor preserves
/// fractions in integer division.
const SCALE: u64 = 1000;

// === impl FairShare ===

impl FairShare {
    /// Returns the virtual time at which the next lease would start.
    pub(crate) fn start(self, virtual_time: u64) -> u64 {
        self.finish.max(virtual_time)
    }

    /// Adds a lease after the earlier ones. Returns the virtual time at which it starts.
    pub(crate) fn lease(&mut self, virtual_time: u64, charge: u64) -> u64 {
        let start = self.start(virtual_time);
        self.finish = start.saturating_add(self.length(charge));
        start
    }

    fn length(self, charge: u64) -> u64 {
        let weight = u64::from(self.weight.max(1));
        (charge.saturating_mul(SCALE * u64::from(WEIGHT_DEFAULT)) / weight).max(1)
    }
}

// === impl SetWeight ===

impl SetWeight {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (tenant, weight) = (&self.tenant, self.weight);
        check_weight(weight)?;
        let tenants = &state.facts().tenants.records;
        let count = tenants.len() as u64 + u64::from(!tenants.contains_key(tenant));
        within("tenants", count, TENANTS_MAX)?;
        state.rescale_share(tenant, weight);
        let record = state
            .facts_mut()
            .tenants
            .records
            .entry(tenant.clone())
            .or_default();
        record.weight = weight;
        Ok(Outcome::WeightSet)
    }
}

// === impl State ===

impl State {
    /// Rescales a tenant's debt (how far its `finish` is ahead of the virtual time) before its
    /// weight changes. Otherwise a tenant with a raised weight would wait as long as before.
    pub(super) fn rescale_share(&mut self, tenant: &TenantId, weight: u32) {
        let share = self.share(tenant);
        let virtual_time = self.virtual_time();
        let owed = share.finish.saturating_sub(virtual_time);
        if owed == 0 || !self.has_level_2() {
            return;
        }
        let owed = u128::from(owed) * u128::from(share.weight) / u128::from(weight.max(1));
        let owed = u64::try_from(owed).unwrap_or(u64::MAX);
        let finish = virtual_time.saturating_add(owed);
        self.facts_mut()
            .schedule
            .shares
            .insert(tenant.clone(), finish);
    }

    /// Charges a tenant for a lease.
    pub(super) fn charge(&mut self, tenant: &TenantId, charge: u64, now: Millis) {
        let mut share = self.share(tenant);
        let facts = self.facts_mut();
        facts.schedule.virtual_time = share.lease(facts.schedule.virtual_time, charge);
        let known = facts.schedule.shares.insert(tenant.clone(), share.finish);
        if let Some(usage) = self.usage_mut(tenant) {
            usage.spend(now, charge);
        }
        // This reads every share, so it runs for a new share only and not for each lease.
        if known.is_none() {
            self.drop_settled();
        }
    }

    /// Replaces the estimated charge for a lease by the actual use.
    pub(super) fn settle_charge(
        &mut self,
        tenant: &TenantId,
        lease: &Lease,
        used: u64,
        now: Millis,
    ) {
        self.settle_share(tenant, lease, used);
        if let Some(usage) = self.usage_mut(tenant) {
            usage.correct(now, lease, used);
        }
    }

    pub(super) fn settle_share(&mut self, tenant: &TenantId, lease: &Lease, used: u64) {
        let share = self.share(tenant);
        let (less, more) = (share.length(lease.charge), share.length(used));
        let more_first = self.has_level_2();
        if let Some(finish) = self.facts_mut().schedule.shares.get_mut(tenant) {
            // After a weight was lowered, `less` may be more than `finish`.
            *finish = match more_first {
                true => finish.saturating_add(more).saturating_sub(less),
                false => finish.saturating_sub(less).saturating_add(more),
            };
        }
    }

    /// Drops the shares of tenants without debt. They do not affect the order of leasing.
    fn drop_settled(&mut self) {
        let facts = self.facts_mut();
        if facts.schedule.shares.len() > SHARES_KEPT {
            let now = facts.schedule.virtual_time;
            facts.schedule.shares.retain(|_, finish| *finish > now);
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::{SHARES_KEPT, SetWeight};
    use crate::commands::RaiseLevel;
    use crate::{LEVEL, Lease, State, TenantId, WorkerId};

    fn tenant(number: usize) -> TenantId {
        TenantId::new(format!("tenant-{number}")).unwrap()
    }

    #[test]
    fn fair_shares_are_pruned_only_when_a_new_tenant_is_charged() {
        let mut state = State::default();
        for number in 0..=SHARES_KEPT {
            state.charge(&tenant(number), 10, 1);
        }
        let owed = state.share(&tenant(5)).finish;
        // Virtual time reaches the other tenants' `finish`, so their shares can be dropped.
        state.charge(&tenant(0), 10, 1);
        assert_eq!(state.facts().schedule.virtual_time, owed);
        assert_eq!(state.facts().schedule.shares.len(), SHARES_KEPT + 1);
        state.charge(&tenant(SHARES_KEPT + 1), 10, 1);
        assert_eq!(state.facts().schedule.shares.len(), 2);
    }

    #[test]
    fn a_refund_after_a_weight_was_lowered_leaves_what_is_owed() {
        let mut state = State::default();
        let _ = RaiseLevel { level: LEVEL }.apply(&mut state).unwrap();
        let (lowered, other) = (tenant(0), tenant(1));
        state.charge(&lowered, 1000, 1);
        state.charge(&other, 400, 1);
        state.charge(&other, 400, 1);
        assert_eq!(state.facts().schedule.virtual_time, 400_000);
        let lower = SetWeight {
            tenant: lowered.clone(),
            weight: 10,
        };
        let _ = lower.apply(&mut state).unwrap();
        assert_eq!(state.share(&lowered).finish, 400_000 + 10 * 600_000);
        let lease = Lease {
            attempt: 1,
            worker: WorkerId::new("w").unwrap(),
            leased_at: 1,
            expires_at: 2,
            threads: 1,
            memory_bytes: 0,
            charge: 1000,
            gap_ms: 0,
        };
        // The lease used half of its charge. Virtual time has passed four fifths of that half.
        state.settle_charge(&lowered, &lease, 500, 1);
        assert_eq!(state.share(&lowered).finish, 400_000 + 10 * 100_000);
    }
}
